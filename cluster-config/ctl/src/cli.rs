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
    values::{CountOptions, CustomerLimit, KeyOption, LostOption, ReasonOption},
    warehouse::*,
    webhooks::*,
};
use crate::{failure::STATUSES, find::ClusterOptions, key, output::Format};

/// The closing text of `--help`: how to restore, the exit statuses, and how retries work.
static CLOSING: LazyLock<String> = LazyLock::new(|| {
    let mut text = format!("{}\n\nExit status:\n", help::RESTORE);
    for (status, meaning) in STATUSES {
        let _ = writeln!(text, "  {status}  {meaning}");
    }
    text += "\nRetries: a request is repeated after a lost connection, 429 or 503, until --timeout. A write is always repeated with\n\
             the same key, so it takes effect once. If a command exits with 4, run it again with --key, as its message says, until\n\
             it exits with 0 or 1. The store remembers the keys of orders, refunds and changes of stock forever, and other\n\
             keys for at least 24 hours.";
    text
});

/// The command line of the catalog store: manage items, stock and orders, and operate the cluster.
#[derive(Debug, Parser)]
#[command(name = "catalogctl", version, propagate_version = true)]
#[command(after_help = help::RESTORE, after_long_help = CLOSING.as_str())]
pub struct Cli {
    #[command(flatten)]
    pub cluster: ClusterOptions,
    /// Output format. json prints one document, or one document per line for long lists and streams, with the field
    /// names of the HTTP API
    #[arg(short, long, global = true, value_name = "FORMAT", default_value = "table")]
    pub output: Format,
    /// Timeout for one request, including its retries, from 1 to 3600 seconds
    #[arg(long, global = true, value_name = "SECONDS", default_value_t = 15, value_parser = value_parser!(u64).range(1..=3600))]
    pub timeout: u64,
    #[command(subcommand)]
    pub command: Command,
}

impl Cli {
    /// The definition of the command line, with the groups and examples of its help.
    pub fn with_help() -> clap::Command {
        tool_kit::help::grouped(Self::command(), examples::GROUPS)
    }
}

/// The subcommands of `catalogctl`.
#[derive(Debug, Subcommand)]
pub enum Command {
    /// List items, sorted by number
    List {
        /// List only the items of this topic (category)
        #[arg(long, value_parser = topic)]
        topic: Option<String>,
        #[command(flatten)]
        options: ListOptions,
    },
    /// Show one item, with its held units and its limit per customer
    Show {
        /// The item: its number, such as 7, or its SKU, such as sku:MUG
        item: ItemRef,
        /// Read the latest state, including every write that was acknowledged before this command. By default, the
        /// result can come from a cache and be a second old
        #[arg(long)]
        linearizable: bool,
    },
    /// Find items by the words of their titles
    Search {
        /// The words to search for, or their beginnings. An item's title must contain all of them
        #[arg(required = true)]
        words: Vec<String>,
        /// Tolerate plurals, typos and different spacing, and also search SKUs, barcodes, topics and short attributes
        #[arg(long)]
        fuzzy: bool,
        /// Search only the items of this topic (category)
        #[arg(long, value_parser = topic)]
        topic: Option<String>,
        #[command(flatten)]
        options: ListOptions,
    },
    /// Place an order. If any item is out of stock, nothing is bought
    #[command(long_about = help::BUY)]
    Buy(Buy),
    /// Reserve units while a customer pays. If any item is out of stock, nothing is reserved
    #[command(long_about = help::HOLD)]
    Hold(Hold),
    /// Show or list holds (reservations) and waiting-list entries
    Holds(Holds),
    /// Show the progress of an item's waiting list
    WaitingList {
        /// The item: its number, such as 7, or its SKU, such as sku:MUG
        item: ItemRef,
    },
    /// Open an item's scheduled sale now. Customers who are already on its waiting list are put in random order
    Open {
        /// The item: its number, such as 7, or its SKU, such as sku:MUG
        item: ItemRef,
    },
    /// Extend a hold, to give a customer more time to pay
    Extend {
        /// The hold: its id, or the idempotency key (--key) with which it was created
        #[arg(value_parser = key::parse)]
        hold: String,
        #[command(flatten)]
        duration: HoldSeconds,
    },
    /// End a hold, so that others can buy its units at once, or leave a waiting list
    Release {
        /// The hold or waiting-list entry: its id, or the idempotency key (--key) with which it was created
        #[arg(value_parser = key::parse, required_unless_present = "by")]
        hold: Option<String>,
        /// Release all holds and waiting-list entries that were created with the access token of this name. Needs a
        /// token with the edit right
        #[arg(long, value_name = "NAME", conflicts_with = "hold", value_parser = values::identifier)]
        by: Option<String>,
    },
    /// Record a return of some or all units of an order
    Return(Return),
    /// Record a refund: money that was paid back although no goods were returned
    #[command(long_about = help::REFUND)]
    Refund(Refund),
    /// Remove a customer's id and notes from all orders and holds, permanently
    ///
    /// The orders keep their lines and amounts, and the customer is removed from all waiting lists. The replicas then
    /// rewrite their files, but existing backups still contain the customer. The command is safe to run again.
    EraseCustomer {
        /// The customer's id, spelled exactly as in the orders
        #[arg(value_name = "ID")]
        customer: String,
    },
    /// Remove the customer's id and the note from one order or hold, permanently
    EraseOrder {
        /// The order or hold: its id, or the idempotency key (--key) with which it was created
        #[arg(value_parser = key::parse)]
        order: String,
    },
    /// Record and show orders from another sales channel, such as a marketplace
    #[command(subcommand)]
    Channel(ChannelAction),
    /// Cancel an order. If it has not reached the store yet, it can never be placed
    #[command(long_about = help::CANCEL)]
    Cancel {
        /// The order or hold: its id, or the idempotency key (--key) with which it was sent
        #[arg(value_parser = key::parse)]
        order: String,
        /// If the order was placed, leave it unchanged and exit with 1. Use this for an abandoned checkout
        #[arg(long)]
        unless_bought: bool,
        /// yes puts the order's shipped units back into stock, and no leaves them out. Say no if a count since has
        /// included them. If the store needs this answer, you are asked at a terminal, and a script is refused
        #[arg(long, value_name = "yes|no", value_parser = clap::builder::BoolishValueParser::new(), hide_possible_values = true)]
        restock_shipped: Option<bool>,
        #[command(flatten)]
        why: ReasonOption,
    },
    /// Record a shipment of some or all units of an order
    Ship(Ship),
    /// List, correct and cancel the shipments of an order
    #[command(subcommand, visible_alias = "shipments")]
    Shipment(ShipmentAction),
    /// Assign unshipped units of an order to another location. If it has too few free units, nothing changes
    Reallocate(Reallocate),
    /// Move unsold, unreserved units to another location. If there are too few, nothing moves
    Transfer(Transfer),
    /// List, add, change and remove stock locations, such as warehouses and shops
    #[command(visible_alias = "locations")]
    Location {
        /// Without a subcommand, the locations are listed.
        #[command(subcommand)]
        action: Option<LocationAction>,
    },
    /// Show one order, or list and search orders, oldest first
    Orders(Orders),
    /// List or follow every stock movement and price change, oldest first
    Journal(Journal),
    /// Report the units and money sold, discounted, returned and refunded, by default for the last 30 days
    Sales(Sales),
    /// Report the units on each shelf at the end of a day, as for the year's closing
    Stock(PastStock),
    /// Set the price of an item
    SetCost {
        /// The item: its number, such as 7, or its SKU, such as sku:MUG
        item: ItemRef,
        /// New price of one unit, in minor units such as cents: 1250 for 12.50
        #[arg(value_parser = count(), required_unless_present = "price")]
        cost: Option<u64>,
        /// New price of one unit as a decimal in the shop's currency, such as 12.50. Use it instead of COST
        #[arg(long, conflicts_with = "cost")]
        price: Option<String>,
        #[command(flatten)]
        why: ReasonOption,
        #[command(flatten)]
        key: KeyOption,
    },
    /// Add units to the stock of an item, or remove some
    AddStock(AddStock),
    /// Show or set how many units of an item one customer can have
    #[command(long_about = help::LIMIT)]
    Limit {
        /// The item: its number, such as 7, or its SKU, such as sku:MUG
        item: ItemRef,
        /// The most units that one customer can hold and buy, or none to remove the limit. Without a value, the current
        /// limit is shown
        #[arg(value_name = "UNITS|none")]
        units: Option<CustomerLimit>,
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
    /// Show or set the shop's currency. Prices are not converted: with EUR, a cost of 1250 is shown as €12.50
    Currency {
        /// An ISO 4217 code such as USD or EUR, or none to remove the currency. Without a value, the current currency
        /// is shown
        #[arg(value_name = "CODE|none")]
        code: Option<NewCurrency>,
        /// Confirm that all prices keep their numbers although the currency is changed or removed. Without this option,
        /// you are asked at a terminal, and a script is refused
        #[arg(long, requires = "code")]
        keep_prices: bool,
        #[command(flatten)]
        key: KeyOption,
    },
    /// Show or change the shop's settings, such as its name, shipment tracking and data retention
    Shop(Shop),
    /// Show the progress of the automatic erasure of personal data from old orders
    Retention(Retention),
    /// Delete items permanently. Their numbers are never used again
    Withdraw(Box<Withdraw>),
    /// Print changes of items as they happen. Reconnects automatically
    Watch {
        /// Print the changes after this revision, such as the last one that an earlier watch printed. By default, only
        /// new changes are printed
        #[arg(long, value_name = "REVISION")]
        after: Option<u64>,
        /// Stop after printing this many changes. By default, run until Ctrl-C
        #[arg(long, value_name = "CHANGES", value_parser = value_parser!(u64).range(1..))]
        count: Option<u64>,
    },
    /// Manage webhooks, which send order, stock and item events to other systems
    #[command(visible_alias = "webhooks")]
    Webhook {
        /// Without a subcommand, the webhooks are listed.
        #[command(subcommand)]
        action: Option<WebhookAction>,
    },
    /// Show the state of every server. Exits with 3 if the store cannot take orders
    Status {
        /// Refresh the status every second, until Ctrl-C
        #[arg(long)]
        watch: bool,
        /// Print only whether the cluster is fit for production, and what it lacks. Exits with 1 unless all checks pass
        #[arg(long, conflicts_with = "watch")]
        production: bool,
    },
    /// Import items, prices, stock counts or a delivery from a file
    #[command(long_about = IMPORT)]
    Import(Import),
    /// Take back an import, or a change of several items
    #[command(long_about = UNDO)]
    Undo(Undo),
    /// Write all items as a CSV file that catalogctl import can read
    Export {
        /// The file to write, by default standard output. An existing file is replaced only if it has this export
        /// format, and only once the export is complete
        file: Option<PathBuf>,
        /// Write CSV for editing in a spreadsheet: with a byte-order mark, CR LF line endings, and an apostrophe before
        /// codes that look like numbers. catalogctl import still reads the file correctly
        #[arg(long)]
        for_spreadsheet: bool,
        /// Write CSV for a program: without the apostrophes that keep a spreadsheet from running text as a formula. Do
        /// not open such a file in a spreadsheet
        #[arg(long, conflicts_with = "for_spreadsheet")]
        raw: bool,
        /// Write decimal prices instead of minor units. point writes 12.50; comma writes 12,50, with semicolons between
        /// the cells
        #[arg(long, value_name = "point|comma", value_parser = import_plan::parse_decimal, conflicts_with = "location")]
        prices: Option<money::Decimal>,
        /// Write a stocktake sheet for the location with this code, instead of the item list. Enter your counts in the
        /// sheet's last column, then import it
        #[arg(long, value_name = "CODE", value_parser = values::location_code)]
        location: Option<String>,
    },
    /// Measure the store's throughput and latency with a short load test
    Bench(Bench),
    /// Make a backup of everything that the store holds
    #[command(long_about = backup::BACKUP, after_help = help::RESTORE)]
    Backup(Backup),
    /// Back up continuously, to a folder or an S3 bucket
    #[command(subcommand, long_about = archive::ARCHIVE, after_help = help::RESTORE)]
    Archive(ArchiveAction),
    /// Let a restored store take orders again. Shows what to repair first, and asks for confirmation
    #[command(after_help = help::RESTORE)]
    Reopen {
        /// Confirm without being asked. Required in scripts
        #[arg(long)]
        yes: bool,
    },
    /// Show which version each replica runs, and finish or postpone an upgrade
    Upgrade {
        /// finish enables the new version's features; no replica can be rolled back afterwards. hold keeps the upgrade
        /// from finishing automatically after a day. Without an action, the versions are shown
        action: Option<UpgradeAction>,
    },
    /// Make replicas write a snapshot of their state to disk, and wait until it is complete
    Snapshot {
        /// Name of a replica, such as catalog-2, or all
        #[arg(default_value = "all")]
        node: String,
    },
    /// Make another replica the leader
    TransferLeader {
        /// Name of the new leader, such as catalog-2. By default, the replica with the most up-to-date log
        node: Option<String>,
        /// Transfer the leadership even if the new leader's clock is wrong
        #[arg(long)]
        force: bool,
    },
    /// Create, renew and show the TLS certificates, or replace their certificate authority
    #[command(subcommand, after_help = help::DISTRIBUTE)]
    Cert(CertAction),
    /// Add, rotate, list and remove access tokens
    #[command(subcommand, after_help = help::DISTRIBUTE)]
    Token(TokenAction),
    /// Print the completion script for a shell
    Completions {
        /// The shell to print the completion script for
        shell: Shell,
    },
    /// Print the manual page
    Man {
        /// Print the manual page of this command, such as buy. By default, the page of catalogctl itself
        #[arg(conflicts_with = "folder")]
        command: Option<String>,
        /// Write all manual pages into this folder instead of printing one
        #[arg(long, value_name = "FOLDER")]
        folder: Option<PathBuf>,
    },
}
