//! What to ask after a maintenance that went wrong, with everything that the journal can answer. People complete the rest.

use std::fmt;

use super::Report;
use crate::plain::in_markdown;
use crate::time::to_the_second;

/// In Markdown. Lines that begin with `TO ANSWER` are for people.
pub struct PostMortem<'a>(pub &'a Report);

impl fmt::Display for PostMortem<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let report = self.0;
        writeln!(f, "# Post-mortem: maintenance of {} (case {})\n", report.node, report.case)?;
        writeln!(
            f,
            "Replace each line that begins with TO ANSWER. Ask what made sense at that time, not who is to blame.\n"
        )?;
        let ask = |f: &mut fmt::Formatter<'_>, question: &str| writeln!(f, "TO ANSWER: {question}\n");
        writeln!(f, "## In short\n")?;
        if let Some(at) = report.opened_at {
            write!(f, "It began {}", to_the_second(at))?;
            match report.closed_at {
                Some(at) => {
                    writeln!(f, ", and ended {}: {}.\n", to_the_second(at), in_markdown(&report.ending))?
                }
                None => writeln!(f, ", and is not over.\n")?,
            }
        }
        ask(f, "What happened, in two sentences, for somebody who was not there?")?;
        report.promised(f)?;
        ask(f, "What were customers told: when, by which way, and which time was named?")?;
        writeln!(f, "## When it was known to be late, and which way back there was\n")?;
        if report.late.is_empty() {
            writeln!(f, "The journal has nothing of the kind.\n")?;
        } else {
            report.late.iter().try_for_each(|line| writeln!(f, "- {line}"))?;
            writeln!(f)?;
        }
        ask(f, "Who decided to go on or to go back, and what did they know then?")?;
        report.customers(f)?;
        ask(f, "What did customers report that is not listed here?")?;
        report.stood_in_the_way(f)?;
        writeln!(f, "## What changes\n")?;
        ask(f, "What went well, and shall stay?")?;
        ask(f, "What is done differently next time: what, who, until when?")?;
        report.happened(f)
    }
}
