//! Determines where pitlane itself runs: from `--runs-on`, from the existing configuration, from this host
//! if it is a node, or by asking at the terminal.

use crate::discover::DiscoveredCluster;
use std::collections::BTreeMap;
use std::io::IsTerminal as _;
use std::net::{IpAddr, UdpSocket};
use std::path::Path;

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::rules::DeclaredLocation;
use pitlane_model::text::words::format_list;

use super::terminal::{Questions as _, TerminalQuestions};
use super::{GlobalArgs, InitArgs, usage_error};
use crate::exit::CliError;
use crate::question::{read_stdin_line, show_prompt};

/// On a node, this links to `nodes/NAME`.
const OWN_NODE_LINK: &str = "/etc/pve/local";

pub(crate) async fn determine_own_location(
    global: &GlobalArgs,
    args: &InitArgs,
    cluster: &DiscoveredCluster,
) -> Result<DeclaredLocation, CliError> {
    let addresses = &cluster.nodes;
    let members = &Vec::from_iter(addresses.keys());
    if let Some(text) = &args.runs_on {
        return parse_own_location(text, members).map_err(|why| usage_error(format!("--runs-on: {why}")));
    }
    if global.config.exists() {
        return Ok(configured_location(global).unwrap_or_default());
    }
    if let Some(node) = detect_own_node(Path::new(OWN_NODE_LINK), addresses) {
        return Ok(DeclaredLocation::Node(node));
    }
    if args.yes || !std::io::stdin().is_terminal() {
        return Ok(DeclaredLocation::Unset);
    }
    Ok(ask_for_own_location(cluster, &DeclaredLocation::Unset).await)
}

/// Enter keeps the `earlier` answer.
pub(super) async fn ask_for_own_location(cluster: &DiscoveredCluster, earlier: &DeclaredLocation) -> DeclaredLocation {
    let kept = match earlier {
        DeclaredLocation::Unset => String::new(),
        DeclaredLocation::Outside => "; Enter keeps y".to_owned(),
        DeclaredLocation::Guest(id) => format!("; Enter keeps {id}"),
        DeclaredLocation::Node(node) => format!("; Enter keeps {node}"),
    };
    let prompt = format!("Does this host run outside the cluster? [y, or its guest ID or node name{kept}]");

    let members = &Vec::from_iter(cluster.nodes.keys());
    show_prompt("", &prompt);
    loop {
        match parse_own_location(&read_stdin_line().await.unwrap_or_default(), members) {
            Ok(DeclaredLocation::Unset) if kept.is_empty() => {
                TerminalQuestions
                    .print_line("That stays open. Until it is answered, no drain begins by itself.".into());
                return DeclaredLocation::Unset;
            }
            Ok(DeclaredLocation::Unset) => return earlier.clone(),
            Ok(DeclaredLocation::Guest(id)) if !cluster.guest_ids.contains(&id) => {
                show_prompt(format!("This cluster has no guest {id}."), &prompt);
            }
            Ok(declared) => return declared,
            Err(why) => show_prompt(format!("Please {why}."), &prompt),
        }
    }
}

/// A node of another cluster may have the same name, so the member's address must be one of this host's too.
fn detect_own_node(link: &Path, addresses: &BTreeMap<NodeName, Option<String>>) -> Option<NodeName> {
    let node = NodeName::from(std::fs::read_link(link).ok()?.file_name()?.to_str()?);
    let address: IpAddr = addresses.get(&node)?.as_ref()?.parse().ok()?;
    UdpSocket::bind((address, 0)).is_ok().then_some(node)
}

fn configured_location(global: &GlobalArgs) -> Option<DeclaredLocation> {
    let service = pitlane_config::load_service_config(&global.config).ok()?;
    Some(service.find_cluster(global.cluster.as_deref()).ok()?.rules.own.declared.clone())
}

fn parse_own_location(text: &str, members: &[&NodeName]) -> Result<DeclaredLocation, String> {
    let text = text.trim();
    if let Some(&member) = members.iter().find(|member| member.as_str() == text) {
        return Ok(DeclaredLocation::Node(member.clone()));
    }
    match (text.to_ascii_lowercase().as_str(), text.parse()) {
        ("", _) => Ok(DeclaredLocation::Unset),
        ("outside" | "y" | "yes", _) => Ok(DeclaredLocation::Outside),
        (_, Ok(id @ 100..=999_999_999)) => Ok(DeclaredLocation::Guest(GuestId(id))),
        _ => Err(format!("write outside, a guest's ID such as 105, or a node's name ({})", format_list(members))),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_node_is_recognised_by_its_name_and_its_address() {
        let dir = tempfile::tempdir().expect("a directory");
        let link = dir.path().join("local");
        let detect = |node: &str, address: &str| detect_own_node(&link, &[(node.into(), Some(address.into()))].into());
        assert_eq!(detect("pve3", "127.0.0.1"), None);

        std::os::unix::fs::symlink("nodes/pve3", &link).expect("a link");
        assert_eq!(detect("pve3", "127.0.0.1"), Some("pve3".into()));
        assert_eq!((detect("pve1", "127.0.0.1"), detect("pve3", "203.0.113.13")), (None, None));
    }

    #[test]
    fn the_answer_is_outside_a_guest_or_a_member() {
        let pve1 = NodeName::from("pve1");
        for (text, expected) in [
            ("Y\r", Some(DeclaredLocation::Outside)),
            ("105", Some(DeclaredLocation::Guest(GuestId(105)))),
            ("pve1", Some(DeclaredLocation::Node(pve1.clone()))),
            ("", Some(DeclaredLocation::Unset)),
            ("n", None),
            ("99", None),
            ("pve9", None),
        ] {
            assert_eq!(parse_own_location(text, &[&pve1]).ok(), expected, "{text}");
        }
    }
}
