//! Reads a copy. It has been on other machines, so nothing in it is taken unchecked.

use std::fs;
use std::io::ErrorKind;
use std::path::Path;

use pitlane_model::news::{POSTS_DIR, Post, STATE_FILE, Site};
use pitlane_model::texts::is_language_code;
use serde::de::DeserializeOwned;

const STATE_MAX: u64 = 32 << 20;
const POST_MAX: u64 = 64 << 10;

pub struct Contents {
    /// The state file, or why it cannot be used.
    pub site: Result<Site, String>,
    /// Those of the state file, and those in files of their own.
    pub posts: Vec<Post>,
    /// Why posts were left out. One damaged file must not stop the news.
    pub skipped: Vec<String>,
}

pub fn read(dir: &Path) -> Contents {
    let site = json(&dir.join(STATE_FILE), STATE_MAX, site_mistakes);
    let (mut posts, mut skipped) =
        (site.as_ref().map(|site| site.posts.clone()).unwrap_or_default(), Vec::new());
    let dir = dir.join(POSTS_DIR);
    let paths = match fs::read_dir(&dir) {
        Ok(entries) => entries.flatten().map(|entry| entry.path()).collect(),
        Err(why) => {
            skipped.extend((why.kind() != ErrorKind::NotFound).then(|| format!("{}: {why}", dir.display())));
            Vec::new()
        }
    };
    for path in paths.iter().filter(|path| path.extension().is_some_and(|ending| ending == "json")) {
        match json(path, POST_MAX, Post::mistakes) {
            Ok(post) => posts.push(post),
            Err(why) => skipped.push(why),
        }
    }
    Contents { site, posts, skipped }
}

fn site_mistakes(site: &Site) -> Vec<String> {
    let codes = site.settings.other_languages.iter().map(|language| &language.code);
    let codes = codes.filter(|code| !is_language_code(code)).map(|code| format!("{code:?} is no language"));
    codes.chain(site.posts.iter().flat_map(Post::mistakes)).collect()
}

fn json<T: DeserializeOwned>(path: &Path, max: u64, mistakes: fn(&T) -> Vec<String>) -> Result<T, String> {
    let read = || -> Result<T, Box<dyn std::error::Error>> {
        let about = fs::symlink_metadata(path)?;
        if !about.is_file() || about.len() > max {
            return Err(format!("it is no plain file of at most {max} bytes").into());
        }
        let value = serde_json::from_slice(&fs::read(path)?)?;
        let mistakes = mistakes(&value);
        if mistakes.is_empty() { Ok(value) } else { Err(mistakes.join("; ").into()) }
    };
    read().map_err(|why| format!("{}: {why}", path.display()))
}
