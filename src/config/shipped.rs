//! The policies and calendars that are built into the program, and their tests, each as a file name and its text.

pub use super::notice_template::SHIPPED_NOTICE_TEMPLATES;
pub use super::ticket_template::SHIPPED_TICKET_TEMPLATES;

macro_rules! files {
    ($ending:literal: $($name:literal),+ $(,)?) => {
        [$((concat!("policies/", $name, $ending), include_str!(concat!("../../policies/", $name, $ending)))),+]
    };
}

/// The policies that apply if no directory is configured, in matching order.
pub const POLICIES: [(&str, &str); 12] = files!(
    ".yaml": "bmc", "disk", "ecc-correctable", "ecc", "fan", "manual", "nic", "node-down", "psu", "room",
    "storage-controller", "temperature"
);

pub const POLICY_TESTS: [(&str, &str); 12] = files!(
    ".test.yaml": "bmc", "disk", "ecc-correctable", "ecc", "fan", "manual", "nic", "node-down", "psu", "room",
    "storage-controller", "temperature"
);

pub const CALENDARS: [(&str, &str); 2] = files!(".calendar.yaml": "nights", "staffed-hours");

pub const CALENDAR_TESTS: [(&str, &str); 2] = files!(".calendar.test.yaml": "nights", "staffed-hours");

pub fn shipped_policy_text(policy_name: &str) -> Option<&'static str> {
    let file = format!("policies/{policy_name}.yaml");
    POLICIES.iter().find(|(path, _)| *path == file).map(|(_, text)| *text)
}
