//! Groups of arguments that several commands share, and the arguments of commands that have many.

use catalog_model::{MAX_HOLD_SECONDS, MAX_NUMBER, v2::MAX_GRACE_SECONDS};
use clap::{Args, value_parser};

use super::{
    ItemFilter, ItemRef, ProfileOptions, ReturnWord, SaleWord, SourceOptions, WaitOptions,
    baskets::amount,
    values::{
        CountOptions, KeyOption, LostOption, ReasonOption, buyer_text, channel_code, count, item_number, location_code,
        title, topic,
    },
};
use crate::key;

/// The default duration of a hold, in seconds.
const HOLD_SECONDS: u32 = 600;
const MAX_BENCH_SECONDS: u64 = 300;
const MAX_BENCH_CONNECTIONS: u64 = 1024;

/// The options that `list` and `search` share.
#[derive(Debug, Clone, Args)]
pub struct ListOptions {
    #[command(flatten)]
    pub filter: ItemFilter,
    /// List at most this many items. By default, all are listed
    #[arg(long, value_name = "COUNT", value_parser = value_parser!(u64).range(1..))]
    pub limit: Option<u64>,
    /// List only items whose number is greater than NUMBER, to continue an earlier list
    #[arg(long, value_name = "NUMBER", value_parser = count())]
    pub after: Option<u64>,
    /// Read the latest state, including every write that was acknowledged before this command. By default, the result
    /// can come from a cache and be a second old
    #[arg(long)]
    pub linearizable: bool,
    /// Sort by this field instead of the item number. A leading - sorts in descending order. relevance works only with
    /// search, and implies --fuzzy
    #[arg(long, value_name = "FIELD", conflicts_with = "after", allow_hyphen_values = true)]
    #[arg(value_parser = ["title", "-title", "cost", "-cost", "quantity", "-quantity", "relevance"])]
    pub sort: Option<String>,
}

/// Arguments of `buy`.
#[derive(Debug, Args)]
pub struct Buy {
    /// An item and its quantity: 4x2 or 4:2 for two units of item 4, or sku:MUG x2. The quantity defaults to 1. With
    /// 4x2@50, the order is refused if a unit costs more than 50 minor units. After the item, total=1000 sets what its
    /// line costs, unit-cost=250 what each unit costs (both need the price right), and id=TEXT your own id for the line
    #[arg(required_unless_present = "hold", value_name = "ITEM[xQUANTITY][@COST]")]
    pub lines: Vec<SaleWord>,
    /// A discount on the whole order, in minor units: 500 for 5.00. It is spread over the lines. Needs a token with the
    /// price right
    #[arg(long, value_name = "AMOUNT", value_parser = amount)]
    pub discount: Option<u64>,
    /// Buy the units of this hold (its id or idempotency key) at the held prices. Safe to repeat: the units are bought
    /// only once
    #[arg(long, value_name = "HOLD", value_parser = key::parse, conflicts_with_all = ["lines", "discount", "customer", "note", "reference", "channel", "key", "no_split"])]
    pub hold: Option<String>,
    /// Skip the waiting list: buy available units even if other customers are waiting, or the item's sale is paused or
    /// not open yet. With --hold, this also buys a waiting-list entry before its turn. Needs a token with the edit
    /// right
    #[arg(long)]
    pub ahead: bool,
    /// Record the order as shipped immediately, as for a sale at a till. If several locations have an item, say with
    /// --location where its units left, also with --hold
    #[arg(long)]
    pub shipped: bool,
    #[command(flatten)]
    pub source: SourceOptions,
    #[command(flatten)]
    pub buyer: BuyerOptions,
    #[command(flatten)]
    pub lost: LostOption,
    #[command(flatten)]
    pub key: KeyOption,
}

/// Arguments of `hold`.
#[derive(Debug, Args)]
pub struct Hold {
    /// An item and its quantity: 4x2 or 4:2 for two units of item 4, or sku:MUG x2. The quantity defaults to 1. With
    /// 4x2@50, the hold is refused if a unit costs more than 50 minor units. After the item, total=1000 sets what its
    /// line costs, unit-cost=250 what each unit costs (both need the price right), and id=TEXT your own id for the line
    #[arg(required = true, value_name = "ITEM[xQUANTITY][@COST]")]
    pub lines: Vec<SaleWord>,
    /// A discount on the whole order, in minor units: 500 for 5.00. It is spread over the lines. Needs a token with the
    /// price right
    #[arg(long, value_name = "AMOUNT", value_parser = amount)]
    pub discount: Option<u64>,
    #[command(flatten)]
    pub duration: HoldSeconds,
    /// Replace this earlier hold (its id or idempotency key): it is released in the same step, so the new hold can use
    /// its units. If the new hold is refused, the earlier hold stays
    #[arg(long, value_name = "HOLD", value_parser = key::parse)]
    pub replaces: Option<String>,
    /// Grace period: for how many seconds an expired hold can still be bought, if its units are in stock. The default
    /// and maximum is 259200 (three days)
    #[arg(long, value_name = "SECONDS", value_parser = value_parser!(u64).range(0..=u64::from(MAX_GRACE_SECONDS)))]
    pub grace: Option<u64>,
    #[command(flatten)]
    pub waiting: WaitOptions,
    #[command(flatten)]
    pub source: SourceOptions,
    #[command(flatten)]
    pub buyer: BuyerOptions,
    #[command(flatten)]
    pub lost: LostOption,
    #[command(flatten)]
    pub key: KeyOption,
}

/// The option `--seconds` of `hold` and `extend`.
#[derive(Debug, Clone, Copy, Args)]
pub struct HoldSeconds {
    /// Reserve the units for this many seconds from now, at most 86400. After that, other customers can buy them
    #[arg(long, value_name = "SECONDS", default_value_t = HOLD_SECONDS,
          value_parser = value_parser!(u32).range(1..=i64::from(MAX_HOLD_SECONDS)))]
    pub seconds: u32,
}

/// The options that describe an order or a hold: its customer, note, reference and sales channel.
#[derive(Debug, Clone, Args)]
pub struct BuyerOptions {
    /// Your id for the customer, such as a customer number. Required for items with a limit per customer
    #[arg(long, value_name = "NAME", value_parser = buyer_text)]
    pub customer: Option<String>,
    /// A note to store with the order, up to 255 characters
    #[arg(long, value_name = "TEXT", value_parser = buyer_text)]
    pub note: Option<String>,
    /// Your own order number. It is stored permanently, so do not include personal data
    #[arg(long, value_name = "TEXT", value_parser = buyer_text)]
    pub reference: Option<String>,
    /// The sales channel of the order, such as web
    #[arg(long, value_name = "CODE", value_parser = channel_code)]
    pub channel: Option<String>,
}

/// Arguments of `return`.
#[derive(Debug, Args)]
pub struct Return {
    /// The order: its id, or the idempotency key (--key) with which it was placed
    #[arg(value_parser = key::parse)]
    pub order: String,
    /// An item and the quantity to return: 4x2 or 4:2 for two units of item 4, or sku:MUG x2. The default quantity is
    /// one. line:ID x2 names an order line, and line:ID part=ITEM x2 one part of that line's kit. Without any item,
    /// everything not yet returned is returned
    #[arg(value_name = "ITEM[xQUANTITY]")]
    pub lines: Vec<ReturnWord>,
    /// Put the returned units back into stock, although a count has found more units than expected since they left:
    /// that count did not include them. Other returns go back into stock without this option
    #[arg(long, conflicts_with = "no_restock")]
    pub restock: bool,
    /// Do not put the returned units back into stock, because they are damaged, or a count has included them already
    #[arg(long)]
    pub no_restock: bool,
    /// With --no-restock, at a location that has sold more units than it has: yes if the unshipped units were not
    /// found, no if they are damaged and are removed from the shelf. Without this option, you are then asked at a
    /// terminal, and a script is refused
    #[arg(long, value_name = "yes|no", requires = "no_restock")]
    #[arg(value_parser = clap::builder::BoolishValueParser::new(), hide_possible_values = true)]
    pub missing: Option<bool>,
    /// Return only units that have not been shipped yet
    #[arg(long)]
    pub unshipped: bool,
    /// Return shipped units before unshipped ones. If the return could mean either, and you give neither this nor
    /// --unshipped, you are asked at a terminal, and a script is refused
    #[arg(long, conflicts_with = "unshipped")]
    pub shipped: bool,
    /// Refuse the return unless exactly this many units of the order have been returned so far. This keeps two people
    /// from entering the same return
    #[arg(long, value_name = "UNITS", value_parser = count())]
    pub if_returned: Option<u64>,
    /// The code of the location that receives returned shipped units, by default the location that shipped them.
    /// Unshipped units stay where they are
    #[arg(long, value_name = "CODE", value_parser = location_code)]
    pub location: Option<String>,
    #[command(flatten)]
    pub why: ReasonOption,
    #[command(flatten)]
    pub key: KeyOption,
}

/// Arguments of `add`.
#[derive(Debug, Args)]
pub struct Add {
    /// Title of the item, 1 to 1024 bytes
    #[arg(long, value_parser = title)]
    pub title: String,
    /// Topic (category) of the item, 1 to 256 bytes
    #[arg(long, value_parser = topic)]
    pub topic: String,
    /// Price of one unit, in minor units such as cents: 1250 for 12.50. Give either --cost or --price
    #[arg(long, value_parser = count(), required_unless_present = "price")]
    pub cost: Option<u64>,
    /// Price of one unit as a decimal in the shop's currency, such as 12.50. Give either --cost or --price
    #[arg(long, conflicts_with = "cost")]
    pub price: Option<String>,
    /// Number of units in stock. Required, unless you give --tracked (then the default is 0) or --parts (a kit has no
    /// stock of its own)
    #[arg(long, value_parser = count(), required_unless_present_any = ["tracked", "parts"])]
    pub quantity: Option<u64>,
    /// --quantity leaves out the sold, unshipped units of a withdrawn item with the same SKU. If there are such units,
    /// you are otherwise asked at a terminal, and a script is refused
    #[arg(long)]
    pub without_withdrawn: bool,
    #[command(flatten)]
    pub profile: ProfileOptions,
    /// Item number of the new item. By default, the next free number
    #[arg(long, value_parser = item_number())]
    pub number: Option<u64>,
    /// The most units that one customer can hold and buy. The limit applies from the moment the item is added. By
    /// default, there is no limit
    #[arg(long, visible_alias = "limit", value_name = "UNITS", value_parser = value_parser!(u64).range(1..=MAX_NUMBER))]
    pub per_customer: Option<u64>,
    #[command(flatten)]
    pub key: KeyOption,
}

/// Arguments of `set-stock`.
#[derive(Debug, Args)]
pub struct SetStock {
    /// The item: its number, such as 7, or its SKU, such as sku:MUG
    pub item: ItemRef,
    /// The number of units that you counted, including units that are held for customers
    #[arg(value_parser = count())]
    pub quantity: u64,
    /// Refuse the count unless the store still has exactly this many units on hand. Give the figure that catalogctl
    /// show printed before you counted
    #[arg(long, value_name = "UNITS", value_parser = count())]
    pub if_on_hand: Option<u64>,
    /// QUANTITY is everything on the shelf, including units that are sold but not yet shipped
    #[arg(long)]
    pub on_shelf: bool,
    /// QUANTITY excludes units that are sold but not yet shipped. If you give neither this nor --on-shelf and there are
    /// such units, you are asked at a terminal, and a script is refused
    #[arg(long, conflicts_with = "on_shelf")]
    pub without_committed: bool,
    /// Refuse the count unless the store still has exactly this many units on the shelf. Give the figure that
    /// catalogctl show printed before you counted
    #[arg(long, value_name = "UNITS", value_parser = count())]
    pub if_on_shelf: Option<u64>,
    /// Replace the store's figure, whatever it is. This undoes the sales that were made since you counted
    #[arg(long, conflicts_with_all = ["if_on_hand", "if_on_shelf"])]
    pub overwrite: bool,
    /// QUANTITY excludes the sold, unshipped units of a withdrawn item with the same SKU. If there are such units, you
    /// are otherwise asked at a terminal, and a script is refused
    #[arg(long)]
    pub without_withdrawn: bool,
    /// Also start tracking the item's stock, so that sales are limited to what you counted
    #[arg(long)]
    pub track: bool,
    /// With --track: the count at another location, such as berlin=4. Repeat it for each location where the item has
    /// units on record. A script also needs --overwrite
    #[arg(long, value_name = "CODE=UNITS", value_parser = shelf_count, requires_all = ["track", "location"])]
    pub also: Vec<(String, u64)>,
    /// The code of the location where you counted. Required if the item has units at a location other than main
    #[arg(long, value_name = "CODE", value_parser = location_code)]
    pub location: Option<String>,
    #[command(flatten)]
    pub options: CountOptions,
    #[command(flatten)]
    pub key: KeyOption,
}

fn shelf_count(text: &str) -> Result<(String, u64), String> {
    let parsed = text.split_once('=').and_then(|(code, units)| Some((code, super::lines::number(units, 0)?)));
    let (code, units) = parsed.ok_or("write a location and its units, as in berlin=4")?;
    Ok((location_code(code)?, units))
}

/// Arguments of `bench`.
#[derive(Debug, Clone, Args)]
pub struct Bench {
    /// Number of concurrent connections, at most 1024. Each sends one request at a time
    #[arg(long, default_value_t = 16, value_parser = value_parser!(u64).range(1..=MAX_BENCH_CONNECTIONS))]
    pub connections: u64,
    /// Duration of the test in seconds, at most 300
    #[arg(long, default_value_t = 10, value_parser = value_parser!(u64).range(1..=MAX_BENCH_SECONDS))]
    pub seconds: u64,
    /// Percentage of requests that buy one unit of an item. These are real orders, and reduce the stock. All other
    /// requests read an item
    #[arg(long, value_name = "PERCENT", default_value_t = 0, value_parser = value_parser!(u8).range(0..=100))]
    pub buys: u8,
    /// Spread the requests over this many items, at most 1000. The items with the lowest numbers are used
    #[arg(long, default_value_t = 1000, value_parser = value_parser!(u64).range(1..=1000))]
    pub items: u64,
}
