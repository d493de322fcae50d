//! Script events that happen outside pitlane: actions of people, and failures of machines and services.

use pitlane_model::ids::{GuestId, HostName, NodeName, OsdId, Upid};
use pitlane_model::observed::{CephHealthCheck, HardwarePart, LocateTarget, PartKey, PartKind};
use pitlane_model::on_off::OnOff;
use pitlane_sim::SimCluster;
use pitlane_sim::world::{InjectedFailure, MigrationFault, PartitionKind, PortCall, SimActor, SimBmc};

use crate::setup::parse_number;

pub(crate) fn apply_external_event(world: &mut SimCluster, words: &[&str]) -> Result<(), String> {
    let guest = |word: &str| word.parse::<u32>().map(GuestId).map_err(|_| format!("{word} is not a guest"));
    let switch = |word: &str| if word == "on" { OnOff::On } else { OnOff::Off };
    match words {
        ["lacks", privilege] => {
            for granted in world.token.values_mut() {
                granted.remove(*privilege);
            }
        }
        ["technician", "closes", node] => world.technician_closes_node(&(*node).into()),
        ["technician", "inserts", osd, "on", host] => {
            let osd = OsdId(parse_number(osd)? as u32);
            world.technician_inserts_disk(&HostName::from(*host), osd, osd);
        }
        ["technician", "inserts", osd, "as", new, "on", host] => {
            let osd = OsdId(parse_number(osd)? as u32);
            let new = OsdId(parse_number(new)? as u32);
            world.technician_inserts_disk(&HostName::from(*host), osd, new);
        }
        ["human", "purges", osd] => world.human_purges_osd(OsdId(parse_number(osd)? as u32)),
        // The technician closes the chassis but leaves the machine switched off.
        ["technician", "leaves", node] => {
            world.nodes.get_mut(&NodeName::from(*node)).ok_or("no such node")?.chassis_open = false;
        }
        ["alertmanager", member, what] => {
            let member = parse_number(member)? as usize;
            let member = member.checked_sub(1).and_then(|n| world.alertmanagers.get_mut(n));
            let member = member.ok_or("there is no such Alertmanager")?;
            match *what {
                "dies" => member.dead = true,
                // A restarted Alertmanager lists nothing until Prometheus resends its alerts.
                "restarts" => {
                    member.dead = false;
                    member.listed = Default::default();
                }
                _ => return Err("dies or restarts".to_owned()),
            }
        }
        // A person creates a silence directly in Alertmanager.
        ["human", "silences", node, "for", secs] => {
            let until = world.secs_from_now(parse_number(secs)?);
            world.human_adds_silence(node, until);
        }
        ["human", what @ ("ends" | "changes"), "silence", node] => {
            let now = world.now;
            let mut set = world.silences.iter().filter(|(_, set)| set.silenced_node() == *node && set.ends_at > now);
            let id = set.next().map(|(id, _)| id.clone()).ok_or("there is no such silence")?;
            match *what {
                "ends" => world.end_silence(SimActor::Human, &id),
                _ => world.human_changes_silence(&id, "CephOSDDown"),
            }
            .map_err(|t| t.to_string())?;
        }
        // A person extends the silence, which keeps its id.
        ["human", "lengthens", "silence", node, "by", secs] => {
            let now = world.now;
            let secs = parse_number(secs)?;
            let mut set = world.silences.values_mut().filter(|set| set.silenced_node() == *node && set.ends_at > now);
            let set = set.next().ok_or("there is no such silence")?;
            set.ends_at = pitlane_model::time::time_after(set.ends_at, std::time::Duration::from_secs(secs));
        }
        // The Alertmanagers lose all silences.
        ["alertmanagers", "forget"] => world.silences.clear(),
        // A person changes the ticket's status in the ticket system.
        ["ticket", to, case] => {
            let case = pitlane_model::ids::CaseId(parse_number(case)?);
            match *to {
                "done" => world.technician_claims_done(case),
                "cancelled" => world.human_cancels_order(case),
                "opened" => world.human_reopens_order(case),
                _ => return Err("done, cancelled or opened".to_owned()),
            }
        }
        ["dies", node] => world.node_dies(&(*node).into()),
        // A clean shutdown, which stops the node's guests first.
        ["shuts-down", node] => {
            world.human_shuts_node_down(&(*node).into()).map_err(|refusal| format!("{refusal:?}"))?;
        }
        ["boots", node] => world.node_boots(&(*node).into()),
        ["cut", node] => world.partition_node(&(*node).into(), PartitionKind::Network),
        // Only Corosync's network is cut, so a running migration reaches its end without quorum.
        ["cut", node, "corosync"] => world.partition_node(&(*node).into(), PartitionKind::Corosync),
        ["cut", node, "silent"] => world.partition_node(&(*node).into(), PartitionKind::Silent),
        ["uncut", node] => world.heal_partition(&(*node).into()),
        ["human", "maintenance", to, node] => world.human_sets_maintenance(&(*node).into(), switch(to)),
        ["human", "noout", to, host] => world.human_sets_noout(&HostName::from(*host), switch(to)),
        ["human", "flag", flag, to] => world.human_sets_flag(flag, switch(to)),
        // Sets the guest's requested HA state: disabled, stopped, started or ignored.
        ["human", "ha", id, state] => {
            let id = guest(id)?;
            world.ha.resources.get_mut(&id).ok_or("HA has no such guest")?.requested = (*state).to_owned();
        }
        // The node is switched off for good and removed with `pvecm delnode`.
        ["human", "removes", node] => world.human_removes_node(&(*node).into()),
        // A newly installed node joins under this name, on the other node's hardware.
        ["human", "joins", node, "like", other] => {
            world.human_adds_node(&(*node).into(), &(*other).into()).map_err(str::to_owned)?;
        }
        // Offsets the clock of pitlane's machine only.
        ["our-clock", secs] => world.machine_clock = secs.parse().map_err(|_| "seconds?")?,
        ["human", "disarms"] => world.human_arms_or_disarms_ha(OnOff::Off),
        ["human", "arms"] => world.human_arms_or_disarms_ha(OnOff::On),
        ["human", "starts", id] => world.human_starts_guest(guest(id)?),
        ["human", "stops", id] => world.human_stops_guest(guest(id)?),
        ["human", "makes", id, "a", "template"] => world.human_makes_template(guest(id)?),
        ["human", "moves", id, "to", node] => {
            let id = guest(id)?;
            let row = world.guests.get(&id).ok_or("no such guest")?;
            let call = pitlane_sim::world::SimMigrateCall {
                guest: id,
                kind: row.kind,
                node: row.node.clone(),
                target: (*node).into(),
                online: row.is_active(),
                restart: row.is_active(),
                with_local_disks: false,
            };
            let via = call.target.clone();
            let _: Upid = world.request_migration(SimActor::Human, &via, &call).map_err(|r| format!("{r:?}"))?;
        }
        ["human", "restores", original, "as", id, "on", node] => {
            world.human_restores_under_other_id(guest(original)?, guest(id)?, &(*node).into());
        }
        // `mv` in `/etc/pve`, which leaves the local disks behind.
        ["human", "moves-file", id, "to", node] => {
            pitlane_sim::world::guest_programs::move_config_file(world, guest(id)?, &(*node).into());
        }
        ["human", "parks", id] => pitlane_sim::world::guest_programs::park_guest(world, guest(id)?),
        ["human", "unparks", id, "on", node] => {
            if !pitlane_sim::world::root_shell::unpark_guest(guest(id)?, &(*node).into(), world) {
                return Err(format!("guest {id} is not parked"));
            }
        }
        ["human", "deletes", id] => {
            let id = guest(id)?;
            if world.guests.get(&id).is_none_or(|guest| guest.lock.is_some()) {
                return Err("Proxmox deletes no guest that is locked".to_owned());
            }
            world.guests.remove(&id);
        }
        // Finished tasks are missing from the cluster-wide task list, although their nodes still know them.
        ["finished-tasks", to @ ("missing" | "listed")] => {
            world.injected_failures.ended_tasks_missing = *to == "missing"
        }
        ["hook", id, to @ ("missing" | "there"), "on", node] => {
            world.set_hook_script_missing(guest(id)?, &(*node).into(), *to == "missing");
        }
        ["guest", id, rest @ ..] => crate::guest_life_commands::apply_guest_life_command(world, guest(id)?, rest)?,
        ["unlisted", id] => drop(world.unlisted.insert(guest(id)?)),
        ["listed", id] => drop(world.unlisted.remove(&guest(id)?)),
        ["lock", id, lock] => world.set_lock(guest(id)?, Some(lock)),
        ["unlock", id] => world.set_lock(guest(id)?, None),
        ["backup", id, secs] => world.human_starts_backup(guest(id)?, parse_number(secs)?),
        ["osd", id, to @ ("fails" | "recovers")] => {
            world.set_osd_failed(OsdId(parse_number(id)? as u32), *to == "fails");
        }
        ["mon", mon, to @ ("stops" | "starts")] => world.set_mon_stopped(mon, *to == "stops"),
        ["health", code, "gone"] => world.set_health_check(code, None),
        ["health", code, summary] => {
            let severity = "HEALTH_WARN".to_owned();
            world.set_health_check(
                code,
                Some(CephHealthCheck { severity, summary: (*summary).to_owned(), muted: false }),
            );
        }
        ["spoil-move", id, how] => {
            let how = match *how {
                "aborted" => MigrationFault::Aborted("storage 'ceph-vm' is not available on node".to_owned()),
                "problems" => MigrationFault::ProblemsAtSource,
                "stuck" => MigrationFault::StuckAtSource,
                "stopped-at-target" => MigrationFault::StoppedAtTarget,
                "paused-at-target" => MigrationFault::PausedAtTarget,
                "hung-at-target" => MigrationFault::HungAtTarget,
                "killed" => MigrationFault::Killed,
                _ => {
                    return Err(
                        "aborted, problems, stuck, stopped-at-target, paused-at-target, hung-at-target or killed"
                            .to_owned(),
                    );
                }
            };
            world.inject_migration_fault(guest(id)?, how);
        }
        ["spoil-moves", id, "times", times] => {
            for _ in 0..parse_number(times)? {
                let why = "can't migrate local disk 'local:iso/tool.iso': local cdrom image".to_owned();
                world.inject_migration_fault(guest(id)?, MigrationFault::Aborted(why));
            }
        }
        ["spoil", call, mishap, "for", secs] => {
            let call: PortCall = serde_json::from_value((*call).into()).map_err(|_| "no such call")?;
            let until = world.secs_from_now(parse_number(secs)?);
            world.inject_failure_until(call, parse_mishap(mishap)?, until);
        }
        ["spoil", call, mishap, "times", times] => {
            let call: PortCall = serde_json::from_value((*call).into()).map_err(|_| "no such call")?;
            world.inject_failure(call, parse_mishap(mishap)?, parse_number(times)? as u32);
        }
        ["service", node, service, to] => world.set_service_running(&(*node).into(), service, *to == "runs"),
        ["bmc", node, to @ ("hangs" | "answers")] => bmc_of_node(world, node)?.hangs = *to == "hangs",
        ["bmc", node, "takes", secs] => bmc_of_node(world, node)?.list.secs = parse_number(secs)?,
        // A part is removed from the machine and disappears from the inventory.
        ["pulled", node, kind, slot] => {
            let key = parse_part_key(kind, slot)?;
            let machine = world.machines.get_mut(&NodeName::from(*node)).ok_or("no such machine")?;
            let outside = machine.bmc.as_mut().and_then(|bmc| bmc.parts.parts.remove(&key));
            machine.os_inventory.parts.remove(&key).or(outside).ok_or("no such part")?;
        }
        ["put-in", node, kind, slot, serial] => {
            let part = HardwarePart { serial: Some((*serial).to_owned()), good: Some(true), ..HardwarePart::default() };
            let key = parse_part_key(kind, slot)?;
            let part = HardwarePart { text: "OK".to_owned(), ..part };
            // Network cards are listed by the operating system, other parts by the BMC.
            if key.kind == PartKind::Nic {
                let machine = world.machines.get_mut(&NodeName::from(*node)).ok_or("no such machine")?;
                machine.os_inventory.parts.insert(key, part);
            } else {
                bmc_of_node(world, node)?.parts.parts.insert(key, part);
            }
        }
        ["human", "locate", to, node] => {
            let node = (*node).into();
            let chassis = LocateTarget::Chassis;
            world.set_locate_led(SimActor::Human, &node, &chassis, switch(to)).map_err(|t| t.to_string())?;
        }
        ["restarts-pvedaemon", node] => world.restart_pvedaemon(&(*node).into()),
        ["clock", node, secs] => {
            let ahead = secs.parse().map_err(|_| "seconds?")?;
            world.nodes.get_mut(&NodeName::from(*node)).ok_or("no such node")?.clock_ahead = ahead;
        }
        other => {
            let result = crate::ha_commands::apply_ha_command(world, other);
            return result
                .or_else(|| crate::placement_commands::apply_placement_command(world, other))
                .or_else(|| crate::cluster_needs_commands::apply_cluster_needs_command(world, other))
                .or_else(|| crate::ceph_commands::apply_ceph_command(world, other))
                .or_else(|| crate::cluster_stop::apply_cluster_stop_command(world, other))
                .unwrap_or_else(|| crate::recovery::apply_recovery_command(world, other));
        }
    }
    Ok(())
}

fn bmc_of_node<'a>(world: &'a mut SimCluster, node: &str) -> Result<&'a mut SimBmc, String> {
    let machine = world.machines.get_mut(&NodeName::from(node));
    machine.and_then(|machine| machine.bmc.as_mut()).ok_or_else(|| "that machine has no BMC; write: bmc".to_owned())
}

fn parse_part_key(kind: &str, slot: &str) -> Result<PartKey, String> {
    let kind = PartKind::ALL.into_iter().find(|known| known.to_string() == kind);
    kind.map(|kind| PartKey::new(kind, slot)).ok_or_else(|| "no such kind of part".to_owned())
}

fn parse_mishap(word: &str) -> Result<InjectedFailure, String> {
    Ok(match word {
        "unreachable" => InjectedFailure::Unreachable,
        "refused" => InjectedFailure::Refused("permission denied".to_owned()),
        "nonsense" => InjectedFailure::BadResponse,
        "slow" => InjectedFailure::Slow,
        "answer-lost" => InjectedFailure::AnswerLost,
        "host-key" => InjectedFailure::WrongHostKey,
        "moved" => InjectedFailure::GuestMoved,
        _ => return Err("unreachable, refused, nonsense, slow, answer-lost, host-key or moved".to_owned()),
    })
}
