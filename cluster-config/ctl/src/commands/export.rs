//! `export`: writes all items as CSV, in the format that `import` reads.
//!
//! Each page is read from a state at least as new as the first page. So every item that exists during the whole export
//! appears exactly once. An item that changes during the export appears in either its old or its new state.

use std::{
    fs::{self, File},
    io::{self, BufRead, BufReader, Read, Seek, Write},
    path::Path,
};

use cluster_layout::file::Replacement;
use http_api::json::Item;
use import_plan::stored;
use item_files::{CountSheet, ExportColumns, For, ItemFile, Options, Pricing};
use money::Decimal;
use report_files::Prices;
use serde::Serialize;
use tempfile::SpooledTempFile;

use super::{Tools, warehouse};
use crate::{
    failure::Failure,
    import::{journal, listing::each_page},
    output::{many, note},
};

/// The most bytes of an export to buffer in memory. A larger export is buffered in a temporary file.
const IN_MEMORY: usize = 32 << 20;

#[derive(Debug, Serialize)]
struct Summary {
    rows: u64,
    revision: u64,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    scheduled: Vec<Opening>,
}

/// An item whose sale is scheduled and has not opened yet.
#[derive(Debug, Serialize)]
struct Opening {
    item_number: u64,
    opens_at: String,
}

/// Who will read the export, according to `--for-spreadsheet` and `--raw`.
pub fn reader(for_spreadsheet: bool, raw: bool) -> For {
    match (for_spreadsheet, raw) {
        (true, _) => For::Spreadsheets,
        (_, true) => For::Programs,
        _ => For::Anyone,
    }
}

pub async fn export(
    tools: &mut Tools,
    file: Option<&Path>,
    reader: For,
    prices: Option<Decimal>,
    location: Option<String>,
) -> Result<(), Failure> {
    if let Some(code) = &location
        && warehouse::locations(&tools.store).await?.iter().all(|known| known.code != *code)
    {
        return Err(Failure::refused(format_args!("there is no location {code}: see catalogctl location")));
    }
    let Some(path) = file.filter(|path| !["-", "/dev/stdout"].map(Path::new).contains(path)) else {
        let (csv, summary) = collect(tools, reader, prices, location).await?;
        let mut csv = BufReader::new(csv);
        let mut chunk = Vec::new();
        while !csv.fill_buf().map_err(not_collected)?.is_empty() {
            // End each chunk at a line break, because output to a terminal is decoded as text, and a character must not
            // be split.
            csv.by_ref().take(64 << 10).read_to_end(&mut chunk).map_err(not_collected)?;
            csv.read_until(b'\n', &mut chunk).map_err(not_collected)?;
            tools.out.data(&chunk)?;
            chunk.clear();
        }
        tools.out.flush()?;
        note(format_args!("{}, from revision {} on", many(summary.rows, "item"), summary.revision));
        return Ok(());
    };
    let name = path.display();
    let failed = |error: io::Error| {
        Failure::refused(format_args!("{name} cannot be written: {error}; write elsewhere, or free some space"))
    };
    let replaces = fs::metadata(path).is_ok_and(|data| data.is_file() && data.len() > 0);
    // Never overwrite a file with a count sheet: it may be an earlier sheet whose counts have not been imported yet.
    if replaces && location.is_some() {
        return Err(Failure::refused(format_args!("{name} exists: remove it, or write elsewhere")));
    }
    let is_item_file = |file| {
        let sheet = ItemFile::new(file, &Options::default(), &[], Pricing::FormOnly).next_sheet();
        sheet.is_some_and(|sheet| sheet.is_ok_and(|sheet| sheet.is_own_format()))
    };
    if replaces && !is_item_file(File::open(path).map_err(failed)?) {
        return Err(Failure::refused(format_args!(
            "{name} exists and is not an item file: remove it, or write elsewhere"
        )));
    }
    let (mut csv, summary) = collect(tools, reader, prices, location).await?;
    let mut draft = Replacement::begin(path, 0o666).map_err(failed)?;
    io::copy(&mut csv, &mut draft).map_err(failed)?;
    draft.commit().map_err(failed)?;
    if replaces {
        note(format_args!("the earlier {name} was replaced"));
    }
    let Summary { rows, revision, .. } = summary;
    tools.out.json_or_line(&summary, format_args!("{name}: {}, from revision {revision} on", many(rows, "item")))
}

fn not_collected(error: io::Error) -> Failure {
    Failure::refused(format_args!(
        "the export cannot be kept in a temporary file: {error}; free some space, or set TMPDIR"
    ))
}

/// Reads all items, and returns the CSV. The columns are known only after the last item, so the pages are first spooled
/// as one line of JSON each.
async fn collect(
    tools: &Tools,
    reader: For,
    prices: Option<Decimal>,
    location: Option<String>,
) -> Result<(SpooledTempFile, Summary), Failure> {
    if let Some(location) = location {
        return collect_sheet(tools, reader, location).await;
    }
    let Prices(currency) = Prices::of(&tools.shop(false).await?);
    let mut pages = SpooledTempFile::new(IN_MEMORY);
    let mut columns = ExportColumns::new(currency).with_prices(prices);
    let mut rows = 0;
    let mut scheduled = Vec::new();
    let mut has_locations = false;
    let keep = |items: Vec<Item>| {
        let line = serde_json::to_string(&items).expect("a struct of text and numbers is always JSON");
        rows += items.len() as u64;
        for item in items {
            scheduled.extend(item.opens_at.clone().map(|opens_at| Opening { item_number: item.item_number, opens_at }));
            has_locations |= !item.locations.is_empty();
            columns.include(&stored(item));
        }
        writeln!(pages, "{line}").map_err(not_collected)
    };
    let revision = each_page(&tools.store, 0, keep).await?;
    if has_locations {
        columns = columns.with_locations(warehouse::locations(&tools.store).await?.iter().map(Into::into).collect());
    }
    Ok((csv(pages, columns, reader).map_err(not_collected)?, Summary { rows, revision, scheduled }))
}

async fn collect_sheet(tools: &Tools, reader: For, location: String) -> Result<(SpooledTempFile, Summary), Failure> {
    let (revision, read_at) = journal::newest_entry(&tools.store).await?;
    let sheet = CountSheet { location, revision };
    let mut csv = SpooledTempFile::new(IN_MEMORY);
    let mut chunk = Vec::new();
    let mut rows = 0;
    sheet.write_header(&mut chunk, reader);
    let keep = |items: Vec<Item>| {
        rows += items.iter().filter(|item| item.is_tracked() && item.parts.is_empty()).count() as u64;
        items.into_iter().for_each(|item| sheet.write_row(&mut chunk, reader, &stored(item)));
        csv.write_all(&std::mem::take(&mut chunk)).map_err(not_collected)
    };
    let revision = each_page(&tools.store, read_at, keep).await?;
    csv.rewind().map_err(not_collected)?;
    Ok((csv, Summary { rows, revision, scheduled: Vec::new() }))
}

fn csv(mut pages: SpooledTempFile, columns: ExportColumns, reader: For) -> io::Result<SpooledTempFile> {
    let mut csv = SpooledTempFile::new(IN_MEMORY);
    let mut chunk = Vec::new();
    columns.write_header(&mut chunk, reader);
    pages.rewind()?;
    for page in BufReader::new(pages).lines() {
        for item in serde_json::from_str::<Vec<Item>>(&page?)? {
            columns.write_row(&mut chunk, reader, &stored(item));
        }
        csv.write_all(&chunk)?;
        chunk.clear();
    }
    csv.rewind()?;
    Ok(csv)
}
