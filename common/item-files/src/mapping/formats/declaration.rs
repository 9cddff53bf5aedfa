//! The types with which a file format is declared. Column names are compared by their letters and digits only. In a
//! declaration, `|` separates alternative names, the preferred name first.

use crate::{mapping::field::Field, reading::header::plain};

/// How a variant's row finds the product row from which it inherits values.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Variants {
    /// Each row is complete, and inherits nothing.
    Independent,
    /// The product row is the row that has the same handle and a title. Handle and options identify a variant.
    SameHandle,
    /// The product row is the row whose SKU or `id:N` is in the variant's product column.
    NamedParent,
    /// The product row is the nearest row above that has a title. Handle and options identify a variant.
    RowAbove,
}

/// How a format names the columns that it repeats for each location.
#[derive(Debug, Clone, Copy)]
pub enum Locations {
    None,
    /// Each column's name is one of these prefixes, followed by the location. The quantity columns determine which
    /// locations exist.
    Prefixed(&'static [(Field, &'static str)]),
    /// If the file has no location column, every unknown column except the listed ones is the quantity at a location.
    AllBut(&'static str),
}

/// A special rule that applies when reading a format.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Rule {
    /// The store's own format: quoted texts are taken exactly, and numbers are parsed strictly.
    Exact,
    /// If the file has no SKU column, new items get their source id as their SKU.
    IdIsSku,
    /// The system does not track an item for which its stock columns have no number.
    UncountedIsUntracked,
    /// The tracking column has the name of an inventory service, and is empty for untracked items.
    TrackerName,
    /// Texts have backslash escapes: `\n` for a line break in descriptions, and `\,` for a comma in lists.
    Backslashes,
    /// A sale price that is higher than the regular price is ignored.
    LowerPriceWins,
    /// Each product has a row of its own, which is an item only if the product has no variants. A variant without a
    /// price inherits the product's price.
    ProductRow,
    /// The product's tracking column says whether stock is tracked for the product as a whole, for each variant, or not
    /// at all.
    TrackingLevel,
    /// An option's value may begin with a colour code, as in `#000000:Black`.
    Swatches,
    /// SKUs are optional and may repeat, so the title identifies an item if the file has no ids.
    TitleIsKey,
    /// Quantities have decimals, with the same separator as the prices, so `4.000` is 4.
    DecimalQuantities,
    /// A variant whose tracking cell is empty inherits the setting from its product.
    InheritedTracking,
    /// The status in a product's first row applies only to that row's variant, not to the whole product.
    OwnStatus,
    /// Items may already be stored under ids derived from their titles, because an earlier import read this format as a
    /// generic table.
    TitleWasKey,
}

/// A meaning for which the import never guesses a column, but asks the user.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Concern {
    Price,
    SalePrice,
    Stock,
    Visibility,
}

#[derive(Debug)]
pub struct Format {
    pub name: &'static str,
    /// The columns that a header must all have to be recognised as this format.
    pub signature: &'static [&'static str],
    pub fields: &'static [(Field, &'static str)],
    /// The name of each attribute, and its alternative columns. The first column with a value is used.
    pub attributes: &'static [(&'static str, &'static str)],
    /// The name patterns of the columns for an option's name and value. `#` stands for the option's number, in digits
    /// or as a word.
    pub numbered_options: Option<[&'static str; 2]>,
    /// Options that have a column of their own: the option's name, and the column's alternative names.
    pub named_options: &'static [(&'static str, &'static str)],
    /// The placeholder that the format writes as the option value of a product without variants.
    pub no_option: &'static str,
    pub variants: Variants,
    pub locations: Locations,
    pub rules: &'static [Rule],
    /// The separator in a cell that lists several categories. The first category becomes the topic.
    pub topic_separator: Option<char>,
    /// The meanings that files of this format usually have a column for. If such a column is missing, the import asks
    /// about any skipped column with fitting values.
    pub essential: &'static [Concern],
    /// Columns that the import never asks about, although they look like a price, a stock or a status.
    pub ignored: &'static str,
}

impl Format {
    /// Whether this is the fallback format, for tables that come from no known system.
    pub fn is_generic(&self) -> bool {
        self.signature.is_empty()
    }

    /// Whether the header cannot be of this format, because a column that describes products would be taken for a
    /// location.
    pub fn is_contradicted(&self, normalized: &[String]) -> bool {
        let has = |names| Self::fits(&[names], normalized);
        matches!(self.locations, Locations::AllBut(_))
            && !self
                .fields
                .iter()
                .any(|(field, names)| matches!(field, Field::Quantity | Field::Location) && has(names))
            && (has("Name|Item name|Product name|Category|Description|Cost")
                || normalized.iter().any(|name| name.ends_with("price")))
    }

    /// Whether a header with these `normalized` column names has all columns of `signature`.
    pub fn fits(signature: &[&str], normalized: &[String]) -> bool {
        signature.iter().all(|names| names.split('|').any(|name| normalized.contains(&plain(name))))
    }
}

pub const BASE: Format = Format {
    name: "",
    signature: &[],
    fields: &[],
    attributes: &[],
    numbered_options: None,
    named_options: &[],
    no_option: "",
    variants: Variants::Independent,
    locations: Locations::None,
    rules: &[],
    topic_separator: None,
    essential: &[Concern::Price],
    ignored: "",
};
