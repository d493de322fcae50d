//! Stores the technicians' photos as files in one directory per case. A case's photos are removed after the case has
//! been deleted from the store.

use std::io::Write;
use std::os::unix::fs::{DirBuilderExt, OpenOptionsExt};
use std::path::{Path as FilePath, PathBuf};
use std::sync::Mutex;
use std::time::Duration;

use axum::extract::State;
use axum::http::header;
use axum::response::{IntoResponse, Response};
use pitlane_model::ids::CaseId;
use pitlane_model::locks::MutexExt;

use super::WebState;
use super::error::HttpRefusal;
use super::extract::Path;

/// The size limit for one photo, in bytes. Even the largest photos from a phone fit within it.
pub(crate) const SIZE_MAX: usize = pitlane_model::api::conversation::PHOTO_BYTES_MAX;
/// The most bytes of one upload form.
pub(crate) const FORM_MAX: usize = 100 << 20;
const PHOTOS_MAX: usize = 30;
/// The time limit of an upload, which is often sent over a weak network.
pub(crate) const UPLOAD_TIMEOUT: Duration = Duration::from_secs(600);

/// The accepted image formats: the offset of the magic bytes, those bytes, the file extension and the MIME type.
const IMAGE_FORMATS: [(usize, &[u8], &str, &str); 5] = [
    (0, b"\xff\xd8\xff", "jpg", "image/jpeg"),
    (0, b"\x89PNG\r\n\x1a\n", "png", "image/png"),
    (8, b"WEBP", "webp", "image/webp"),
    (4, b"ftypheic", "heic", "image/heic"),
    (4, b"ftypmif1", "heic", "image/heic"),
];

/// The name of a case's directory is this prefix and the case number.
const CASE_DIR_PREFIX: &str = "case-";

fn case_photo_dir(web_state: &WebState, case: CaseId) -> Option<PathBuf> {
    Some(web_state.jobs.photos.as_ref()?.join(format!("{CASE_DIR_PREFIX}{case}")))
}

/// The file names of a case's photos, oldest first.
pub(crate) fn list_case_photos(web_state: &WebState, case: CaseId) -> Vec<String> {
    case_photo_dir(web_state, case).map(|dir| list_photo_files(&dir)).unwrap_or_default()
}

fn list_photo_files(dir: &FilePath) -> Vec<String> {
    let Ok(files) = std::fs::read_dir(dir) else { return Vec::new() };
    let names = files.filter_map(|file| file.ok()?.file_name().into_string().ok());
    let mut names: Vec<String> = names.filter(|name| photo_mime_type(name).is_some()).collect();
    names.sort();
    names
}

fn photo_mime_type(file_name: &str) -> Option<&'static str> {
    let (number, extension) = file_name.split_once('.')?;
    let ours = !number.is_empty() && number.bytes().all(|byte| byte.is_ascii_digit());
    IMAGE_FORMATS.iter().find(|(_, _, known, _)| ours && *known == extension).map(|(.., kind)| *kind)
}

/// Stores one photo of a case, and returns its name. A photo that the case has already keeps its name, so a form that
/// is sent twice makes the same request twice.
pub(crate) async fn store_photo(web_state: &WebState, case: CaseId, bytes: Vec<u8>) -> Result<String, HttpRefusal> {
    let dir =
        case_photo_dir(web_state, case).ok_or_else(|| HttpRefusal::Missing("place for photos here".to_owned()))?;
    let begins =
        |(at, start, ..): &&(usize, &[u8], &str, &str)| bytes.get(*at..).is_some_and(|rest| rest.starts_with(start));
    let Some((_, _, extension, _)) = IMAGE_FORMATS.iter().find(begins) else {
        return Err(HttpRefusal::Malformed("that is not a photo; send JPEG, PNG, WebP or HEIC".to_owned()));
    };
    remove_orphaned_photos(web_state, case).await;
    let stored = tokio::task::spawn_blocking(move || write_photo_returning_file_name(&dir, extension, &bytes)).await;
    let stored = stored.map_err(|why| why.to_string()).and_then(|done| done.map_err(|why| why.to_string()));
    let is_full = || HttpRefusal::Malformed(format!("the case has {PHOTOS_MAX} photos, and takes no more"));
    stored.map_err(HttpRefusal::PhotoNotStored)?.ok_or_else(is_full)
}

/// Writes a photo to a temporary file first. Only the complete file gets its final name, which has the next free number
/// in `dir`. Returns `None` if no number is free.
fn write_photo_returning_file_name(dir: &FilePath, extension: &str, bytes: &[u8]) -> std::io::Result<Option<String>> {
    static WRITING: Mutex<()> = Mutex::new(());
    let _only_writer = WRITING.lock_ignoring_poison();
    let is_same = |name: &String| {
        let file = dir.join(name);
        file.metadata().is_ok_and(|stored| stored.len() == bytes.len() as u64)
            && std::fs::read(file).is_ok_and(|stored| stored == bytes)
    };
    if let Some(name) = list_photo_files(dir).into_iter().find(is_same) {
        return Ok(Some(name));
    }

    std::fs::DirBuilder::new().recursive(true).mode(0o700).create(dir)?;
    let temporary = dir.join(format!("half-{}", pitlane_ports::random_hex::<8>()));
    let mut file = std::fs::OpenOptions::new().write(true).create_new(true).mode(0o600).open(&temporary)?;
    let written = file
        .write_all(bytes)
        .and_then(|()| file.sync_all())
        .and_then(|()| hard_link_photo_to_unused_name(dir, extension, &temporary));
    std::fs::remove_file(&temporary)?;
    written
}

fn hard_link_photo_to_unused_name(
    dir: &FilePath,
    extension: &str,
    temporary_file: &FilePath,
) -> std::io::Result<Option<String>> {
    for number in list_photo_files(dir).len() + 1..=PHOTOS_MAX {
        let name = format!("{number:03}.{extension}");
        match std::fs::hard_link(temporary_file, dir.join(&name)) {
            Ok(()) => return Ok(Some(name)),
            Err(why) if why.kind() == std::io::ErrorKind::AlreadyExists => {}
            Err(why) => return Err(why),
        }
    }
    Ok(None)
}

/// Removes the photos of cases that are gone from the store.
async fn remove_orphaned_photos(web_state: &WebState, current_case: CaseId) {
    let Some(all) = web_state.jobs.photos.as_ref().and_then(|dir| std::fs::read_dir(dir).ok()) else { return };
    for dir in all.flatten() {
        let name = dir.file_name();
        let number = name.to_str().and_then(|name| name.strip_prefix(CASE_DIR_PREFIX)?.parse().ok());
        let case = number.map(CaseId);
        let Some(case) = case.filter(|case| *case != current_case) else { continue };
        if matches!(web_state.archive.find_case(case).await, Ok(None))
            && let Err(why) = std::fs::remove_dir_all(dir.path())
        {
            tracing::warn!("the photos of case {case} cannot be removed: {why}");
        }
    }
}

pub(crate) async fn serve_photo(
    State(web_state): State<WebState>,
    Path((case, name)): Path<(u64, String)>,
) -> Result<Response, HttpRefusal> {
    respond_with_photo(&web_state, CaseId(case), &name).await
}

pub(crate) async fn respond_with_photo(
    web_state: &WebState,
    case: CaseId,
    name: &str,
) -> Result<Response, HttpRefusal> {
    let missing = || HttpRefusal::Missing("such photo".to_owned());
    let (kind, dir) = photo_mime_type(name).zip(case_photo_dir(web_state, case)).ok_or_else(missing)?;
    let bytes = tokio::fs::read(dir.join(name)).await.map_err(|_| missing())?;
    Ok(([(header::CONTENT_TYPE, kind)], bytes).into_response())
}
