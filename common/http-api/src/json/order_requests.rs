//! The three requests that buy or reserve units: an order, an order in a batch, and a hold.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::{Integer, NewLine, schema};
use crate::object::objects;

/// Declares [`NewOrder`], [`OrderBatchEntry`] and [`NewHold`], and converts the last two to [`NewOrder`].
///
/// Each block of fields is labelled with the requests that have those fields. Blocks repeat, because OpenAPI and
/// generated clients list fields in the order of declaration. `#[serde(flatten)]` would accept unknown fields.
macro_rules! order_requests {
    ($(
        all { $($(#[$($attribute:tt)*])* $field:ident: $type:ty,)* }
        $(orders { $($(#[$($order_attribute:tt)*])* $order_field:ident: $order_type:ty,)* })?
        $(batch_entry { $($batch_entry:tt)* })?
        $(hold { $($hold:tt)* })?
    ;)*) => {
        /// An order to place.
        #[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
        #[serde(deny_unknown_fields)]
        pub struct NewOrder {$(
            $($(#[$($attribute)*])* pub $field: $type,)*
            $($($(#[$($order_attribute)*])* pub $order_field: $order_type,)*)?
        )*}

        /// An order to place as part of a batch.
        #[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
        #[serde(deny_unknown_fields)]
        pub struct OrderBatchEntry {$(
            $($(#[$($attribute)*])* pub $field: $type,)*
            $($($(#[$($order_attribute)*])* pub $order_field: $order_type,)*)?
            $($($batch_entry)*)?
        )*}

        /// A request to reserve units for a limited time.
        #[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
        #[serde(deny_unknown_fields)]
        pub struct NewHold {$(
            $($(#[$($attribute)*])* pub $field: $type,)*
            $($($hold)*)?
        )*}

        impl From<OrderBatchEntry> for NewOrder {
            fn from(entry: OrderBatchEntry) -> Self {
                Self { $($($field: entry.$field,)* $($($order_field: entry.$order_field,)*)?)* }
            }
        }

        impl From<NewHold> for NewOrder {
            fn from(hold: NewHold) -> Self {
                Self { $($($field: hold.$field,)*)* ..Self::default() }
            }
        }
    };
}

order_requests! {
    all {
        /// The items and quantities. An item may appear on several lines; its stock and its limit per customer are
        /// checked against the sum of those lines.
        #[serde(deserialize_with = "objects")]
        #[schema(min_items = 1, max_items = 100)]
        lines: Vec<NewLine>,
    }
    hold {
        /// How long the hold lasts, in seconds.
        #[serde(skip_serializing_if = "Option::is_none")]
        #[schema(value_type = Option<u32>, minimum = 1, maximum = 86400, default = 600)]
        pub seconds: Option<Integer>,
    };
    all {
        /// Your id for the customer. Limits per customer are counted by this id, which is compared exactly.
        #[serde(skip_serializing_if = "Option::is_none")]
        #[schema(value_type = Option<schema::BuyerText>)]
        customer: Option<String>,
        /// A free-text note that is stored with the order.
        #[serde(skip_serializing_if = "Option::is_none")]
        #[schema(value_type = Option<schema::BuyerText>)]
        note: Option<String>,
    }
    batch_entry {
        /// The idempotency key of this order. The default is derived from the request's `Idempotency-Key` and the
        /// order's position, or is a new UUID if the request has no key.
        #[serde(skip_serializing_if = "Option::is_none")]
        #[schema(value_type = Option<schema::Key>)]
        pub idempotency_key: Option<String>,
    }
    hold {
        /// The id or idempotency key of a hold to release in the same step. If the new hold is refused, the old hold
        /// is kept.
        #[serde(skip_serializing_if = "Option::is_none")]
        #[schema(value_type = Option<schema::Key>)]
        pub replaces: Option<String>,
        /// For how many seconds the hold can still be bought after it has ended. The default is three days.
        #[serde(skip_serializing_if = "Option::is_none")]
        #[schema(value_type = Option<u32>, minimum = 0, maximum = 259200)]
        pub grace_seconds: Option<Integer>,
        /// Joins the item's waiting list if the units cannot be held now. The request must then have a `customer`,
        /// exactly one item apart from fees, and no `replaces`.
        #[serde(skip_serializing_if = "Option::is_none")]
        pub wait: Option<bool>,
        /// With `wait`: how many seconds a hold from the waiting list lasts unless it is extended. The default is 60.
        #[serde(skip_serializing_if = "Option::is_none")]
        #[schema(value_type = Option<u32>, minimum = 1, maximum = 86400)]
        pub claim_seconds: Option<Integer>,
        /// With `wait`: the waiting-list entry ends after this many seconds. By default, it has no time limit.
        #[serde(skip_serializing_if = "Option::is_none")]
        #[schema(value_type = Option<u32>, minimum = 1, maximum = 2592000)]
        pub wait_seconds: Option<Integer>,
    };
    all {
        /// The locations that may supply the units, in order of preference. The default is all locations with
        /// `sells: always`, by priority.
        #[serde(skip_serializing_if = "Option::is_none")]
        #[schema(value_type = Option<Vec<schema::LocationCode>>, min_items = 1, max_items = 100)]
        locations: Option<Vec<String>>,
        /// If false, all lines must come from one location.
        #[serde(skip_serializing_if = "Option::is_none")]
        #[schema(default = true)]
        split: Option<bool>,
    }
    orders {
        /// If true, the units count as shipped immediately, as in a sale at a till.
        #[serde(skip_serializing_if = "Option::is_none")]
        #[schema(default = false)]
        shipped: Option<bool>,
    };
    all {
        /// Your own order number. You can search for orders by this reference.
        #[serde(skip_serializing_if = "Option::is_none")]
        #[schema(value_type = Option<schema::Reference>)]
        reference: Option<String>,
        /// The sales channel that the order comes from. Orders, the journal and sales can be filtered by channel.
        #[serde(skip_serializing_if = "Option::is_none")]
        #[schema(value_type = Option<schema::Channel>)]
        channel: Option<String>,
        /// An amount off the whole order, which is spread proportionally over its lines. Needs the right `price`.
        #[serde(skip_serializing_if = "Option::is_none")]
        #[schema(value_type = Option<schema::Number>)]
        discount: Option<Integer>,
    };
}
