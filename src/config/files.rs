//! Resolves references in the configuration to a path, a file's contents or an environment variable. The configuration
//! only refers to secrets and never contains them.

use std::fs::File;
use std::io::Read;
use std::path::{Path, PathBuf};

pub(crate) use pitlane_files::MAX_FILE_BYTES;
use pitlane_files::{EncodingError, decode_text, has_byte_order_mark};
use pitlane_model::text::sanitize::is_deceptive_char;
use schemars::JsonSchema;
use serde::Deserialize;

use super::mistakes::{Mistakes, SourcePosition};
use super::{logo, pem};

/// The schema formats of settings that refer to a path, a file or an environment variable. Files with a format in
/// `PRIVATE_FORMATS` should be readable only by the service.
pub(crate) const REFERENCE_FORMATS: [&str; 16] = [
    "path",
    "file",
    "private-file",
    "secret-file",
    "password-file",
    "api-token-file",
    "api-token-variable",
    "certificate-file",
    // Like `certificate-file`, but a file without certificates causes only a note. The outside system that needs the
    // file is then unreachable.
    "authorities-file",
    "key-file",
    // A logo that cannot be used causes only a note, and the pages have none.
    "logo-file",
    // For the following formats the path is kept instead of the contents, because the file is read again after a
    // renewal or by another program.
    "certificate-path",
    "chain-path",
    "key-path",
    "ssh-key-path",
    "known-hosts-path",
];
pub(crate) const PRIVATE_FORMATS: [&str; 7] =
    ["private-file", "secret-file", "password-file", "api-token-file", "key-file", "key-path", "ssh-key-path"];

/// A secret. It is never logged.
#[derive(Clone, Default, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(transparent)]
#[schemars(inline, extend("format" = "secret-file"))]
pub struct Secret(pub String);

impl std::fmt::Debug for Secret {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("(secret)")
    }
}

/// Certificates (PEM).
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(transparent)]
#[schemars(inline, extend("format" = "certificate-file"))]
pub struct Pem(pub String);

impl From<Pem> for Vec<u8> {
    fn from(pem: Pem) -> Self {
        pem.0.into_bytes()
    }
}

/// The value that replaces a reference in the configuration.
pub(crate) struct ResolvedReference {
    pub text: String,
    /// A problem that is reported as a note and does not keep the service from starting. A node may be in maintenance,
    /// so the service must start even if one of its components may not work.
    pub warning: Option<String>,
}

impl From<String> for ResolvedReference {
    fn from(text: String) -> Self {
        Self { text, warning: None }
    }
}

/// Resolves the reference `name` of the setting `key`: to the contents of the file or variable, or to a path joined to
/// `directory`.
///
/// # Errors
/// The reference cannot be resolved; the message says what to write instead.
pub(crate) fn resolve_file_or_env_reference(
    key: &str,
    format: &str,
    name: &str,
    directory: &Path,
) -> Result<ResolvedReference, String> {
    let path = directory.join(name);
    let shown = path.display();
    let read = || read_text(&path).map_err(|why| why.to_string());
    let warning = match format {
        "api-token-variable" => {
            let text =
                std::env::var(name).map_err(|_| format!("the environment has no {name}; set it, or name a file"))?;
            return parse_api_token(&text, name);
        }
        "api-token-file" => return parse_api_token(&read()?, &shown.to_string()),
        // The error for a missing file would quote the URL with its password.
        "secret-file" if name.contains("://") => {
            return Err("this is a URL; put it into a file, and write the path of that file here".to_owned());
        }
        // A secret for a template may be a whole HTTP header. It is therefore parsed like a password, without the
        // stricter rules for a token.
        "secret-file" if key.ends_with("password_file") || key.contains("secret_files.") => {
            return parse_password(read()?.trim(), &path);
        }
        "secret-file" => {
            let text = read()?;
            let secret = validate_single_line_secret(text.trim()).map_err(|why| format!("{shown} {why}"))?;
            let warning =
                describe_stray_text_in_secret(secret).map(|what| format!("{shown} {what}; it is sent as it stands"));
            return Ok(ResolvedReference { text: secret.to_owned(), warning });
        }
        "password-file" => return parse_password(read()?.trim_end_matches(['\r', '\n']), &path),
        "certificate-file" | "authorities-file" | "key-file" => {
            let pem = read_pem(&path)?;
            let check = if format == "key-file" { pem::validate_private_key } else { pem::validate_certificates };
            return match check(&pem, &path) {
                Ok(()) => Ok(pem.into()),
                Err(why) if format == "authorities-file" && !pem.contains(pem::CERTIFICATE_BEGIN) => {
                    let warning = Some(format!("{why}; until then no certificate is trusted there"));
                    Ok(ResolvedReference { text: String::new(), warning })
                }
                Err(why) => Err(why),
            };
        }
        "logo-file" => {
            let file = read_bytes(&path, logo::LOGO_BYTES_MAX).map_err(|why| why.to_string());
            let svg = file.and_then(|file| logo::convert_logo_to_svg(file).map_err(|why| format!("{shown} {why}")));
            let warning = svg.as_ref().err().map(|why| format!("{why}; until then the pages have no logo"));
            return Ok(ResolvedReference { text: svg.unwrap_or_default(), warning });
        }
        "certificate-path" => pem::validate_certificates(&read_pem(&path)?, &path).map(|()| None)?,
        "chain-path" => pem::validate_certificate_chain_returning_warning(&read_pem(&path)?, &path)?,
        "key-path" => pem::validate_private_key(&read_pem(&path)?, &path).map(|()| None)?,
        "ssh-key-path" | "known-hosts-path" => {
            let bytes = read_bytes(&path, MAX_FILE_BYTES).map_err(|why| why.to_string())?;
            if has_byte_order_mark(&bytes) {
                let text = "begins with a byte-order mark, which ssh does not understand; save it without one";
                Some(format!("{shown} {text}"))
            } else if format == "ssh-key-path" {
                pem::validate_ssh_key(&String::from_utf8_lossy(&bytes), &path).err()
            } else {
                None
            }
        }
        "file" | "private-file" => {
            File::open(&path).map(|_| None).map_err(|why| format!("cannot read {shown}: {why}"))?
        }
        _ => None,
    };
    let text = path.to_str().ok_or_else(|| format!("{shown} is no UTF-8"))?.to_owned();
    Ok(ResolvedReference { text, warning })
}

pub(crate) fn read_pem(path: &Path) -> Result<String, String> {
    let bytes = pitlane_files::read_pem(path).map_err(|why| format!("cannot read {}: {why}", path.display()))?;
    Ok(String::from_utf8_lossy(&bytes).into_owned())
}

/// Reads a secret from a file that holds one line.
///
/// # Errors
/// The file cannot be read, or holds more than the secret.
pub fn read_secret(path: &Path) -> Result<String, String> {
    let text = read_text(path).map_err(|why| why.to_string())?;
    parse_secret(&text).map_err(|why| format!("{} {why}", path.display()))
}

/// Extracts a password from the one line in `text`. Unlike a token, a password may begin and end with a space or a
/// quote.
fn parse_password(text: &str, path: &Path) -> Result<ResolvedReference, String> {
    let shown = path.display();
    let password = validate_single_line_secret(text).map_err(|why| format!("{shown} {why}"))?;
    Ok(ResolvedReference {
        text: password.to_owned(),
        warning: describe_invisible_char(password)
            .or_else(|| describe_outer_space(password))
            .map(|what| format!("{shown} {what}")),
    })
}

/// On Windows, `echo PASSWORD > file` also writes the space before the `>`.
fn describe_outer_space(password: &str) -> Option<String> {
    let text =
        "has a blank space before or after the password, which counts as part of it; remove it unless it is meant";
    (password.trim() != password).then(|| text.to_owned())
}

/// Accepts only a bare token, without quotes or a prefix.
fn parse_secret(text: &str) -> Result<String, String> {
    let secret = validate_single_line_secret(text.trim())?;
    describe_stray_text_in_secret(secret).map_or_else(|| Ok(secret.to_owned()), Err)
}

/// Extracts a Proxmox API token. Its form is known, so text that was pasted along with it is stripped, with a warning.
fn parse_api_token(text: &str, source_name: &str) -> Result<ResolvedReference, String> {
    let line = validate_single_line_secret(text.trim()).map_err(|why| format!("{source_name} {why}"))?;
    let Some(warning) = describe_stray_text_in_secret(line) else { return Ok(line.to_owned().into()) };
    let around = |c: char| QUOTES.contains(&c) || is_deceptive_char(c);
    let last = line.split_whitespace().next_back().unwrap_or_default().trim_matches(around);
    let (user, rest) = last.split_once('!').unwrap_or((last, ""));
    let user = user.rsplit('=').next().unwrap_or_default().trim_matches(around);
    Ok(ResolvedReference {
        text: format!("{user}!{rest}").replace(is_deceptive_char, ""),
        warning: Some(format!("{source_name} {warning}")),
    })
}

const QUOTES: [char; 8] = ['"', '\'', '`', '“', '”', '„', '‘', '’'];

/// Detects text that was pasted along with a token: quotes, a variable name or a header.
fn describe_stray_text_in_secret(secret: &str) -> Option<String> {
    if let Some(what) = describe_invisible_char(secret) {
        return Some(what);
    }
    let quoted = |quote: char| secret.len() > 1 && secret.starts_with(quote) && secret.ends_with(quote);
    if QUOTES[..3].iter().any(|quote| quoted(*quote)) || secret.starts_with(&QUOTES[3..]) {
        return Some("holds it in quotes; write the secret alone".to_owned());
    }
    let lower = secret.to_ascii_lowercase();
    if lower.starts_with("bearer ") || lower.starts_with("authorization:") {
        return Some("holds a header; write the token alone".to_owned());
    }
    let (name, rest) = secret.split_once('=')?;
    let word = name.rsplit(' ').next().unwrap_or_default().to_ascii_lowercase();
    let named = word.chars().all(|c| c.is_ascii_alphanumeric() || c == '_')
        && ["token", "secret", "password", "key"].iter().any(|known| word.ends_with(known));
    let found = named && !rest.trim_matches('=').is_empty();
    found.then(|| format!("begins with {name}=; write only what comes after it"))
}

fn describe_invisible_char(secret: &str) -> Option<String> {
    let at = secret.chars().position(|c| is_deceptive_char(c) && !c.is_control() && c != '\u{200d}')?;
    let text = "copied along with the secret; type that line again";
    Some(format!("holds an invisible character at column {}, {text}", at + 1))
}

fn validate_single_line_secret(secret: &str) -> Result<&str, String> {
    if secret.is_empty() || secret.contains(|c: char| c.is_control() && c != '\t') {
        return Err("must hold one line, the secret alone".to_owned());
    }
    Ok(secret)
}

/// Why a file could not be read as text.
#[derive(Debug, thiserror::Error)]
pub enum ReadTextError {
    #[error("cannot read {0}: {1}")]
    File(String, String),
    #[error("{0}:{line}:{column}: {1}", line = .1.line, column = .1.column)]
    Encoding(String, EncodingError),
}

/// # Errors
/// The file cannot be read, is larger than 4 MiB, or is not text.
pub(crate) fn read_text(path: &Path) -> Result<String, ReadTextError> {
    read_text_limited(path, MAX_FILE_BYTES)
}

/// Reads a text file of at most `max_bytes` bytes.
///
/// # Errors
/// The file cannot be read, is too large, or is not text.
pub fn read_text_limited(path: &Path, max_bytes: u64) -> Result<String, ReadTextError> {
    let name = path.display().to_string();
    decode_text(&read_bytes(path, max_bytes)?).map_err(|why| ReadTextError::Encoding(name, why))
}

/// Reads at most `max_bytes` bytes of text from standard input.
///
/// # Errors
/// As [`read_text_limited`].
pub fn read_piped_text(input: impl Read, max_bytes: u64) -> Result<String, ReadTextError> {
    const NAME: &str = "standard input";
    let bytes = pitlane_files::read_stream(input, max_bytes)
        .map_err(|why| ReadTextError::File(NAME.to_owned(), why.to_string()))?;
    decode_text(&bytes).map_err(|why| ReadTextError::Encoding(NAME.to_owned(), why))
}

/// Reads a file that another file refers to. A read error is reported at `reference_position` in the referring file. An
/// encoding error is reported in the file at `path`.
pub fn read_text_or_report(path: &Path, reference_position: SourcePosition, mistakes: &mut Mistakes) -> Option<String> {
    match read_text(path) {
        Ok(text) => return Some(text),
        Err(ReadTextError::Encoding(_, at)) => mistakes.with_mistakes_attributed_to_file(path, |mistakes| {
            mistakes.add_mistake(SourcePosition { line: at.line, column: at.column }, at.to_string());
        }),
        Err(why) => mistakes.add_mistake(reference_position, why.to_string()),
    }
    None
}

pub(crate) fn read_bytes(path: &Path, max_bytes: u64) -> Result<Vec<u8>, ReadTextError> {
    pitlane_files::read_bytes(path, max_bytes)
        .map_err(|why| ReadTextError::File(path.display().to_string(), why.to_string()))
}

/// Lists a directory sorted by name, without hidden files.
///
/// # Errors
/// The directory cannot be read.
pub(crate) fn list_dir(dir: &Path) -> std::io::Result<Vec<PathBuf>> {
    let entries = std::fs::read_dir(dir)?.map(|entry| entry.map(|entry| entry.path()));
    let mut paths = entries.collect::<std::io::Result<Vec<_>>>()?;
    paths.retain(|path| !path.file_name().is_some_and(|name| name.to_string_lossy().starts_with('.')));
    paths.sort();
    Ok(paths)
}

/// Only files that end in `.yaml` are loaded from a configured directory.
pub(crate) fn is_yaml(path: &Path) -> bool {
    path.extension().is_some_and(|ending| ending == "yaml")
}

/// Finds files that are skipped only because of their suffix, each with a message that gives the right name: `fan.yml`,
/// `fan.YAML`, and `fan.yaml.txt`, which Windows shows as `fan.yaml`.
pub(crate) fn misnamed_yaml_files_with_messages(paths: &[PathBuf]) -> impl Iterator<Item = (&Path, String)> {
    paths.iter().filter(|path| !is_yaml(path)).filter_map(|path| {
        let name = path.file_name()?.to_str()?;
        let lower = name.to_ascii_lowercase();
        let stem = [".yaml.txt", ".yml.txt", ".yaml", ".yml"].iter().find_map(|end| lower.strip_suffix(end))?;
        let text = format!("{} is not read; call it {}.yaml", path.display(), &name[..stem.len()]);
        Some((path.as_path(), text))
    })
}
