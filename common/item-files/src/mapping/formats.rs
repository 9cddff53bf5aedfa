//! The file formats that an import recognises. To add a format, declare it in `systems.rs`, list it in `FORMATS`, and
//! give it a test.

mod declaration;
mod systems;
mod tills;
pub mod woocommerce;

use self::declaration::BASE;
pub use self::declaration::{Concern, Format, Locations, Rule, Variants};
use crate::{
    columns::{GUARD_COLUMN, KEPT_COLUMN, STATE_COLUMN, UNSOLD_COLUMN},
    mapping::field::Field::{self, *},
};

/// All formats, in the order in which they are tried. The first that matches the header is used, and the last always
/// matches.
pub const FORMATS: [&Format; 21] = {
    use systems::*;
    [
        &OWN,
        &OWN_WITH_PRICES,
        &tills::LOYVERSE,
        &SHOPIFY,
        &SHOPIFY_INVENTORY,
        &WOOCOMMERCE,
        &SQUARE,
        &GOOGLE,
        &MAGENTO,
        &VENDURE,
        &WIX,
        &SQUARESPACE,
        &BIGCOMMERCE,
        &BIGCOMMERCE_LEGACY,
        &LIGHTSPEED,
        &LIGHTSPEED_R,
        &ETSY,
        &EBAY,
        &tills::SUMUP,
        &tills::ZOHO,
        &TABLE,
    ]
};

/// The header signatures of known files that cannot be imported, each with advice on what to do instead.
pub const UNREADABLE: [(&[&str], &str); 5] = [
    (&["Lineitem name", "Lineitem quantity"], "a Shopify export of orders: export the products instead"),
    (
        &["Sale Date", "Item Name|Order ID", "Buyer|Buyer User ID"],
        "an Etsy list of sales: download the listings instead",
    ),
    (&["Internal_ID", "Internal_Variant_ID"], "a Lightspeed eCom export, whose columns you must give their meanings"),
    (
        &["product_internal_id|product_sku", "product_name", "product_price", "product_is_inventory_tracked"],
        "an Ecwid export, whose columns you must give their meanings",
    ),
    (
        &["Custom label (SKU)", "Relationship", "Relationship details"],
        "an eBay upload template: download the report of active listings instead",
    ),
];

/// The columns of the store's own format. A file has either `cost` or `price`, which must stay the first and the last
/// entry.
const OWN_FIELDS: &[(Field, &str)] = &[
    (Cost, "cost"),
    (ItemNumber, "item_number"),
    (Title, "title"),
    (Topic, "topic"),
    (Quantity, "quantity"),
    (Held, "held"),
    (OnHand, "on_hand|on_shelf"),
    (PerCustomer, "per_customer"),
    (Sku, "sku"),
    (Barcode, "barcode"),
    (Product, "product"),
    (Options, "options"),
    (SourceId, "source_id"),
    (Attributes, "attributes"),
    (Tracked, "tracked"),
    (OnSale, "on_sale"),
    (OpensAt, "opens_at"),
    (Promised, "promised"),
    (Owed, "owed"),
    (KeptForOwed, KEPT_COLUMN),
    (Unsold, UNSOLD_COLUMN),
    (ExportedState, STATE_COLUMN),
    (FormulaGuard, GUARD_COLUMN),
    (Currency, "currency"),
    (Price, "price"),
];

const OWN: Format = Format {
    name: "an item file of this store",
    signature: &["item_number", "title", "topic", "cost", "quantity|on_hand|on_shelf"],
    fields: OWN_FIELDS.split_at(OWN_FIELDS.len() - 1).0,
    rules: &[Rule::Exact],
    ..BASE
};

/// The store's own format with prices in major units. Its signature has extra columns, because users' own tables often
/// have the first five too.
const OWN_WITH_PRICES: Format = Format {
    signature: &["item_number", "title", "topic", "price", "quantity|on_hand|on_shelf", "options", "requires_shipping"],
    fields: OWN_FIELDS.split_at(1).1,
    ..OWN
};

const TABLE: Format = Format {
    name: "a table",
    fields: &[
        (ItemNumber, "item_number"),
        (SourceId, "source_id|variant id|id|product id|item id|token"),
        (
            Sku,
            "sku|variant sku|product sku|item sku|seller sku|product code|item code|article number|part number|item no|code|\
             reference",
        ),
        (Barcode, "barcode|gtin|ean|ean13|upc|isbn13|isbn"),
        (Title, "title|name|product name|product title|item name|product|item"),
        (Product, "handle|item_group_id|product"),
        (Topic, "topic|category|categories|product category|category name|product type|department|genre"),
        (Price, "price|selling price|sales price|regular price|retail price|unit price|variant price|product price"),
        (SalePrice, "sale price|special price|discounted price|promo price|offer price"),
        (SaleActive, "sale_active"),
        (
            SaleStart,
            "sale_start|date sale price starts|sale_price_effective_date|special_price_from_date|sale start date",
        ),
        (SaleEnd, "sale_end|date sale price ends|special_price_to_date|sale end date"),
        (Currency, "currency|currency code|price currency"),
        (
            Quantity,
            "quantity|qty|stock|stock quantity|stock qty|stock level|quantity on stock|quantity in stock|units in stock|\
                    inventory|inventory quantity|variant inventory qty|quantity available|available (not editable)|\
                    stock on hand|quantity on hand|qty on hand|current stock|current stock level|available quantity|\
                    available stock|stock count|inventory count",
        ),
        (Held, "held"),
        (OnHand, "on_hand|on_shelf"),
        (PerCustomer, "per_customer"),
        (Tracked, "tracked|track inventory|manage stock"),
        (InStock, "in stock|available|availability|stock status"),
        (OnSale, "published|visible|is visible|is published|listed"),
        (Status, "active|enabled|is active|is enabled|status"),
        (Archived, "hidden|archived|disabled|discontinued|inactive"),
        (OpensAt, "opens_at"),
        (Location, "location|warehouse|supply channel|store_code"),
    ],
    attributes: &[
        ("description", "description"),
        ("vendor", "vendor|brand|manufacturer"),
        ("author", "author"),
        ("tags", "tags"),
        ("image", "image|image url|image link"),
    ],
    named_options: &[("Color", "color|colour"), ("Size", "size")],
    rules: &[Rule::IdIsSku, Rule::LowerPriceWins],
    essential: &[Concern::Price, Concern::Stock, Concern::Visibility],
    ..BASE
};
