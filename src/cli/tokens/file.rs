//! Reads and replaces the tokens file. A change is atomic, and keeps the file's owner, its mode and a link to it.

use std::fs::{self, File};
use std::io::{self, ErrorKind};
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};

use pitlane_config::TokensText;

use crate::exit::{CliError, CliExit};
use crate::init::service_uid_gid;

/// The tokens file, locked against other `pitlane token` commands until this value is dropped.
pub(super) struct LockedTokensFile {
    pub path: PathBuf,
    pub content: TokensText,
    /// The directory is locked, because each change replaces the file.
    directory: File,
}

impl LockedTokensFile {
    /// A missing file counts as one without tokens.
    ///
    /// # Errors
    /// The file cannot be read, or has mistakes.
    pub(super) fn open(path: &Path) -> Result<Self, CliError> {
        let path = fs::canonicalize(path).unwrap_or_else(|_| path.to_owned());
        let unreadable = |why: io::Error| access_error(&path, "read", &why);
        let parent = path.parent().filter(|parent| !parent.as_os_str().is_empty()).unwrap_or(Path::new("."));
        let directory = File::open(parent).map_err(unreadable)?;
        directory.lock().map_err(unreadable)?;
        let content = match pitlane_files::read_text(&path) {
            Ok(text) => TokensText::parse(&path.display().to_string(), text).map_err(|mistakes| {
                CliError::new(CliExit::Usage, format!("correct the tokens file first; it was not changed\n{mistakes}"))
            })?,
            Err(why) if why.kind() == ErrorKind::NotFound => TokensText::default(),
            Err(why) => return Err(unreadable(why)),
        };
        Ok(Self { path, content, directory })
    }

    /// # Errors
    /// The file cannot be written; it is then unchanged.
    pub(super) fn replace_content(self, content: &TokensText) -> Result<(), CliError> {
        let previous = fs::metadata(&self.path).ok();
        let owner = previous.as_ref().map(|file| (file.uid(), file.gid())).or_else(service_uid_gid);
        pitlane_files::write_atomically(&self.path, content.as_str(), 0o600, owner)
            .and_then(|()| previous.map_or(Ok(()), |file| fs::set_permissions(&self.path, file.permissions())))
            // Without this, a power failure could bring a removed token back.
            .and_then(|()| self.directory.sync_all())
            .map_err(|why| access_error(&self.path, "written", &why))
    }
}

fn access_error(path: &Path, action: &str, why: &io::Error) -> CliError {
    let remedy = match why.kind() {
        ErrorKind::PermissionDenied => "; run this as root",
        ErrorKind::ReadOnlyFilesystem => "; in Kubernetes, change the Secret instead, as the chart's README shows",
        _ => "",
    };
    CliError::new(CliExit::Usage, format!("{} cannot be {action}: {why}{remedy}", path.display()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_read_only_file_system_is_reported_with_a_remedy() {
        let error = access_error(Path::new("tokens.yaml"), "written", &ErrorKind::ReadOnlyFilesystem.into());
        assert!(error.text.to_string().contains("change the Secret"));
    }

    #[test]
    fn a_tokens_file_in_utf16_is_read() {
        let dir = tempfile::tempdir().expect("a directory");
        let path = dir.path().join("tokens.yaml");
        let bytes: Vec<u8> = "\u{feff}tokens: []\r\n".encode_utf16().flat_map(u16::to_le_bytes).collect();
        fs::write(&path, bytes).expect("writable");
        let file = LockedTokensFile::open(&path).expect("readable");
        assert!(file.content.as_str().starts_with("tokens: []"));
    }
}
