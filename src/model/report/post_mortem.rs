//! A post-mortem template for a maintenance that went wrong. It is filled in from the journal, and people complete the
//! rest.

use std::fmt;

use super::CaseReport;
use crate::text::sanitize::escape_markdown;
use crate::time::format_timestamp;

/// Renders a post-mortem as Markdown. People complete the lines that begin with `TO ANSWER`.
pub struct PostMortem<'a>(pub &'a CaseReport);

impl fmt::Display for PostMortem<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let report = self.0;
        writeln!(f, "# Post-mortem: {} of {} (case {})\n", report.describe_kind(), report.node, report.case)?;
        writeln!(
            f,
            "Replace each line that begins with TO ANSWER. Ask what made sense at that time, not who is to blame.\n"
        )?;
        let ask = |f: &mut fmt::Formatter<'_>, question: &str| writeln!(f, "TO ANSWER: {question}\n");
        writeln!(f, "## In short\n")?;
        if let Some(at) = report.began_at() {
            write!(f, "It began {}", format_timestamp(at))?;
            match report.ended_at() {
                Some(at) => {
                    writeln!(f, ", and ended {}: {}.\n", format_timestamp(at), escape_markdown(&report.ending))?
                }
                None => writeln!(f, ", and is not over.\n")?,
            }
        }
        ask(f, "What happened, in two sentences, for somebody who was not there?")?;
        report.write_promises(f)?;
        ask(f, "What were customers told: when, by which way, and which time was named?")?;
        writeln!(f, "## When it was known to be late, and what the options to abort were\n")?;
        if report.late.is_empty() {
            writeln!(f, "The journal has nothing of the kind.\n")?;
        } else {
            report.late.iter().try_for_each(|line| writeln!(f, "- {line}"))?;
            writeln!(f)?;
        }
        ask(f, "Who decided to go on or to go back, and what did they know then?")?;
        report.write_customer_impact(f)?;
        ask(f, "What did customers report that is not listed here?")?;
        report.write_waits(f)?;
        writeln!(f, "## What changes\n")?;
        ask(f, "What went well, and shall stay?")?;
        ask(f, "What is done differently next time: what, who, until when?")?;
        report.write_timeline(f)
    }
}
