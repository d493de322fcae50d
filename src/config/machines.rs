//! A table of machines, as spreadsheets and inventories save it: which node, where it stands, which serial number it has.

use std::collections::BTreeMap;

use csv::StringRecord;
use pitlane_model::ids::NodeName;
use pitlane_model::jobs::Machine;

use super::mistakes::{Mistakes, Place};
use super::table::Table;

/// What people call these columns, in small letters.
const NODE: [&str; 8] = ["node", "name", "host", "hostname", "server", "machine", "device", "system name"];
const SERIAL: [&str; 7] =
    ["serial", "serial number", "serial no", "serial no.", "serialnumber", "service tag", "s/n"];
/// The parts of a place, from the largest to the smallest, each with the word that a bare number gets.
const PLACE: [(&[&str], &str); 8] = [
    (&["place", "location"], ""),
    (&["site", "data center", "datacenter"], ""),
    (&["building"], "building"),
    (&["hall", "room"], "hall"),
    (&["row"], "row"),
    (&["rack", "cabinet"], "rack"),
    (&["unit", "position", "u", "rack unit", "height unit"], "unit"),
    (&["slot", "bay"], "slot"),
];

/// Rows of machines that are no nodes are normal: inventories know switches, too. Nothing in it is a mistake that stops the service:
/// other programs write such tables, and a node may be held.
pub fn read(text: &str, mistakes: &mut Mistakes) -> BTreeMap<NodeName, Machine> {
    let table = Table::of_csv(text, mistakes);
    let (node, serial) = (table.column(&NODE), table.column(&SERIAL));
    let places: Vec<(usize, &str)> =
        PLACE.iter().filter_map(|(names, word)| Some((table.column(names)?, *word))).collect();
    let Some(node) = node.filter(|_| serial.is_some() || !places.is_empty()) else {
        let known = "node, place, serial; or node, hall, rack, unit, serial";
        mistakes.note(
            Place::START,
            format!("it is not read: the first line must name the columns; write {known}"),
        );
        return BTreeMap::new();
    };
    let mut all = BTreeMap::new();
    for (line, row) in table.rows {
        // Some write the whole name that DNS knows.
        let name = row.get(node).unwrap_or_default().split('.').next().unwrap_or_default().to_owned();
        if name.is_empty() {
            continue;
        }
        let serial = serial.and_then(|at| row.get(at)).filter(|serial| !serial.is_empty());
        let machine = Machine { place: place(&row, &places), serial: serial.map(str::to_owned) };
        if let Some(other) = all.insert(NodeName::from(name.as_str()), machine.clone())
            && other != machine
        {
            mistakes.note(
                line,
                format!("{name} stands in the table twice, with two places or serials; the last one counts"),
            );
        }
    }
    all
}

/// `hall B, rack 14, unit 22`.
fn place(row: &StringRecord, columns: &[(usize, &str)]) -> String {
    let parts = columns.iter().filter_map(|(at, word)| {
        let text = row.get(*at).filter(|text| !text.is_empty())?;
        let bare = !word.is_empty() && text.len() <= 4 && !text.contains(' ');
        Some(if bare { format!("{word} {text}") } else { text.to_owned() })
    });
    parts.collect::<Vec<_>>().join(", ")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn of(text: &str) -> (BTreeMap<NodeName, Machine>, Vec<String>) {
        let mut mistakes = Mistakes::of("machines.csv");
        let all = read(text, &mut mistakes);
        (all, mistakes.notes().iter().map(ToString::to_string).collect())
    }

    #[test]
    fn a_table_reads_the_same_however_a_spreadsheet_saves_it() {
        let expected = Machine { place: "hall B, rack 14, unit 22".into(), serial: Some("5N81-4D2W".into()) };
        for text in [
            "node,place,serial\npve2,\"hall B, rack 14, unit 22\",5N81-4D2W\n",
            "sep=;\r\nName;Hall;Rack;Position;Serial number\r\npve2.example.org;B;14;22;5N81-4D2W\r\n",
            "Serial\tNode\tRoom\tRack\tUnit\tOwner\n5N81-4D2W\tpve2\tB\t14\t22\n\n",
        ] {
            let (all, mistakes) = of(text);
            assert_eq!((all.get(&NodeName::from("pve2")), mistakes), (Some(&expected), vec![]), "{text}");
        }
    }

    #[test]
    fn a_table_that_says_nothing_or_two_things_is_told_with_its_place() {
        assert!(
            of("pve1,rack 1\n").1[0]
                .starts_with("machines.csv:1:1: it is not read: the first line must name")
        );
        let (_, mistakes) = of("node,serial\npve1,A\nsw1,\npve1,B\n");
        assert!(mistakes[0].starts_with("machines.csv:4:1: pve1 stands in the table twice"), "{mistakes:?}");
    }
}
