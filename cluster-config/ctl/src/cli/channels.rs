//! Arguments of `channel`, which records and shows the orders of other sales channels.

use std::path::PathBuf;

use clap::{Args, Subcommand};
use http_api::json::Time;

use super::{
    ReportWord,
    baskets::amount,
    help,
    values::{buyer_text, channel_code, count, location_code},
};

/// The subcommands of `channel`.
#[derive(Debug, Subcommand)]
pub enum ChannelAction {
    /// Record a new or changed order from a sales channel. Units that are not in stock are recorded as owed (oversold).
    /// Safe to run again
    #[command(long_about = help::REPORT)]
    Report(Report),
    /// Show an order by its sales channel and the channel's order number
    Show(ChannelOrder),
}

/// The arguments that identify an order by its sales channel and the channel's order number.
#[derive(Debug, Args)]
pub struct ChannelOrder {
    /// The code of the sales channel, such as etsy
    #[arg(value_parser = channel_code)]
    pub channel: String,
    /// The order's number at the sales channel
    #[arg(value_parser = number)]
    pub number: String,
}

/// Arguments of `channel report`.
#[derive(Debug, Args)]
pub struct Report {
    #[command(flatten)]
    pub order: ChannelOrder,
    /// All lines of the order, each an item and its quantity: 4x2 for two units of item 4, or sku:MUG x2. 4x2@50 says
    /// that each unit was sold for 50 minor units. After the item, you can add id=TEXT (the channel's id for the line),
    /// total=1000 or unit-cost=250 (what was paid, in minor units), location=CODE (where the units come from), and
    /// shipped=1 or returned=1 (how many units so far)
    #[arg(required_unless_present = "file", value_name = "ITEM[xQUANTITY][@COST]")]
    pub lines: Vec<ReportWord>,
    /// The version of the order: any integer that increases with each change, such as a timestamp. A report with a
    /// lower version than the stored one is ignored
    #[arg(long, value_name = "VERSION", value_parser = count(), required_unless_present = "file")]
    pub order_version: Option<u64>,
    /// When the channel made the sale, such as 2026-01-30T15:00:00+01:00. Sales reports count a new order then
    #[arg(long, value_name = "TIME")]
    pub sold_at: Option<Time>,
    /// A discount on the whole order, in minor units: 500 for 5.00
    #[arg(long, value_name = "AMOUNT", value_parser = amount, conflicts_with = "file")]
    pub discount: Option<u64>,
    /// Record all units of the order as shipped, except on lines that have their own shipped=
    #[arg(long)]
    pub shipped: bool,
    /// Record the order as cancelled, which puts its unshipped units back into stock
    #[arg(long)]
    pub cancelled: bool,
    /// Your id for the customer, such as a customer number
    #[arg(long, value_name = "NAME", value_parser = buyer_text)]
    pub customer: Option<String>,
    /// Take the units from the location with this code. Repeat the option for several locations, in order of preference
    #[arg(long, value_name = "CODE", value_parser = location_code)]
    pub location: Vec<String>,
    /// Read the order from a JSON file in the format of the HTTP API, which also supports titles, source ids and a
    /// currency. - reads standard input
    #[arg(long, value_name = "FILE", conflicts_with_all = ["lines", "order_version", "sold_at", "discount", "shipped", "cancelled", "customer", "location"])]
    pub file: Option<PathBuf>,
}

fn number(text: &str) -> Result<String, String> {
    // URL parsers treat `.` and `..` as relative path segments, even if they are percent-encoded.
    if matches!(text, "." | "..") { Err("use an order number other than . and ..".into()) } else { buyer_text(text) }
}
