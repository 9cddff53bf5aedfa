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

/// Something that the shop stocks and sells: a product, or one variant of a product. Optional fields are omitted when
/// they have their default value.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Item {
    /// The item's number.
    #[schema(value_type = schema::ItemNumber)]
    pub item_number: u64,
    /// The item's title.
    #[schema(value_type = schema::Title)]
    pub title: String,
    /// The item's topic (category).
    #[schema(value_type = schema::Topic)]
    pub topic: String,
    /// The price of one unit.
    #[schema(value_type = schema::Number)]
    pub cost: u64,
    /// Units that can be bought now.
    #[schema(value_type = schema::Number)]
    pub quantity: u64,
    /// The revision of the item's last change.
    #[schema(value_type = schema::Revision)]
    pub revision: u64,
    /// The stock keeping unit (SKU): your own code for the item. It is unique among all items.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Identifier)]
    pub sku: Option<String>,
    /// A barcode, such as an EAN or ISBN. Several items may have the same barcode.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Identifier)]
    pub barcode: Option<String>,
    /// The handle that the variants of a product share.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Identifier)]
    pub product: Option<String>,
    /// The item's id in the system from which it was imported. It is unique among all items.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Identifier)]
    pub source_id: Option<String>,
    /// The options that distinguish this variant from the product's other variants, such as size.
    #[serde(default, skip_serializing_if = "Options::is_empty")]
    #[schema(value_type = schema::Options)]
    pub options: Options,
    /// Custom text fields, such as a description, by name.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub attributes: BTreeMap<String, String>,
    /// If false, the item never runs out: sales, holds and returns do not change its `quantity`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false, default = true)]
    pub tracked: Option<bool>,
    /// If false, the item's units count as shipped as soon as they are sold, as for a gift card.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub requires_shipping: Option<bool>,
    /// If false, the item cannot be ordered or held, and lists omit it by default.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false, default = true)]
    pub on_sale: Option<bool>,
    /// When the item's sale opens. The item cannot be ordered until the sale opens, which removes this field.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(format = DateTime, nullable = false)]
    pub opens_at: Option<String>,
    /// With `stock=true`: the number of units that are reserved in holds.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Number)]
    pub held: Option<u64>,
    /// With `stock=true`: `quantity` plus `held` plus `set_aside`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub on_hand: Option<u64>,
    /// With `stock=true`: the maximum number of units per customer, if the item has a limit.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Quantity)]
    pub per_customer: Option<u64>,
    /// With `stock=true`: the units that are sold but not yet shipped, if the shop has shipments turned on.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub committed: Option<u64>,
    /// With `stock=true`: the units physically in stock, which is `on_hand` plus `committed`, minus `promised` and
    /// `owed`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub on_shelf: Option<u64>,
    /// With `stock=true`: the free units at locations that are not set to `sells: always`, if the shop has locations.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub set_aside: Option<u64>,
    /// With `stock=true`: the item's stock at each location.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub locations: Vec<LocationStock>,
    /// With `stock=true`: the units that are sold or held but missing from stock. Absent if there are none.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub owed: Option<u64>,
    /// With `stock=true`: how many of the free, held and committed units have not arrived yet. Absent if there are
    /// none.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub promised: Option<u64>,
    /// The number of units that a new customer could buy now, or null if the item never runs out. Present with
    /// `stock=true`, in the feed of changed items, and in webhook events.
    #[serde(default, deserialize_with = "nullable", skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::Number>)]
    pub sellable: Option<Option<u64>>,
    /// In the response to a write: the assumptions that the store made because the request was ambiguous.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<StockWarning>,
    /// For a kit: the parts of one kit. A kit has no units of its own, and its stock is derived from the stock of its
    /// parts.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(max_items = 30)]
    pub parts: Vec<KitPart>,
    /// With `stock=true`: the unsold units on the shelves of an untracked item. Present only if the store has recorded
    /// sales or returns of the item while it was untracked.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub unsold: Option<u64>,
    /// If true, the item is a fee, such as postage. A fee bears only the part of a discount that exceeds the goods, and
    /// sales count its amount but not its units.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub fee: Option<bool>,
    /// With `stock=true`: how many units of `quantity` are only promised, so that an order of them waits. Absent if
    /// there are none.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub preorder: Option<u64>,
}

/// A page of items.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ItemPage {
    /// The items, sorted by number unless the request has `sort`.
    #[schema(max_items = 1000)]
    pub items: Vec<Item>,
    /// The value to send as `after` to get the next page. Null on the last page.
    #[schema(required)]
    pub next: Option<String>,
    /// The revision of the store at which the data was read.
    #[schema(value_type = schema::Revision)]
    pub revision: u64,
    /// Whether the request's `barcode` is a product number (GTIN) with a right check digit, whether or not an item has
    /// it. Absent if the request has no `barcode`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub is_product_number: Option<bool>,
}

/// The topic of a new item whose request has none.
pub(crate) fn default_topic() -> String {
    "Other".to_owned()
}

with_profile! {
    /// An item to add.
    #[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
    #[serde(deny_unknown_fields)]
    pub struct NewItem {
        /// The item's number. The default is the next unused number.
        #[serde(skip_serializing_if = "Option::is_none")]
        #[schema(value_type = Option<schema::ItemNumber>)]
        pub item_number: Option<Integer>,
        /// The item's title.
        #[schema(value_type = schema::Title)]
        pub title: String,
        /// The item's topic (category). The default is `Other`.
        #[serde(default = "default_topic")]
        #[schema(value_type = schema::Topic)]
        pub topic: String,
        /// The price of one unit.
        #[schema(value_type = schema::Number)]
        pub cost: Integer,
        /// The initial stock, in units. Required unless the item is a kit or a fee.
        #[serde(skip_serializing_if = "Option::is_none")]
        #[schema(value_type = schema::Number)]
        pub quantity: Option<Integer>,
        /// The maximum number of units that one customer can hold and buy in total.
        #[serde(skip_serializing_if = "Option::is_none")]
        #[schema(value_type = Option<schema::Quantity>)]
        pub per_customer: Option<Integer>,
        /// The initial stock of a new item at locations other than `main`. The stock at `main` is `quantity`.
        #[serde(default, deserialize_with = "optional_objects", skip_serializing_if = "Option::is_none")]
        #[schema(max_items = 99)]
        pub locations: Option<Vec<UnitsAt>>,
        /// Confirms that the initial stock leaves out the sold and held units of a withdrawn item that had the same
        /// SKU.
        #[serde(skip_serializing_if = "Option::is_none")]
        #[schema(default = false)]
        pub without_withdrawn: Option<bool>,
    }
}

with_profile! {
    /// A change of an item, with at least one field. Null removes an optional field of the item. For any other field,
    /// null is the same as omitting the field.
    #[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
    #[serde(deny_unknown_fields)]
    #[schema(min_properties = 1)]
    pub struct ItemChange {
        /// The item's new title.
        #[serde(skip_serializing_if = "Option::is_none")]
        #[schema(value_type = Option<schema::Title>)]
        pub title: Option<String>,
        /// The item's new topic (category).
        #[serde(skip_serializing_if = "Option::is_none")]
        #[schema(value_type = Option<schema::Topic>)]
        pub topic: Option<String>,
        /// The new price of one unit.
        #[serde(skip_serializing_if = "Option::is_none")]
        #[schema(value_type = Option<schema::Number>)]
        pub cost: Option<Integer>,
        /// The number of units to add to the stock, or to remove if negative.
        #[serde(skip_serializing_if = "Option::is_none")]
        #[schema(value_type = Option<schema::QuantityChange>)]
        pub add_quantity: Option<Integer>,
        /// The maximum number of units per customer, counting held units and the units bought since the item got a
        /// limit. Orders and holds for the item must then name the `customer`. Null removes the limit.
        #[serde(default, deserialize_with = "nullable", skip_serializing_if = "Option::is_none")]
        #[schema(value_type = Option<schema::Quantity>)]
        pub per_customer: Option<Option<Integer>>,
        /// The reason for the request, which is recorded in the journal.
        #[serde(skip_serializing_if = "Option::is_none")]
        #[schema(value_type = Option<schema::Reason>)]
        pub reason: Option<String>,
        /// Applies the change only if the item still has these values. Unlike `If-Match`, this condition is not
        /// affected by sales.
        #[serde(default, deserialize_with = "optional_object", skip_serializing_if = "Option::is_none")]
        pub if_unchanged: Option<Box<ItemValues>>,
        /// The location to which `add_quantity` applies. By default, added units go to `main`. Required to remove units
        /// of an item that is on the shelves of several locations that sell always.
        #[serde(skip_serializing_if = "Option::is_none")]
        #[schema(value_type = Option<schema::LocationCode>)]
        pub location: Option<String>,
        /// If true, the units of `add_quantity` will arrive later, but can be sold now as preorders. A negative
        /// `add_quantity` then takes back promised units that are still unsold.
        #[serde(skip_serializing_if = "Option::is_none")]
        pub promised: Option<bool>,
        /// Whether the units of `add_quantity` are a delivery of units that were promised earlier. Required while
        /// units are promised.
        #[serde(skip_serializing_if = "Option::is_none")]
        pub arrived: Option<bool>,
        /// With `promised` and a negative `add_quantity`: also takes back promised units that are already sold or held.
        /// Those units become `owed`.
        #[serde(skip_serializing_if = "Option::is_none")]
        #[schema(default = false)]
        pub accept_shortage: Option<bool>,
    }
}

with_profile! {
    /// The values that a client last read from an item, for `if_unchanged`. Only the given fields and attributes are
    /// compared. For an optional field, null means that the item must not have the field.
    #[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
    #[serde(deny_unknown_fields)]
    pub struct ItemValues {
        /// The title that the item must still have.
        #[serde(skip_serializing_if = "Option::is_none")]
        #[schema(value_type = Option<schema::Title>)]
        pub title: Option<String>,
        /// The topic that the item must still have.
        #[serde(skip_serializing_if = "Option::is_none")]
        #[schema(value_type = Option<schema::Topic>)]
        pub topic: Option<String>,
        /// The price that the item must still have.
        #[serde(skip_serializing_if = "Option::is_none")]
        #[schema(value_type = Option<schema::Number>)]
        pub cost: Option<Integer>,
        /// The limit per customer that the item must still have. Null means no limit.
        #[serde(default, deserialize_with = "nullable", skip_serializing_if = "Option::is_none")]
        #[schema(value_type = Option<schema::Quantity>)]
        pub per_customer: Option<Option<Integer>>,
    }
}

impl Item {
    /// Whether the store tracks the item's stock. An untracked item never runs out.
    pub fn is_tracked(&self) -> bool {
        self.tracked.unwrap_or(true)
    }

    /// Whether the item is a kit, which is sold as its parts.
    pub fn is_kit(&self) -> bool {
        !self.parts.is_empty()
    }

    /// Whether the item is on sale.
    pub fn is_on_sale(&self) -> bool {
        self.on_sale.unwrap_or(true)
    }

    /// Returns the item with its stock fields taken from `stock`. `quantity` is replaced too, so that all figures are
    /// from the same revision.
    #[must_use]
    pub fn with_stock(self, stock: Stock) -> Self {
        Self {
            quantity: stock.available,
            held: Some(stock.held),
            on_hand: stock.on_hand.or(Some(stock.available + stock.held)),
            committed: stock.committed,
            on_shelf: stock.on_shelf,
            set_aside: stock.set_aside,
            locations: stock.locations,
            per_customer: stock.per_customer,
            owed: stock.owed,
            promised: stock.promised,
            preorder: stock.preorder,
            sellable: stock.sellable,
            unsold: stock.unsold,
            ..self
        }
    }

    /// Converts the item's profile fields (SKU, options, attributes and so on) to the model's `Profile`.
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
        profile.fee = self.fee == Some(true);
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
            fee: profile.fee.then_some(true),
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
