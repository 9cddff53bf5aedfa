//! Reads the file of a new store's initial items. Errors name lines and columns as `catalogctl import` does.

use std::{
    collections::{BTreeMap, BTreeSet, btree_map::Entry},
    fs::File,
    io::{Cursor, Read, Seek},
    path::Path,
};

use anyhow::{Context, anyhow, bail, ensure};
use catalog_model::{ItemNumber, v2::NewItem};
use cluster_layout::Layout;
use csv_core::ReadFieldResult;
use item_files::{Currency, Faults, Found, Row, Rows, TOLD, WARNING, check_cost_currency};

/// The maximum number of rows in the file of initial items. A replica holds all items in memory, at a few hundred bytes
/// each.
const MAX_ROWS: usize = 10_000_000;
/// The maximum total size of the titles and topics in the file of initial items.
const MAX_BYTES: usize = 2 << 30;

/// The sample books that a new store starts with if the layout names no item file.
const SEVEN_BOOKS: &str = include_str!("seven_books.csv");

/// The items that a new group starts with, sorted by number, with the kits last.
pub fn first(layout: &Layout) -> anyhow::Result<Vec<NewItem>> {
    match &layout.items {
        None => parse(Cursor::new(SEVEN_BOOKS), "the seven books", None),
        Some(path) => parse(open(path)?, &path.display().to_string(), layout.currency),
    }
}

fn open(path: &Path) -> anyhow::Result<File> {
    let name = path.display();
    ensure!(
        path.is_file(),
        "{name}: there is no such file; put it there, or correct `items`, which is relative to the layout's folder"
    );
    File::open(path).with_context(|| format!("{name} cannot be opened: check its permissions"))
}

fn parse(mut source: impl Read + Seek, name: &str, currency: Option<Currency>) -> anyhow::Result<Vec<NewItem>> {
    let wrong = |faults: &Faults| anyhow!(faults.lines(name).replace('\n', "; "));
    let mut items = Vec::new();
    let mut bytes = 0;
    let mut faults = Faults::default();
    let Some(mut rows) = Rows::new(&mut source).ok().filter(|rows| !rows.has_profiles()) else {
        source.rewind()?;
        return super::sheet::read(source, name, currency).map_err(|faults| match faults.needed_currency {
            Some(_) => wrong(&faults),
            None => anyhow!("{} (catalogctl import can preview the file, and only it takes options)", wrong(&faults)),
        });
    };
    while let Some(found) = rows.read() {
        match found {
            Err(unreadable) => return Err(wrong(&faults.unreadable(unreadable))),
            Ok(Found { line, row: Err(why) }) => faults.add(line, why),
            Ok(Found { row: Ok(row), .. }) => {
                bytes += row.title.len() + row.topic.len();
                if items.len() == MAX_ROWS || bytes > MAX_BYTES {
                    bail!(
                        "{name}: more than {MAX_ROWS} rows or {MAX_BYTES} bytes of text: begin with fewer and add the others later"
                    );
                }
                let Row { item_number, title, topic, cost, quantity } = row;
                let mut item = NewItem::new(Some(item_number), title.into(), topic.into(), cost, quantity);
                item.per_customer = rows.per_customer().map(Some);
                items.push(item);
            }
        }
    }
    for remark in rows.remarks() {
        tracing::info!("{name}: {remark}");
    }
    match rows.currency().map(|code| check_cost_currency(code, currency)) {
        Some(Err(why)) => bail!("{name}: {why}"),
        Some(Ok(Some(warning))) => tracing::warn!("{name}: {}", warning.trim_start_matches(WARNING)),
        Some(Ok(None)) | None => {}
    }
    items.sort_unstable_by_key(|item| item.item_number);
    let twice = items.windows(2).filter(|pair| pair[0].item_number == pair[1].item_number);
    let twice: BTreeSet<ItemNumber> = twice.filter_map(|pair| pair[0].item_number).take(TOLD).collect();
    if !twice.is_empty() {
        source.rewind()?;
        name_twice(&mut faults, source, &twice);
    }
    if faults.count > 0 { Err(wrong(&faults)) } else { Ok(items) }
}

/// Adds a fault for each repeated occurrence of the item numbers `twice`. Reads the file again, because remembering the
/// line of every row could take millions of entries.
fn name_twice(faults: &mut Faults, source: impl Read, twice: &BTreeSet<ItemNumber>) {
    let mut lines = BTreeMap::new();
    let mut rows = Rows::new(source).ok();
    while let Some(Ok(found)) = rows.as_mut().and_then(Rows::read) {
        let Some(n) = found.row.ok().map(|row| row.item_number).filter(|n| twice.contains(n)) else { continue };
        match lines.entry(n) {
            Entry::Vacant(first) => _ = first.insert(found.line),
            Entry::Occupied(first) => {
                faults.add(found.line, format!("duplicate item {n}, first on line {}", first.get()));
            }
        }
    }
}

/// Whether the layout's item file has at most `given` rows, valid or not. A store that has loaded all rows may start
/// even if the file is no longer valid.
pub fn is_all_loaded(layout: &Layout, given: usize) -> bool {
    let Some(Ok(mut file)) = layout.items.as_deref().map(open) else { return false };
    // The rows of a workbook (ZIP) or an XML feed cannot be counted as CSV records.
    let mut start = [0; 2];
    if file.read_exact(&mut start).is_ok() && matches!(&start, b"PK" | [b'<', _]) || file.rewind().is_err() {
        return false;
    }
    let mut reader = csv_core::Reader::new();
    let mut field = [0; 4096];
    let mut buffer = vec![0; 64 << 10];
    // This count includes the header row.
    let mut rows = 0;
    loop {
        let Ok(count) = file.read(&mut buffer) else { return false };
        let mut input = &buffer[..count];
        // An empty input tells the reader that the file has ended.
        while count == 0 || !input.is_empty() {
            let (result, read, _) = reader.read_field(input, &mut field);
            input = &input[read..];
            match result {
                ReadFieldResult::End => return rows <= given + 1,
                ReadFieldResult::Field { record_end } => rows += usize::from(record_end),
                ReadFieldResult::OutputFull | ReadFieldResult::InputEmpty => {}
            }
        }
    }
}

#[cfg(test)]
mod fuzz;
#[cfg(test)]
mod tests {
    use super::*;

    fn read(file: &str) -> anyhow::Result<Vec<NewItem>> {
        parse(Cursor::new(file), "items.csv", None)
    }

    #[test]
    fn the_seven_books_are_unchanged() {
        let items = read(SEVEN_BOOKS).unwrap();
        assert_eq!(items.iter().filter_map(|item| item.item_number).collect::<Vec<_>>(), (1..=7).collect::<Vec<_>>());
        assert_eq!(
            items.iter().map(|item| (item.cost, item.quantity)).collect::<Vec<_>>(),
            [(50, 100), (51, 101), (12, 100), (2, 10), (30, 100), (10, 100), (20, 100)]
        );
        assert_eq!(&*items[5].title, "Why theory classes are so hard.");
        assert_eq!(items.iter().filter(|item| &*item.topic == "Distributed_systems").count(), 3);
    }

    #[test]
    fn faults_name_line_and_column_as_an_import_does() {
        let header = "item_number,title,topic,cost,quantity\r\n";
        for (file, expected) in [
            (String::new(), "items.csv:1: the file is empty: the header is item_number,title,topic,cost,quantity"),
            (format!("{header}1,A,T,1,1\r\n\r\n\r\n2,B,T,x,1\r\n"), "items.csv:5: cost is \"x\", not a whole number"),
            (format!("{header}3,a,b,1,1\n1,a,b,1,1\n3,c,d,1,1\n"), "items.csv:4: duplicate item 3, first on line 2"),
            (
                format!("{header}1,,b,1,1\n2,a,b,1\n"),
                "items.csv:2: title has 0 bytes, not 1 to 1024; items.csv:3: 4 fields",
            ),
            (format!("{header}1,\"a,b,1,1\n"), "items.csv:2: a quote opens here and is never closed"),
        ] {
            let error = format!("{:#}", read(&file).expect_err(&file));
            assert!(error.contains(expected), "{error} does not say {expected}");
        }
    }

    #[test]
    fn held_units_of_an_export_go_on_sale_and_its_limits_are_not_dropped() {
        let file = "item_number,title,topic,cost,quantity,held,per_customer\n1,a,t,1,2,3,";
        assert_eq!(read(file).unwrap()[0].quantity, 5);
        assert_eq!(read(&format!("{file}4")).unwrap()[0].per_customer, Some(Some(4)));
    }

    #[test]
    fn a_shops_own_table_gets_numbers_and_needs_a_currency() {
        let file = "item_number,sku,name,price\n,A,Mug,12.50\n1,B,Cup,3\n";
        assert!(read(file).unwrap_err().to_string().contains("currency = "));
        let rows = parse(Cursor::new(file), "items.csv", Currency::from_code("EUR")).unwrap();
        assert_eq!(
            rows.iter().map(|row| (row.item_number, row.cost)).collect::<Vec<_>>(),
            [(Some(1), 300), (Some(2), 1250)]
        );
        assert!(read("sku,qty\nA,1\n").unwrap_err().to_string().contains("title is missing"));
    }

    #[test]
    fn a_row_without_end_takes_no_memory() {
        let file = format!("item_number,title,topic,cost,quantity\n1,{},t,1,1\n", "x".repeat(16 << 20));
        let error = fuzzing::frugal(256 << 10, || read(&file)).expect_err("no title is so long");
        assert!(error.to_string().contains("items.csv:2: a row of more than"), "{error}");
    }

    /// A release may refuse a file for new stores that existing ones were founded with.
    #[test]
    fn a_store_with_all_rows_starts_even_with_an_invalid_file() {
        let folder = tempfile::tempdir().expect("a folder");
        let path = folder.path().join("items.csv");
        let layout = format!("items = \"items.csv\"\n{}", include_str!("../../../cluster-config/config_2.toml"));
        let layout = Layout::parse(&layout, &folder.path().join("layout.toml")).expect("a layout");
        for (file, rows) in
            [("", 0), ("item_number,title,topic,cost,quantity\n1, ,t,1,1\n2,\"a,t,1,1\n3,b\",t,1,1\n", 2)]
        {
            std::fs::write(&path, file).expect("a file");
            first(&layout).expect_err("it founds no store");
            assert!(is_all_loaded(&layout, rows) && is_all_loaded(&layout, rows + 1));
            assert!(rows == 0 || !is_all_loaded(&layout, rows - 1), "a row is missing");
        }
    }
}
