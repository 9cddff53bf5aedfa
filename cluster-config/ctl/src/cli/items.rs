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

/// The arguments of `change` and `withdraw` that select items, directly or from a file.
#[derive(Debug, Args)]
pub struct Selection {
    /// One or more items, each by its number, such as 7, or its SKU, such as sku:MUG
    #[arg(value_name = "ITEM", required_unless_present = "file")]
    pub items: Vec<ItemRef>,
    /// Select the items named in a file: any file that import reads, or a list with one item number or sku:TEXT per
    /// line. - reads standard input
    #[arg(long, value_name = "FILE", conflicts_with = "items")]
    pub file: Option<PathBuf>,
    /// List the selected items, and change nothing
    #[arg(long)]
    pub preview: bool,
    /// For several items: confirm the plan without being asked. A script needs this to withdraw them
    #[arg(long)]
    pub yes: bool,
    #[command(flatten, next_help_heading = "How to read --file")]
    pub reading: ReadingOptions,
}

impl Selection {
    /// Returns the item if the command line names exactly one and does not have `--preview`.
    pub fn single(&self) -> Option<&ItemRef> {
        (self.items.len() == 1 && !self.preview).then(|| &self.items[0])
    }
}

/// Arguments of `withdraw`.
#[derive(Debug, Args)]
pub struct Withdraw {
    /// Also end the holds on the withdrawn items. By default, those holds can still be extended and bought
    #[arg(long)]
    pub end_holds: bool,
    #[command(flatten)]
    pub key: KeyOption,
    #[command(flatten)]
    pub selection: Selection,
}

/// Arguments of `change`.
#[derive(Debug, Args)]
pub struct Change {
    /// New title, 1 to 1024 bytes
    #[arg(long, value_parser = title)]
    pub title: Option<String>,
    /// New topic (category), 1 to 256 bytes
    #[arg(long, value_parser = topic)]
    pub topic: Option<String>,
    /// New price of one unit, in minor units such as cents: 1250 for 12.50
    #[arg(long, value_parser = count())]
    pub cost: Option<u64>,
    /// New price of one unit as a decimal in the shop's currency, such as 12.50
    #[arg(long, conflicts_with = "cost")]
    pub price: Option<String>,
    /// The most units that one customer can hold and buy, or none to remove the limit
    #[arg(long, visible_alias = "limit", value_name = "UNITS|none")]
    pub per_customer: Option<CustomerLimit>,
    #[command(flatten)]
    pub profile: ProfileOptions,
    #[command(flatten)]
    pub key: KeyOption,
    #[command(flatten)]
    pub selection: Selection,
}

/// The options of `add` and `change` for an item's fields other than its title, topic, price and stock.
#[derive(Debug, Args)]
pub struct ProfileOptions {
    #[command(flatten)]
    fields: FieldOptions,
    /// A variant option of the item, such as Size=M. Repeat it for each of the item's options: any that you leave out
    /// are removed
    #[arg(long = "option", value_name = "NAME=VALUE", value_parser = named_text)]
    options: Vec<(String, String)>,
    /// A custom attribute of the item, such as vendor=Acme. Can be repeated. NAME= removes an attribute, and attributes
    /// that you do not name are kept
    #[arg(long = "attribute", value_name = "NAME=VALUE", value_parser = named_text)]
    attributes: Vec<(String, String)>,
    /// Schedule the start of the item's sale. Until then nothing is sold, and customers who join the waiting list are
    /// put in random order at the start. TIME is local (18:00, 'tomorrow 9:30', '2030-12-01 18:00'), has a zone
    /// (2030-12-01T18:00Z), or is a delay (+10m). none opens the sale now
    #[arg(long, value_name = "TIME", value_parser = opens_at)]
    opens_at: Option<OpensAt>,
    /// Make the item a kit (bundle) of these parts: '6 x CAN; 1 x BOX' by SKU, or '6 x #12' by item number. The stock
    /// of the parts determines how many kits are available. '' turns a kit into an ordinary item with 0 units
    #[arg(long, value_name = "PARTS", value_parser = parts, conflicts_with_all = following_parts())]
    parts: Option<Parts>,
}

/// The value of `--parts`. It is a newtype because clap would treat a bare `Vec` as a repeatable option.
#[derive(Debug, Clone)]
struct Parts(Vec<NewPart>);

fn parts(text: &str) -> Result<Parts, String> {
    item_files::parse_parts(text).map(Parts)
}

impl ProfileOptions {
    pub(super) fn has_parts(&self) -> bool {
        self.parts.as_ref().is_some_and(|parts| !parts.0.is_empty())
    }

    /// Returns the changes to the item that these options describe.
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

/// The filter options of `list` and `search`.
#[derive(Debug, Clone, Args)]
pub struct ItemFilter {
    /// List only the item with this SKU
    #[arg(long, value_name = "TEXT", value_parser = identifier)]
    sku: Option<String>,
    /// List only items with this barcode, or else with another spelling of its product number
    #[arg(long, value_name = "TEXT", value_parser = identifier)]
    barcode: Option<String>,
    /// List only the variants of the product with this handle, as set by add --product
    #[arg(long, value_name = "HANDLE", value_parser = identifier)]
    product: Option<String>,
    /// List the items that are on sale (yes), those that are not (no), or both (any)
    #[arg(long, default_value = "yes", default_value_ifs = [("owed", "true", "any"), ("promised", "true", "any")])]
    on_sale: OnSale,
    /// Show each item's quantity at the location with this code
    #[arg(long, value_name = "CODE", value_parser = location_code)]
    location: Option<String>,
    /// List only items with at most this many units available. Items whose stock is not tracked are left out
    #[arg(long, value_name = "UNITS", value_parser = count())]
    max_quantity: Option<u64>,
    /// List only items that can be supplied: those with available units, and those whose stock is not tracked
    #[arg(long)]
    in_stock: bool,
    /// List only oversold items, which have more units sold or held than in stock. Includes items that are not on sale
    #[arg(long)]
    owed: bool,
    /// List only items with promised units, which are sold as preorders before they arrive. Includes items that are not
    /// on sale
    #[arg(long)]
    promised: bool,
}

impl ItemFilter {
    /// Returns the filters as query parameters. A filter with its default value is `None` and is not sent.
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

/// The argument of `currency`: a currency, or `None` for the word `none`, which removes the shop's currency.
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
