//! Summarises the prices, stock and barcodes of a file, so that the user notices if a wrong column was read.

use crate::{messages::escaping::shown, reading::table::Line};

const EXAMPLES: usize = 3;

/// The first few distinct values of a column, shortened for a message.
pub fn examples(lines: &[Line], column: usize) -> Vec<String> {
    first_values(lines, column).into_iter().map(shown).collect()
}

pub fn first_values(lines: &[Line], column: usize) -> Vec<&str> {
    let mut found = Vec::new();
    for text in lines.iter().map(|line| line.text(column)).filter(|text| !text.is_empty()) {
        if found.len() == EXAMPLES {
            break;
        }
        if !found.contains(&text) {
            found.push(text);
        }
    }
    found
}

/// The price range, total units and number of barcodes of the imported rows.
#[derive(Debug, Default)]
pub struct Totals {
    /// The lowest and the highest price.
    prices: Option<(u64, u64)>,
    units: u128,
    barcodes: u64,
}

impl Totals {
    pub fn add(&mut self, price: Option<u64>, units: Option<u64>, has_barcode: bool) {
        if let Some(price) = price {
            self.prices = Some(self.prices.map_or((price, price), |(low, high)| (low.min(price), high.max(price))));
        }
        self.units += u128::from(units.unwrap_or(0));
        self.barcodes += u64::from(has_barcode);
    }

    /// One sentence each for the price, the stock and the barcode. `columns` has the column names in that order, with
    /// an empty string where no column is read.
    pub fn sentences(&self, columns: [String; 3], price: impl Fn(u64) -> String) -> Vec<String> {
        let prices = match self.prices {
            None => "no row has one".to_owned(),
            Some((low, high)) if low == high => price(low),
            Some((low, high)) => format!("from {} to {}", price(low), price(high)),
        };
        let units = format!("{} unit{} in all", self.units, if self.units == 1 { "" } else { "s" });
        let barcodes = format!("for {} item{}", self.barcodes, if self.barcodes == 1 { "" } else { "s" });
        let parts = [("price", prices), ("stock", units), ("barcode", barcodes)].into_iter().zip(columns);
        let sentences = parts.map(|((meaning, sum), columns)| {
            if columns.is_empty() { format!("{meaning}: no column") } else { format!("{meaning}: {columns}, {sum}") }
        });
        sentences.collect()
    }
}
