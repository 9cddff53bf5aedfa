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
    /// A write to the catalog. Every retry sends the command unchanged.
    #[non_exhaustive]
    pub struct Command: Request {
        /// The command's idempotency id. A command that repeats an earlier command's id gets the earlier outcome.
        id: CommandId,
        /// Whether the client or a server chose the command's id.
        origin: KeyOrigin,
        /// The store's revision when the command's id was created. See [`crate::Command::born`].
        issued_at: Revision,
        /// The change that the command requests.
        action: Action,
    }
    optional {
        /// The name of the client's API token or certificate, which is recorded in the journal. A token becomes the
        /// owner of the order or hold that the command makes.
        by: Option<Arc<str>> = (tag 1, level 1),
        /// Marks an order, a hold, its purchase or a shipment as lost in a restore, so that a closed store takes it. An
        /// open store ignores the mark, and a retry may differ in it.
        lost: bool = (tag 2, level 12),
        /// Whether the client lacks the right `read`, and so may not touch the orders and holds of other tokens. The
        /// server that checks the token sets this field.
        lacks_read: bool = (tag 3, level 12),
    }
}

impl Command {
    /// The lowest feature level that can decode the command together with its action.
    #[doc(hidden)]
    pub fn needed_level(&self) -> u8 {
        self.min_level().max(self.action.min_level())
    }
}

/// The change that a command requests. Each action takes effect completely or not at all.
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
    /// Loads the initial items of a new store. Does nothing unless all their item numbers are above every number ever
    /// used.
    LoadItems {
        /// The items to load. Their numbers must be distinct.
        items: Vec<NewItem>,
    },
    /// Adds or updates many items.
    ImportItems {
        /// 1 to [`MAX_IMPORT`](crate::MAX_IMPORT) rows, with distinct numbers.
        items: Vec<NewItem>,
        /// How the import treats a row whose item number already exists.
        existing: Existing,
    },
    /// Places an order, which has the id of the command.
    Buy(Purchase),
    /// Reserves units for a limited time. The hold gets the command's id, and so does the order that it may become.
    Hold(NewHold),
    /// Turns a hold (reservation) into an order, at the hold's prices. If the hold has expired, the units are taken
    /// from stock again.
    BuyHold {
        /// The id of the hold.
        hold: OrderId,
    },
    /// Changes the time at which a hold (reservation) expires.
    ExtendHold {
        /// The id of the hold.
        hold: OrderId,
        /// The time from now until the hold expires: 1 to [`MAX_HOLD_SECONDS`](crate::MAX_HOLD_SECONDS) seconds.
        seconds: u32,
    },
    /// Ends a hold (reservation) permanently: its units are available again, and the hold can no longer be bought.
    ReleaseHold {
        /// The id of the hold.
        hold: OrderId,
    },
    /// Records the return of some or all units of an order.
    Return(Return),
    /// Cancels a whole order. If no order has this id yet, the id is blocked, so that the order can never be placed.
    Cancel(Cancellation),
    /// Sets the stock of items to the quantities that a physical count found.
    CountStock(StockCount),
    /// Changes the settings of the shop.
    ChangeShop(ShopPatch),
    /// Erases personal data (customer id and note) from orders, holds and waiting-list entries.
    Erase(Erasure),
    /// Opens an item's scheduled sale, and puts the customers who joined its waiting list early into a random order.
    Open(Opening),
    /// Buys a hold as [`Action::BuyHold`] does, but bypasses waiting lists as [`Purchase::ahead`] does. It can also buy
    /// a waiting-list entry that has no units yet.
    BuyHoldAhead(HoldPurchase),
    /// Ships units of an order.
    Ship(Shipment),
    /// Moves units that are neither held nor sold from one stock location to another.
    Transfer(Transfer),
    /// Adds, changes or removes a stock location, such as a warehouse.
    ChangeLocation(LocationChange),
    /// Adds, changes or removes a webhook subscription.
    #[doc(hidden)]
    ChangeWebhook(Box<WebhookChange>),
    /// Stores the leader's progress in delivering a webhook's events.
    #[doc(hidden)]
    ReportWebhook(Box<WebhookProgress>),
    /// Buys a hold as [`Action::BuyHold`] does, with the options in [`HoldPurchase`].
    BuyHoldWith(HoldPurchase),
    /// Corrects or cancels a shipment.
    ChangeShipment(ShipmentChange),
    /// Assigns unshipped units of an order to another stock location, which will ship them.
    Reallocate(Reallocation),
    /// Records an order that an external sales channel, such as a marketplace, has already taken. It is never refused
    /// for lack of stock.
    ReportOrder(Box<ChannelReport>),
    /// Records a refund for an order without a return of goods.
    Refund(Refund),
    /// Releases the holds and waiting-list entries that one API token has created.
    ReleaseHolds(HoldRelease),
    /// Performs the next step of the automatic erasure of personal data from old orders.
    #[doc(hidden)]
    EraseAged(Box<ErasureStep>),
    /// Records that API tokens are permanently revoked.
    #[doc(hidden)]
    RemoveTokens(TokenRemoval),
}

impl Action {
    /// The lowest feature level at which this action may be written to the Raft log. Replicas that support only lower
    /// levels could not decode it.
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

    /// How much the action counts towards the size limit of a batch. Each row counts, so that the limit also bounds a
    /// batch's bytes.
    pub fn weight(&self) -> usize {
        match self.shape() {
            Shape::Edit { rows } => rows.max(1),
            Shape::Purchase { .. } | Shape::FollowUp { .. } => 1 + self.lines_with_ids() / 4,
        }
    }

    /// The number of the action's lines that can carry a line id. An id can double the encoded size of a line.
    fn lines_with_ids(&self) -> usize {
        match self {
            Self::Buy(purchase) | Self::Hold(NewHold { purchase, .. }) => purchase.line_terms.len(),
            Self::Return(units) => units.basket_lines.len(),
            _ => 0,
        }
    }

    /// Whether the action creates an order or a hold, which takes units from stock under the command's id.
    pub fn takes_units(&self) -> bool {
        matches!(self.shape(), Shape::Purchase { .. })
    }

    /// Whether the action bypasses waiting lists. That needs a permission in addition to the `buy` right.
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

    /// Whether the action sets a price, a discount or a refund amount. That needs a permission in addition to the `buy`
    /// right.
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

    /// The SKU by which an item change, a withdrawal or a sale opening identifies its item, if it uses a SKU.
    pub fn item_sku(&self) -> Option<&Arc<str>> {
        match self {
            Self::ChangeItem(ItemPatch { sku, .. })
            | Self::WithdrawItem(Withdrawal { sku, .. })
            | Self::Open(Opening { sku, .. }) => sku.as_ref(),
            _ => None,
        }
    }

    /// The number of order lines in the action; 0 for actions without order lines.
    pub fn line_count(&self) -> usize {
        match self.shape() {
            Shape::Purchase { lines } | Shape::FollowUp { lines, .. } => lines,
            Shape::Edit { .. } => 0,
        }
    }

    /// The expected number of lines in the action's outcome, at least 1. This is an upper bound, except for an order
    /// with a basket (discounts or kits), where only the store can compute the number of rows.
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
            // These actions weigh as much as the largest order, because their outcome contains the whole order.
            Self::Ship(_) | Self::ChangeShipment(_) | Self::Reallocate(_) => Shape::Edit { rows: MAX_LINES },
            // A reported order weighs more than the largest order, because its outcome contains each line twice.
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

/// The batch weight of one item row with the given profile changes: about 1 for each KiB that the row can occupy.
fn row_weight(profile: Option<&ProfilePatch>) -> usize {
    let Some(profile) = profile else { return 1 };
    let bytes = profile.attributes.iter().map(|(name, value)| name.len() + value.as_deref().map_or(0, str::len));
    let parts = profile.parts.iter().flatten().map(|part| 16 + part.sku.as_deref().map_or(0, str::len));
    2 + bytes.chain(parts).sum::<usize>() / 1024
}

/// The category and size of an action, for routing and batching.
enum Shape {
    /// An administrative change, such as an item edit or a shipment. `rows` is its weight in a batch.
    Edit { rows: usize },
    /// The action creates an order or a hold with this many lines.
    Purchase { lines: usize },
    /// The action refers to an existing order or hold. `returns_lines` is true if its outcome contains that order's or
    /// hold's lines.
    FollowUp { lines: usize, returns_lines: bool },
}

impl Purchase {
    /// Whether the purchase has no customer, no note and no price limits.
    pub(super) fn is_plain(&self) -> bool {
        self.buyer == crate::Buyer::default() && self.lines.iter().all(|line| line.max_unit_cost.is_none())
    }
}
