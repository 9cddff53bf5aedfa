//! The questions about a table's prices that its headings alone do not raise. Two of them depend on the store, so they
//! are prepared here and asked by the plan.

use super::{
    Mapping,
    doubts::{Doubt, MAX_OFFERED},
    looks::{self, values},
    support,
};
use crate::{
    Code, Faults, Remedy,
    mapping::{field::Field, formats::Concern},
    messages::outline::key_of,
    reading::table::Line,
};

impl Mapping {
    /// The price column of a table, if neither the user nor its heading says that buyers pay it.
    fn guessed_price(&self) -> Option<usize> {
        let is_open = self.format.is_generic() && !self.is_chosen(Field::Price);
        self.fields.get(&Field::Price).copied().filter(|at| is_open && !support::speaks_of_selling(&self.names[*at]))
    }

    /// Asks whether the price is what the shop pays, because another column has a higher recommended price.
    pub(super) fn trade_price(&self, lines: &[Line]) -> Option<Doubt> {
        let price = self.guessed_price()?;
        let is_higher = |column: usize, line: &Line| looks::amount(line.text(column)) > looks::amount(line.text(price));
        let recommended = self.unused().find(|column| {
            looks::is_recommended_price(&self.names[*column]) && lines.iter().any(|line| is_higher(*column, line))
        })?;
        let why = format!(
            "{} may be what the shop pays, because {} is higher",
            self.quoted(&[price], ""),
            self.quoted(&[recommended], "")
        );
        let offers = [recommended, price].map(|column| self.offer(Concern::Price, column, lines));
        Some(Doubt { why, remedies: offers.into_iter().chain([Concern::Price.none()]).collect() })
    }

    /// The answers to offer if the file would cut most prices deeply, as a trade list does. Empty if it is known that
    /// buyers pay these prices.
    pub fn answers_to_deep_cuts(&self, lines: &[Line]) -> Vec<Remedy> {
        let Some(price) = self.guessed_price() else { return Vec::new() };
        let columns = [price].into_iter().chain(self.columns_of_amounts(lines));
        columns.map(|column| self.offer(Concern::Price, column, lines)).collect()
    }

    /// The skipped columns that have amounts, whatever their headings say.
    pub(super) fn columns_of_amounts(&self, lines: &[Line]) -> Vec<usize> {
        let has_amounts = |column: &usize| {
            let values = values(lines, *column);
            looks::has_values_of(&values, Concern::Price)
                && values.iter().any(|text| looks::is_price(text) && looks::amount(text) > Some(0))
                && !looks::may_be_barcode(&self.names[*column], &values)
        };
        self.unused().filter(has_amounts).take(MAX_OFFERED).collect()
    }

    /// The question to ask if a table would add an item without a price, although a skipped column has amounts. If the
    /// table has a price column, only the columns of other sheets count.
    pub fn ask_for_missing_prices(&self, header: u64, lines: &[Line]) -> Option<Faults> {
        let has_price = self.has_any(Concern::Price.fields()) || self.has(Field::SalePrice);
        let is_open = if has_price { !self.places.is_empty() } else { !self.is_chosen(Field::Price) };
        if !is_open || !self.format.is_generic() || self.is_partial() {
            return None;
        }
        let mut columns = self.columns_of_amounts(lines);
        columns.retain(|column| !has_price || self.is_apart(*column, Field::Price, lines));
        let key = |column: usize| key_of(&self.names, column);
        let with_present = |column: &usize| {
            let offer = self.offer(Concern::Price, *column, lines);
            self.columns(Field::Price).fold(offer, |offer, other| offer.and("column", format!("price={}", key(other))))
        };
        let mut remedies: Vec<_> = columns.iter().map(with_present).collect();
        let (first, others) = columns.split_first()?;
        remedies.push(if has_price {
            let none = Remedy::new("column", format!("none={}", key(*first)), Concern::Price.none().condition);
            others.iter().fold(none, |none, other| none.and("column", format!("none={}", key(*other))))
        } else {
            Concern::Price.none()
        });
        let why = format!("new items have no price, but {} may be the price", self.quoted(&columns, " or "));
        Some(Faults::question(Code::Column, header, why, remedies))
    }
}
