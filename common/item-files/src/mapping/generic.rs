//! Resolves the column names that mean different things in different users' tables.

use std::collections::HashSet;

use super::{Mapping, looks};
use crate::{
    Options,
    mapping::{
        field::Field,
        formats::{Concern, woocommerce},
    },
    reading::table::Line,
};

/// An item number with more digits than this is treated as another system's id. As an item number, it would make all
/// later item numbers equally long.
const MAX_NUMBER_DIGITS: usize = 9;

impl Mapping {
    pub(super) fn disambiguate(&mut self, lines: &[Line], options: &Options) -> Result<(), String> {
        if self.fields.get(&Field::Product) == self.fields.get(&Field::Title) {
            self.fields.remove(&Field::Product);
        }
        self.settle_in_stock(lines);
        self.settle_sale_price(lines);
        self.settle_on_sale();
        self.settle_item_numbers(lines);
        if self.is_chosen(Field::Type) {
            return Ok(());
        }
        let Some(types) = woocommerce::type_column(self.names.len(), lines).filter(|at| !self.ignored.contains(at))
        else {
            return Ok(());
        };
        // The type column must be read, or the parent rows of variants would be imported as items.
        self.fields.insert(Field::Type, types);
        if self.has_any(&[Field::Price, Field::Quantity]) && !self.is_translated || !options.columns.is_empty() {
            return Ok(());
        }
        Err("this is a WooCommerce product export whose columns are not recognised: export all columns, or export in English"
            .to_owned())
    }

    /// Decides whether a column such as `In stock` is a quantity or a yes/no flag. Numbers are quantities even if all
    /// are 0 or 1, unless the file has another quantity column.
    fn settle_in_stock(&mut self, lines: &[Line]) {
        let has_count = self.has_any(&[Field::Quantity, Field::OnHand]) || self.is_chosen(Field::Quantity);
        let is_count =
            |text: &str| text.contains(|c: char| c.is_ascii_digit()) && !(has_count && matches!(text, "0" | "1"));
        if lines.iter().any(|line| is_count(self.text(line, Field::InStock)))
            && let Some(column) = self.fields.remove(&Field::InStock)
            && !has_count
        {
            self.fields.insert(Field::Quantity, column);
        }
    }

    /// Reads `Sale price` as the regular price, if every row has one and the file has no other price.
    fn settle_sale_price(&mut self, lines: &[Line]) {
        use Field::*;
        let is_alone = !self.has_any(&[Price, SaleActive, SaleStart, SaleEnd])
            && ![Price, Cost, SalePrice].into_iter().any(|field| self.is_chosen(field))
            && self.find("on_sale").is_empty()
            && !self.unused().any(|column| looks::is_named(&self.names[column], Concern::Price));
        let is_priced = |line: &Line| looks::amount(self.text(line, SalePrice)).is_some_and(|price| price > 0);
        if is_alone
            && lines.iter().all(is_priced)
            && let Some(column) = self.fields.remove(&SalePrice)
        {
            self.fields.insert(Price, column);
        }
    }

    /// Decides what a column `On Sale` means: "listed" as in this store, or "reduced" as in many other systems. If the
    /// meaning is unclear, the column is skipped, which makes the import ask.
    fn settle_on_sale(&mut self) {
        let Some(&column) = self.find("on_sale").first() else { return };
        let has_visibility = self.has_any(&[Field::OnSale, Field::Status]) || self.is_chosen(Field::OnSale);
        if self.has(Field::SalePrice) || self.is_chosen(Field::SalePrice) {
            if has_visibility && !self.is_chosen(Field::SaleActive) {
                self.fields.entry(Field::SaleActive).or_insert(column);
            }
        } else if self.names[column] == "on_sale" && !self.is_chosen(Field::OnSale) {
            self.fields.entry(Field::OnSale).or_insert(column);
        }
    }

    fn settle_item_numbers(&mut self, lines: &[Line]) {
        let Some(&column) = self.fields.get(&Field::ItemNumber) else { return };
        if self.is_delivery && self.names[column] != "item_number" {
            // A supplier's item numbers could equal the store's by chance. Read as SKUs, they match only if the shop
            // uses them too.
            self.fields.remove(&Field::ItemNumber);
            self.fields.entry(Field::Sku).or_insert(column);
            return;
        }
        let mut numbers = lines.iter().map(|line| line.text(column));
        self.are_numbers_codes = numbers.clone().any(|text| text.starts_with('0'));
        if self.names[column] != "item_number"
            && self.has(Field::Title)
            && !self.has(Field::SourceId)
            && numbers.any(|text| text.len() > MAX_NUMBER_DIGITS && text.bytes().all(|byte| byte.is_ascii_digit()))
        {
            self.fields.remove(&Field::ItemNumber);
            self.fields.insert(Field::SourceId, column);
        }
    }

    /// Ignores the location column of a product list in which each item appears only once. There, the column names
    /// shelves and not stock locations.
    pub(super) fn settle_location(&mut self, lines: &[Line]) {
        let ids = [Field::ItemNumber, Field::SourceId, Field::Sku, Field::Barcode];
        let key_fields = if self.has_any(&ids) { &ids[..] } else { &[Field::Title] };
        let key = |line| key_fields.iter().map(|field| self.text(line, *field)).collect::<Vec<_>>();
        let mut keys = HashSet::new();
        if self.has(Field::Location) && self.has(Field::Title) && lines.iter().all(|line| keys.insert(key(line))) {
            self.fields.remove(&Field::Location);
        }
    }
}
