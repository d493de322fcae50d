//! How a plan differs from the one that a person has said yes to.

use std::collections::BTreeMap;

use super::{MoveMethod, Plan};
use crate::ids::{GuestId, NodeName};
use crate::message::{Message, message};
use crate::wait::{GuestWait, Wait};

#[derive(Clone, Debug, PartialEq)]
pub struct PlanChange {
    pub text: Message,
    /// Whether a yes to the earlier plan does not cover this change.
    pub needs_new_yes: bool,
}

/// What a plan does to one guest, the mildest first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Treatment {
    Untouched,
    Moved,
    Restarted,
    DownWhileCopied,
    ShutDown,
}

struct GuestPlan {
    treatment: Treatment,
    text: String,
}

impl Plan {
    /// Leaves out the guests and warnings that have gone, because nobody objects to that.
    pub fn list_changes_since(&self, earlier: &Plan) -> Vec<PlanChange> {
        let mut changes = Vec::new();

        let earlier_guests = earlier.plan_of_each_guest();
        for (guest, now) in self.plan_of_each_guest() {
            let before = earlier_guests.get(&guest);
            if before.is_some_and(|before| before.text == now.text && before.treatment == now.treatment) {
                continue;
            }
            let needs_new_yes = now.treatment > before.map_or(Treatment::Untouched, |before| before.treatment);
            changes.push(PlanChange { text: message!("guest {guest} {}", now.text), needs_new_yes });
        }

        if self.maintenance && !earlier.maintenance {
            changes.push(PlanChange { text: message!("HA maintenance mode is set"), needs_new_yes: true });
        }
        if self.noout.is_some() && self.noout != earlier.noout {
            changes.push(PlanChange { text: message!("Ceph's noout is set"), needs_new_yes: true });
        }

        let earlier_keys: Vec<String> = earlier.warnings_besides_downtime().map(Wait::deduplication_key).collect();
        for warning in self.warnings_besides_downtime() {
            if !earlier_keys.contains(&warning.deduplication_key()) {
                // The lists of backups come and go with a slow storage, and do not change what happens to a guest.
                let needs_new_yes = !matches!(warning, Wait::Backup(_));
                changes.push(PlanChange { text: warning.message(), needs_new_yes });
            }
        }
        changes
    }

    fn warnings_besides_downtime(&self) -> impl Iterator<Item = &Wait> {
        self.warnings.iter().chain(&self.design_limits).filter(|warning| !warning.is_planned_downtime())
    }

    fn plan_of_each_guest(&self) -> BTreeMap<GuestId, GuestPlan> {
        let mut guests = BTreeMap::new();
        for step in &self.moves {
            let treatment = match step.how {
                MoveMethod::Restart => Treatment::Restarted,
                MoveMethod::RestartWithDisks => Treatment::DownWhileCopied,
                MoveMethod::Live | MoveMethod::LiveWithDisks | MoveMethod::ToReplica | MoveMethod::Offline => {
                    Treatment::Moved
                }
            };
            guests.insert(step.guest, GuestPlan { treatment, text: format!("moves to {}, {}", step.to, step.how) });
        }

        for (guest, nodes) in &self.ha {
            let restarts = self.warnings.contains(&GuestWait::ContainerRestarts { guest: *guest }.into());
            let (treatment, how) =
                if restarts { (Treatment::Restarted, ", with a restart") } else { (Treatment::Moved, "") };
            let nodes: Vec<&str> = nodes.iter().map(NodeName::as_str).collect();
            let text = format!("is moved by HA to {}{how}", nodes.join(" or "));
            guests.insert(*guest, GuestPlan { treatment, text });
        }

        for guest in self.stops.keys() {
            guests.insert(*guest, GuestPlan { treatment: Treatment::ShutDown, text: "is shut down".to_owned() });
        }
        for (guest, why) in &self.stays {
            guests.insert(*guest, GuestPlan { treatment: Treatment::Untouched, text: format!("stays: {why}") });
        }
        guests
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    /// A plan for pve3 that moves the VM 101 to pve1, with these fields replaced.
    fn plan_with(fields: Value) -> Plan {
        let mut plan = json!({
            "node": "pve3", "maintenance": false, "noout": null, "moves": [move_of(101, "pve1", "live")], "ha": {},
            "stops": {}, "stays": {}, "warnings": [{"wait": "no-good-backup", "guests": [101, 102], "lack": "missing"}],
        });
        plan.as_object_mut().expect("an object").extend(fields.as_object().cloned().expect("an object"));
        serde_json::from_value(plan).expect("a plan")
    }

    fn move_of(guest: u32, to: &str, how: &str) -> Value {
        json!({"guest": guest, "name": "web", "kind": "qemu", "to": to, "how": how})
    }

    #[test]
    fn only_more_harm_or_a_new_risk_needs_a_new_yes() {
        let late_list = json!([
            {"wait": "backups-unseen", "why": "no answer within 3s"},
            {"wait": "no-good-backup", "guests": [101], "lack": "missing"},
        ]);
        let table = [
            (json!({"moves": [move_of(101, "pve2", "live")]}), "guest 101 moves to pve2, live", false),
            (json!({"moves": [], "ha": {"101": ["pve1", "pve2"]}}), "guest 101 is moved by HA to pve1 or pve2", false),
            (json!({"warnings": late_list}), "backups cannot be checked: no answer within 3s", false),
            (json!({"moves": [move_of(101, "pve1", "restart")]}), "guest 101 moves to pve1, with a restart", true),
            (json!({"moves": [move_of(102, "pve1", "live")]}), "guest 102 moves to pve1, live", true),
            (json!({"moves": [], "stops": {"101": "a device"}}), "guest 101 is shut down", true),
            (json!({"noout": "pve3"}), "Ceph's noout is set", true),
        ];
        for (fields, first_text, needs_new_yes) in table {
            let changes = plan_with(fields).list_changes_since(&plan_with(json!({})));
            assert_eq!(changes[0].text.to_string(), first_text);
            assert_eq!(changes.iter().any(|change| change.needs_new_yes), needs_new_yes, "{first_text}");
        }

        let changes = plan_with(json!({"warnings": [{"wait": "no-canary"}]})).list_changes_since(&plan_with(json!({})));
        assert!(matches!(changes[..], [PlanChange { needs_new_yes: true, .. }]), "{changes:?}");
    }

    #[test]
    fn what_has_gone_is_no_change() {
        let smaller = plan_with(json!({"moves": [], "warnings": []}));
        assert_eq!(smaller.list_changes_since(&plan_with(json!({}))), []);
    }
}
