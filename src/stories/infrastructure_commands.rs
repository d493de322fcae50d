//! Script commands about what the verdict checks apart from guests and capacity: backups, replication, processors,
//! versions, metadata servers, and where pitlane runs.
//!
//! - `store nas kind nfs [own] [server 10.0.0.1] [hangs]`: adds a backup storage; `own` makes it local to each node.
//! - `backup 101 on nas aged 5d [broken|unverified|foreign]`: adds a backup. The nightly job then skips the guest.
//! - `backup 101 on nas ahead 30d`: the same, with a date in the future.
//! - `no-backup 101`
//! - `helper-lists-backups`: the helper is new enough for that.
//! - `replicates 101 to pve3 behind 5m [failing 3 | off]`; also `behind never`.
//! - `processor pve3 lacks avx2`: also changes the model name; also `is "AMD EPYC 9004"` and `runs 9.1.4`.
//! - `bridge vmbr7 on pve1 pve2`
//! - `machine pc-q35-11.0+pve2 on pve1 pve2`: these nodes support the machine version.
//! - `cpu host 101`
//! - `osd 5 runs 19.2.0`
//! - `mds pve2 serves cephfs`; also `mds pve3`, and `mds standby-replay for cephfs`.
//! - `ec-pool cold data 4 size 6 min 5 over osd`
//! - `self unset`; also `node pve2`, `guest 101` and `like 101` (same MAC address). `node` and `guest` may be events.

use pitlane_model::ids::{GuestId, NodeName, OsdId};
use pitlane_model::observed::{GuestKind, PoolKind, ReplicationJob};
use pitlane_model::rules::{BackupRequired, DeclaredLocation, Rules};
use pitlane_model::time::{Period, Time, time_after};
use pitlane_sim::SimCluster;
use pitlane_sim::world::SimClusterBuilder;
use pitlane_sim::world::backups::{SimBackup, SimBackupStorage, guest_mac};

use crate::setup::parse_number;

pub(crate) fn apply_infrastructure_setup(
    words: &[&str],
    builder: SimClusterBuilder,
    rules: &mut Rules,
) -> Result<SimClusterBuilder, String> {
    let builder = match crate::cluster_needs_commands::apply_cluster_needs_setting(words, builder, rules)? {
        (builder, true) => return Ok(builder),
        (builder, false) => builder,
    };
    let id = |word: &str| word.parse::<u32>().map(GuestId).map_err(|_| format!("{word} is not a guest"));
    match words {
        ["require-backup"] => {
            rules.limits.recovery.required = BackupRequired::Yes;
            Ok(builder)
        }
        ["restore-rate", "mib", mib] => {
            rules.limits.recovery.restore_rate = Some(parse_number(mib)? << 20);
            Ok(builder)
        }
        ["self", "unset"] => {
            rules.own.declared = DeclaredLocation::Unset;
            Ok(builder)
        }
        ["self", "node", node] => {
            rules.own.declared = DeclaredLocation::Node((*node).into());
            Ok(builder)
        }
        ["self", "guest", guest] => {
            rules.own.declared = DeclaredLocation::Guest(id(guest)?);
            Ok(builder)
        }
        // pitlane's machine has this guest's MAC address, whatever the configuration declares.
        ["self", "like", guest] => {
            rules.own.macs.insert(guest_mac(id(guest)?, GuestKind::Qemu));
            Ok(builder)
        }
        _ => {
            let words: Vec<String> = words.iter().map(|word| (*word).to_owned()).collect();
            let mut result = Ok(());
            let builder = builder.with_change(|world| result = apply_infrastructure_command(world, &words));
            result.map(|()| builder)
        }
    }
}

/// Applies a command that changes the simulated cluster, in the setup or as an event.
pub(crate) fn apply_infrastructure_command(world: &mut SimCluster, words: &[String]) -> Result<(), String> {
    let words: Vec<&str> = words.iter().map(String::as_str).collect();
    let id = |word: &str| word.parse::<u32>().map(GuestId).map_err(|_| format!("{word} is not a guest"));
    match words.as_slice() {
        ["store", name, "kind", kind, details @ ..] => {
            let mut store = shared_backup_store(kind);
            let mut rest = details.iter();
            while let Some(word) = rest.next() {
                match *word {
                    "own" => store.shared = false,
                    "hangs" => store.hangs = true,
                    "server" => store.server = rest.next().map(|server| (*server).to_owned()),
                    _ => return Err(format!("{word} is no property of a storage")),
                }
            }
            world.backups.stores.insert((*name).to_owned(), store);
        }
        ["store", name, state @ ("hangs" | "answers")] => {
            world.backups.stores.get_mut(*name).ok_or("no such storage")?.hangs = *state == "hangs";
        }
        ["helper-lists-backups"] => world.backups.helper_lists = true,
        ["no-backup", guest] => {
            world.backups.custom_backups.insert(id(guest)?, Vec::new());
        }
        ["backup", guest, "on", store, "aged", aged, rest @ ..] => {
            let verified = match rest {
                [] | ["foreign"] => Some(true),
                ["broken"] => Some(false),
                ["unverified"] => None,
                _ => return Err("broken or unverified".to_owned()),
            };
            let kept = SimBackup {
                store: (*store).to_owned(),
                at: time_ago(world, aged)?,
                verified,
                key: (rest == ["foreign"]).then(|| "5f:3a".to_owned()),
                ..SimBackup::default()
            };
            world.backups.custom_backups.entry(id(guest)?).or_default().push(kept);
        }
        ["backup", guest, "on", store, "ahead", lead] => {
            let lead: Period = lead.parse().map_err(|why| format!("{why}"))?;
            let at = time_after(world.now, lead.0);
            let kept = SimBackup { store: (*store).to_owned(), at, verified: Some(true), ..SimBackup::default() };
            world.backups.custom_backups.entry(id(guest)?).or_default().push(kept);
        }
        ["replicates", guest, "to", target, "behind", behind, rest @ ..] => {
            let synced = if *behind == "never" { None } else { Some(time_ago(world, behind)?) };
            let (failed, disabled) = match rest {
                [] => (0, false),
                ["failing", times] => (parse_number(times)? as u32, false),
                ["off"] => (0, true),
                _ => return Err("failing or off".to_owned()),
            };
            let guest = id(guest)?;
            world.backups.jobs.push(ReplicationJob {
                job: format!("{guest}-0"),
                guest,
                target: Some((*target).into()),
                disabled,
                synced,
                failed,
                error: (failed > 0).then(|| "no route to host".to_owned()),
                interval: None,
                runs: Default::default(),
            });
        }
        ["processor", node, what, value] => {
            let node = world.nodes.get_mut(&NodeName::from(*node)).ok_or("no such node")?;
            match *what {
                "lacks" => {
                    node.machine.flags.remove(*value);
                    node.machine.model = format!("AMD EPYC without {value}");
                }
                "is" => node.machine.model = (*value).to_owned(),
                "runs" => node.version = (*value).to_owned(),
                _ => return Err("lacks, is or runs".to_owned()),
            }
        }
        ["bridge", bridge, "on", nodes @ ..] => {
            for node in nodes {
                let node = world.nodes.get_mut(&NodeName::from(*node)).ok_or("no such node")?;
                node.network.add_plain_bridge(bridge);
            }
        }
        ["machine", machine, "on", nodes @ ..] => {
            for node in nodes {
                let node = world.nodes.get_mut(&NodeName::from(*node)).ok_or("no such node")?;
                node.machine.revisions.insert((*machine).to_owned());
            }
        }
        // The guest's owner ejects its CD image.
        ["ejects", guest] => {
            world.guests.get_mut(&id(guest)?).ok_or("no such guest")?.local_cdrom = None;
        }
        ["cpu", cpu, guest] => {
            world.guests.get_mut(&id(guest)?).ok_or("no such guest")?.cpu = Some((*cpu).to_owned());
        }
        ["osd", osd, "runs", version] => {
            let ceph = world.ceph.as_mut().ok_or("no Ceph")?;
            ceph.versions.insert(OsdId(parse_number(osd)? as u32), (*version).to_owned());
        }
        ["mds", "standby-replay", "for", filesystem] => {
            world.ceph.as_mut().ok_or("no Ceph")?.standby_replay.insert((*filesystem).to_owned());
        }
        ["mds", "standby-replay", "off"] => world.ceph.as_mut().ok_or("no Ceph")?.standby_replay.clear(),
        ["mds", node, rest @ ..] => {
            let serves = match rest {
                [] => None,
                ["serves", filesystem] => Some((*filesystem).to_owned()),
                _ => return Err("serves what?".to_owned()),
            };
            world.ceph.as_mut().ok_or("no Ceph")?.mds.insert((*node).into(), serves);
        }
        ["ec-pool", name, "data", data, "size", size, "min", min, "over", domain] => {
            let kind = PoolKind::Erasure { data: parse_number(data)? as u32 };
            let size = parse_number(size)? as u32;
            let min = parse_number(min)? as u32;
            let pool = pitlane_sim::world::build::new_pool(name, kind, size, min, domain);
            world.ceph.as_mut().ok_or("no Ceph")?.pools.push(pool);
        }
        ["system", which, rest @ ..] => crate::rounds::apply_system_command(world, which, rest)?,
        ["auto-rebalance"] => world.ha.auto_rebalance = true,
        ["next-id", "refuses", "used", "ids"] => {
            let ids = pitlane_model::observed::EnforcedGuestIds { lower: 100, upper: 1_000_000, is_unique: true };
            world.ha.enforced_ids = Some(ids);
        }
        // A role on the guest's own path replaces the inherited privileges.
        ["hides", guest] => {
            world.token.insert(format!("/vms/{}", id(guest)?), ["VM.Migrate".to_owned()].into());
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

fn shared_backup_store(kind: &str) -> SimBackupStorage {
    SimBackupStorage { kind: kind.to_owned(), shared: true, server: None, hangs: false }
}

fn time_ago(world: &SimCluster, span: &str) -> Result<Time, String> {
    let span: Period = span.parse().map_err(|why| format!("{why}"))?;
    let span = jiff::SignedDuration::try_from(span.0).map_err(|why| why.to_string())?;
    Ok(world.now - span)
}
