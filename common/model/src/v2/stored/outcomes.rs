//! Converts outcomes between the `v2` types and their stored encoding.

use std::sync::Arc;

use crate::{
    self as stored, Buyer, FullOrder, Order,
    v2::{Absence, HoldDetails, ItemDetails, OrderDetails, Outcome},
};

/// Which of the two stored encodings of an order a caller expects.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum OrderForm {
    /// The caller expects an [`Order`], without buyer and returns.
    Plain,
    /// The caller expects a [`FullOrder`], with buyer and returns.
    Full,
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
    /// Converts the order to its stored encoding, dropping the details that the encoding lacks.
    #[doc(hidden)]
    pub fn into_stored(self) -> FullOrder {
        FullOrder { order: Arc::unwrap_or_clone(self.order), buyer: self.buyer, returned: self.returned }
    }
}

/// Expands to a `match` that converts the variants which are identical in the two outcome types. The caller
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

type Stored = stored::Outcome;

impl From<Stored> for Outcome {
    fn from(outcome: Stored) -> Self {
        convert!(outcome, Stored => Outcome,
            Stored::Added(item) => Self::Added(ItemDetails::new(item)),
            Stored::Changed(item) => Self::Changed(ItemDetails::new(item)),
            Stored::Withdrawn => Self::Withdrawn { live_holds: 0, ended_holds: 0 },
            Stored::Placed(order) => Self::Placed(order.into()),
            Stored::Bought(order) => Self::Placed(Arc::unwrap_or_clone(order).into()),
            Stored::Returned(order) => Self::Returned(Arc::unwrap_or_clone(order).into()),
            Stored::Held(hold) => Self::Held(Arc::new(HoldDetails::new(Arc::unwrap_or_clone(hold)))),
            Stored::OutOfStock { item_number, wanted, left } => Self::OutOfStock { item_number, wanted, left, held: 0, waiting: 0 },
            Stored::NoSuchHold => Self::NoSuchHold(Absence::Unknown),
        )
    }
}

impl Outcome {
    /// Converts the outcome to its stored encoding, which the compatible routes also use.
    #[doc(hidden)]
    pub fn into_stored(self, form: OrderForm) -> stored::Outcome {
        convert!(self, Outcome => Stored,
            Self::Added(details) => Stored::Added(details.item),
            Self::Changed(details) => Stored::Changed(details.item),
            Self::Withdrawn { .. } => Stored::Withdrawn,
            Self::Placed(details) if form == OrderForm::Plain => Stored::Placed(details.order),
            Self::Placed(details) => Stored::Bought(Arc::new(details.into_stored())),
            Self::Returned(details) => Stored::Returned(Arc::new(details.into_stored())),
            Self::NoSuchHold(_) => Stored::NoSuchHold,
            Self::Held(details) => Stored::Held(Arc::new(Arc::unwrap_or_clone(details).hold)),
            Self::OutOfStock { item_number, wanted, left, .. } => Stored::OutOfStock { item_number, wanted, left },
            Self::NotOnSale { item_number, wanted } | Self::NotOpen { item_number, wanted, .. } => {
                Stored::OutOfStock { item_number, wanted, left: 0 }
            }
            // Report an unknown success as `Loaded(0)`, the stored success outcome that implies the least.
            Self::Unrecognized(outcome) if outcome.took_effect => Stored::Loaded(0),
            Self::Shipped(_) | Self::Transferred(_) | Self::WarehouseCounted(_) | Self::WebhookChanged(_) => Stored::Loaded(0),
            Self::Reported(_) | Self::Refunded(_) => Stored::Loaded(0),
            Self::HoldsReleased(_) => Stored::Released,
            Self::BasketRefused(_) | Self::Blocked(_) | Self::Closed(_) | Self::NotOwner(_) => Stored::Invalid,
            Self::Annotated(annotated) => annotated.outcome.into_stored(form),
            // The stored encoding has no variant for these outcomes.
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
            | Self::OrderStands { .. } => Stored::Invalid,
        )
    }

    /// Converts the outcome to its stored encoding. Returns `None` if the conversion would lose information.
    #[doc(hidden)]
    pub fn to_stored(&self) -> Option<stored::Outcome> {
        Some(self.clone().into_stored(OrderForm::Full)).filter(|stored| Self::from(stored.clone()) == *self)
    }
}
