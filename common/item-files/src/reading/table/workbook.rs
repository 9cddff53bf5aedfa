//! Reads the sheets of an `.xlsx`, `.xls` or `.ods` workbook into tables, after checking the workbook's unpacked size.

use std::{
    error::Error,
    fmt,
    io::{self, Cursor, Read},
};

use calamine::{CellType, Data, Ods, Range, Reader, Sheet, SheetType, SheetVisible, Sheets, Xls, XlsOptions, Xlsx};
use encoding_rs::Encoding;

use zip::ZipArchive;

use super::{Cell, Kind, Line, MAX_COLUMNS, Table, cell_name, expansion::Expansion};
use crate::{
    Options,
    messages::escaping::{escaped, shown},
    reading::header::MAX_ABOVE,
};

/// The maximum size of an unpacked workbook.
const MAX_UNPACKED: u64 = 256 << 20;
/// The maximum size of the cells in memory. This needs its own limit, because a small file can repeat a long shared
/// string in any number of cells.
const MAX_CELL_BYTES: usize = 512 << 20;

const SPLIT: &str = "split it, or save its sheet as CSV";

type Fallible<T> = Result<T, Box<dyn Error>>;

/// A workbook is intact, but beyond a limit. The text says which, and what to do. Saving it again would not help.
#[derive(Debug)]
struct TooLarge(String);

impl fmt::Display for TooLarge {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "the workbook is too large: {}", self.0)
    }
}

impl Error for TooLarge {}

struct Workbook<'a> {
    sheets: Sheets<Cursor<&'a [u8]>>,
    /// Whether the workbook's formulas may never have been calculated, so that a stored result of 0 may be a
    /// placeholder.
    is_stale: bool,
    lacks_encoding: bool,
}

/// Reads one sheet, with the others as its `others`, and returns it with a note if there are other sheets. Returns
/// `None` if the file is not a workbook.
///
/// The sheet is the one in `options`, or else the first visible sheet that `has_items` by its English headings. Failing
/// that, it is the first that `has_items` when the second argument allows foreign headings.
pub fn read(
    bytes: &[u8],
    options: &Options,
    has_items: impl Fn(&Table, bool) -> bool,
) -> Result<Option<(Table, Option<String>)>, String> {
    let damaged = |error: Box<dyn Error>| {
        if error.is::<TooLarge>() {
            return error.to_string();
        }
        format!("the workbook cannot be read ({}): save it again, or as CSV", escaped(&error.to_string()))
    };
    let Some(mut workbook) = open(bytes, options.encoding).map_err(damaged)? else { return Ok(None) };
    let sheets = workbook.sheets.sheets_metadata().to_vec();
    let wanted = options.sheet.as_deref();
    let names = sheets.iter().map(|sheet| shown(&sheet.name)).collect::<Vec<_>>().join(", ");
    let mut chosen: Option<(Table, &str)> = None;
    let mut room = MAX_CELL_BYTES;
    for sheet in sheets.iter().filter(|sheet| sheet.typ == SheetType::WorkSheet) {
        if wanted
            .map_or(sheet.visible == SheetVisible::Visible, |name| name == sheet.name || name == escaped(&sheet.name))
        {
            let table = cells(&mut workbook, &sheet.name, usize::MAX, &mut room).map_err(damaged)?;
            let is_found = has_items(&table, false);
            let is_better =
                |first: &Table| first.lines.is_empty() || !has_items(first, true) && has_items(&table, true);
            if is_found || chosen.as_ref().is_none_or(|(first, _)| is_better(first)) {
                chosen = Some((table, &sheet.name));
            }
            if is_found {
                break;
            }
        }
    }
    let (mut table, name) = chosen.ok_or_else(|| format!("choose one of these sheets: {names}"))?;
    let is_other = |sheet: &&Sheet| {
        sheet.typ == SheetType::WorkSheet && sheet.visible == SheetVisible::Visible && sheet.name != name
    };
    let position = |name: &str| sheets.iter().position(|sheet| sheet.name == name);
    for sheet in sheets.iter().filter(is_other) {
        let mut other = if options.reads_all_sheets {
            cells(&mut workbook, &sheet.name, usize::MAX, &mut room).map_err(damaged)?
        } else {
            // Damage in a sheet that is not imported must not stop the import.
            let start = cells(&mut workbook, &sheet.name, MAX_ABOVE + 1, &mut room);
            start.unwrap_or_else(|_| Table { name: sheet.name.clone(), ..Table::default() })
        };
        other.is_passed_over = position(&sheet.name) < position(name);
        table.others.push(other);
    }
    table.lacks_encoding = workbook.lacks_encoding;
    table.sheets =
        sheets.iter().filter(|sheet| sheet.typ == SheetType::WorkSheet).map(|sheet| sheet.name.clone()).collect();
    let note = format!("only the sheet {} was read, of: {names}", shown(name));
    Ok(Some((table, (sheets.len() > 1 && wanted.is_none() && !options.reads_all_sheets).then_some(note))))
}

/// Opens a workbook, or returns `None` if the file is not one. `encoding` applies only to formats before Excel 97,
/// because later formats use Unicode.
fn open<'a>(bytes: &'a [u8], encoding: Option<&'static Encoding>) -> Fallible<Option<Workbook<'a>>> {
    if bytes.starts_with(&[0xD0, 0xCF, 0x11, 0xE0]) {
        let mut options = XlsOptions::default();
        options.max_cells = MAX_CELL_BYTES / size_of::<Data>();
        options.force_codepage = encoding.and_then(codepage::from_encoding);
        let lacks_encoding = options.force_codepage.is_none() && lacks_code_page(bytes);
        let sheets = Sheets::Xls(Xls::new_with_options(Cursor::new(bytes), options)?);
        // No record proves a calculation: libraries that calculate nothing write `RECALCID` too.
        return Ok(Some(Workbook { sheets, is_stale: true, lacks_encoding }));
    }
    if !bytes.starts_with(b"PK\x03\x04") {
        return Ok(None);
    }
    let mut archive = ZipArchive::new(Cursor::new(bytes)).map_err(|_| "it is damaged or cut off")?;
    let is_ods = archive.index_for_name("content.xml").is_some();
    if !is_ods && archive.index_for_name("[Content_Types].xml").is_none() {
        return Ok(None);
    }
    let mut left = MAX_UNPACKED;
    for index in 0..archive.len() {
        // Measure each part by unpacking it, because the sizes that a ZIP archive declares may be wrong.
        let mut part = archive.by_index(index)?.take(left + 1);
        let expansion = Expansion::of(&mut part);
        io::copy(&mut part, &mut io::sink())?;
        let size = (left + 1 - part.limit()).max(expansion.bytes);
        left = left.checked_sub(size).ok_or_else(|| {
            let limit = format!("it unpacks to more than {} MiB", MAX_UNPACKED >> 20);
            TooLarge(match expansion.far_cell {
                Some((row, column)) => format!(
                    "the cell {} has a value far from the others, so {limit}: delete that cell's row or column",
                    cell_name(column.saturating_sub(1), row)
                ),
                None => format!("{limit}: {SPLIT}"),
            })
        })?;
    }
    let mut settings = String::new();
    if let Ok(mut part) = archive.by_name(if is_ods { "meta.xml" } else { "xl/workbook.xml" }) {
        // Ignore errors: if the settings are not valid text, they are treated as empty.
        let _ = part.read_to_string(&mut settings);
    }
    let has_any = |texts: &[&str]| texts.iter().any(|text| settings.contains(text));
    let (sheets, is_stale) = if is_ods {
        let is_calculated = has_any(&["LibreOffice", "OpenOffice", "MicrosoftOffice"]);
        (Sheets::Ods(Ods::new(Cursor::new(bytes))?), !is_calculated)
    } else {
        (Sheets::Xlsx(Xlsx::new(Cursor::new(bytes))?), has_any(&["fullCalcOnLoad=\"1\"", "fullCalcOnLoad=\"true\""]))
    };
    Ok(Some(Workbook { sheets, is_stale, lacks_encoding: false }))
}

/// Whether an `.xls` file is of Excel 95 and names no code page. calamine does not tell, and would read any such text
/// as Latin-1.
fn lacks_code_page(bytes: &[u8]) -> bool {
    // A workbook's stream starts at a multiple of 64 bytes with the record BOF, which has the version. The record
    // CODEPAGE is among the next few. See Microsoft's specification [MS-XLS].
    let starts = (0..bytes.len()).step_by(64).map(|at| &bytes[at..bytes.len().min(at + 256)]);
    let mut old_workbooks = starts.filter(|start| matches!(start, [0x09, 0x08, _, 0, 0, 5, 5, 0, ..]));
    old_workbooks.any(|start| !start.windows(4).any(|head| head == [0x42, 0, 2, 0]))
}

/// Reads the cells of one sheet, and keeps its first `most` rows. `room` is the unused part of [`MAX_CELL_BYTES`], and
/// is reduced by the size of these cells.
fn cells(workbook: &mut Workbook<'_>, sheet: &str, most: usize, room: &mut usize) -> Fallible<Table> {
    let is_stale = workbook.is_stale;
    let workbook = &mut workbook.sheets;
    let mut table = Table { name: sheet.to_owned(), ..Table::default() };
    let mut line = Line::default();
    let mut add = |(row, column): (u32, u32), value: Option<(String, Kind)>| -> Fallible<()> {
        let number = u64::from(row) + 1;
        if number != line.number {
            table.push(std::mem::replace(&mut line, Line { number, ..Line::default() })).map_err(|at| at.why)?;
            table.limit(most);
        }
        let Some((raw, kind)) = value else { return Ok(()) };
        let too_large = || TooLarge(format!("its cells take more than {} MiB: {SPLIT}", MAX_CELL_BYTES >> 20));
        *room = room.checked_sub(size_of::<Line>() + raw.len()).ok_or_else(too_large)?;
        if line.cells.len() == MAX_COLUMNS {
            return Err(format!("a row has more than {MAX_COLUMNS} cells").into());
        }
        line.cells.push(Cell { column: column as usize, raw: raw.into(), kind });
        Ok(())
    };
    if let Sheets::Xlsx(workbook) = workbook {
        // Read cell by cell, because a calamine `Range` allocates memory for all empty cells up to the last used one.
        let mut reader = workbook.worksheet_cells_reader(sheet)?;
        while let Some(cell) = reader.next_cell_with_formula_metadata()? {
            let data = Data::from(cell.value);
            let is_placeholder = data == Data::Empty || is_stale && matches!(data, Data::Float(0.0) | Data::Int(0));
            add(cell.pos, if cell.formula.is_some() && is_placeholder { uncomputed() } else { value(&data) })?;
        }
    } else {
        let range = workbook.worksheet_range(sheet)?;
        let formulas = if is_stale { workbook.worksheet_formula(sheet)? } else { Range::empty() };
        // If any formula has a real result, a spreadsheet has calculated all of them, so zeros are not placeholders.
        let is_placeholder = |at| range.get_value(at).is_none_or(|data| matches!(&*data.to_string(), "" | "0"));
        let lack_results = positioned(&formulas).all(|(at, _)| is_placeholder(at));
        let formulas = if lack_results { formulas } else { Range::empty() };
        let mut open = positioned(&formulas).map(|(at, _)| at).peekable();
        for (at, data) in positioned(&range) {
            while let Some(earlier) = open.next_if(|formula| *formula < at) {
                add(earlier, uncomputed())?;
            }
            add(at, if open.next_if_eq(&at).is_some() { uncomputed() } else { value(data) })?;
        }
        open.try_for_each(|at| add(at, uncomputed()))?;
    }
    table.push(line).map_err(|at| at.why)?;
    Ok(table)
}

/// The non-empty cells of a range, each with its row and column in the sheet.
fn positioned<T: CellType>(range: &Range<T>) -> impl Iterator<Item = ((u32, u32), &T)> {
    let (top, left) = range.start().unwrap_or_default();
    range.used_cells().map(move |(row, column, cell)| ((top + row as u32, left + column as u32), cell))
}

fn uncomputed() -> Option<(String, Kind)> {
    Some(("(a formula)".to_owned(), Kind::Uncomputed))
}

fn value(data: &Data) -> Option<(String, Kind)> {
    Some(match data {
        Data::Empty => return None,
        // Round to the 15 digits that spreadsheets show. Further digits are floating-point noise, as in
        // 19.989999999999998.
        Data::Float(number) if number.fract() != 0.0 => {
            (format!("{number:.14e}").parse().unwrap_or(*number).to_string(), Kind::Number)
        }
        Data::Float(_) | Data::Int(_) => (data.to_string(), Kind::Number),
        // Mark dates, so that a price that the spreadsheet mistook for a date is not read as the date's serial number.
        Data::DateTime(_) | Data::DateTimeIso(_) | Data::DurationIso(_) => ("(a date)".to_owned(), Kind::Date),
        Data::String(_) | Data::Bool(_) | Data::Error(_) => (data.to_string(), Kind::Quoted),
    })
}
