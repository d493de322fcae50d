//! A trial restore: a copy under a new ID, without network, that shows whether a backup boots and how fast it comes.

use pitlane_model::ids::GuestId;
use pitlane_model::observed::GuestKind;
use pitlane_model::plain::shell_word as word;
use pitlane_model::recovery::{Advice, TrialPlan, Way, Will, Wills};
use pitlane_model::state::Decision;
use pitlane_model::time::age;

use super::facts::Facts;
use super::find_backup::find_backup;
use super::rooms::Rooms;
use super::ways::WayFinder;
use super::{adjustments, commands};
use crate::notices;
use crate::view::View;

/// Added to the guest's ID. Proxmox hands out IDs below a million by itself.
const COPY_IDS: u32 = 9_000_000;
/// Prints the keys by which a copy could reach the real guest's world: cards, devices, scripts, and paths of the node.
const TIES: &str = r"sed -nE 's/^((net|hostpci|usb|parallel|virtiofs|dev)[0-9]+|hookscript|cicustom|args):.*/\1/p; s/^((mp|serial)[0-9]+): \/.*/\1/p'";

/// Of this guest, or else of the one that is longest untested. Among those: first the guests that depend on a restore, then the smallest.
pub fn next(guest: Option<GuestId>, facts: &Facts) -> Option<TrialPlan> {
    let wanted = |will: &&Will| {
        guest.map_or(will.runs && !facts.rules.accept.contains(&will.guest), |guest| guest == will.guest)
    };
    let mut wills: Vec<_> = facts.wills.values().filter(wanted).collect();
    wills.sort_by_cached_key(|will| {
        let tried = facts
            .view
            .state
            .trials
            .iter()
            .filter(|trial| trial.guest == will.guest)
            .map(|trial| trial.at)
            .max();
        (
            tried,
            will.setup.disks.iter().all(|disk| facts.cluster.is_shared(disk.storage())),
            will.setup.backup_bytes(),
        )
    });
    let rooms = Rooms::new(facts);
    wills.into_iter().find_map(|will| plan(will, &rooms, facts))
}

fn plan(will: &Will, rooms: &Rooms, facts: &Facts) -> Option<TrialPlan> {
    let loss = facts.loss_of(&will.node, Default::default());
    let way = WayFinder { will, loss: &loss, at: facts.view.now, failed: &[], rooms, facts }.restore();
    let (Way::Restore { from, volume, to }, Some(node), None) = (way.way, way.target, way.obstacle) else {
        return None;
    };
    let (guest, program) = (will.guest, will.kind.program());
    let copy =
        (COPY_IDS + guest.0 % COPY_IDS..).find(|id| !facts.wills.contains_key(&GuestId(*id)))?.to_string();
    let mut block = find_backup(will, &from, volume.as_ref());
    block.extend([
        format!("time {} --unique 1", commands::restore(will.kind, &copy, &to)),
        format!("{program} set {copy} --onboot 0 --protection 0"),
        format!("config=$({program} config {copy})"),
        format!("for key in $(echo \"$config\" | {TIES}); do {program} set {copy} --delete \"$key\"; done"),
        // No option of pct removes raw mounts and cards, so such a copy is not started.
        r#"test -z "$(echo "$config" | grep -E '^lxc\.(mount|net|hook)')""#.to_owned(),
    ]);
    block.extend((will.kind == GuestKind::Qemu).then(|| adjustments::eject_images(&copy, [])));
    block.push(format!("{program} start {copy}"));
    let tried =
        format!("pitlane recovery tried {guest} --from {} --to {} --took TIME", word(&from), word(&to));
    let steps = vec![
        Advice::new(
            format!(
                "As root on {node}, at a quiet hour. The copy has no network, and the guest itself is not touched:"
            ),
            commands::on(&node, block),
        ),
        Advice::new(
            "See in its console that it boots. Then note the \"real\" time, such as 12m30s, or write --failed:",
            [tried],
        ),
        Advice::new(
            format!("Remove the copy, on {node}:"),
            [format!("{program} stop {copy}; {program} destroy {copy}")],
        ),
    ];
    Some(TrialPlan { guest, name: will.name.clone(), from, to, steps })
}

pub fn remind(wills: &mut Wills, view: &View, out: &mut Decision) {
    let (every, reminded) =
        (view.rules.recovery.trial_every.0, *wills.cluster.reminded_at.get_or_insert(view.now));
    let last = view.state.trials.iter().fold(reminded, |last, trial| last.max(trial.at));
    if every.is_zero()
        || age(view.now, last) < every
        || view.state.outages.iter().any(|outage| outage.over_at.is_none())
    {
        return;
    }
    wills.cluster.reminded_at = Some(view.now);
    if let Some(trial) = next(None, &Facts::new(wills, view)) {
        notices::recovery::trial_is_due(&trial, view, out);
    }
}
