//! Declares the export formats of tills and bookkeeping programs.

use super::declaration::{BASE, Format, Locations, Rule, Variants};
use crate::mapping::field::Field::*;

pub const SUMUP: Format = Format {
    name: "a SumUp item export",
    signature: &["Item name", "Variations", "Track inventory? (Yes/No)|Variant id (Do not change)"],
    fields: &[
        (SourceId, "Variant id (Do not change)"),
        (Title, "Item name"),
        (Product, "Item name"),
        (Variation, "Variations"),
        (Sku, "SKU"),
        (Barcode, "Barcode"),
        (Topic, "Category"),
        (Price, "Price"),
        (OpenPrice, "Variable price? (Yes/No)"),
        (Tracked, "Track inventory? (Yes/No)"),
        (Quantity, "Quantity"),
        (Status, "Is variation visible? (Yes/No)"),
        (Hidden, "Display item in Online Store? (Yes/No)"),
        (AtTill, "Display item at Checkout? (Yes/No)"),
    ],
    attributes: &[("description", "Description (Online Store and Invoices only)|Description"), ("image", "Image 1")],
    numbered_options: Some(["Option set #", "Option #"]),
    variants: Variants::RowAbove,
    rules: &[Rule::ProductRow, Rule::InheritedTracking, Rule::TitleWasKey],
    // In SumUp, "On sale" means reduced, and the price column already has the reduced price.
    ignored: "On sale in Online Store?|Display colour in POS checkout|Display service in Bookings? (Yes/No)",
    ..BASE
};

pub const LOYVERSE: Format = Format {
    name: "a Loyverse item export",
    signature: &["Handle", "SKU", "Name", "Track stock", "Option 1 value|Sold by weight"],
    fields: &[
        (Product, "Handle"),
        (Sku, "SKU"),
        (Title, "Name"),
        (Topic, "Category"),
        (Barcode, "Barcode"),
        (Component, "SKU of included item"),
        (ComponentQuantity, "Quantity of included item"),
        (Production, "Use production"),
        (Price, "Default price|Price"),
        (Tracked, "Track stock"),
        (Quantity, "In stock"),
        (Status, "Available for sale"),
    ],
    attributes: &[("description", "Description")],
    numbered_options: Some(["Option # name", "Option # value"]),
    variants: Variants::SameHandle,
    locations: Locations::Prefixed(&[(Quantity, "In stock"), (LocalPrice, "Price"), (Status, "Available for sale")]),
    rules: &[Rule::DecimalQuantities, Rule::InheritedTracking, Rule::OwnStatus],
    ignored: "Quantity of included item",
    ..BASE
};

/// Zoho Inventory and Zoho Books. `Opening Stock` is not read, because it is the stock on the day when the books were
/// opened.
pub const ZOHO: Format = Format {
    name: "a Zoho item export",
    signature: &[
        "Item Name",
        "Selling Price|Rate",
        "Item Type|Item ID",
        "Purchase Account|Inventory Account|Is Combo Product|Opening Stock Value",
    ],
    fields: &[
        (SourceId, "Item ID"),
        (Title, "Item Name"),
        (Sku, "SKU|Part Number"),
        (Barcode, "Barcode|EAN|UPC|ISBN"),
        (Topic, "Category|Category Name|Product Type"),
        (Price, "Selling Price|Rate"),
        (Currency, "Currency|Currency Code"),
        (Quantity, "Stock On Hand"),
        (Tracked, "Track Inventory"),
        (Purpose, "Item Type"),
        (Status, "Status"),
        (OnSale, "Sellable"),
        (Location, "Warehouse Name|Location Name"),
    ],
    attributes: &[("description", "Description|Sales Description"), ("vendor", "Vendor|Brand|Manufacturer")],
    rules: &[Rule::IdIsSku, Rule::DecimalQuantities],
    ..BASE
};
