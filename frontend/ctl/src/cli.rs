//! The command line of `catalogctl`: its commands and their help.

mod archive;
mod arguments;
mod backup;
mod baskets;
mod channels;
mod checks;
mod examples;
mod help;
mod holds;
mod import;
mod item_fields;
mod items;
mod lines;
mod opening;
mod report_lines;
mod reports;
mod security;
mod shop;
mod values;
mod warehouse;
mod webhooks;

use std::{fmt::Write, path::PathBuf, sync::LazyLock};

use clap::{CommandFactory, Parser, Subcommand, value_parser};
use clap_complete::Shell;

pub use self::arguments::{Add, Bench, Buy, BuyerOptions, Hold, HoldSeconds, ListOptions, Return, SetStock};
use self::values::{count, topic};
pub use self::{
    archive::*,
    backup::*,
    baskets::*,
    channels::*,
    holds::*,
    import::*,
    items::*,
    lines::*,
    report_lines::*,
    reports::*,
    security::*,
    shop::*,
    values::{CountOptions, CustomerLimit, KeyOption, ReasonOption},
    warehouse::*,
    webhooks::*,
};
use crate::{failure::STATUSES, find::ClusterOptions, key, output::Format};

/// The end of `--help`.
static CLOSING: LazyLock<String> = LazyLock::new(|| {
    let mut text = format!("{}\n\nExit status:\n", help::RESTORE);
    for (status, meaning) in STATUSES {
        let _ = writeln!(text, "  {status}  {meaning}");
    }
    text += "\nRetries: a request is repeated after a lost connection, 429 or 503, until --timeout. A write is always repeated with\n\
             the same key, so it takes effect once. If a command exits with 4, run it again with --key, as its message says, until\n\
             it exits with 0 or 1. The store remembers the keys of orders forever, and other keys for at least 24 hours.";
    text
});

/// The command line of the catalog store: manage items, stock and orders, and operate the cluster.
#[derive(Debug, Parser)]
#[command(name = "catalogctl", version, propagate_version = true)]
#[command(after_help = help::RESTORE, after_long_help = CLOSING.as_str())]
pub struct Cli {
    /// The cluster to talk to.
    #[command(flatten)]
    pub cluster: ClusterOptions,
    /// Output format. json prints one document, and for long lists and streams one document per line, with the field names
    /// of the HTTP interface
    #[arg(short, long, global = true, value_name = "FORMAT", default_value = "table")]
    pub output: Format,
    /// Time limit for one request, including its retries
    #[arg(long, global = true, value_name = "SECONDS", default_value_t = 15, value_parser = value_parser!(u64).range(1..=3600))]
    pub timeout: u64,
    /// The command.
    #[command(subcommand)]
    pub command: Command,
}

impl Cli {
    /// The definition of the command line, with the groups and examples of its help.
    pub fn with_help() -> clap::Command {
        server_kit::help::grouped(Self::command(), examples::GROUPS)
    }
}

/// The commands.
#[derive(Debug, Subcommand)]
pub enum Command {
    /// List items, sorted by number
    List {
        /// Only items of this topic
        #[arg(long, value_parser = topic)]
        topic: Option<String>,
        /// Options of all lists of items.
        #[command(flatten)]
        options: ListOptions,
    },
    /// Show one item, with its held units and its limit
    Show {
        /// Number of the item, or sku:TEXT
        item: ItemRef,
        /// Linearizable read: the response includes every write that was acknowledged before
        #[arg(long)]
        linearizable: bool,
    },
    /// Find items by the words of their titles
    Search {
        /// Words, or beginnings of words. The title must contain all of them
        #[arg(required = true)]
        words: Vec<String>,
        /// Also find plurals, typos, other spacing, and words of SKUs, barcodes, topics, tags and vendors
        #[arg(long)]
        fuzzy: bool,
        /// Only items of this topic
        #[arg(long, value_parser = topic)]
        topic: Option<String>,
        /// Options of all lists of items.
        #[command(flatten)]
        options: ListOptions,
    },
    /// Buy items: all of them, or nothing if one is out of stock
    #[command(long_about = help::BUY)]
    Buy(Buy),
    /// Reserve units while a customer pays: all of them, or nothing if one is out of stock
    #[command(long_about = help::HOLD)]
    Hold(Hold),
    /// Show or list holds (reservations) and places in waiting lists
    Holds(Holds),
    /// Show the progress of an item's waiting list
    WaitingList {
        /// Number of the item, or sku:TEXT
        item: ItemRef,
    },
    /// Open the sale of an item now, and put the customers who joined early in random order
    Open {
        /// Number of the item, or sku:TEXT
        item: ItemRef,
    },
    /// Extend a hold, to give a customer more time to pay
    Extend {
        /// Id of the hold, or the key under which it was sent
        #[arg(value_parser = key::parse)]
        hold: String,
        /// The new time.
        #[command(flatten)]
        duration: HoldSeconds,
    },
    /// End a hold, so that others can buy its units at once, or leave a waiting list
    Release {
        /// Id of the hold, or the key under which it was sent
        #[arg(value_parser = key::parse, required_unless_present = "by")]
        hold: Option<String>,
        /// Release all holds and places that the token with this name has made. Needs the right edit
        #[arg(long, value_name = "NAME", conflicts_with = "hold", value_parser = values::identifier)]
        by: Option<String>,
    },
    /// Record a return: take back units of an order
    Return(Return),
    /// Record money that was paid back without goods
    #[command(long_about = help::REFUND)]
    Refund(Refund),
    /// Remove a customer's id and notes from all orders and holds, permanently
    ///
    /// The orders keep their lines and amounts, and the customer's places in waiting lists end. The replicas then rewrite their files,
    /// but existing backups still contain the customer. The command is safe to run again.
    EraseCustomer {
        /// The customer, exactly as in the orders
        #[arg(value_name = "ID")]
        customer: String,
    },
    /// Remove the customer's id and the note from one order or hold, permanently
    EraseOrder {
        /// Id of the order or hold, or the key under which it was sent
        #[arg(value_parser = key::parse)]
        order: String,
    },
    /// Record and show the orders that another sales channel has taken
    #[command(subcommand)]
    Channel(ChannelAction),
    /// Cancel an order, whether it was placed or not
    #[command(long_about = help::CANCEL)]
    Cancel {
        /// Id of the order or hold, or the key under which it was sent
        #[arg(value_parser = key::parse)]
        order: String,
        /// If the order was placed, leave it unchanged and exit with 1. Use this for an abandoned checkout
        #[arg(long)]
        unless_bought: bool,
        /// Whether units that were shipped are back on the shelf. At a terminal you are asked
        #[arg(long, value_name = "yes|no", value_parser = clap::builder::BoolishValueParser::new(), hide_possible_values = true)]
        restock_shipped: Option<bool>,
        /// The reason.
        #[command(flatten)]
        why: ReasonOption,
    },
    /// Record that units of an order have left the shop
    Ship(Ship),
    /// List, correct and cancel the shipments of an order
    #[command(subcommand, visible_alias = "shipments")]
    Shipment(ShipmentAction),
    /// Have another location ship units of an order: all of them, or nothing
    Reallocate(Reallocate),
    /// Move free units from one location to another: all of them, or nothing
    Transfer(Transfer),
    /// List, add, change and remove the places where stock is kept
    #[command(visible_alias = "locations")]
    Location {
        /// What to do. Lists them if nothing is given.
        #[command(subcommand)]
        action: Option<LocationAction>,
    },
    /// Show one order, or list and search orders, oldest first
    Orders(Orders),
    /// List or follow every movement of stock and change of a price, oldest first
    Journal(Journal),
    /// Report the units and money sold, returned and refunded, by default for the last 30 days
    Sales(Sales),
    /// Set the price of an item
    SetCost {
        /// Number of the item, or sku:TEXT
        item: ItemRef,
        /// New price of one unit, in minor units: 1250
        #[arg(value_parser = count(), required_unless_present = "price")]
        cost: Option<u64>,
        /// New price of one unit, in the shop's currency: 12.50
        #[arg(long, conflicts_with = "cost")]
        price: Option<String>,
        /// The reason.
        #[command(flatten)]
        why: ReasonOption,
        /// The key of this change.
        #[command(flatten)]
        key: KeyOption,
    },
    /// Add units to the stock of an item, or remove some
    AddStock(AddStock),
    /// Show or set how many units of an item one customer can have
    #[command(long_about = help::LIMIT)]
    Limit {
        /// Number of the item, or sku:TEXT
        item: ItemRef,
        /// The most units for one customer, or none to end the limit. Without a value, the limit is shown
        #[arg(value_name = "UNITS|none")]
        units: Option<CustomerLimit>,
        /// The key of this change.
        #[command(flatten)]
        key: KeyOption,
    },
    /// Set the stock of an item to what you counted
    #[command(long_about = help::SET_STOCK)]
    SetStock(SetStock),
    /// Add an item, or a kit of other items
    Add(Box<Add>),
    /// Change items: title, price, SKU, options, parts, limit, or whether they are on sale
    Change(Box<Change>),
    /// Show or set the currency of all prices. No cost is converted: with EUR, 1250 reads €12.50
    Currency {
        /// An ISO 4217 code such as USD or EUR, or none. Without a value, the currency is shown
        #[arg(value_name = "CODE|none")]
        code: Option<NewCurrency>,
        /// The key of this change.
        #[command(flatten)]
        key: KeyOption,
    },
    /// Show or change the shop's settings: name, shipments, erasure by age
    Shop(Shop),
    /// Show how far the erasure of old personal data has come
    Retention(Retention),
    /// Delete items permanently. Their numbers are never used again
    Withdraw(Box<Withdraw>),
    /// Follow changes of items as they are committed. Reconnects by itself
    Watch {
        /// Start after this revision instead of now
        #[arg(long, value_name = "REVISION")]
        after: Option<u64>,
        /// Stop after this many changes
        #[arg(long, value_name = "CHANGES", value_parser = value_parser!(u64).range(1..))]
        count: Option<u64>,
    },
    /// Send events of orders, stock and items to other systems
    #[command(visible_alias = "webhooks")]
    Webhook {
        /// What to do. Lists them if nothing is given.
        #[command(subcommand)]
        action: Option<WebhookAction>,
    },
    /// Show the state of every server. Exits with 3 if nothing can be bought
    Status {
        /// Refresh every second
        #[arg(long)]
        watch: bool,
        /// Only say whether the cluster is fit for production, and exit with 1 unless it is
        #[arg(long, conflicts_with = "watch")]
        production: bool,
    },
    /// Import items, stock counts or a delivery from a file
    #[command(long_about = IMPORT)]
    Import(Import),
    /// Write all items as CSV, which import can read
    Export {
        /// The file to write, by default standard output. An existing file is replaced only if it is an item file, and only once the
        /// export is complete
        file: Option<PathBuf>,
        /// Write a file for spreadsheets: with a byte-order mark, CR LF line ends, and an apostrophe before texts that would
        /// be taken for formulas. import reads it as the same items
        #[arg(long)]
        for_spreadsheet: bool,
        /// Write decimal prices instead of minor units. point writes 12.50; comma writes 12,50, with semicolons between the cells
        #[arg(long, value_name = "point|comma", value_parser = import_plan::parse_decimal, conflicts_with = "location")]
        prices: Option<money::Decimal>,
        /// Write the count sheet of this location instead. Correct its last column, and import it
        #[arg(long, value_name = "CODE", value_parser = values::location_code)]
        location: Option<String>,
    },
    /// Measure throughput and latency of the store for some seconds
    Bench(Bench),
    /// Make a backup of everything: items, orders, holds and limits
    #[command(long_about = backup::BACKUP, after_help = help::RESTORE)]
    Backup(Backup),
    /// Back up continuously, to a folder or an S3 bucket
    #[command(subcommand, long_about = archive::ARCHIVE, after_help = help::RESTORE)]
    Archive(ArchiveAction),
    /// Show which version each replica runs, and finish or hold an upgrade
    Upgrade {
        /// finish: enable the new features; no replica can be rolled back afterwards. hold: do not finish automatically after a
        /// day
        action: Option<UpgradeAction>,
    },
    /// Make replicas write a snapshot, and wait until it is complete
    Snapshot {
        /// Name of a replica, such as catalog-2, or all
        #[arg(default_value = "all")]
        node: String,
    },
    /// Make another replica the leader
    TransferLeader {
        /// Name of the new leader, such as catalog-2. If none is given, the replica with the longest log
        node: Option<String>,
        /// Hand over even to a replica whose clock is far off
        #[arg(long)]
        force: bool,
    },
    /// Make, renew and show the TLS certificates, or replace their authority
    #[command(subcommand, after_help = help::DISTRIBUTE)]
    Cert(CertAction),
    /// Add, rotate, list and remove access tokens
    #[command(subcommand, after_help = help::DISTRIBUTE)]
    Token(TokenAction),
    /// Print the completion script for a shell
    Completions {
        /// The shell
        shell: Shell,
    },
    /// Print the manual page
    Man {
        /// Print the page of this command
        #[arg(conflicts_with = "folder")]
        command: Option<String>,
        /// Write all pages into this folder
        #[arg(long, value_name = "FOLDER")]
        folder: Option<PathBuf>,
    },
}
