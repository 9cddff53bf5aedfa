//! Prints a list page by page: as a table, as JSON lines, or as CSV.

use item_files::CsvRow;
use jiff::tz::TimeZone;
use report_files::{Prices, orders::day_of};
use serde::{Serialize, de::DeserializeOwned};
use server_kit::table::{Align, Columns};

use super::Tools;
use crate::{
    failure::Failure,
    http::{StoreRequest, path_with},
    output::Format,
};

/// The number of records to request per page. It is small because each record may have a hundred lines.
const PAGE: u64 = 200;

/// Query parameters as names and values. A parameter whose value is `None` is not sent.
pub type Query = Vec<(&'static str, Option<String>)>;

/// A record, such as an order, that can be listed as JSON, as CSV, or in a table of `N` columns.
pub trait Listed<const N: usize>: Serialize {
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

/// The state of a list that is printed page by page.
#[derive(Debug)]
pub struct Listing<const N: usize> {
    /// The table's column widths so far. `None` until the first page is printed.
    columns: Option<Columns<'static, N>>,
    count: u64,
    limit: u64,
    /// The time zone in which the CSV column `day` is calculated.
    zone: TimeZone,
}

impl<const N: usize> Listing<N> {
    /// Starts a list of at most `limit` records.
    pub fn new(limit: Option<u64>, zone: TimeZone) -> Self {
        Self { columns: None, count: 0, limit: limit.unwrap_or(u64::MAX), zone }
    }

    /// Whether the list has printed as many records as its limit allows.
    pub fn is_full(&self) -> bool {
        self.count >= self.limit
    }

    /// Returns the query parameters that request the page after the cursor `after`.
    pub fn page_query(&self, after: Option<String>, filters: &Query) -> Query {
        let limit = PAGE.min(self.limit - self.count).to_string();
        [("limit", Some(limit)), ("after", after)].into_iter().chain(filters.iter().cloned()).collect()
    }

    pub async fn print<T: Listed<N>>(&mut self, tools: &mut Tools, records: &[T]) -> Result<(), Failure> {
        if self.columns.is_none() && tools.out.format == Format::Csv {
            tools.out.csv(CsvRow::header(T::CSV_HEADER))?;
        }
        let columns = self.columns.get_or_insert_with(|| Columns::new(T::COLUMNS));
        self.count += records.len() as u64;
        if !records.is_empty() {
            let prices = tools.prices().await;
            let mut records = records.iter();
            let prices = |record: &T| prices.of_record(record.time_and_currency().1);
            let csv_rows = |record: &T| {
                record.csv_rows(prices(record), day_of(record.time_and_currency().0, &self.zone).as_deref())
            };
            match tools.out.format {
                Format::Json => records.try_for_each(|record| tools.out.json(record))?,
                Format::Csv => records.flat_map(csv_rows).try_for_each(|row| tools.out.csv(row))?,
                Format::Table => {
                    let rows: Vec<_> = records.flat_map(|record| record.table_rows(prices(record))).collect();
                    tools.out.line(columns.part(&rows))?;
                }
            }
        }
        tools.out.flush()
    }

    /// Ends the list. If the format is a table and there were no records, prints `if_empty`.
    pub fn finish(self, tools: &mut Tools, if_empty: &str) -> Result<(), Failure> {
        if self.count == 0 && tools.out.format == Format::Table { tools.out.line(if_empty) } else { Ok(()) }
    }
}

impl Tools {
    pub(super) async fn query<T: DeserializeOwned>(&self, path: &str, query: Query) -> Result<T, Failure> {
        let given = query.into_iter().filter_map(|(name, value)| Some((name, value?)));
        self.store.read(StoreRequest::get(path_with(path, given))).await
    }
}
