//! Reads the file of a new store's initial items. That is an import into an empty store, except that nobody can answer
//! questions, and that the item numbers are assigned here. Every replica assigns the same numbers to the same file.

use std::{
    collections::HashSet,
    fs::File,
    io::{Cursor, Read, Seek},
    path::Path,
};

use anyhow::{Context, anyhow, ensure};
use catalog_model::{MAX_NUMBER, v2::NewItem};
use cluster_layout::Layout;
use item_files::{
    Code, Currency, Encoding, Faults, ItemFile, Notes, Options, Plan, Pricing, Sheet, Unreadable, sets_parts,
};

const NO_CURRENCY: &str =
    "name the currency in the layout, as in currency = \"USD\"; for cluster-config dev, name it with --currency";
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

pub(super) fn parse(source: impl Read + Seek, name: &str, currency: Option<Currency>) -> anyhow::Result<Vec<NewItem>> {
    let options = Options::default();
    let mut file = ItemFile::new(source, &options, &[], Pricing::Store(currency));
    let mut rows = Vec::new();
    let mut notes = Notes::default();
    let mut bytes = 0;
    for chunk in &mut file {
        let plan = chunk.and_then(plan).map_err(|faults| {
            let text = faults.lines(name).replace('\n', "; ");
            match faults.code {
                Code::Currency => anyhow!("{text}: {NO_CURRENCY}"),
                _ => anyhow!("{text} (catalogctl import can preview the file, and only it takes answers)"),
            }
        })?;
        for (line, sku) in &plan.repeated_skus {
            tracing::info!("{name}:{line}: loaded without the SKU {sku:?}, which another row has");
        }
        bytes += plan.steps.iter().map(|step| step.row.title.len() + step.row.topic.len()).sum::<usize>();
        ensure!(
            bytes <= MAX_BYTES,
            "{name}: more than {MAX_BYTES} bytes of text: begin with fewer items, and add the others later"
        );
        notes.absorb(plan.notes);
        rows.extend(plan.steps.into_iter().map(|step| step.row));
    }
    file.notes.absorb(notes);
    for note in file.notes.iter() {
        let text = note.text(&file.outline.places);
        if note.is_warning {
            tracing::warn!("{name}: {text}");
        } else {
            tracing::info!("{name}: {text}");
        }
    }
    if rows.iter().any(|row| row.item_number.is_none()) {
        let taken: HashSet<_> = rows.iter().filter_map(|row| row.item_number).collect();
        let mut free = (1..=MAX_NUMBER).filter(|number| !taken.contains(number));
        rows.iter_mut().for_each(|row| row.item_number = row.item_number.or_else(|| free.next()));
    }
    rows.sort_unstable_by_key(|row| (sets_parts(row), row.item_number));
    Ok(rows)
}

fn plan(chunk: item_files::Entries) -> Result<Plan<'static>, Faults> {
    let why = if chunk.is_partial {
        format!("the column title is missing; the columns are: {}", chunk.columns)
    } else if chunk.has_locations() {
        "the file has stock at several locations: start without items, and import it".to_owned()
    } else {
        return Plan::new(chunk, &[]);
    };
    Err(Unreadable { line: 1, why }.into())
}

/// Whether a store that was `given` this many items can lack none of the layout's item file, whose rows may be invalid.
/// A later release may refuse a file with which a store was founded, or ask about it, and that store must still start.
pub fn is_all_loaded(layout: &Layout, given: usize) -> bool {
    let Some(Ok(file)) = layout.items.as_deref().map(open) else { return false };
    // Only rows are counted, so any encoding that accepts all bytes will do.
    let options = Options { encoding: Encoding::for_label(b"latin1"), ..Options::default() };
    let is_empty = file.metadata().is_ok_and(|data| data.len() == 0);
    let mut file = ItemFile::new(file, &options, &[], Pricing::FormOnly);
    // Only a file in the store's own format has an item for each row. Of any other, the first items must suffice.
    let rows =
        std::iter::from_fn(|| file.next_sheet()).map(|sheet| Some(sheet.ok().filter(Sheet::is_own_format)?.rows()));
    rows.sum::<Option<usize>>().map_or(is_empty || given > 0, |rows| rows <= given)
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
                "items.csv:2: title is blank: fill in the cell; items.csv:3: 4 fields",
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
    fn a_row_without_end_takes_bounded_memory() {
        let file = format!("item_number,title,topic,cost,quantity\n1,{},t,1,1\n", "x".repeat(64 << 20));
        let error = fuzzing::frugal(32 << 20, || read(&file)).expect_err("no title is so long");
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
