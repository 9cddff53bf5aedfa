//! Converts outcomes between the `v2` types and the frozen types of the first version.

use std::sync::Arc;

use crate::{
    self as old, Buyer, FullOrder, Order, protocol,
    v2::{Absence, Answer, HoldDetails, ItemDetails, OrderDetails, Outcome},
};

/// Which of the two frozen v1 order types a caller expects.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum OrderForm {
    /// The caller expects an [`Order`], without buyer and returns.
    Plain,
    /// The caller expects a [`FullOrder`], with buyer and returns.
    Full,
}

impl OrderForm {
    /// The order type that the outcome of the v1 `action` must use.
    pub fn of_action(action: &old::Action) -> Self {
        if matches!(action, old::Action::PlaceOrder { .. }) { Self::Plain } else { Self::Full }
    }

    /// The order type that the result of a v1 read of `scope` must use.
    pub fn of_scope(scope: &protocol::ReadScope) -> Self {
        use protocol::ReadScope::{NewestOrders, Order, Orders};
        if matches!(scope, Order(_) | Orders { .. } | NewestOrders { .. }) { Self::Plain } else { Self::Full }
    }
}

impl From<Arc<Order>> for OrderDetails {
    fn from(order: Arc<Order>) -> Self {
        Self::new(order, Buyer::default(), Vec::new())
    }
}

impl From<FullOrder> for OrderDetails {
    fn from(FullOrder { order, buyer, returned }: FullOrder) -> Self {
        Self::new(Arc::new(order), buyer, returned)
    }
}

impl OrderDetails {
    /// Converts the order to the frozen v1 type, dropping the details that v1 lacks.
    pub fn into_legacy(self) -> FullOrder {
        FullOrder { order: Arc::unwrap_or_clone(self.order), buyer: self.buyer, returned: self.returned }
    }
}

/// Expands to a `match` that converts the variants which are identical in the v1 and v2 outcome types. The caller
/// supplies the arms for the remaining variants.
macro_rules! convert {
    ($value:expr, $from:ident => $to:ident, $($others:tt)*) => {
        convert!(@ $value, $from, $to, [
            Loaded(count), NumberTaken { item_number }, NoSuchItem { item_number }, BelowZero { item_number, left },
            ChangedSince { version }, TooLarge {}, Invalid {}, KeyReused {}, Expired {},
            Imported { added, updated, kept }, RowsTaken { count, rows }, Released {}, AlreadyBought {},
            TooManyHolds {}, PriceChanged { item_number, cost, max_unit_cost }, NoSuchOrder {}, NotBought { item_number, left },
            Voided {}, Cancelled {}, CustomerNeeded { item_number }, LimitReached { item_number, limit, has }
        ] $($others)*)
    };
    (@ $value:expr, $from:ident, $to:ident, [$($variant:ident $fields:tt),*] $($others:tt)*) => {
        match $value {
            $($from::$variant $fields => $to::$variant $fields,)*
            $($others)*
        }
    };
}

type Old = old::Outcome;

impl From<Old> for Outcome {
    fn from(outcome: Old) -> Self {
        convert!(outcome, Old => Outcome,
            Old::Added(item) => Self::Added(ItemDetails::new(item)),
            Old::Changed(item) => Self::Changed(ItemDetails::new(item)),
            Old::Withdrawn => Self::Withdrawn { live_holds: 0, ended_holds: 0 },
            Old::Placed(order) => Self::Placed(order.into()),
            Old::Bought(order) => Self::Placed(Arc::unwrap_or_clone(order).into()),
            Old::Returned(order) => Self::Returned(Arc::unwrap_or_clone(order).into()),
            Old::Held(hold) => Self::Held(Arc::new(HoldDetails::new(Arc::unwrap_or_clone(hold)))),
            Old::OutOfStock { item_number, wanted, left } => Self::OutOfStock { item_number, wanted, left, held: 0, waiting: 0 },
            Old::NoSuchHold => Self::NoSuchHold(Absence::Unknown),
        )
    }
}

impl Outcome {
    /// Converts the outcome of a v1 action to the frozen v1 type.
    pub fn into_legacy(self, form: OrderForm) -> old::Outcome {
        convert!(self, Outcome => Old,
            Self::Added(details) => Old::Added(details.item),
            Self::Changed(details) => Old::Changed(details.item),
            Self::Withdrawn { .. } => Old::Withdrawn,
            Self::Placed(details) if form == OrderForm::Plain => Old::Placed(details.order),
            Self::Placed(details) => Old::Bought(Arc::new(details.into_legacy())),
            Self::Returned(details) => Old::Returned(Arc::new(details.into_legacy())),
            Self::NoSuchHold(_) => Old::NoSuchHold,
            Self::Held(details) => Old::Held(Arc::new(Arc::unwrap_or_clone(details).hold)),
            Self::OutOfStock { item_number, wanted, left, .. } => Old::OutOfStock { item_number, wanted, left },
            Self::NotOnSale { item_number, wanted } | Self::NotOpen { item_number, wanted, .. } => {
                Old::OutOfStock { item_number, wanted, left: 0 }
            }
            // Report an unknown success as `Loaded(0)`, the v1 success outcome that implies the least.
            Self::Unrecognized(outcome) if outcome.took_effect => Old::Loaded(0),
            Self::Shipped(_) | Self::Transferred(_) | Self::WarehouseCounted(_) | Self::WebhookChanged(_) => Old::Loaded(0),
            Self::Reported(_) | Self::Refunded(_) => Old::Loaded(0),
            Self::HoldsReleased(_) => Old::Released,
            Self::BasketRefused(_) | Self::Blocked(_) => Old::Invalid,
            Self::Annotated(annotated) => annotated.outcome.into_legacy(form),
            // No v1 action can produce these outcomes.
            Self::UpgradeRequired { .. }
            | Self::Counted { .. }
            | Self::BelowHeld { .. }
            | Self::StockChanged { .. }
            | Self::NoSuchSku { .. }
            | Self::RowRefused { .. }
            | Self::ShopChanged(_)
            | Self::EditConflict { .. }
            | Self::Erased { .. }
            | Self::Opened(_)
            | Self::WarehouseRefused(_)
            | Self::WebhookRefused(_)
            | Self::AlreadyWaiting { .. }
            | Self::TooManyPlaces
            | Self::Unrecognized(_)
            | Self::SaleRunning { .. }
            | Self::OrderStands { .. } => Old::Invalid,
        )
    }

    /// Converts the outcome to the frozen v1 type. Returns `None` if the conversion would lose information.
    pub fn to_legacy(&self) -> Option<old::Outcome> {
        Some(self.clone().into_legacy(OrderForm::Full)).filter(|old| Self::from(old.clone()) == *self)
    }
}

impl From<old::Answer> for Answer {
    fn from(old::Answer { version, outcome }: old::Answer) -> Self {
        Self { version, outcome: outcome.into() }
    }
}

impl Answer {
    /// Converts the answer to a v1 command to the frozen v1 type.
    pub fn into_legacy(self, form: OrderForm) -> old::Answer {
        let outcome = self.outcome.into_legacy(form);
        // A v1 `Order` shows no changes made after it was placed, so the answer gets the version at which it was
        // placed.
        let version = if let Old::Placed(order) = &outcome { order.version } else { self.version };
        old::Answer { version, outcome }
    }
}
