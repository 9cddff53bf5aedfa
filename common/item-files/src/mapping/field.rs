//! The meanings that a column can have, and the syntax of `--column`, with which a user assigns them.

use std::str::FromStr;

use crate::{plain_fields, reading::header::plain};

/// The meaning of a column.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Field {
    ItemNumber,
    SourceId,
    Sku,
    Barcode,
    Product,
    Title,
    Topic,
    /// The selling price in minor units.
    Cost,
    /// The selling price in major units.
    Price,
    SalePrice,
    /// Whether the sale price applies.
    SaleActive,
    SaleStart,
    SaleEnd,
    Currency,
    Quantity,
    Held,
    OnHand,
    PerCustomer,
    Tracked,
    InStock,
    OnSale,
    Location,
    /// The product type: simple, variation, bundle and so on.
    Type,
    /// The options of a variant, as a JSON object.
    Options,
    /// The attributes of an item, as a JSON object.
    Attributes,
    /// A status that must be positive, in addition to `OnSale`, for the item to be on sale.
    Status,
    Archived,
    Backorders,
    /// Whether the shop's default applies, in which case the item is tracked whatever `Tracked` says.
    TrackedByDefault,
    /// A newly entered quantity, which overrides `Quantity`.
    NewQuantity,
    /// A newly entered count that includes sold units. The import only warns that it is not used.
    NewOnHand,
    /// The price at one location, which overrides `Price`.
    LocalPrice,
    /// The name of a variation. It becomes the item's only option if the row has no other options.
    Variation,
    /// The names of a product's options, separated by `|`.
    OptionNames,
    OptionValues,
    /// Vendure's facets, such as `category:Tools|brand:Acme`. The category is used as the topic.
    Facets,
    /// Magento's store view. A row with a value in this column only translates another row.
    StoreView,
    /// Whether the row describes a product, a variant or an image.
    RowKind,
    /// The SKU of a bundle's part. A row with a value in this column belongs to the bundle with the same handle.
    Component,
    /// The units of a `Component` in one bundle. A bundle can be imported as a kit only if this column exists.
    ComponentQuantity,
    /// Whether a bundle is assembled in advance, and so has a stock of its own.
    Production,
    /// The parts of a kit, such as `6 x CAN; 1 x BOX`.
    Parts,
    /// An amount that a variant costs more than its product.
    Surcharge,
    /// A reduction of the price, as a percentage or an amount according to `DiscountMode`.
    Discount,
    DiscountMode,
    /// The options of a variant in one cell, such as `Color=Red|Size=M`.
    OptionList,
    /// A list of a product's variations that have no rows of their own.
    Choices,
    /// Whether the other system lists the item online. An item that is hidden there is not on sale here.
    Hidden,
    OpensAt,
    /// One of the [`plain_fields`], by its name.
    Plain(&'static str),
    /// The stock that the store had when a count sheet was made.
    Expected,
    /// The store's revision when a count sheet was made.
    SheetRevision,
    /// Whether the other system sells the item at its till.
    AtTill,
    /// Whether the price is entered at the till.
    OpenPrice,
    /// Whether the shop keeps the item in stock, only sells it, or only buys it.
    Purpose,
    /// Units that are offered for sale but have not arrived. An import only warns about them.
    Promised,
    /// Units that are sold but missing. An import only warns about them.
    Owed,
    /// The units in the location columns that are not for sale, because they cover units that another location owes.
    KeptForOwed,
    /// The units of an untracked item that remain after its sales, and its exported quantity, as in `6 of 10`. The
    /// second number lets an import detect whether the quantity was edited.
    Unsold,
    /// The item's hash at the time of the export: see [`StoredItem::state`](crate::StoredItem::state).
    ExportedState,
    /// The mark of a guarded file. Only its heading matters.
    FormulaGuard,
}

/// The names by which `--column` refers to fields. The [`plain_fields`] have their names in their own table.
const NAMES: [(Field, &str); 29] = {
    use Field::*;
    [
        (ItemNumber, "item_number"),
        (SourceId, "source_id"),
        (Sku, "sku"),
        (Barcode, "barcode"),
        (Product, "product"),
        (Title, "title"),
        (Topic, "topic"),
        (Cost, "cost"),
        (Price, "price"),
        (SalePrice, "sale_price"),
        (SaleActive, "sale_active"),
        (SaleStart, "sale_start"),
        (SaleEnd, "sale_end"),
        (Currency, "currency"),
        (Quantity, "quantity"),
        (Held, "held"),
        (OnHand, "on_hand"),
        (PerCustomer, "per_customer"),
        (Tracked, "tracked"),
        (InStock, "in_stock"),
        (OnSale, "on_sale"),
        (Status, "status"),
        (Archived, "hidden"),
        (OpensAt, "opens_at"),
        (Location, "location"),
        (Type, "type"),
        (Options, "options"),
        (Attributes, "attributes"),
        (Parts, "parts"),
    ]
};

/// The [`plain_fields`] as values of [`Field`], each with the name of its column. The ambiguous names are included
/// only if they are known to have this store's meaning.
pub fn plain_columns(has_own_meaning: bool) -> impl Iterator<Item = (Field, &'static str)> {
    let fields = plain_fields().filter(move |field| has_own_meaning || !field.is_ambiguous);
    fields.map(|field| (Field::Plain(field.name), field.name))
}

fn named() -> impl Iterator<Item = (Field, &'static str)> {
    NAMES.into_iter().chain(plain_columns(true))
}

/// The fields that `--column` can name, besides `option:NAME`, `attribute:NAME`, `quantity:LOCATION` and `none`.
pub fn field_names() -> impl Iterator<Item = &'static str> {
    named().map(|(_, name)| name)
}

impl Field {
    /// The field with this name in `--column`, however a heading spells it.
    pub fn called(heading: &str) -> Option<Self> {
        let heading = plain(heading);
        named().find(|(_, name)| plain(name) == heading).map(|(field, _)| field)
    }

    pub fn name(self) -> Option<&'static str> {
        named().find(|(field, _)| *field == self).map(|(_, name)| name)
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Target {
    Field(Field),
    Option(String),
    Attribute(String),
    /// The stock at the location with this code or name.
    StockAt(String),
    /// The column gets no meaning by its heading or its values, and raises no question.
    Nothing,
}

/// A parsed value of `--column`: `title=Bezeichnung` (by heading), `title=2` (by position), `title=` (no column), or
/// `none=Notes` (no meaning).
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ColumnChoice {
    pub(crate) target: Target,
    pub(crate) column: String,
}

impl ColumnChoice {
    pub(crate) fn position(&self) -> Option<usize> {
        self.column.parse::<usize>().ok()?.checked_sub(1)
    }
}

impl FromStr for ColumnChoice {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let usage = || {
            let fields = field_names().collect::<Vec<_>>().join(", ");
            format!(
                "write FIELD=COLUMN, as in title=Name or title=2; fields are {fields}, option:NAME, attribute:NAME, quantity:LOCATION, none"
            )
        };
        let (target, column) = text.split_once('=').ok_or_else(usage)?;
        let target = match target.split_once(':').filter(|(_, name)| !name.is_empty()) {
            Some(("option", name)) => Target::Option(name.to_owned()),
            Some(("attribute", name)) => Target::Attribute(name.to_owned()),
            Some(("quantity", location)) => Target::StockAt(location.to_owned()),
            _ if target == "none" => Target::Nothing,
            _ => Target::Field(named().find(|(_, name)| name.eq_ignore_ascii_case(target)).ok_or_else(usage)?.0),
        };
        Ok(Self { target, column: column.trim().to_owned() })
    }
}
