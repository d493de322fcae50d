use std::path::Path;

use super::*;
use crate::tests::load_config_with_files;

/// Returns the place and serial number of pve2, and everything that is said about the table.
fn read_pve2(bytes: &[u8]) -> (String, String) {
    let mut mistakes = Mistakes::for_file("machines.csv");
    match parse_machine_table(bytes, &BTreeSet::new(), &mut mistakes) {
        Ok((machines, summary)) => {
            let pve2 = machines.get("pve2").cloned().unwrap_or_default();
            let notes: String = mistakes.notes().iter().map(|note| format!("\n{note}")).collect();
            (format!("{}|{}", pve2.place, pve2.serial.unwrap_or_default()), format!("{summary}{notes}"))
        }
        Err(why) => (String::new(), why),
    }
}

#[test]
fn a_table_reads_the_same_however_a_spreadsheet_saves_it() {
    for text in [
        "node,place,serial\npve2,\"hall B, rack 14, unit 22\",5N81-4D2W\n",
        "sep=;\r\nName;Hall;Rack;Position;Serial number\r\npve2.example.org;B;14;22;5N81-4D2W\r\n",
        "Serial\tNode\tRoom\tRack\tUnit\tOwner\n5N81-4D2W\tpve2\tB\t14\t22\n\n",
        "node,hall,rack,unit,serial\npve2,,,,5N81-4D2W\nPVE2,B,14,22,Default string\n",
    ] {
        let (pve2, said) = read_pve2(text.as_bytes());
        assert_eq!((pve2.as_str(), said.lines().count()), ("hall B, rack 14, unit 22|5N81-4D2W", 1), "{text}: {said}");
    }
}

#[test]
fn exports_of_inventories_are_read_or_their_fault_is_named() {
    let dir = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../tests/data/tables/machines");
    for (file, expected, expected_words) in [
        ("upper.csv", "hall B, rack 14, unit 22|5N81-4D2W", "2 machines, 2 with a serial number, 2 with a place"),
        ("serial-hash.csv", "rack 14, unit 22|5N81-4D2W", "all columns are read"),
        ("name-and-host.csv", "rack 14, unit 22|5N81-4D2W", "columns not read: Name"),
        ("netbox.csv", "FRA1, Hall B, rack R14, unit 22|5N81-4D2W", "not read: Status, Tenant, Role, Type, ID, Asset"),
        ("excel.csv", "rack 14, unit 22|", "machines.csv:2:1: serial: \"2.10235E+11\" was rounded"),
        ("quote.csv", "", "line 2: a quote is not closed"),
        ("unquoted.csv", "", "none of its rows can be read"),
    ] {
        let (pve2, said) = read_pve2(&std::fs::read(dir.join(file)).expect(file));
        assert!(pve2 == expected && said.contains(expected_words), "{file}: {pve2}: {said}");
    }
}

#[test]
fn a_missing_header_or_conflicting_rows_are_reported_with_their_position() {
    for (text, expected) in [
        ("pve1,rack 1\n", "its first line must name the columns"),
        ("node,serial\npve1,A\nsw1,\npve1,B\n", "machines.csv:4:1: pve1 is in the table twice"),
        ("node,serial\npve1,#REF!\n", "machines.csv:2:1: serial: \"#REF!\" is an error of a spreadsheet"),
        ("node,unit\npve1,2.0E+01\n", "machines.csv:2:1: unit: \"2.0E+01\" was rounded"),
        ("node,serial\npve1,A\npve2,A\n", "machines.csv:3:1: pve2 and pve1 have the same serial number"),
        ("node,place,serial\npve2,hall B, rack 14,\n", "machines.csv:2:1: serial: \"rack 14\" is a place"),
    ] {
        let (_, said) = read_pve2(text.as_bytes());
        assert!(said.contains(expected), "{text}: {said}");
    }
}

#[test]
fn members_find_their_rows_in_any_letter_case_and_gaps_are_named() {
    let yaml = "proxmox:
  token_file: token
  endpoints: [{node: Pve1, url: 'https://192.0.2.1'}, {node: pve2, url: 'https://192.0.2.2'}]
jobs: {machines_file: machines.csv, machines: {PVE3: {place: cellar}}}
";
    let table = "Name,Hostname,Rack,Serial\nr650-a,PVE1,14,5N81-4D1W\nr650-b,pve2,,\nr650-c,pve3,15,\n";
    let token = "pitlane@pve!main=00000000-0000-0000-0000-000000000000";
    let config = load_config_with_files(yaml, &[("machines.csv", table), ("token", token)]).expect("good");
    let machine = |node: &str| config.rules.recovery.machines.get(&node.into()).expect(node).clone();
    assert_eq!(machine("Pve1").serial.as_deref(), Some("5N81-4D1W"));
    assert_eq!(machine("pve3").place, "cellar");
    let hints = crate::config_hints_with_members(&config, &["pve3".into()]).join("\n");
    assert!(
        hints.contains("no serial number for pve2, pve3, so") && hints.contains("no place for pve2, so"),
        "{hints}"
    );
}

#[test]
fn a_row_whose_cells_resemble_names_of_columns_is_no_header() {
    for text in ["node,site\nnode1,DC\npve2,FRA\n", "name,role,site\npve1,Server,DC\npve2,Server,FRA\n"] {
        let (_, said) = read_pve2(text.as_bytes());
        assert!(said.starts_with("2 machines"), "{text}: {said}");
    }
}

#[test]
fn a_cell_that_is_an_object_gives_its_name_or_a_note() {
    let list = r#"[{"name": "pve2", "site": {"id": 2, "name": "FRA1"}, "rack": {"id": 7, "name": "R14"},
        "hall": {"id": 3}, "position": 23.0, "serial": "5N81"}]"#;

    let (pve2, said) = read_pve2(list.as_bytes());
    assert_eq!(pve2, "FRA1, rack R14, unit 23|5N81");
    assert!(said.contains("\"hall\" holds an object without a name"), "{said}");
}
