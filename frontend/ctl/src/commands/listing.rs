//! Prints a list page by page: as a table, as JSON lines, or as CSV.

use jiff::{Timestamp, tz::TimeZone};
use serde::{Serialize, de::DeserializeOwned};
use server_kit::table::{Align, Columns};

use super::{Tools, lookup::Prices};
use crate::{
    csv::CsvRow,
    failure::Failure,
    http::{StoreRequest, path_with},
    output::Format,
};

/// Records in one page. Each may have a hundred lines.
const PAGE: u64 = 200;

/// Query parameters. Those without a value are left out.
pub type Query = Vec<(&'static str, Option<String>)>;

/// A record that is listed in a table of `N` columns.
pub trait Listed<const N: usize>: Serialize {
    /// The columns of the table.
    const COLUMNS: [(&'static str, Align); N];
    /// The columns of the CSV before `day`.
    const CSV_HEADER: &'static str;
    /// Those after it, each with its comma. Released columns keep their positions.
    const CSV_LATER: &'static str = "";

    /// When it was made, in RFC 3339, and the currency of its prices.
    fn time_and_currency(&self) -> (&str, Option<&str>);
    /// Its rows of the table.
    fn table_rows(&self, prices: Prices) -> Vec<[String; N]>;
    /// Its rows of the CSV.
    fn csv_rows(&self, prices: Prices) -> Vec<CsvRow>;
    /// Adds the cells of [`Listed::CSV_LATER`] to its row at this position.
    fn csv_later(&self, _at: usize, row: CsvRow, _prices: Prices) -> CsvRow {
        row
    }
}

/// A list that is being printed.
#[derive(Debug)]
pub struct Listing<const N: usize> {
    /// `None` before the first page.
    columns: Option<Columns<'static, N>>,
    count: u64,
    limit: u64,
    /// Of the column `day`.
    zone: TimeZone,
}

impl<const N: usize> Listing<N> {
    /// A list of at most `limit` records.
    pub fn new(limit: Option<u64>, zone: TimeZone) -> Self {
        Self { columns: None, count: 0, limit: limit.unwrap_or(u64::MAX), zone }
    }

    /// Whether the limit is reached.
    pub fn is_full(&self) -> bool {
        self.count >= self.limit
    }

    /// The query of the next page.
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

    /// Prints `if_empty` in place of a table without rows.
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
