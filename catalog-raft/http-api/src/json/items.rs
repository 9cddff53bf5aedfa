//! Documents of `/v1/items`.

use std::{collections::BTreeMap, sync::Arc};

use catalog_model::{
    Line,
    v2::{ItemDetails, Profile, ProfilePatch},
};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::{
    Integer, KitPart, LocationStock, Options, Stock, StockWarning, Time, UnitsAt, profile::with_profile, schema,
};
use crate::{
    object::{nullable, optional_object, optional_objects},
    time::rfc3339,
};

/// What is stocked and sold: a product, or one variant of it. Optional fields are left out at their defaults.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Item {
    /// Its number.
    #[schema(value_type = schema::ItemNumber)]
    pub item_number: u64,
    /// Its title.
    #[schema(value_type = schema::Title)]
    pub title: String,
    /// Its topic.
    #[schema(value_type = schema::Topic)]
    pub topic: String,
    /// The price of one unit.
    #[schema(value_type = schema::Number)]
    pub cost: u64,
    /// Units that can be bought now.
    #[schema(value_type = schema::Number)]
    pub quantity: u64,
    /// The revision of its last change.
    #[schema(value_type = schema::Revision)]
    pub revision: u64,
    /// The stock keeping unit. No two items have the same.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Identifier)]
    pub sku: Option<String>,
    /// A barcode, such as an EAN or ISBN. It may repeat.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Identifier)]
    pub barcode: Option<String>,
    /// The handle that the variants of a product share.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Identifier)]
    pub product: Option<String>,
    /// The item's id in the system that it came from. No two items have the same.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Identifier)]
    pub source_id: Option<String>,
    /// What tells this variant from the others.
    #[serde(default, skip_serializing_if = "Options::is_empty")]
    #[schema(value_type = schema::Options)]
    pub options: Options,
    /// The shop's own texts, by name.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub attributes: BTreeMap<String, String>,
    /// If false, sales, holds and returns leave `quantity` alone, and it never runs out.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false, default = true)]
    pub tracked: Option<bool>,
    /// If false, its units count as shipped when they are sold, as those of a gift card do.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub requires_shipping: Option<bool>,
    /// If false, it cannot be ordered or held, and lists leave it out.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false, default = true)]
    pub on_sale: Option<bool>,
    /// When its sale opens. It cannot be ordered until the opening removes this field.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(format = DateTime, nullable = false)]
    pub opens_at: Option<String>,
    /// With `stock=true`: units in holds.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Number)]
    pub held: Option<u64>,
    /// With `stock=true`: `quantity` plus `held` plus `set_aside`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub on_hand: Option<u64>,
    /// With `stock=true`: the limit for each customer, if there is one.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Quantity)]
    pub per_customer: Option<u64>,
    /// With `stock=true`: units that are sold and not shipped, if the shop has shipments.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub committed: Option<u64>,
    /// With `stock=true`: `on_hand` plus `committed`, without `promised` and `owed`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub on_shelf: Option<u64>,
    /// With `stock=true`: free units at locations that do not sell always, if the shop has locations.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub set_aside: Option<u64>,
    /// With `stock=true`: the stock at each of them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub locations: Vec<LocationStock>,
    /// With `stock=true`: units that are sold and not there, if there are any.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub owed: Option<u64>,
    /// With `stock=true`: those of the free, held and committed units that have not arrived, if there are any.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub promised: Option<u64>,
    /// With `stock=true`, in the feed and in webhooks: what a stranger could buy now, or null if it never runs out.
    #[serde(default, deserialize_with = "nullable", skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::Number>)]
    pub sellable: Option<Option<u64>>,
    /// In the response to a write: what the request left open, and the store presumed.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<StockWarning>,
    /// For a kit: what one consists of. Its stock is what the parts allow, and no units of its own.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(max_items = 30)]
    pub parts: Vec<KitPart>,
    /// With `stock=true`, for an untracked item whose sales or returns the store has followed: the units on its shelves
    /// that are not sold.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub unsold: Option<u64>,
}

/// A page of items.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ItemPage {
    /// Sorted by number, or as `sort` says.
    #[schema(max_items = 1000)]
    pub items: Vec<Item>,
    /// The `after` of the next page; null on the last page.
    #[schema(required)]
    pub next: Option<String>,
    /// The revision that was read.
    #[schema(value_type = schema::Revision)]
    pub revision: u64,
}

with_profile! {
    /// An item to add.
    #[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
    #[serde(deny_unknown_fields)]
    pub struct NewItem {
        /// Its number. The default is the next free one.
        #[serde(skip_serializing_if = "Option::is_none")]
        #[schema(value_type = Option<schema::ItemNumber>)]
        pub item_number: Option<Integer>,
        /// The title.
        #[schema(value_type = schema::Title)]
        pub title: String,
        /// The topic.
        #[schema(value_type = schema::Topic)]
        pub topic: String,
        /// The price of one unit.
        #[schema(value_type = schema::Number)]
        pub cost: Integer,
        /// Units in stock. Only a kit may leave it out.
        #[serde(skip_serializing_if = "Option::is_none")]
        #[schema(value_type = schema::Number)]
        pub quantity: Option<Integer>,
        /// The most units that one customer can have.
        #[serde(skip_serializing_if = "Option::is_none")]
        #[schema(value_type = Option<schema::Quantity>)]
        pub per_customer: Option<Integer>,
        /// The units of a new item at other locations than `main`, which gets `quantity`.
        #[serde(default, deserialize_with = "optional_objects", skip_serializing_if = "Option::is_none")]
        #[schema(max_items = 99)]
        pub locations: Option<Vec<UnitsAt>>,
    }
}

with_profile! {
    /// A change of an item, with at least one field. Null removes what an item can do without, and otherwise counts
    /// as absent.
    #[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
    #[serde(deny_unknown_fields)]
    #[schema(min_properties = 1)]
    pub struct ItemChange {
        /// The new title.
        #[serde(skip_serializing_if = "Option::is_none")]
        #[schema(value_type = Option<schema::Title>)]
        pub title: Option<String>,
        /// The new topic.
        #[serde(skip_serializing_if = "Option::is_none")]
        #[schema(value_type = Option<schema::Topic>)]
        pub topic: Option<String>,
        /// The new price.
        #[serde(skip_serializing_if = "Option::is_none")]
        #[schema(value_type = Option<schema::Number>)]
        pub cost: Option<Integer>,
        /// Added to the stock.
        #[serde(skip_serializing_if = "Option::is_none")]
        #[schema(value_type = Option<schema::QuantityChange>)]
        pub add_quantity: Option<Integer>,
        /// The most units that one customer can have: held, or bought since there is a limit. Orders and holds must then
        /// name the `customer`. Null removes the limit.
        #[serde(default, deserialize_with = "nullable", skip_serializing_if = "Option::is_none")]
        #[schema(value_type = Option<schema::Quantity>)]
        pub per_customer: Option<Option<Integer>>,
        /// Why, for the journal.
        #[serde(skip_serializing_if = "Option::is_none")]
        #[schema(value_type = Option<schema::Reason>)]
        pub reason: Option<String>,
        /// Applies the change only if the item still has these values. Unlike `If-Match`, it ignores sales.
        #[serde(default, deserialize_with = "optional_object", skip_serializing_if = "Option::is_none")]
        pub if_unchanged: Option<Box<ItemValues>>,
        /// Where `add_quantity` applies. Without it, units come to `main`, and go as they would for an order.
        #[serde(skip_serializing_if = "Option::is_none")]
        #[schema(value_type = Option<schema::LocationCode>)]
        pub location: Option<String>,
        /// The units of `add_quantity` will arrive later, and can be sold now. A negative number takes unsold ones back.
        #[serde(skip_serializing_if = "Option::is_none")]
        pub promised: Option<bool>,
        /// Whether the units of `add_quantity` are promised ones. Without it they are presumed to be, or with `strict_stock` it is refused.
        #[serde(skip_serializing_if = "Option::is_none")]
        pub arrived: Option<bool>,
        /// With `promised` and a negative `add_quantity`: takes sold and held units back too. They are `owed` then.
        #[serde(skip_serializing_if = "Option::is_none")]
        #[schema(default = false)]
        pub accept_shortage: Option<bool>,
    }
}

with_profile! {
    /// What an editor has seen of an item. Only the given fields and attributes are compared. Null stands for an
    /// absent one, where a change can remove it with null.
    #[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
    #[serde(deny_unknown_fields)]
    pub struct ItemValues {
        /// The title.
        #[serde(skip_serializing_if = "Option::is_none")]
        #[schema(value_type = Option<schema::Title>)]
        pub title: Option<String>,
        /// The topic.
        #[serde(skip_serializing_if = "Option::is_none")]
        #[schema(value_type = Option<schema::Topic>)]
        pub topic: Option<String>,
        /// The price.
        #[serde(skip_serializing_if = "Option::is_none")]
        #[schema(value_type = Option<schema::Number>)]
        pub cost: Option<Integer>,
        /// The limit for each customer.
        #[serde(default, deserialize_with = "nullable", skip_serializing_if = "Option::is_none")]
        #[schema(value_type = Option<schema::Quantity>)]
        pub per_customer: Option<Option<Integer>>,
    }
}

impl Item {
    /// Whether its stock is tracked.
    pub fn is_tracked(&self) -> bool {
        self.tracked.unwrap_or(true)
    }

    /// Whether it is sold as its parts.
    pub fn is_kit(&self) -> bool {
        !self.parts.is_empty()
    }

    /// Whether it is on sale.
    pub fn is_on_sale(&self) -> bool {
        self.on_sale.unwrap_or(true)
    }

    /// The item with this stock. Its quantity is replaced too, so that all units are from one moment.
    #[must_use]
    pub fn with_stock(self, stock: Stock) -> Self {
        let Stock {
            available,
            held,
            on_hand,
            committed,
            on_shelf,
            set_aside,
            locations,
            per_customer,
            owed,
            promised,
            sellable,
            unsold,
            ..
        } = stock;
        let (held, on_hand) = (Some(held), on_hand.or(Some(available + held)));
        Self {
            quantity: available,
            held,
            on_hand,
            committed,
            on_shelf,
            set_aside,
            locations,
            per_customer,
            owed,
            promised,
            sellable,
            unsold,
            ..self
        }
    }

    /// Its profile, as the store has it.
    pub fn profile(&self) -> Profile {
        let mut profile = Profile::default();
        profile.sku = self.sku.as_deref().map(Into::into);
        profile.barcode = self.barcode.as_deref().map(Into::into);
        profile.product = self.product.as_deref().map(Into::into);
        profile.source_id = self.source_id.as_deref().map(Into::into);
        profile.options = self.options.to_texts();
        profile.attributes =
            self.attributes.iter().map(|(name, value)| (name.as_str().into(), value.as_str().into())).collect();
        profile.untracked = !self.is_tracked();
        profile.off_sale = !self.is_on_sale();
        profile.no_shipping = self.requires_shipping == Some(false);
        profile.opens_at_ms = self.opens_at.as_ref().and_then(|text| text.parse().ok()).map(|Time(ms)| ms);
        let units = |part: &KitPart| Line { item_number: part.item_number, quantity: part.quantity };
        profile.parts = self.parts.iter().map(units).collect();
        profile
    }
}

impl From<&catalog_model::Item> for Item {
    fn from(item: &catalog_model::Item) -> Self {
        Self {
            item_number: item.item_number,
            title: (*item.title).to_owned(),
            topic: (*item.topic).to_owned(),
            cost: item.cost,
            quantity: item.quantity,
            revision: item.version.revision,
            ..Self::default()
        }
    }
}

impl From<&ItemDetails> for Item {
    fn from(ItemDetails { item, stock, profile, warehouse, sellable, parts, .. }: &ItemDetails) -> Self {
        let none = Profile::default();
        let profile = profile.as_deref().unwrap_or(&none);
        let document = Self {
            sku: profile.sku.as_deref().map(Into::into),
            barcode: profile.barcode.as_deref().map(Into::into),
            product: profile.product.as_deref().map(Into::into),
            source_id: profile.source_id.as_deref().map(Into::into),
            options: (&profile.options).into(),
            attributes: profile.attributes.iter().map(|(name, value)| (name.to_string(), value.to_string())).collect(),
            tracked: profile.untracked.then_some(false),
            requires_shipping: profile.no_shipping.then_some(false),
            on_sale: profile.off_sale.then_some(false),
            opens_at: profile.opens_at_ms.map(rfc3339),
            parts: parts.iter().map(Into::into).collect(),
            ..Self::from(item)
        };
        let document = match stock {
            Some(stock) => {
                document.with_stock(Stock::new(*stock, warehouse.as_deref().unwrap_or(&Default::default()), 0))
            }
            None => document,
        };
        Self { sellable: *sellable, ..document }
    }
}
