//! Declares the export formats of shop systems.

use super::declaration::{BASE, Concern, Format, Locations, Rule, Variants};
use crate::mapping::field::Field::*;

const ALL: &[Concern] = &[Concern::Price, Concern::Stock, Concern::Visibility];
const PRICE_AND_STOCK: &[Concern] = &[Concern::Price, Concern::Stock];

pub const SHOPIFY: Format = Format {
    name: "a Shopify product export",
    signature: &[
        "Handle|URL handle",
        "Variant Price|Variant SKU|Variant Inventory Qty|URL handle|Option1 Value",
        "Variant Price|Variant SKU|Variant Inventory Qty|Price|Inventory quantity|Vendor|Status|Published",
    ],
    fields: &[
        (Product, "Handle|URL handle"),
        (Title, "Title"),
        (Topic, "Type|Custom Product Type|Product Category|Standardized Product Type"),
        (Sku, "Variant SKU|SKU"),
        (Barcode, "Variant Barcode|Barcode|Variant Barcodes|Barcodes"),
        (Price, "Variant Price|Price"),
        (Quantity, "Variant Inventory Qty|Inventory quantity"),
        (Tracked, "Variant Inventory Tracker|Inventory tracker"),
        (Backorders, "Variant Inventory Policy|Continue selling when out of stock"),
        (OnSale, "Published|Published on online store"),
        (Status, "Status"),
        (Plain("requires_shipping"), "Variant Requires Shipping|Requires shipping"),
    ],
    attributes: &[
        ("description", "Body (HTML)|Description"),
        ("vendor", "Vendor"),
        ("tags", "Tags"),
        ("image", "Variant Image|Variant image URL|Image Src|Product image URL"),
    ],
    numbered_options: Some(["Option# Name", "Option# Value"]),
    no_option: "Default Title",
    variants: Variants::SameHandle,
    rules: &[Rule::TrackerName],
    ..BASE
};

pub const SHOPIFY_INVENTORY: Format = Format {
    name: "a Shopify inventory export",
    signature: &["Handle", "Option1 Value", "SKU|Location|Available"],
    fields: &[
        (Product, "Handle"),
        (Sku, "SKU"),
        (Location, "Location"),
        // Read "Available", because "On hand" includes committed units, which are already sold.
        (Quantity, "Available|Available (not editable)"),
        (NewOnHand, "On hand (new)"),
    ],
    attributes: &[],
    locations: Locations::AllBut("Title|HS Code|COO|Bin name|Incoming|Unavailable|Committed|On hand|On hand (current)"),
    rules: &[],
    essential: &[],
    ..SHOPIFY
};

pub const WOOCOMMERCE: Format = Format {
    name: "a WooCommerce product export",
    signature: &["Type", "ID|SKU", "Regular price|Visibility in catalog|Attribute 1 value(s)"],
    fields: &[
        (SourceId, "ID"),
        (Type, "Type"),
        (Sku, "SKU"),
        (Barcode, "GTIN, UPC, EAN, or ISBN"),
        (Title, "Name"),
        (Topic, "Categories"),
        (Product, "Parent"),
        (Price, "Regular price"),
        (SalePrice, "Sale price"),
        (SaleStart, "Date sale price starts"),
        (SaleEnd, "Date sale price ends"),
        (Quantity, "Stock"),
        (InStock, "In stock?"),
        (Backorders, "Backorders allowed?"),
        (OnSale, "Published"),
        (Hidden, "Visibility in catalog"),
    ],
    attributes: &[
        ("description", "Description|Short description"),
        ("vendor", "Brands"),
        ("tags", "Tags"),
        ("image", "Images"),
    ],
    numbered_options: Some(["Attribute # name", "Attribute # value(s)"]),
    variants: Variants::NamedParent,
    rules: &[Rule::Backslashes, Rule::LowerPriceWins, Rule::UncountedIsUntracked],
    topic_separator: Some(','),
    essential: ALL,
    ..BASE
};

pub const SQUARE: Format = Format {
    name: "a Square item library",
    signature: &["Item Name", "Token|Variation Name"],
    fields: &[
        (SourceId, "Token"),
        (Title, "Item Name"),
        (Product, "Item Name"),
        (Variation, "Variation Name"),
        (Sku, "SKU"),
        (Barcode, "GTIN"),
        (Topic, "Reporting Category|Categories|Category"),
        (Price, "Price"),
        (SalePrice, "Online Sale Price"),
        (Archived, "Archived"),
        (OnSale, "Sellable"),
        (Hidden, "Square Online Item Visibility|Visibility"),
    ],
    attributes: &[("description", "Description"), ("vendor", "Default Vendor Name")],
    numbered_options: Some(["Option Name #", "Option Value #"]),
    locations: Locations::Prefixed(&[
        (Quantity, "Current Quantity"),
        (NewQuantity, "New Quantity"),
        (LocalPrice, "Price"),
        (Status, "Enabled"),
    ]),
    rules: &[Rule::LowerPriceWins, Rule::UncountedIsUntracked],
    topic_separator: Some(','),
    ..BASE
};

pub const GOOGLE: Format = Format {
    name: "a Google Merchant feed",
    signature: &["id", "title|structured_title", "availability", "link|image_link|item_group_id|condition"],
    fields: &[
        (SourceId, "id"),
        (Title, "title|structured_title"),
        (Barcode, "gtin"),
        (Product, "item_group_id"),
        (Topic, "product_type|google_product_category"),
        (Price, "price"),
        (SalePrice, "sale_price"),
        (SaleStart, "sale_price_effective_date"),
        (Currency, "currency"),
        (InStock, "availability"),
        (Quantity, "quantity|sell_on_google_quantity|quantity_to_sell_on_facebook|inventory"),
    ],
    attributes: &[
        ("description", "description|structured_description|summary"),
        ("vendor", "brand"),
        ("image", "image_link"),
        ("link", "link"),
    ],
    named_options: &[("Color", "color|colour"), ("Size", "size"), ("Material", "material"), ("Pattern", "pattern")],
    rules: &[Rule::IdIsSku, Rule::LowerPriceWins],
    ..BASE
};

pub const MAGENTO: Format = Format {
    name: "a Magento product export",
    signature: &["sku", "product_type", "attribute_set_code"],
    fields: &[
        (Sku, "sku"),
        (Type, "product_type"),
        (StoreView, "store_view_code"),
        (Title, "name"),
        (Topic, "categories"),
        (Price, "price"),
        (SalePrice, "special_price"),
        (SaleStart, "special_price_from_date"),
        (SaleEnd, "special_price_to_date"),
        (Quantity, "qty"),
        (InStock, "is_in_stock"),
        (Tracked, "manage_stock"),
        (TrackedByDefault, "use_config_manage_stock"),
        (OnSale, "product_online"),
    ],
    attributes: &[("description", "description|short_description"), ("image", "base_image")],
    topic_separator: Some(','),
    rules: &[Rule::LowerPriceWins],
    ..BASE
};

pub const VENDURE: Format = Format {
    name: "a Vendure product file",
    signature: &["slug", "optionGroups", "optionValues"],
    fields: &[
        (Title, "name"),
        (Product, "slug"),
        (Facets, "facets"),
        (OptionNames, "optionGroups"),
        (OptionValues, "optionValues"),
        (Sku, "sku"),
        (Price, "price"),
        (Quantity, "stockOnHand"),
        (Tracked, "trackInventory"),
    ],
    attributes: &[("description", "description"), ("image", "variantAssets|assets")],
    variants: Variants::RowAbove,
    ..BASE
};

/// Covers both versions of Wix's catalogue. The older has surcharges and discounts, and the newer has a price for each
/// variant.
pub const WIX: Format = Format {
    name: "a Wix product export",
    signature: &["handleId|handle", "fieldType"],
    fields: &[
        (Product, "handleId|handle"),
        (RowKind, "fieldType"),
        (Title, "name"),
        (Topic, "collection|primaryCategorySlug|categorySlugs"),
        (Sku, "sku"),
        (Barcode, "barcode"),
        (Price, "price"),
        (Surcharge, "surcharge"),
        (DiscountMode, "discountMode"),
        (Discount, "discountValue"),
        (Quantity, "inventory"),
        (OnSale, "visible"),
    ],
    attributes: &[("description", "description|plainDescription"), ("vendor", "brand")],
    numbered_options: Some(["productOptionName#", "productOptionDescription#|productOptionChoices#"]),
    variants: Variants::SameHandle,
    rules: &[Rule::ProductRow, Rule::Swatches, Rule::UncountedIsUntracked],
    topic_separator: Some(';'),
    essential: ALL,
    ..BASE
};

pub const SQUARESPACE: Format = Format {
    name: "a Squarespace product export",
    signature: &["Product ID [Non Editable]|Variant ID [Non Editable]|Hosted Image URLs"],
    fields: &[
        (SourceId, "Variant ID [Non Editable]"),
        (Product, "Product URL|Product ID [Non Editable]"),
        (Title, "Title"),
        (Topic, "Categories"),
        (Sku, "SKU"),
        (Barcode, "GTIN"),
        (Price, "Price"),
        (SalePrice, "Sale Price"),
        (SaleActive, "On Sale"),
        (Quantity, "Stock"),
        (OnSale, "Visible"),
    ],
    attributes: &[("description", "Description"), ("tags", "Tags"), ("image", "Hosted Image URLs")],
    numbered_options: Some(["Option Name #", "Option Value #"]),
    variants: Variants::RowAbove,
    topic_separator: Some(','),
    essential: ALL,
    ..BASE
};

/// BigCommerce exports categories as numbers without names, so no column is read as the topic.
pub const BIGCOMMERCE: Format = Format {
    name: "a BigCommerce product export",
    signature: &["Item", "ID", "Name", "Inventory Tracking|Is Visible|Options"],
    fields: &[
        (RowKind, "Item"),
        (Product, "ID"),
        (Title, "Name"),
        (Sku, "SKU"),
        (Barcode, "UPC/EAN|Global Trade Number"),
        (OptionList, "Options"),
        (Tracked, "Inventory Tracking"),
        (Quantity, "Current Stock"),
        (Price, "Price"),
        (SalePrice, "Sale Price"),
        (OnSale, "Is Visible"),
    ],
    attributes: &[("description", "Description"), ("image", "Variant Image URL")],
    variants: Variants::RowAbove,
    rules: &[Rule::ProductRow, Rule::TrackingLevel],
    essential: ALL,
    ..BASE
};

pub const BIGCOMMERCE_LEGACY: Format = Format {
    name: "a BigCommerce export in the legacy format",
    signature: &["Item Type", "Product Name", "Product Code/SKU"],
    fields: &[
        (RowKind, "Item Type"),
        (SourceId, "Product ID"),
        (Title, "Product Name"),
        (Topic, "Category"),
        (Sku, "Product Code/SKU"),
        (Barcode, "Product UPC/EAN"),
        (Tracked, "Track Inventory"),
        (Quantity, "Current Stock Level"),
        (Price, "Price"),
        (SalePrice, "Sale Price"),
        (OnSale, "Product Visible?"),
        (Status, "Allow Purchases?"),
    ],
    attributes: &[("description", "Product Description"), ("vendor", "Brand Name")],
    rules: &[Rule::TrackingLevel],
    topic_separator: Some(';'),
    essential: ALL,
    ..BASE
};

pub const LIGHTSPEED: Format = Format {
    name: "a Lightspeed Retail (X-Series) product export",
    signature: &["handle", "retail_price", "supply_price|variant_option_one_name"],
    fields: &[
        (SourceId, "id"),
        (Product, "handle"),
        (Sku, "sku"),
        (Component, "composite_sku"),
        (Title, "name"),
        (Topic, "product_category|type"),
        (Price, "retail_price"),
        (Tracked, "track_inventory"),
        (OnSale, "active"),
    ],
    attributes: &[("description", "description"), ("vendor", "brand_name|supplier_name"), ("tags", "tags")],
    numbered_options: Some(["variant_option_#_name", "variant_option_#_value"]),
    locations: Locations::Prefixed(&[(Quantity, "inventory_")]),
    essential: PRICE_AND_STOCK,
    ..BASE
};

pub const LIGHTSPEED_R: Format = Format {
    name: "a Lightspeed Retail (R-Series) item export",
    signature: &["System ID", "Item|Description", "Custom SKU|Manufact. SKU"],
    fields: &[
        (SourceId, "System ID"),
        (Sku, "Custom SKU"),
        (Barcode, "UPC|EAN"),
        (Title, "Item|Description"),
        (Topic, "Category"),
        (Price, "Price"),
        (Quantity, "Qty."),
    ],
    attributes: &[("vendor", "Brand|Vendor")],
    essential: PRICE_AND_STOCK,
    ..BASE
};

/// An Etsy listing has one row, with one price and one quantity for all its variations.
pub const ETSY: Format = Format {
    name: "an Etsy download of listings",
    signature: &["TITLE|TITEL", "CURRENCY_CODE|WÄHRUNGSCODE", "IMAGE1|BILD1|VARIATION 1 TYPE|MATERIALS"],
    fields: &[
        (SourceId, "LISTING_ID"),
        (Title, "TITLE|TITEL"),
        (Sku, "SKU|BESTANDSEINHEIT"),
        (Price, "PRICE|PREIS"),
        (Currency, "CURRENCY_CODE|WÄHRUNGSCODE"),
        (Quantity, "QUANTITY|STÜCKZAHL"),
        (Choices, "VARIATION 1 VALUES"),
    ],
    attributes: &[
        ("description", "DESCRIPTION|BESCHREIBUNG"),
        ("tags", "TAGS"),
        ("image", "IMAGE1|BILD1"),
        ("variation 1", "VARIATION 1 VALUES"),
        ("variation 2", "VARIATION 2 VALUES"),
    ],
    rules: &[Rule::TitleIsKey],
    essential: PRICE_AND_STOCK,
    ..BASE
};

pub const EBAY: Format = Format {
    name: "an eBay report of active listings",
    signature: &["Item number", "Title", "Start price|Current price", "Custom label (SKU)|Variation details"],
    fields: &[
        (Product, "Item number"),
        (Title, "Title"),
        (Topic, "eBay category 1 name"),
        (OptionList, "Variation details"),
        (Sku, "Custom label (SKU)"),
        (Type, "Format"),
        (Price, "Current price|Start price"),
        (Currency, "Currency"),
        (Quantity, "Available quantity"),
    ],
    variants: Variants::SameHandle,
    rules: &[Rule::ProductRow],
    essential: PRICE_AND_STOCK,
    ..BASE
};
