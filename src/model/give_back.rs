//! The plain shell that gives back what is owed, for the day when pitlane itself is dead. Run on any member, as root.

use super::ids::{GuestId, NodeName};
use super::observed::{GuestKind, Power};
use super::owed::{GuestDebt, Owed, Whereabouts};
use super::plain::plain;
use super::plain::shell_word as word;
use super::time::to_the_second;

/// In the order in which it is safe: noout first (only once the OSDs are up), then HA, then the guests.
///
/// `pvesh` works from any member and leaves the rest of a pasted block alone. `ssh` between members does neither: since Proxmox 9
/// they do not know each other's host keys under their names.
pub fn shell(node: &NodeName, owed: &Owed) -> Vec<String> {
    let mut lines = Vec::new();
    let name = word(node.as_str());
    if let Some((host, _)) = &owed.noout {
        let host = word(host.as_str());
        lines.push(format!(
            "ceph osd unset-group noout {host}    # only when the OSDs of {host} are up: ceph osd tree"
        ));
    }
    if owed.maintenance.is_some() {
        lines.push(format!("ha-manager crm-command node-maintenance disable {name}"));
    }
    let (by_ha, others): (Vec<_>, Vec<_>) =
        owed.away().partition(|(_, debt)| debt.ha && !matches!(debt.at, Whereabouts::ShutDown));
    for (guest, debt) in by_ha {
        let home = word(debt.first_home.as_ref().unwrap_or(&debt.home).as_str());
        let bring = format!("ha-manager crm-command migrate {}:{guest} {home}", service(debt.kind));
        let name = plain(&debt.name);
        // Only comments: until HA uses the node again, it drops every command that names it, without a word.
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
    lines.extend(others.into_iter().map(|(guest, debt)| bring(guest, debt)));
    for target in owed.locate.keys() {
        lines.push(format!("# put out the locate LED of {name} ({target}) at its BMC"));
    }
    if let Some(silence) = owed.silence.as_ref().filter(|silence| !silence.left) {
        let until = to_the_second(silence.until);
        lines.push(match &silence.id {
            Some(id) => {
                let id = word(&id.to_string());
                format!("amtool silence expire {id}    # alarms of {name}; it ends by itself at {until}")
            }
            None => format!("# a silence for {name} in Alertmanager ends by itself at {until}"),
        });
    }
    if let Some(order) = &owed.work_order {
        let ticket = order.ticket.as_ref().map_or("the work order".to_owned(), |t| format!("work order {t}"));
        lines.push(format!("# close {} in its ticket system", plain(&ticket)));
    }
    lines
}

enum Place<'a> {
    Home,
    At(&'a NodeName),
    Unknown,
}

fn place(debt: &GuestDebt) -> Place<'_> {
    match &debt.at {
        Whereabouts::Aboard | Whereabouts::ShutDown | Whereabouts::Home => Place::Home,
        Whereabouts::Away { node } | Whereabouts::Stays { node: Some(node), .. } => Place::At(node),
        Whereabouts::Leaving { .. } | Whereabouts::Returning { .. } | Whereabouts::Stays { .. } => {
            Place::Unknown
        }
    }
}

/// One guest that HA does not manage, or that we shut down.
pub fn bring(guest: GuestId, debt: &GuestDebt) -> String {
    let (name, home) = (plain(&debt.name), word(debt.home.as_str()));
    match place(debt) {
        Place::Home if debt.was == Power::Running => {
            let start = word(&format!("{}/status/start", path(&debt.home, debt.kind, guest)));
            format!("pvesh create {start}    # {name}; \"already running\" is good, too")
        }
        Place::Home => format!("# guest {guest} ({name}) is where it belongs"),
        Place::At(at) => format!("{}    # {name}", migrate(at, guest, debt.kind, debt.home.as_str())),
        Place::Unknown => format!(
            "# guest {guest} ({name}) belongs on {home}; see where it is: pvesh get /cluster/resources --type vm; then from there, in \
             the place of NODE: {}",
            migrate(&NodeName::from("NODE"), guest, debt.kind, debt.home.as_str())
        ),
    }
}

/// Moves a guest that HA does not manage. The parameters are right whether it runs or not, and whether it has local disks or not.
pub fn migrate(from: &NodeName, guest: GuestId, kind: GuestKind, to: &str) -> String {
    let how = match kind {
        GuestKind::Qemu => "--online 1 --with-local-disks 1",
        GuestKind::Lxc => "--restart 1",
    };
    let path = word(&format!("{}/migrate", path(from, kind, guest)));
    format!("pvesh create {path} --target {} {how}", word(to))
}

fn path(node: &NodeName, kind: GuestKind, guest: GuestId) -> String {
    let kind = match kind {
        GuestKind::Qemu => "qemu",
        GuestKind::Lxc => "lxc",
    };
    format!("/nodes/{node}/{kind}/{guest}")
}

/// As HA calls the kind.
fn service(kind: GuestKind) -> &'static str {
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

    fn debt() -> Debt {
        let at = "2026-01-01T00:00:00Z".parse().expect("a valid instant");
        Debt { since: at, reason: "case 1".into(), alarm_at: at, seen: true, unsure: false }
    }

    fn guest(kind: GuestKind, was: Power, ha: bool, at: Whereabouts) -> GuestDebt {
        GuestDebt {
            name: "web".into(),
            kind,
            home: "pve2".into(),
            was,
            ha,
            native: false,
            no_failback: false,
            first_home: None,
            at,
            missing: None,
        }
    }

    #[test]
    fn everything_owed_has_its_line_in_a_safe_order() {
        let away = || Whereabouts::Away { node: "pve3".into() };
        let owed = Owed {
            maintenance: Some(debt()),
            noout: Some(("ceph-2".into(), debt())),
            guests: [
                (GuestId(101), guest(GuestKind::Qemu, Power::Running, false, away())),
                (GuestId(102), guest(GuestKind::Lxc, Power::Running, false, away())),
                (GuestId(103), guest(GuestKind::Qemu, Power::Stopped, false, away())),
                (GuestId(104), guest(GuestKind::Qemu, Power::Running, true, away())),
                (GuestId(105), guest(GuestKind::Qemu, Power::Running, false, Whereabouts::Home)),
            ]
            .into(),
            ..Owed::default()
        };
        let lines = shell(&"pve2".into(), &owed);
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
    fn a_name_from_outside_stays_in_its_comment_and_its_word() {
        let mut web = guest(GuestKind::Qemu, Power::Running, false, Whereabouts::ShutDown);
        (web.name, web.home) = ("web\nreboot #".into(), "pve2;reboot'".into());
        let owed = Owed { guests: [(GuestId(101), web)].into(), ..Owed::default() };
        let lines = shell(&"pve2".into(), &owed);
        let start = r"pvesh create '/nodes/pve2;reboot'\''/qemu/101/status/start'    # web reboot #";
        assert!(lines.len() == 1 && lines[0].starts_with(start) && !lines[0].contains('\n'), "{lines:?}");
    }
}
