//! What customers and the status page learn of an outage that a person has taken on. Their times are the plan's, with a margin.

use std::collections::BTreeMap;
use std::time::Duration;

use pitlane_model::customers::{
    CustomerId, GuestEffect, GuestEffects, Letter, LetterDelivery, Occasion, OnSilence, Thread,
};
use pitlane_model::hex;
use pitlane_model::ids::CaseId;
use pitlane_model::maintenance::{Change, Eta, Harm, Stage, Update};
use pitlane_model::news::{ID_BYTES, Impact, Post, Progress, Sentence};
use pitlane_model::note::{Note, Noted};
use pitlane_model::record::Record as _;
use pitlane_model::recovery::{Outage, PlanLine, Way};
use pitlane_model::rules::Mode;
use pitlane_model::state::Decision;
use pitlane_model::time::{Time, after};
use sha2::{Digest as _, Sha256};

use super::facts::Facts;
use super::forecast::{self, Forecast};
use super::{backup_reading, witnesses};
use crate::preflight::channels_on;
use crate::view::View;

/// Added to an estimate; while the end is unknown, the time until the next message. It doubles with each message, up to 16 hours.
const MARGIN: Duration = Duration::from_secs(15 * 60);

pub fn publish(outage: &mut Outage, earlier: &[Outage], facts: &Facts, out: &mut Decision) {
    let view = facts.view;
    if outage.begun_by.is_none()
        || !view.rules.public
        || view.rules.mode == Mode::Observe
        || outage.over_at.is_some_and(|at| at != view.now)
    {
        return;
    }
    let back = expected(outage, earlier, facts);
    if !outage.down().any(|line| backup_reading::is_awaited(line, outage, facts)) {
        post(outage, &back, view, out);
    }
    let Some(case) = outage.case.filter(|_| view.rules.customers.is_some()) else { return };
    let mut owners = BTreeMap::<_, Vec<_>>::new();
    for line in outage.lines.iter().filter(|line| line.will.runs) {
        line.will.owner.iter().for_each(|owner| owners.entry(owner).or_default().push(line));
    }
    owners.retain(|_, lines| !lines.iter().any(|line| backup_reading::is_awaited(line, outage, facts)));
    let (threads, mut counts) = (Thread::all(case, &view.state.letters, &[]), BTreeMap::new());
    for (customer, lines) in owners {
        if let Some(letter) = letter((customer, case), threads.get(customer), outage, &lines, &back, view) {
            *counts.entry(letter.occasion).or_default() += 1;
            out.records.push(letter.put());
        }
    }
    let written =
        counts.into_iter().map(|(occasion, customers)| Noted::LettersWritten { occasion, customers });
    out.notes.extend(written.map(|what| Note { at: view.now, case: Some(case), what }));
}

/// The forecast without the guests whose commands may not be run yet.
pub fn expected(outage: &Outage, earlier: &[Outage], facts: &Facts) -> Forecast {
    let (mut back, cleared) =
        (forecast::of(outage, earlier, facts.view.now, facts), witnesses::cleared(outage, facts.view));
    for line in outage
        .lines
        .iter()
        .filter(|line| line.end.is_none() && line.started_at.or(line.running_since).is_none())
    {
        if !outage.hits(&line.will) || !(cleared || line.way.way == Way::Ha) {
            back.remove(&line.will.guest);
        }
    }
    back
}

fn all_back_by<'a>(lines: impl Iterator<Item = &'a PlanLine>, back: &Forecast) -> Option<Time> {
    lines
        .filter(|line| line.end.is_none())
        .try_fold(Time::MIN, |last, line| Some(last.max(*back.get(&line.will.guest)?)))
}

/// What to say about the end, if the last of the earlier words no longer holds.
fn next_word(said: &[(Eta, Time)], estimate: Option<Time>, now: Time) -> Option<(Eta, Time)> {
    let holds = said
        .last()
        .is_some_and(|(eta, by)| now < *by && estimate.is_none_or(|at| *eta != Eta::Unknown && at <= *by));
    let alike = said.iter().filter(|(eta, _)| (*eta == Eta::Unknown) == estimate.is_none()).count();
    let eta = match estimate {
        None => Eta::Unknown,
        Some(_) if alike == 0 => Eta::OnTime,
        Some(_) => Eta::Late,
    };
    (!holds).then(|| (eta, after(estimate.unwrap_or(now), MARGIN * (1 << alike.min(6)))))
}

/// What people wrote into the incident stays: its title, its services, their next update. If they resolved it, it stays resolved.
fn post(outage: &mut Outage, back: &Forecast, view: &View, out: &mut Decision) {
    let key = outage.key();
    let id = |n: usize| hex::encode(&Sha256::digest(format!("{key}/{n}"))[..ID_BYTES]);
    let (incident, now, over) = (id(0), view.now, outage.over_at.is_some());
    let last = view.seen.posts.iter().filter(|post| post.incident == incident).max_by_key(|post| post.order);
    let word = if over {
        Some((Eta::Unknown, now))
    } else {
        next_word(&outage.posted, all_back_by(outage.down(), back), now)
    };
    let Some((eta, ends)) = word.filter(|_| last.is_none_or(|last| last.open() || last.by.is_none())) else {
        return;
    };
    let say = match (last, eta) {
        _ if over => Sentence::Resolved,
        (Some(_), Eta::Unknown) => Sentence::NoNews,
        _ => Sentence::Found,
    };
    let post = Post {
        id: id(outage.posted.len()),
        at: now,
        order: last.map_or(now, |last| now.max(after(last.order, Duration::from_millis(1)))),
        title: last.and_then(|last| last.title.clone()),
        progress: if over { Progress::Resolved } else { Progress::Identified },
        impact: last.map_or(Impact::Partial, |last| last.impact),
        services: last.map_or_else(
            || Vec::from_iter(view.rules.recovery.service.clone()),
            |last| last.services.clone(),
        ),
        say: Some(say),
        text: String::new(),
        ends: (eta != Eta::Unknown).then_some(ends),
        next: last.and_then(|last| last.next).filter(|_| !over),
        lead: None,
        corrects: None,
        by: None,
        incident,
    };
    outage.posted.push((eta, ends));
    out.records.push(post.put());
}

fn letter(
    (customer, case): (&CustomerId, CaseId),
    thread: Option<&Thread>,
    outage: &Outage,
    lines: &[&PlanLine],
    back: &Forecast,
    view: &View,
) -> Option<Letter> {
    let mut of_outage = thread
        .iter()
        .flat_map(|thread| &thread.letters)
        .filter(|letter| letter.occasion.of_outage() && letter.update.begins == outage.since);
    let said: Vec<_> = of_outage.clone().map(|letter| (letter.update.eta, letter.update.ends)).collect();
    let (occasion, stage, (eta, ends)) =
        match lines.iter().try_fold(Time::MIN, |last, line| Some(last.max(line.end?.1))) {
            Some(_) if of_outage.next_back().is_some_and(|last| last.occasion == Occasion::Recovered) => {
                return None;
            }
            Some(ended) => (Occasion::Recovered, Stage::Done, (Eta::OnTime, ended)),
            None => {
                let occasion = if said.is_empty() { Occasion::Outage } else { Occasion::OutageUpdate };
                let word = next_word(&said, all_back_by(lines.iter().copied(), back), view.now);
                let unchanged = said.last().copied().filter(|_| loses_more(lines, of_outage.next_back()));
                (occasion, Stage::Working, word.or(unchanged)?)
            }
        };
    let last = thread.map(|thread| thread.newest);
    Some(Letter {
        customer: customer.clone(),
        case,
        number: last.map_or(0, |last| last.number + 1),
        question: last.map_or(0, |last| if said.is_empty() { last.number + 1 } else { last.question }),
        first_at: last.map_or(view.now, |last| last.first_at),
        occasion,
        update: Update {
            at: view.now,
            change: Change::Stage,
            stage,
            begins: outage.since,
            ends,
            eta,
            harm: Harm::Off,
            emergency: true,
        },
        guests: effects(lines),
        silence: OnSilence::GoOn,
        delivery: LetterDelivery {
            aboard: channels_on(&outage.node, view).into_iter().flatten().cloned().collect(),
            tries: last.iter().flat_map(|last| last.delivery.bounced()).cloned().collect(),
            ..LetterDelivery::default()
        },
    })
}

/// A guest will lack a disk that the last letter did not name.
fn loses_more(lines: &[&PlanLine], last: Option<&&Letter>) -> bool {
    lines.iter().any(|line| {
        let told = last.and_then(|letter| letter.guests.get(&line.will.guest));
        line.losses().disks.iter().any(|disk| told.is_none_or(|told| !told.losses.disks.contains(disk)))
    })
}

fn effects(lines: &[&PlanLine]) -> GuestEffects {
    let effect = |line: &PlanLine| {
        let harm = if line.back_at().is_some() { Harm::Nothing } else { Harm::Off };
        GuestEffect {
            name: line.will.name.clone(),
            harm,
            off_for: None,
            data: Some(line.data()),
            losses: line.losses(),
        }
    };
    lines.iter().map(|line| (line.will.guest, effect(line))).collect()
}
