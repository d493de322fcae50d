//! Script commands about HA and quorum, usable in the setup or as events.

use pitlane_model::ids::GuestId;
use pitlane_model::observed::HaRuleDoubt;
use pitlane_sim::SimCluster;
use pitlane_sim::world::ha::SimHaServiceState;

/// Returns `None` if the line is not a command about HA or quorum.
pub(crate) fn apply_ha_command(world: &mut SimCluster, words: &[&str]) -> Option<Result<(), String>> {
    Some(match words {
        // Sets whether HA moves the guest back to its preferred node.
        ["failback", to @ ("off" | "on"), id] => parse_ha_guest(world, id).map(|id| {
            if let Some(resource) = world.ha.resources.get_mut(&id) {
                resource.failback = *to == "on";
            }
        }),
        // HA has failed to start the guest on every node, and puts it into the error state.
        ["ha", "gives-up", id] => parse_ha_guest(world, id).map(|id| {
            if let Some(service) = world.ha.services.get_mut(&id) {
                service.state = SimHaServiceState::Error;
            }
        }),
        // The guest's migration preconditions differ from what its rules seem to say.
        ["ha", "contradicts", id, why] => parse_ha_guest(world, id).map(|id| {
            world.ha.doubts.insert(id, HaRuleDoubt::Contradicted((*why).to_owned()));
        }),
        ["ha", "has-unknown", id, what] => parse_ha_guest(world, id).map(|id| {
            world.ha.doubts.insert(id, HaRuleDoubt::UnknownValue((*what).to_owned()));
        }),
        // Root moves the configuration file of a stopped guest.
        ["human", "moves-config", id, "to", node] => {
            parse_ha_guest(world, id).map(|id| world.move_guest_config(id, &(*node).into()))
        }
        ["qdevice", votes] => votes.parse().map(|votes| world.qdevice = votes).map_err(|_| "votes?".to_owned()),
        ["qdevice", "is", to @ ("away" | "back")] => {
            world.qdevice_away = *to == "away";
            Ok(())
        }
        ["qdevice", "client", node, "stops"] => {
            world.qdevice_stopped_on.insert((*node).into());
            Ok(())
        }
        ["qdevice", "client", node, "runs"] => {
            world.qdevice_stopped_on.remove(*node);
            Ok(())
        }
        // The server runs in the guest, or on the node, that an `address` line gives this address.
        ["qdevice", "host", address] => {
            world.qdevice_host = Some((*address).to_owned());
            Ok(())
        }
        // Root sets the helper's cluster-wide limit on how many nodes may be out at once.
        ["helper", "allows", nodes] => {
            nodes.parse().map(|nodes| world.helper_max = nodes).map_err(|_| "how many nodes?".to_owned())
        }
        ["helper", "removed", "from", node] => {
            world.helper.remove(*node);
            Ok(())
        }
        ["helper", "installed", "on", node] => {
            world.helper.insert((*node).into());
            Ok(())
        }
        ["token", "expires", "in", period] => period
            .parse::<pitlane_model::time::Period>()
            .map(|period| world.token_expires_at = Some(world.secs_from_now(period.0.as_secs())))
            .map_err(|why| format!("{why}")),
        ["token", "loses", privilege] => {
            for granted in world.token.values_mut() {
                granted.remove(*privilege);
            }
            Ok(())
        }
        _ => return None,
    })
}

fn parse_ha_guest(world: &SimCluster, id: &str) -> Result<GuestId, String> {
    let id = id.parse().map(GuestId).map_err(|_| format!("{id} is not a guest"))?;
    if world.ha.resources.contains_key(&id) { Ok(id) } else { Err("HA has no such guest".to_owned()) }
}
