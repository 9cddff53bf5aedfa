//! Maps each outcome of a command to its code, its HTTP status, whether it had an effect, and the items whose state it
//! reveals.

use crate::{
    ItemNumber, OrderLine,
    v2::{Absence, BasketFault, Outcome, RowFault, WarehouseFault, WebhookFault},
};

/// The properties of one outcome: its code, its HTTP status, and the items whose state it reveals.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Facts<'a> {
    /// The outcome's name in HTTP error responses and in metrics.
    pub code: &'static str,
    /// The HTTP status of a refusal; `None` if the command took effect.
    pub refusal: Option<u16>,
    /// The items whose cached responses must be at least as recent as the outcome.
    pub reveals: Reveals<'a>,
}

/// The items whose current state an outcome reveals to the client. A refusal can reveal state too, for example that an
/// item is sold out or has changed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Reveals<'a> {
    /// The outcome reveals the state of no item.
    Nothing,
    /// The outcome reveals the state of the items that the command names.
    Named,
    /// The outcome reveals the state of this item, and of the items that the command names.
    Item(ItemNumber),
    /// The outcome reveals the state of the items in these lines of an order or a hold.
    Lines(&'a [OrderLine]),
    /// The outcome reveals the state of the items that the command names, and of other items that it does not list.
    Unnamed,
}

/// Returns an outcome's code, its HTTP status, and the items whose state it reveals.
pub fn facts(outcome: &Outcome) -> Facts<'_> {
    use Reveals::{Item, Lines, Named, Nothing, Unnamed};
    let done = |code, reveals| Facts { code, refusal: None, reveals };
    let refused = |status, code, reveals| Facts { code, refusal: Some(status), reveals };
    let ending = |holds| if holds == 0 { Named } else { Unnamed };
    match *outcome {
        Outcome::Annotated(ref annotated) => facts(&annotated.outcome),
        Outcome::Added(ref details) => done("added", Item(details.item.item_number)),
        Outcome::Changed(ref details) => done("changed", Item(details.item.item_number)),
        Outcome::Withdrawn { ended_holds, .. } => done("withdrawn", ending(ended_holds)),
        Outcome::Loaded(_) => done("loaded", Named),
        Outcome::Imported { .. } => done("imported", Named),
        Outcome::Counted { ended_holds, .. } => done("counted", ending(ended_holds)),
        Outcome::WarehouseCounted(ref count) => done("counted", ending(count.ended_holds)),
        Outcome::Transferred(_) => done("transferred", Named),
        Outcome::Shipped(ref details) => done("shipped", Lines(&details.order.lines)),
        // An earlier version of the reported order may have had other items, whose stock has changed too.
        Outcome::Reported(_) => done("reported", Unnamed),
        Outcome::Opened(_) => done("opened", Named),
        Outcome::ShopChanged(_) => done("shop-changed", Nothing),
        Outcome::Erased { .. } => done("erased", Nothing),
        Outcome::WebhookChanged(_) => done("webhook-changed", Nothing),
        Outcome::Placed(ref details) => done("placed", Lines(&details.order.lines)),
        Outcome::Returned(ref details) => done("returned", Lines(&details.order.lines)),
        Outcome::Held(ref hold) if hold.place.is_some() => done("waiting", Lines(&hold.lines)),
        Outcome::Held(ref hold) => done("held", Lines(&hold.lines)),
        Outcome::Refunded(ref details) => done("refunded", Lines(&details.order.lines)),
        Outcome::Released | Outcome::HoldsReleased(_) => done("released", Unnamed),
        Outcome::Voided => done("voided", Unnamed),
        Outcome::Unrecognized(ref outcome) if outcome.took_effect => done("unrecognized", Unnamed),

        Outcome::NoSuchItem { item_number } => refused(404, "no-such-item", Item(item_number)),
        Outcome::NoSuchSku { .. } => refused(404, "no-such-item", Named),
        Outcome::NumberTaken { item_number } => refused(409, "number-taken", Item(item_number)),
        Outcome::RowsTaken { .. } => refused(409, "number-taken", Named),
        Outcome::RowRefused { fault, .. } => match fault {
            RowFault::SkuTaken(_) => refused(409, "sku-taken", Unnamed),
            RowFault::SourceIdTaken(_) => refused(409, "source-id-taken", Unnamed),
            RowFault::Repeats(_) => refused(422, "invalid", Unnamed),
            RowFault::UnknownKey => refused(404, "no-such-item", Unnamed),
            RowFault::AttributesTooLong => refused(422, "invalid-item", Unnamed),
        },
        Outcome::ChangedSince { .. } => refused(412, "changed-since", Named),
        Outcome::EditConflict { item_number } => refused(409, "edit-conflict", Item(item_number)),
        Outcome::BelowZero { item_number, .. } => refused(409, "below-zero", Item(item_number)),
        Outcome::BelowHeld { item_number, .. } => refused(409, "below-held", Item(item_number)),
        Outcome::StockChanged { item_number, .. } => refused(409, "stock-changed", Item(item_number)),
        Outcome::SaleRunning { item_number } => refused(409, "sale-running", Item(item_number)),

        Outcome::OutOfStock { item_number, .. } => refused(409, "out-of-stock", Item(item_number)),
        Outcome::NotOnSale { item_number, .. } => refused(409, "not-on-sale", Item(item_number)),
        Outcome::NotOpen { item_number, .. } => refused(409, "not-open", Item(item_number)),
        Outcome::PriceChanged { item_number, .. } => refused(409, "price-changed", Item(item_number)),
        Outcome::CustomerNeeded { item_number } => refused(422, "customer-needed", Item(item_number)),
        Outcome::LimitReached { item_number, .. } => refused(409, "limit-reached", Item(item_number)),
        Outcome::AlreadyWaiting { item_number } => refused(409, "already-waiting", Item(item_number)),
        Outcome::TooManyHolds => refused(429, "too-many-holds", Named),
        Outcome::TooManyPlaces => refused(429, "too-many-places", Named),
        Outcome::NoSuchHold(Absence::Waiting) => refused(409, "still-waiting", Unnamed),
        Outcome::NoSuchHold(Absence::NotServed) => refused(409, "not-served", Unnamed),
        Outcome::NoSuchHold(_) => refused(404, "no-such-hold", Unnamed),
        Outcome::AlreadyBought | Outcome::OrderStands { .. } => refused(409, "already-bought", Unnamed),
        Outcome::NoSuchOrder => refused(404, "no-such-order", Named),
        Outcome::NotBought { item_number, .. } => refused(409, "not-bought", Item(item_number)),
        Outcome::Cancelled => refused(409, "cancelled", Named),
        Outcome::WarehouseRefused(ref refusal) => {
            let (status, code) = status_and_code(refusal.fault);
            refused(status, code, refusal.item_number.map_or(Named, Item))
        }
        Outcome::BasketRefused(ref refusal) => {
            let (status, code) = basket_status_and_code(refusal.fault);
            refused(status, code, refusal.item_number.map_or(Unnamed, Item))
        }
        Outcome::WebhookRefused(ref refusal) => match refusal.fault {
            WebhookFault::NoSuchWebhook => refused(404, "no-such-webhook", Nothing),
            WebhookFault::TooMany => refused(409, "too-many-webhooks", Nothing),
            WebhookFault::OtherSource => refused(422, "invalid", Nothing),
        },

        Outcome::TooLarge => refused(422, "too-large", Named),
        Outcome::Invalid => refused(422, "invalid", Nothing),
        Outcome::KeyReused => refused(422, "key-reused", Nothing),
        Outcome::Expired => refused(422, "expired", Nothing),
        Outcome::UpgradeRequired { .. } => refused(409, "upgrade-required", Nothing),
        Outcome::Blocked(_) => refused(422, "request-blocked", Nothing),
        Outcome::Unrecognized(_) => refused(422, "invalid", Unnamed),
    }
}

fn basket_status_and_code(fault: BasketFault) -> (u16, &'static str) {
    match fault {
        BasketFault::DiscountTooLarge => (422, "discount-too-large"),
        BasketFault::TooManyRows => (422, "too-many-rows"),
        BasketFault::NoSuchLine | BasketFault::NoBasket => (404, "no-such-line"),
        BasketFault::NotLeftOfLine => (409, "not-bought"),
        BasketFault::ReturnUnclear => (409, "price-unclear"),
        BasketFault::RefundTooLarge => (409, "refund-too-large"),
        BasketFault::KitHasNoStock => (409, "item-is-kit"),
        BasketFault::ItemHasStock | BasketFault::ItemIsPart => (409, "cannot-be-kit"),
        BasketFault::PartIsKit | BasketFault::TooManyKits => (409, "cannot-be-part"),
        BasketFault::NoSuchPart => (404, "no-such-item"),
    }
}

fn status_and_code(fault: WarehouseFault) -> (u16, &'static str) {
    match fault {
        WarehouseFault::NoSuchLocation => (404, "no-such-location"),
        WarehouseFault::CodeUsed => (409, "code-used"),
        WarehouseFault::TooManyLocations => (409, "too-many-locations"),
        WarehouseFault::LocationInUse | WarehouseFault::LocationBusy | WarehouseFault::LastLocation => {
            (409, "location-in-use")
        }
        WarehouseFault::NeverSells => (409, "never-sells"),
        WarehouseFault::LocationNeeded => (409, "location-needed"),
        WarehouseFault::CannotFill => (409, "cannot-fill"),
        WarehouseFault::BelowZero | WarehouseFault::PromiseSold => (409, "below-zero"),
        WarehouseFault::BelowHeld => (409, "below-held"),
        WarehouseFault::BelowCommitted => (409, "below-committed"),
        WarehouseFault::StockChanged => (409, "stock-changed"),
        WarehouseFault::NotLeftToShip => (409, "not-bought"),
        WarehouseFault::ShipmentsOff => (409, "shipments-off"),
        WarehouseFault::UnitsCommitted => (409, "units-committed"),
        WarehouseFault::NoSuchShipment => (404, "no-such-shipment"),
        WarehouseFault::ShipmentReturned => (409, "shipment-returned"),
        WarehouseFault::CountUnclear | WarehouseFault::CountWithPromise => (409, "count-unclear"),
        WarehouseFault::CancellationUnclear => (409, "cancellation-unclear"),
        WarehouseFault::NotOnShelf => (409, "not-on-shelf"),
        WarehouseFault::BelowPromised => (409, "below-promised"),
        WarehouseFault::CannotPromise => (409, "cannot-promise"),
        WarehouseFault::UnitsPromised => (409, "units-promised"),
        WarehouseFault::DeliveryUnclear => (409, "delivery-unclear"),
        WarehouseFault::ReturnsChanged => (409, "returns-changed"),
        WarehouseFault::ShipmentsChanged => (409, "shipments-changed"),
        WarehouseFault::VersionConflict | WarehouseFault::OtherCurrency => (409, "version-conflict"),
        WarehouseFault::OrderOfChannel => (409, "order-of-channel"),
    }
}

impl Outcome {
    /// Whether the command took effect.
    pub fn took_effect(&self) -> bool {
        facts(self).refusal.is_none()
    }
}
