//! Notices about red cards, outages and the vendor.

use pitlane_model::ids::NodeName;
use pitlane_model::note::Noted;
use pitlane_model::notice::Urgency::{Page, Tell};
use pitlane_model::notice::{NoticeId, Recipients};
use pitlane_model::plain::one_line;
use pitlane_model::record::Record as _;
use pitlane_model::recovery::{Outage, PlanLine, RecoveryView, TrialPlan, VendorEntry, Way};
use pitlane_model::state::Decision;
use pitlane_model::time::to_the_second;
use pitlane_model::words::{self, count, list, upper};

use super::table::{NoticeText, notice_text};
use super::{Draft, add, case_notice, note};
use crate::turn::Turn;
use crate::view::View;

/// Findings in one page and in the journal.
const FINDINGS_MAX: usize = 20;
/// The subject that ends the incidents of an outage's pages.
const OVER: &str = "over";

fn send(text: NoticeText, node: Option<&NodeName>, again: bool, view: &View, out: &mut Decision) {
    let (id, own) = (NoticeId(text.subject.clone()), Recipients::default());
    let over = text.subject.rsplit('/').next() == Some(OVER);
    add(
        Draft { id, text, node: node.cloned(), case: None, own, mode: view.rules.mode, over },
        again,
        view,
        out,
    );
}

/// `news`: the cards with their new findings.
pub fn red_cards(news: &RecoveryView, view: &View, out: &mut Decision) {
    let mut todo = "pitlane recovery shows all cards.".to_owned();
    for (_, finding, guests) in news.findings().into_iter().take(FINDINGS_MAX) {
        todo += &format!(
            "\n- {}: {}. {}.",
            upper(&words::guests(&guests)),
            one_line(&finding.text),
            upper(&finding.remedy)
        );
        note(view, out, Noted::RedCard { guests, finding: one_line(&finding.text) });
    }
    if let Some(worst) = news.findings().first() {
        let title = format!("{}; the worst: {}", count(news.cards.len(), "new red card"), worst.1.text);
        let does = "tells you this once. Nothing is broken yet, but these guests would come back late or not at all.";
        send(notice_text(Page, &format!("red-cards/{}", view.now), title, does, todo), None, true, view, out);
    }
}

pub fn trial_is_due(trial: &TrialPlan, view: &View, out: &mut Decision) {
    let title = format!("time to try a restore: {} ({})", trial.guest, trial.name);
    let does = "counts with the rate that you measure. recovery.trial_every sets how often it reminds you.";
    send(
        notice_text(Tell, &format!("trial/{}", view.now), title, does, trial.to_string()),
        None,
        false,
        view,
        out,
    );
}

pub fn of_outage(outage: &Outage, what: &Noted, view: &View, out: &mut Decision) {
    let node = &outage.node;
    let plan = format!("pitlane recovery {node}");
    let at_work = outage.down().next().is_some()
        && (outage.begun_by.is_some() || outage.lines.iter().any(|line| line.started_at.is_some()));
    let (urgency, subject, does, todo) = match what {
        Noted::OutageCauseGone { .. } if outage.closed => return,
        Noted::OutageSeen { .. } => (Page, "seen", who_is_down(outage), format!("follow the plan: {plan}")),
        Noted::OffUnproved { .. } if at_work => (
            Page,
            "unproved",
            "holds the commands back.".to_owned(),
            format!("paste nothing more; see {plan}"),
        ),
        Noted::OutageCauseGone { .. } => (
            if at_work { Page } else { Tell },
            "back",
            "starts nothing.".to_owned(),
            format!("paste nothing from an older plan; {plan} shows what is left"),
        ),
        Noted::OutageOver { .. } => (
            Tell,
            OVER,
            "moves none of these guests.".to_owned(),
            format!("read the way home before {node} or its storage returns: {plan}"),
        ),
        _ => return,
    };
    let title = what.to_string().trim_end_matches('.').to_owned();
    send(
        notice_text(urgency, &format!("outage/{}/{subject}", outage.key()), title, &does, todo),
        Some(node),
        true,
        view,
        out,
    );
}

fn who_is_down(outage: &Outage) -> String {
    let guests = |by_ha: bool| {
        list(outage.down().filter(|line| (line.way.way == Way::Ha) == by_ha).map(|line| line.will.label()))
    };
    let owners: std::collections::BTreeSet<_> =
        outage.down().filter_map(|line| line.will.owner.as_ref()).collect();
    let customers = if owners.is_empty() {
        String::new()
    } else {
        format!(" They belong to {}.", count(owners.len(), "customer"))
    };
    format!("starts nothing. Left to HA: {}. Waiting for you: {}.{customers}", guests(true), guests(false))
}

/// Once for an outage: the plan lists all such jobs.
pub fn replication_turns(outage: &Outage, line: &PlanLine, view: &View, out: &mut Decision) {
    let node = &outage.node;
    let title = format!("{node}: replication will overwrite the old disks of {}", line.will.label());
    let todo = format!(
        "if you need their last minutes, hold the jobs before {node} returns: pitlane recovery {node}"
    );
    send(
        notice_text(Page, &format!("old-disks/{}", outage.key()), title, "may not hold a job.", todo),
        Some(node),
        false,
        view,
        out,
    );
}

/// It wakes a person only while guests are down.
pub fn of_vendor(entry: &VendorEntry, turn: &Turn, out: &mut Decision) {
    if crate::clock::is_time_unknown(turn.view) {
        return;
    }
    let urgency = if turn.down.as_ref().is_some_and(|down| !down.is_empty()) { Page } else { Tell };
    let (number, next) =
        (entry.number.as_deref().unwrap_or_default(), entry.next.as_deref().unwrap_or("the vendor"));
    for (subject, at, title) in [
        ("late", entry.promised_by, format!("the vendor is late with case {number}")),
        ("ask", entry.next_at, format!("time to ask {next} about case {number}")),
    ] {
        let Some(at) = at.filter(|at| *at <= turn.view.now && !entry.delivered && turn.case.open()) else {
            continue;
        };
        let todo = format!("ask {next}, and note the answer with pitlane vendor {}", turn.case.id);
        let subject = format!("vendor/{subject}/{}", to_the_second(at));
        let text = notice_text(
            urgency,
            &subject,
            format!("{}: {title}", turn.case.node),
            &format!("waits. {}.", upper(&entry.to_string())),
            todo,
        );
        add(case_notice(turn, text), false, turn.view, out);
    }
}

#[cfg(test)]
mod tests {
    use pitlane_model::state::State;

    use super::*;
    use crate::fixture::{at, rules, world};

    #[test]
    fn the_end_of_an_outage_ends_the_incident_of_its_page() {
        let (state, seen, mut rules) = (State::default(), world(), rules());
        (rules.notify.page, rules.notify.incidents) = (vec!["pager".into()], ["pager".into()].into());
        let (view, mut out) = (View::new(&state, &seen, &rules), Decision::default());
        let [first, second] = ["pve1", "pve2"].map(|node| Outage::new(node.into(), at(0)));
        for outage in [&first, &second] {
            of_outage(
                outage,
                &Noted::OutageSeen { node: outage.node.clone(), headline: outage.headline() },
                &view,
                &mut out,
            );
        }
        of_outage(
            &second,
            &Noted::OutageOver { node: second.node.clone(), guests: Vec::new() },
            &view,
            &mut out,
        );
        let [_, page, over] = &out.notices[..] else { panic!("{:?}", out.notices) };
        assert_eq!((&over.to, &over.ends), (&page.to, &vec![page.id.clone(), over.id.clone()]));
    }
}
