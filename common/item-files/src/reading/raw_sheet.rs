//! Opens a file of any format: finds its table, its header and its rows, and then has its columns recognised.

use std::{borrow::Cow, collections::HashSet, io::Read, sync::LazyLock};

use catalog_model::v2::Location;

use crate::{
    COLUMNS, Code, ColumnChoice, Faults, HeaderRow, Notes, Options, Outline, OutlineColumn, OutlineRow, OutlineSheet,
    Places, Remedy, Role, Sheet, Unreadable,
    columns::GUARD_COLUMN,
    entries::{notation, values::is_digits},
    mapping::{
        Headings, Mapping,
        field::{Field, Target},
        formats::FORMATS,
        languages, normalize,
    },
    reading::{
        encodings,
        header::{self, MAX_ABOVE, plain},
        heading_rows::Marked,
        other_sheets::{OtherSheets, listed},
        table::{Cell, Kind, Line, MAX_BYTES, Table, delimited, product_feed, workbook},
    },
    writing::guard::unguarded,
};

/// The most columns times rows of a table, empty cells included, because the work grows with that product.
const MAX_AREA: usize = 200_000_000;

static KNOWN_NAMES: LazyLock<HashSet<String>> = LazyLock::new(|| {
    FORMATS.iter().flat_map(|format| format.fields).flat_map(|(_, names)| names.split('|')).map(plain).collect()
});

/// The header and the rows of a file, before meanings are assigned to its columns.
pub struct RawSheet {
    headings: Headings,
    /// The header's number of fields, if the file is delimited text.
    fields: Option<usize>,
    lines: Vec<Line>,
    outline: Outline,
    doubt_about_sheets: Option<Faults>,
    doubt_about_headings: Option<Faults>,
    notes: Notes,
}

/// Counts the known headings in a row, to find the header and the sheet with the items.
struct Scorer {
    /// The headings by which the user has named columns.
    named: Vec<String>,
}

impl Scorer {
    fn new(options: &Options) -> Self {
        let chosen = options.columns.iter().filter(|choice| !choice.column.is_empty() && choice.position().is_none());
        Self { named: chosen.map(|choice| normalize(&choice.column)).collect() }
    }

    /// Foreign headings count only if `translates`.
    fn score(&self, line: &Line, translates: bool) -> usize {
        let names: HashSet<_> =
            line.cells.iter().filter(|cell| cell.raw.len() < 1024).map(|cell| normalize(cell.text())).collect();
        let is_known = |name: &&String| {
            KNOWN_NAMES.contains(*name) || self.named.contains(name) || translates && languages::knows(name)
        };
        let known = names.iter().filter(is_known).count();
        // Values such as "visible" and "parent" are also known column names. So a line with many numbers scores low,
        // because a header has hardly any.
        let numbers = line.cells.iter().filter(|cell| cell.text().parse::<f64>().is_ok()).count();
        if known > numbers { known } else { known.min(1) }
    }
}

impl RawSheet {
    /// Reads a whole file.
    pub fn read(source: impl Read, options: &Options) -> Result<Self, Faults> {
        let scorer = Scorer::new(options);
        let (table, note) = table(source, options, |line, translates| scorer.score(line, translates))?;
        let mut sheet = Self::of(table, options)?;
        note.into_iter().for_each(|note| _ = sheet.notes.say(note));
        Ok(sheet)
    }

    pub fn rows(&self) -> usize {
        self.lines.len()
    }

    pub fn of(mut table: Table, options: &Options) -> Result<Self, Faults> {
        let scorer = Scorer::new(options);
        let others = std::mem::take(&mut table.others);
        let first_sheet = OutlineSheet { name: table.name.clone(), rows: table.rows(), is_read: true, is_alike: true };
        if table.lacks_encoding {
            let read = [&table].into_iter().chain(others.iter().filter(|_| options.reads_all_sheets));
            check_ascii(read.flat_map(|one| &one.lines))?;
        }
        let header = find_header(&table.lines, options, !scorer.named.is_empty(), |line| scorer.score(line, true))?;
        let mut sheet = Self::below_header(table, header, options);

        let line = sheet.headings.line;
        let refuse = |why| Faults::from(Unreadable { line, why });
        if !sheet.outline.sheets.is_empty() {
            sheet.add_sheets(first_sheet, others, options).map_err(refuse)?;
        }
        let columns = sheet.headings.names.len();
        if columns.saturating_mul(sheet.rows()) > MAX_AREA {
            let size = format!("{columns} columns of {} rows are more than {MAX_AREA} cells", sheet.rows());
            return Err(refuse(format!("{size}: delete stray values to the right of the table, or split it")));
        }
        sheet.remove_guard();
        sheet.remove_headings(options).map_err(refuse)?;
        if !sheet.headings.places.is_empty() {
            let name = |line: &Line| sheet.headings.places.split(line.number).0.unwrap_or_default().to_owned();
            let names: Vec<_> = sheet.lines.iter().map(name).collect();
            sheet.add_column("Sheet name", &names);
        }
        Ok(sheet)
    }

    /// Splits a table into its header, at the index `above`, and its rows.
    fn below_header(table: Table, (above, has_header): (usize, bool), options: &Options) -> Self {
        let Table { mut lines, sheets, has_commas, .. } = table;
        let first = &lines[above];
        let line = first.number;
        let fields = first.fields;
        let mut outline = Outline { sheets, header_row: has_header.then_some(line), ..Outline::default() };
        let mut notes = Notes::default();
        let names: Vec<_> = if has_header {
            let is_wide = options.reads_extra_cells || has_intact_rows(&lines[above..], has_commas);
            let width = if is_wide { lines[above..].iter().map(Line::width).max().unwrap_or(0) } else { first.width() };
            let names = (0..width).map(|column| first.text(column).to_owned()).collect();
            if above > 0 {
                let starts = lines[..above].iter().filter_map(|line| line.filled().next()).map(Cell::text);
                notes.say(format!("lines above the header were skipped: {above} ({})", listed(starts)));
            }
            outline
                .rows
                .extend(lines[..above].iter().take(MAX_ABOVE).map(|line| OutlineRow::of(line, Role::AboveHeader)));
            outline.rows.push(OutlineRow::of(first, Role::Header));
            lines.drain(..=above);
            names
        } else {
            notes.say("there is no header: the first row is an item");
            let width = first.fields.or_else(|| lines.iter().map(Line::width).max());
            (1..=width.unwrap_or(0)).map(|position| position.to_string()).collect()
        };
        let with_end = with_empty_end(&lines, names.len(), has_commas).unwrap_or(0);
        let fields = fields.map(|fields| with_end.max(fields).max(names.len()));
        let headings = Headings { names, line, added: 0, places: Places::default() };
        Self { headings, fields, lines, outline, doubt_about_sheets: None, doubt_about_headings: None, notes }
    }

    /// Describes the sheets of a workbook, and appends the similar ones or asks about them.
    fn add_sheets(&mut self, first: OutlineSheet, others: Vec<Table>, options: &Options) -> Result<(), String> {
        let Self { headings, lines, outline, .. } = self;
        let others = OtherSheets::compare(others, &headings.names, outline.header_row.is_some());
        outline.visible_sheets = [first.clone()].into_iter().chain(others.outline(options.reads_all_sheets)).collect();
        if options.reads_all_sheets {
            let offset = headings.places.add(&first.name);
            lines.iter_mut().for_each(|line| line.number += offset);
            outline.rows.iter_mut().for_each(|row| row.line += offset);
            headings.line += offset;
            let read = outline.visible_sheets.iter().filter(|sheet| sheet.is_read).map(|sheet| &*sheet.name);
            self.notes.say(format!("sheets that were read: {}", listed(read)));
            let hidden =
                outline.sheets.iter().filter(|name| outline.visible_sheets.iter().all(|one| one.name != **name));
            let hidden = listed(hidden.map(String::as_str));
            if !hidden.is_empty() {
                self.notes.say(format!("hidden sheets were skipped: {hidden}"));
            }
            self.notes.absorb(others.append(&mut headings.names, lines, &mut headings.places)?);
        } else if options.sheet.is_none() {
            let earlier = others.ask_about_earlier(&first.name, headings.line);
            self.doubt_about_sheets = earlier.or_else(|| others.ask_about_alike(&first.name, headings.line));
            others.warn(&mut self.notes);
        }
        Ok(())
    }

    /// Restores the texts of a guarded export. In any other file, an apostrophe inside a text belongs to that text.
    fn remove_guard(&mut self) {
        if !self.headings.names.iter().any(|name| plain(name) == plain(GUARD_COLUMN)) {
            return;
        }
        for cell in self.lines.iter_mut().flat_map(|line| &mut line.cells) {
            if let Cow::Owned(text) = unguarded(&cell.raw) {
                cell.raw = text.into();
            }
        }
    }

    fn remove_headings(&mut self, options: &Options) -> Result<(), String> {
        let read = self.outline.visible_sheets.iter().filter(|sheet| sheet.is_read);
        let sheets: Vec<_> = read.map(|sheet| &*sheet.name).collect();
        let marked = Marked::find(&self.lines, &options.heading_rows, &sheets, &self.headings.places)?;
        self.doubt_about_headings = options.heading_rows.is_empty().then(|| marked.doubt()).flatten();
        marked.describe(&mut self.notes);
        self.outline.rows.extend(marked.outline());
        let groups = marked.groups();
        let numbers = marked.into_numbers();
        self.lines.retain(|line| !numbers.contains(&line.number));
        if !groups.is_empty() {
            self.add_column("Group heading", &groups);
        }
        Ok(())
    }

    /// Adds a column that the user can give a meaning, with one of `texts` for each row.
    fn add_column(&mut self, name: &str, texts: &[String]) {
        let width = self.headings.names.len();
        self.lines.iter_mut().zip(texts).for_each(|(line, text)| line.add_column(width, text));
        self.headings.names.push(name.to_owned());
        self.headings.added += 1;
        self.fields = self.fields.map(|fields| fields + 1);
    }

    /// Assigns meanings to the columns, for a store with these locations. `outline` is filled in as far as possible,
    /// even if this fails.
    pub fn recognise(self, options: &Options, store: &[Location], outline: &mut Outline) -> Result<Sheet, Faults> {
        let Self { headings, mut lines, .. } = self;
        let header = (headings.line, self.fields);
        let columns = OutlineColumn::all(&headings.names, &lines, &headings.places);
        *outline = Outline { columns, places: headings.places.clone(), ..self.outline };
        let skips_sheet = outline.visible_sheets.iter().any(|sheet| !sheet.is_read && sheet.rows > 0);
        outline.needs_review = self.doubt_about_headings.is_some() || skips_sheet && options.sheet.is_none();
        let order = &outline.sheets;
        outline.visible_sheets.sort_by_cached_key(|sheet| order.iter().position(|name| *name == sheet.name));
        // Translate headings only if the file cannot be imported without that. A newly recognised key would add the
        // items again, and newly recognised titles would turn a stock count into a list of products.
        let is_stuck = || {
            let mut lines = lines.clone();
            let mapping = Mapping::new(headings.clone(), &mut lines, options, store, &mut outline.clone());
            mapping.and_then(|mapping| mapping.check_doubts(header.0, &lines, options)).is_err()
        };
        let translates = options.translates || headings.names.iter().any(|name| languages::knows(name)) && is_stuck();
        let options = Options { translates, ..options.clone() };
        let mapping = Mapping::new(headings, &mut lines, &options, store, outline);
        // Ask about the sheets first, because other sheets have other columns.
        self.doubt_about_sheets.map_or(Ok(()), Err)?;
        let as_header = outline.header_row.is_none().then(|| {
            let (_, line) = outline.places.split(header.0);
            Remedy::new("header_row", line.to_string(), format!("if line {line} is the header"))
        });
        let mapping = mapping.map_err(|mut faults| {
            faults.remedies.extend(as_header.clone().filter(|_| faults.code == Code::NoMeanings));
            faults
        })?;
        let headings = self.doubt_about_headings.filter(|_| mapping.format.is_generic());
        let mut notes = mapping.describe();
        notes.absorb(self.notes);
        notation::simplify(&mapping, &mut lines, &mut notes);
        Ok(Sheet { lines, mapping, header, options, headings, as_header, notes })
    }
}

/// The index of the line that is or would be the header, and whether it is one. `has_names` is true if the user has
/// named columns by their headings.
fn find_header(
    lines: &[Line],
    options: &Options,
    has_names: bool,
    score: impl Fn(&Line) -> usize,
) -> Result<(usize, bool), Unreadable> {
    let Some((above, is_shaped)) = header::find(lines, &score) else {
        let why = format!("the file is empty: the header is {}", COLUMNS.join(","));
        return Err(Unreadable { line: 1, why });
    };
    let first = &lines[above];
    let chosen = options.columns.iter().filter(|choice| !choice.column.is_empty() && choice.target != Target::Nothing);
    let chosen: Vec<_> = chosen.collect();
    match options.header_row {
        Some(HeaderRow::Missing) => Ok((above, false)),
        Some(HeaderRow::Line(line)) => {
            let why = "no row begins in this line: name the line that has the header".to_owned();
            lines.iter().position(|one| one.number == line).map(|at| (at, true)).ok_or(Unreadable { line, why })
        }
        None if has_names => Ok((above, true)),
        None if chosen.is_empty() => Ok((above, is_shaped || score(first) > 0 || !first.has_number())),
        None => Ok((above, is_header(first, &chosen, score(first), is_shaped))),
    }
}

/// Whether cells to the right of the last heading are real columns. In delimited text they may have shifted there,
/// unless all rows have as many fields as the header.
fn has_intact_rows(table: &[Line], has_commas: bool) -> bool {
    table.iter().all(|line| line.fields == table[0].fields) && !(has_commas && table[1..].iter().all(may_be_split))
}

/// Whether two adjacent cells may be one price that was split at its decimal comma.
fn may_be_split(line: &Line) -> bool {
    line.cells.windows(2).any(|pair| {
        let [before, after] = [&pair[0], &pair[1]].map(Cell::text);
        let whole = money::split_price(before).1;
        pair.iter().all(|cell| cell.kind == Kind::Bare)
            && is_digits(whole)
            && before.ends_with(whole)
            && after.starts_with(|c: char| c.is_ascii_digit())
            && !after.contains('.')
    })
}

/// The number of fields per row, if most rows have that many and no row has a value beyond the header's `width`. This
/// accepts programs that end each row with a separator. Returns `None` if rows such as `8,90,` may instead have a
/// decimal comma before an empty cell.
fn with_empty_end(lines: &[Line], width: usize, has_commas: bool) -> Option<usize> {
    let fields = lines.iter().map(|line| line.fields).max()?;
    let longest = || lines.iter().filter(|line| line.fields == fields);
    let is_regular = longest().count() * 2 > lines.len() && lines.iter().all(|line| line.width() <= width);
    if is_regular && !(has_commas && longest().all(may_be_split)) { fields } else { None }
}

/// Whether the first row is a header, when the user has given columns by position. It is if it has several known names,
/// or words in the numeric columns.
fn is_header(first: &Line, chosen: &[&ColumnChoice], score: usize, is_shaped: bool) -> bool {
    use Field::{Cost, ItemNumber, OnHand, Price, Quantity};
    let numeric =
        chosen.iter().filter(|one| matches!(one.target, Target::Field(Price | Cost | Quantity | OnHand | ItemNumber)));
    let cells: Vec<_> = numeric.filter_map(|one| Some(first.text(one.position()?))).collect();
    let is_word = |text: &&str| (is_shaped || !text.is_empty()) && !text.contains(|c: char| c.is_ascii_digit());
    score > 1 || !cells.is_empty() && cells.iter().all(is_word)
}

/// Asks for the encoding of a workbook that does not declare one, unless its text is ASCII.
fn check_ascii<'a>(mut lines: impl Iterator<Item = &'a Line>) -> Result<(), Faults> {
    let Some(line) = lines.find(|line| line.cells.iter().any(|cell| !cell.raw.is_ascii())) else { return Ok(()) };
    let bytes: Vec<_> = line.cells.iter().flat_map(|cell| cell.raw.chars().chain([' '])).map(|c| c as u8).collect();
    let why = "the workbook does not say which encoding its text has: choose it".to_owned();
    Err(encodings::question(line.number, why, &bytes))
}

/// Reads a workbook, a feed or delimited text into a table, with an optional note for the user. `score` counts the
/// known headings in a row, including foreign ones if its second argument is true.
fn table(
    source: impl Read,
    options: &Options,
    score: impl Fn(&Line, bool) -> usize,
) -> Result<(Table, Option<String>), Faults> {
    let refuse = |why| Faults::from(Unreadable { line: 1, why });
    let mut bytes = Vec::new();
    let read = source.take(MAX_BYTES as u64 + 1).read_to_end(&mut bytes);
    if read.map_err(|error| refuse(format!("the file cannot be read: {error}")))? > MAX_BYTES {
        return Err(refuse(format!("the file has more than {} GiB: split it", MAX_BYTES >> 30)));
    }
    let has_items =
        |table: &Table, translates| table.lines.iter().take(MAX_ABOVE + 1).any(|line| score(line, translates) > 1);
    if let Some(found) = workbook::read(&bytes, options, has_items).map_err(refuse)? {
        return Ok(found);
    }
    let text = encodings::decode(&bytes, options.encoding)?;
    let table = if product_feed::is_feed(&text) {
        product_feed::read(&text)
    } else {
        delimited::read(&text, |line| score(line, true))
    };
    let names_sheets = options.sheet.is_some() || options.reads_all_sheets;
    Ok((table?, names_sheets.then(|| "the choice of sheets was ignored: this is not a workbook".to_owned())))
}
