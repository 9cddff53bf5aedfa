//! Prints a list page by page: as a table, as JSON lines, or as CSV.

use item_files::CsvRow;
use jiff::{Timestamp, tz::TimeZone};
use serde::{Serialize, de::DeserializeOwned};
use server_kit::table::{Align, Columns};

use super::{Tools, lookup::Prices};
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
    /// The comma-separated names of the CSV columns that come before the column `day`.
    const CSV_HEADER: &'static str;
    /// The names of the CSV columns after the column `day`, each preceded by a comma. Add new columns here, so that
    /// released columns keep their positions.
    const CSV_LATER: &'static str;

    /// Returns the record's creation time in RFC 3339, and the currency of its prices.
    fn time_and_currency(&self) -> (&str, Option<&str>);
    /// Returns the record's rows in the table.
    fn table_rows(&self, prices: Prices) -> Vec<[String; N]>;
    /// Returns the record's CSV rows, with the cells of [`Listed::CSV_HEADER`].
    fn csv_rows(&self, prices: Prices) -> Vec<CsvRow>;
    /// Appends the cells of [`Listed::CSV_LATER`] to `row`, which is the record's CSV row with the given index.
    fn csv_later(&self, at: usize, row: CsvRow, prices: Prices) -> CsvRow;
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
            tools.out.csv(CsvRow::header(&format!("{},day{}", T::CSV_HEADER, T::CSV_LATER)))?;
        }
        let columns = self.columns.get_or_insert_with(|| Columns::new(T::COLUMNS));
        self.count += records.len() as u64;
        if !records.is_empty() {
            let prices = tools.prices().await;
            let mut records = records.iter();
            let prices = |record: &T| prices.of_record(record.time_and_currency().1);
            let csv_rows = |record: &T| {
                let time = record.time_and_currency().0.parse::<Timestamp>().ok();
                let day = time.map(|time| self.zone.to_datetime(time).date().to_string());
                let rows = record.csv_rows(prices(record)).into_iter().enumerate();
                rows.map(|(at, row)| record.csv_later(at, row.text(day.as_deref()), prices(record))).collect::<Vec<_>>()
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
