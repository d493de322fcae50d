//! Compares the repositories of a round's nodes. Other channels of Proxmox or Ceph refuse the round, because the nodes
//! would drift apart. Any other difference is ordinary: what it does to package versions is checked separately.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::ids::NodeName;
use pitlane_model::observed::software::NodeSoftware;
use pitlane_model::text::words::format_list;

/// The product that every node needs a channel of.
const PROXMOX_VE: &str = "pve";
const CEPH: &str = "ceph";

/// A node's channels, such as `ceph-squid enterprise`, by product. All releases of Ceph count as one product.
type ChannelsByProduct = BTreeMap<String, BTreeSet<String>>;

/// Returns a refusal for each node that gets a product from other channels than most nodes do.
pub(super) fn channel_refusals(nodes: &[(NodeName, &NodeSoftware)]) -> Vec<(NodeName, String)> {
    let channels: Vec<(&NodeName, ChannelsByProduct)> =
        nodes.iter().map(|(node, software)| (node, channels_by_product(software))).collect();
    let products: BTreeSet<&String> = channels.iter().flat_map(|(_, own)| own.keys()).collect();

    let mut refusals = Vec::new();
    for product in products {
        let compared: Vec<_> = channels
            .iter()
            .map(|(node, own)| (*node, own.get(product)))
            .filter(|(_, own)| own.is_some() || product == PROXMOX_VE)
            .collect();
        let Some((reference, usual)) = find_most_common(&compared) else { continue };
        let describe = |own: Option<&BTreeSet<String>>| own.map_or_else(|| "none".to_owned(), format_list);
        refusals.extend(compared.iter().filter(|(_, own)| *own != usual).map(|(node, own)| {
            let own = describe(*own);
            let usual = describe(usual);
            let text = format!("its package channel is {own}, but that of {reference} is {usual}; make them the same");
            ((*node).clone(), text)
        }));
    }
    refusals
}

/// Returns a warning for each node that has other repositories than most nodes do.
pub(super) fn repository_warnings(nodes: &[(NodeName, &NodeSoftware)]) -> Vec<(NodeName, String)> {
    let compared: Vec<_> = nodes.iter().map(|(node, software)| (node, &software.repositories)).collect();
    let Some((reference, usual)) = find_most_common(&compared) else { return Vec::new() };
    let differing = compared.iter().filter(|(_, own)| *own != usual).map(|(node, own)| {
        let parts = [("has", own.difference(usual)), ("lacks", usual.difference(own))].map(|(verb, lines)| {
            let lines: Vec<&String> = lines.collect();
            (!lines.is_empty()).then(|| format!("{verb} {}", format_list(lines)))
        });
        let parts: Vec<String> = parts.into_iter().flatten().collect();
        ((*node).clone(), format!("its repositories differ from those of {reference}: it {}", parts.join(", and ")))
    });
    differing.collect()
}

/// The value that most nodes have, with the first node that has it.
fn find_most_common<'a, T: Copy + PartialEq>(values: &[(&'a NodeName, T)]) -> Option<(&'a NodeName, T)> {
    values.iter().rev().max_by_key(|(_, value)| values.iter().filter(|(_, other)| other == value).count()).copied()
}

fn channels_by_product(software: &NodeSoftware) -> ChannelsByProduct {
    let mut by_product = ChannelsByProduct::new();
    for channel in &software.channels {
        let product = if channel.starts_with(CEPH) { CEPH } else { channel.split(' ').next().unwrap_or_default() };
        by_product.entry(product.to_owned()).or_default().insert(channel.clone());
    }
    by_product
}

#[cfg(test)]
mod tests {
    use super::*;

    const PVE: &str = "pve enterprise";
    const SQUID: &str = "ceph-squid enterprise";

    fn list_refused_nodes(all: [NodeSoftware; 3]) -> Vec<String> {
        let nodes: Vec<_> = ["pve1", "pve2", "pve3"].map(NodeName::from).into_iter().zip(&all).collect();
        channel_refusals(&nodes).into_iter().map(|(node, _)| node.to_string()).collect()
    }

    fn software_with(channels: &[&str]) -> NodeSoftware {
        NodeSoftware { channels: channels.iter().map(ToString::to_string).collect(), ..NodeSoftware::default() }
    }

    #[test]
    fn only_another_channel_of_proxmox_or_ceph_refuses() {
        let usual = || software_with(&[PVE, SQUID]);
        for (channels, is_refused) in [
            (vec![PVE, SQUID], false),
            (vec![PVE], false),
            (vec![SQUID], true),
            (vec!["pve test", SQUID], true),
            (vec![PVE, SQUID, "pve test"], true),
            (vec![PVE, "ceph-squid no-subscription"], true),
            (vec![PVE, "ceph-reef enterprise"], true),
        ] {
            let refused = list_refused_nodes([software_with(&channels), usual(), usual()]);
            assert_eq!(refused, Vec::from_iter(is_refused.then_some("pve1")), "{channels:?}");
        }
    }
}
