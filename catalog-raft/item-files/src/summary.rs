//! Sums up what a file says of prices, stock and barcodes, so that a person notices a wrong column.

use crate::{remarks::shown, table::Line};

const EXAMPLES: usize = 3;

/// The first different values of a column.
pub fn examples(lines: &[Line], column: usize) -> Vec<String> {
    let mut found = Vec::new();
    for text in lines.iter().map(|line| line.text(column)).filter(|text| !text.is_empty()) {
        if found.len() == EXAMPLES {
            break;
        }
        if !found.contains(&text) {
            found.push(text);
        }
    }
    found.into_iter().map(shown).collect()
}

/// The sums of the rows that are imported.
#[derive(Debug, Default)]
pub struct Totals {
    /// The lowest and the highest.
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

    /// A sentence for the price, the stock and the barcode. Each of the `columns` is empty if none is read.
    pub fn sentences(&self, columns: [String; 3], price: impl Fn(u64) -> String) -> Vec<String> {
        let prices = match self.prices {
            None => "no row has one".to_owned(),
            Some((low, high)) if low == high => price(low),
            Some((low, high)) => format!("from {} to {}", price(low), price(high)),
        };
        let units = format!("{} unit{} in all", self.units, if self.units == 1 { "" } else { "s" });
        let barcodes = format!("for {} item{}", self.barcodes, if self.barcodes == 1 { "" } else { "s" });
        let parts = [("price", prices), ("stock", units), ("barcode", barcodes)].into_iter().zip(columns);
        parts
            .map(|((meaning, sum), columns)| {
                if columns.is_empty() {
                    format!("{meaning}: no column")
                } else {
                    format!("{meaning}: {columns}, {sum}")
                }
            })
            .collect()
    }
}
