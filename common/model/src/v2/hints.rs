//! The fields of commands that a feature level or a fingerprint leaves out.

use super::{Action, NewHold};

impl Action {
    /// Clears the fields that only confirm what feature level 11 assumes anyway. The action then has the same effect at
    /// that level as it has with these fields at level 12.
    #[doc(hidden)]
    pub fn drop_answers(&mut self) {
        match self {
            Self::AddItem(item) => item.without_withdrawn = false,
            Self::LoadItems { items } | Self::ImportItems { items, .. } => {
                items.iter_mut().for_each(|item| item.without_withdrawn = false);
            }
            Self::ChangeItem(patch) => patch.may_presume = false,
            Self::CountStock(count) => {
                for row in &mut count.rows {
                    row.overwrite = false;
                    row.without_withdrawn = false;
                }
            }
            Self::Return(units) => {
                units.shipped = false;
                units.states_restock = false;
            }
            Self::ChangeShipment(change) => change.restock = change.restock.filter(|restock| !restock),
            Self::ChangeShop(patch) => {
                patch.keep_prices = false;
                patch.reopen = false;
            }
            _ => {}
        }
    }

    /// Clears the fields that stored fingerprints leave out, so that a retry matches its first attempt whichever
    /// feature level has applied that.
    #[doc(hidden)]
    pub fn drop_hints(&mut self) {
        self.drop_answers();
        match self {
            Self::Buy(purchase) | Self::Hold(NewHold { purchase, .. }) => purchase.positions.clear(),
            Self::ReportOrder(report) => report.lines.iter_mut().for_each(|line| line.none_shipped = false),
            Self::CountStock(count) => count.rows.iter_mut().for_each(|row| row.tracked = false),
            Self::ChangeShipment(change) => change.restock = None,
            Self::BuyHoldAhead(purchase) | Self::BuyHoldWith(purchase) => purchase.locations.clear(),
            _ => {}
        }
    }
}
