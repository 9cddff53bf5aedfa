//! Compares the store with what the careless merchant knows. Nothing here looks at a warning.

use super::world::{Checked, Merchant, Order};
use crate::tests::merchant::market::LOCATIONS;

impl Merchant {
    pub fn check(&self) -> Checked {
        if self.is_tracked {
            self.check_offer()?;
            (0..LOCATIONS.len()).try_for_each(|at| self.check_shelf(at))?;
        }
        self.orders.iter().try_for_each(|order| self.check_amounts(order))
    }

    /// The store offers exactly the units that exist or are promised, that nobody claims, and that it was told of.
    fn check_offer(&self) -> Checked {
        let view = &self.shop.replica.catalogue.view;
        let offer = view.offer(view.item(self.item).unwrap()).unwrap();
        let supply: u64 = self.shelves.iter().map(|shelf| shelf.units + shelf.promised).sum();
        let unsold = supply.saturating_sub((0..LOCATIONS.len()).map(|at| self.claimed(at, |_| true)).sum());
        if offer > unsold {
            return Err(format!("{offer} units are on sale, but only {unsold} exist"));
        }
        let known = unsold.saturating_sub(self.shelves.iter().map(|shelf| shelf.unrecorded).sum());
        if offer != known {
            return Err(format!("{offer} units are on sale, not {known}"));
        }
        Ok(())
    }

    fn check_shelf(&self, at: usize) -> Checked {
        let catalogue = &self.shop.replica.catalogue;
        let code = LOCATIONS[at];
        let stock = catalogue.selling.stock_at(&catalogue.view, self.item, &code.into());
        let shown = (stock.on_shelf(), stock.committed, stock.promised);
        let real = (self.recorded(at), self.to_ship(at, |item| item == self.item), self.shelves[at].promised);
        if shown != real {
            return Err(format!("on the shelf, to ship and promised at {code} are {shown:?}, not {real:?}"));
        }
        Ok(())
    }

    fn check_amounts(&self, order: &Order) -> Checked {
        let replica = &self.shop.replica;
        let details = replica.catalogue.order(order.id(), &replica.store).unwrap().unwrap();
        let rows = &details.order.lines;
        let paid: u64 = rows.iter().map(|row| row.quantity * row.unit_cost).sum();
        let shown = match &details.credits {
            Some(credits) => (paid, credits.lines.iter().map(|line| line.returned_total).sum(), credits.refunded),
            None => (paid, details.returned.iter().map(|line| line.quantity * rows[0].unit_cost).sum::<u64>(), 0),
        };
        let real = (order.paid, order.returned, order.refunded);
        if shown != real {
            return Err(format!("paid, returned and refunded of order {} are {shown:?}, not {real:?}", order.id));
        }
        Ok(())
    }
}
