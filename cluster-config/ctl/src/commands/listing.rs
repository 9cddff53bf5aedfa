//! Prints a list page by page: as a table, as JSON lines, or as CSV.

use item_files::CsvRow;
use jiff::tz::TimeZone;
use report_files::{Prices, orders::day_of};
use serde::{Serialize, de::DeserializeOwned};
use server_kit::table::{Align, Columns};

use super::Tools;
use crate::{
    failure::Failure,
    http::{Pages, StoreRequest, path_with},
    output::{Format, json_line},
};

/// The number of records in the first page. It is small because each record may have a hundred lines, and the link may
/// be slow.
const FIRST_PAGE: u32 = 200;

/// Query parameters as names and values. A parameter whose value is `None` is not sent.
pub type Query = Vec<(&'static str, Option<String>)>;

/// The parameters of `query` that have a value.
pub fn given(query: impl IntoIterator<Item = (&'static str, Option<String>)>) -> Vec<(&'static str, String)> {
    query.into_iter().filter_map(|(name, value)| Some((name, value?))).collect()
}

/// A record, such as an order, that can be listed as JSON, as CSV, or in a table of `N` columns.
pub trait Listed<const N: usize>: Serialize + 'static {
    /// The headings and alignments of the table's columns.
    const COLUMNS: [(&'static str, Align); N];
    /// The comma-separated names of the CSV columns. Add new ones at the end, so that released columns keep their
    /// positions.
    const CSV_HEADER: &'static str;

    /// Returns the record's creation time in RFC 3339, and the currency of its prices.
    fn time_and_currency(&self) -> (&str, Option<&str>);
    /// Returns the record's rows in the table.
    fn table_rows(&self, prices: Prices) -> Vec<[String; N]>;
    /// Returns the record's CSV rows. `day` is that of its creation, in the command's time zone.
    fn csv_rows(&self, prices: Prices, day: Option<&str>) -> Vec<CsvRow>;
}

/// The text of a page, in the chosen format.
enum Formatted<const N: usize> {
    Json(String),
    Csv(Vec<CsvRow>),
    Table(Vec<[String; N]>),
}

impl<const N: usize> Formatted<N> {
    fn of<T: Listed<N>>(records: &[T], format: Format, prices: Prices, zone: &TimeZone) -> Self {
        let prices = |record: &T| prices.of_record(record.time_and_currency().1);
        let csv_rows =
            |record: &T| record.csv_rows(prices(record), day_of(record.time_and_currency().0, zone).as_deref());
        let records = records.iter();
        match format {
            Format::Json => Self::Json(records.map(json_line).collect()),
            Format::Csv => Self::Csv(records.flat_map(csv_rows).collect()),
            Format::Table => Self::Table(records.flat_map(|record| record.table_rows(prices(record))).collect()),
        }
    }
}

/// The state of a list that is printed page by page.
#[derive(Debug)]
pub struct Listing<const N: usize> {
    pub pages: Pages,
    /// The table's column widths so far. `None` until the first page is printed.
    columns: Option<Columns<'static, N>>,
    is_empty: bool,
    /// The time zone in which the CSV column `day` is calculated.
    zone: TimeZone,
}

impl<const N: usize> Listing<N> {
    /// Starts a list of at most `limit` records, from the cursor `after` on.
    pub fn new(path: &'static str, filters: Query, after: Option<String>, limit: Option<u64>, zone: TimeZone) -> Self {
        let pages = Pages::new(path, given(filters)).after(after).at_most(limit).growing_from(FIRST_PAGE);
        Self { pages, columns: None, is_empty: true, zone }
    }

    /// Prints all remaining pages. `records` takes the records out of a page.
    pub async fn print<P: DeserializeOwned + 'static, T: Listed<N>>(
        &mut self,
        tools: &mut Tools,
        records: impl Fn(P) -> Vec<T> + Copy + Send + 'static,
    ) -> Result<(), Failure> {
        let format = tools.out.format;
        // If the list cannot be read, a note about the currency would only distract from that.
        let prices = if self.pages.arrives(&tools.store).await { tools.prices().await } else { Prices::default() };
        loop {
            let zone = self.zone.clone();
            let convert = move |page| Formatted::of(&records(page), format, prices, &zone);
            let Some(page) = self.pages.next_as(&tools.store, convert).await? else { return Ok(()) };
            if self.columns.is_none() && format == Format::Csv {
                tools.out.csv(CsvRow::header(T::CSV_HEADER))?;
            }
            let columns = self.columns.get_or_insert_with(|| Columns::new(T::COLUMNS));
            match page {
                Formatted::Json(lines) => tools.out.bytes(lines.as_bytes())?,
                Formatted::Csv(rows) => rows.into_iter().try_for_each(|row| tools.out.csv(row))?,
                Formatted::Table(rows) if rows.is_empty() => {}
                Formatted::Table(rows) => {
                    self.is_empty = false;
                    tools.out.line(columns.part(&rows))?;
                }
            }
            tools.out.flush()?;
        }
    }

    /// Ends the list. If the format is a table and there were no records, prints `if_empty`.
    pub fn finish(self, tools: &mut Tools, if_empty: &str) -> Result<(), Failure> {
        if self.is_empty && tools.out.format == Format::Table { tools.out.line(if_empty) } else { Ok(()) }
    }
}

impl Tools {
    pub(super) async fn query<T: DeserializeOwned>(&self, path: &str, query: Query) -> Result<T, Failure> {
        self.store.read(StoreRequest::get(path_with(path, given(query)))).await
    }
}
