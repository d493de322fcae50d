//! `pitlane files`: what the program carries, listed, or written into a directory.

mod carried;

use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::{fs, io};

use carried::Carried;
pub use carried::HELPER;
use clap::Args;
use serde::Serialize;

use super::exit::{Ended, Exit};
use super::{Say, whole_file};

#[derive(Clone, Debug, Args)]
pub struct FilesArgs {
    /// Where to write them; it is made if it is missing. Without it they are only listed.
    pub dir: Option<PathBuf>,
    /// Replace files that differ.
    #[arg(long, requires = "dir")]
    pub force: bool,
}

/// What became of each file.
#[derive(Debug, Default, Serialize)]
struct Outcome {
    written: Vec<PathBuf>,
    /// These had the same text already.
    unchanged: Vec<PathBuf>,
    /// These have another text, and were left as they are.
    differ: Vec<PathBuf>,
    failed: Vec<Failure>,
}

#[derive(Debug, Serialize)]
struct Failure {
    path: PathBuf,
    why: String,
}

pub fn run(args: &FilesArgs, say: Say) -> Ended {
    let all = carried::all();
    let Some(dir) = &args.dir else {
        say.print(&all, || list(&all));
        return Ok(Exit::Done);
    };
    let mut outcome = Outcome::default();
    for file in &all {
        let path = dir.join(&file.path);
        match put(file, &path, args.force) {
            Ok(Put::Written) => outcome.written.push(path),
            Ok(Put::Unchanged) => outcome.unchanged.push(path),
            Ok(Put::Differs) => outcome.differ.push(path),
            Err(error) => outcome.failed.push(Failure { why: explained(&error), path }),
        }
    }
    say.print(&outcome, || told(&outcome, dir));
    Ok(match (&outcome.failed[..], &outcome.differ[..]) {
        ([], []) => Exit::Done,
        ([], _) => Exit::Refused,
        _ => Exit::Failed,
    })
}

enum Put {
    Written,
    Unchanged,
    Differs,
}

fn put(file: &Carried, path: &Path, force: bool) -> io::Result<Put> {
    match fs::read(path) {
        Ok(there) if there == file.text.as_bytes() => return Ok(Put::Unchanged),
        Ok(_) if !force => return Ok(Put::Differs),
        Ok(_) => {}
        // A link that leads nowhere is there, too.
        Err(error) if error.kind() == ErrorKind::NotFound && (force || path.symlink_metadata().is_err()) => {}
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(Put::Differs),
        Err(error) => return Err(error),
    }
    let mode = if file.program { 0o755 } else { 0o644 };
    whole_file::write(path, &file.text, mode, None).map(|()| Put::Written)
}

/// Why it failed, and what to do.
fn explained(error: &io::Error) -> String {
    let remedy = match error.kind() {
        ErrorKind::PermissionDenied => "name a directory that you may write to, or run this as its owner",
        ErrorKind::IsADirectory => "a directory has the name of this file; move it away",
        ErrorKind::NotADirectory | ErrorKind::AlreadyExists => {
            "a file has the name of a directory on this path; name another directory"
        }
        ErrorKind::StorageFull | ErrorKind::QuotaExceeded => "make room, then run this again",
        ErrorKind::ReadOnlyFilesystem => "name a directory on a file system that can be written",
        _ => "mend this, or name another directory",
    };
    format!("{error}; {remedy}")
}

fn list(all: &[Carried]) -> String {
    let width = all.iter().map(|file| file.path.len()).max().unwrap_or_default();
    let mut out: String = all.iter().map(|file| format!("{:width$}  {}\n", file.path, file.about)).collect();
    out.push_str("`pitlane files DIR` writes them there.\n");
    out
}

fn told(outcome: &Outcome, dir: &Path) -> String {
    let mut out = String::new();
    for failure in &outcome.failed {
        out.push_str(&format!("{}: not written: {}\n", failure.path.display(), failure.why));
    }
    for path in &outcome.differ {
        out.push_str(&format!("{}: differs, and was left as it is\n", path.display()));
    }
    out.push_str(&format!("{} files written to {}", outcome.written.len(), dir.display()));
    for (count, what) in [
        (outcome.unchanged.len(), "were there already"),
        (outcome.differ.len(), "differ (--force replaces them)"),
        (outcome.failed.len(), "failed"),
    ] {
        if count > 0 {
            out.push_str(&format!(", {count} {what}"));
        }
    }
    out + ".\n"
}
