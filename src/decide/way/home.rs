//! The way home of a guest that was moved. Whatever was done to it meanwhile counts: a disc put in, a snapshot taken.

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{Guest, GuestDetail, GuestKind, Power};
use pitlane_model::plan::How;
use pitlane_model::wait::Wait;

use super::{Obstacle, Targets, how, ties};
use crate::cluster_needs::served_storage::obstacle_to_restart;
use crate::view::View;

/// How this guest may go from where it is to `home`, or why it may not. `of`: the node of the case, whose survey is read.
/// Processors are not compared here: what the guest saw at its start is remembered with the debt.
///
/// # Errors
/// Something needed for the answer cannot be seen.
pub fn home(
    id: GuestId,
    guest: &Guest,
    detail: &GuestDetail,
    home: &NodeName,
    of: &NodeName,
    view: &View,
) -> Result<Result<How, Obstacle>, Wait> {
    let stopped = detail.power(guest.power) == Power::Stopped;
    let targets = Targets::of_return(id, guest, detail, Some(of), view)?;
    let tie = match stopped {
        true => ties::always(targets.needs(), detail),
        false => ties::running(targets.needs(), detail, of, view)?,
    };
    if let Some(no) = tie {
        return Ok(Err(no));
    }
    if let Some(no) = targets.refusal(home) {
        return Ok(Err(Obstacle::new(format!("{home} cannot take it: {}", no.why), no.help)));
    }
    if !stopped
        && guest.kind == GuestKind::Lxc
        && let Some(in_use) = obstacle_to_restart(id, &guest.node, view)?
    {
        return Ok(Err(Obstacle::new(in_use.to_string(), in_use.remedy())));
    }
    Ok(Ok(if stopped { How::Offline } else { how(guest.kind, detail) }))
}
