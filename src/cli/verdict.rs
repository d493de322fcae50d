//! Formats the verdict on "May this node leave now?": the answer first, then each blocking cause once, then a count of
//! the other checks.

use pitlane_model::ids::NodeName;
use pitlane_model::message::{AnswerTone, JoinMessages, Message, Span, message};
use pitlane_model::recovery::RecoverabilityCard;
use pitlane_model::text::words::{format_count, format_list};
use pitlane_model::verdict::{CheckAnswer, Verdict, VerdictCheck};
use pitlane_model::wait::{AccessWait, ReadingSource, Wait};

use super::screen::{fit_to_terminal, format_cell, render_table, table_with_header};

/// The most causes of one kind (such as guests without a target) that are listed; the rest are only counted.
const SAME_KIND_MAX: usize = 3;

/// Formats a verdict to fit on one screen.
pub(crate) fn format_verdict_summary(verdict: &Verdict) -> Message {
    let clear = verdict.is_clear();
    let mut out = format_headline(verdict);
    let mut rows = Vec::new();
    for answer in [CheckAnswer::Block, CheckAnswer::Unknown, CheckAnswer::Warn] {
        // Warnings are listed only if the verdict is yes.
        if answer != CheckAnswer::Warn || clear {
            for text in describe_causes(verdict, answer) {
                rows.push((format_answer(answer), text));
            }
        }
    }
    if clear {
        rows.extend(verdict.planned_downtime().map(|wait| (message!("note"), message!("{wait}"))));
    }
    if !rows.is_empty() {
        out.push("\n");
    }
    // A table would break the commands in the remedies between any two words.
    let width = rows.iter().map(|(answer, _)| answer.len()).max().unwrap_or(0);
    for (answer, text) in rows {
        for (index, line) in text.split_lines().into_iter().enumerate() {
            let label = if index == 0 { answer.clone() } else { Message::new() };
            let gap = " ".repeat(width - label.len());
            out.push(fit_to_terminal(message!("{label}{gap}  {line}\n")));
        }
    }
    let unlisted = verdict.blocking_reasons().len() - verdict.shown_reasons().len();
    if unlisted > 0 {
        out.push(message!("\n{} may end with that maintenance.", format_count(unlisted, "other obstacle")));
    }
    out.push(message!("\n{}\n", summarize_unlisted_checks(verdict, clear)));
    out
}

/// Formats every check, and the recovery card of every guest.
pub(crate) fn format_full_verdict(verdict: &Verdict) -> Message {
    let mut rows = table_with_header(["check", "answer", "age", "reading", "what to do"]);
    for check in &verdict.checks {
        let mut reading = vec![check.reading.clone()];
        reading.extend(check.reasons.iter().map(Message::from));
        reading.extend(check.notes.iter().filter(|note| note.is_planned_downtime()).map(Message::from));
        // If a check's result is unknown, its reading and its reason are the same text. Show that text only once.
        reading.dedup();
        rows.add_row([
            check.name.to_string(),
            check.answer.to_string(),
            check.age.map(|age| age.to_string()).unwrap_or_default(),
            format_cell(reading.iter().join_messages("\n")),
            format_cell(check.remedies().iter().join_messages("\n")),
        ]);
    }
    message!("{}\n{}{}", format_headline(verdict), render_table(rows), format_recovery_cards(&verdict.cards))
}

fn format_answer(answer: CheckAnswer) -> Message {
    color_word(&answer.to_string(), if answer == CheckAnswer::Block { AnswerTone::Bad } else { AnswerTone::Doubtful })
}

fn color_word(word: &str, tone: AnswerTone) -> Message {
    Message::from_span(word, Span::Answer { tone })
}

fn format_headline(verdict: &Verdict) -> Message {
    let node: &NodeName = &verdict.node;
    let no = color_word("NO,", AnswerTone::Bad);
    match (verdict.is_clear(), checks_with_answer(verdict, CheckAnswer::Unknown).count()) {
        (true, _) => message!("{} {node} may leave now.\n", color_word("YES,", AnswerTone::Good)),
        (false, 0) => message!("{no} {node} may not leave now.\n"),
        (false, n) => {
            let unknown = format_count(n, "unknown check");
            let why = match checks_with_answer(verdict, CheckAnswer::Block).count() {
                0 => message!("{unknown}, and unknown means no"),
                blocking => message!("{} and {unknown}", format_count(blocking, "blocking check")),
            };
            message!("{no} {node} may not leave now: {why}.\n")
        }
    }
}

fn checks_with_answer(verdict: &Verdict, answer: CheckAnswer) -> impl Iterator<Item = &VerdictCheck> {
    verdict.checks.iter().filter(move |check| check.answer == answer)
}

/// One reason for a refusal or warning, merged across all checks that report it.
struct MergedCause {
    /// Reasons with the same key are merged.
    key: String,
    kind: &'static str,
    /// If the cause is that something cannot be observed, these are the affected data sources. Empty for other causes.
    sources: Vec<ReadingSource>,
    text: Message,
    remedies: Vec<Message>,
    checks: Vec<String>,
}

impl MergedCause {
    fn from_wait(wait: &Wait, verdict: &Verdict) -> Self {
        let (key, sources, text) = match wait {
            Wait::Access(AccessWait::CannotSee { source, why }) => (why.to_string(), vec![*source], why.into()),
            other => (other.deduplication_key(), Vec::new(), verdict.describe_reason(other)),
        };
        Self { key, kind: wait.name(), sources, text, remedies: Vec::new(), checks: Vec::new() }
    }

    fn to_text(&self) -> Message {
        let what = match self.sources.as_slice() {
            [] => Message::new(),
            sources => message!("cannot read {}: ", format_list(sources)),
        };
        message!("{what}{} ({})\n→ {}", self.text, format_list(&self.checks), self.remedies.iter().join_messages("; "))
    }
}

fn describe_causes(verdict: &Verdict, answer: CheckAnswer) -> Vec<Message> {
    let mut all: Vec<MergedCause> = Vec::new();
    let shown: Vec<_> = verdict.shown_reasons().iter().map(Wait::deduplication_key).collect();
    let is_shown = |wait: &&Wait| answer == CheckAnswer::Warn || shown.contains(&wait.deduplication_key());
    for check in checks_with_answer(verdict, answer) {
        for wait in check.reasons.iter().filter(is_shown) {
            let found = MergedCause::from_wait(wait, verdict);
            let at = all.iter().position(|cause| cause.key == found.key).unwrap_or_else(|| {
                all.push(found);
                all.len() - 1
            });
            let cause = &mut all[at];
            if let Wait::Access(AccessWait::CannotSee { source, .. }) = wait {
                push_unique(&mut cause.sources, *source);
            }
            push_unique(&mut cause.remedies, wait.remedy());
            push_unique(&mut cause.checks, check.name.to_string());
        }
    }
    let mut lines: Vec<_> = Vec::new();
    let mut more: Vec<(&str, usize)> = Vec::new();
    for (n, cause) in all.iter().enumerate() {
        match all[..n].iter().filter(|before| before.kind == cause.kind).count() {
            before if before < SAME_KIND_MAX => lines.push(cause.to_text()),
            _ => match more.iter_mut().find(|(kind, _)| *kind == cause.kind) {
                Some((_, n)) => *n += 1,
                None => more.push((cause.kind, 1)),
            },
        }
    }
    lines.extend(more.into_iter().map(|(kind, n)| message!("{n} more of the kind {kind}")));
    lines
}

fn push_unique<T: PartialEq>(items: &mut Vec<T>, item: T) {
    if !items.contains(&item) {
        items.push(item);
    }
}

/// Counts the checks that were not listed: `The other checks: 12 pass, 1 warn (mds), 3 n/a.`
fn summarize_unlisted_checks(verdict: &Verdict, verdict_is_clear: bool) -> Message {
    let mut counted = Vec::new();
    for answer in [CheckAnswer::Pass, CheckAnswer::Warn, CheckAnswer::NotApplicable] {
        let names: Vec<_> = checks_with_answer(verdict, answer).map(|check| check.name.to_string()).collect();
        match (answer, names.len()) {
            (_, 0) => {}
            (CheckAnswer::Warn, _) if verdict_is_clear => {}
            (CheckAnswer::Warn, n) => counted.push(message!("{n} {answer} ({})", format_list(&names))),
            (_, n) => counted.push(message!("{n} {answer}")),
        }
    }
    let counted = if counted.is_empty() { message!("none") } else { counted.iter().join_messages(", ") };
    message!("The other checks: {counted}. Each of them: [pitlane check {} --all]", verdict.node)
}

/// Shows how each guest could be restored if it were lost now.
fn format_recovery_cards(cards: &[RecoverabilityCard]) -> String {
    if cards.is_empty() {
        return String::new();
    }
    let mut rows = table_with_header(["guest", "name", "last good backup", "replication", "restore"]);
    for card in cards {
        rows.add_row([
            card.guest.to_string(),
            card.name.clone(),
            card.backup.to_string(),
            card.describe_replication(),
            card.restore.to_string(),
        ]);
    }
    format!("\nIf the node or its storage were lost now:\n{}", render_table(rows))
}

#[cfg(test)]
mod tests {
    use pitlane_model::ids::GuestId;
    use pitlane_model::seen::{PortError, UnseenReason};
    use pitlane_model::verdict::CheckName;
    use pitlane_model::wait::GuestWait;

    use super::*;

    fn sample_verdict_check(name: CheckName, answer: CheckAnswer, reasons: Vec<Wait>) -> VerdictCheck {
        VerdictCheck { name, answer, reading: "".into(), age: None, reasons, notes: Vec::new() }
    }

    fn sample_verdict(checks: Vec<VerdictCheck>) -> Verdict {
        Verdict { node: "pve3".into(), at: pitlane_model::time::Time::UNIX_EPOCH, checks, cards: Vec::new() }
    }

    #[test]
    fn a_cause_is_listed_once_and_many_of_one_kind_are_counted() {
        let silent = |source| {
            let why = UnseenReason::Unknown(PortError::Unreachable("no member answers".into()));
            vec![Wait::Access(AccessWait::CannotSee { source, why })]
        };
        let restarts =
            (101..=105).map(|guest| Wait::Guest(GuestWait::ContainerRestarts { guest: GuestId(guest) })).collect();
        let out = format_verdict_summary(&sample_verdict(vec![
            sample_verdict_check(CheckName::Quorum, CheckAnswer::Unknown, silent(ReadingSource::Cluster)),
            sample_verdict_check(CheckName::Ha, CheckAnswer::Unknown, silent(ReadingSource::Ha)),
            sample_verdict_check(CheckName::Guests, CheckAnswer::Block, restarts),
            sample_verdict_check(CheckName::Mds, CheckAnswer::Pass, Vec::new()),
        ]));
        let lines: Vec<&str> = out.lines().filter(|line| !line.is_empty() && !line.starts_with(' ')).collect();
        assert_eq!(
            lines,
            [
                "NO, pve3 may not leave now: 1 blocking check and 2 unknown checks.",
                "block    container 101 has to restart to move (guests)",
                "block    container 102 has to restart to move (guests)",
                "block    container 103 has to restart to move (guests)",
                "block    2 more of the kind container-restarts",
                "unknown  cannot read the cluster and HA: not reachable: no member answers (quorum and ha)",
                "The other checks: 1 pass. Each of them: pitlane check pve3 --all",
            ]
        );
    }

    #[test]
    fn planned_downtime_is_listed_although_its_check_passes() {
        let mut check = sample_verdict_check(CheckName::Guests, CheckAnswer::Pass, Vec::new());
        check.notes.push(Wait::Guest(GuestWait::ContainerRestarts { guest: GuestId(101) }));
        let out = format_verdict_summary(&sample_verdict(vec![check]));
        assert!(out.starts_with("YES, pve3 may leave now.\n\nnote  container 101"), "{out}");
    }

    #[test]
    fn warnings_are_listed_when_the_verdict_is_yes() {
        let warns = vec![Wait::Guest(GuestWait::ContainerRestarts { guest: GuestId(101) })];
        let out = format_verdict_summary(&sample_verdict(vec![sample_verdict_check(
            CheckName::Guests,
            CheckAnswer::Warn,
            warns,
        )]));
        assert!(out.starts_with("YES, pve3 may leave now.\n\nwarn  container 101"), "{out}");
    }

    #[test]
    fn another_nodes_maintenance_is_the_one_reason() {
        let read = |json: &str| vec![serde_json::from_str::<Wait>(json).expect("a stored wait")];
        let quorum = read(r#"{"wait":"quorum-after","votes_left":1,"votes_total":3}"#);
        let budget = read(
            r#"{"wait":"nodes-out","out":["pve1"],"max":1,"maintenances":[{"node":"pve1","case":1,"awaits_done":true}]}"#,
        );
        let verdict = sample_verdict(vec![
            sample_verdict_check(CheckName::Quorum, CheckAnswer::Block, quorum),
            sample_verdict_check(CheckName::Budgets, CheckAnswer::Block, budget),
        ]);
        let out = format_verdict_summary(&verdict).split_whitespace().collect::<Vec<_>>().join(" ");
        let reason = "pve1 is in maintenance (case 1). Without pve3 too, the cluster would lose its quorum";
        assert!(out.contains(reason) && out.contains("pitlane done pve1") && !out.contains("missing nodes"), "{out}");
    }
}
