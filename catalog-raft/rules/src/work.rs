//! Estimates how much work a command causes, so that the leader can bound the time for which one log entry occupies
//! every replica. A command's size does not show that: a line of a few bytes can order a kit of thirty parts, whose
//! titles are all copied into the order.

use catalog_model::{
    ItemNumber,
    v2::{Action, HoldPurchase, NewHold, Purchase},
};

use crate::{Catalogue, items::profiles::Identifier};

/// A row of an order counts once more for each so many bytes of its title.
const TITLE_BYTES: usize = 512;
/// The work that is assumed for a command whose outcome contains a stored order, of which only the disk knows the size.
const STORED_ORDER: usize = 16;

impl Catalogue {
    /// The estimated work of applying `action` and of sending its outcome, where a plain order of one line counts as 1.
    /// The estimate decides only how commands are grouped into entries, and never an outcome.
    pub fn work_of(&self, action: &Action) -> usize {
        let rows = match action {
            Action::Buy(purchase) | Action::Hold(NewHold { purchase, .. }) => self.work_of_purchase(purchase),
            Action::BuyHold { hold }
            | Action::ExtendHold { hold, .. }
            | Action::BuyHoldAhead(HoldPurchase { hold, .. })
            | Action::BuyHoldWith(HoldPurchase { hold, .. }) => {
                let lines = self.selling.holds.get(*hold).into_iter().flat_map(|hold| &hold.lines);
                lines.map(|line| work_of_row(&line.title)).sum()
            }
            Action::Return(_) | Action::Cancel(_) | Action::Refund(_) => STORED_ORDER,
            _ => 0,
        };
        rows.max(action.weight())
    }

    fn work_of_purchase(&self, purchase: &Purchase) -> usize {
        let by_sku = purchase.sku_lines.iter().filter_map(|line| self.view.profiles.find(Identifier::Sku, &line.sku));
        let items = purchase.lines.iter().map(|line| line.item_number).chain(by_sku);
        items.map(|item_number| self.work_of_line(item_number)).sum()
    }

    fn work_of_line(&self, item_number: ItemNumber) -> usize {
        let parts = self.view.profiles.get(item_number).into_iter().flat_map(|profile| profile.parts());
        let items = parts.map(|part| part.item_number).chain([item_number]);
        items.filter_map(|number| self.view.item(number)).map(|item| work_of_row(&item.title)).sum()
    }
}

fn work_of_row(title: &str) -> usize {
    1 + title.len() / TITLE_BYTES
}
