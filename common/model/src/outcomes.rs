//! Says of each outcome of a command whether it had an effect, and the state of which items it reveals. The codes of
//! refusals are declared in the crate http-api.

use crate::{ItemNumber, OrderLine, v2::Outcome};

/// Whether a command took effect, and which items its outcome reveals.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Facts<'a> {
    /// The name of a success in metrics, such as `placed`; `None` if the command was refused.
    pub success: Option<&'static str>,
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

/// Returns whether an outcome is a success, and the items whose state it reveals.
pub fn facts(outcome: &Outcome) -> Facts<'_> {
    use Reveals::{Item, Lines, Named, Nothing, Unnamed};
    let done = |name, reveals| Facts { success: Some(name), reveals };
    let refused = |reveals| Facts { success: None, reveals };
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

        Outcome::NoSuchItem { item_number }
        | Outcome::NumberTaken { item_number }
        | Outcome::EditConflict { item_number }
        | Outcome::BelowZero { item_number, .. }
        | Outcome::BelowHeld { item_number, .. }
        | Outcome::StockChanged { item_number, .. }
        | Outcome::SaleRunning { item_number }
        | Outcome::OutOfStock { item_number, .. }
        | Outcome::NotOnSale { item_number, .. }
        | Outcome::NotOpen { item_number, .. }
        | Outcome::PriceChanged { item_number, .. }
        | Outcome::CustomerNeeded { item_number }
        | Outcome::LimitReached { item_number, .. }
        | Outcome::AlreadyWaiting { item_number }
        | Outcome::NotBought { item_number, .. } => refused(Item(item_number)),
        Outcome::WarehouseRefused(ref refusal) => refused(refusal.item_number.map_or(Named, Item)),
        Outcome::BasketRefused(ref refusal) => refused(refusal.item_number.map_or(Unnamed, Item)),
        Outcome::NoSuchSku { .. } | Outcome::RowsTaken { .. } | Outcome::ChangedSince { .. } => refused(Named),
        Outcome::TooManyHolds | Outcome::TooManyPlaces | Outcome::TooLarge => refused(Named),
        Outcome::NoSuchOrder | Outcome::Cancelled => refused(Named),
        Outcome::NoSuchHold(_) | Outcome::AlreadyBought | Outcome::OrderStands { .. } => refused(Unnamed),
        Outcome::RowRefused { .. } | Outcome::Unrecognized(_) => refused(Unnamed),
        Outcome::Invalid | Outcome::KeyReused | Outcome::Expired => refused(Nothing),
        Outcome::WebhookRefused(_) | Outcome::UpgradeRequired { .. } | Outcome::Blocked(_) => refused(Nothing),
        Outcome::Closed(_) | Outcome::NotOwner(_) => refused(Nothing),
    }
}

impl Outcome {
    /// Whether the command took effect.
    pub fn took_effect(&self) -> bool {
        facts(self).success.is_some()
    }
}
