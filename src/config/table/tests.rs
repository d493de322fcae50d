use super::*;
use crate::Mistakes;

const LAYOUT: TableLayout = TableLayout {
    columns: &[Column::single("id", "id"), Column::single("name", "name"), Column::repeatable("mail", "mail, e mail")],
    is_usable: |columns| columns.has("id") && columns.has("mail"),
    example: "id, name, mail",
};

/// Returns each row as `id|name|mail`, followed by the notes.
fn read_table(bytes: &[u8]) -> Result<Vec<String>, String> {
    let mut notes = GroupedNotes::default();
    let mut mistakes = Mistakes::for_file("t");
    let table = Table::parse(bytes, &LAYOUT, &mut notes)?;
    notes.report(&mut mistakes);
    let format_row = |row: &Row| ["id", "name", "mail"].map(|key| table.cell(row, key).unwrap_or_default()).join("|");
    Ok(table.rows.iter().map(format_row).chain(mistakes.notes().iter().map(ToString::to_string)).collect())
}

#[test]
fn a_table_reads_the_same_however_it_is_saved() {
    let plain = "id,name,mail\n007,\"Ä, \"\"B\"\"\",a@x\nb,,b@x\n";
    let utf16 = |text: &str, unit: fn(u16) -> [u8; 2]| {
        format!("\u{feff}{text}").encode_utf16().flat_map(unit).collect::<Vec<u8>>()
    };
    let texts = [
        plain,
        "\u{feff}ID;Name;E-Mail\r\n=\"007\";\"Ä, \"\"B\"\"\";a@x\r\n;;\r\nb;NULL;b@x\r\n\u{1a}",
        "Customers, \"all\r\rsep=;\r# id\tNAME\tE_Mail\t\r'007\tÄ, \"B\"\ta@x\t\rb\t\tb@x\t",
        "[Export]\nmail, id, name\na@x, 007,\"Ä, \"\"B\"\"\" \n\nMail,ID,Name\nb@x,b\n",
        "id,name,mail\n\u{feff}\"007\",\"Ä, \"\"B\"\"\",a@x\n\u{feff}\"id\",name,mail\nb,,b@x\n",
        "id|name|mail|mail 2\n007|Ä, \"B\"||a@x|\nb|-|b@x||\n",
        r#"[{"id": "007", "name": "Ä, \"B\"", "mail": "a@x"}, {"ID": "b", "e-mail": ["b@x"], "name": null}]"#,
    ];
    let encoded = [utf16(plain, u16::to_le_bytes), utf16(plain, u16::to_be_bytes)];
    for bytes in texts.iter().map(|text| text.as_bytes()).chain(encoded.iter().map(Vec::as_slice)) {
        let expected = ["007|Ä, \"B\"|a@x", "b||b@x"].map(str::to_owned).to_vec();
        assert_eq!(read_table(bytes), Ok(expected), "{}", String::from_utf8_lossy(bytes));
    }
}

#[test]
fn a_windows_code_page_is_read_and_the_guess_is_shown() {
    let read = read_table(b"id;name;mail\na;B\xe4ckerei;a@x\nb;Caf\xe9;b@x\n").expect("a table");
    assert_eq!(read[..2], ["a|Bäckerei|a@x", "b|Café|b@x"]);
    assert!(read[2].starts_with("t:2:1: this is not UTF-8 and is read as windows-1252, which gives \"Bäckerei\""));

    let read = read_table(b"id;name;mail\na;H\xe9l\xe8ne;a@x\n").expect("a table");
    assert_eq!(read[0], "a|Hélène|a@x");
}

#[test]
fn a_file_with_two_encodings_gets_a_note_on_every_line_that_depends_on_the_guess() {
    let read = read_table(b"id;name;mail\na;Caf\xc3\xa9;a@x\nb;B\xe4ckerei;b@x\n").expect("a table");
    assert!(read[2].starts_with("t:2:1: this is not UTF-8"), "{read:?}");
    assert!(read[2].ends_with("(likewise in 1 other line: 3)"), "{read:?}");
}

#[test]
fn utf16_without_a_mark_and_bad_bytes_after_a_mark_are_refused() {
    for (bytes, line) in [(b"i\0d\0".as_slice(), 1), (b"\0i\0d", 1), (b"\xef\xbb\xbfid,name,mail\na,\xe4,a@x\n", 2)] {
        assert_eq!(read_table(bytes), Err(format!("line {line}: this is not text in UTF-8; save the file as UTF-8")));
    }
}

#[test]
fn a_damaged_table_is_refused_as_a_whole() {
    for (text, expected) in [
        (" \n", "it is empty"),
        ("id,name,mail\n,,\n", "has no rows"),
        ("[]", "no entries"),
        ("PK\x03\x04", "workbook"),
        ("id,name,mail\na,A,a@x\n\0\0\0", "line 3: this is not text"),
        ("id,name,mail\na,\"A\nA\",a@x\nb,\"B,b@x\nc,C,c@x\n", "line 4: a quote is not closed"),
        ("id,name,mail\nb,\"B,b@x\nc,\"C\",c@x\n", "line 2: a quote is not closed"),
        ("id,mail,name\nb,b@x,\"B\nc,c@x,C\"\n", "line 2: a quote is not closed"),
        ("id,name,mail\n\"b\",\"B,\"b@x\"\n", "line 2: a quote is not closed"),
        ("id,mail\n\n\nb,\"b@x\nc,c@x", "line 4: a quote is not closed"),
        ("id,mail,name\nb,b@x,\"B", "line 2: a quote is not closed"),
        ("id, name, mail\nb, \"B, Ltd\", b@x\n", "line 2: a space stands before an opening quote"),
        ("id,name,mail\na,A,a@x\nname,id,mail\nB,b,b@x\n", "line 3: a second table"),
    ] {
        let error = read_table(text.as_bytes()).expect_err(text);
        assert!(error.contains(expected), "{text}: {error}");
    }
}

#[test]
fn a_cell_with_several_lines_of_numbers_or_addresses_is_no_open_quote() {
    for cell in ["101,102,103,\n104, 105-107, 108", "a@x,\nb@x, c@x, d@x,\ne@x"] {
        let read = read_table(format!("id,name,mail\na,A,\"{cell}\"\n").as_bytes());
        assert_eq!(read, Ok(vec![format!("a|A|{cell}")]));
    }
}

#[test]
fn doubtful_rows_are_noted() {
    for (rows, expected) in [
        ("b,B, Ltd,b@x\n", "t:3:1: this row has more cells than the header, and is left out"),
        ("b,B, Ltd,,\n", "t:3:1: this row has more cells than the header, so its values may be"),
        ("b,Bak", "t:3:1: the file may be cut off in this row"),
        ("Total:,,205", "t:3:1: this row is taken for a total"),
        ("b,\"B\" Ltd,b@x\n", "t:3:1: text follows a closing quote"),
    ] {
        let read = read_table(format!("id,name,mail\na,A,a@x\n{rows}").as_bytes()).expect(rows);
        assert!(read.iter().any(|line| line.starts_with(expected)), "{read:?}");
    }
}
