//! Streams the rows of a file in the store's own format. Each row is returned with its line number, as an item or as a
//! list of errors.

use std::io::Read;

use catalog_model::{MAX_NUMBER, MAX_TITLE, MAX_TOPIC};
use serde::{Deserialize, Serialize};

use crate::{
    Places,
    columns::{BALANCE_COLUMNS, Column, GUARD_COLUMN, PROFILE_COLUMNS, STATE_COLUMN, UNSOLD_COLUMN},
    entries::values,
    messages::{escaping::shown, faults::Unreadable, remarks::Remarks, summary::Totals},
    plain_fields,
    reading::{
        header::{self, Header},
        record::Record,
        split::Split,
    },
};

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Row {
    /// The item's number, from 1 to `MAX_NUMBER`.
    pub item_number: u64,
    /// The item's title, of 1 to [`MAX_TITLE`] bytes.
    pub title: String,
    /// The item's category, of 1 to [`MAX_TOPIC`] bytes.
    pub topic: String,
    /// The selling price in minor units, at most `MAX_NUMBER`.
    pub cost: u64,
    /// Units on hand: the column `on_hand`, or `quantity` plus `held`. At most `MAX_NUMBER`.
    pub quantity: u64,
}

/// The result of reading one row, with its line number.
#[derive(Debug, PartialEq, Eq)]
pub struct Found {
    /// The line where the row starts, from 1.
    pub line: u64,
    /// The parsed row, or a message with all of its errors.
    pub row: Result<Row, String>,
}

/// A streaming reader of a CSV file with the store's five columns.
#[derive(Debug)]
pub struct Rows<R> {
    split: Split<R>,
    header: Header,
    record: Record,
    remarks: Remarks,
    per_customer: Option<u64>,
    currency: Option<String>,
    totals: Totals,
}

impl<R: Read> Rows<R> {
    /// Reads `source` up to and including the header.
    pub fn new(source: R) -> Result<Self, Unreadable> {
        let mut split = Split::new(source)?;
        let header = header::find(&mut split)?;
        let remarks = Remarks::of(&header);
        Ok(Self {
            split,
            header,
            record: Record::default(),
            remarks,
            per_customer: None,
            currency: None,
            totals: Totals::default(),
        })
    }

    /// Reads the next non-empty row. Returns `None` at the end of the file.
    pub fn read(&mut self) -> Option<Result<Found, Unreadable>> {
        let separator = self.header.separator;
        loop {
            let line = match self.split.row(&mut self.record, separator).transpose()? {
                Ok(line) => line,
                Err(unreadable) => return Some(Err(unreadable)),
            };
            if self.record.filled() == 0 {
                continue;
            }
            if let Some(why) = self.record.doubt(separator) {
                return Some(Err(Unreadable { line, why: why.to_owned() }));
            }
            let row = self.row(line);
            row.iter().for_each(|row| self.totals.add(Some(row.cost), Some(row.quantity), false));
            return Some(Ok(Found { line, row }));
        }
    }

    /// Whether the file has columns, such as `sku`, that only [`crate::Sheet`] reads.
    pub fn has_profiles(&self) -> bool {
        let known = PROFILE_COLUMNS.map(header::plain);
        self.header.others.iter().any(|name| {
            known.contains(&header::plain(name))
                || matches!(&*header::plain(name), "location" | "parts")
                || plain_fields().any(|field| header::plain(field.name) == header::plain(name))
                || name == STATE_COLUMN
                || header::plain(name) == header::plain(GUARD_COLUMN)
                || name == UNSOLD_COLUMN
                || BALANCE_COLUMNS.contains(&&**name)
                || name.starts_with("on_hand:")
                || name.starts_with("on_shelf")
        })
    }

    pub fn skips_columns(&self) -> bool {
        !self.header.others.is_empty()
    }

    /// Whether the file has the column `per_customer`.
    pub fn has_limits(&self) -> bool {
        self.header.has(Column::PerCustomer)
    }

    /// The purchase limit per customer in the last valid row, if that row has a limit.
    pub fn per_customer(&self) -> Option<u64> {
        self.per_customer
    }

    /// The currency of the costs, if any row read so far has named one.
    pub fn currency(&self) -> Option<&str> {
        self.currency.as_deref()
    }

    /// Sentences that warn about skipped content and about texts that look damaged.
    pub fn remarks(&self) -> Vec<String> {
        self.remarks.sentences(&Places::default())
    }

    /// Sentences that name the columns of the price and the stock, with the totals of the rows read so far.
    pub fn summary(&self) -> Vec<String> {
        let stock = match [Column::Quantity, Column::Held].map(|column| self.header.has(column)) {
            [true, true] => "\"quantity\" and \"held\"",
            [true, false] => "\"quantity\"",
            [false, _] => "\"on_hand\"",
        };
        self.totals.sentences(["\"cost\" in minor units", stock, ""].map(Into::into), |cost| cost.to_string())
    }

    /// The underlying reader of the file.
    pub fn source(&self) -> &R {
        self.split.source()
    }

    fn check_width(&self) -> Result<(), String> {
        let Self { record, header, .. } = self;
        let filled = record.filled();
        let width = header.width;
        // Optional cells can hide an extra separator: `1,200,,` would be read as quantity 1 and held 200. So count
        // empty cells too.
        let may_be_empty = header.has(Column::Held) || header.has(Column::PerCustomer);
        if filled > width || may_be_empty && record.len() > header.fields {
            let (count, width) = if filled > width { (filled, width) } else { (record.len(), header.fields) };
            return Err(format!(
                "{count} fields, not {width}: a text with a separator in it must be quoted, and a number has none"
            ));
        }
        if header.places.iter().flatten().any(|place| *place >= record.len()) {
            let advice = if may_be_empty { ": an empty cell needs its separator too" } else { "" };
            return Err(format!("{filled} fields, not {width}{advice}"));
        }
        Ok(())
    }

    fn row(&mut self, line: u64) -> Result<Row, String> {
        self.check_width()?;
        let Self { record, remarks, header, .. } = self;
        let cell = |column| header.place(column).map(|place| record.get(place));
        let number = |column: Column, least| values::number(column.name(), cell(column).unwrap_or_default(), least);
        let mut text = |column: Column, most| {
            let is_quoted = header.place(column).is_some_and(|place| record.is_quoted(place));
            let value = cell(column).unwrap_or_default();
            values::text(column.name(), value, is_quoted, most, |remark| remarks.add(remark, line))
        };
        let mut faults = Vec::new();
        let row = Row {
            item_number: or_fault(number(Column::ItemNumber, 1), &mut faults),
            title: or_fault(text(Column::Title, MAX_TITLE), &mut faults),
            topic: or_fault(text(Column::Topic, MAX_TOPIC), &mut faults),
            cost: or_fault(number(Column::Cost, 0), &mut faults),
            quantity: or_fault(on_hand(cell), &mut faults),
        };
        let per_customer = or_fault(values::limit(cell(Column::PerCustomer).unwrap_or_default()), &mut faults);
        let code = String::from_utf8_lossy(cell(Column::Currency).unwrap_or_default().trim_ascii());
        if !code.is_empty() && !self.currency.get_or_insert_with(|| code.to_string()).eq_ignore_ascii_case(&code) {
            faults.push(format!("currency is \"{}\", unlike in the rows above: convert the cost", shown(&code)));
        }
        if !faults.is_empty() {
            return Err(faults.join("; "));
        }
        self.per_customer = per_customer;
        Ok(row)
    }
}

/// Moves an error into `faults` and returns a default value, so that all errors of a row can be reported together.
fn or_fault<T: Default>(value: Result<T, String>, faults: &mut Vec<String>) -> T {
    value.map_err(|why| faults.push(why)).unwrap_or_default()
}

/// The units on hand of a row. If the row has both `on_hand` and `quantity`, then `on_hand` must equal `quantity` plus
/// `held`.
pub(crate) fn on_hand<'a>(cell: impl Fn(Column) -> Option<&'a [u8]>) -> Result<u64, String> {
    let number = |column: Column| values::number(column.name(), cell(column).unwrap_or_default(), 0);
    if cell(Column::Quantity).is_none() {
        return number(Column::OnHand);
    }
    let optional = |column| cell(column).filter(|value| !values::is_empty(value)).map(|_| number(column)).transpose();
    let sum = number(Column::Quantity)? + optional(Column::Held)?.unwrap_or(0);
    match optional(Column::OnHand)? {
        Some(on_hand) if on_hand != sum => Err(format!(
            "on_hand is {on_hand}, but quantity plus held is {sum}: remove either the column on_hand or the column quantity"
        )),
        _ if sum > MAX_NUMBER => Err(format!("quantity plus held is {sum}, more than 2^53: lower them")),
        _ => Ok(sum),
    }
}
