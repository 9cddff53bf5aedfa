//! Warnings about a file: what was skipped, and texts that look damaged.

use crate::{
    Places, WARNING,
    columns::Column,
    mapping::field::Field,
    messages::escaping::shown,
    reading::header::{Header, plain},
};

/// The warning for a file that has both the store's five columns and a column `price`.
pub const COST_AND_PRICE: &str = "warning: the file has both cost and price, and items sell at cost, in minor units; to sell at \
                                  price, add --column price=price";

/// A kind of warning about the text in a cell.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Remark {
    /// An apostrophe that marks a text for spreadsheets was removed.
    Apostrophe,
    /// The text contains the Unicode replacement character, so a character was lost.
    Lost,
    /// The text looks like UTF-8 that was decoded as Windows-1252, as in `CafÃ©`.
    Garbled,
}

/// The warnings about a file.
#[derive(Debug, Default)]
pub struct Remarks {
    header: Vec<String>,
    /// For each kind of [`Remark`], how often it occurred and the line of the first occurrence.
    texts: [(u64, u64); 3],
}

impl Remarks {
    /// Creates the warnings about the header.
    pub fn of(header: &Header) -> Self {
        let mut sentences = Vec::new();
        if header.above > 0 {
            sentences.push(format!("lines above the header were skipped: {}", header.above));
        }
        let names: Vec<String> = header.others.iter().filter(|name| !name.is_empty()).map(|name| shown(name)).collect();
        if !names.is_empty() {
            sentences.push(format!("columns that items do not have were skipped: {}", names.join(", ")));
        }
        if names.len() < header.others.len() {
            sentences.push("a column without a name was skipped".to_owned());
        }
        if header.others.iter().any(|name| plain(name) == "price") {
            sentences.push(COST_AND_PRICE.to_owned());
        }
        for name in header.others.iter().filter(|name| plain(name) != "price") {
            sentences.extend(Field::called(name).and_then(|field| skipped_field(name, name, field)));
        }
        if header.has(Column::Held) {
            sentences.push(if header.has(Column::Quantity) {
                "the units on hand of each item are its quantity plus held; no holds are created".to_owned()
            } else {
                "the column held was skipped: on_hand includes held units".to_owned()
            });
        }
        Self { header: sentences, texts: [(0, 0); 3] }
    }

    /// Adds a warning about a text.
    pub fn add(&mut self, remark: Remark, line: u64) {
        let (count, first) = &mut self.texts[remark as usize];
        if *count == 0 {
            *first = line;
        }
        *count += 1;
    }

    /// All warnings, as one sentence each.
    pub fn sentences(&self, places: &Places) -> Vec<String> {
        const WHAT: [&str; 3] = [
            "an apostrophe before = + - @ or # only marks text for spreadsheets, and was removed",
            "the text contains \u{fffd}, so a character was lost earlier",
            "the text looks as if it was decoded with another encoding before, as in CafÃ© for Café",
        ];
        let sentences =
            WHAT.iter().zip(self.texts).filter(|(_, (count, _))| *count > 0).map(|(what, (count, line))| {
                let others = if count > 1 { format!(" and {} more", count - 1) } else { String::new() };
                format!("line {}{others}: {what}", places.line(line))
            });
        self.header.iter().cloned().chain(sentences).collect()
    }
}

/// The warning that a column is skipped although it has a usual name of `field`. `key` names the column in an option.
pub(crate) fn skipped_field(name: &str, key: &str, field: Field) -> Option<String> {
    let key = if key.chars().all(|c| c.is_alphanumeric() || c == '_') { key } else { "COLUMN" };
    // Advising `--column cost=` would sell items at their purchase price in cents.
    let remedy = match field {
        Field::Cost => ", as what the shop pays: add".to_owned(),
        _ => format!(": add --column {}={key} to read it, or", field.name()?),
    };
    Some(format!("{WARNING}the column \"{}\" is skipped{remedy} --column none={key} to confirm that", shown(name)))
}
