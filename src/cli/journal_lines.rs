//! `pitlane audit export`: prints the journal one page at a time, so that memory use does not grow with its length.

use std::io::{ErrorKind, Write as _};

use pitlane_config::StoreLocation;
use pitlane_model::ids::CaseId;

use super::LocalBackend;
use super::exit::{CliError, CliExit, CliResult};

const PAGE_SIZE: usize = 5_000;

pub(crate) async fn print_journal(
    backend: &dyn LocalBackend,
    location: &StoreLocation,
    case: Option<CaseId>,
) -> CliResult {
    let mut after = 0;
    loop {
        let page = backend.export_numbered_journal_lines(location, case, after, PAGE_SIZE).await;
        let page = page.map_err(|error| CliError::new(CliExit::Failed, error.message()))?;
        let Some((last, _)) = page.last() else { return Ok(CliExit::Done) };
        after = *last;
        match print_journal_page(&page) {
            Ok(()) => {}
            // A closed pipe is not an error: the reader (such as `head`) has read enough.
            Err(why) if why.kind() == ErrorKind::BrokenPipe => return Ok(CliExit::Done),
            Err(why) => {
                return Err(CliError::new(CliExit::Failed, format!("the journal is not written whole: {why}")));
            }
        }
    }
}

fn print_journal_page(numbered_lines: &[(u64, String)]) -> std::io::Result<()> {
    let mut out = std::io::BufWriter::new(std::io::stdout().lock());
    for (_, line) in numbered_lines {
        writeln!(out, "{line}")?;
    }
    out.flush()
}
