//! Opens a file of any format: finds its table, its header, and what its columns mean.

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

/// The rows of a file whose columns are understood.
#[derive(Debug)]
pub struct Sheet {
    pub(crate) lines: Vec<Line>,
    pub(crate) mapping: Mapping,
    /// The line of the header, and its number of fields.
    pub(crate) header: (u64, Option<usize>),
    pub(crate) options: Options,
    /// See [`Plan::doubts`](crate::Plan::doubts).
    pub(crate) doubts: Vec<Faults>,
    notes: Vec<String>,
}

/// The header and the rows of a file, before its columns have meanings.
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
            // Values such as "visible" and "parent" are names of columns too, but a header has hardly any numbers.
            let numbers = line.cells.iter().filter(|cell| cell.text().parse::<f64>().is_ok()).count();
            if known > numbers { known } else { known.min(1) }
        };
        let score = |line: &Line| score_with(line, true);
        let (Table { mut lines, sheets, has_commas, lacks_encoding, .. }, sheet_note) =
            table(source, options, score_with)?;
        let doubts = Vec::from_iter(lacks_encoding.then(|| doubt_about_encoding(&lines)).transpose()?.flatten());
        let Some((above, is_shaped)) = header_line::find(&lines, score) else {
            return Err(
                Unreadable { line: 1, why: format!("the file is empty: the header is {}", COLUMNS.join(",")) }.into()
            );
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
            notes.extend(
                (above > 0).then(|| format!("lines above the header were skipped: {above} ({})", starts.join(", "))),
            );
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

    /// Finds the meanings for a store with these locations, and fills in `outline` as far as it gets.
    pub fn recognise(self, options: &Options, store: &[Location], outline: &mut Outline) -> Result<Sheet, Faults> {
        let Self { names, sheets, mut lines, header, doubts, mut notes } = self;
        *outline = Outline { sheets, ..Outline::of(&names, &lines) };
        // A file that needs no translation gets none: another key would add its items again, and titles would stop its count.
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

    /// What was recognised and what was skipped, each a sentence.
    pub fn notes(&self) -> &[String] {
        &self.notes
    }

    /// Whether it has prices in major units, which need a currency.
    pub fn has_prices(&self) -> bool {
        self.mapping.has_any(&[Field::Price, Field::SalePrice, Field::LocalPrice])
    }

    /// Whether it names the currency of its amounts.
    pub fn has_currency(&self) -> bool {
        self.mapping.has(Field::Currency)
    }

    pub fn has_stock(&self) -> bool {
        self.mapping.has_stock()
    }

    /// Whether those were counted on the shelf, with the units that are sold and not shipped.
    pub fn is_shelf(&self) -> bool {
        self.mapping.is_shelf
    }

    /// Whether they are known to leave those out.
    pub fn is_without_committed(&self) -> bool {
        self.mapping.is_without_committed
    }

    /// Whether it has no titles, and so can only change existing items.
    pub fn is_partial(&self) -> bool {
        !self.mapping.has(Field::Title)
    }

    /// Whether it has our five columns.
    pub fn is_own_format(&self) -> bool {
        self.mapping.follows(Rule::Exact)
    }

    /// The columns that may have its titles, if none was recognised.
    pub fn title_choices(&self) -> Vec<Remedy> {
        self.mapping.title_choices(&self.lines)
    }

    /// The names of its columns, for a message.
    pub fn columns(&self) -> String {
        self.mapping.found()
    }
}

/// Whether cells beyond the last heading are columns too. In a text they may have slipped there, unless the header has
/// room for them.
fn has_intact_rows(table: &[Line], has_commas: bool) -> bool {
    table.iter().all(|line| line.fields == table[0].fields) && !(has_commas && table[1..].iter().all(may_be_split))
}

/// Whether two cells may be one price with a decimal comma.
fn may_be_split(line: &Line) -> bool {
    line.cells.windows(2).any(|pair| {
        let ([before, after], is_bare) =
            ([&pair[0], &pair[1]].map(Cell::text), pair.iter().all(|cell| cell.kind == Kind::Bare));
        let whole = money::split_price(before).1;
        is_bare
            && is_digits(whole)
            && before.ends_with(whole)
            && after.starts_with(|c: char| c.is_ascii_digit())
            && !after.contains('.')
    })
}

/// The number of fields of the rows, if most have as many, and none has a value beyond the header's `width`. Some programs end each
/// row with a separator. But `8,90,` may also be a price with a decimal comma before an empty cell.
fn with_empty_end(lines: &[Line], width: usize, has_commas: bool) -> Option<usize> {
    let fields = lines.iter().map(|line| line.fields).max()?;
    let longest = || lines.iter().filter(|line| line.fields == fields);
    let is_regular = longest().count() * 2 > lines.len() && lines.iter().all(|line| line.width() <= width);
    fields.filter(|_| is_regular && !(has_commas && longest().all(may_be_split)))
}

/// With columns given by position, a header is a row that has words where numbers belong.
fn is_header(first: &Line, chosen: &[&ColumnChoice], score: usize, is_shaped: bool) -> bool {
    use Field::{Cost, ItemNumber, OnHand, Price, Quantity};
    let numeric =
        chosen.iter().filter(|one| matches!(one.target, Target::Field(Price | Cost | Quantity | OnHand | ItemNumber)));
    let cells: Vec<_> = numeric.filter_map(|one| Some(first.text(one.position()?))).collect();
    let is_word = |text: &&str| (is_shaped || !text.is_empty()) && !text.contains(|c: char| c.is_ascii_digit());
    score > 1 || !cells.is_empty() && cells.iter().all(is_word)
}

/// Western text stops no script, because it was read correctly before there was this question.
fn doubt_about_encoding(lines: &[Line]) -> Result<Option<Faults>, Faults> {
    let cells = lines.iter().flat_map(|line| line.cells.iter().map(|cell| (line.number, &cell.raw)));
    let mut foreign = cells.filter(|(_, text)| !text.is_ascii()).peekable();
    let Some(&(line, _)) = foreign.peek() else { return Ok(None) };
    let bytes: Vec<_> = foreign.flat_map(|(_, text)| text.chars().chain([' '])).map(|c| c as u8).collect();
    let why = "the workbook does not say which encoding its text has: say so with --encoding".to_owned();
    let question = encodings::question(line, why, &bytes);
    if question.remedies.iter().any(|remedy| remedy.is_suggested) { Ok(Some(question)) } else { Err(question) }
}

/// `score` counts the known headers in a row, with or without those in other languages.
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
    if let Some(found) = workbook::read(
        &bytes,
        options.sheet.as_deref(),
        options.encoding,
        |table| has_items(table, false),
        |table| has_items(table, true),
    )
    .map_err(refuse)?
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
