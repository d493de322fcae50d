//! The commands that take recovered guests back to their node, or the reason why Proxmox would refuse that.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::api::recovery::RecoveryInstruction;
use pitlane_model::ids::NodeName;
use pitlane_model::message::message;
use pitlane_model::observed::{
    AffinityKind, ClusterSnapshot, Guest, GuestKind, HaRules, PowerState, storage_name_of_volume,
};
use pitlane_model::recovery::{
    DataState, GuestRecoveryInfo, GuestRestore, MigrationMode, Outage, RestoreJob, RestoreStep,
};
use pitlane_model::text::sanitize::{quote_for_shell, sanitize_name};
use pitlane_model::text::words::format_list;
use pitlane_model::wait::{TargetWait, Wait};

use super::offer::{automatic_failback_advice, list_staying_guests};
use super::old_volumes::cloudinit_volume_left_at_home;
use crate::features::recovery::guest_identity::is_id_reused;
use crate::features::recovery::plan::{RecoveryFacts, config_path, has_failed_again};
use crate::features::recovery::printed::{StepPrinter, quoted_guest_api_path, wrap_commands_in_shell_block};
use crate::gate::{self, Intent, ScriptPurpose, find_known_target_refusal};
use crate::rules::capacity::{CapacityLedger, RoomUser};
use crate::rules::ha::nodes_allowed_by_node_affinity;
use crate::view::{GuestArrival, Reading, ResourceNeed};

/// Returns one piece of advice per source node and warning. Proxmox passes the migration of an HA guest on to HA, so
/// these guests get the same commands. Without a rule that prefers their original node, HA does not move them back.
pub(crate) fn migration_advice(
    outage: &Outage,
    guests_away: &[(&GuestRestore, &Guest)],
    cluster: &ClusterSnapshot,
    facts: &RecoveryFacts,
) -> Vec<RecoveryInstruction> {
    let home = &outage.node;
    let (mut automatic, moved_by_pitlane) = automatic_failback_advice(outage, cluster, facts);
    let mut staying = list_staying_guests(outage, cluster, facts);
    // The advice names failures already.
    staying.retain(|left| outage.failback.failures.get(&left.guest) != Some(&left.why));

    let recovered = guests_away.iter().filter(|(restore, _)| restore.recovered_at().is_some());
    let mut migrations = BTreeMap::<_, Vec<_>>::new();
    let mut others = Vec::new();
    let mut claimed = Vec::new();
    for (restore, listed) in recovered.clone() {
        // The offer comes first in the advice. Once it is ordered, the gate checks the room before each migration.
        if !outage.failback.is_running() && moved_by_pitlane.contains(&restore.recovery_info.guest) {
            let guest = ReturningGuest::new(restore, listed, home, facts);
            claimed.push(guest.need_at_home(outage));
        }
    }

    for (restore, listed) in
        recovered.clone().filter(|(restore, _)| !moved_by_pitlane.contains(&restore.recovery_info.guest))
    {
        if has_failed_again(restore.recovery_info.guest, &listed.node, facts.view) {
            let name = restore.recovery_info.id_and_name();
            let text = format!("{name} cannot move back: it has failed again on {}. See that plan:", listed.node);
            others.push(RecoveryInstruction::suggesting(text, [message!("[pitlane recovery {}]", listed.node)]));
            continue;
        }

        let guest = ReturningGuest::new(restore, listed, home, facts);
        if let Some(why) = guest.why_it_may_be_another_guest() {
            let text = format!("Guest {} stays on {}: {why}.", restore.recovery_info.guest, listed.node);
            others.push(RecoveryInstruction::new(text, []));
            continue;
        }
        if guest.is_kept_away_by_ha_rule() {
            let text = format!(
                "{} stays on {}: an HA rule prefers other nodes to {home}.",
                restore.recovery_info.id_and_name(),
                listed.node
            );
            others.push(RecoveryInstruction::new(text, []));
            continue;
        }
        if let Some(refusal) = guest.refusal_by_home(outage) {
            let text = format!("{} cannot move back yet: {refusal}.", restore.recovery_info.id_and_name());
            others.push(RecoveryInstruction::new(text, []));
            continue;
        }

        match guest.why_migration_would_be_refused() {
            Some(why) => others.push(guest.offline_move_advice(&why)),
            None => {
                if let Err(why) = guest.claim_room(&mut claimed, outage) {
                    let name = restore.recovery_info.id_and_name();
                    let text = format!("{name} does not fit on {home} once the guests above are back: {why}.");
                    others.push(RecoveryInstruction::new(text, []));
                    continue;
                }
                let left = staying.iter().find(|left| left.guest == restore.recovery_info.guest);
                automatic.extend(left.map(|left| RecoveryInstruction::new(left.to_string(), [])));
                migrations.entry(guest.advice_heading()).or_default().extend(guest.migration_commands());
            }
        }
    }

    let migrations = migrations.into_iter().map(|(text, commands)| RecoveryInstruction::new(text, commands));
    let first = cloudinit_cleanup_advice(home, recovered.map(|(restore, _)| *restore), facts);
    first.into_iter().chain(automatic).chain(migrations).chain(others).collect()
}

/// Returns advice to delete the old cloud-init drives on `home`. The commands skip guests that are already back on that
/// node, because those guests use a volume of the same name again.
fn cloudinit_cleanup_advice<'l>(
    home: &NodeName,
    restores: impl Iterator<Item = &'l GuestRestore>,
    facts: &RecoveryFacts,
) -> Option<RecoveryInstruction> {
    let free = |restore: &GuestRestore| {
        let volume = cloudinit_volume_left_at_home(restore, |storage| facts.cluster.is_storage_shared(storage))?;
        Some(format!("test -e {} || pvesm free {}", config_path(&restore.recovery_info, home), quote_for_shell(volume)))
    };
    let all: Vec<_> = restores.filter_map(free).collect();
    let text = format!(
        "While the old cloud-init drive of a guest is on {home}, its migration there fails, also in a drain or by HA. Free the drives, as root on {home}:"
    );
    (!all.is_empty()).then(|| RecoveryInstruction::new(text, wrap_commands_in_shell_block(home, all)))
}

pub(super) struct ReturningGuest<'a> {
    restore: &'a GuestRestore,
    pub(super) listed: &'a Guest,
    /// The guest's configuration on its current node, or else the one from before the fault.
    current: &'a GuestRecoveryInfo,
    home: &'a NodeName,
    facts: &'a RecoveryFacts<'a>,
}

impl<'a> ReturningGuest<'a> {
    pub(super) fn new(
        restore: &'a GuestRestore,
        listed: &'a Guest,
        home: &'a NodeName,
        facts: &'a RecoveryFacts<'a>,
    ) -> Self {
        let now = facts.guests.get(&restore.recovery_info.guest).filter(|now| now.node == listed.node);
        Self { restore, listed, current: now.unwrap_or(&restore.recovery_info), home, facts }
    }

    pub(super) fn migration_job(&self, outage: &Outage) -> RestoreJob {
        let guest = self.restore.recovery_info.guest;
        let number = outage.failback.jobs_issued + 1;
        RestoreJob {
            id: format!("failback-{}-{guest}-{number}", outage.since.strftime("%Y%m%d%H%M%S")),
            node: self.listed.node.clone(),
            guest,
            kind: self.listed.kind,
            copy: None,
            steps: self.migration_steps(),
            guards: None,
        }
    }

    /// The script migrates only a guest that it has last taken from this node, and none that HA manages.
    pub(super) fn is_moved_by_script(&self) -> bool {
        self.facts.view.rules.recovery.has_restore_key
            && !self.listed.ha
            && self.restore.execution.finished_at.is_some()
    }

    /// `None` also for a guest that the script moves.
    pub(super) fn why_api_cannot_migrate(&self) -> Option<String> {
        let home = self.home;
        if self.is_moved_by_script() {
            None
        } else if let Some(rule) = self.find_rule_with_companions() {
            Some(format!("HA would move other guests along with it, because of rule {rule}"))
        } else if let Some(storage) = self.storages_missing_at_home().first() {
            Some(format!("it uses storage {storage}, which {home} lacks"))
        } else if self.steps_to_eject_cds().next().is_some() {
            Some("its local CD image has to be ejected first".to_owned())
        } else if self.facts.view.rules.recovery.has_restore_key {
            None
        } else {
            let volume = self.old_cloudinit_volume()?;
            Some(format!("without hand.restore_key, pitlane cannot free its old cloud-init drive {volume} on {home}"))
        }
    }

    pub(super) fn why_it_may_be_another_guest(&self) -> Option<&'static str> {
        if self.listed.kind != self.current.kind || is_id_reused(self.restore, self.current) {
            Some("its ID seems to belong to another guest than before the outage")
        } else if sanitize_name(&self.listed.name) != sanitize_name(&self.current.name) {
            Some("it has another name, and pitlane has yet to read whether it is the same guest")
        } else {
            None
        }
    }

    /// The guests that HA would move along have not passed the gate.
    fn find_rule_with_companions(&self) -> Option<&String> {
        let mut together = self.ha_rules()?.guest_rules_of(self.current.guest, AffinityKind::Together);
        together.next().filter(|_| self.listed.ha).map(|rule| &rule.rule)
    }

    /// The drive on the original node that has the name which the migration needs for the guest's current one.
    pub(super) fn old_cloudinit_volume(&self) -> Option<&String> {
        let (_, current) = self.current.setup.cloudinit.as_ref()?;
        if !self.is_local_storage(storage_name_of_volume(current)) {
            return None;
        }
        cloudinit_volume_left_at_home(self.restore, |storage| !self.is_local_storage(storage))
    }

    /// What the gate has against the original node. During its repair, the advice is about the time afterwards.
    pub(super) fn refusal_by_home(&self, outage: &Outage) -> Option<Wait> {
        let view = self.facts.view;
        if !self.is_home_in_service() {
            return None;
        }
        let job = self.migration_job(outage);
        find_known_target_refusal(&Intent::of_restore_job(&job, ScriptPurpose::Failback(outage)), view)
            .or_else(|| self.refusal_of_saved_disks())
    }

    fn is_home_in_service(&self) -> bool {
        self.facts.nodes.get(self.home).is_some_and(|row| row.online)
            && gate::find_case_against_failback(self.home, self.facts.view).is_none()
    }

    /// The gate knows the guest's disks only once a failback is ordered. Until then its saved configuration counts.
    fn refusal_of_saved_disks(&self) -> Option<Wait> {
        let view = self.facts.view;
        let guest = self.current.guest;
        if view.guest_detail(guest).is_ok() {
            return None;
        }
        let need = ResourceNeed { disks: self.saved_bytes_to_copy(), ..ResourceNeed::default() };
        let why = self.find_shortage(&need, &[])?;
        Some(TargetWait::NoTarget { guest, blockers: vec![(self.home.clone(), why)], help: None }.into())
    }

    /// Adds the guest's need to those of the guests that move before it, or says what it would lack after them.
    pub(super) fn claim_room(&self, claimed: &mut Vec<ResourceNeed>, outage: &Outage) -> Result<(), String> {
        let need = self.need_at_home(outage);
        // `refusal_by_home` judges a guest alone.
        if !claimed.is_empty()
            && self.is_home_in_service()
            && let Some(why) = self.find_shortage(&need, claimed)
        {
            return Err(why);
        }
        claimed.push(need);
        Ok(())
    }

    fn need_at_home(&self, outage: &Outage) -> ResourceNeed {
        let arrival = GuestArrival::by_failback(&self.migration_job(outage), self.listed, self.home, self.facts.view);
        ResourceNeed { disks: self.saved_bytes_to_copy(), ..arrival.need }
    }

    fn find_shortage(&self, need: &ResourceNeed, claimed: &[ResourceNeed]) -> Option<String> {
        let mut ledger =
            CapacityLedger::for_node(self.home, RoomUser::FailbackOrTest, Some(self.current.guest), self.facts.view)
                .if_known("the gate checks the room before the migration")?;
        for earlier in claimed {
            ledger.reserve_capacity(self.home, earlier);
        }
        let shortage = ledger.room_of(self.home)?.find_shortage(need);
        shortage.if_known("the gate checks the room before the migration")?
    }

    /// By storage of the original node. A replicated disk takes the place of its old volume.
    fn saved_bytes_to_copy(&self) -> BTreeMap<String, u64> {
        let is_replicated = !self.restore.is_from_backup() && !self.current.replicas.is_empty();
        let mapping = self.storage_mapping();
        let mut bytes = BTreeMap::<String, u64>::new();
        for disk in self.current.setup.disks.iter().filter(|disk| !(is_replicated && disk.replicated)) {
            let storage = disk.storage_name();
            if self.is_local_storage(storage) {
                let at_home = mapping.get(storage).map_or(storage, String::as_str);
                *bytes.entry(at_home.to_owned()).or_default() += disk.bytes;
            }
        }
        bytes
    }

    pub(super) fn why_old_disks_are_at_risk(&self) -> Option<String> {
        let jobs = &self.current.replicas;
        let is_read_since_the_move = self.current.node == self.listed.node;
        let is_given_up = is_read_since_the_move && gate::are_old_disks_given_up(self.restore, jobs);
        (!jobs.is_empty() && !is_given_up).then(|| gate::describe_risk_to_old_disks(self.home))
    }

    pub(super) fn is_replicated_to_home(&self) -> bool {
        // A job that still names the guest's present node reverses its direction when it next runs.
        let mut targets = self.current.replicas.iter().filter_map(|job| job.target.as_ref());
        targets.any(|target| target == self.home || *target == self.listed.node)
    }

    /// A storage that the guest serves according to the recovery catalog. Advice has no fresher reading; the gate has.
    pub(super) fn served_storage(&self) -> Option<&'a str> {
        self.facts.servers.iter().find(|(_, server)| server.guest == self.current.guest).map(|(storage, _)| *storage)
    }

    /// A sentence with a leading space, or nothing if stopping the guest interrupts no storage.
    fn storage_warning(&self) -> String {
        match self.served_storage() {
            Some(storage) if self.listed.power != PowerState::Stopped => format!(
                " {} serves storage {storage} and restarts to move: shut down the guests that use {storage} first.",
                self.current.id_and_name()
            ),
            _ => String::new(),
        }
    }

    fn is_local_storage(&self, storage: &str) -> bool {
        !self.facts.cluster.is_storage_shared(storage)
    }

    fn ha_rules(&self) -> Option<&HaRules> {
        self.facts.view.ha_rules().if_known("the catalog's copy counts").or(self.facts.cluster.ha_rules.as_ref())
    }

    /// Whether HA would refuse the guest's migration to its original node, or undo it.
    pub(super) fn is_kept_away_by_ha_rule(&self) -> bool {
        let rules = self.ha_rules();
        let online = self.facts.nodes.iter().filter(|(_, row)| row.online).map(|(node, _)| node);
        let usable: BTreeSet<&NodeName> = online.chain([self.home]).collect();
        self.listed.ha
            && rules.is_some_and(|rules| {
                !nodes_allowed_by_node_affinity(self.current.guest, &usable, rules)
                    .is_known_and("HA has no node for the guest", |allowed| allowed.contains(self.home))
            })
    }

    /// Whether the original node is still offline, or has a case that will end with health checks.
    fn awaits_health_checks(&self) -> bool {
        !self.facts.nodes.get(self.home).is_some_and(|row| row.online)
            || self.facts.view.state.cases.iter().any(|case| &case.node == self.home && case.is_open())
    }

    /// Disks that the recovery has left out do not count.
    fn has_local_disks(&self) -> bool {
        let mut kept = self
            .current
            .setup
            .disks
            .iter()
            .filter(|disk| !self.restore.restore_plan.unrecovered_disks.contains(&disk.key));
        kept.any(|disk| self.is_local_storage(disk.storage_name()))
    }

    /// The guest's storages that its home node lacks. A node that has just returned lists no storages yet, and then
    /// none counts as missing.
    fn storages_missing_at_home(&self) -> BTreeSet<String> {
        let at_home = self.facts.nodes.get(self.home).map(|row| &row.storages).filter(|all| !all.is_empty());
        let mut used = self.current.setup.disk_storages();
        used.extend(self.current.setup.cloudinit.iter().map(|(_, volume)| storage_name_of_volume(volume).to_owned()));
        used.retain(|storage| at_home.is_some_and(|all| !all.contains_key(storage)));
        used
    }

    /// Why Proxmox would refuse the migration, as far as the guest's saved configuration shows.
    pub(super) fn why_migration_would_be_refused(&self) -> Option<String> {
        let setup = &self.current.setup;
        // Proxmox migrates a container whatever its `devN` name, and the guest's home has those devices.
        if setup.devices.iter().any(|key| !key.starts_with("dev")) {
            return Some(format!("it uses {} of its node", format_list(&setup.devices)));
        }
        gate::why_snapshots_block_failback(self.restore, setup.has_snapshots, &self.listed.node).or_else(|| {
            let storage =
                self.storages_missing_at_home().into_iter().find(|storage| !self.is_local_storage(storage))?;
            Some(format!("it uses storage {storage}, which {} lacks", self.home))
        })
    }

    /// Advice for a guest that Proxmox will not migrate. With shared disks it can be shut down and its configuration
    /// file moved, unless HA manages it: moving the file of such a guest would stop HA.
    fn offline_move_advice(&self, obstacle: &str) -> RecoveryInstruction {
        let recovery_info = &self.restore.recovery_info;
        let node = &self.listed.node;
        let home = self.home;
        let refusal = format!("Proxmox does not migrate {}: {obstacle}.", recovery_info.id_and_name());
        if self.listed.ha || self.has_local_disks() || !self.storages_missing_at_home().is_empty() {
            return RecoveryInstruction::new(format!("{refusal} It stays on {node} until you change that."), []);
        }

        let here = config_path(recovery_info, node);
        let runs = self.listed.power == PowerState::Running;
        let mut block = vec![format!("test -e {here}")];
        block.extend(StepPrinter::for_guest(recovery_info, node).assert_not_managed_by_ha());
        block.extend(
            runs.then(|| format!("{} shutdown {} || true", recovery_info.kind.cli_command(), recovery_info.guest)),
        );
        let mut steps = vec![RestoreStep::AssertStopped { node: node.clone() }];
        steps.extend(self.steps_to_eject_cds());
        steps.push(RestoreStep::MoveConfig { from: node.clone(), to: home.clone() });
        block.extend(StepPrinter::for_guest(recovery_info, node).print_steps(&steps));
        block.extend(runs.then(|| format!("pvesh create {}/status/start", quoted_guest_api_path(recovery_info, home))));

        let when = if self.awaits_health_checks() {
            format!(" once {home} has passed its health checks")
        } else {
            String::new()
        };
        let warning = self.storage_warning();
        let text = format!(
            "{refusal} Its disks are shared, so it can move back with a shutdown{when}.{warning} As root on {node}:"
        );
        RecoveryInstruction::new(text, wrap_commands_in_shell_block(node, block))
    }

    fn advice_heading(&self) -> String {
        let warning = match (self.current.replicas.is_empty(), self.restore.is_from_backup()) {
            (true, _) => "",
            (false, true) => {
                " Their replication jobs do not fit the restored disks, and are removed first; the old copies stay. Create the jobs again afterwards."
            }
            (false, false) => " That runs their replication, even a disabled job, which overwrites their old disks.",
        };
        let mut warning = warning.to_owned();
        if gate::restarts_to_migrate(self.listed) {
            warning += &self.storage_warning();
        }
        let home = self.home;
        let node = &self.listed.node;
        if self.awaits_health_checks() {
            format!("Once {home} has passed its health checks, these guests can move back.{warning} As root on {node}:")
        } else {
            format!("These guests can move back to {home}.{warning} As root on {node}:")
        }
    }

    fn migration_commands(&self) -> Vec<String> {
        // Delete the replication jobs with `--force`. Otherwise Proxmox only marks a job for removal, which blocks the
        // migration, and the job's cleanup deletes the old disks.
        let jobs = if self.restore.is_from_backup() { self.current.replicas.as_slice() } else { &[] };
        let mut all: Vec<_> =
            jobs.iter().map(|job| format!("pvesr delete {} --force", quote_for_shell(&job.job))).collect();
        all.extend(StepPrinter::for_guest(self.current, &self.listed.node).print_steps(&self.migration_steps()));
        all
    }

    fn migration_steps(&self) -> Vec<RestoreStep> {
        let copies_disks = self.restore.restore_plan.data != DataState::Whole || self.has_local_disks();
        let how = match self.current.kind {
            _ if self.listed.power == PowerState::Stopped => MigrationMode::Offline,
            GuestKind::Qemu if copies_disks => MigrationMode::OnlineWithLocalDisks,
            GuestKind::Qemu => MigrationMode::Online,
            GuestKind::Lxc => MigrationMode::Restart,
        };
        let migrate = RestoreStep::Migrate { to: self.home.clone(), how, storages: self.storage_mapping() };
        self.steps_to_eject_cds().chain([migrate]).collect()
    }

    /// A restore may have put disks on a local storage that the home node does not have. Those disks are mapped to a
    /// storage that the guest used at home.
    fn storage_mapping(&self) -> BTreeMap<String, String> {
        let before = self.restore.recovery_info.setup.disk_storages();
        let Some(target) = before.iter().find(|storage| self.is_local_storage(storage)).or(before.first()) else {
            return BTreeMap::new();
        };
        self.storages_missing_at_home().into_iter().map(|from| (from, target.clone())).collect()
    }

    fn steps_to_eject_cds(&self) -> impl Iterator<Item = RestoreStep> {
        let local =
            self.current.setup.discs.iter().filter(|(_, image)| self.is_local_storage(storage_name_of_volume(image)));
        local.map(|(drive, _)| RestoreStep::EjectCd { key: drive.clone() })
    }
}
