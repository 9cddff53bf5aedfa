//! Arguments that describe items and the shop.

use std::{path::PathBuf, str::FromStr, sync::Arc};

use catalog_model::v2::{NewPart, ProfilePatch};
use clap::{Args, ValueEnum};
use money::{Currency, UnknownCurrency};

use super::{
    CustomerLimit, ItemRef, KeyOption, ReadingOptions,
    item_fields::{FieldOptions, following_parts},
    opening::{OpensAt, opens_at},
    values::{count, identifier, location_code, title, topic},
};

/// The items that a command is about.
#[derive(Debug, Args)]
pub struct Selection {
    /// Number of an item, or sku:TEXT. May be repeated
    #[arg(value_name = "ITEM", required_unless_present = "file")]
    pub items: Vec<ItemRef>,
    /// The items of a file: one that import reads, or a list with a number or sku:TEXT on each line. - reads standard input
    #[arg(long, value_name = "FILE", conflicts_with = "items")]
    pub file: Option<PathBuf>,
    /// List the items, and change nothing
    #[arg(long)]
    pub preview: bool,
    /// How to read the file.
    #[command(flatten, next_help_heading = "How to read --file")]
    pub reading: ReadingOptions,
}

impl Selection {
    /// The item, if the command is simply about one.
    pub fn single(&self) -> Option<&ItemRef> {
        self.items.first().filter(|_| self.items.len() == 1 && !self.preview)
    }
}

/// Arguments of `withdraw`.
#[derive(Debug, Args)]
pub struct Withdraw {
    /// End the holds of the item too. Otherwise they can still be extended and bought
    #[arg(long)]
    pub end_holds: bool,
    /// The key of this change.
    #[command(flatten)]
    pub key: KeyOption,
    /// Which items.
    #[command(flatten)]
    pub selection: Selection,
}

/// Arguments of `change`.
#[derive(Debug, Args)]
pub struct Change {
    /// New title
    #[arg(long, value_parser = title)]
    pub title: Option<String>,
    /// New topic
    #[arg(long, value_parser = topic)]
    pub topic: Option<String>,
    /// New price of one unit, in minor units: 1250
    #[arg(long, value_parser = count())]
    pub cost: Option<u64>,
    /// New price of one unit, in the shop's currency: 12.50
    #[arg(long, conflicts_with = "cost")]
    pub price: Option<String>,
    /// The most units that one customer can have, or none
    #[arg(long, visible_alias = "limit", value_name = "UNITS|none")]
    pub per_customer: Option<CustomerLimit>,
    /// Identifiers, texts and switches.
    #[command(flatten)]
    pub profile: ProfileOptions,
    /// The key of this change.
    #[command(flatten)]
    pub key: KeyOption,
    /// Which items.
    #[command(flatten)]
    pub selection: Selection,
}

/// What `add` and `change` can say of an item besides its title, price and stock.
#[derive(Debug, Args)]
pub struct ProfileOptions {
    #[command(flatten)]
    fields: FieldOptions,
    /// An option of this variant, such as Size=M. Repeat it for each option, because options that you leave out are removed
    #[arg(long = "option", value_name = "NAME=VALUE", value_parser = named_text)]
    options: Vec<(String, String)>,
    /// A text of your own: vendor=Acme. Can be repeated. NAME= removes one, and those not named stay
    #[arg(long = "attribute", value_name = "NAME=VALUE", value_parser = named_text)]
    attributes: Vec<(String, String)>,
    /// Sell nothing before this time, and then draw the order of those who wait: 18:00, 'tomorrow 9:30' or '2030-12-01 18:00'
    /// in this machine's time zone, 2030-12-01T18:00Z, or +10m. none opens the sale now
    #[arg(long, value_name = "TIME", value_parser = opens_at)]
    opens_at: Option<OpensAt>,
    /// Make the item a kit, whose stock is what these parts allow: '6 x CAN; 1 x BOX' by SKU, or '6 x #12' by number.
    /// '' makes a kit an ordinary item without units
    #[arg(long, value_name = "PARTS", value_parser = parts, conflicts_with_all = following_parts())]
    parts: Option<Parts>,
}

/// The value of `--parts`. clap would take a bare `Vec` for an option that is repeated.
#[derive(Debug, Clone)]
struct Parts(Vec<NewPart>);

fn parts(text: &str) -> Result<Parts, String> {
    item_files::parse_parts(text).map(Parts)
}

impl ProfileOptions {
    pub(super) fn has_parts(&self) -> bool {
        self.parts.as_ref().is_some_and(|parts| !parts.0.is_empty())
    }

    /// The changes that these options ask for.
    pub fn patch(&self) -> ProfilePatch {
        let text = |text: &String| (!text.is_empty()).then(|| Arc::<str>::from(text.as_str()));
        let options = self.options.iter().filter_map(|(name, value)| text(name).zip(text(value)));
        let mut patch = self.fields.0.clone();
        patch.options = (!self.options.is_empty()).then(|| options.collect());
        patch.attributes = self.attributes.iter().map(|(name, value)| (name.as_str().into(), text(value))).collect();
        patch.opens_at_ms = self.opens_at.map(|time| time.0);
        patch.parts = self.parts.clone().map(|parts| parts.0);
        patch
    }
}

#[derive(Debug, Clone, Copy, ValueEnum)]
enum OnSale {
    #[value(alias = "true")]
    Yes,
    #[value(alias = "false")]
    No,
    Any,
}

/// Filters of lists of items.
#[derive(Debug, Clone, Args)]
pub struct ItemFilter {
    /// Only the item with this SKU
    #[arg(long, value_name = "TEXT", value_parser = identifier)]
    sku: Option<String>,
    /// Only items with this barcode
    #[arg(long, value_name = "TEXT", value_parser = identifier)]
    barcode: Option<String>,
    /// Only the variants of this product
    #[arg(long, value_name = "HANDLE", value_parser = identifier)]
    product: Option<String>,
    /// List the items that are on sale, the others, or both
    #[arg(long, default_value = "yes", default_value_ifs = [("owed", "true", "any"), ("promised", "true", "any")])]
    on_sale: OnSale,
    /// Show the quantities at this location
    #[arg(long, value_name = "CODE", value_parser = location_code)]
    location: Option<String>,
    /// Only tracked items with at most this many units available
    #[arg(long, value_name = "UNITS", value_parser = count())]
    max_quantity: Option<u64>,
    /// Only items that have units available, or are not tracked
    #[arg(long)]
    in_stock: bool,
    /// Only items with units that are sold and not there, whether they are on sale or not
    #[arg(long)]
    owed: bool,
    /// Only items with promised units, whether they are on sale or not
    #[arg(long)]
    promised: bool,
}

impl ItemFilter {
    /// The parameters of the request. Defaults are `None`, because older servers know none of them.
    pub fn query(&self) -> [(&'static str, Option<String>); 10] {
        let Self { sku, barcode, product, on_sale, location, max_quantity, in_stock, owed, promised } = self.clone();
        let on_sale = match on_sale {
            OnSale::Yes => None,
            OnSale::No => Some("false".to_owned()),
            OnSale::Any => Some("any".to_owned()),
        };
        [
            ("sku", sku),
            ("barcode", barcode),
            ("product", product),
            ("on_sale", on_sale),
            ("location", location),
            ("max_quantity", max_quantity.map(|units| units.to_string())),
            ("in_stock", in_stock.then(|| "true".to_owned())),
            ("owed", owed.then(|| "true".to_owned())),
            ("promised", promised.then(|| "true".to_owned())),
            ("stock", (owed || promised).then(|| "true".to_owned())),
        ]
    }
}

/// A currency, or `none`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct NewCurrency(pub Option<Currency>);

impl FromStr for NewCurrency {
    type Err = UnknownCurrency;
    fn from_str(text: &str) -> Result<Self, UnknownCurrency> {
        (text != "none").then(|| text.parse()).transpose().map(Self)
    }
}

fn named_text(text: &str) -> Result<(String, String), &'static str> {
    let (name, value) =
        text.split_once('=').filter(|(name, _)| !name.is_empty()).ok_or("write a name and a value, as in Size=M")?;
    Ok((name.to_owned(), value.to_owned()))
}
