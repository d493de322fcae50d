//! Shell commands that undo a case's changes, for use when pitlane itself is unavailable. They run as root on any
//! member.

use super::{GuestDebt, GuestLocation, Owed};
use crate::ids::{GuestId, NodeName};
use crate::message::{Message, message};
use crate::observed::{GuestKind, PowerState};
use crate::text::sanitize::quote_for_shell;
use crate::text::sanitize::sanitize_name;
use crate::time::format_timestamp;

/// The commands that undo a case's changes, in a safe order: noout first (only once the OSDs are up), then HA, then the
/// guests.
///
/// The commands use `pvesh`, which works from any member. `ssh` is avoided for two reasons. It would read the remaining
/// pasted lines as its own input. Also, since Proxmox 9 the members do not know each other's host keys by name.
pub fn commands_to_undo(node: &NodeName, owed: &Owed) -> Vec<String> {
    let mut lines = Vec::new();
    let name = quote_for_shell(node.as_str());
    if let Some((host, _)) = &owed.noout {
        let host = quote_for_shell(host.as_str());
        lines
            .push(format!("ceph osd unset-group noout {host}    # only when the OSDs of {host} are up: ceph osd tree"));
    }
    if owed.maintenance.is_some() {
        lines.push(format!("ha-manager crm-command node-maintenance disable {name}"));
    }
    let (by_ha, others): (Vec<_>, Vec<_>) =
        owed.guests_to_return().partition(|(_, debt)| debt.ha && !matches!(debt.at, GuestLocation::ShutDown));
    for (guest, debt) in by_ha {
        let home = quote_for_shell(debt.first_home.as_ref().unwrap_or(&debt.home).as_str());
        let bring = format!("ha-manager crm-command migrate {}:{guest} {home}", ha_service_type(debt.kind));
        let name = sanitize_name(&debt.name);
        // HA's migrate commands are printed only as shell comments, because it is too early to run them. HA silently
        // drops every command that names the node until it uses that node again.
        lines.push(match (debt.no_failback, &debt.first_home) {
            (true, _) => format!("# HA leaves guest {guest} ({name}) where it is: failback is off; else: {bring}"),
            (false, Some(_)) => {
                format!("# HA knows only where guest {guest} ({name}) was last; when it uses {home} again: {bring}")
            }
            (false, None) => format!(
                "# HA brings guest {guest} ({name}) back to {home} by itself; if it does not within minutes: {bring}"
            ),
        });
    }
    for (guest, debt) in others {
        let at = owed.present_location(guest, debt);
        lines.push(command_to_return_guest(guest, &GuestDebt { at, ..debt.clone() }));
    }
    for target in owed.locate.keys() {
        lines.push(format!("# switch off the locate LED of {name} ({target}) at its BMC"));
    }
    if let Some(silence) = owed.silence.as_ref().filter(|silence| !silence.left) {
        let until = format_timestamp(silence.until);
        lines.push(match &silence.id {
            Some(id) => {
                let id = quote_for_shell(&id.to_string());
                format!("amtool silence expire {id}    # alerts of {name}; it expires at {until}")
            }
            None => format!("# a silence for {name} in Alertmanager expires at {until}"),
        });
    }
    if let Some(order) = &owed.work_order {
        lines.push(match &order.ticket {
            Some(ticket) if ticket.has_board_format() => {
                format!("# work order {} is still open", sanitize_name(&ticket.to_string()))
            }
            Some(ticket) => format!("# close work order {} in its ticket system", sanitize_name(&ticket.to_string())),
            None => "# close the work order".to_owned(),
        });
    }
    lines
}

/// The commands of [`commands_to_undo`], for somebody who is about to switch off the node that has pitlane's store.
pub fn describe_undo_without_own_node(node: &NodeName, owed: &Owed) -> Message {
    let commands = commands_to_undo(node, owed);
    if commands.is_empty() {
        return Message::new();
    }

    let mut text =
        message!("Keep these commands outside {node}. If pitlane does not come back with it, they undo its changes:\n");
    text.extend(commands.iter().map(|command| message!("  [$ {command}]\n")));
    text
}

enum KnownLocation<'a> {
    Home,
    At(&'a NodeName),
    Unknown,
}

fn known_location(debt: &GuestDebt) -> KnownLocation<'_> {
    match &debt.at {
        GuestLocation::OnNode | GuestLocation::ShutDown | GuestLocation::Home => KnownLocation::Home,
        // A shutdown or a restart is under way.
        GuestLocation::Leaving { to: None, .. } if !debt.ha => KnownLocation::Home,
        GuestLocation::Returning { from, .. } if *from == debt.home => KnownLocation::Home,
        GuestLocation::Away { node } | GuestLocation::Stays { node: Some(node), .. } => KnownLocation::At(node),
        GuestLocation::Leaving { .. } | GuestLocation::Returning { .. } | GuestLocation::Stays { .. } => {
            KnownLocation::Unknown
        }
    }
}

/// The command that returns or restarts a guest. It is for guests outside HA, and for guests that pitlane shut down.
pub fn command_to_return_guest(guest: GuestId, debt: &GuestDebt) -> String {
    let name = sanitize_name(&debt.name);
    let home = quote_for_shell(debt.home.as_str());
    match known_location(debt) {
        KnownLocation::Home if debt.power_to_restore == PowerState::Running => {
            let start = quote_for_shell(&format!("{}/status/start", guest_api_path(&debt.home, debt.kind, guest)));
            format!("pvesh create {start}    # {name}; \"already running\" is good, too")
        }
        KnownLocation::Home => format!("# guest {guest} ({name}) is where it belongs"),
        KnownLocation::At(at) => {
            format!("{}    # {name}", command_to_migrate_guest(at, guest, debt.kind, debt.home.as_str()))
        }
        KnownLocation::Unknown => format!(
            "# guest {guest} ({name}) belongs on {home}; see where it is: pvesh get /cluster/resources --type vm; then from there, in \
             the place of NODE: {}",
            command_to_migrate_guest(&NodeName::from("NODE"), guest, debt.kind, debt.home.as_str())
        ),
    }
}

/// The command that migrates a guest that HA does not manage. It works for running and stopped guests, with or without
/// local disks.
pub fn command_to_migrate_guest(from: &NodeName, guest: GuestId, kind: GuestKind, to: &str) -> String {
    let how = match kind {
        GuestKind::Qemu => "--online 1 --with-local-disks 1",
        GuestKind::Lxc => "--restart 1",
    };
    let path = quote_for_shell(&format!("{}/migrate", guest_api_path(from, kind, guest)));
    format!("pvesh create {path} --target {} {how}", quote_for_shell(to))
}

fn guest_api_path(node: &NodeName, kind: GuestKind, guest: GuestId) -> String {
    let kind = match kind {
        GuestKind::Qemu => "qemu",
        GuestKind::Lxc => "lxc",
    };
    format!("/nodes/{node}/{kind}/{guest}")
}

/// The prefix of an HA service ID for this kind of guest.
fn ha_service_type(kind: GuestKind) -> &'static str {
    match kind {
        GuestKind::Qemu => "vm",
        GuestKind::Lxc => "ct",
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ids::GuestId;
    use crate::owed::Debt;

    fn test_debt() -> Debt {
        let at = "2026-01-01T00:00:00Z".parse().expect("a valid instant");
        Debt { since: at, reason: "case 1".into(), alarm_at: at, seen: true, unsure: false }
    }

    fn guest_debt(
        kind: GuestKind,
        power_before: PowerState,
        is_ha_managed: bool,
        location: GuestLocation,
    ) -> GuestDebt {
        GuestDebt {
            name: "web".into(),
            kind,
            home: "pve2".into(),
            power_to_restore: power_before,
            ha: is_ha_managed,
            uses_host_cpu: false,
            no_failback: false,
            first_home: None,
            at: location,
            missing: None,
        }
    }

    #[test]
    fn everything_owed_has_its_line_in_a_safe_order() {
        let away = || GuestLocation::Away { node: "pve3".into() };
        let owed = Owed {
            maintenance: Some(test_debt()),
            noout: Some(("ceph-2".into(), test_debt())),
            guests: [
                (GuestId(101), guest_debt(GuestKind::Qemu, PowerState::Running, false, away())),
                (GuestId(102), guest_debt(GuestKind::Lxc, PowerState::Running, false, away())),
                (GuestId(103), guest_debt(GuestKind::Qemu, PowerState::Stopped, false, away())),
                (GuestId(104), guest_debt(GuestKind::Qemu, PowerState::Running, true, away())),
                (GuestId(105), guest_debt(GuestKind::Qemu, PowerState::Running, false, GuestLocation::Home)),
            ]
            .into(),
            ..Owed::default()
        };
        let lines = commands_to_undo(&"pve2".into(), &owed);
        assert!(lines[0].starts_with("ceph osd unset-group noout ceph-2 "), "{lines:?}");
        assert_eq!(lines[1], "ha-manager crm-command node-maintenance disable pve2");
        assert!(lines[2].starts_with("# HA brings guest 104 (web) back to pve2 by itself"), "{lines:?}");
        assert!(lines[2].ends_with("ha-manager crm-command migrate vm:104 pve2"), "{lines:?}");
        let migrate = |kind: &str, guest: u32, how: &str| {
            format!("pvesh create /nodes/pve3/{kind}/{guest}/migrate --target pve2 {how}    # web")
        };
        assert_eq!(lines[3], migrate("qemu", 101, "--online 1 --with-local-disks 1"));
        assert_eq!(lines[4], migrate("lxc", 102, "--restart 1"));
        assert_eq!(lines[5], migrate("qemu", 103, "--online 1 --with-local-disks 1"));
        assert_eq!(lines.len(), 6, "what is home has no line: {lines:?}");
    }
    #[test]
    fn untrusted_names_cannot_inject_shell_commands() {
        let mut web = guest_debt(GuestKind::Qemu, PowerState::Running, false, GuestLocation::ShutDown);
        web.name = "web\nreboot #".into();
        web.home = "pve2;reboot'".into();
        let owed = Owed { guests: [(GuestId(101), web)].into(), ..Owed::default() };
        let lines = commands_to_undo(&"pve2".into(), &owed);
        let start = r"pvesh create '/nodes/pve2;reboot'\''/qemu/101/status/start'    # web reboot #";
        assert!(lines.len() == 1 && lines[0].starts_with(start) && !lines[0].contains('\n'), "{lines:?}");
    }
}
