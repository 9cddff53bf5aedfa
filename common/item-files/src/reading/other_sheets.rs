//! Finds the sheets of a workbook that are like the one that is read, and appends their rows to it on request.

use std::collections::HashSet;

use crate::{
    Code, Faults, Notes, OutlineSheet, Places, Remedy,
    mapping::{currency_in, normalize},
    messages::escaping::{escaped, shown},
    reading::{
        header::MAX_ABOVE,
        table::{Line, MAX_COLUMNS, Table},
    },
};

/// The maximum number of names in a message.
const MAX_NAMED: usize = 20;
/// A shorter header is similar if it has at least this many headings, and none that the first sheet lacks.
const MIN_SUBSET: usize = 3;

/// The visible sheets besides the one whose header was found.
pub(crate) struct OtherSheets {
    /// The sheets with a similar header, each with the index of its first row below that header.
    alike: Vec<(Table, usize)>,
    unlike: Vec<Table>,
    /// The names of those `unlike` sheets that have rows below some of the same headings.
    related: Vec<String>,
}

impl OtherSheets {
    /// Compares `tables` with the columns `names`. Without a header, only the number of columns can be compared.
    pub fn compare(tables: Vec<Table>, names: &[String], has_header: bool) -> Self {
        let wanted: HashSet<_> = names.iter().map(|name| normalize(name)).filter(|name| !name.is_empty()).collect();
        let shared = |line: &Line| {
            line.filled().map(|cell| normalize(cell.text())).collect::<HashSet<_>>().intersection(&wanted).count()
        };
        let mut sheets = Self { alike: Vec::new(), unlike: Vec::new(), related: Vec::new() };
        for table in tables {
            let start = &table.lines[..table.lines.len().min(MAX_ABOVE + 1)];
            let first_row = if has_header {
                let header = (0..start.len()).rev().max_by_key(|at| shared(&start[*at]));
                let header = header.filter(|at| shared(&start[*at]) > 0);
                let is_alike = |at: &usize| {
                    let shared = shared(&start[*at]);
                    shared * 2 > wanted.len() || shared >= MIN_SUBSET && shared == start[*at].filled().count()
                };
                if header.is_some_and(|at| !is_alike(&at) && start[at].filled().count() > 1 && at + 1 < start.len()) {
                    sheets.related.push(table.name.clone());
                }
                header.filter(is_alike).map(|at| at + 1)
            } else {
                (start.iter().map(Line::width).max() == Some(names.len())).then_some(0)
            };
            match first_row {
                Some(first_row) => sheets.alike.push((table, first_row)),
                None => sheets.unlike.push(table),
            }
        }
        sheets
    }

    pub fn outline(&self, are_read: bool) -> impl Iterator<Item = OutlineSheet> {
        let all = self.alike.iter().map(|(table, _)| (table, true)).chain(self.unlike.iter().map(|one| (one, false)));
        all.map(move |(table, is_alike)| OutlineSheet {
            name: table.name.clone(),
            rows: table.rows(),
            is_read: are_read && is_alike,
            is_alike,
        })
    }

    /// Warns, in an import of one sheet, of those that may have items too, under a header that is not similar.
    pub fn warn(&self, notes: &mut Notes) {
        let names = listed(self.related.iter().map(String::as_str));
        if !names.is_empty() {
            notes.caution(format!(
                "sheets with some of the same headings are left out ({names}): import each by itself"
            ));
        }
    }

    /// Asks which sheet to read, if `chosen` was preferred to an earlier sheet that has a table too. A cover sheet has
    /// none.
    pub fn ask_about_earlier(&self, chosen: &str, header: u64) -> Option<Faults> {
        let is_item = |line: &&Line| line.filled().count() > 1 && line.has_number();
        let has_table = |table: &&Table| table.is_passed_over && table.lines.iter().filter(is_item).count() > 1;
        let earlier: Vec<_> = self.unlike.iter().filter(has_table).map(|table| &*table.name).collect();
        let why = format!(
            "the sheet \"{}\" has the most familiar headings, but there is a table before it, in {}",
            shown(chosen),
            listed(earlier.iter().copied())
        );
        let remedies = earlier.iter().copied().take(MAX_NAMED).chain([chosen]).map(only).collect();
        (!earlier.is_empty()).then(|| Faults::question(Code::Sheets, header, why, remedies))
    }

    /// Asks whether the similar sheets belong to the import.
    pub fn ask_about_alike(&self, first: &str, header: u64) -> Option<Faults> {
        let filled: Vec<_> = self.alike.iter().filter(|(table, first_row)| table.rows() > *first_row as u64).collect();
        let rows: u64 = filled.iter().map(|(table, first_row)| table.rows() - *first_row as u64).sum();
        let why = format!(
            "only the sheet \"{}\" is read, but there are more rows under a similar header ({rows} in {})",
            shown(first),
            listed(filled.iter().map(|(table, _)| &*table.name))
        );
        let all = Remedy::new("sheets", "all", "to read all these sheets");
        let earlier = filled.iter().filter(|(table, _)| table.is_passed_over).take(MAX_NAMED);
        let remedies = [all, only(first)].into_iter().chain(earlier.map(|(table, _)| only(&table.name)));
        (rows > 0).then(|| Faults::question(Code::Sheets, header, why, remedies.collect()))
    }

    /// Appends the rows of the similar sheets to `lines`, with their cells under the columns of the same headings.
    /// Further headings are added to `names`. Returns notes about what was read and left out.
    pub fn append(self, names: &mut Vec<String>, lines: &mut Vec<Line>, places: &mut Places) -> Result<Notes, String> {
        let mut notes = Notes::default();
        let first_names = names.len();
        let mut normalized: Vec<_> = names.iter().map(|name| normalize(name)).collect();
        for (mut table, first_row) in self.alike {
            let sheet = shown(&table.name);
            let mut rows = table.lines.split_off(first_row);
            if let Some(header) = table.lines.pop() {
                let mut targets: Vec<usize> = Vec::new();
                for column in 0..rows.iter().chain([&header]).map(Line::width).max().unwrap_or(0) {
                    let name = normalize(header.text(column));
                    let fits = |at: &usize| {
                        normalized[*at] == name && (!name.is_empty() || *at == column) && !targets.contains(at)
                    };
                    let known = (0..names.len()).find(fits);
                    // Normalized headings have lost their currency.
                    if let (Some(at), Some(currency)) = (known, currency_in(header.text(column)))
                        && currency_in(&names[at]).is_none_or(|first| !first.eq_ignore_ascii_case(currency))
                        && !rows.is_empty()
                    {
                        return Err(format!(
                            "the sheet \"{sheet}\" has \"{}\" instead of \"{}\", so its currency may differ: give both the \
                             same heading, or choose one sheet",
                            shown(header.text(column)),
                            shown(&names[at])
                        ));
                    }
                    targets.push(known.unwrap_or_else(|| {
                        names.push(header.text(column).to_owned());
                        names.len() - 1
                    }));
                    normalized.extend((normalized.len() < names.len()).then_some(name));
                    if names.len() > MAX_COLUMNS {
                        return Err(format!("the sheets have more than {MAX_COLUMNS} columns: choose one sheet"));
                    }
                }
                let missing = (0..first_names).filter(|at| !targets.contains(at) && !names[*at].is_empty());
                let missing = listed(missing.map(|at| &*names[at]));
                if !missing.is_empty() && !rows.is_empty() {
                    notes.caution(format!("the rows of the sheet \"{sheet}\" have no values under {missing}"));
                }
                for row in &mut rows {
                    row.cells.retain(|cell| cell.column < targets.len());
                    row.cells.iter_mut().for_each(|cell| cell.column = targets[cell.column]);
                    row.cells.sort_by_key(|cell| cell.column);
                }
            }
            if !table.lines.is_empty() {
                notes.say(format!(
                    "lines above the header of the sheet \"{sheet}\" were skipped: {}",
                    table.lines.len()
                ));
            }
            let offset = places.add(&table.name);
            lines.extend(rows.into_iter().map(|row| Line { number: row.number + offset, ..row }));
        }
        let left_out = listed(self.unlike.iter().filter(|table| table.rows() > 0).map(|table| &*table.name));
        if !left_out.is_empty() {
            notes.caution(format!("sheets that are left out, because their columns differ: {left_out}"));
        }
        Ok(notes)
    }
}

fn only(sheet: &str) -> Remedy {
    Remedy::new("sheet", escaped(sheet), format!("to read only \"{}\"", shown(sheet)))
}

pub(crate) fn listed<'a>(names: impl Iterator<Item = &'a str>) -> String {
    let names: Vec<_> = names.take(MAX_NAMED + 1).map(|name| format!("\"{}\"", shown(name))).collect();
    if names.len() > MAX_NAMED { names[..MAX_NAMED].join(", ") + ", and more" } else { names.join(", ") }
}
