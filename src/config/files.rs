//! What stands behind a name in the configuration: a path, a file's contents, a variable of the environment. Secrets are named
//! there, and never written.

use std::fs::File;
use std::io::Read;
use std::path::{Path, PathBuf};

use pitlane_model::encoding::{self, NotText};
use pitlane_model::plain::deceives;
use schemars::JsonSchema;
use serde::Deserialize;

use super::mistakes::{Mistakes, Place};
use super::pem;

/// A larger file is no configuration, no secret and no certificate.
const FILE_MAX: u64 = 4 << 20;

/// The formats of such names. Those in `PRIVATE` are for the service alone.
pub const FORMATS: [&str; 15] = [
    "path",
    "file",
    "private-file",
    "secret-file",
    "password-file",
    "api-token-file",
    "api-token-variable",
    "certificate-file",
    // The same, of a system that is not reached where the file holds none.
    "authorities-file",
    "key-file",
    // These are read again when they are renewed, or by another program, so their path is kept.
    "certificate-path",
    "chain-path",
    "key-path",
    "ssh-key-path",
    "known-hosts-path",
];
pub const PRIVATE: [&str; 7] = [
    "private-file",
    "secret-file",
    "password-file",
    "api-token-file",
    "key-file",
    "key-path",
    "ssh-key-path",
];

/// A secret, which never shows itself in a log.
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

/// What takes the place of a name.
pub struct Content {
    pub text: String,
    /// What is wrong with it although it can be used. A part that may not work must not keep the service from starting: it may
    /// hold a node.
    pub odd: Option<String>,
}

impl From<String> for Content {
    fn from(text: String) -> Self {
        Self { text, odd: None }
    }
}

/// What takes the place of a name that this key has: what it holds, or its path from the directory of the configuration on.
///
/// # Errors
/// Why it cannot be had, and what to write instead.
pub fn behind(key: &str, format: &str, name: &str, directory: &Path) -> Result<Content, String> {
    let path = directory.join(name);
    let shown = path.display();
    let read = || text(&path).map_err(|why| why.to_string());
    let odd = match format {
        "api-token-variable" => {
            let text = std::env::var(name)
                .map_err(|_| format!("the environment has no {name}; set it, or name a file"))?;
            return api_token(&text, name);
        }
        "api-token-file" => return api_token(&read()?, &shown.to_string()),
        // What a template sends as a secret may be a whole header.
        "secret-file" if key.ends_with("password_file") || key.contains("secret_files.") => {
            return password(read()?.trim(), &path);
        }
        "secret-file" => {
            let text = read()?;
            let secret = one_line(text.trim()).map_err(|why| format!("{shown} {why}"))?;
            let odd = copied_along(secret).map(|what| format!("{shown} {what}; it is sent as it stands"));
            return Ok(Content { text: secret.to_owned(), odd });
        }
        "password-file" => return password(read()?.trim_end_matches(['\r', '\n']), &path),
        "certificate-file" | "authorities-file" | "key-file" => {
            let pem = pem_in(&path)?;
            let check = if format == "key-file" { pem::key } else { pem::certificates };
            return match check(&pem, &path) {
                Ok(()) => Ok(pem.into()),
                Err(why) if format == "authorities-file" && !pem.contains(pem::BEGIN) => {
                    let odd = Some(format!("{why}; until then no certificate is believed there"));
                    Ok(Content { text: String::new(), odd })
                }
                Err(why) => Err(why),
            };
        }
        "certificate-path" => pem::certificates(&pem_in(&path)?, &path).map(|()| None)?,
        "chain-path" => pem::chain(&pem_in(&path)?, &path)?,
        "key-path" => pem::key(&pem_in(&path)?, &path).map(|()| None)?,
        "ssh-key-path" | "known-hosts-path" => {
            let bytes = bytes(&path, FILE_MAX).map_err(|why| why.to_string())?;
            if encoding::unmarked(bytes.clone()) != bytes {
                let text =
                    "begins with a byte-order mark, which ssh does not understand; save it without one";
                Some(format!("{shown} {text}"))
            } else if format == "ssh-key-path" {
                pem::ssh_key(&String::from_utf8_lossy(&bytes), &path).err()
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
    Ok(Content { text, odd })
}

/// Certificates and keys. Their comments may be in any encoding.
pub fn pem_in(path: &Path) -> Result<String, String> {
    let bytes = bytes(path, FILE_MAX).map_err(|why| why.to_string())?;
    Ok(String::from_utf8_lossy(&encoding::unmarked(bytes)).into_owned())
}

/// The secret in a file: one line.
///
/// # Errors
/// It cannot be read, or holds something else than the secret.
pub fn secret_in(path: &Path) -> Result<String, String> {
    let text = text(path).map_err(|why| why.to_string())?;
    secret(&text).map_err(|why| format!("{} {why}", path.display()))
}

/// A password may begin and end with a blank or a quote.
fn password(text: &str, path: &Path) -> Result<Content, String> {
    let shown = path.display();
    let password = one_line(text).map_err(|why| format!("{shown} {why}"))?;
    Ok(Content { text: password.to_owned(), odd: invisible(password).map(|what| format!("{shown} {what}")) })
}

/// A token alone.
fn secret(text: &str) -> Result<String, String> {
    let secret = one_line(text.trim())?;
    copied_along(secret).map_or_else(|| Ok(secret.to_owned()), Err)
}

/// Proxmox's token. Its form is known, so it is found among what was copied along with it.
fn api_token(text: &str, from: &str) -> Result<Content, String> {
    let line = one_line(text.trim()).map_err(|why| format!("{from} {why}"))?;
    let Some(odd) = copied_along(line) else { return Ok(line.to_owned().into()) };
    let around = |c: char| QUOTES.contains(&c) || deceives(c);
    let last = line.split_whitespace().next_back().unwrap_or_default().trim_matches(around);
    let (user, rest) = last.split_once('!').unwrap_or((last, ""));
    let user = user.rsplit('=').next().unwrap_or_default().trim_matches(around);
    Ok(Content { text: format!("{user}!{rest}").replace(deceives, ""), odd: Some(format!("{from} {odd}")) })
}

const QUOTES: [char; 8] = ['"', '\'', '`', '“', '”', '„', '‘', '’'];

/// What is copied along with a token: quotes, the name of a variable, a header.
fn copied_along(secret: &str) -> Option<String> {
    if let Some(what) = invisible(secret) {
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

fn invisible(secret: &str) -> Option<String> {
    let at = secret.chars().position(|c| deceives(c) && !c.is_control() && c != '\u{200d}')?;
    let text = "copied along with the secret; type that line again";
    Some(format!("holds an invisible character at column {}, {text}", at + 1))
}

fn one_line(secret: &str) -> Result<&str, String> {
    if secret.is_empty() || secret.contains(|c: char| c.is_control() && c != '\t') {
        return Err("must hold one line, the secret alone".to_owned());
    }
    Ok(secret)
}

/// Why there is no text.
#[derive(Debug, thiserror::Error)]
pub enum Unreadable {
    #[error("cannot read {0}: {1}")]
    File(String, String),
    #[error("{0}:{line}:{column}: {1}", line = .1.line, column = .1.column)]
    Encoding(String, NotText),
}

/// A file's text.
///
/// # Errors
/// It cannot be read, is larger than 4 MiB, or is no text.
pub fn text(path: &Path) -> Result<String, Unreadable> {
    text_within(path, FILE_MAX)
}

/// The same of a file that may have so many bytes.
///
/// # Errors
/// It cannot be read, is larger, or is no text.
pub fn text_within(path: &Path, max: u64) -> Result<String, Unreadable> {
    let name = path.display().to_string();
    encoding::text(bytes(path, max)?).map_err(|why| Unreadable::Encoding(name, why))
}

/// The text that is piped in.
///
/// # Errors
/// As [`text_within`].
pub fn piped(input: impl Read, max: u64) -> Result<String, Unreadable> {
    const NAME: &str = "standard input";
    encoding::text(bounded(input, NAME, max)?).map_err(|why| Unreadable::Encoding(NAME.to_owned(), why))
}

/// The text of a file that another one names at this place. What is wrong is told: there if it cannot be had, in the file itself
/// if it is no text.
pub fn text_or_mistake(path: &Path, named: Place, mistakes: &mut Mistakes) -> Option<String> {
    match text(path) {
        Ok(text) => return Some(text),
        Err(Unreadable::Encoding(_, at)) => mistakes.within(path, |mistakes| {
            mistakes.add(Place { line: at.line, column: at.column }, at.to_string());
        }),
        Err(why) => mistakes.add(named, why.to_string()),
    }
    None
}

fn bytes(path: &Path, max: u64) -> Result<Vec<u8>, Unreadable> {
    let name = path.display().to_string();
    let file = File::open(path).map_err(|why| Unreadable::File(name.clone(), why.to_string()))?;
    if file.metadata().is_ok_and(|about| about.len() > max) {
        return Err(too_large(&name, max));
    }
    bounded(file, &name, max)
}

/// Bounded while it is read: a device or a pipe has no size to be asked for.
fn bounded(input: impl Read, name: &str, max: u64) -> Result<Vec<u8>, Unreadable> {
    let mut bytes = Vec::new();
    let read = input.take(max + 1).read_to_end(&mut bytes);
    read.map_err(|why| Unreadable::File(name.to_owned(), why.to_string()))?;
    if bytes.len() as u64 > max { Err(too_large(name, max)) } else { Ok(bytes) }
}

fn too_large(name: &str, max: u64) -> Unreadable {
    Unreadable::File(name.to_owned(), format!("it is larger than {} MiB", max >> 20))
}

/// What lies in a directory, sorted by name; hidden files are left out.
///
/// # Errors
/// It cannot be read.
pub fn list(dir: &Path) -> std::io::Result<Vec<PathBuf>> {
    let entries = std::fs::read_dir(dir)?.map(|entry| entry.map(|entry| entry.path()));
    let mut paths = entries.collect::<std::io::Result<Vec<_>>>()?;
    paths.retain(|path| !path.file_name().is_some_and(|name| name.to_string_lossy().starts_with('.')));
    paths.sort();
    Ok(paths)
}

/// Is it read where a directory of files is named?
pub fn is_yaml(path: &Path) -> bool {
    path.extension().is_some_and(|ending| ending == "yaml")
}

/// Files that look like ours and are not read for their names' sake, and how to call them: `fan.yml`, `fan.YAML`, and
/// `fan.yaml.txt`, which Windows shows as `fan.yaml`.
pub fn misnamed(paths: &[PathBuf]) -> impl Iterator<Item = (&Path, String)> {
    paths.iter().filter(|path| !is_yaml(path)).filter_map(|path| {
        let name = path.file_name()?.to_str()?;
        let lower = name.to_ascii_lowercase();
        let stem =
            [".yaml.txt", ".yml.txt", ".yaml", ".yml"].iter().find_map(|end| lower.strip_suffix(end))?;
        let text = format!("{} is not read; call it {}.yaml", path.display(), &name[..stem.len()]);
        Some((path.as_path(), text))
    })
}
