//! How a format is declared. Column names are compared by their letters and digits; `|` separates alternatives, the
//! preferred one first.

use crate::{field::Field, header::plain};

/// How a variant finds the row that it inherits from.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Variants {
    /// Each row is complete.
    Independent,
    /// The row with the same handle that has a title. Handle and options identify a variant.
    SameHandle,
    /// The row whose SKU or `id:N` is in the product column.
    NamedParent,
    /// The last row above it with a title. Handle and options identify a variant.
    RowAbove,
}

/// Columns that exist once for each location.
#[derive(Debug, Clone, Copy)]
pub enum Locations {
    None,
    /// Their names are a prefix and the location. Those of quantities tell which locations there are.
    Prefixed(&'static [(Field, &'static str)]),
    /// Without a location column, each unknown column but these is the quantity at a location.
    AllBut(&'static str),
}

/// A peculiarity of a format.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Rule {
    /// Our own format: quoted texts are exact, and numbers are strict.
    Exact,
    /// Without a SKU column, new items get their id as SKU.
    IdIsSku,
    /// The tracking column names a service, and is empty for none.
    TrackerName,
    /// `\n` in descriptions and `\,` in lists.
    Backslashes,
    /// A sale price above the regular one does not apply.
    LowerPriceWins,
    /// A product has a row of its own. That is an item only if no variant follows, and a variant without a price has the product's.
    ProductRow,
    /// The tracking column of the product says whether it, each variant, or nothing is counted.
    TrackingLevel,
    /// An option's value may begin with a colour: `#000000:Black`.
    Swatches,
    /// SKUs are optional and may repeat, so without an id the title identifies an item.
    TitleIsKey,
    /// Quantities have decimals, written like those of the prices, so `4.000` is 4.
    DecimalQuantities,
    /// A variant that does not say whether it is tracked follows its product.
    InheritedTracking,
    /// The status in a product's first row is only that variant's.
    OwnStatus,
    /// A store may know the items by their titles, from reading such a file as a table.
    TitleWasKey,
}

/// What the import never guesses about.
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
    /// The format is recognised by having all of these columns.
    pub signature: &'static [&'static str],
    pub fields: &'static [(Field, &'static str)],
    /// The first alternative with a value gives the attribute.
    pub attributes: &'static [(&'static str, &'static str)],
    /// The columns of an option's name and value; `#` is its number, in digits or as a word.
    pub numbered_options: Option<[&'static str; 2]>,
    /// Options that have a column of their own.
    pub named_options: &'static [(&'static str, &'static str)],
    /// The option value of a product without variants.
    pub no_option: &'static str,
    pub variants: Variants,
    pub locations: Locations,
    pub rules: &'static [Rule],
    /// What separates several categories. The first is the topic.
    pub topic_separator: Option<char>,
    /// What such a file usually has. If no column was recognised for one, any skipped column with such values may be it.
    pub essential: &'static [Concern],
    /// Columns that only look like one of those.
    pub ignored: &'static str,
}

impl Format {
    /// Whether it is the table of no known system.
    pub fn is_generic(&self) -> bool {
        self.signature.is_empty()
    }

    /// Whether a column that describes products would be taken for a location.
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

    /// Whether a header has the signature, given its normalized names.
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
