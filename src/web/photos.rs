//! Photos that technicians take: files in a directory of their case. They go when the store has forgotten the case.

use std::io::Write;
use std::os::unix::fs::{DirBuilderExt, OpenOptionsExt};
use std::path::{Path as FilePath, PathBuf};

use axum::extract::{Multipart, State};
use axum::http::header;
use axum::response::{IntoResponse, Response};
use pitlane_model::ids::CaseId;
use pitlane_model::seen::Trouble;

use super::Shared;
use super::error::Refusal;
use super::extract::Path;

/// Bytes of one: a phone's best are smaller.
pub const SIZE_MAX: usize = 20 << 20;
/// Bytes of one form.
pub const FORM_MAX: usize = 100 << 20;
const PHOTOS_MAX: usize = 30;

/// How the files of each kind begin, after so many bytes; their name's ending, and whether a browser shows them.
const KINDS: [(usize, &[u8], &str, &str); 5] = [
    (0, b"\xff\xd8\xff", "jpg", "image/jpeg"),
    (0, b"\x89PNG\r\n\x1a\n", "png", "image/png"),
    (8, b"WEBP", "webp", "image/webp"),
    (4, b"ftypheic", "heic", "image/heic"),
    (4, b"ftypmif1", "heic", "image/heic"),
];

/// What the directory of a case is called, before its number.
const OF_CASE: &str = "case-";

fn dir(shared: &Shared, case: CaseId) -> Option<PathBuf> {
    Some(shared.jobs.photos.as_ref()?.join(format!("{OF_CASE}{case}")))
}

/// Names of a case's photos, the oldest first.
pub fn of(shared: &Shared, case: CaseId) -> Vec<String> {
    dir(shared, case).map(|dir| names(&dir)).unwrap_or_default()
}

fn names(dir: &FilePath) -> Vec<String> {
    let Ok(files) = std::fs::read_dir(dir) else { return Vec::new() };
    let names = files.filter_map(|file| file.ok()?.file_name().into_string().ok());
    let mut names: Vec<String> = names.filter(|name| kind_of(name).is_some()).collect();
    names.sort();
    names
}

fn kind_of(name: &str) -> Option<&'static str> {
    let (number, ending) = name.split_once('.')?;
    let ours = !number.is_empty() && number.bytes().all(|byte| byte.is_ascii_digit());
    KINDS.iter().find(|(_, _, known, _)| ours && *known == ending).map(|(.., kind)| *kind)
}

/// Stores what a form brought. The names of what is stored, and why the rest is not.
pub async fn take(shared: &Shared, case: CaseId, mut form: Multipart) -> (Vec<String>, Option<Refusal>) {
    let mut names = Vec::new();
    let Some(dir) = dir(shared, case) else {
        return (names, Some(Refusal::Missing("place for photos here".to_owned())));
    };
    forget(shared, case).await;
    loop {
        match one(&mut form, &dir).await {
            Ok(Some(name)) => names.push(name),
            Ok(None) if names.is_empty() => {
                return (names, Some(Refusal::Malformed("no photo was chosen".to_owned())));
            }
            Ok(None) => return (names, None),
            Err(refusal) => return (names, Some(refusal)),
        }
    }
}

/// The next photo of the form; `None`: there is no more.
async fn one(form: &mut Multipart, dir: &FilePath) -> Result<Option<String>, Refusal> {
    let broken = |_| {
        let all = FORM_MAX >> 20;
        Refusal::Malformed(format!("the photos did not arrive whole; send fewer at once, {all} MB at most"))
    };
    let mut bytes = Vec::new();
    while bytes.is_empty() {
        let Some(mut field) = form.next_field().await.map_err(broken)? else { return Ok(None) };
        while let Some(more) = field.chunk().await.map_err(broken)? {
            bytes.extend_from_slice(&more);
            if bytes.len() > SIZE_MAX {
                return Err(Refusal::Malformed(format!("a photo is larger than {} MB", SIZE_MAX >> 20)));
            }
        }
    }
    let begins = |(at, start, ..): &&(usize, &[u8], &str, &str)| {
        bytes.get(*at..).is_some_and(|rest| rest.starts_with(start))
    };
    let Some((_, _, ending, _)) = KINDS.iter().find(begins) else {
        return Err(Refusal::Malformed("that is no photo; send JPEG, PNG, WebP or HEIC".to_owned()));
    };
    let dir = dir.to_owned();
    let stored = tokio::task::spawn_blocking(move || write(&dir, ending, &bytes)).await;
    let stored = stored.map_err(|why| why.to_string()).and_then(|done| done.map_err(|why| why.to_string()));
    let unstored = |why| Refusal::from(Trouble::Unreachable(format!("the photo could not be stored: {why}")));
    stored.map(Some).map_err(unstored)
}

/// Under the next free number. It gets its name when it is whole.
fn write(dir: &FilePath, ending: &str, bytes: &[u8]) -> std::io::Result<String> {
    std::fs::DirBuilder::new().recursive(true).mode(0o700).create(dir)?;
    let half = dir.join(format!("half-{}", pitlane_ports::random_hex::<8>()));
    let mut file = std::fs::OpenOptions::new().write(true).create_new(true).mode(0o600).open(&half)?;
    let written =
        file.write_all(bytes).and_then(|()| file.sync_all()).and_then(|()| named(dir, ending, &half));
    std::fs::remove_file(&half)?;
    written
}

fn named(dir: &FilePath, ending: &str, half: &FilePath) -> std::io::Result<String> {
    for number in names(dir).len() + 1..=PHOTOS_MAX {
        let name = format!("{number:03}.{ending}");
        match std::fs::hard_link(half, dir.join(&name)) {
            Ok(()) => return Ok(name),
            Err(why) if why.kind() == std::io::ErrorKind::AlreadyExists => {}
            Err(why) => return Err(why),
        }
    }
    Err(std::io::Error::other(format!("the case has {PHOTOS_MAX} photos already")))
}

/// Removes the photos of cases that the store no longer has.
async fn forget(shared: &Shared, but: CaseId) {
    let Some(all) = shared.jobs.photos.as_ref().and_then(|dir| std::fs::read_dir(dir).ok()) else { return };
    for dir in all.flatten() {
        let name = dir.file_name();
        let number = name.to_str().and_then(|name| name.strip_prefix(OF_CASE)?.parse().ok());
        let case = number.map(CaseId);
        let Some(case) = case.filter(|case| *case != but) else { continue };
        if matches!(shared.archive.case(case).await, Ok(None))
            && let Err(why) = std::fs::remove_dir_all(dir.path())
        {
            tracing::warn!("the photos of case {case} cannot be removed: {why}");
        }
    }
}

/// One photo, for those who may see the case.
pub async fn photo(
    State(shared): State<Shared>,
    Path((case, name)): Path<(u64, String)>,
) -> Result<Response, Refusal> {
    let missing = || Refusal::Missing("such photo".to_owned());
    let (kind, dir) = kind_of(&name).zip(dir(&shared, CaseId(case))).ok_or_else(missing)?;
    let bytes = tokio::fs::read(dir.join(&name)).await.map_err(|_| missing())?;
    Ok(([(header::CONTENT_TYPE, kind)], bytes).into_response())
}
