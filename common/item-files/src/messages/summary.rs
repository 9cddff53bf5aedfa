//! Summarises the prices, stock and barcodes of a file, so that the user notices if a wrong column was read.

use crate::{Entry, Pricing, Sheet, entries::MAX_DECIMALS, mapping::field::Field};

/// The columns that are read as the price, the stock and the barcode, with the totals of their rows.
#[derive(Debug, Clone)]
pub struct Summary {
    /// The quoted names of the columns in that order, with an empty text where no column is read.
    columns: [String; 3],
    /// Sentences that list the skipped columns that could have those meanings.
    candidates: Vec<String>,
    pricing: Pricing,
    /// Whether the file's prices are in minor units.
    is_minor: bool,
    /// The lowest and the highest price.
    prices: Option<(u64, u64)>,
    units: u128,
    barcodes: u64,
}

impl Summary {
    pub(crate) fn new(mut columns: [String; 3], candidates: Vec<String>, pricing: Pricing, is_minor: bool) -> Self {
        if is_minor && !matches!(pricing, Pricing::Store(Some(_))) {
            columns[0] += " in minor units";
        }
        Self { columns, candidates, pricing, is_minor, prices: None, units: 0, barcodes: 0 }
    }

    pub(crate) fn add(&mut self, price: Option<u64>, units: Option<u64>, has_barcode: bool) {
        price.into_iter().for_each(|price| self.widen((price, price)));
        self.units += u128::from(units.unwrap_or(0));
        self.barcodes += u64::from(has_barcode);
    }

    /// Adds the totals of a later chunk of the file.
    pub(crate) fn absorb(&mut self, later: &Self) {
        later.prices.into_iter().for_each(|range| self.widen(range));
        self.units += later.units;
        self.barcodes += later.barcodes;
    }

    fn widen(&mut self, (low, high): (u64, u64)) {
        self.prices = Some(self.prices.map_or((low, high), |known| (known.0.min(low), known.1.max(high))));
    }

    fn price(&self, amount: u64) -> String {
        match self.pricing {
            Pricing::Store(Some(currency)) => currency.format(amount),
            _ if self.is_minor => amount.to_string(),
            _ => {
                let unit = 10_u64.pow(MAX_DECIMALS.into());
                format!("{}.{:04}", amount / unit, amount % unit).trim_end_matches('0').trim_end_matches('.').to_owned()
            }
        }
    }

    /// One sentence each for the price, the stock and the barcode, followed by those about skipped columns.
    pub fn sentences(&self) -> Vec<String> {
        let prices = match self.prices {
            None => "no row has one".to_owned(),
            Some((low, high)) if low == high => self.price(low),
            Some((low, high)) => format!("from {} to {}", self.price(low), self.price(high)),
        };
        let units = format!("{} unit{} in all", self.units, if self.units == 1 { "" } else { "s" });
        let barcodes = format!("for {} item{}", self.barcodes, if self.barcodes == 1 { "" } else { "s" });
        let parts = [("price", prices), ("stock", units), ("barcode", barcodes)].into_iter().zip(&self.columns);
        let sentences = parts.map(|((meaning, sum), columns)| {
            if columns.is_empty() { format!("{meaning}: no column") } else { format!("{meaning}: {columns}, {sum}") }
        });
        sentences.chain(self.candidates.iter().cloned()).collect()
    }
}

impl Sheet {
    pub(crate) fn summary(&self, entries: &[Entry], pricing: Pricing) -> Summary {
        let columns = self.mapping.essential_columns(&self.lines);
        let candidates = self.mapping.skipped_candidates(&self.lines, &self.options);
        let mut summary = Summary::new(columns, candidates, pricing, self.mapping.has(Field::Cost));
        entries.iter().for_each(|entry| summary.add(entry.cost, entry.on_hand, entry.barcode().is_some()));
        summary
    }
}
