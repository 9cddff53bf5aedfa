//! The command line of `catalogctl`: its commands and their help.

mod archive;
mod arguments;
mod backup;
mod channels;
mod checks;
mod help;
mod holds;
mod import;
mod items;
mod lines;
mod opening;
mod reports;
mod security;
mod values;
mod warehouse;
mod webhooks;

use std::{fmt::Write, path::PathBuf, sync::LazyLock};

use clap::{Parser, Subcommand, value_parser};
use clap_complete::Shell;

pub use self::arguments::{Add, Bench, Buy, BuyerOptions, Hold, HoldSeconds, ListOptions, Return, SetStock};
use self::values::{count, topic};
pub use self::{
    archive::*,
    backup::*,
    channels::*,
    holds::*,
    import::*,
    items::*,
    lines::*,
    reports::*,
    security::*,
    values::{CountOptions, CustomerLimit, KeyOption, ReasonOption},
    warehouse::*,
    webhooks::*,
};
use crate::{failure::STATUSES, find::ClusterOptions, key, output::Format};

/// The exit statuses, as the help lists them.
static EXIT_STATUSES: LazyLock<String> = LazyLock::new(|| {
    let mut text = "Exit status:\n".to_owned();
    for (status, meaning) in STATUSES {
        let _ = writeln!(text, "  {status}  {meaning}");
    }
    text += "\nRetries: a request is repeated after a lost connection, 429 or 503, until --timeout. A write is always repeated with\n\
             the same key, so it takes effect once. If a command exits with 4, run it again with --key, as its message says, until\n\
             it exits with 0 or 1. The store remembers the keys of orders forever, and other keys for at least 24 hours.";
    text
});

/// Command line of the catalog store: list, buy and change items, watch changes, operate the cluster.
#[derive(Debug, Parser)]
#[command(name = "catalogctl", version, after_long_help = EXIT_STATUSES.as_str(), propagate_version = true)]
pub struct Cli {
    /// The cluster to talk to.
    #[command(flatten)]
    pub cluster: ClusterOptions,
    /// Output format. json prints one document, and for long lists and streams one document a line, with the field names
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
        /// Linearizable read: the answer includes every write that was acknowledged before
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
    #[command(after_help = "Examples:\n  \
                            catalogctl buy 7           one unit of item 7\n  \
                            catalogctl buy 1 4x2       one unit of item 1 and two of item 4\n  \
                            catalogctl buy 4x2@50      two units of item 4, if one costs 50 or less\n  \
                            catalogctl buy sku:MUG x2  two units of the item with the SKU MUG\n  \
                            catalogctl buy --hold ID   what catalogctl hold has held")]
    Buy(Buy),
    /// Hold units while a customer pays: all of them, or nothing if one is out of stock
    #[command(long_about = help::HOLD)]
    Hold(Hold),
    /// Show one hold or waiting place, or list them
    Holds(Holds),
    /// Show how far the waiting list of an item has come
    WaitingList {
        /// Number of the item, or sku:TEXT
        item: ItemRef,
    },
    /// Open the sale of an item now, and draw the order of those who joined early
    Open {
        /// Number of the item, or sku:TEXT
        item: ItemRef,
    },
    /// Give a customer more time to pay
    Extend {
        /// Id of the hold
        #[arg(value_parser = key::parse)]
        hold: String,
        /// The new time.
        #[command(flatten)]
        duration: HoldSeconds,
    },
    /// End a hold, so that others can buy its units at once, or leave a waiting list
    Release {
        /// Id of the hold
        #[arg(value_parser = key::parse)]
        hold: String,
    },
    /// Take back units of an order
    #[command(after_help = "Examples:\n  \
                            catalogctl return ID                   all that is left of the order\n  \
                            catalogctl return ID 4x2               two units of item 4\n  \
                            catalogctl return ID 4 --no-restock    one unit that cannot be sold again")]
    Return(Return),
    /// Remove a customer's id and notes from all orders and holds, for good
    ///
    /// Lines and amounts stay, and places in waiting lists end. Replicas then rewrite their files, but existing backups keep the customer. It is safe to run again.
    EraseCustomer {
        /// The customer, exactly as in the orders
        #[arg(value_name = "ID")]
        customer: String,
    },
    /// Remove the customer's id and the note from one order or hold, for good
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
        /// Leave an order that was placed as it is, and exit with 1. For an abandoned checkout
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
    #[command(after_help = "Examples:\n  \
                            catalogctl orders --fulfilment unshipped    what is left to ship\n  \
                            catalogctl ship ID --reference 1Z999        all that is left of the order\n  \
                            catalogctl ship ID 4x2 --location berlin    two units of item 4, from there")]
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
    #[command(after_help = "Examples:\n  \
                            catalogctl journal --item 7               why item 7 has the stock that it has\n  \
                            catalogctl journal --kind return,cancel --from yesterday --to yesterday\n  \
                            catalogctl journal --follow --after now   new entries, as they are committed")]
    Journal(Journal),
    /// Sum units and money sold, returned and net. For the last 30 days if no period is given
    #[command(after_help = "Examples:\n  \
                            catalogctl sales --from yesterday --to yesterday\n  \
                            catalogctl sales --by item --limit 10\n  \
                            catalogctl sales --from 2026-11-01 --to 2026-11-30 -o csv > november.csv")]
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
    #[command(after_help = "Examples:\n  \
                            catalogctl add-stock 7 20 --promised       offer 20 units that will arrive\n  \
                            catalogctl add-stock 7 20 --arrived yes    they are here\n  \
                            catalogctl add-stock 7 -5 --promised       take back 5 that are not sold")]
    AddStock(AddStock),
    /// Show or set how many units of an item one customer can have
    #[command(long_about = help::LIMIT)]
    Limit {
        /// Number of the item, or sku:TEXT
        item: ItemRef,
        /// The most units for one customer, or none to end the limit. Shows the limit if nothing is given
        #[arg(value_name = "UNITS|none")]
        units: Option<CustomerLimit>,
        /// The key of this change.
        #[command(flatten)]
        key: KeyOption,
    },
    /// Set the stock of an item to what you counted
    #[command(long_about = help::SET_STOCK)]
    SetStock(SetStock),
    /// Add an item
    Add(Box<Add>),
    /// Change items: title, price, SKU, options, limit, or whether they are on sale
    Change(Box<Change>),
    /// Show or set the currency of all prices. No cost is converted: with EUR, 1250 reads €12.50
    Currency {
        /// An ISO 4217 code such as USD or EUR, or none. Shows the currency if nothing is given
        #[arg(value_name = "CODE|none")]
        code: Option<NewCurrency>,
        /// The key of this change.
        #[command(flatten)]
        key: KeyOption,
    },
    /// Show the shop's settings, set its name, or turn shipments on
    Shop {
        /// The name that the shop's page shows. '' is none
        #[arg(long, value_name = "TEXT", value_parser = identifier_or_empty)]
        name: Option<String>,
        /// Keep sold units on the shelf until catalogctl ship records that they have left
        #[arg(long, value_name = "yes|no", value_parser = clap::builder::BoolishValueParser::new(), hide_possible_values = true)]
        shipments: Option<bool>,
        /// Refuse counts and cancellations that leave open where sold units are
        #[arg(long, value_name = "yes|no", value_parser = clap::builder::BoolishValueParser::new(), hide_possible_values = true)]
        strict_stock: Option<bool>,
        /// The available units at which the page calls an item low
        #[arg(long, value_name = "UNITS", value_parser = values::count())]
        low_stock: Option<u64>,
        /// The key of this change.
        #[command(flatten)]
        key: KeyOption,
    },
    /// Withdraw items. Their numbers are never used again
    #[command(after_help = "Examples:\n  \
                            catalogctl withdraw 7 8 sku:MUG\n  \
                            catalogctl withdraw --file products.csv --preview   what an import of this file has added or updated")]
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
    /// Subscribe other systems to orders, stock and items, and see how deliveries go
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
    /// Add the items of a file. An interrupted import continues when you run it again
    #[command(long_about = IMPORT)]
    Import(Import),
    /// Write all items as CSV, which import can read
    Export {
        /// The file to write. Only an item file is replaced, once the export is complete. Standard output if none is given
        file: Option<PathBuf>,
        /// Write a file for spreadsheets: with a byte-order mark, CR LF line ends, and an apostrophe before texts that would
        /// be taken for formulas. import reads it as the same items
        #[arg(long)]
        for_spreadsheet: bool,
        /// Write prices as people do, in place of cost in minor units: 12.50, or 12,50 with semicolons between the cells
        #[arg(long, value_name = "point|comma", value_parser = import_plan::parse_decimal, conflicts_with = "location")]
        prices: Option<money::Decimal>,
        /// Write the count sheet of this location instead. Correct its last column, and import it
        #[arg(long, value_name = "CODE", value_parser = values::location_code)]
        location: Option<String>,
    },
    /// Measure throughput and latency of the store for some seconds
    Bench(Bench),
    /// Make a backup of everything: items, orders, holds and limits
    #[command(long_about = backup::BACKUP)]
    Backup(Backup),
    /// Back up continuously, to a folder or an S3 bucket
    #[command(subcommand, long_about = archive::ARCHIVE)]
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
    /// Make, renew, show and exchange the certificates of a layout with TLS
    #[command(subcommand)]
    Cert(CertAction),
    /// Add, list and remove the tokens of a layout with roles
    #[command(subcommand)]
    Token(TokenAction),
    /// Print the completion script for a shell
    Completions {
        /// The shell
        shell: Shell,
    },
    /// Print the manual page: catalogctl man | man -l -
    Man {
        /// Print the page of this command
        #[arg(conflicts_with = "folder")]
        command: Option<String>,
        /// Write all pages into this folder
        #[arg(long, value_name = "FOLDER")]
        folder: Option<PathBuf>,
    },
}
