//! What a column can mean, and how a user says so.

use std::str::FromStr;

use crate::plain_fields;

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
    /// Simple, variation, bundle and so on.
    Type,
    /// A JSON object.
    Options,
    /// A JSON object.
    Attributes,
    /// A second condition for being on sale.
    Status,
    Archived,
    Backorders,
    /// If true, `Tracked` does not apply.
    TrackedByDefault,
    /// Overrides `Quantity`.
    NewQuantity,
    /// A count that includes sold units, and so is not used.
    NewOnHand,
    /// Overrides `Price`.
    LocalPrice,
    /// The only option, if there are no others.
    Variation,
    /// Separated by `|`.
    OptionNames,
    OptionValues,
    /// `category:Tools|brand:Acme`.
    Facets,
    /// A row with a value here translates another row.
    StoreView,
    /// Product, variant or image.
    RowKind,
    /// A row with a value here is a part of the bundle that has its handle.
    Component,
    /// Its units in one bundle. With them, the bundle can become a kit.
    ComponentQuantity,
    /// Whether a bundle is made in advance, and so has a stock of its own.
    Production,
    /// `6 x CAN; 1 x BOX`.
    Parts,
    /// Added to the price of the variant's product.
    Surcharge,
    /// Taken from the price, in percent or as an amount.
    Discount,
    DiscountMode,
    /// `Color=Red|Size=M`.
    OptionList,
    /// Variations that have no rows of their own.
    Choices,
    /// Whether the other system lists the item online. One that it hides can still be bought there.
    Hidden,
    OpensAt,
    /// One of the [`plain_fields`], by its name.
    Plain(&'static str),
    /// What the store had when a count sheet was made.
    Expected,
    /// Whether the other system sells the item at its till.
    AtTill,
    /// Whether the price is entered at the till.
    OpenPrice,
    /// Whether the shop stocks the item, only sells it, or only buys it.
    Purpose,
    /// Units that have not arrived. An import only warns of them.
    Promised,
    /// Units that are sold and not there. Likewise.
    Owed,
    /// Units in the columns of the locations that are not for sale, because another location owes them.
    KeptForOwed,
    /// `6 of 10`: what the sales of an untracked item have left of its exported quantity. The second number shows an
    /// import whether that quantity was edited.
    Unsold,
    /// See [`StoredItem::state`](crate::StoredItem::state).
    ExportedState,
}

/// The fields with rules of their own that `--column` can name.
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

/// The plain fields, each with the name of its column.
pub fn plain_columns() -> impl Iterator<Item = (Field, &'static str)> {
    plain_fields().map(|field| (Field::Plain(field.name), field.name))
}

fn named() -> impl Iterator<Item = (Field, &'static str)> {
    NAMES.into_iter().chain(plain_columns())
}

impl Field {
    pub fn name(self) -> Option<&'static str> {
        named().find(|(field, _)| *field == self).map(|(_, name)| name)
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Target {
    Field(Field),
    Option(String),
    Attribute(String),
}

/// The value of `--column`: `title=Bezeichnung`, `title=2`, or `title=` for no column.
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
            let fields = named().map(|(_, name)| name).collect::<Vec<_>>().join(", ");
            format!("write FIELD=COLUMN, as in title=Name or title=2; fields are {fields}, option:NAME, attribute:NAME")
        };
        let (target, column) = text.split_once('=').ok_or_else(usage)?;
        let target = match target.split_once(':').filter(|(_, name)| !name.is_empty()) {
            Some(("option", name)) => Target::Option(name.to_owned()),
            Some(("attribute", name)) => Target::Attribute(name.to_owned()),
            _ => Target::Field(named().find(|(_, name)| name.eq_ignore_ascii_case(target)).ok_or_else(usage)?.0),
        };
        Ok(Self { target, column: column.trim().to_owned() })
    }
}
