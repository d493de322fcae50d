//! In a round the node's helper takes the technician's place: it installs or runs a script, then it reboots.
//!
//! A job's id is made from the case, and a node runs each id once. So a job that was not seen to begin is asked for again.

use std::time::Duration;

use pitlane_model::case::{Claim, ClaimPlace, Phase};
use pitlane_model::note::Noted;
use pitlane_model::observed::software::{JobReport, JobState, Packages, Software, ceph_restart};
use pitlane_model::round::{Job, NodeWork, Reboot, Work, WorkStage};
use pitlane_model::step::Action;
use pitlane_model::time::{age, just};
use pitlane_model::wait::Wait;

use super::handed_over::{came_aboard, safe_to_power_off};
use super::{overdue, presence, second_failure};
use crate::effects::{give_noout_back, give_silence_back, hold, hold_silence};
use crate::faults::whole_seconds;
use crate::rounds::{no_restarts, old_osds};
use crate::turn::Turn;

/// A node lists a job as soon as it has accepted it.
const JOB_SHOWS: Duration = Duration::from_secs(30);
/// A call whose answer was lost may arrive for so long.
const CALL_ARRIVES: Duration = Duration::from_secs(120);
/// About ten minutes of tries.
const TRIES_MAX: u32 = 8;
/// Links and bonds need some seconds after a boot.
const BRIDGES_WITHIN: Duration = Duration::from_secs(120);

pub(super) fn turn(turn: &mut Turn, mut work: NodeWork) -> Result<Phase, Wait> {
    let flags_held = match turn.case.heal {
        true => give_noout_back(turn),
        false => presence::member(turn).and_then(|()| hold(turn)),
    };
    let was_stuck = work.is_stuck();
    let progress = advance(turn, &mut work, flags_held);
    // A person who called it off before did not know of this failure.
    if let (false, true, Phase::HandedOver { cancelled, .. }) =
        (was_stuck, work.is_stuck(), &mut turn.case.phase)
    {
        *cancelled = None;
    }
    match work.is_stuck() {
        true => drop(give_silence_back(turn)),
        false => hold_silence(turn),
    }
    let (node, note) = (turn.case.node.clone(), work.result.in_words());
    let busy = Wait::Working { node: node.clone(), doing: work.doing() };
    turn.case.work = Some(Box::new(work.clone()));
    if work.stage != WorkStage::Over {
        // The node's own failure is reported once; after that, another one is the news.
        let second = second_failure::look(&turn.case, turn.view)
            .ok()
            .flatten()
            .filter(|_| was_stuck || progress.is_ok());
        return Err(overdue::lasting(second.or(progress.err()).unwrap_or(busy), turn, &work));
    }
    let Phase::HandedOver { handover, cancelled, .. } = turn.case.phase.clone() else { return Err(busy) };
    let claim = Claim { by: "pitlane".into(), at: turn.view.now, note, said: ClaimPlace::Here };
    turn.note(Noted::NodeBack { node });
    Ok(Phase::Proving { since: turn.view.now, handover, claim, good_since: None, cancelled })
}

/// At most one stage further: each one is decided on a look that began after the one before.
fn advance(turn: &mut Turn, work: &mut NodeWork, flags_held: Result<(), Wait>) -> Result<(), Wait> {
    let Some(software) = overdue::answers(turn, work)? else { return Ok(()) };
    let called_off = turn.case.called_off().is_some();
    let mut node = Node { turn, work, software, flags_held };
    match node.work.stage.clone() {
        WorkStage::Running { job, installs } => node.watch_job(&job, installs),
        WorkStage::Rebooting { boot_id, kernel } if software.boot_id != boot_id => node.rebooted(kernel),
        WorkStage::Rebooting { .. } => {
            node.watch_job(&Job::Reboot, Packages::new())?;
            overdue::reboot_begins(node.turn, node.work)
        }
        WorkStage::Back if !(called_off && node.work.reported) => node.check_bridges(),
        _ if called_off => node.go(WorkStage::Over),
        WorkStage::NotBegun => node.begin(),
        WorkStage::Installed => node.reboot(),
        WorkStage::Failed { why, .. } => Err(node.failure(why)),
        WorkStage::Back | WorkStage::Over => Ok(()),
    }
}

/// A node that answers.
struct Node<'t, 'a> {
    turn: &'t mut Turn<'a>,
    work: &'t mut NodeWork,
    software: &'a Software,
    flags_held: Result<(), Wait>,
}

impl Node<'_, '_> {
    fn begin(&mut self) -> Result<(), Wait> {
        self.turn.held_back.clone().map_or(Ok(()), Err)?;
        let upgrade = self
            .software
            .upgrade
            .clone()
            .filter(|upgrade| self.work.work == Work::Upgrade && !upgrade.is_empty());
        let script = self.work.script.as_ref().and_then(|name| self.software.scripts.get_key_value(name));
        let (job, installs) = match (upgrade, script) {
            (Some(upgrade), _) => (Job::Upgrade { hash: upgrade.hash }, upgrade.installs),
            (_, Some((name, hash))) if !self.work.result.job_done => {
                (Job::Script { name: name.clone(), hash: hash.clone() }, Packages::new())
            }
            _ => return self.go(WorkStage::Installed),
        };
        self.start(&job.clone(), WorkStage::Running { job, installs }, String::new())
    }

    fn reboot(&mut self) -> Result<(), Wait> {
        let software = self.software;
        let installed = &self.work.result.installed;
        let due = match software.next_kernel {
            Some(_) => software.reboot_due().or_else(|| ceph_restart(installed)),
            None => software.reboot_due_with(installed),
        };
        let due = due.or_else(|| old_osds(software, self.turn.view));
        let wanted =
            self.work.reboot == Reboot::Always || (self.work.reboot == Reboot::IfNeeded && due.is_some());
        if !wanted || self.work.result.rebooted_at.is_some() {
            return self.go(WorkStage::Back);
        }
        self.turn.held_back.clone().map_or(Ok(()), Err)?;
        let stage =
            WorkStage::Rebooting { boot_id: software.boot_id.clone(), kernel: software.next_kernel.clone() };
        self.start(&Job::Reboot, stage, due.unwrap_or_default())
    }

    fn start(&mut self, job: &Job, stage: WorkStage, why: String) -> Result<(), Wait> {
        self.ask_for(job)?;
        self.go(stage)?;
        self.turn.note(Noted::JobAsked { node: self.turn.case.node.clone(), doing: self.work.doing(), why });
        Ok(())
    }

    /// An installation restarts corosync, so it needs all that switching the node off needs.
    fn ask_for(&mut self, job: &Job) -> Result<(), Wait> {
        let (id, subject) = (self.id(job), self.subject(job));
        let turn = &mut *self.turn;
        turn.may_take()?;
        self.flags_held.clone()?;
        let guests = self.software.guests.clone().filter(|guests| !guests.is_empty());
        came_aboard(turn)?.or(guests.map(|guests| Wait::CameAboard { guests })).map_or(Ok(()), Err)?;
        safe_to_power_off(&turn.case, turn.view)?;
        no_restarts(turn.view)?;
        turn.step(
            &subject,
            Action::BeginJob { node: turn.case.node.clone(), id, job: job.clone() },
            JOB_SHOWS,
        );
        Ok(())
    }

    fn watch_job(&mut self, job: &Job, installs: Packages) -> Result<(), Wait> {
        let Some(JobReport { state, code, lines }) = self.software.jobs.get(&self.id(job)) else {
            return self.ask_again(job);
        };
        let how = match (state, code) {
            (JobState::Runs, _) => {
                if self.work.result.lines.is_empty() && overdue::takes_too_long(self.turn, self.work) {
                    self.work.result.lines.clone_from(lines);
                }
                self.work.reported &= *job == Job::Reboot;
                return Ok(());
            }
            (JobState::Ended, Some(0)) | (JobState::Lost, _) if *job == Job::Reboot => return Ok(()),
            (JobState::Ended, Some(0)) => {
                let result = &mut self.work.result;
                result.installed.extend(installs);
                (result.job_done, result.rebooted_at, result.lines) = (true, None, Vec::new());
                self.turn.note(Noted::JobEnded { job: job.name().to_owned() });
                return self.go(WorkStage::Installed);
            }
            (JobState::Ended, Some(code)) => format!("ended with code {code}"),
            _ => "was cut off".to_owned(),
        };
        // What it did install counts for the reboot after the next try.
        let arrived =
            installs.into_iter().filter(|(name, version)| self.software.packages.get(name) == Some(version));
        self.work.result.installed.extend(arrived);
        self.work.result.lines.clone_from(lines);
        self.fail(job, format!("the {} {how}", job.name()))
    }

    /// The node does not know the job.
    fn ask_again(&mut self, job: &Job) -> Result<(), Wait> {
        let (subject, now) = (self.subject(job), self.turn.view.now);
        let may_arrive =
            self.turn.attempt(&subject).is_some_and(|attempt| just(now, attempt.at, CALL_ARRIVES));
        let failing = self.turn.failing(&subject);
        if self.turn.case.called_off().is_some() {
            return if may_arrive { Ok(()) } else { self.go(WorkStage::Over) };
        }
        // Proxmox has fetched new lists meanwhile: the packages are judged again.
        if let (Job::Upgrade { hash }, Some(now)) = (job, &self.software.upgrade)
            && now.hash != *hash
        {
            return self.go(WorkStage::NotBegun);
        }
        match &failing {
            Some(wait) if self.turn.tries(&subject) >= TRIES_MAX && !may_arrive => {
                return self.fail(job, wait.to_string());
            }
            _ => self.ask_for(job)?,
        }
        // Its time counts from the call that arrives.
        self.work.since = now;
        failing
            .map_or(Err(Wait::Working { node: self.turn.case.node.clone(), doing: self.work.doing() }), Err)
    }

    /// With another kernel it is still a good node: it gets its guests back, and the round halts.
    fn rebooted(&mut self, expected: Option<String>) -> Result<(), Wait> {
        let took = age(self.turn.view.now, self.work.since);
        let (node, runs, took) =
            (self.turn.case.node.clone(), self.software.kernel.clone(), whole_seconds(took));
        self.turn.note(Noted::Rebooted { node: node.clone(), kernel: runs.clone(), took });
        if let Some(expected) = expected.filter(|expected| *expected != runs) {
            self.turn.note(Noted::OtherKernel { node, runs, expected });
        }
        (self.work.result.back_after, self.work.result.rebooted_at) = (Some(took), Some(self.work.since));
        self.go(WorkStage::Back)
    }

    fn check_bridges(&mut self) -> Result<(), Wait> {
        let bridges: Vec<String> = self.work.bridges.difference(&self.software.bridges).cloned().collect();
        match bridges.is_empty() {
            true => self.go(WorkStage::Over),
            false if age(self.turn.view.now, self.work.since) < BRIDGES_WITHIN => Ok(()),
            false => {
                let (round, node) = (self.work.round.clone(), self.turn.case.node.clone());
                Err(overdue::report(self.work, Wait::BridgesMissing { round, node, bridges }))
            }
        }
    }

    fn go(&mut self, stage: WorkStage) -> Result<(), Wait> {
        self.work.result.kernel = Some(self.software.kernel.clone());
        (self.work.stage, self.work.since, self.work.reported) = (stage, self.turn.view.now, false);
        Ok(())
    }

    fn fail(&mut self, job: &Job, why: String) -> Result<(), Wait> {
        self.work.result.failure = Some(why.clone());
        self.work.stage = WorkStage::Failed { why: why.clone(), at_reboot: *job == Job::Reboot };
        Err(self.failure(why))
    }

    fn failure(&self, why: String) -> Wait {
        Wait::WorkFailed { round: self.work.round.clone(), node: self.turn.case.node.clone(), why }
    }

    fn subject(&self, job: &Job) -> String {
        format!("{}-{}", job.name(), self.work.attempt)
    }

    /// With the time, because a new store counts its cases from 1 again.
    fn id(&self, job: &Job) -> String {
        format!("case-{}-{}-{}", self.turn.case.id, self.turn.case.opened_at.as_second(), self.subject(job))
    }
}
