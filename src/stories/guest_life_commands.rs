//! Script events for what goes on inside a guest. A guest's line of the setup can have `heartbeat` and `busy` too.
//!
//! - `guest 101 has heartbeat`: its balloon driver reports. With `guest 101 is busy` it receives, sends and writes.
//! - `guest 101 crashes`; also `hangs` (QEMU stops it), `panics` (QEMU goes on) and `reboots for 60`.
//! - `guest 101 after move 2 by 5s panics`: any of these, so long after its second arrival.
//! - `guest 101 traffic is cut off`, until it moves again; also `traffic ends` and `traffic flows`. They are for a busy
//!   guest, and can follow `after move 2 by 0s` too.
//! - `guest 101 has a busy monitor`: Proxmox gets neither its heartbeat nor the counters of its disks.
//! - `guest 101 status takes 3s`: each call for its status alone.
//! - `guest 101 is rolled back`: its owner does that, which leaves it off.

use pitlane_model::ids::GuestId;
use pitlane_sim::SimCluster;
use pitlane_sim::world::guest_life::{SimGuestMishap, SimTraffic};

use crate::rounds::parse_period;
use crate::setup::parse_number;

pub(crate) fn apply_guest_life_command(world: &mut SimCluster, id: GuestId, words: &[&str]) -> Result<(), String> {
    let now = world.now;
    let life = &mut world.guests.get_mut(&id).ok_or("no such guest")?.life;
    match words {
        ["has", "heartbeat"] => life.has_balloon_driver = true,
        ["is", "busy"] => life.is_busy = true,
        ["has", "a", "busy", "monitor"] => life.is_monitor_busy = true,
        ["status", "takes", period] => life.status_takes = parse_period(period)?.0,
        ["is", "rolled", "back"] => world.human_rolls_guest_back(id),
        ["traffic", change @ ..] => life.change_traffic(now, parse_traffic(change)?),
        ["after", "move", nth, "by", delay, "traffic", change @ ..] => {
            let planned = (parse_period(delay)?.0.as_secs(), parse_traffic(change)?);
            life.traffic_after_moves.insert(parse_number(nth)?, planned);
        }
        ["after", "move", nth, "by", delay, mishap @ ..] => {
            let planned = (parse_period(delay)?.0.as_secs(), parse_mishap(mishap)?);
            life.after_moves.insert(parse_number(nth)?, planned);
        }
        mishap => world.guest_suffers(id, parse_mishap(mishap)?),
    }
    Ok(())
}

fn parse_traffic(words: &[&str]) -> Result<SimTraffic, String> {
    match words {
        ["flows"] => Ok(SimTraffic::Flows),
        ["ends"] => Ok(SimTraffic::Ended),
        ["is", "cut", "off"] => Ok(SimTraffic::CutOff),
        _ => Err("traffic flows, ends or is cut off".to_owned()),
    }
}

fn parse_mishap(words: &[&str]) -> Result<SimGuestMishap, String> {
    match words {
        ["crashes"] => Ok(SimGuestMishap::Crashes),
        ["hangs"] => Ok(SimGuestMishap::Hangs),
        ["panics"] => Ok(SimGuestMishap::Panics),
        ["reboots", "for", secs] => Ok(SimGuestMishap::RebootsForSecs(parse_number(secs)?)),
        _ => Err("that cannot happen to a guest".to_owned()),
    }
}
