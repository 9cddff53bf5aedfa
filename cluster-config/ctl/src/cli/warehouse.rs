//! Arguments about locations, transfers and shipments.

use catalog_model::{MAX_NUMBER, v2::Sells};
use clap::{Args, Subcommand, value_parser};

use super::{
    ItemRef, KeyOption, LineWord, LostOption,
    lines::returned_word,
    values::{ReasonOption, buyer_text, count, identifier, location_code},
};
use crate::key;

fn sells(text: &str) -> Result<Sells, &'static str> {
    Sells::ALL.into_iter().find(|sells| sells.name() == text).ok_or("write always, when-named or never")
}

/// The subcommands of `location`.
#[derive(Debug, Subcommand)]
pub enum LocationAction {
    /// List the locations, in the order in which orders take units from them
    List,
    /// Add a location. If the code already exists, the command warns, and changes that location's settings
    Add(LocationSettings),
    /// Change the settings of a location. If the code does not exist, the command warns, and adds the location
    Set(LocationSettings),
    /// Remove a location that has no units, permanently
    Remove {
        /// The code of the location to remove, such as berlin
        #[arg(value_parser = location_code)]
        code: String,
        #[command(flatten)]
        key: KeyOption,
    },
}

#[derive(Debug, Args)]
pub struct LocationSettings {
    /// The code of the location, such as berlin. A code is never changed or reused
    #[arg(value_parser = location_code)]
    pub code: String,
    /// The display name of the location, such as "Berlin shop"
    #[arg(long, value_name = "TEXT", value_parser = identifier)]
    pub name: Option<String>,
    /// The location's rank, from 0 to 1000000: orders take units from the location with the lowest number first. The
    /// default is 1 for main, and 2 for other locations
    #[arg(long, value_parser = value_parser!(u64).range(0..=1_000_000))]
    pub priority: Option<u64>,
    /// Which orders can take units from this location. always (the default for a new location): every order.
    /// when-named: only orders that name it with --location, as at a till. never: no order, as for goods in transit
    #[arg(long, value_name = "always|when-named|never", value_parser = sells)]
    pub sells: Option<Sells>,
    #[command(flatten)]
    pub key: KeyOption,
}

/// The options that say which locations may supply an order or a hold.
#[derive(Debug, Args)]
pub struct SourceOptions {
    /// Take the units from the location with this code. Repeat the option for several locations, in order of
    /// preference. By default, all locations that are set to --sells always are used
    #[arg(long, value_name = "CODE", value_parser = location_code)]
    location: Vec<String>,
    /// Take all units from a single location. If no location has them all, the request is refused
    #[arg(long)]
    no_split: bool,
}

impl SourceOptions {
    /// Returns the request fields `locations` and `split`. Defaults are `None` and are not sent.
    pub fn fields(&self) -> (Option<Vec<String>>, Option<bool>) {
        ((!self.location.is_empty()).then(|| self.location.clone()), self.no_split.then_some(false))
    }
}

/// Arguments of `add-stock`.
#[derive(Debug, Args)]
pub struct AddStock {
    /// The item: its number, such as 7, or its SKU, such as sku:MUG
    pub item: ItemRef,
    /// How many units to add. A negative number removes units
    #[arg(allow_negative_numbers = true, value_parser = value_parser!(i64).range(-(MAX_NUMBER as i64)..=MAX_NUMBER as i64))]
    pub delta: i64,
    /// The code of the location whose stock changes. By default, units are added to main, and removed from the
    /// locations that an order would use
    #[arg(long, value_name = "CODE", value_parser = location_code)]
    pub location: Option<String>,
    /// Record the units as promised: they arrive later, and can be sold now as preorders. With a negative DELTA, remove
    /// promised units that are not sold yet
    #[arg(long)]
    pub promised: bool,
    /// yes if the added units are the arrival of promised (preorder) units, no if they are additional. Without this
    /// option, you are asked at a terminal if the item has promised units, and a script is refused
    #[arg(long, value_name = "yes|no", conflicts_with = "promised", value_parser = clap::builder::BoolishValueParser::new(), hide_possible_values = true)]
    pub arrived: Option<bool>,
    /// With --promised and a negative DELTA: also remove promised units that are already sold or held, and record them
    /// as owed (oversold)
    #[arg(long, requires = "promised")]
    pub accept_shortage: bool,
    #[command(flatten)]
    pub why: ReasonOption,
    #[command(flatten)]
    pub key: KeyOption,
}

/// Arguments of `ship`.
#[derive(Debug, Args)]
pub struct Ship {
    /// The order: its id, or the idempotency key (--key) with which it was placed
    #[arg(value_parser = key::parse)]
    pub order: String,
    /// An item and the quantity to ship: 4x2 or 4:2 for two units of item 4, or sku:MUG x2. Naming a kit ships its
    /// parts. Without any item, all unshipped units of the order are shipped
    #[arg(value_name = "ITEM[xQUANTITY]", value_parser = returned_word)]
    pub lines: Vec<LineWord>,
    /// The code of the location that ships the units. If the order's units are assigned to another location, available
    /// units from this location replace them
    #[arg(long, value_name = "CODE", value_parser = location_code)]
    pub location: Option<String>,
    /// Ship only the units that are assigned to the location with this code, for example when each location packs its
    /// own share
    #[arg(long, value_name = "CODE", value_parser = location_code)]
    pub from: Option<String>,
    /// A reference for the shipment, such as a tracking number. It is stored permanently
    #[arg(long, value_name = "TEXT", value_parser = buyer_text)]
    pub reference: Option<String>,
    /// Refuse the shipment unless exactly this many units of the order have been shipped so far. This keeps two people
    /// from entering the same shipment
    #[arg(long, value_name = "UNITS", value_parser = count())]
    pub if_shipped: Option<u64>,
    #[command(flatten)]
    pub lost: LostOption,
    #[command(flatten)]
    pub key: KeyOption,
}

#[derive(Debug, Subcommand)]
pub enum ShipmentAction {
    /// List the shipments of an order, including cancelled shipments
    List {
        /// The order: its id, or the idempotency key (--key) with which it was placed
        #[arg(value_parser = key::parse)]
        order: String,
    },
    /// Add, correct or remove a shipment's reference, such as its tracking number
    Change {
        #[command(flatten)]
        which: Correction,
        /// The shipment's new reference, such as a tracking number. '' removes the reference
        #[arg(long, value_name = "TEXT")]
        reference: String,
    },
    /// Cancel a shipment that was recorded by mistake. Its units count as unshipped and on the shelf again
    Cancel {
        #[command(flatten)]
        which: Correction,
        /// If a count since the shipment has found more units than expected: yes if that count did not include the
        /// shipment's units, no if it did or if nobody knows. Without this option, you are then asked at a terminal,
        /// and a script is refused
        #[arg(long, value_name = "yes|no")]
        #[arg(value_parser = clap::builder::BoolishValueParser::new(), hide_possible_values = true)]
        restock: Option<bool>,
    },
}

#[derive(Debug, Args)]
pub struct Correction {
    /// The order: its id, or the idempotency key (--key) with which it was placed
    #[arg(value_parser = key::parse)]
    pub order: String,
    /// The shipment's number within the order, as shown by catalogctl shipment list
    pub shipment: u64,
    #[command(flatten)]
    pub why: ReasonOption,
    #[command(flatten)]
    pub key: KeyOption,
}

#[derive(Debug, Args)]
pub struct Reallocate {
    /// The order: its id, or the idempotency key (--key) with which it was placed
    #[arg(value_parser = key::parse)]
    pub order: String,
    /// An item and the quantity to reassign: 4x2 or 4:2 for two units of item 4, or sku:MUG x2. Without any item, all
    /// unshipped units at other locations are reassigned
    #[arg(value_name = "ITEM[xQUANTITY]", value_parser = returned_word)]
    pub lines: Vec<LineWord>,
    /// The code of the location that will ship the units. It must have enough available units
    #[arg(long, value_name = "CODE", value_parser = location_code)]
    pub to: String,
    /// Reassign only the units that are currently assigned to the location with this code
    #[arg(long, value_name = "CODE", value_parser = location_code)]
    pub from: Option<String>,
    /// Write off the units at the previous location, because they are missing or damaged. By default, they can be sold
    /// again
    #[arg(long)]
    pub no_restock: bool,
    /// With --no-restock, at a location that has sold more units than it has: yes if the written-off units were not
    /// found, no if they are damaged and are removed from the shelf. Without this option, you are then asked at a
    /// terminal, and a script is refused
    #[arg(long, value_name = "yes|no", requires = "no_restock")]
    #[arg(value_parser = clap::builder::BoolishValueParser::new(), hide_possible_values = true)]
    pub missing: Option<bool>,
    #[command(flatten)]
    pub why: ReasonOption,
    #[command(flatten)]
    pub key: KeyOption,
}

/// Arguments of `transfer`.
#[derive(Debug, Args)]
pub struct Transfer {
    /// An item and the quantity to move: 4x2 or 4:2 for two units of item 4, or sku:MUG x2. The quantity defaults to 1
    #[arg(required = true, value_name = "ITEM[xQUANTITY]", value_parser = returned_word)]
    pub lines: Vec<LineWord>,
    /// The code of the location that sends the units, such as main
    #[arg(long, value_name = "CODE", value_parser = location_code)]
    pub from: String,
    /// The code of the location that receives the units, such as berlin
    #[arg(long, value_name = "CODE", value_parser = location_code)]
    pub to: String,
    #[command(flatten)]
    pub why: ReasonOption,
    #[command(flatten)]
    pub key: KeyOption,
}
