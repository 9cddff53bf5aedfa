//! Commands: what clients ask the catalog to change.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::{
    baskets::Refund,
    channels::ChannelReport,
    corrections::{Reallocation, ShipmentChange},
    hold_release::HoldRelease,
    locations::LocationChange,
    profile::{ProfilePatch, ShopPatch},
    records::{
        Cancellation, CountRow, Erasure, HoldPurchase, ItemPatch, NewHold, NewItem, Purchase, Return, StockCount,
        Withdrawal,
    },
    retention::ErasureStep,
    tokens::TokenRemoval,
    waiting::Opening,
    warehouse::{Shipment, Transfer},
    webhooks::{WebhookChange, WebhookProgress, level_of_types},
};
use crate::{CommandId, Existing, KeyOrigin, MAX_LINES, OrderId, Revision, record};

record! {
    /// A change of the catalog. All retries send it unchanged.
    #[non_exhaustive]
    pub struct Command: Request {
        /// Identifies the command: one with the id of an earlier command gets that one's outcome.
        id: CommandId,
        /// Who chose the id.
        origin: KeyOrigin,
        /// The revision at which the id was made, see [`crate::Command::born`].
        issued_at: Revision,
        /// What to do.
        action: Action,
    }
    optional {
        /// The name of the client's token, for the journal. It decides nothing: a retry may have another, and below level 6 it is
        /// dropped.
        by: Option<Arc<str>> = (tag 1, level 1),
    }
}

/// What a command does. Each takes effect completely or not at all.
// A new variant carries exactly one record, so that it can gain fields.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Action {
    /// Adds an item.
    AddItem(NewItem),
    /// Changes an item.
    ChangeItem(ItemPatch),
    /// Withdraws an item. Its number is never reused.
    WithdrawItem(Withdrawal),
    /// Loads the first items of a new store. Does nothing unless all numbers are above every number ever used.
    LoadItems {
        /// The rows, with distinct numbers.
        items: Vec<NewItem>,
    },
    /// Adds or updates many items.
    ImportItems {
        /// 1 to [`MAX_IMPORT`](crate::MAX_IMPORT) rows, with distinct numbers.
        items: Vec<NewItem>,
        /// What to do with rows whose number already has an item.
        existing: Existing,
    },
    /// Places an order, which has the id of the command.
    Buy(Purchase),
    /// Takes units out of stock for a while. The hold has the id of the command, and so has the order that it may become.
    Hold(NewHold),
    /// Makes an order of a hold, at the hold's prices. If the hold has ended, the units are taken from stock again.
    BuyHold {
        /// The hold.
        hold: OrderId,
    },
    /// Moves the end of a hold.
    ExtendHold {
        /// The hold.
        hold: OrderId,
        /// How long from now: 1 to [`MAX_HOLD_SECONDS`](crate::MAX_HOLD_SECONDS).
        seconds: u32,
    },
    /// Ends a hold for good.
    ReleaseHold {
        /// The hold.
        hold: OrderId,
    },
    /// Takes back units of an order.
    Return(Return),
    /// Takes back all of an order. If there is none with this id, there never will be.
    Cancel(Cancellation),
    /// Sets the units on hand.
    CountStock(StockCount),
    /// Changes the settings of the shop.
    ChangeShop(ShopPatch),
    /// Removes customer and note from orders, holds and places.
    Erase(Erasure),
    /// Opens the sale of an item, and draws the order of its early places.
    Open(Opening),
    /// As [`Action::BuyHold`], with the rights of [`Purchase::ahead`]. A place that has no units yet can be bought too.
    BuyHoldAhead(HoldPurchase),
    /// Ships units of an order.
    Ship(Shipment),
    /// Moves free units between locations.
    Transfer(Transfer),
    /// Adds, changes or removes a location.
    ChangeLocation(LocationChange),
    /// Adds, changes or removes a subscription.
    #[doc(hidden)]
    ChangeWebhook(Box<WebhookChange>),
    /// Stores how far the leader has come with a subscription.
    #[doc(hidden)]
    ReportWebhook(Box<WebhookProgress>),
    /// As [`Action::BuyHold`], with options.
    BuyHoldWith(HoldPurchase),
    /// Corrects or cancels a shipment.
    ChangeShipment(ShipmentChange),
    /// Has another location ship units of an order.
    Reallocate(Reallocation),
    /// Records an order of another channel. It is never refused for a lack of stock.
    ReportOrder(Box<ChannelReport>),
    /// Records money that was paid back without goods.
    Refund(Refund),
    /// Releases holds and places of one token.
    ReleaseHolds(HoldRelease),
    /// Advances erasure by age.
    #[doc(hidden)]
    EraseAged(Box<ErasureStep>),
    /// Records that tokens are removed for good.
    #[doc(hidden)]
    RemoveTokens(TokenRemoval),
}

impl Action {
    /// The lowest level at which a group may log this action. Replicas of earlier levels could not decode it.
    pub fn min_level(&self) -> u8 {
        let of_profile = |patch: &Option<Box<ProfilePatch>>| patch.as_ref().map_or(1, |patch| patch.min_level());
        let of_item = |item: &NewItem| item.min_level().max(of_profile(&item.profile));
        let of_row = |row: &NewItem| of_item(row).max(if row.item_number.is_some() { 1 } else { 6 });
        match self {
            Self::AddItem(item) => of_item(item),
            Self::ChangeItem(patch) => {
                let seen = patch.if_unchanged.as_ref().map_or(1, |seen| of_profile(&seen.profile));
                patch.min_level().max(of_profile(&patch.profile)).max(seen)
            }
            Self::WithdrawItem(withdrawal) => withdrawal.min_level().max(1),
            Self::LoadItems { items } | Self::ImportItems { items, .. } => items.iter().map(of_row).fold(1, u8::max),
            Self::Buy(purchase) => purchase.min_level().max(if purchase.is_plain() { 1 } else { 4 }),
            Self::Hold(hold) => hold.min_level().max(hold.purchase.min_level()).max(4),
            Self::BuyHold { .. } | Self::ExtendHold { .. } | Self::ReleaseHold { .. } => 4,
            Self::Return(units) => units.min_level().max(4),
            Self::Cancel(cancellation) => cancellation.min_level().max(4),
            Self::ChangeShop(patch) => patch.min_level().max(6),
            Self::Erase(erasure) => erasure.min_level().max(6),
            Self::Open(opening) => opening.min_level().max(6),
            Self::BuyHoldAhead(purchase) => purchase.min_level().max(7),
            Self::Ship(shipment) => shipment.min_level().max(7),
            Self::Transfer(transfer) => transfer.min_level().max(7),
            Self::ChangeLocation(change) => change.min_level().max(7),
            Self::BuyHoldWith(purchase) => purchase.min_level().max(8),
            Self::ChangeShipment(change) => change.min_level().max(8),
            Self::Reallocate(reallocation) => reallocation.min_level().max(8),
            Self::ReportOrder(report) => {
                report.lines.iter().map(|line| line.min_level()).fold(report.min_level().max(9), u8::max)
            }
            Self::ChangeWebhook(change) => change.min_level().max(change.types.as_deref().map_or(7, level_of_types)),
            Self::Refund(refund) => refund.min_level().max(10),
            Self::ReleaseHolds(release) => release.min_level().max(10),
            Self::EraseAged(step) => step.min_level().max(10),
            Self::RemoveTokens(removal) => removal.min_level().max(10),
            Self::ReportWebhook(progress) => progress.min_level().max(7),
            Self::CountStock(count) => {
                count.rows.iter().map(CountRow::min_level).fold(count.min_level().max(6), u8::max)
            }
        }
    }

    /// How much it counts towards the size of a batch: once for each row, so that this bounds the batch's bytes too.
    pub fn weight(&self) -> usize {
        match self.shape() {
            Shape::Edit { rows } => rows.max(1),
            Shape::Purchase { .. } | Shape::FollowUp { .. } => 1 + self.lines_with_ids() / 4,
        }
    }

    /// The lines that can have an id, which doubles their bytes.
    fn lines_with_ids(&self) -> usize {
        match self {
            Self::Buy(purchase) | Self::Hold(NewHold { purchase, .. }) => purchase.line_terms.len(),
            Self::Return(units) => units.basket_lines.len(),
            _ => 0,
        }
    }

    /// Drops [`Purchase::positions`] and [`ChannelLine::none_shipped`](super::ChannelLine::none_shipped) if a reader of
    /// `level` could not decode them. Its rules do the same without them.
    #[doc(hidden)]
    pub fn drop_hints_above(&mut self, level: u8) {
        if level >= 10 {
            return;
        }
        if let Self::Buy(purchase) | Self::Hold(NewHold { purchase, .. }) = self {
            purchase.positions.clear();
        } else if let Self::ReportOrder(report) = self {
            report.lines.iter_mut().for_each(|line| line.none_shipped = false);
        }
    }

    /// Whether it takes units under the id of its command.
    pub fn takes_units(&self) -> bool {
        matches!(self.shape(), Shape::Purchase { .. })
    }

    /// Whether it goes ahead of waiting lists, which needs more than the right to buy.
    #[deny(clippy::wildcard_enum_match_arm)]
    pub fn goes_ahead(&self) -> bool {
        match self {
            Self::Buy(purchase) => purchase.ahead,
            Self::BuyHoldAhead(_) => true,
            Self::Hold(_)
            | Self::Refund(_)
            | Self::AddItem(_)
            | Self::ChangeItem(_)
            | Self::WithdrawItem(_)
            | Self::LoadItems { .. }
            | Self::ImportItems { .. }
            | Self::BuyHold { .. }
            | Self::ExtendHold { .. }
            | Self::ReleaseHold { .. }
            | Self::Return(_)
            | Self::Cancel(_)
            | Self::CountStock(_)
            | Self::ChangeShop(_)
            | Self::Erase(_)
            | Self::Open(_)
            | Self::Ship(_)
            | Self::Transfer(_)
            | Self::ChangeLocation(_)
            | Self::ChangeWebhook(_)
            | Self::ReportWebhook(_)
            | Self::BuyHoldWith(_)
            | Self::ChangeShipment(_)
            | Self::Reallocate(_)
            | Self::ReportOrder(_)
            | Self::ReleaseHolds(_)
            | Self::EraseAged(_)
            | Self::RemoveTokens(_) => false,
        }
    }

    /// Whether it names an amount of money, which needs more than the right to buy.
    #[deny(clippy::wildcard_enum_match_arm)]
    pub fn sets_prices(&self) -> bool {
        match self {
            Self::Buy(purchase) | Self::Hold(NewHold { purchase, .. }) => {
                !purchase.unit_costs.is_empty()
                    || purchase.discount.is_some()
                    || purchase.line_terms.iter().any(|terms| terms.total.is_some())
            }
            Self::Refund(_) => true,
            Self::BuyHoldAhead(_)
            | Self::AddItem(_)
            | Self::ChangeItem(_)
            | Self::WithdrawItem(_)
            | Self::LoadItems { .. }
            | Self::ImportItems { .. }
            | Self::BuyHold { .. }
            | Self::ExtendHold { .. }
            | Self::ReleaseHold { .. }
            | Self::Return(_)
            | Self::Cancel(_)
            | Self::CountStock(_)
            | Self::ChangeShop(_)
            | Self::Erase(_)
            | Self::Open(_)
            | Self::Ship(_)
            | Self::Transfer(_)
            | Self::ChangeLocation(_)
            | Self::ChangeWebhook(_)
            | Self::ReportWebhook(_)
            | Self::BuyHoldWith(_)
            | Self::ChangeShipment(_)
            | Self::Reallocate(_)
            | Self::ReportOrder(_)
            | Self::ReleaseHolds(_)
            | Self::EraseAged(_)
            | Self::RemoveTokens(_) => false,
        }
    }

    /// The SKU that names the one item of a change, a withdrawal or an opening.
    pub fn item_sku(&self) -> Option<&Arc<str>> {
        match self {
            Self::ChangeItem(ItemPatch { sku, .. })
            | Self::WithdrawItem(Withdrawal { sku, .. })
            | Self::Open(Opening { sku, .. }) => sku.as_ref(),
            _ => None,
        }
    }

    /// The number of order lines that it names.
    pub fn line_count(&self) -> usize {
        match self.shape() {
            Shape::Purchase { lines } | Shape::FollowUp { lines, .. } => lines,
            Shape::Edit { .. } => 0,
        }
    }

    /// The lines to expect in its outcome, at least 1. That is an upper bound unless the order has a basket, whose
    /// rows only the store can tell.
    pub fn answered_lines(&self) -> usize {
        match self.shape() {
            Shape::Purchase { lines } => lines.max(1) + self.lines_with_ids(),
            Shape::FollowUp { returns_lines: true, .. } => MAX_LINES,
            Shape::FollowUp { returns_lines: false, .. } | Shape::Edit { .. } => 1,
        }
    }

    fn shape(&self) -> Shape {
        let condition = |seen: Option<&super::ItemValues>| seen.map_or(0, |seen| row_weight(seen.profile.as_deref()));
        let of_row = |row: &NewItem| {
            row_weight(row.profile.as_deref()) + row.elsewhere.len() / 12 + condition(row.if_unchanged.as_deref())
        };
        match self {
            Self::AddItem(item) => Shape::Edit { rows: row_weight(item.profile.as_deref()) },
            Self::ChangeItem(ItemPatch { profile, if_unchanged, .. }) => {
                Shape::Edit { rows: row_weight(profile.as_deref()) + condition(if_unchanged.as_deref()) }
            }
            Self::ChangeWebhook(_) | Self::ReportWebhook(_) => Shape::Edit { rows: 4 },
            Self::WithdrawItem(_) | Self::ChangeShop(_) | Self::Open(_) | Self::ChangeLocation(_) => {
                Shape::Edit { rows: 1 }
            }
            // Its outcome has the whole order.
            Self::Ship(_) | Self::ChangeShipment(_) | Self::Reallocate(_) => Shape::Edit { rows: MAX_LINES },
            // Its outcome has each line twice.
            Self::ReportOrder(_) => Shape::Edit { rows: 3 * MAX_LINES },
            Self::Transfer(transfer) => Shape::Edit { rows: transfer.lines.len() + transfer.sku_lines.len() },
            Self::EraseAged(step) => Shape::Edit { rows: step.orders.len() },
            Self::ReleaseHolds(_) => Shape::Edit { rows: 5 * MAX_LINES },
            Self::RemoveTokens(removal) => Shape::Edit { rows: removal.hashes.len() },
            Self::Erase(erasure) => Shape::Edit { rows: erasure.ids.len() },
            Self::LoadItems { items } | Self::ImportItems { items, .. } => {
                Shape::Edit { rows: items.iter().map(of_row).sum() }
            }
            Self::CountStock(count) => Shape::Edit { rows: count.rows.len() },
            Self::Buy(purchase) | Self::Hold(NewHold { purchase, .. }) => {
                Shape::Purchase { lines: purchase.lines.len() + purchase.sku_lines.len() }
            }
            Self::BuyHold { .. }
            | Self::BuyHoldAhead(_)
            | Self::BuyHoldWith(_)
            | Self::ExtendHold { .. }
            | Self::Refund(_)
            | Self::Cancel(_) => Shape::FollowUp { lines: 0, returns_lines: true },
            Self::ReleaseHold { .. } => Shape::FollowUp { lines: 0, returns_lines: false },
            Self::Return(units) => Shape::FollowUp {
                lines: units.lines.len() + units.sku_lines.len() + units.basket_lines.len(),
                returns_lines: true,
            },
        }
    }
}

/// A row counts once for about each kibibyte that it can have.
fn row_weight(profile: Option<&ProfilePatch>) -> usize {
    let Some(profile) = profile else { return 1 };
    let bytes = profile.attributes.iter().map(|(name, value)| name.len() + value.as_deref().map_or(0, str::len));
    let parts = profile.parts.iter().flatten().map(|part| 16 + part.sku.as_deref().map_or(0, str::len));
    2 + bytes.chain(parts).sum::<usize>() / 1024
}

/// What routing and batching need to know of an action.
enum Shape {
    /// Changes items.
    Edit { rows: usize },
    /// Makes an order or a hold.
    Purchase { lines: usize },
    /// Refers to an existing order or hold.
    FollowUp { lines: usize, returns_lines: bool },
}

impl Purchase {
    /// Whether it has nothing but items and quantities.
    pub(super) fn is_plain(&self) -> bool {
        self.buyer == crate::Buyer::default() && self.lines.iter().all(|line| line.max_unit_cost.is_none())
    }
}
