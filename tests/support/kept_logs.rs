//! Keeps what a failed test needs for its diagnosis, which would otherwise be deleted with its temporary directory.

use std::fs;
use std::path::Path;

/// Saves the text as `target/test-logs/failed/TEST/NAME` if this thread is panicking. Call it when a fixture is dropped.
pub fn keep_if_failing(name: &str, text: &str) {
    if !std::thread::panicking() {
        return;
    }
    let thread = std::thread::current();
    let test = thread.name().unwrap_or("unnamed-thread");
    let folder =
        Path::new(env!("CARGO_TARGET_TMPDIR")).with_file_name("test-logs/failed").join(test.replace("::", "."));
    let file = folder.join(name);
    // A second panic would abort all tests.
    match fs::create_dir_all(&folder).and_then(|()| fs::write(&file, text)) {
        Ok(()) => eprintln!("kept {}", file.display()),
        Err(error) => eprintln!("cannot keep {}: {error}", file.display()),
    }
}
