//! Reads a CSV table of machines, as exported by spreadsheets and inventories: node name, physical location and serial
//! number.

use std::collections::BTreeMap;

use csv::StringRecord;
use pitlane_model::api::job_sheet::MachineDetails;
use pitlane_model::ids::NodeName;

use super::mistakes::{Mistakes, SourcePosition};
use super::table::CsvTable;

/// The accepted headers of the node column, in lower case.
const NODE_HEADERS: [&str; 8] = ["node", "name", "host", "hostname", "server", "machine", "device", "system name"];
const SERIAL_HEADERS: [&str; 7] =
    ["serial", "serial number", "serial no", "serial no.", "serialnumber", "service tag", "s/n"];
/// The location columns, from the largest area to the smallest. Each entry has the column's accepted headers and a
/// prefix for cells that hold only a number, so that `14` becomes `rack 14`.
const LOCATION_COLUMNS: [(&[&str], &str); 8] = [
    (&["place", "location"], ""),
    (&["site", "data center", "datacenter"], ""),
    (&["building"], "building"),
    (&["hall", "room"], "hall"),
    (&["row"], "row"),
    (&["rack", "cabinet"], "rack"),
    (&["unit", "position", "u", "rack unit", "height unit"], "unit"),
    (&["slot", "bay"], "slot"),
];

/// Parses the CSV table of machines. Rows for machines that are not nodes, such as switches, are accepted. Problems are
/// only noted and never stop the service, because other programs write these tables and a node may be in maintenance.
pub(crate) fn parse_machine_table(text: &str, mistakes: &mut Mistakes) -> BTreeMap<NodeName, MachineDetails> {
    let table = CsvTable::from_csv(text, mistakes);
    let (node, serial) = (table.find_column(&NODE_HEADERS), table.find_column(&SERIAL_HEADERS));
    let places: Vec<(usize, &str)> =
        LOCATION_COLUMNS.iter().filter_map(|(names, word)| Some((table.find_column(names)?, *word))).collect();
    let Some(node) = node.filter(|_| serial.is_some() || !places.is_empty()) else {
        let known = "node, place, serial; or node, hall, rack, unit, serial";
        mistakes.add_note(
            SourcePosition::START,
            format!("it is not read: the first line must name the columns; write {known}"),
        );
        return BTreeMap::new();
    };
    let mut all = BTreeMap::new();
    for (line, row) in table.rows {
        // Some inventories hold the fully qualified domain name.
        let name = row.get(node).unwrap_or_default().split('.').next().unwrap_or_default().to_owned();
        if name.is_empty() {
            continue;
        }
        let serial = serial.and_then(|at| row.get(at)).filter(|serial| !serial.is_empty());
        let machine = MachineDetails { place: format_location(&row, &places), serial: serial.map(str::to_owned) };
        if let Some(other) = all.insert(NodeName::from(name.as_str()), machine.clone())
            && other != machine
        {
            mistakes.add_note(
                line,
                format!("{name} stands in the table twice, with two places or serials; the last one counts"),
            );
        }
    }
    all
}

/// Joins the location columns of a row, as in `hall B, rack 14, unit 22`.
fn format_location(row: &StringRecord, column_indexes_and_labels: &[(usize, &str)]) -> String {
    let parts = column_indexes_and_labels.iter().filter_map(|(at, word)| {
        let text = row.get(*at).filter(|text| !text.is_empty())?;
        let bare = !word.is_empty() && text.len() <= 4 && !text.contains(' ');
        Some(if bare { format!("{word} {text}") } else { text.to_owned() })
    });
    parts.collect::<Vec<_>>().join(", ")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse_machines_with_notes(text: &str) -> (BTreeMap<NodeName, MachineDetails>, Vec<String>) {
        let mut mistakes = Mistakes::for_file("machines.csv");
        let all = parse_machine_table(text, &mut mistakes);
        (all, mistakes.notes().iter().map(ToString::to_string).collect())
    }

    #[test]
    fn a_table_reads_the_same_however_a_spreadsheet_saves_it() {
        let expected = MachineDetails { place: "hall B, rack 14, unit 22".into(), serial: Some("5N81-4D2W".into()) };
        for text in [
            "node,place,serial\npve2,\"hall B, rack 14, unit 22\",5N81-4D2W\n",
            "sep=;\r\nName;Hall;Rack;Position;Serial number\r\npve2.example.org;B;14;22;5N81-4D2W\r\n",
            "Serial\tNode\tRoom\tRack\tUnit\tOwner\n5N81-4D2W\tpve2\tB\t14\t22\n\n",
        ] {
            let (all, mistakes) = parse_machines_with_notes(text);
            assert_eq!((all.get(&NodeName::from("pve2")), mistakes), (Some(&expected), vec![]), "{text}");
        }
    }

    #[test]
    fn a_missing_header_or_conflicting_rows_are_noted_with_their_position() {
        assert!(
            parse_machines_with_notes("pve1,rack 1\n").1[0]
                .starts_with("machines.csv:1:1: it is not read: the first line must name")
        );
        let (_, mistakes) = parse_machines_with_notes("node,serial\npve1,A\nsw1,\npve1,B\n");
        assert!(mistakes[0].starts_with("machines.csv:4:1: pve1 stands in the table twice"), "{mistakes:?}");
    }
}
