//! Takes out the rows below the header that the user marks as headings, such as a second line of the header or the name
//! of a group of items. Rows that only look like headings raise a question, and stay.

use std::{collections::HashSet, ops::RangeInclusive, str::FromStr};

use crate::{
    Code, Faults, OutlineRow, Places, Remedy, Role, TOLD,
    messages::{
        escaping::{escaped, shown},
        notes::Notes,
    },
    reading::table::{Cell, Line},
};

/// How many rows below the header an outline always has.
const FIRST_ROWS: usize = 6;
/// The maximum number of further rows in an outline.
const MAX_FURTHER: usize = 30;

/// A parsed value of `--heading-rows`, such as `2,5-6`, `groups`, `none` or `Mugs!3`.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct HeadingRows {
    /// The sheet that `lines` are in. `None` means the first sheet that is read.
    sheet: Option<String>,
    lines: Vec<RangeInclusive<u64>>,
    /// Whether every row with just one cell is a heading, in all sheets.
    has_groups: bool,
}

impl FromStr for HeadingRows {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        const USAGE: &str =
            "write line numbers as in 2,5-6 or SHEET!2,5; groups, for all rows that have just one cell; or none";
        let (sheet, list) = text.rsplit_once('!').map_or((None, text), |(sheet, list)| (Some(sheet.into()), list));
        let mut rows = Self { sheet, ..Self::default() };
        for word in list.split(',').map(str::trim).filter(|_| text != "none") {
            if word == "groups" && rows.sheet.is_none() {
                rows.has_groups = true;
                continue;
            }
            let (first, last) = word.split_once('-').unwrap_or((word, word));
            match [first, last].map(|number| number.trim().parse()) {
                [Ok(first @ 1..), Ok(last)] if first <= last => rows.lines.push(first..=last),
                _ => return Err(USAGE),
            }
        }
        Ok(rows)
    }
}

/// The rows below the header, with those that the user has marked.
pub(crate) struct Marked<'a> {
    lines: &'a [Line],
    places: &'a Places,
    numbers: HashSet<u64>,
}

impl<'a> Marked<'a> {
    /// Finds the rows that `marks` name. `sheets` are the names of the sheets that are read.
    pub fn find(lines: &'a [Line], marks: &[HeadingRows], sheets: &[&str], places: &'a Places) -> Result<Self, String> {
        let mut numbers = HashSet::new();
        for mark in marks {
            let sheet = match &mark.sheet {
                None => sheets.first(),
                Some(name) => {
                    Some(sheets.iter().find(|sheet| *sheet == name || escaped(sheet) == *name).ok_or_else(|| {
                        format!("headings are marked in the sheet \"{}\", which is not read: correct that", shown(name))
                    })?)
                }
            };
            let is_in_sheet = |line: &Line| places.split(line.number).0.is_none_or(|own| Some(&own) == sheet);
            let is_listed = |line: &&Line| {
                is_in_sheet(line) && mark.lines.iter().any(|rows| rows.contains(&places.split(line.number).1))
            };
            // The other sheets may repeat a heading in another line, or have an item in the same line.
            let listed = lines.iter().filter(is_listed).filter(|line| mark.sheet.is_none() && !line.has_number());
            let texts: HashSet<_> = listed.map(Line::texts).collect();
            let is_marked = |line: &&Line| {
                is_listed(line)
                    || mark.has_groups && line.has_one_cell()
                    || !is_in_sheet(line) && texts.contains(&line.texts())
            };
            numbers.extend(lines.iter().filter(is_marked).map(|line| line.number));
        }
        Ok(Self { lines, places, numbers })
    }

    pub fn into_numbers(self) -> HashSet<u64> {
        self.numbers
    }

    fn has(&self, line: &Line) -> bool {
        self.numbers.contains(&line.number)
    }

    /// Names the marked rows. Those with numbers get a warning, because they may be items.
    pub fn describe(&self, notes: &mut Notes) {
        for line in self.lines.iter().filter(|line| self.has(line)) {
            let what = if line.has_number() {
                "rows that are left out as headings, although they have numbers"
            } else {
                "headings, which are not items"
            };
            notes.list(line.has_number(), what, line.number, TOLD, || format!("\"{}\"", shown(first_text(line))));
        }
    }

    /// The first rows, and then the rows that are marked or may be headings.
    pub fn outline(&self) -> Vec<OutlineRow> {
        let first_number = self.lines.iter().position(Line::has_number);
        let may_be_heading = |at: usize| first_number.is_some_and(|first| at < first || self.lines[at].has_one_cell());
        let is_shown = |at: &usize| *at < FIRST_ROWS || self.has(&self.lines[*at]) || may_be_heading(*at);
        let row = |at: usize| {
            let line = &self.lines[at];
            let role = if self.has(line) { Role::Heading } else { Role::Item };
            OutlineRow { may_be_heading: may_be_heading(at), ..OutlineRow::of(line, role) }
        };
        (0..self.lines.len()).filter(is_shown).take(FIRST_ROWS + MAX_FURTHER).map(row).collect()
    }

    /// For each row that stays, the heading of its group. Empty if no such heading is marked.
    pub fn groups(&self) -> Vec<String> {
        let item = self.lines.iter().find(|line| line.has_number());
        let is_group =
            |line: &Line| self.has(line) && is_lone(line) && item.is_none_or(|item| !continues_header(line, item));
        let sheet = |line: &Line| self.places.split(line.number).0;
        let mut above: Option<&Line> = None;
        let mut groups = Vec::new();
        if self.lines.iter().any(is_group) {
            for line in self.lines {
                if is_group(line) {
                    above = Some(line);
                } else if !self.has(line) {
                    groups.push(above.filter(|one| sheet(one) == sheet(line)).map_or("", first_text).to_owned());
                }
            }
        }
        groups
    }

    /// Asks whether the first rows continue the header, or whether the items are grouped under headings. An item
    /// without price and stock looks the same.
    pub fn doubt(&self) -> Option<Faults> {
        let lines = self.lines;
        let item = lines.iter().find(|line| line.has_number())?;
        let header_rows = lines.iter().take(FIRST_ROWS).take_while(|line| continues_header(line, item)).count();
        let (header, rest) = lines.split_at(header_rows);
        let mut groups: Vec<_> = rest.iter().filter(|line| is_lone(line)).collect();
        let begins_with_group = matches!(rest, [first, second, ..] if is_lone(first) && !is_lone(second));
        if !begins_with_group || groups.len() < 2 || groups.len() * 2 > rest.len() {
            groups.clear();
        }
        let mut answer: Vec<_> = header.iter().map(|line| self.places.split(line.number).1.to_string()).collect();
        answer.extend((!groups.is_empty()).then(|| "groups".to_owned()));
        let answer = answer.join(",");
        let rows: Vec<_> = header.iter().chain(groups).collect();
        let first = rows.first()?;
        let doubt = match rows.len() - 1 {
            0 => "may be a heading instead of an item".to_owned(),
            more => format!("and {more} more may be headings instead of items"),
        };
        let why = format!("the row \"{}\"  {doubt}", shown(first_text(first)));
        let examples = rows.iter().take(3).map(|line| shown(first_text(line))).collect();
        let headings = Remedy { examples, ..Remedy::new("heading_rows", answer, "if these rows are headings") };
        let items = Remedy::new("heading_rows", "none", "if these rows are items");
        Some(Faults::question(Code::Headings, first.number, why, vec![headings, items]))
    }
}

/// Whether a row has no number and does not begin where `item` does, but has a text where `item` has a number.
fn continues_header(line: &Line, item: &Line) -> bool {
    !line.has_number()
        && item.filled().next().is_some_and(|first| line.text(first.column).is_empty())
        && line.filled().any(|cell| item.cell(cell.column).is_some_and(Cell::is_number))
}

/// Whether a row has nothing but one text.
fn is_lone(line: &Line) -> bool {
    line.has_one_cell() && !line.has_number()
}

fn first_text(line: &Line) -> &str {
    line.filled().next().map_or("", Cell::text)
}
