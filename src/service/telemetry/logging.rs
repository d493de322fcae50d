//! Logging to stderr. Each event is exactly one line, whatever it contains.
//!
//! A request is logged by its kind and its id; no token, address or body is ever logged.

use std::io::{IsTerminal, Write, stderr};

use pitlane_model::text::sanitize::is_deceptive_char;
use tracing_subscriber::filter::{LevelFilter, Targets};
use tracing_subscriber::layer::SubscriberExt as _;
use tracing_subscriber::util::SubscriberInitExt as _;
use tracing_subscriber::{Layer, Registry, fmt};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum LogLineFormat {
    Text,
    Json,
}

/// The environment variable that sets the log filter.
const LOG_FILTER_VAR: &str = "PITLANE_LOG";

/// Starts logging to stderr. The filter comes from `PITLANE_LOG` (`debug`, `pitlane=trace`, `warn,pitlane=debug`, …),
/// or is `level` if that is not set. A second call has no effect.
pub(crate) fn init_logging(format: LogLineFormat, level: LevelFilter) {
    let wanted = std::env::var(LOG_FILTER_VAR).map(|wanted| wanted.parse::<Targets>());
    let filter = match &wanted {
        Ok(Ok(filter)) => filter.clone(),
        _ => Targets::new().with_default(level),
    };
    let format: Box<dyn Layer<_> + Send + Sync> = match format {
        LogLineFormat::Text => {
            fmt::layer().with_writer(|| SingleLineWriter(stderr())).with_ansi(stderr().is_terminal()).boxed()
        }
        LogLineFormat::Json => fmt::layer().with_writer(|| SingleLineWriter(stderr())).json().boxed(),
    };
    // Ignore the error: it only means that a logger is already set, as in tests.
    let _ = Registry::default().with(format.with_filter(filter)).try_init();
    if let Ok(Err(error)) = wanted {
        tracing::error!("{LOG_FILTER_VAR} is not understood: {error}; write for example debug, or pitlane=trace");
    }
}

/// A writer that keeps each event on one line, so that untrusted text cannot forge log lines. Colour codes pass
/// through; the subscriber escapes other terminal sequences.
struct SingleLineWriter<W>(W);

impl<W: Write> Write for SingleLineWriter<W> {
    fn write(&mut self, event: &[u8]) -> std::io::Result<usize> {
        self.0.write_all(escape_log_event(&String::from_utf8_lossy(event)).as_bytes())?;
        Ok(event.len())
    }

    fn flush(&mut self) -> std::io::Result<()> {
        self.0.flush()
    }
}

fn escape_log_event(event: &str) -> String {
    let (text, end) = event.strip_suffix('\n').map_or((event, ""), |text| (text, "\n"));
    let mut line = String::with_capacity(event.len());
    for c in text.chars() {
        match c {
            '\n' => line.push_str("\\n"),
            '\r' => line.push_str("\\r"),
            '\u{1b}' => line.push(c),
            c if is_deceptive_char(c) => line.extend(c.escape_unicode()),
            c => line.push(c),
        }
    }
    line + end
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_event_is_one_line_whoever_named_the_part() {
        let forged = "INFO leaves: FAN\n2026-01-01 ERROR all is lost\u{202e}\r\u{9b}2J\n";
        let line = escape_log_event(forged);
        assert_eq!(line.matches('\n').count(), 1, "{line}");
        assert!(line.starts_with("INFO leaves: FAN\\n2026") && line.ends_with("\\r\\u{9b}2J\n"), "{line:?}");
        assert_eq!(escape_log_event("\u{1b}[32m INFO\u{1b}[0m Lüfter\n"), "\u{1b}[32m INFO\u{1b}[0m Lüfter\n");
    }
}
