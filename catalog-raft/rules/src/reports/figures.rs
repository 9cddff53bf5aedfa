//! The columns in which sales are summed, and how a report combines them.
//!
//! Every amount counts under the item that left the stock. Sales of kits are also summed by part and by kit, so that a
//! report can move their amounts from the parts to the kits. Plain sales and returns fill only the first column.

use catalog_model::{
    ItemNumber,
    v2::{EntryKind, JournalLine, Sum, Totals},
};

use crate::rows::DiscountShare;

/// One kind of sales total. The discriminants are part of stored keys, so they must not change.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Column {
    Goods = 0,
    Refunds = 1,
    GoodsByKit = 2,
    RefundsByKit = 3,
    GoodsInKits = 4,
    RefundsInKits = 5,
    Corrections = 6,
    CorrectionsByKit = 7,
    CorrectionsInKits = 8,
    Discounts = 9,
    DiscountsByKit = 10,
    DiscountsInKits = 11,
}

impl Column {
    /// The columns that a sales report reads. The columns that the report subtracts come last, so that no sum
    /// underflows.
    pub fn of_report(whole_kits: bool) -> &'static [Self] {
        use Column::*;
        if whole_kits {
            &[
                Goods,
                Refunds,
                Corrections,
                Discounts,
                GoodsByKit,
                RefundsByKit,
                CorrectionsByKit,
                DiscountsByKit,
                GoodsInKits,
                RefundsInKits,
                CorrectionsInKits,
                DiscountsInKits,
            ]
        } else {
            &[Goods, Refunds, Corrections, Discounts]
        }
    }
}

/// The amounts that a journal line adds to the sales totals, each with its column and item. Anything that lowers sales
/// is put in `Totals::returned`.
pub(super) fn bookings(
    kind: EntryKind,
    line: &JournalLine,
) -> impl Iterator<Item = (Column, ItemNumber, Totals)> + use<> {
    let [all, by_kit, in_kits] = match kind {
        EntryKind::Refund => [Column::Refunds, Column::RefundsByKit, Column::RefundsInKits],
        EntryKind::Correction => [Column::Corrections, Column::CorrectionsByKit, Column::CorrectionsInKits],
        _ => [Column::Goods, Column::GoodsByKit, Column::GoodsInKits],
    };
    let amount = u128::from(line.quantity) * u128::from(line.unit_cost)
        + u128::from(line.refunded + line.corrected.unsigned_abs());
    let totals = |units: u64| {
        let sum = Sum { units: if line.fee { 0 } else { units.into() }, amount };
        match kind == EntryKind::Order || line.corrected > 0 {
            true => Totals { sold: sum, ..Totals::default() },
            false => Totals { returned: sum, ..Totals::default() },
        }
    };
    let bookings = [
        Some((all, line.item_number, totals(line.quantity))),
        line.kit.map(|kit| (by_kit, kit, totals(line.kit_quantity))),
        line.kit.map(|_| (in_kits, line.item_number, totals(line.quantity))),
    ];
    bookings.into_iter().flatten().filter(|(_, _, totals)| *totals != Totals::default())
}

/// Like [`bookings`], for a share of a discount. A discount that is lowered is put in `Totals::returned`.
pub(super) fn discount_bookings(share: &DiscountShare) -> impl Iterator<Item = (Column, ItemNumber, Totals)> + use<> {
    let sum = |amount: i64| Sum { units: 0, amount: amount.max(0).unsigned_abs().into() };
    let totals = Totals { sold: sum(share.amount), returned: sum(-share.amount) };
    let bookings = [
        Some((Column::Discounts, share.item_number, totals)),
        share.kit.map(|kit| (Column::DiscountsByKit, kit, totals)),
        share.kit.map(|_| (Column::DiscountsInKits, share.item_number, totals)),
    ];
    bookings.into_iter().flatten()
}

/// The totals in one row of a sales report.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct Figures {
    pub totals: Totals,
    pub refunded: u128,
    pub corrected: i128,
    pub discounted: i128,
}

impl Figures {
    pub fn book(&mut self, column: Column, totals: Totals) {
        let subtract = |sum: &mut Sum, less: Sum| {
            sum.units -= less.units;
            sum.amount -= less.amount;
        };
        let balance = totals.sold.amount.cast_signed() - totals.returned.amount.cast_signed();
        match column {
            Column::Goods | Column::GoodsByKit => self.totals += totals,
            Column::Refunds | Column::RefundsByKit => self.refunded += totals.returned.amount,
            Column::GoodsInKits => {
                subtract(&mut self.totals.sold, totals.sold);
                subtract(&mut self.totals.returned, totals.returned);
            }
            Column::RefundsInKits => self.refunded -= totals.returned.amount,
            Column::Corrections | Column::CorrectionsByKit => self.corrected += balance,
            Column::CorrectionsInKits => self.corrected -= balance,
            Column::Discounts | Column::DiscountsByKit => self.discounted += balance,
            Column::DiscountsInKits => self.discounted -= balance,
        }
    }
}
