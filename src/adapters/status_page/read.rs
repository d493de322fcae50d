//! Reads a copy of the status page. The files have been on other machines, so all of them are validated.

use std::fs;
use std::io::ErrorKind;
use std::path::Path;

use pitlane_model::status_page::{POSTS_DIR, STATE_FILE, StatusPageData, StatusPost};
use pitlane_model::text::translations::is_language_code;
use pitlane_readers::FromJson;

const STATE_BYTES_MAX: u64 = 32 << 20;
const POST_BYTES_MAX: u64 = 64 << 10;

pub struct StatusPageCopyContents {
    /// The state file, or why it cannot be used.
    pub site: Result<StatusPageData, String>,
    /// The announcements on the status page: first those in the state file, then those in separate files.
    pub posts: Vec<StatusPost>,
    /// Why announcements were skipped. One corrupt file must not keep the status page from being published.
    pub skipped: Vec<String>,
}

pub fn read_status_page_copy(dir: &Path) -> StatusPageCopyContents {
    let site = read_validated_json(&dir.join(STATE_FILE), STATE_BYTES_MAX, state_file_validation_errors);
    let mut posts =
        site.as_ref().map(|site| site.posts_and_tombstones().cloned().collect::<Vec<_>>()).unwrap_or_default();
    let mut skipped = Vec::new();
    let dir = dir.join(POSTS_DIR);
    let paths = match fs::read_dir(&dir) {
        Ok(entries) => entries.flatten().map(|entry| entry.path()).collect(),
        Err(why) => {
            skipped.extend((why.kind() != ErrorKind::NotFound).then(|| format!("{}: {why}", dir.display())));
            Vec::new()
        }
    };
    for path in paths.iter().filter(|path| path.extension().is_some_and(|ending| ending == "json")) {
        match read_validated_json(path, POST_BYTES_MAX, StatusPost::validation_errors) {
            Ok(post) => posts.push(post),
            Err(why) => skipped.push(why),
        }
    }
    StatusPageCopyContents { site, posts, skipped }
}

fn state_file_validation_errors(page_data: &StatusPageData) -> Vec<String> {
    let codes = page_data.settings.other_languages.iter().map(|language| &language.code);
    let codes = codes.filter(|code| !is_language_code(code)).map(|code| format!("{code:?} is no language"));
    codes.chain(page_data.posts_and_tombstones().flat_map(StatusPost::validation_errors)).collect()
}

fn read_validated_json<T: FromJson>(path: &Path, max_bytes: u64, mistakes: fn(&T) -> Vec<String>) -> Result<T, String> {
    let read = || -> Result<T, Box<dyn std::error::Error>> {
        let metadata = fs::symlink_metadata(path)?;
        if !metadata.is_file() || metadata.len() > max_bytes {
            return Err(format!("it is no plain file of at most {max_bytes} bytes").into());
        }
        let value = T::from_json(&fs::read(path)?)?;
        let mistakes = mistakes(&value);
        if mistakes.is_empty() { Ok(value) } else { Err(mistakes.join("; ").into()) }
    };
    read().map_err(|why| format!("{}: {why}", path.display()))
}
