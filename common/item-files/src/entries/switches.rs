//! Reads whether an item is tracked, whether it is on sale, and when its sale opens.

use jiff::Timestamp;

use super::{Entry, Reader, Variant};
use crate::{
    entries::flags::{flag, has_quantity, is_sold_out},
    mapping::{field::Field, formats::Rule},
    messages::{bad_rows::RowError, faults::Code},
    reading::{header::plain, table::Line},
};

impl Reader<'_> {
    pub(super) fn read_tracking(&mut self, variant: Variant<'_>, entry: &mut Entry) -> Result<(), RowError> {
        let mapping = self.mapping;
        let Variant { line, parent, .. } = variant;
        let quantity = mapping.text(line, Field::Quantity);
        entry.in_stock = if is_sold_out(quantity) { Some(false) } else { self.flag(line, Field::InStock)? };
        entry.profile.tracked = self.tracked(variant)?;
        entry.is_unlimited = self.is_unlimited(line);
        let has_parents = mapping.has_any(&[Field::Type, Field::RowKind]);
        let shares_stock = quantity.eq_ignore_ascii_case("parent")
            || has_parents && quantity.is_empty() && has_quantity(mapping.text(parent, Field::Quantity))
            || mapping.follows(Rule::TrackingLevel)
                && variant.is_child()
                && mapping.text(parent, Field::Tracked) == "product";
        if shares_stock && entry.profile.tracked != Some(false) {
            self.notes.warn("variants that share their parent's stock, and need a count of their own", line.number);
            entry.on_hand = None;
            entry.in_stock = Some(false);
        }
        if matches!(&*plain(mapping.text(line, Field::Backorders)), "continue" | "true" | "1" | "notify") {
            self.notes.add("rows that allow backorders, which the store does not take", line.number);
        }
        Ok(())
    }

    fn is_unlimited(&self, line: &Line) -> bool {
        let mapping = self.mapping;
        // Square writes "No" to turn off stock tracking for an item.
        let says = |field, word| mapping.text(line, field).eq_ignore_ascii_case(word);
        let is_uncounted = |column: &usize| matches!(&*plain(line.text(*column)), "" | "instock");
        says(Field::Quantity, "unlimited")
            || says(Field::NewQuantity, "no")
            || mapping.follows(Rule::UncountedIsUntracked)
                && !mapping.stock_columns.is_empty()
                && mapping.stock_columns.iter().all(is_uncounted)
    }

    fn tracked(&self, Variant { line, parent, .. }: Variant<'_>) -> Result<Option<bool>, RowError> {
        if self.mapping.follows(Rule::TrackingLevel) {
            return Ok(self.mapping.cell(parent, Field::Tracked).map(|level| plain(level.text()) != "none"));
        }
        if self.mapping.follows(Rule::TrackerName) && self.mapping.has(Field::Tracked) {
            return Ok(Some(self.flag(line, Field::Tracked).map_or(true, |flag| flag == Some(true))));
        }
        if self.flag(line, Field::TrackedByDefault)? == Some(true) {
            Ok(Some(true))
        } else if self.mapping.follows(Rule::InheritedTracking) {
            Ok(self.flag(line, Field::Tracked)?.or(self.flag(parent, Field::Tracked)?))
        } else {
            let purpose = match &*plain(self.mapping.text(line, Field::Purpose)) {
                "inventory" => Some(true),
                "sales" | "purchases" | "salesandpurchases" => Some(false),
                _ => None,
            };
            Ok(self.flag(line, Field::Tracked)?.or(purpose))
        }
    }

    /// Reads whether an item is on sale, and its opening time. An item is on sale if it has a price, and neither its
    /// row nor its product's row disables it.
    pub(super) fn read_visibility(&mut self, variant: Variant<'_>, entry: &mut Entry) -> Result<(), RowError> {
        let mapping = self.mapping;
        let mut on_sale = None;
        let mut is_hidden = false;
        let mut is_unknown = false;
        for line in [variant.line, if mapping.follows(Rule::OwnStatus) { variant.line } else { variant.parent }] {
            for (field, wanted) in [(Field::OnSale, true), (Field::Status, true), (Field::Archived, false)] {
                let says = match self.flag(line, field) {
                    Ok(flag) => flag.map(|flag| flag == wanted),
                    Err(_) if self.options.hides_unknown_status => {
                        is_unknown = true;
                        Some(false)
                    }
                    Err(_) => {
                        let cell = mapping.cell(line, field).map(|cell| mapping.quote(cell)).unwrap_or_default();
                        self.unknown_status = Some(field);
                        let why = format!("{cell}, which does not say whether the item is on sale");
                        return Err(Code::UnknownStatus.with(why));
                    }
                };
                on_sale = says.map(|says| says && on_sale != Some(false)).or(on_sale);
                is_hidden |= mapping.text(line, field).eq_ignore_ascii_case("unlisted");
            }
            match &*plain(mapping.text(line, Field::Hidden)) {
                "unavailable" => on_sale = Some(false),
                "no" if self.flag(line, Field::AtTill)? == Some(false) => on_sale = Some(false),
                "hidden" | "no" => is_hidden = true,
                _ => {}
            }
            if mapping.text(line, Field::Purpose).eq_ignore_ascii_case("purchases") {
                on_sale = Some(false);
            }
        }
        if is_unknown {
            self.notes.warn("rows with an unknown status, not on sale", entry.line);
        } else if on_sale == Some(false) {
            self.notes.add("drafts and unpublished rows, not on sale", entry.line);
        } else if is_hidden {
            self.notes.warn("rows that the other shop does not list in public, not on sale", entry.line);
            on_sale = Some(false);
        }
        entry.profile.on_sale = on_sale.filter(|on_sale| !(*on_sale && variant.is_orphan));
        if entry.cost.is_none() && mapping.has_any(&[Field::Price, Field::Cost]) {
            self.notes.warn("rows without a price, not on sale", entry.line);
            entry.profile.on_sale = Some(false);
        }
        // An empty cell keeps the stored opening time. Removing that time would open the sale, which cannot be undone.
        if let Some(cell) = mapping.cell(variant.line, Field::OpensAt) {
            let time_ms = cell.text().parse::<Timestamp>().ok().and_then(|time| time.as_millisecond().try_into().ok());
            let wrong =
                || format!("{}: write a time with its zone, as text, such as 2030-12-01T18:00Z", mapping.quote(cell));
            entry.profile.opens_at_ms = Some(Some(time_ms.ok_or_else(wrong)?));
        }
        Ok(())
    }

    pub(super) fn flag(&self, line: &Line, field: Field) -> Result<Option<bool>, RowError> {
        let Some(cell) = self.mapping.cell(line, field) else { return Ok(None) };
        let is_visibility = matches!(field, Field::OnSale | Field::Status);
        match (cell.text().trim_start_matches('\'').trim_end_matches(".0"), &*plain(cell.text())) {
            // WooCommerce and Magento write these numbers for draft, pending and disabled products.
            ("-1" | "2", _) if is_visibility => Ok(Some(false)),
            (_, "outofstock") if is_visibility => Ok(None),
            (_, "inherit") => Ok(None),
            _ => flag(cell.text()).map(Some).ok_or_else(|| {
                let error = RowError::from(format!("{}: write true or false", self.mapping.quote(cell)));
                self.or_skip_column(error, field)
            }),
        }
    }
}
