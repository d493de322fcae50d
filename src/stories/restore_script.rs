//! Script commands about the simulated `pitlane-restore`. The setup line `restore-script` installs it on all nodes and
//! gives pitlane its key. The others work in the setup, after the guests, and as events:
//!
//! - `restore script missing on pve1`; also `unreachable` and `works`. `restore job-killed on pve1`, `restore tests-only`.
//! - `restore jobs-forgotten on pve1`, `restore copies-forgotten`: the script loses these records.
//! - `restore answer-lost [N]`, `restore call-lost [N]`: the next calls get no answer, or never arrive.
//! - `restore rate pbs 100`: MiB/s for all restores from that storage together; the default is 200.
//! - `restore 101 fails-at 40 [times N]`, `restore 101 start-fails [times N]`, `restore 101 ignores-stop`.
//! - `restore 101 error-is TEXT`: what the restores of `fails-at` report.
//! - `restore 101 boots-in 90s`; the default is 20 s. Also `no-agent` and `silent-agent`.
//! - `restore 101 backup-has extra-card`; also `card-without-bridge`, `hookscript`, `args`, `device`, `shared-folder`,
//!   `protection`, `raw-mount` and `template`.
//! - `restore 101 ha-takes-it`, `restore stranger-takes-copy-id`: both happen just before the next job.
//! - `restore 101 cloudinit-in-the-way ceph-vm on pve1`, `restore old-volume 9000 on local-lvm`.
//! - `restore stranger 9001 on pve1 [tagged]`: a person's guest, which may have the tag of test copies.
//! - `restore copies-may-stay`, in the setup: otherwise a story fails if it ends with a test copy left.

use async_trait::async_trait;
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::GuestKind;
use pitlane_model::record::RecordFilter;
use pitlane_model::recovery::{BackupDescription, NodeRestoreJobs, PastRestoreTest, RestoreJob};
use pitlane_model::rules::Rules;
use pitlane_model::seen::PortError;
use pitlane_model::time::Period;
use pitlane_ports::{RecordPort, RestorePort};
use pitlane_sim::SimCluster;
use pitlane_sim::world::restore_script::COPY_TAG;
use pitlane_sim::world::restore_script::faults::{SimBackupSetting, SimGuestAgent};
use pitlane_sim::world::{InjectedFailure, PortCall, SimClusterBuilder};

use crate::crash_injection::CrashingPorts;
use crate::harness::StoryRunner;
use crate::recovery::parse_guest_id;
use crate::script::StoryScript;
use crate::setup::parse_number;

const COPIES_MAY_STAY: &str = "copies-may-stay";

pub(crate) fn install_restore_script(builder: SimClusterBuilder, rules: &mut Rules) -> SimClusterBuilder {
    rules.recovery.has_restore_key = true;
    builder.with_change(SimCluster::install_restore_script)
}

pub(crate) fn apply_restore_setup(words: &[&str], builder: SimClusterBuilder) -> Result<SimClusterBuilder, String> {
    let mut result = Ok(());
    let builder = builder.with_change(|world| result = apply_restore_command(world, words));
    result.map(|()| builder)
}

pub(crate) fn apply_restore_command(world: &mut SimCluster, words: &[&str]) -> Result<(), String> {
    let script = &mut world.restore_script;
    match words {
        ["script", state @ ("missing" | "unreachable" | "works"), "on", node] => {
            let node = NodeName::from(*node);
            script.installed.retain(|other| *other != node);
            script.unreachable.remove(&node);
            script.installed.extend((*state != "missing").then(|| node.clone()));
            script.unreachable.extend((*state == "unreachable").then_some(node));
        }
        ["tests-only"] => script.tests_only = true,
        ["jobs-forgotten", "on", node] => world.forget_restore_jobs(&(*node).into()),
        ["copies-forgotten"] => script.copies.clear(),
        ["job-killed", "on", node] => world.kill_restore_jobs(&(*node).into()),
        [what @ ("answer-lost" | "call-lost"), count @ ..] => {
            let failure = if *what == "call-lost" { InjectedFailure::Unreachable } else { InjectedFailure::AnswerLost };
            world.inject_failure(PortCall::RestoreCall, failure, parse_count(count)?);
        }
        ["rate", storage, mib] => drop(script.rates.insert((*storage).to_owned(), parse_number(mib)? << 20)),
        ["stranger-takes-copy-id"] => script.faults.stranger_takes_copy_id = true,
        ["old-volume", id, "on", storage] => {
            script.faults.old_volumes.insert(parse_guest_id(id)?, (*storage).to_owned());
        }
        ["stranger", id, "on", node, tagged @ ..] if matches!(tagged, [] | ["tagged"]) => {
            let tags = tagged.iter().map(|_| COPY_TAG.to_owned()).collect();
            world.human_creates_guest(parse_guest_id(id)?, &(*node).into(), tags);
        }
        [COPIES_MAY_STAY] => {}
        [guest, "cloudinit-in-the-way", storage, "on", node] => {
            let row = world.guests.get_mut(&parse_guest_id(guest)?).ok_or("no such guest")?;
            row.cloudinit.get_or_insert_with(|| format!("local-lvm:vm-{guest}-cloudinit"));
            row.volumes.old_cloudinit.insert(((*node).into(), format!("{storage}:vm-{guest}-cloudinit")));
        }
        [guest, fault @ ..] => add_guest_fault(world, parse_guest_id(guest)?, fault)?,
        [] => return Err("restore what?".to_owned()),
    }
    Ok(())
}

fn add_guest_fault(world: &mut SimCluster, guest: GuestId, words: &[&str]) -> Result<(), String> {
    let faults = world.restore_script.faults.guests.entry(guest).or_default();
    match words {
        ["fails-at", percent, count @ ..] => {
            faults.restores_fail_at = vec![parse_number(percent)?.min(100) as u8; parse_count(count)? as usize];
        }
        ["error-is", error @ ..] => faults.restore_error = Some(error.join(" ")),
        ["start-fails", count @ ..] => faults.failing_starts = parse_count(count)?,
        ["ignores-stop"] => faults.ignores_stop = true,
        ["boots-in", span] => {
            faults.boot_secs = Some(span.parse::<Period>().map_err(|why| why.to_string())?.0.as_secs());
        }
        ["no-agent"] => faults.agent = SimGuestAgent::NotConfigured,
        ["silent-agent"] => faults.agent = SimGuestAgent::Silent,
        ["backup-has", setting] => drop(faults.in_backup.insert(parse_backup_setting(setting)?)),
        ["ha-takes-it"] => faults.ha_takes_it = true,
        _ => return Err("no such fault of a restore".to_owned()),
    }
    Ok(())
}

fn parse_count(words: &[&str]) -> Result<u32, String> {
    match words {
        [] => Ok(1),
        [count] | ["times", count] => parse_number(count).map(|count| count as u32),
        _ => Err("write: times N".to_owned()),
    }
}

fn parse_backup_setting(word: &str) -> Result<SimBackupSetting, String> {
    Ok(match word {
        "extra-card" => SimBackupSetting::ExtraCard,
        "card-without-bridge" => SimBackupSetting::CardWithoutBridge,
        "hookscript" => SimBackupSetting::HookScript,
        "args" => SimBackupSetting::QemuArgs,
        "device" => SimBackupSetting::Device,
        "shared-folder" => SimBackupSetting::SharedFolder,
        "protection" => SimBackupSetting::Protection,
        "raw-mount" => SimBackupSetting::RawMount,
        "template" => SimBackupSetting::Template,
        _ => return Err(format!("{word} is no setting of a backup")),
    })
}

/// Whether the event is a person's approval or retry, which allows a guest to be restored again.
pub(crate) fn is_approval_event(words: &[String]) -> bool {
    words.iter().flat_map(|word| word.split(' ')).any(|word| matches!(word, "approve" | "retry"))
}

pub(crate) fn check_that_no_copy_is_left(script: &StoryScript, world: &SimCluster) -> Result<(), String> {
    let may_stay = script.setup_lines.iter().any(|line| *line == ["restore", COPIES_MAY_STAY]);
    let copies = world.test_copy_ids();
    if copies.is_empty() || may_stay { Ok(()) } else { Err(format!("the test copies {copies:?} are left")) }
}

/// The line of the final state that says what the script has restored. It is empty if the script restored nothing.
pub(crate) fn describe_restores(world: &SimCluster) -> String {
    let restores = world.restore_script.watch.restores.iter();
    let mut guests: Vec<String> =
        restores.map(|(guest, is_copy)| format!("{guest}{}", if *is_copy { " as a copy" } else { "" })).collect();
    guests.sort();
    if guests.is_empty() { String::new() } else { format!("the script restored: {}\n", guests.join(", ")) }
}

impl StoryRunner {
    /// Describes every guest, what each job did, and the stored test results, without the times. It is empty in a story
    /// without the script.
    pub async fn describe_what_jobs_left(&self) -> Result<String, String> {
        if !self.rules.recovery.has_restore_key {
            return Ok(String::new());
        }
        let records: &dyn RecordPort = &*self.store.inner;
        let tests: Vec<PastRestoreTest> = records.read_records(RecordFilter::All).await.map_err(|e| e.to_string())?;
        let owed = self.reconciler.subscribe_snapshots().borrow().state.test_ledger.copies.len();
        let world = self.ports.lock_cluster();
        let mut lines: Vec<String> = world.restore_script.history.iter().map(|(_, line)| line.clone()).collect();
        lines.extend(tests.iter().map(|test| format!("test of {}: {}", test.0.guest, test.0.result())));
        lines.extend(world.guests.iter().map(|(id, guest)| {
            format!("guest {id} {} on {}, {:?}, lock {:?}", guest.name, guest.node, guest.local_disks, guest.lock)
        }));
        let power_commands = world.effects.iter().filter(|effect| effect.kind == "power_off").count();
        lines.extend((power_commands > 1).then(|| format!("the power was cut {power_commands} times")));
        lines.sort();
        let running = world.guests.iter().filter(|(_, guest)| guest.is_active());
        let running: Vec<String> = running.map(|(id, _)| id.to_string()).collect();
        let copies = world.test_copy_ids();
        Ok(format!("{}\nRunning: {}\ncopies: {copies:?}, owed: {owed}\n", lines.join("\n"), running.join(" ")))
    }
}

#[async_trait]
impl RestorePort for CrashingPorts {
    async fn read_restore_jobs(&self, node: &NodeName) -> Result<NodeRestoreJobs, PortError> {
        self.ports.read_restore_jobs(node).await
    }

    async fn describe_backup(
        &self,
        node: &NodeName,
        kind: GuestKind,
        volume: &str,
    ) -> Result<BackupDescription, PortError> {
        self.ports.describe_backup(node, kind, volume).await
    }

    async fn begin_restore_job(&self, job: &RestoreJob) -> Result<(), PortError> {
        self.with_crash_points(self.ports.begin_restore_job(job)).await
    }

    async fn cancel_restore_job(&self, node: &NodeName, id: &str) -> Result<(), PortError> {
        self.with_crash_points(self.ports.cancel_restore_job(node, id)).await
    }
}
