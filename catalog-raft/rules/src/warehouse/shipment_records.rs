//! The list of shipments that an order keeps, and their references.

use std::sync::Arc;

use catalog_model::{
    ItemNumber,
    v2::{MAIN, MAX_REFERENCES, MAX_SHIPMENT_LINES, MAX_SHIPMENTS, ShipmentRecord},
};

use super::sources::allocations;
use crate::rows::OrderExtras;

impl OrderExtras {
    /// The order's shipment records. Below feature level 8 an order stored only totals and references, so everything
    /// shipped then is returned as one record.
    pub(crate) fn shipment_records(&self) -> Vec<ShipmentRecord> {
        if let Some(records) = &self.shipments {
            return records.clone();
        }
        let mut record = ShipmentRecord::new(1, allocations(&self.sources, |source| source.shipped));
        record.reference = self.references.last().cloned();
        Vec::from_iter((!record.lines.is_empty()).then_some(record))
    }

    /// Whether the order is known to have a shipment. Below feature level 8 this can be a false negative: a shipment
    /// without a reference that took a whole order from outside `main` left the same row as a sale without shipments.
    pub(crate) fn has_shipments(&self) -> bool {
        if let Some(records) = &self.shipments {
            return !records.is_empty();
        }
        self.sources.iter().any(|source| source.shipped > 0)
            && (!self.references.is_empty()
                || self.sources.iter().all(|source| *source.location == *MAIN)
                || self.sources.iter().any(|source| source.shipped != source.ordered))
    }

    /// A lower bound on the time when the order first shipped a unit of the item, or 0 if unknown.
    pub(crate) fn first_shipped_ms(&self, item_number: ItemNumber) -> u64 {
        if let Some(report) = self.report.as_ref().filter(|report| !report.shipped_by_channel.is_empty()) {
            return report.first_shipped_ms;
        }
        let complete = self.shipments.iter().filter(|records| records.first().is_some_and(|first| first.id == 1));
        let has_item = |record: &&ShipmentRecord| record.lines.iter().any(|units| units.item_number == item_number);
        complete.flatten().find(has_item).and_then(|record| record.time_ms).unwrap_or(0)
    }

    /// Stores `records` as the order's shipments, dropping the oldest if there are more than an order keeps.
    pub(crate) fn keep_shipments(&mut self, mut records: Vec<ShipmentRecord>) {
        let mut lines: usize = records.iter().map(|record| record.lines.len()).sum();
        while records.len() > MAX_SHIPMENTS || (lines > MAX_SHIPMENT_LINES && records.len() > 1) {
            lines -= records.remove(0).lines.len();
        }
        self.shipments = Some(records);
    }

    pub(crate) fn add_reference(&mut self, reference: &Arc<str>) {
        self.references.retain(|other| other != reference);
        self.references.push(reference.clone());
        self.references.drain(..self.references.len().saturating_sub(MAX_REFERENCES));
    }

    /// Updates the order's shipment references after the stored record `before` has changed to `now`.
    pub(crate) fn correct_references(&mut self, before: &ShipmentRecord, now: &ShipmentRecord) {
        // A record from below feature level 8, which has no time, may represent several references.
        let had = |text: &Arc<str>| before.reference.as_ref() == Some(text) || (now.cancelled && now.time_ms.is_none());
        let standing = self.shipments.iter().flatten().filter(|record| !record.cancelled);
        self.references.retain(|text| !had(text) || standing.clone().any(|one| one.reference.as_ref() == Some(text)));
        if let ShipmentRecord { reference: Some(reference), cancelled: false, .. } = now {
            self.add_reference(reference);
        }
    }
}
