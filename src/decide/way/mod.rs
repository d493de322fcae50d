//! How one guest leaves its node, or why it cannot and what would let it. Proxmox's own answer is believed; what Proxmox finds
//! only in the migration's task is looked for here before.
//!
//! One place for the verdict, the plan, its execution, HA's guests and the way home. `docs/GUESTS.md` is its table.

mod home;
mod obstacle;
mod replicas;
mod targets;
mod ties;

pub use home::home;
pub use obstacle::Obstacle;
use pitlane_model::ids::GuestId;
use pitlane_model::observed::{Guest, GuestDetail, GuestKind, Opinion, Power};
use pitlane_model::plan::How;
use pitlane_model::rules::{ContainerPolicy, ImmovablePolicy, Policy};
use pitlane_model::wait::Wait;
use pitlane_model::words::list;
pub use targets::Targets;

use super::view::View;
use super::{ha, placement};

/// The lock of a guest whose memory was saved to disk. It is off, and stays as it is.
pub const HIBERNATED: &str = "suspended";

/// How a guest leaves.
#[derive(Clone, Debug, PartialEq)]
pub enum Way {
    /// HA moves it once the node is in maintenance.
    Ha,
    Move(How),
    /// Cannot move; the policy allows to shut it down.
    ShutDown(String),
    /// Off, and bound to the node: it stays aboard.
    Stays(String),
    /// Neither: it blocks the drain.
    Stuck(Obstacle),
}

/// Decides it for one guest. `agreed`: a person reads and approves the plan.
///
/// # Errors
/// Something needed for the answer cannot be seen.
pub fn way(id: GuestId, guest: &Guest, policy: &Policy, agreed: bool, view: &View) -> Result<Way, Wait> {
    if guest.template {
        return Ok(Way::Stays("a template".to_owned()));
    }
    let rules = view.ha_rules()?;
    let by_ha = guest.ha && !ha::ignored(id, rules);
    if by_ha && !ha::moves(id, view.ha()?, rules) {
        return Ok(match guest.power {
            Power::Stopped => Way::Stays("stopped, and managed by HA".to_owned()),
            _ => Way::Stuck(match ha::given_up(id, guest.kind, view.ha()?) {
                Some(help) => Obstacle::new("HA has given it up", help),
                None => Obstacle::new("it runs although HA wants it stopped", ""),
            }),
        });
    }
    // From here on HA does what it does, and its own tasks tell why not.
    if by_ha && view.ha()?.maintenance_requested(&guest.node) {
        return Ok(Way::Ha);
    }
    let detail = view.guest(id)?;
    let targets = Targets::of_drain(id, guest, detail, &guest.node, view)?;
    if !by_ha && detail.power(guest.power) == Power::Stopped {
        return Ok(stopped(guest, detail, &targets, view.cluster()?));
    }
    if let Some(no) = ties::running(targets.needs(), detail, &guest.node, view)? {
        return Ok(match policy.respond.immovable {
            // HA would take a shutdown for its owner's wish, and remember it.
            ImmovablePolicy::ShutDown if agreed && !by_ha => Way::ShutDown(no.why),
            _ => Way::Stuck(no),
        });
    }
    if let Some(script) = &detail.hookscript
        && !policy.respond.hookscripts_everywhere
        && !agreed
    {
        return Ok(Way::Stuck(ties::hookscript(script)));
    }
    let may_restart = match policy.respond.containers {
        ContainerPolicy::Restart => true,
        ContainerPolicy::Ask => agreed,
        ContainerPolicy::Stay => false,
    };
    if guest.kind == GuestKind::Lxc && !may_restart {
        return Ok(Way::Stuck(Obstacle::new(
            "a running container has to restart to move, and the policy does not allow it",
            "drain by hand and approve the plan, or set containers: restart in the policy",
        )));
    }
    Ok(if by_ha { Way::Ha } else { Way::Move(how(guest.kind, detail)) })
}

/// How a running guest of ours moves that nothing ties.
fn how(kind: GuestKind, detail: &GuestDetail) -> How {
    let copies = detail.to_copy().next().is_some();
    match kind {
        GuestKind::Lxc if copies => How::RestartWithDisks,
        GuestKind::Lxc => How::Restart,
        GuestKind::Qemu if detail.local_disks.is_empty() => How::Live,
        GuestKind::Qemu if detail.replicated() => How::ToReplica,
        GuestKind::Qemu => How::LiveWithDisks,
    }
}

/// What is off and needs something of this node stays with it: elsewhere it would arrive, and never start.
fn stopped(guest: &Guest, detail: &GuestDetail, targets: &Targets, cluster: &Opinion) -> Way {
    let lock = detail.live.as_ref().map_or(&guest.lock, |live| &live.lock);
    if lock.as_deref() == Some(HIBERNATED) {
        return Way::Stays("hibernated".to_owned());
    }
    if !detail.devices.is_empty() {
        return Way::Stays(format!("stopped, and bound to {}", list(&detail.devices)));
    }
    if let Some(volume) = detail.local_disks.keys().next() {
        return Way::Stays(format!("stopped, and its disk {volume} is on this node"));
    }
    if let Some(image) = &detail.local_cdrom {
        return Way::Stays(format!("stopped, and its CD drive holds {image}, which is on this node"));
    }
    if let Some(script) = &detail.hookscript {
        return Way::Stays(format!("stopped, and its hook script {script} is on this node"));
    }
    if let Some((_, file)) = targets.needs().local_snippets.first() {
        return Way::Stays(format!("stopped, and its cloud-init file {file} is on this node"));
    }
    let others = cluster.nodes.keys().filter(|node| **node != guest.node && cluster.online(node));
    let unmet =
        others.map(|node| Some(placement::obstacle(targets.needs(), &targets.offer(node)?)?.of_node(node)));
    match unmet.collect::<Option<Vec<_>>>().as_deref() {
        Some([first, ..]) => {
            Way::Stays(format!("stopped, and no other node could start it: {}", first.reason))
        }
        _ => Way::Move(How::Offline),
    }
}

#[cfg(test)]
mod tests;
