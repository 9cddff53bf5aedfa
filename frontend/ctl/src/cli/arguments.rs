//! Groups of arguments that commands share or that are long.

use catalog_model::{MAX_HOLD_SECONDS, MAX_NUMBER, v2::MAX_GRACE_SECONDS};
use clap::{Args, value_parser};

use super::{
    ItemFilter, ItemRef, ProfileOptions, ReturnWord, SaleWord, SourceOptions, WaitOptions,
    baskets::amount,
    values::{
        CountOptions, KeyOption, ReasonOption, buyer_text, channel_code, count, item_number, location_code, title,
        topic,
    },
};
use crate::key;

/// How long a hold lasts if nothing else is said, in seconds.
const HOLD_SECONDS: u32 = 600;
/// The longest run of `bench`.
const MAX_BENCH_SECONDS: u64 = 300;
/// The most connections of `bench`.
const MAX_BENCH_CONNECTIONS: u64 = 1024;

/// Options of all lists of items.
#[derive(Debug, Clone, Args)]
pub struct ListOptions {
    /// Which items.
    #[command(flatten)]
    pub filter: ItemFilter,
    /// List at most this many items
    #[arg(long, value_name = "COUNT", value_parser = value_parser!(u64).range(1..))]
    pub limit: Option<u64>,
    /// List only items with higher numbers than this
    #[arg(long, value_name = "NUMBER", value_parser = count())]
    pub after: Option<u64>,
    /// Linearizable read: the response includes every write that was acknowledged before
    #[arg(long)]
    pub linearizable: bool,
    /// Sort by this field instead of the item number. A leading - reverses the order. relevance is for search, and implies --fuzzy
    #[arg(long, value_name = "FIELD", conflicts_with = "after", allow_hyphen_values = true)]
    #[arg(value_parser = ["title", "-title", "cost", "-cost", "quantity", "-quantity", "relevance"])]
    pub sort: Option<String>,
}

/// Arguments of `buy`.
#[derive(Debug, Args)]
pub struct Buy {
    /// An item, and how many units: 4x2, 4:2 or sku:TEXT x2. One unit if only the item is given. With 4x2@50, nothing is
    /// bought if a unit costs more than 50. total=AMOUNT, unit-cost=AMOUNT and id=TEXT may follow the item
    #[arg(required_unless_present = "hold", value_name = "ITEM[xQUANTITY][@COST]")]
    pub lines: Vec<SaleWord>,
    /// An amount off the whole order, in minor units. It is spread over the lines. Needs the right price
    #[arg(long, value_name = "AMOUNT", value_parser = amount)]
    pub discount: Option<u64>,
    /// Buy the units of this hold, at its prices. However often you run it, they are bought once
    #[arg(long, value_name = "HOLD", value_parser = key::parse, conflicts_with_all = ["lines", "discount", "customer", "note", "reference", "channel", "key", "location", "no_split"])]
    pub hold: Option<String>,
    /// Take free units although others wait for them, or the item is paused or not open yet. With --hold, a place in a waiting
    /// list can be bought too. Needs the right edit
    #[arg(long)]
    pub ahead: bool,
    /// The units leave at once, as at a till, and are not left to ship
    #[arg(long)]
    pub shipped: bool,
    /// Where the units may come from.
    #[command(flatten)]
    pub source: SourceOptions,
    /// For whom.
    #[command(flatten)]
    pub buyer: BuyerOptions,
    /// The key of this order.
    #[command(flatten)]
    pub key: KeyOption,
}

/// Arguments of `hold`.
#[derive(Debug, Args)]
pub struct Hold {
    /// An item, and how many units: 4x2, 4:2 or sku:TEXT x2. One unit if only the item is given. With 4x2@50, nothing is held
    /// if a unit costs more than 50. total=AMOUNT, unit-cost=AMOUNT and id=TEXT may follow the item
    #[arg(required = true, value_name = "ITEM[xQUANTITY][@COST]")]
    pub lines: Vec<SaleWord>,
    /// An amount off the whole order, in minor units. It is spread over the lines. Needs the right price
    #[arg(long, value_name = "AMOUNT", value_parser = amount)]
    pub discount: Option<u64>,
    /// How long.
    #[command(flatten)]
    pub duration: HoldSeconds,
    /// Release this hold in the same step, so that its units are free for the new one. If the new hold is refused, the old one stays
    #[arg(long, value_name = "HOLD", value_parser = key::parse)]
    pub replaces: Option<String>,
    /// How long after its end the hold can still be bought, if its units are in stock. Three days by default
    #[arg(long, value_name = "SECONDS", value_parser = value_parser!(u64).range(0..=u64::from(MAX_GRACE_SECONDS)))]
    pub grace: Option<u64>,
    /// Whether and how to wait.
    #[command(flatten)]
    pub waiting: WaitOptions,
    /// Where the units may come from.
    #[command(flatten)]
    pub source: SourceOptions,
    /// For whom.
    #[command(flatten)]
    pub buyer: BuyerOptions,
    /// The key of this hold.
    #[command(flatten)]
    pub key: KeyOption,
}

/// How long a hold lasts.
#[derive(Debug, Clone, Copy, Args)]
pub struct HoldSeconds {
    /// Hold the units for this long from now on. Then they can be bought by others
    #[arg(long, value_name = "SECONDS", default_value_t = HOLD_SECONDS,
          value_parser = value_parser!(u32).range(1..=i64::from(MAX_HOLD_SECONDS)))]
    pub seconds: u32,
}

/// Who buys, and a note.
#[derive(Debug, Clone, Args)]
pub struct BuyerOptions {
    /// Your name for the customer. Items with a limit for each customer need it
    #[arg(long, value_name = "NAME", value_parser = buyer_text)]
    pub customer: Option<String>,
    /// A note to keep with the order
    #[arg(long, value_name = "TEXT", value_parser = buyer_text)]
    pub note: Option<String>,
    /// Your own number for the order. It is kept for ever, so leave personal data out
    #[arg(long, value_name = "TEXT", value_parser = buyer_text)]
    pub reference: Option<String>,
    /// The sales channel of the order, such as web
    #[arg(long, value_name = "CODE", value_parser = channel_code)]
    pub channel: Option<String>,
}

/// Arguments of `return`.
#[derive(Debug, Args)]
pub struct Return {
    /// Id of the order, or the key under which it was sent
    #[arg(value_parser = key::parse)]
    pub order: String,
    /// An item, and how many units: 4x2, 4:2 or sku:TEXT x2. One unit if only the item is given. All that is left of the
    /// order if no item is given. line:ID x2 names a line, and line:ID part=ITEM x2 one part of its kit
    #[arg(value_name = "ITEM[xQUANTITY]")]
    pub lines: Vec<ReturnWord>,
    /// Do not put the units back into stock
    #[arg(long)]
    pub no_restock: bool,
    /// Where units are owed: yes if unshipped units were not found, no if they are damaged and leave the shelf
    #[arg(long, value_name = "yes|no", requires = "no_restock")]
    #[arg(value_parser = clap::builder::BoolishValueParser::new(), hide_possible_values = true)]
    pub missing: Option<bool>,
    /// Take only units that were not shipped
    #[arg(long)]
    pub unshipped: bool,
    /// Take shipped units first. That is the default, but at a terminal you are asked if it matters
    #[arg(long, conflicts_with = "unshipped")]
    pub shipped: bool,
    /// Only if this many units of the order have been taken back so far
    #[arg(long, value_name = "UNITS", value_parser = count())]
    pub if_returned: Option<u64>,
    /// Where shipped units go. By default where they came from. Unshipped ones stay where they are
    #[arg(long, value_name = "CODE", value_parser = location_code)]
    pub location: Option<String>,
    /// The reason.
    #[command(flatten)]
    pub why: ReasonOption,
    /// The key of this return.
    #[command(flatten)]
    pub key: KeyOption,
}

/// Arguments of `add`.
#[derive(Debug, Args)]
pub struct Add {
    /// Title, 1 to 1024 bytes
    #[arg(long, value_parser = title)]
    pub title: String,
    /// Topic, 1 to 256 bytes
    #[arg(long, value_parser = topic)]
    pub topic: String,
    /// Price of one unit, in minor units: 1250
    #[arg(long, value_parser = count(), required_unless_present = "price")]
    pub cost: Option<u64>,
    /// Price of one unit, in the shop's currency: 12.50
    #[arg(long, conflicts_with = "cost")]
    pub price: Option<String>,
    /// Units in stock. With --tracked, 0 by default. A kit has none of its own
    #[arg(long, value_parser = count(), required_unless_present_any = ["tracked", "parts"])]
    pub quantity: Option<u64>,
    /// Identifiers, texts and switches.
    #[command(flatten)]
    pub profile: ProfileOptions,
    /// Number of the new item. If none is given, the next free number
    #[arg(long, value_parser = item_number())]
    pub number: Option<u64>,
    /// The most units that one customer can have. The item is never on sale without this limit
    #[arg(long, visible_alias = "limit", value_name = "UNITS", value_parser = value_parser!(u64).range(1..=MAX_NUMBER))]
    pub per_customer: Option<u64>,
    /// The key of this change.
    #[command(flatten)]
    pub key: KeyOption,
}

/// Arguments of `set-stock`.
#[derive(Debug, Args)]
pub struct SetStock {
    /// Number of the item, or sku:TEXT
    pub item: ItemRef,
    /// How many units are on hand, including held ones
    #[arg(value_parser = count())]
    pub quantity: u64,
    /// Only if the store has this many units on hand, as catalogctl show said before you counted
    #[arg(long, value_name = "UNITS", value_parser = count())]
    pub if_on_hand: Option<u64>,
    /// The number is all that lies on the shelf, including units that are sold and not shipped
    #[arg(long)]
    pub on_shelf: bool,
    /// The number leaves out units that are sold and not shipped. With neither option, you are asked at a terminal
    #[arg(long, conflicts_with = "on_shelf")]
    pub without_committed: bool,
    /// Only if the store has this many units on the shelf
    #[arg(long, value_name = "UNITS", value_parser = count())]
    pub if_on_shelf: Option<u64>,
    /// Where you counted. Needed if the item has units outside main
    #[arg(long, value_name = "CODE", value_parser = location_code)]
    pub location: Option<String>,
    /// Options of all counts.
    #[command(flatten)]
    pub options: CountOptions,
    /// The key of this count.
    #[command(flatten)]
    pub key: KeyOption,
}

/// Arguments of `bench`.
#[derive(Debug, Clone, Args)]
pub struct Bench {
    /// Number of connections. Each sends one request after the other
    #[arg(long, default_value_t = 16, value_parser = value_parser!(u64).range(1..=MAX_BENCH_CONNECTIONS))]
    pub connections: u64,
    /// Duration in seconds
    #[arg(long, default_value_t = 10, value_parser = value_parser!(u64).range(1..=MAX_BENCH_SECONDS))]
    pub seconds: u64,
    /// Percentage of requests that buy one unit of an item. These are real orders. All others look an item up
    #[arg(long, value_name = "PERCENT", default_value_t = 0, value_parser = value_parser!(u8).range(0..=100))]
    pub buys: u8,
    /// Use this many items, those with the lowest numbers
    #[arg(long, default_value_t = 1000, value_parser = value_parser!(u64).range(1..=1000))]
    pub items: u64,
}
