//! Builds the simulated cluster and pitlane's rules from a script's setup lines.

use std::sync::LazyLock;

use pitlane_config::policy::minimal_rules;
use pitlane_config::{PublicSettings, texts};
use pitlane_model::alert::silence::SilenceRules;
use pitlane_model::ids::GuestId;
use pitlane_model::notice::ChannelHost;
use pitlane_model::observed::AffinityKind;
use pitlane_model::rules::{
    AlarmsSetup, AttemptLimit, AutomationMode, CephSetup, ContainerPolicy, CorrelationRule, CorrelationScope,
    FaultResponse, HelperSetup, ImmovablePolicy, NPlusOne, OnOverrun, Policy, RecurrenceRule, Rules,
};
use pitlane_model::status_page::StatusPageSettings;
use pitlane_model::time::Period;
use pitlane_sim::SimCluster;
use pitlane_sim::world::{GIB, SimBmc, SimClusterBuilder};
use serde_json::json;

use crate::script::StoryScript;

/// Read once, because reading them takes longer than a short story.
static POLICIES: LazyLock<Vec<Policy>> = LazyLock::new(shipped_policies_in_act_mode);

pub fn build_cluster_and_rules(script: &StoryScript) -> Result<(SimCluster, Rules), String> {
    let mut builder: Option<SimClusterBuilder> = None;
    let helper = HelperSetup::Installed;
    let mut rules =
        Rules { mode: AutomationMode::Act, helper, ceph_through_helper: true, ..minimal_rules(POLICIES.clone()) };
    rules.recovery.enabled = false;
    for line in &script.setup_lines {
        let words: Vec<&str> = line.iter().map(String::as_str).collect();
        builder = match (words.as_slice(), builder.take()) {
            (["nodes", n], _) => Some(SimCluster::builder(u32::try_from(parse_number(n)?).map_err(|e| e.to_string())?)),
            (["nodes", n, "gib", gib], _) => {
                let nodes = u32::try_from(parse_number(n)?).map_err(|e| e.to_string())?;
                Some(SimCluster::builder(nodes).with_node_memory_gib(parse_number(gib)?))
            }
            (rest, Some(builder)) => {
                Some(apply_setup_line(rest, builder, &mut rules).map_err(|why| format!("{}: {why}", line.join(" ")))?)
            }
            (_, None) => return Err("a script begins with: nodes N".to_owned()),
        };
    }
    let mut world = builder.ok_or("a script begins with: nodes N")?.build();
    world.ceph_through_helper = rules.ceph_through_helper;
    if rules.monitor.bmc_in_band {
        for bmc in world.machines.values_mut().filter_map(|machine| machine.bmc.as_mut()) {
            bmc.in_band = Some(Default::default());
        }
        return Ok((world, rules));
    }

    let with_bmc = world.machines.iter().filter(|(_, machine)| machine.bmc.is_some());
    rules.monitor.bmc_endpoints = SimBmc::endpoints_of_nodes(with_bmc.map(|(node, _)| node.clone()));
    Ok((world, rules))
}

fn shipped_policies_in_act_mode() -> Vec<Policy> {
    let mut mistakes = pitlane_config::Mistakes::default();
    let mut policies = pitlane_config::policy::load_policies(None, &mut mistakes);
    for policy in &mut policies {
        policy.respond.mode = AutomationMode::Act;
    }
    policies
}

pub fn example_page_settings() -> StatusPageSettings {
    let public =
        json!({"provider": "Example Hosting", "url": "https://status.example.org", "mail": "help@example.org"});
    let public: PublicSettings = serde_json::from_value(public).expect("settings");
    public.to_page_settings(&texts::shipped_texts())
}

fn apply_setup_line(
    words: &[&str],
    builder: SimClusterBuilder,
    rules: &mut Rules,
) -> Result<SimClusterBuilder, String> {
    if let Some(result) = crate::calendar_commands::apply_calendar_command(words, rules) {
        return result.map(|()| builder);
    }
    let id = |word: &str| word.parse::<u32>().map_err(|_| format!("{word} is not a guest"));
    let ids = |words: &[&str]| words.iter().map(|w| id(w)).collect::<Result<Vec<u32>, String>>();
    Ok(match words {
        ["ceph", "declared", setup] => {
            rules.ceph = serde_json::from_value(json!(setup)).map_err(|why| why.to_string())?;
            builder
        }
        ["ceph", "client"] => {
            rules.ceph_through_helper = false;
            builder
        }
        ["ceph", osds] => {
            rules.ceph = CephSetup::Hyperconverged;
            builder.with_ceph(u32::try_from(parse_number(osds)?).map_err(|e| e.to_string())?)
        }
        [kind @ ("vm" | "ct" | "stopped"), guest, "on", node, details @ ..] => {
            add_guest(kind, id(guest)?, node, details, builder)?
        }
        ["begins", at] => builder.starting_at(at.parse().map_err(|why| format!("{why}"))?),
        // Gives every machine a BMC that pitlane can query.
        ["bmc"] => builder.with_bmcs(),
        ["monitor", sources @ ..] => {
            crate::hardware_events::enable_monitor_sources(sources, rules)?;
            builder
        }
        ["poll-every", interval] => {
            rules.monitor.poll_every = interval.parse().map_err(|why| format!("{why}"))?;
            builder
        }
        // Shortens the waits of a story that is not about them, since each simulated minute costs six turns.
        ["short-waits"] => {
            for confirm in rules.policies.iter_mut().map(|policy| &mut policy.confirm) {
                confirm.steady_for = confirm.steady_for.min(Period::mins(3));
                confirm.clears_after = Period::mins(8);
            }
            rules.limits.proof_patience = Period::mins(4);
            builder
        }
        ["move-within", within] => {
            let within = within.parse().map_err(|why| format!("{why}"))?;
            rules.policies.iter_mut().for_each(|p| p.respond.move_within = Some(within));
            builder
        }
        ["canary"] => {
            rules.policies.iter_mut().for_each(|p| p.respond.canary = true);
            builder
        }
        ["time-box", within] => {
            let within = within.parse().map_err(|why| format!("{why}"))?;
            rules.policies.iter_mut().for_each(|p| p.respond.time_box = within);
            builder
        }
        ["on-overrun", "back-out"] => {
            rules.policies.iter_mut().for_each(|p| p.respond.on_overrun = OnOverrun::BackOut);
            builder
        }
        // A part whose fault recurs this often within this period is to be replaced.
        ["memory", returns, "within", within] => {
            let within = within.parse().map_err(|why| format!("{why}"))?;
            let returns = u32::try_from(parse_number(returns)?).map_err(|e| e.to_string())?;
            rules.policies.iter_mut().for_each(|p| p.memory = RecurrenceRule { returns, within });
            builder
        }
        ["budget", "attempts", max, "within", within] => {
            let within = within.parse().map_err(|why| format!("{why}"))?;
            let max = u32::try_from(parse_number(max)?).map_err(|e| e.to_string())?;
            rules.budgets.attempts_per_node = Some(AttemptLimit { max, within });
            builder
        }
        ["locate"] => {
            rules.policies.iter_mut().for_each(|p| p.respond.locate = true);
            builder
        }
        // pitlane also polls this many Alertmanagers.
        ["alertmanagers", members] => {
            rules.alarms = AlarmsSetup::Polled;
            let members = parse_number(members)? as usize;
            builder.with_change(move |world| world.alertmanagers.resize_with(members, Default::default))
        }
        // pitlane silences these alerts during the work, renewing the silence for `lease` at a time.
        ["silences", lease, alertnames @ ..] => {
            rules.silences = Some(SilenceRules {
                cluster_label: None,
                cluster: "lab".to_owned(),
                lease: lease.parse().map_err(|why| format!("{why}"))?,
                label: "node".to_owned(),
                alertnames: alertnames.iter().map(|name| (*name).to_owned()).collect(),
            });
            builder
        }
        ["recovery", rest @ ..] => {
            crate::recovery::apply_recovery_rule(rest, &mut rules.recovery)?;
            builder
        }
        ["restore-tests", rest @ ..] => crate::restore_tests::apply_test_settings(rest, rules).map(|()| builder)?,
        ["restore-script"] => crate::restore_script::install_restore_script(builder, rules),
        ["restore", rest @ ..] => crate::restore_script::apply_restore_setup(rest, builder)?,
        ["rounds"] => {
            crate::rounds::allow_rounds(rules);
            builder
        }
        ["schedule", keys @ ..] => {
            crate::update_schedules::configure_schedule(keys, &mut rules.rounds).map(|()| builder)?
        }
        ["cpu-overcommit", times] => {
            rules.packing.cpu_overcommit = Some(parse_number(times)? as f64);
            builder
        }
        ["memory-overcommit", times] => {
            rules.packing.memory_overcommit = parse_number(times)? as f64;
            builder
        }
        ["every-node-offers", offers @ ..] => {
            rules.packing.every_node_offers.extend(offers.iter().map(|offer| (*offer).to_owned()));
            builder
        }
        ["declared-hugepages", gib, "on", nodes @ ..] => {
            let bytes = parse_number(gib)? * GIB;
            for node in nodes {
                rules.packing.hugepages.insert((*node).into(), bytes);
            }
            builder
        }
        ["reclaimable-memory", gib] => {
            rules.packing.reclaimable_memory = parse_number(gib)? * GIB;
            builder
        }
        ["no-hand"] => {
            rules.helper = HelperSetup::Absent;
            rules.ceph_through_helper = false;
            builder.without_helper()
        }
        // The operator opts in to HA maintenance through the API, and grants its privilege.
        ["maintenance-api"] => {
            rules.maintenance_api = true;
            builder.with_change(|world| {
                world.token.entry("/".to_owned()).or_default().insert("Sys.Modify".to_owned());
            })
        }
        ["mode", mode] => {
            rules.mode = parse_mode(mode)?;
            builder
        }
        ["mode", mode, "for", name] => {
            let policy = rules.policies.iter_mut().find(|policy| policy.name.as_str() == *name);
            policy.ok_or("no such policy")?.respond.mode = parse_mode(mode)?;
            builder
        }
        ["containers", "restart"] => {
            rules.policies.iter_mut().for_each(|p| p.respond.containers = ContainerPolicy::Restart);
            builder
        }
        // This must be the last setup line, because it applies only to the guests defined before it.
        ["immovable", "shut-down"] => {
            rules.policies.iter_mut().for_each(|p| p.respond.immovable = ImmovablePolicy::ShutDown);
            builder.with_change(|world| {
                let bound = world.guests.iter().filter(|(_, g)| !g.devices.is_empty() || g.local_cdrom.is_some());
                let bound: Vec<_> = bound.map(|(id, _)| *id).collect();
                world.safety.may_shut_down.extend(bound);
            })
        }
        // Gives one node a different memory size, bypassing the builder's checks.
        ["size", node, "gib", gib] => {
            let node = pitlane_model::ids::NodeName::from(*node);
            let gib = parse_number(gib)?;
            builder.with_change(move |world| {
                if let Some(node) = world.nodes.get_mut(&node) {
                    node.memory = gib * GIB;
                }
            })
        }
        ["channels", page, tell] => {
            rules.notify.page = vec![(*page).into()];
            rules.notify.tell = vec![(*tell).into()];
            builder
        }
        ["unused-entry", message] => {
            rules.unused_entries.push((*message).to_owned());
            builder
        }
        ["channel", name, "in", guest] => {
            rules.notify.channels_in_cluster.insert((*name).into(), ChannelHost::Guest(GuestId(id(guest)?)));
            builder
        }
        ["action", action, "for", name] => {
            let policy = rules.policies.iter_mut().find(|policy| policy.name.as_str() == *name);
            policy.ok_or("no such policy")?.respond.action =
                serde_json::from_value((*action).into()).map_err(|why| why.to_string())?;
            builder
        }
        ["action", action] => {
            let action = match *action {
                "page" => FaultResponse::Page,
                "record" => FaultResponse::Record,
                _ => return Err("page or record".to_owned()),
            };
            rules.policies.iter_mut().for_each(|p| p.respond.action = action);
            builder
        }
        // Makes the policy `fan` match another alarm class, so that the story's alarms are about that class.
        ["class", class] => {
            let policy = rules.policies.iter_mut().find(|p| p.name.as_str() == "fan").ok_or("no policy fan")?;
            policy.class = (*class).to_owned();
            policy.matchers = vec![format!("alarm_class=\"{class}\"").parse().map_err(|why| format!("{why}"))?];
            builder
        }
        ["correlate", nodes, "within", within, scope] => {
            let scope = match *scope {
                "cluster" => CorrelationScope::Cluster,
                "domain" => CorrelationScope::Domain,
                _ => return Err("cluster or domain".to_owned()),
            };
            let within = within.parse().map_err(|why| format!("{why}"))?;
            let nodes = u32::try_from(parse_number(nodes)?).map_err(|e| e.to_string())?;
            let correlate = CorrelationRule { nodes, within, scope };
            rules.policies.iter_mut().for_each(|p| p.correlate = Some(correlate.clone()));
            builder
        }
        ["soak", soak] => {
            let soak = soak.parse().map_err(|why| format!("{why}"))?;
            rules.policies.iter_mut().for_each(|p| p.prove.soak = soak);
            builder
        }
        ["second-person"] => {
            rules.policies.iter_mut().for_each(|p| p.respond.second_person = true);
            builder
        }
        ["n-plus-one", "required"] => {
            rules.packing.n_plus_one = NPlusOne::Required;
            builder
        }
        ["budget", "nodes", n] => {
            let max = parse_number(n)?;
            rules.budgets.nodes_out_max = u32::try_from(max).map_err(|e| e.to_string())?;
            builder.with_change(|world| world.safety.nodes_out_max = max as usize)
        }
        ["budget", "drains", n] => {
            rules.budgets.drains_per_day_max = u32::try_from(parse_number(n)?).map_err(|e| e.to_string())?;
            builder
        }
        ["budget", "domain", name, nodes @ ..] => {
            rules.budgets.domains.extend(nodes.iter().map(|node| ((*node).into(), (*name).to_owned())));
            builder
        }
        ["apart", rule, guests @ ..] => builder.with_guest_affinity_rule(rule, AffinityKind::Apart, &ids(guests)?),
        ["together", rule, guests @ ..] => {
            builder.with_guest_affinity_rule(rule, AffinityKind::Together, &ids(guests)?)
        }
        ["strict", rule, guest, "on", nodes @ ..] => {
            let nodes: Vec<(&str, i64)> = nodes.iter().map(|n| (*n, 0)).collect();
            builder.with_node_affinity_rule(rule, &[id(guest)?], &nodes, true)
        }
        ["prefers", rule, guest, "on", nodes @ ..] => {
            let nodes: Vec<(&str, i64)> = nodes.iter().map(|n| (*n, 0)).collect();
            builder.with_node_affinity_rule(rule, &[id(guest)?], &nodes, false)
        }
        [kind @ ("avoids" | "never"), rule, guest, "on", nodes @ ..] => {
            builder.with_avoiding_rule(rule, &[id(guest)?], nodes, *kind == "never")
        }
        ["pool", name, "size", size, "min", min] => {
            let size = parse_number(size)? as u32;
            let min = parse_number(min)? as u32;
            let kind = pitlane_model::observed::PoolKind::Replicated;
            builder.with_pools(vec![pitlane_sim::world::build::new_pool(name, kind, size, min, "host")])
        }
        ["lacks", privilege] => {
            let privilege = (*privilege).to_owned();
            builder.with_change(|world| {
                for granted in world.token.values_mut() {
                    granted.remove(&privilege);
                }
            })
        }
        other => crate::customers::apply_customer_setup(other, builder, rules)?,
    })
}

type GuestChange = Box<dyn Fn(&mut pitlane_sim::world::SimGuest)>;

fn add_guest(
    kind: &str,
    id: u32,
    node: &str,
    details: &[&str],
    builder: SimClusterBuilder,
) -> Result<SimClusterBuilder, String> {
    let mut ha = false;
    let mut rest = details.iter();
    let mut changes: Vec<GuestChange> = Vec::new();
    while let Some(word) = rest.next() {
        let mut next = || rest.next().copied().ok_or_else(|| format!("{word} what?"));
        match *word {
            "ha" => ha = true,
            "noboot" => changes.push(Box::new(|g| g.onboot = false)),
            "template" => changes.push(Box::new(|g| g.template = true)),
            "heartbeat" => changes.push(Box::new(|g| g.life.has_balloon_driver = true)),
            "busy" => changes.push(Box::new(|g| g.life.is_busy = true)),
            "deaf" => changes.push(Box::new(|g| g.ignores_shutdown = true)),
            "gib" => {
                let gib = parse_number(next()?)?;
                changes.push(Box::new(move |g| {
                    g.memory = gib * GIB;
                    g.memory_used = gib * GIB / 2;
                }));
            }
            "cpus" => {
                let cpus = parse_number(next()?)? as u32;
                changes.push(Box::new(move |g| g.cpus = cpus));
            }
            "dirty" => {
                let dirty = parse_number(next()?)? << 20;
                changes.push(Box::new(move |g| g.dirty_rate = dirty));
            }
            "disk" => {
                let bytes = parse_number(next()?)? * GIB;
                let volume = format!("local-lvm:vm-{id}-disk-0");
                changes.push(Box::new(move |g| {
                    g.local_disks.insert(volume.clone(), bytes);
                }));
            }
            "device" => {
                let device = next()?.to_owned();
                changes.push(Box::new(move |g| g.devices.push(device.clone())));
            }
            // A generated cloud-init drive on the node's local storage.
            "cloudinit" => {
                let volume = format!("local-lvm:vm-{id}-cloudinit");
                changes.push(Box::new(move |g| g.cloudinit = Some(volume.clone())));
            }
            "snapshot" => {
                let name = next()?.to_owned();
                changes.push(Box::new(move |g| {
                    g.snapshots.insert(name.clone());
                }));
            }
            // The guest's disk is a linked clone of this template.
            "clone" => {
                let volume = format!("local-lvm:base-{}-disk-0/vm-{id}-disk-0", next()?);
                changes.push(Box::new(move |g| {
                    g.local_disks.insert(volume.clone(), 8 * GIB);
                }));
            }
            "hookscript" => {
                let on = [pitlane_model::ids::NodeName::from(node)].into();
                let script = ("local:snippets/hook.pl".to_owned(), on);
                changes.push(Box::new(move |g| g.hookscript = Some(script.clone())));
            }
            "bridge" => {
                let bridge = next()?.to_owned();
                changes.push(Box::new(move |g| g.bridge = Some(bridge.clone())));
            }
            "machine" => {
                let machine = next()?.to_owned();
                changes.push(Box::new(move |g| g.machine = Some(machine.clone())));
            }
            "cdrom" => {
                let image = next()?.to_owned();
                changes.push(Box::new(move |g| g.local_cdrom = Some(image.clone())));
            }
            "lock" => {
                let lock = next()?.to_owned();
                changes.push(Box::new(move |g| g.lock = Some(lock.clone())));
            }
            _ => return Err(format!("{word} is no property of a guest")),
        }
    }
    let lxc = kind == "ct";
    let stopped = kind == "stopped";
    let builder = builder.with_guest(id, node, |guest| {
        if lxc {
            guest.kind = pitlane_model::observed::GuestKind::Lxc;
            guest.name = format!("ct{id}");
        }
        if stopped {
            guest.run = pitlane_sim::world::SimRunState::Stopped;
        }
        for change in &changes {
            change(guest);
        }
    });
    Ok(if ha { builder.with_ha_guests(&[id]) } else { builder })
}

pub fn parse_number(word: &str) -> Result<u64, String> {
    word.parse().map_err(|_| format!("{word} is not a number"))
}

pub fn parse_mode(word: &str) -> Result<AutomationMode, String> {
    match word {
        "observe" => Ok(AutomationMode::Observe),
        "approve" => Ok(AutomationMode::Approve),
        "act" => Ok(AutomationMode::Act),
        _ => Err("observe, approve or act".to_owned()),
    }
}
