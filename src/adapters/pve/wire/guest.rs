//! The responses about one guest: its row in a node's list, its current status and its configuration.

use serde::Deserialize;

use super::{PerlBool, PerlInt, PerlMap, PerlStat, PerlString};

/// A row of `/nodes/N/qemu` or `/nodes/N/lxc`, or the response of `/nodes/N/{qemu,lxc}/ID/status/current`. It does not
/// lag, because the node itself answers.
#[derive(Debug, Clone, Deserialize)]
pub struct GuestRow {
    pub vmid: PerlInt,
    /// The guest's state: `running` or `stopped`. A paused guest is listed as running.
    pub status: PerlString,
    /// QEMU's own status, such as `running`, `paused`, `postmigrate`, `inmigrate` or `prelaunch`.
    pub qmpstatus: Option<PerlString>,
    pub lock: Option<PerlString>,
    pub template: Option<PerlBool>,
    /// The seconds since the guest started.
    #[serde(default)]
    pub uptime: PerlStat,
    #[serde(rename = "running-machine")]
    pub running_machine: Option<PerlString>,
    #[serde(default)]
    pub netin: PerlStat,
    #[serde(default)]
    pub netout: PerlStat,
    #[serde(default)]
    pub diskwrite: PerlStat,
    /// The answer of QEMU's `query-balloon`, which is missing with `balloon: 0`.
    pub ballooninfo: Option<PerlMap<PerlStat>>,
}

/// The response of `/nodes/N/{qemu,lxc}/ID/config`, with every key as Proxmox writes it.
#[derive(Debug, Clone, Deserialize)]
#[serde(transparent)]
pub struct RawGuestConfig(pub PerlMap<RawConfigValue>);

/// A configuration value. Most are scalars, but a container may have a list of raw LXC lines.
#[derive(Debug, Clone, Deserialize)]
#[serde(untagged)]
pub enum RawConfigValue {
    One(PerlString),
    Other(serde_json::Value),
}

impl RawGuestConfig {
    /// The value of a scalar key.
    pub fn get(&self, key: &str) -> Option<&str> {
        match self.0.get(key)? {
            RawConfigValue::One(text) => Some(text),
            RawConfigValue::Other(_) => None,
        }
    }

    /// Every key with its value, with a container's raw LXC lines in place of the key `lxc`. A value that is no scalar
    /// is empty.
    pub(crate) fn all_settings(&self) -> Vec<(&str, &str)> {
        let mut settings = Vec::new();
        for (key, value) in self.0.iter() {
            match value {
                RawConfigValue::Other(serde_json::Value::Array(lines)) if key == "lxc" => {
                    for line in lines {
                        settings.push((line[0].as_str().unwrap_or("lxc"), line[1].as_str().unwrap_or_default()));
                    }
                }
                _ => settings.push((key.as_str(), self.get(key).unwrap_or_default())),
            }
        }
        settings
    }

    pub fn is_option_enabled(&self, key: &str) -> bool {
        self.get(key).is_some_and(|value| value == "1")
    }

    /// Returns the numbered keys with one prefix, such as `hostpci0` and `hostpci1`, with their values.
    pub(crate) fn numbered_keys_and_values<'a>(
        &'a self,
        key_prefix: &'a str,
    ) -> impl Iterator<Item = (&'a str, &'a str)> {
        self.0.keys().filter_map(move |key| {
            let number = key.strip_prefix(key_prefix)?;
            let is_number = !number.is_empty() && number.bytes().all(|b| b.is_ascii_digit());
            is_number.then_some(key.as_str()).zip(self.get(key))
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbered_keys_are_found_and_others_of_the_same_beginning_are_not() {
        let json = r#"{"scsi0":"a","scsihw":"b","scsi10":"c","onboot":1,"lxc":[["k","v"]]}"#;
        let config: RawGuestConfig = serde_json::from_str(json).expect("valid");
        assert_eq!(config.numbered_keys_and_values("scsi").collect::<Vec<_>>(), [("scsi0", "a"), ("scsi10", "c")]);
        assert!(config.is_option_enabled("onboot") && !config.is_option_enabled("template"));
        assert_eq!(config.get("lxc"), None);
        assert_eq!(config.all_settings()[..2], [("k", "v"), ("onboot", "1")]);
    }
}
