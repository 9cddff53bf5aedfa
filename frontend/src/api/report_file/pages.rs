//! Follows the pages of a report of sales or stock, and turns each into rows of its file. This module does no I/O.

use std::collections::BTreeMap;

use bytes::Bytes;
use http_api::{
    json::{SalesReport, SalesTotals, StockReport},
    page::MAX_REPORT_PAGE,
};
use item_files::CsvRow;
use report_files::{Prices, sales, stock};

/// A report that sums up orders or stock.
#[derive(Clone, Copy)]
pub enum Sums {
    Sales,
    Stock,
}

impl Sums {
    /// The name of the report in its route, and of its file.
    pub fn name(self) -> &'static str {
        match self {
            Self::Sales => "sales",
            Self::Stock => "stock",
        }
    }
}

/// The pages of a report that are still to be read.
#[derive(Clone)]
pub struct Pages {
    report: Sums,
    /// The parameters of the next request.
    query: BTreeMap<String, String>,
    /// The shop's currency, for records that have none.
    prices: Prices,
    is_first: bool,
    /// Of sales: the currencies whose reports follow this one.
    currencies: Vec<String>,
    /// Of sales by item: how many rows the earlier pages of this currency had, and their total.
    earlier: Option<(usize, SalesTotals)>,
}

impl Pages {
    pub fn new(report: Sums, filters: &[(String, String)], prices: Prices) -> Self {
        let query = filters.iter().filter(|(name, _)| name != "read").cloned().collect();
        let mut pages = Self { report, query, prices, is_first: true, currencies: Vec::new(), earlier: None };
        match report {
            Sums::Sales if pages.query.get("by").is_none_or(|by| by != "item") => {}
            Sums::Sales | Sums::Stock => pages.set("limit", MAX_REPORT_PAGE),
        }
        pages
    }

    /// The path and the query of the next page.
    pub fn target(&self) -> String {
        let query = form_urlencoded::Serializer::new(String::new()).extend_pairs(&self.query).finish();
        format!("/v1/{}?{query}", self.report.name())
    }

    /// Returns the rows of the page `json`, and the pages that follow it. Returns `None` if the file would be wrong.
    pub fn write(mut self, json: &[u8]) -> Option<(Bytes, Option<Self>)> {
        let (header, rows, has_more) = match self.report {
            Sums::Sales => self.sales(serde_json::from_slice(json).ok()?)?,
            Sums::Stock => self.stock(serde_json::from_slice(json).ok()?),
        };
        let header = std::mem::take(&mut self.is_first).then_some(header);
        let lines = Vec::from_iter(header.into_iter().chain(rows).map(|row| row.finish("\r\n")));
        Some((lines.concat().into(), has_more.then_some(self)))
    }

    fn stock(&mut self, page: StockReport) -> (CsvRow, Vec<CsvRow>, bool) {
        // Name the day from now on, because today may end between two pages.
        self.set("day", &page.day);
        let rows = stock::rows(&page).collect();
        (CsvRow::header(stock::HEADER), rows, self.continue_after(page.next))
    }

    fn sales(&mut self, page: SalesReport) -> Option<(CsvRow, Vec<CsvRow>, bool)> {
        let (offset, total) = self.earlier.take().unwrap_or((0, page.total));
        // A new sale changes the ranking, and an item that moves to an earlier page would be missing.
        if total != page.total {
            return None;
        }
        if self.is_first && !self.query.contains_key("currency") {
            self.currencies = page.other_currencies.iter().rev().cloned().collect();
        }
        // Name the exact period from now on, because the default period would shift at midnight.
        self.query.remove("period");
        self.set("from", &page.from);
        self.set("to", &page.to);
        let has_more = if page.more {
            let offset = offset + page.rows.len();
            self.earlier = Some((offset, total));
            self.set("offset", offset);
            true
        } else {
            self.query.remove("offset");
            self.currencies.pop().map(|currency| self.set("currency", currency)).is_some()
        };
        let rows = sales::rows(&page, self.prices.of_record(page.currency.as_deref()), !page.more);
        Some((sales::header(&page), rows.collect(), has_more))
    }

    /// Returns whether there is a next page.
    fn continue_after(&mut self, cursor: Option<String>) -> bool {
        cursor.map(|cursor| self.set("after", cursor)).is_some()
    }

    fn set(&mut self, name: &str, value: impl ToString) {
        self.query.insert(name.to_owned(), value.to_string());
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    /// A page of a report by item, with one item that was sold once. The whole report has `units` units.
    fn page(item_number: u64, currency: &str, others: &[&str], units: u64, more: bool) -> Vec<u8> {
        let sum = |units: u64| json!({"units": units, "amount": units * 100});
        let page = json!({
            "from": "2030-01-01T00:00:00.000Z", "to": "2030-02-01T00:00:00.000Z", "zone": "UTC", "by": "item",
            "currency": currency, "other_currencies": others, "more": more, "revision": 1,
            "rows": [{"item_number": item_number, "sold": sum(1), "returned": sum(0), "net": sum(1)}],
            "total": {"sold": sum(units), "returned": sum(0), "net": sum(units), "unmatched": {"amount": 50}},
        });
        page.to_string().into_bytes()
    }

    fn by_item() -> Pages {
        let filters = [("by", "item"), ("period", "2030-01")].map(|(name, value)| (name.into(), value.into()));
        Pages::new(Sums::Sales, &filters, Prices::default())
    }

    #[test]
    fn sales_have_one_header_and_all_pages_of_each_currency() {
        let mut pages = Some(by_item());
        let mut file = String::new();
        for (parameters, page) in [
            ("limit=50000&period=2030-01", page(1, "EUR", &["JPY"], 2, true)),
            ("limit=50000&offset=1&to=2030-02", page(2, "EUR", &["JPY"], 2, false)),
            ("currency=JPY&from=2030-01-01T00%3A00%3A00.000Z&limit=50000&to=", page(3, "JPY", &["EUR"], 1, false)),
        ] {
            let next = pages.expect("another page");
            assert!(next.target().contains(parameters), "{}", next.target());
            let rows;
            (rows, pages) = next.write(&page).expect("rows");
            file += str::from_utf8(&rows).expect("text");
        }
        assert!(pages.is_none());
        let rows =
            file.lines().map(|line| Vec::from_iter(line.split(','))).map(|row| [row[0], row[9], row[14]].join(" "));
        let expected = [
            "\u{feff}item_number currency unmatched_amount",
            "1 EUR 0.00",
            "2 EUR 0.00",
            " EUR 0.50",
            "3 JPY 0",
            " JPY 50",
        ];
        assert_eq!(Vec::from_iter(rows), expected);
    }

    #[test]
    fn a_sale_between_two_pages_gives_no_file() {
        let (_, pages) = by_item().write(&page(1, "EUR", &[], 2, true)).expect("rows");
        assert!(pages.expect("another page").write(&page(2, "EUR", &[], 3, false)).is_none());
    }
}
