//! Reads a table of machines, as exported by spreadsheets and inventories: node name, physical location and serial
//! number.

#[cfg(test)]
mod tests;

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::ids::NodeName;
use pitlane_model::machines::MachineDetails;
use pitlane_model::serial_number::is_placeholder_serial;
use pitlane_model::text::sanitize::sanitize_name;
use pitlane_model::text::words::format_count;

use crate::mistakes::Mistakes;
use crate::table::{
    Column, GroupedNotes, Row, Table, TableLayout, TableSummary, ensure_intact, quote_cell, without_zero_decimals,
};

const LAYOUT: TableLayout = TableLayout {
    columns: &[
        Column::repeatable(
            "node",
            "node, name, host, host name, server, machine, device, system name, node name, server name, device name, \
             machine name, fqdn",
        ),
        Column::repeatable(
            "serial",
            "serial, serial number, serial no, service tag, sn, serial nr, serial num, system serial, chassis serial, \
             seriennummer",
        ),
        Column::single("site", "site, data center, data centre, site name, dc, rechenzentrum"),
        Column::single("building", "building, gebäude"),
        Column::single("place", "place, location, location name, standort"),
        Column::single("hall", "hall, room, raum, halle"),
        Column::single("row", "row, reihe"),
        Column::single("rack", "rack, cabinet, rack name, rack no, rack number, schrank"),
        Column::single(
            "unit",
            "unit, position, u, rack unit, height unit, position u, u position, rack position, ru, he, höheneinheit",
        ),
        Column::single("slot", "slot, bay, device bay"),
    ],
    is_usable: |columns| {
        columns.has("node") && (columns.has("serial") || PLACE_KEYS.iter().any(|key| columns.has(key)))
    },
    example: "node, place, serial; or node, hall, rack, unit, serial",
};

/// The columns that make up the place, from the largest area to the smallest.
const PLACE_KEYS: [&str; 8] = ["site", "building", "place", "hall", "row", "rack", "unit", "slot"];

/// Parses the table. The names in the result and in `members` are in lower case. Rows for machines that are not nodes,
/// such as switches, are accepted.
///
/// # Errors
/// The table is damaged, or has no machines.
pub fn parse_machine_table(
    bytes: &[u8],
    members: &BTreeSet<String>,
    mistakes: &mut Mistakes,
) -> Result<(BTreeMap<NodeName, MachineDetails>, TableSummary), String> {
    let mut notes = GroupedNotes::default();
    let mut table = Table::parse(bytes, &LAYOUT, &mut notes)?;
    choose_node_column(&mut table, members);
    let mut machines = BTreeMap::<NodeName, MachineDetails>::new();
    let mut unnamed = 0;
    let mut serial_owners = BTreeMap::new();
    for row in &table.rows {
        let Some(name) =
            table.cell(row, "node").map(short_host_name).filter(|name| name.contains(char::is_alphanumeric))
        else {
            unnamed += 1;
            continue;
        };
        let machine = MachineDetails {
            place: format_place(&table, row, &mut notes),
            serial: read_serial(&table, row, &mut notes),
        };
        if let Some(serial) = &machine.serial
            && let Some(other) = serial_owners.insert(serial.clone(), name.clone()).filter(|other| *other != name)
        {
            let text = format!("{name} and {other} have the same serial number, which cannot tell them apart");
            notes.add(("serial", "shared"), row.line, text);
        }
        if merge_machine(machines.entry(name.as_str().into()).or_default(), machine) {
            let text = format!("{name} is in the table twice, with two places or serials; the last one counts");
            notes.add(("node", "contradiction"), row.line, text);
        }
    }
    notes.report(mistakes);
    let contents = format!(
        "{}, {} with a serial number, {} with a place",
        format_count(machines.len(), "machine"),
        machines.values().filter(|machine| machine.serial.is_some()).count(),
        machines.values().filter(|machine| !machine.place.is_empty()).count()
    );
    let summary = table.summarize(machines.len(), contents, unnamed)?;
    Ok((machines, summary))
}

/// Of several columns that could name the node, such as `Name` and `Hostname`, keeps the one that names the most
/// members, or else the one with the most host names.
fn choose_node_column(table: &mut Table, members: &BTreeSet<String>) {
    let is_host_name = |name: &&String| {
        name.starts_with(|c: char| c.is_ascii_alphabetic())
            && name.chars().all(|c| c.is_ascii_alphanumeric() || c == '-')
    };
    let score = |at: &usize| {
        let cells = table.rows.iter().filter_map(|row| row.cells.get(*at));
        let names: BTreeSet<String> = cells.map(|cell| short_host_name(cell)).collect();
        Reverse((names.intersection(members).count(), names.iter().filter(is_host_name).count()))
    };
    if let Some(best) = table.columns.indexes("node").iter().copied().min_by_key(score) {
        table.columns.keep_only("node", best);
    }
}

/// Some inventories hold the fully qualified domain name.
fn short_host_name(cell: &str) -> String {
    sanitize_name(cell.split('.').next().unwrap_or_default()).to_ascii_lowercase()
}

/// Adds what a further row says about a machine. Returns whether it contradicts an earlier row.
fn merge_machine(known: &mut MachineDetails, row: MachineDetails) -> bool {
    let is_contradiction = (!known.place.is_empty() && !row.place.is_empty() && known.place != row.place)
        || (known.serial.is_some() && row.serial.is_some() && known.serial != row.serial);
    known.serial = row.serial.or(known.serial.take());
    if !row.place.is_empty() {
        known.place = row.place;
    }
    is_contradiction
}

fn read_serial(table: &Table, row: &Row, notes: &mut GroupedNotes) -> Option<String> {
    let is_set = |serial: &&str| !is_placeholder_serial(serial);
    let serial = ensure_intact(table.cells(row, "serial").find(is_set)?);
    let serial = serial.map_err(|why| notes.add(("serial", "lost"), row.line, format!("serial: {why}"))).ok()?;
    let first_word = serial.split_once(' ').map(|(word, _)| word).unwrap_or_default();
    if PLACE_KEYS.iter().any(|key| key.eq_ignore_ascii_case(first_word)) {
        let text = format!("serial: {} is a place; put a cell with a comma in quotes", quote_cell(serial));
        notes.add(("serial", "place"), row.line, text);
        return None;
    }
    Some(sanitize_name(without_zero_decimals(serial)))
}

/// Joins the location columns of a row, as in `hall B, rack 14, unit 22`. A cell that holds only a short code gets the
/// name of its column.
fn format_place(table: &Table, row: &Row, notes: &mut GroupedNotes) -> String {
    let parts = PLACE_KEYS.iter().filter_map(|key| {
        let text = ensure_intact(table.cell(row, key)?).map(without_zero_decimals);
        let text = text.map_err(|why| notes.add((*key, "lost"), row.line, format!("{key}: {why}"))).ok()?;
        let length = text.chars().filter(|c| c.is_alphanumeric()).count();
        let is_bare = !matches!(*key, "site" | "place") && length <= 4 && !text.contains(' ');
        Some(if is_bare { format!("{key} {text}") } else { text.to_owned() })
    });
    sanitize_name(&parts.collect::<Vec<_>>().join(", "))
}
