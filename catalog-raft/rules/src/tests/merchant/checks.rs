//! Compares the store with what the merchant knows.

use catalog_model::v2::{Data, ReadScope, SALES_STEP_MS, SalesQuery, WarningKind};

use super::trade::{ITEMS, Merchant};
use crate::tests::corrections::read;

impl Merchant {
    fn was_warned(&self, item: u64, kind: WarningKind) -> bool {
        self.warnings.iter().any(|warning| warning.item_number == item && warning.kind == kind)
    }

    /// Whether the store can know the item's stock. Keeping units is an excuse only in an order that has lost a SKU.
    pub fn is_certain(&self, item: u64) -> bool {
        let orders = self.orders.iter().filter(|order| order.lines.iter().any(|line| line.item == item));
        let was_renamed =
            orders.flat_map(|order| &order.lines).any(|line| line.sku != Some(format!("SKU-{}", line.item)));
        !(self.ambiguous.contains(&item) || was_renamed && self.was_warned(item, WarningKind::UnitsKept))
    }

    fn to_ship(&self, item: u64) -> u64 {
        let lines = self.orders.iter().flat_map(|order| order.lines.iter().map(move |line| (order, line)));
        lines.filter(|(_, line)| line.item == item).map(|(order, line)| order.to_ship(line)).sum()
    }

    fn unsold(&self, item: u64) -> u64 {
        self.shelves[&item].iter().sum::<u64>().saturating_sub(self.to_ship(item))
    }

    /// `None` while the item is untracked.
    fn offer(&self, item: u64) -> Option<u64> {
        let view = &self.shop.replica.catalogue.view;
        view.offer(view.item(item).unwrap())
    }

    pub fn check_offer(&self, item: u64) -> Result<(), String> {
        let is_excused =
            self.was_warned(item, WarningKind::CountedSince) || self.was_warned(item, WarningKind::ParcelUnclear);
        match self.offer(item).filter(|offer| *offer > self.unsold(item) && !is_excused) {
            Some(offer) => Err(format!("item {item}: {offer} on sale, of {} unsold units", self.unsold(item))),
            None => Ok(()),
        }
    }

    pub fn check_stock(&self) -> Result<(), String> {
        let catalogue = &self.shop.replica.catalogue;
        for item in ITEMS {
            self.check_offer(item)?;
            let Some(offer) = self.offer(item).filter(|_| self.is_certain(item)) else { continue };
            let shelves = catalogue.selling.stock_everywhere(&catalogue.view, item).map(|stock| stock.on_shelf());
            let shown = (offer, catalogue.view.shelves.committed(item), Vec::from_iter(shelves));
            let real = (self.unsold(item), self.to_ship(item), self.shelves[&item].to_vec());
            if shown != real {
                return Err(format!("item {item}: on sale, to ship and on the shelves are {shown:?}, not {real:?}"));
            }
        }
        Ok(())
    }

    pub fn check_sales(&self) -> Result<(), String> {
        let mut query = SalesQuery::new(vec![0, 3_000_000 * SALES_STEP_MS]);
        query.channel = Some("etsy".into());
        let Data::Sales(sales) = read(&self.shop.replica, &ReadScope::Sales(query)) else { panic!() };
        let totals = sales.periods[0];
        let corrected: i128 = sales.corrected.iter().sum();
        let net = totals.sold.amount.cast_signed() - totals.returned.amount.cast_signed() + corrected;
        let lines = self.orders.iter().filter(|order| !order.cancelled).flat_map(|order| &order.lines);
        let paid: u64 = lines.map(|line| (line.quantity - line.returned) * line.price).sum();
        let shown = (totals.sold.units, net);
        let real = (self.sold.into(), paid.into());
        if shown != real && ITEMS.iter().all(|item| self.is_certain(*item)) {
            return Err(format!("the units sold and the net sales are {shown:?}, not {real:?}"));
        }
        Ok(())
    }
}
