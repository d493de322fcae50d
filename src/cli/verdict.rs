//! "May this node leave now?" for people: the answer first, then what stands in the way, each cause once. The rest is counted.

use pitlane_model::ids::NodeName;
use pitlane_model::recovery::Card;
use pitlane_model::verdict::{Answer, Check, Verdict};
use pitlane_model::wait::{Source, Wait};
use pitlane_model::words::list;

use super::screen::{as_lines, columns, table};

/// Causes of one kind, such as guests without a place: more than these are counted.
const ALIKE_MAX: usize = 3;

/// On one screen. `how`: the options that this was asked with.
pub fn short(verdict: &Verdict, how: &str) -> String {
    let clear = verdict.clear();
    let mut out = answer(verdict);
    let mut rows = columns();
    for answer in [Answer::Block, Answer::Unknown, Answer::Warn] {
        // Before a no, warnings can wait.
        if answer != Answer::Warn || clear {
            for text in causes(verdict, answer) {
                rows.add_row([answer.to_string(), text]);
            }
        }
    }
    if !rows.is_empty() {
        out.push_str(&format!("\n{}", as_lines(rows)));
    }
    out.push_str(&format!("\n{}\n", rest(verdict, clear, how)));
    out
}

/// Every check, and every guest's card.
pub fn whole(verdict: &Verdict) -> String {
    let mut rows = table(["check", "answer", "age", "reading", "what to do"]);
    for check in &verdict.checks {
        let mut reading = vec![check.reading.clone()];
        reading.extend(check.reasons.iter().map(ToString::to_string));
        // Of what could not be seen the reason is all there is to read.
        reading.dedup();
        rows.add_row([
            check.name.to_string(),
            check.answer.to_string(),
            check.age.map(|age| age.to_string()).unwrap_or_default(),
            reading.join("\n"),
            check.remedies().join("\n"),
        ]);
    }
    format!("{}\n{}{}", answer(verdict), as_lines(rows), cards(&verdict.cards))
}

fn answer(verdict: &Verdict) -> String {
    let node: &NodeName = &verdict.node;
    match (verdict.clear(), of(verdict, Answer::Unknown).count()) {
        (true, _) => format!("YES, {node} may leave now.\n"),
        (false, 0) => format!("NO, {node} may not leave now.\n"),
        (false, n) => {
            format!("NO, {node} may not leave now: {n} of the checks cannot see, and unknown is no.\n")
        }
    }
}

fn of(verdict: &Verdict, answer: Answer) -> impl Iterator<Item = &Check> {
    verdict.checks.iter().filter(move |check| check.answer == answer)
}

/// One cause, however many checks stumble over it.
struct Cause {
    /// Causes with the same one are one.
    key: String,
    kind: String,
    /// What cannot be seen for this cause; empty where that is not the matter.
    sources: Vec<Source>,
    text: String,
    helps: Vec<String>,
    checks: Vec<String>,
}

impl Cause {
    fn of(wait: &Wait) -> Self {
        let (key, sources, text) = match wait {
            Wait::CannotSee { source, why } => (why.to_string(), vec![*source], why.to_string()),
            other => (other.subject(), Vec::new(), other.to_string()),
        };
        Self { key, kind: wait.name(), sources, text, helps: Vec::new(), checks: Vec::new() }
    }

    fn words(&self) -> String {
        let what = match self.sources.as_slice() {
            [] => String::new(),
            sources => format!("cannot see {}: ", list(sources)),
        };
        format!("{what}{} ({})\n→ {}", self.text, list(&self.checks), self.helps.join("; "))
    }
}

fn causes(verdict: &Verdict, answer: Answer) -> Vec<String> {
    let mut all: Vec<Cause> = Vec::new();
    for check in of(verdict, answer) {
        for wait in &check.reasons {
            let found = Cause::of(wait);
            let at = all.iter().position(|cause| cause.key == found.key).unwrap_or_else(|| {
                all.push(found);
                all.len() - 1
            });
            let cause = &mut all[at];
            if let Wait::CannotSee { source, .. } = wait {
                add(&mut cause.sources, *source);
            }
            add(&mut cause.helps, wait.remedy());
            add(&mut cause.checks, check.name.to_string());
        }
    }
    let mut told: Vec<String> = Vec::new();
    let mut more: Vec<(String, usize)> = Vec::new();
    for (n, cause) in all.iter().enumerate() {
        match all[..n].iter().filter(|before| before.kind == cause.kind).count() {
            before if before < ALIKE_MAX => told.push(cause.words()),
            _ => match more.iter_mut().find(|(kind, _)| *kind == cause.kind) {
                Some((_, n)) => *n += 1,
                None => more.push((cause.kind.clone(), 1)),
            },
        }
    }
    told.extend(more.into_iter().map(|(kind, n)| format!("{n} more of the kind {kind}")));
    told
}

fn add<T: PartialEq>(all: &mut Vec<T>, one: T) {
    if !all.contains(&one) {
        all.push(one);
    }
}

/// `The rest: 12 pass, 1 warn (mds), 3 n/a.`
fn rest(verdict: &Verdict, clear: bool, how: &str) -> String {
    let mut counted = Vec::new();
    for answer in [Answer::Pass, Answer::Warn, Answer::NotApplicable] {
        let names: Vec<String> = of(verdict, answer).map(|check| check.name.to_string()).collect();
        match (answer, names.len()) {
            (_, 0) => {}
            (Answer::Warn, _) if clear => {}
            (Answer::Warn, n) => counted.push(format!("{n} {answer} ({})", list(&names))),
            (_, n) => counted.push(format!("{n} {answer}")),
        }
    }
    let counted = if counted.is_empty() { "none".to_owned() } else { counted.join(", ") };
    format!("The other checks: {counted}. Each of them: pitlane check {} --all{how}", verdict.node)
}

/// What could be brought back of each guest, if it were lost now.
fn cards(all: &[Card]) -> String {
    if all.is_empty() {
        return String::new();
    }
    let mut rows = table(["guest", "name", "last good backup", "replication", "restore"]);
    for card in all {
        rows.add_row([
            card.guest.to_string(),
            card.name.clone(),
            card.backup.to_string(),
            card.replication(),
            card.restore.to_string(),
        ]);
    }
    format!("\nIf the node or its storage were lost now:\n{}", as_lines(rows))
}

#[cfg(test)]
mod tests {
    use pitlane_model::ids::GuestId;
    use pitlane_model::seen::{Blind, Trouble};
    use pitlane_model::verdict::CheckName;

    use super::*;

    fn check(name: CheckName, answer: Answer, reasons: Vec<Wait>) -> Check {
        Check { name, answer, reading: String::new(), age: None, reasons }
    }

    fn verdict(checks: Vec<Check>) -> Verdict {
        Verdict { node: "pve3".into(), at: pitlane_model::time::Time::UNIX_EPOCH, checks, cards: Vec::new() }
    }

    #[test]
    fn a_cause_is_told_once_and_many_of_one_kind_are_counted() {
        let silent = |source| {
            let why = Blind::Unknown(Trouble::Unreachable("no member answers".into()));
            vec![Wait::CannotSee { source, why }]
        };
        let restarts = (101..=105).map(|guest| Wait::ContainerRestarts { guest: GuestId(guest) }).collect();
        let out = short(
            &verdict(vec![
                check(CheckName::Quorum, Answer::Unknown, silent(Source::Cluster)),
                check(CheckName::Ha, Answer::Unknown, silent(Source::Ha)),
                check(CheckName::Guests, Answer::Block, restarts),
                check(CheckName::Mds, Answer::Pass, Vec::new()),
            ]),
            "",
        );
        let told: Vec<&str> = out.lines().filter(|line| !line.is_empty() && !line.starts_with(' ')).collect();
        assert_eq!(
            told,
            [
                "NO, pve3 may not leave now: 2 of the checks cannot see, and unknown is no.",
                "block    container 101 has to restart to move (guests)",
                "block    container 102 has to restart to move (guests)",
                "block    container 103 has to restart to move (guests)",
                "block    2 more of the kind container-restarts",
                "unknown  cannot see the cluster and HA: not reachable: no member answers (quorum and ha)",
                "The other checks: 1 pass. Each of them: pitlane check pve3 --all",
            ]
        );
    }

    #[test]
    fn warnings_are_told_with_a_yes() {
        let warns = vec![Wait::ContainerRestarts { guest: GuestId(101) }];
        let out = short(&verdict(vec![check(CheckName::Guests, Answer::Warn, warns)]), "");
        assert!(out.starts_with("YES, pve3 may leave now.\n\nwarn  container 101"), "{out}");
    }
}
