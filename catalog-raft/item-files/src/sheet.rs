//! Opens a file of any format: finds its table, its header, and the meanings of its columns.

use std::{borrow::Cow, collections::HashSet, io::Read, sync::LazyLock};

use catalog_model::v2::Location;

use crate::{
    COLUMNS, ColumnChoice, Faults, Options, Outline, Remedy, Unreadable, encodings, exponents,
    field::{Field, Target},
    formats::{FORMATS, Rule},
    header::{MAX_ABOVE, plain},
    header_line,
    mapping::{Mapping, languages, normalize},
    remarks::shown,
    table::{Cell, Kind, Line, MAX_BYTES, Table, delimited, product_feed, workbook},
    values::is_digits,
};

static KNOWN_NAMES: LazyLock<HashSet<String>> = LazyLock::new(|| {
    FORMATS.iter().flat_map(|format| format.fields).flat_map(|(_, names)| names.split('|')).map(plain).collect()
});

/// The rows of a file, with the meanings of its columns.
#[derive(Debug)]
pub struct Sheet {
    pub(crate) lines: Vec<Line>,
    pub(crate) mapping: Mapping,
    /// The header's line number, and its number of fields if the file is delimited text.
    pub(crate) header: (u64, Option<usize>),
    pub(crate) options: Options,
    /// Questions about the file that do not stop a script: see [`Plan::doubts`](crate::Plan::doubts).
    pub(crate) doubts: Vec<Faults>,
    notes: Vec<String>,
}

/// The header and the rows of a file, before meanings are assigned to its columns.
pub struct RawSheet {
    names: Vec<String>,
    sheets: Vec<String>,
    lines: Vec<Line>,
    header: (u64, Option<usize>),
    doubts: Vec<Faults>,
    notes: Vec<String>,
}

impl RawSheet {
    pub fn read(source: impl Read, options: &Options) -> Result<Self, Faults> {
        let chosen: Vec<_> = options.columns.iter().filter(|choice| !choice.column.is_empty()).collect();
        let named: Vec<_> =
            chosen.iter().filter(|one| one.position().is_none()).map(|one| normalize(&one.column)).collect();
        let score_with = |line: &Line, translates: bool| {
            let names: HashSet<_> =
                line.cells.iter().filter(|cell| cell.raw.len() < 1024).map(|cell| normalize(cell.text())).collect();
            let is_known = |name: &&String| {
                KNOWN_NAMES.contains(*name) || named.contains(name) || translates && languages::knows(name)
            };
            let known = names.iter().filter(is_known).count();
            // Values such as "visible" and "parent" are also known column names. So a line with many numbers scores
            // low, because a header has hardly any.
            let numbers = line.cells.iter().filter(|cell| cell.text().parse::<f64>().is_ok()).count();
            if known > numbers { known } else { known.min(1) }
        };
        let score = |line: &Line| score_with(line, true);
        let (Table { mut lines, sheets, has_commas, lacks_encoding, .. }, sheet_note) =
            table(source, options, score_with)?;
        let doubts = Vec::from_iter(lacks_encoding.then(|| doubt_about_encoding(&lines)).transpose()?.flatten());
        let Some((above, is_shaped)) = header_line::find(&lines, score) else {
            let why = format!("the file is empty: the header is {}", COLUMNS.join(","));
            return Err(Unreadable { line: 1, why }.into());
        };
        let first = &lines[above];
        let has_header = chosen.is_empty() || !named.is_empty() || is_header(first, &chosen, score(first), is_shaped);
        let mut header = (first.number, first.fields);
        let mut notes = Vec::from_iter(sheet_note);
        let names: Vec<_> = if has_header {
            let is_wide = options.reads_extra_cells || has_intact_rows(&lines[above..], has_commas);
            let width = if is_wide { lines[above..].iter().map(Line::width).max().unwrap_or(0) } else { first.width() };
            let names = (0..width).map(|column| first.text(column).to_owned()).collect();
            let starts = lines[..above].iter().filter_map(|line| line.filled().next());
            let starts: Vec<_> = starts.map(|cell| format!("\"{}\"", shown(cell.text()))).collect();
            if above > 0 {
                notes.push(format!("lines above the header were skipped: {above} ({})", starts.join(", ")));
            }
            lines.drain(..=above);
            names
        } else {
            notes.push("there is no header: the first row is an item".to_owned());
            let width = first.fields.or_else(|| lines.iter().map(Line::width).max());
            (1..=width.unwrap_or(0)).map(|position| position.to_string()).collect()
        };
        let with_end = with_empty_end(&lines, names.len(), has_commas).unwrap_or(0);
        header.1 = header.1.map(|fields| with_end.max(fields).max(names.len()));
        Ok(Self { names, sheets, lines, header, doubts, notes })
    }

    /// Assigns meanings to the columns, for a store with these locations. `outline` is filled in as far as possible,
    /// even if this fails.
    pub fn recognise(self, options: &Options, store: &[Location], outline: &mut Outline) -> Result<Sheet, Faults> {
        let Self { names, sheets, mut lines, header, doubts, mut notes } = self;
        *outline = Outline { sheets, ..Outline::of(&names, &lines) };
        // Translate headings only if the file cannot be imported without that. A newly recognised key would add the
        // items again, and newly recognised titles would turn a stock count into a list of products.
        let is_stuck = || {
            let mut lines = lines.clone();
            let mapping = Mapping::new(names.clone(), header.0, &mut lines, options, store, &mut Outline::default());
            mapping.and_then(|mapping| mapping.check_doubts(header.0, &lines)).is_err()
        };
        let translates = options.translates || names.iter().any(|name| languages::knows(name)) && is_stuck();
        let options = Options { translates, ..options.clone() };
        let mapping = Mapping::new(names, header.0, &mut lines, &options, store, outline)?;
        notes.splice(..0, mapping.describe());
        notes.extend(exponents::expand(&mapping, &mut lines).sentences());
        Ok(Sheet { lines, mapping, header, options, doubts, notes })
    }
}

impl Sheet {
    pub fn open(source: impl Read, options: &Options) -> Result<Self, Faults> {
        RawSheet::read(source, options)?.recognise(options, &[], &mut Outline::default())
    }

    /// Sentences that tell the user what was recognised and what was skipped.
    pub fn notes(&self) -> &[String] {
        &self.notes
    }

    /// Whether the file has prices in major units, which can only be read if the store has a currency.
    pub fn has_prices(&self) -> bool {
        self.mapping.has_any(&[Field::Price, Field::SalePrice, Field::LocalPrice])
    }

    /// Whether the file has a column that names the currency of its amounts.
    pub fn has_currency(&self) -> bool {
        self.mapping.has(Field::Currency)
    }

    pub fn has_stock(&self) -> bool {
        self.mapping.has_stock()
    }

    /// Whether the quantities were counted on the shelf, and so include units that are sold and not shipped.
    pub fn is_shelf(&self) -> bool {
        self.mapping.is_shelf
    }

    /// Whether the quantities are known to exclude units that are sold and not shipped.
    pub fn is_without_committed(&self) -> bool {
        self.mapping.is_without_committed
    }

    /// Whether the file has no titles, and so can only change existing items.
    pub fn is_partial(&self) -> bool {
        !self.mapping.has(Field::Title)
    }

    /// Whether the file is in the store's own format, with its five standard columns.
    pub fn is_own_format(&self) -> bool {
        self.mapping.follows(Rule::Exact)
    }

    /// An answer for each column that may hold the titles, if no title column was recognised.
    pub fn title_choices(&self) -> Vec<Remedy> {
        self.mapping.title_choices(&self.lines)
    }

    /// The file's column names, as a list for a message.
    pub fn columns(&self) -> String {
        self.mapping.found()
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

/// Asks for the encoding of a workbook that does not declare one. For Western text the question is returned as `Ok` and
/// does not stop a script, because earlier releases read such text correctly without asking.
fn doubt_about_encoding(lines: &[Line]) -> Result<Option<Faults>, Faults> {
    let cells = lines.iter().flat_map(|line| line.cells.iter().map(|cell| (line.number, &cell.raw)));
    let mut foreign = cells.filter(|(_, text)| !text.is_ascii()).peekable();
    let Some(&(line, _)) = foreign.peek() else { return Ok(None) };
    let bytes: Vec<_> = foreign.flat_map(|(_, text)| text.chars().chain([' '])).map(|c| c as u8).collect();
    let why = "the workbook does not say which encoding its text has: say so with --encoding".to_owned();
    let question = encodings::question(line, why, &bytes);
    if question.remedies.iter().any(|remedy| remedy.is_suggested) { Ok(Some(question)) } else { Err(question) }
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
    if let Some(found) =
        workbook::read(&bytes, options.sheet.as_deref(), options.encoding, has_items).map_err(refuse)?
    {
        return Ok(found);
    }
    let encoding = options.encoding.or_else(|| product_feed::encoding_of(&bytes));
    let decoded: Option<Cow<'_, str>> = match encoding.map(|encoding| encoding.decode(&bytes)) {
        Some((_, used, true)) => {
            return Err(refuse(format!("the file is not in {}: name another --encoding", used.name())));
        }
        other => other.map(|(text, ..)| text),
    };
    let text = decoded.as_deref().map_or(&bytes[..], str::as_bytes);
    let table = if product_feed::is_feed(text) {
        product_feed::read(text).map_err(Faults::from)
    } else {
        delimited::read(text, |line| score(line, true))
    };
    Ok((table?, options.sheet.as_ref().map(|_| "--sheet was ignored: this is not a workbook".to_owned())))
}
