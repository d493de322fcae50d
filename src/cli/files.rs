//! `pitlane files`: lists the files that are bundled with the program, prints one, or writes all to a directory.

mod bundled;

use std::io::{self, ErrorKind, Write as _};
use std::path::{Path, PathBuf};

use bundled::BundledFile;
pub(crate) use bundled::{ARMING_SCRIPT, ARMING_UNIT, HELPER_SCRIPT, SYSTEMD_UNIT, bundled_files};
use clap::Args;
use pitlane_model::impl_to_json;
use serde::Serialize;
use serde_json::json;

use super::Printer;
use super::exit::{CliError, CliExit, CliResult};

#[derive(Clone, Debug, Args)]
pub struct FilesArgs {
    /// A name from the list, to print that file; or a directory, to write all files there. Without it they are listed.
    #[arg(value_name = "NAME|DIR")]
    pub dir: Option<PathBuf>,
    /// Replace files that differ.
    #[arg(long, requires = "dir")]
    pub force: bool,
}

/// The files, grouped by the result of writing them.
#[derive(Debug, Default, Serialize)]
struct FilesReport {
    written: Vec<PathBuf>,
    /// Files that already had the same contents.
    unchanged: Vec<PathBuf>,
    /// Files that exist with different contents and were left unchanged.
    differ: Vec<PathBuf>,
    failed: Vec<FileWriteFailure>,
}

impl_to_json!(FilesReport);

#[derive(Debug, Serialize)]
struct FileWriteFailure {
    path: PathBuf,
    why: String,
}

pub(crate) fn run_files_command(args: &FilesArgs, printer: Printer) -> CliResult {
    let all = bundled_files();
    let Some(dir) = &args.dir else {
        printer.print_result(&all, || render_file_list(&all));
        return Ok(CliExit::Done);
    };
    if let Some(file) = find_named_file(&all, dir)? {
        if printer.json {
            printer.print_result(&json!({"path": file.path, "about": file.about, "text": file.text}), String::new);
        } else {
            // Byte for byte, because the output is saved as that file. The reader may have closed the pipe.
            let _ = io::stdout().write_all(file.text.as_bytes());
        }
        return Ok(CliExit::Done);
    }
    let mut outcome = FilesReport::default();
    for file in &all {
        let path = dir.join(&file.path);
        match write_bundled_file(file, &path, args.force) {
            Ok(FileWriteOutcome::Written) => outcome.written.push(path),
            Ok(FileWriteOutcome::Unchanged) => outcome.unchanged.push(path),
            Ok(FileWriteOutcome::Differs) => outcome.differ.push(path),
            Err(error) => outcome.failed.push(FileWriteFailure { why: describe_write_error(&error), path }),
        }
    }
    printer.print_result(&outcome, || render_files_report(&outcome, dir));
    Ok(match (&outcome.failed[..], &outcome.differ[..]) {
        ([], []) => CliExit::Done,
        ([], _) => CliExit::Refused,
        _ => CliExit::Failed,
    })
}

/// The bundled file that `name` means, by its path or its file name. `None` if `name` is a directory to write to.
///
/// # Errors
/// The name fits several files, or looks like a file's and fits none.
fn find_named_file<'a>(all: &'a [BundledFile], name: &Path) -> Result<Option<&'a BundledFile>, CliError> {
    if let Some(file) = all.iter().find(|file| name.as_os_str() == file.path.as_str()) {
        return Ok(Some(file));
    }
    if name.is_dir() || name.to_string_lossy().ends_with('/') {
        return Ok(None);
    }
    let matching: Vec<&BundledFile> = all.iter().filter(|file| Path::new(&file.path).ends_with(name)).collect();
    let has_bundled_extension =
        name.extension().is_some_and(|ending| ["yaml", "yml", "json", "service"].iter().any(|known| ending == *known));
    let shown = name.display();
    let problem = match matching[..] {
        [file] => return Ok(Some(file)),
        [] if !has_bundled_extension => return Ok(None),
        [] => {
            format!("no file {shown} comes with pitlane; `pitlane files` lists them. For a directory, write {shown}/")
        }
        _ => {
            let paths: Vec<&str> = matching.iter().map(|file| file.path.as_str()).collect();
            format!("several files are named {shown}; write one of {}", paths.join(", "))
        }
    };
    Err(CliError::new(CliExit::Usage, problem))
}

enum FileWriteOutcome {
    Written,
    Unchanged,
    Differs,
}

fn write_bundled_file(file: &BundledFile, path: &Path, force: bool) -> io::Result<FileWriteOutcome> {
    match pitlane_files::read_bytes(path, pitlane_files::MAX_FILE_BYTES) {
        Ok(there) if there == file.text.as_bytes() => return Ok(FileWriteOutcome::Unchanged),
        Ok(_) if !force => return Ok(FileWriteOutcome::Differs),
        Ok(_) => {}
        Err(error) if error.kind() == ErrorKind::FileTooLarge && force => {}
        // A dangling symlink counts as an existing file, and is replaced only with `force`.
        Err(error) if error.kind() == ErrorKind::NotFound && (force || path.symlink_metadata().is_err()) => {}
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(FileWriteOutcome::Differs),
        Err(error) => return Err(error),
    }
    let mode = if file.program { 0o755 } else { 0o644 };
    pitlane_files::write_atomically(path, file.text.as_bytes(), mode, None).map(|()| FileWriteOutcome::Written)
}

/// Describes the error, with a remedy.
fn describe_write_error(error: &io::Error) -> String {
    let remedy = match error.kind() {
        ErrorKind::PermissionDenied => "name a directory that you may write to, or run this as its owner",
        ErrorKind::IsADirectory => "a directory has the name of this file; move it away",
        ErrorKind::NotADirectory | ErrorKind::AlreadyExists => {
            "a file has the name of a directory on this path; name another directory"
        }
        ErrorKind::StorageFull | ErrorKind::QuotaExceeded => "make room, then run this again",
        ErrorKind::ReadOnlyFilesystem => "name a directory on a file system that can be written",
        _ => "fix this, or name another directory",
    };
    format!("{error}; {remedy}")
}

fn render_file_list(files: &[BundledFile]) -> String {
    let width = files.iter().map(|file| file.path.len()).max().unwrap_or_default();
    let mut out: String = files.iter().map(|file| format!("{:width$}  {}\n", file.path, file.about)).collect();
    out.push_str("`pitlane files NAME` prints one, and `pitlane files DIR` writes all of them there.\n");
    out
}

fn render_files_report(report: &FilesReport, dir: &Path) -> String {
    let mut out = String::new();
    for failure in &report.failed {
        out.push_str(&format!("{}: not written: {}\n", failure.path.display(), failure.why));
    }
    for path in &report.differ {
        out.push_str(&format!("{}: differs, and was left as it is\n", path.display()));
    }
    out.push_str(&format!("{} files written to {}", report.written.len(), dir.display()));
    for (count, what) in [
        (report.unchanged.len(), "were there already"),
        (report.differ.len(), "differ (--force replaces them)"),
        (report.failed.len(), "failed"),
    ] {
        if count > 0 {
            out.push_str(&format!(", {count} {what}"));
        }
    }
    out + ".\n"
}
