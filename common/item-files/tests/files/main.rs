//! One file of each common format. `forms` generates more, and `fuzz` damages them.

mod forms;
mod fuzz;
mod stock;

use item_files::{Entry, ExportColumns, Faults, For, ItemFile, Options, Pricing, StoredItem};

const HEADER: &str = "item_number,title,topic,cost,quantity\n";

#[derive(Debug, Clone, PartialEq, Eq)]
struct Row {
    item_number: u64,
    title: String,
    topic: String,
    cost: u64,
    quantity: u64,
}

fn row(item_number: u64, title: &str, topic: &str, [cost, quantity]: [u64; 2]) -> Row {
    Row { item_number, title: title.into(), topic: topic.into(), cost, quantity }
}

/// All entries of a file, and the notes about it.
fn entries(file: &[u8]) -> Result<(Vec<Entry>, Vec<String>), Faults> {
    let options = Options::default();
    let mut file = ItemFile::new(std::io::Cursor::new(file), &options, &[], Pricing::FormOnly);
    let mut all = Vec::new();
    for chunk in &mut file {
        all.extend(chunk?.entries);
    }
    let notes = file.notes.iter().map(|note| note.text(&file.outline.places));
    Ok((all, notes.filter(|note| !note.starts_with("read as")).collect()))
}

/// All rows of a file and the notes about it, or its first error.
fn read(file: &[u8]) -> Result<(Vec<Row>, Vec<String>), (u64, String)> {
    let (entries, notes) = entries(file).map_err(|mut faults| faults.first.remove(0))?;
    let row = |entry: Entry| Row {
        item_number: entry.item_number.unwrap_or(0),
        title: entry.title.unwrap_or_default().to_string(),
        topic: entry.topic.unwrap_or_default().to_string(),
        cost: entry.cost.unwrap_or(0),
        quantity: entry.on_hand.unwrap_or(0),
    };
    Ok((entries.into_iter().map(row).collect(), notes))
}

/// Checks that a file has one pot and no warnings.
#[track_caller]
fn is_a_pot(file: impl AsRef<[u8]>) {
    let file = file.as_ref();
    let expected = (vec![row(71, "Pot", "Kitchen", [10, 1])], vec![]);
    assert_eq!(read(file), Ok(expected), "{}", String::from_utf8_lossy(file));
}

#[track_caller]
fn is_refused(file: impl AsRef<[u8]>, line: u64, why: &str) {
    let file = file.as_ref();
    let (at, told) = read(file).expect_err(&String::from_utf8_lossy(file));
    assert!(at == line && told.contains(why), "line {at}: {told}; not line {line}: {why}");
    assert!(!told.contains(char::is_control), "{told:?}");
}

fn utf16(text: &str, of: fn(u16) -> [u8; 2]) -> Vec<u8> {
    text.encode_utf16().flat_map(of).collect()
}

#[test]
fn ordinary_files_are_read() {
    let pot = "71,Pot,Kitchen,10,1\n";
    let plain = format!("{HEADER}{pot}");
    is_a_pot(&plain);
    is_a_pot(plain.trim_end());
    is_a_pot(format!("\u{feff}{plain}"));
    for separator in [";", "\t"] {
        is_a_pot(plain.replace(',', separator));
    }
    for of in [u16::to_le_bytes, u16::to_be_bytes] {
        is_a_pot(utf16(&format!("\u{feff}{plain}"), of));
        is_a_pot(utf16(&format!("\u{feff}{}", plain.replace(',', "\t")), of));
        is_refused(utf16(&plain, of), 1, "UTF-16");
    }
    for end in ["\r\n", "\r"] {
        is_a_pot(plain.replace('\n', end));
    }
    for header in [
        "Item_Number,Title,Topic,Cost,Quantity\n",
        "item_number, title, topic, cost, quantity\n",
        "Item number , TITLE,Topic,\"cost\",Quantity,,\n",
    ] {
        is_a_pot(format!("{header}{pot}"));
    }
    for rows in [
        "71,Pot,Kitchen,10,1,,\n,,,,\n\n  \n",
        "71, Pot, Kitchen , 10, 1 \n",
        "\"71\" , \"Pot\", \"Kitchen\",\"10\",\"1\"\n",
        "71.0,Pot,Kitchen,10.0,1.00\n",
        "7.10E+01,Pot,Kitchen,1.0e1,1\n",
        "７１,Pot,Kitchen,１０,１\n",
        "71,\u{a0}Pot\0,Kitchen\u{200b},10,1\n",
    ] {
        is_a_pot(format!("{HEADER}{rows}"));
    }
    is_a_pot("quantity,cost,topic,title,item_number\n1,10,Kitchen,Pot,71");
}

#[test]
fn skipped_content_gives_a_warning() {
    let pot = vec![row(71, "Pot", "Kitchen", [10, 1])];
    for (file, expected) in [
        ("item_number,title,topic,cost,quantity,colour\n71,Pot,Kitchen,10,1,red\n", "colour"),
        (",item_number,title,topic,cost,quantity\n0,71,Pot,Kitchen,10,1\n", "column 1"),
        ("Stock of May,,,,\n,,,,\nitem_number,title,topic,cost,quantity\n71,Pot,Kitchen,10,1\n", "above the header"),
        ("sep=;\nitem_number;title;topic;cost;quantity\n71;Pot;Kitchen;10;1\n", "above the header"),
    ] {
        let (rows, remarks) = read(file.as_bytes()).expect(file);
        assert_eq!(rows, pot);
        assert!(remarks.len() == 1 && remarks[0].contains(expected), "{remarks:?}");
    }
}

#[test]
fn texts_that_look_damaged_are_accepted_with_a_warning() {
    let file = format!("{HEADER}1,'=1+1,t,1,1\n2,CafÃ©,t,1,1\n3,CafÃ©,t,1,1\n4,Caf\u{fffd},t,1,1\n5,Café,t,1,1\n");
    let (rows, remarks) = read(file.as_bytes()).expect("rows");
    let titles: Vec<&str> = rows.iter().map(|row| &*row.title).collect();
    assert_eq!(titles, ["=1+1", "CafÃ©", "CafÃ©", "Caf\u{fffd}", "Café"]);
    let lines: Vec<&str> = remarks.iter().filter_map(|remark| remark.rsplit(": ").next()).collect();
    assert_eq!(lines, ["1 (line 2)", "2 (first in line 3)", "1 (line 5)"]);
}

#[test]
fn converted_line_breaks_within_values_are_restored() {
    let expected = Ok((vec![row(1, "a\nb", "t", [1, 1]), row(2, "c", "t", [1, 1])], vec![]));
    let file = format!("{HEADER}1,\"a\nb\",t,1,1\n2,c,t,1,1\n");
    for end in ["\n", "\r\n", "\r"] {
        assert_eq!(read(file.replace('\n', end).as_bytes()), expected);
    }
    let kept = read(format!("{HEADER}1,\"a\r\nb\",t,1,1\n").as_bytes()).expect("rows").0;
    assert_eq!(kept[0].title, "a\r\nb");
}

#[test]
fn unmatched_quotes_are_refused() {
    for (rows, why) in [
        (
            "11,\"Big pan,Kitchen,10,1\n12,\"Small pan\",Kitchen,6,1\n13,Ladle,Kitchen,4,1\n",
            "after a closing quote on line 3",
        ),
        ("11,\"Big pan,Kitchen,10,1\n12,Pan 5\",Kitchen,6,1\n", "not closed in its row"),
        ("11,\"Big pan,Kitchen,10,1\n12,Pan,Kitchen,6,1\n", "never closed"),
        ("31,\"Table, 6\\\" legs\",Living,300,2\n", "after a closing quote"),
        ("31,\"6\\\", or 7\\\"\",10,2\n", "\\\""),
        ("31,say \\\"hi\\\",Living,300,2\n", "\\\""),
    ] {
        is_refused(format!("{HEADER}{rows}"), 2, why);
    }
    let inch = read(format!("{HEADER}1,Pipe 5\",t,1,1\n2,\"Pipe 5\"\"\" ,t,1,1\n").as_bytes()).expect("rows").0;
    assert_eq!(inch.iter().map(|row| &*row.title).collect::<Vec<_>>(), ["Pipe 5\""; 2]);
}

#[test]
fn ambiguous_numbers_are_refused() {
    for (cost, why) in [
        ("12.50", "cost has no decimals: write cents throughout"),
        ("\"12,50\"", "cost has no decimals: write cents throughout"),
        ("12.00", "cost has no decimals: write cents throughout"),
        ("1.000", "thousands separators"),
        ("\"1,000\"", "thousands separators"),
        ("1 000", "thousands separators"),
        ("1\u{a0}000", "thousands separators"),
        ("1'000'000", "thousands separators"),
        ("\"1,250.00\"", "decimals"),
        ("1.25E+05", "dropped digits"),
        ("10 €", "not a whole number from 0 to 2^53"),
        ("-1", "cost is \"-1\", not a whole number from 0 to 2^53"),
        ("\u{1b}[31m", "not a whole number"),
        ("", "cost is \"\", not a whole number"),
        ("9007199254740993", "not a whole number"),
    ] {
        is_refused(format!("{HEADER}1,a,t,{cost},1\n"), 2, why);
    }
    is_refused(format!("{HEADER}1,a,t,12,50,1\n"), 2, "6 fields, not 5");
    is_refused(format!("{HEADER}1,a,t,1\n"), 2, "4 fields, not 5");
}

#[test]
fn a_wrong_text_is_refused_with_its_cause() {
    is_refused(format!("{HEADER}71, ,t,1,1\n"), 2, "title is blank: fill in the cell");
    is_refused(format!("{HEADER}1,#NAME?,t,1,1\n"), 2, "a spreadsheet writes where it takes a text for a formula");
    is_refused(format!("{HEADER}1,{},{},1,1\n", "x".repeat(1025), "é".repeat(129)), 2, "title has 1025 bytes");
    is_refused([HEADER.as_bytes(), b"1,Caf\xe9,t,1,1\n"].concat(), 2, "the text is not UTF-8: choose its encoding");
}

#[test]
fn other_file_types_are_named_in_the_error() {
    let files: [(&[u8], &str); 10] = [
        (b"", "the file is empty"),
        (b"\n \n", "the file is empty"),
        (b"PK\x03\x04\x14\0\x06\0\x08\0\0\0!\0[Content_Types].xml", "the workbook cannot be read"),
        (
            b"PK\x03\x04\x14\0\0\0\0\0mimetypeapplication/vnd.oasis.opendocument.spreadsheet",
            "the workbook cannot be read",
        ),
        (b"\xD0\xCF\x11\xE0\xA1\xB1\x1A\xE1", "the workbook cannot be read"),
        (b"\x1F\x8B\x08\0", "unpack it"),
        (b"\xFF\xFE\0\0i\0\0\0", "UTF-32"),
        (b"\x1b[31m\0\0\n", "no column identifies the items"),
        (b"item_number,title,topic,cost\n1,a,t,1\n", "without all of item_number,title,topic,cost,quantity"),
        (b"item_number,title,Title,topic,cost,quantity\n", "title is there twice"),
    ];
    for (file, why) in files {
        is_refused(file, 1, why);
    }
    let mut half = utf16(&format!("\u{feff}{HEADER}1,a,t,1,1\n"), u16::to_le_bytes);
    half.push(b'2');
    assert!(read(&half).expect_err("half a character").1.contains("the text is not UTF-16LE"));
}

#[test]
fn a_row_has_the_line_on_which_it_begins() {
    let lines = |file: &[u8]| Vec::from_iter(entries(file).unwrap().0.iter().map(|entry| entry.line));
    let text = format!("{HEADER}1,a,t,1,1\n\n\n2,\"a\nb\",t,1,1\n3,a,t,1,1\n\n4,a,t,1,1");
    for end in ["\n", "\r\n", "\r"] {
        let text = text.replace('\n', end);
        assert_eq!(lines(text.as_bytes()), [2, 5, 7, 9]);
        assert_eq!(lines(&utf16(&format!("\u{feff}{text}"), u16::to_be_bytes)), [2, 5, 7, 9]);
    }
    // More rows than fit the buffer.
    let many: String = (1..=5000).map(|n| format!("{n},{},t,1,1\r\n\r\n", "x".repeat(n % 97 + 1))).collect();
    let many = format!("{}{many}", HEADER.replace('\n', "\r\n"));
    let expected: Vec<u64> = (0..5000).map(|n| 2 + 2 * n).collect();
    assert_eq!(lines(many.as_bytes()), expected);
    assert_eq!(lines(&utf16(&format!("\u{feff}{many}"), u16::to_le_bytes)), expected);
}

#[test]
fn a_quote_that_is_never_closed_does_not_take_the_file_into_memory() {
    let file = format!("{HEADER}1,a,t,1,1\n2,\"a,t,1,1\n{}", "3,a,t,1,1\n".repeat(4 << 20));
    let (line, why) = fuzzing::frugal(32 << 20, || read(file.as_bytes())).expect_err("no row ends");
    assert!(line == 3 && why.contains("is a quote not closed?"), "{why}");
}

#[test]
fn a_guard_at_the_start_of_a_title_needs_no_mark() {
    let titles = [
        "=1+1",
        "+Plus",
        "-",
        "@home",
        "'=1",
        "'s",
        " =1",
        "\ta",
        "a\r\nb",
        "a\nb",
        " x ",
        "\"",
        "a, b",
        "日本語",
        "#1",
    ];
    let mut file = Vec::new();
    let columns = ExportColumns::default();
    columns.write_header(&mut file, For::Anyone);
    for (item_number, title) in (1..).zip(titles) {
        let item = StoredItem { item_number, title: title.into(), topic: "t".into(), ..StoredItem::default() };
        columns.write_row(&mut file, For::Anyone, &item);
    }
    let text = String::from_utf8(file.clone()).expect("UTF-8");
    assert!(text.starts_with("item_number,title,topic,cost,quantity,exported_state\n1,\"'=1+1\",t,0,0,s"), "{text}");
    let back = read(&file).expect("rows").0;
    assert_eq!(back.iter().map(|row| &*row.title).collect::<Vec<_>>(), titles);
}
