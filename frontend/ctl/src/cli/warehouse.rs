//! Arguments about locations, transfers and shipments.

use catalog_model::{MAX_NUMBER, v2::Sells};
use clap::{Args, Subcommand, value_parser};

use super::{
    ItemRef, KeyOption, LineWord,
    lines::returned_word,
    values::{ReasonOption, buyer_text, count, identifier, location_code},
};
use crate::key;

fn sells(text: &str) -> Result<Sells, &'static str> {
    Sells::ALL.into_iter().find(|sells| sells.name() == text).ok_or("write always, when-named or never")
}

/// What `location` does.
#[derive(Debug, Subcommand)]
pub enum LocationAction {
    /// List the locations, in the order in which they are used for sales
    List,
    /// Add a location. If it exists, this warns, and changes its settings
    Add(LocationSettings),
    /// Change the settings of a location. If it does not exist, this warns, and adds it
    Set(LocationSettings),
    /// Remove an empty location, permanently
    Remove {
        /// The code of the location
        #[arg(value_parser = location_code)]
        code: String,
        /// The key of this change.
        #[command(flatten)]
        key: KeyOption,
    },
}

#[derive(Debug, Args)]
pub struct LocationSettings {
    /// The code of the location, such as berlin. A code is never changed or reused
    #[arg(value_parser = location_code)]
    pub code: String,
    /// The name that people see
    #[arg(long, value_name = "TEXT", value_parser = identifier)]
    pub name: Option<String>,
    /// Orders take units from the location with the lowest number first. main starts with 1, and a new location with 2
    #[arg(long, value_parser = value_parser!(u64).range(0..=1_000_000))]
    pub priority: Option<u64>,
    /// Which orders get units from here. always: all. when-named: those that name it with --location, as at a till. never: none,
    /// as for goods in transit
    #[arg(long, value_name = "always|when-named|never", value_parser = sells)]
    pub sells: Option<Sells>,
    /// The key of this change.
    #[command(flatten)]
    pub key: KeyOption,
}

/// Where the units of an order or a hold may come from.
#[derive(Debug, Args)]
pub struct SourceOptions {
    /// Take the units from this location. Repeat it for several, in order of preference. The default is all with --sells always
    #[arg(long, value_name = "CODE", value_parser = location_code)]
    location: Vec<String>,
    /// Take all lines from one location, or nothing
    #[arg(long)]
    no_split: bool,
}

impl SourceOptions {
    /// The fields `locations` and `split`. Defaults are left out, because older servers know neither.
    pub fn fields(&self) -> (Option<Vec<String>>, Option<bool>) {
        ((!self.location.is_empty()).then(|| self.location.clone()), self.no_split.then_some(false))
    }
}

/// Arguments of `add-stock`.
#[derive(Debug, Args)]
pub struct AddStock {
    /// Number of the item, or sku:TEXT
    pub item: ItemRef,
    /// How many units to add. A negative number removes units
    #[arg(allow_negative_numbers = true, value_parser = value_parser!(i64).range(-(MAX_NUMBER as i64)..=MAX_NUMBER as i64))]
    pub delta: i64,
    /// The location. By default, units are added to main, and removed from where an order would take them
    #[arg(long, value_name = "CODE", value_parser = location_code)]
    pub location: Option<String>,
    /// The units will arrive later, and can be sold now. A negative number takes unsold ones back
    #[arg(long)]
    pub promised: bool,
    /// Whether the units are promised ones that have arrived. At a terminal you are asked
    #[arg(long, value_name = "yes|no", conflicts_with = "promised", value_parser = clap::builder::BoolishValueParser::new(), hide_possible_values = true)]
    pub arrived: Option<bool>,
    /// Also take back promised units that are already sold or held, and record them as owed
    #[arg(long, requires = "promised")]
    pub accept_shortage: bool,
    /// The reason.
    #[command(flatten)]
    pub why: ReasonOption,
    /// The key of this change.
    #[command(flatten)]
    pub key: KeyOption,
}

/// Arguments of `ship`.
#[derive(Debug, Args)]
pub struct Ship {
    /// Id of the order, or the key under which it was sent
    #[arg(value_parser = key::parse)]
    pub order: String,
    /// An item, and how many units: 4x2, 4:2 or sku:TEXT x2. All that is left to ship if no item is given. A kit
    /// stands for its parts
    #[arg(value_name = "ITEM[xQUANTITY]", value_parser = returned_word)]
    pub lines: Vec<LineWord>,
    /// The location that ships the units. Units that are committed elsewhere are exchanged for free ones there
    #[arg(long, value_name = "CODE", value_parser = location_code)]
    pub location: Option<String>,
    /// Only units that are committed here, as for the packer of one location
    #[arg(long, value_name = "CODE", value_parser = location_code)]
    pub from: Option<String>,
    /// A tracking number or the like. It is kept for ever
    #[arg(long, value_name = "TEXT", value_parser = buyer_text)]
    pub reference: Option<String>,
    /// Only if this many units of the order have been shipped so far
    #[arg(long, value_name = "UNITS", value_parser = count())]
    pub if_shipped: Option<u64>,
    /// The key of this shipment.
    #[command(flatten)]
    pub key: KeyOption,
}

#[derive(Debug, Subcommand)]
pub enum ShipmentAction {
    /// List the shipments of an order, with those that were cancelled
    List {
        /// Id of the order, or the key under which it was sent
        #[arg(value_parser = key::parse)]
        order: String,
    },
    /// Add, correct or remove the reference of a shipment
    Change {
        #[command(flatten)]
        which: Correction,
        /// A tracking number or the like. '' removes the reference
        #[arg(long, value_name = "TEXT")]
        reference: String,
    },
    /// Cancel a shipment: its units are on the shelf, and left to ship again
    Cancel(Correction),
}

#[derive(Debug, Args)]
pub struct Correction {
    /// Id of the order, or the key under which it was sent
    #[arg(value_parser = key::parse)]
    pub order: String,
    /// Number of the shipment in the order
    pub shipment: u64,
    /// The reason.
    #[command(flatten)]
    pub why: ReasonOption,
    /// The key of this change.
    #[command(flatten)]
    pub key: KeyOption,
}

#[derive(Debug, Args)]
pub struct Reallocate {
    /// Id of the order, or the key under which it was sent
    #[arg(value_parser = key::parse)]
    pub order: String,
    /// An item, and how many units: 4x2, 4:2 or sku:TEXT x2. All that is left to ship elsewhere if no item is given
    #[arg(value_name = "ITEM[xQUANTITY]", value_parser = returned_word)]
    pub lines: Vec<LineWord>,
    /// The location that is to ship them. It must have as many free units
    #[arg(long, value_name = "CODE", value_parser = location_code)]
    pub to: String,
    /// Only units that are committed here
    #[arg(long, value_name = "CODE", value_parser = location_code)]
    pub from: Option<String>,
    /// The units that were committed until now are missing or damaged. Otherwise they can be sold again
    #[arg(long)]
    pub no_restock: bool,
    /// Where units are owed: yes if these were not found, no if they are damaged and leave the shelf
    #[arg(long, value_name = "yes|no", requires = "no_restock")]
    #[arg(value_parser = clap::builder::BoolishValueParser::new(), hide_possible_values = true)]
    pub missing: Option<bool>,
    /// The reason.
    #[command(flatten)]
    pub why: ReasonOption,
    /// The key of this change.
    #[command(flatten)]
    pub key: KeyOption,
}

/// Arguments of `transfer`.
#[derive(Debug, Args)]
pub struct Transfer {
    /// An item, and how many units: 4x2, 4:2 or sku:TEXT x2. One unit if only the item is given
    #[arg(required = true, value_name = "ITEM[xQUANTITY]", value_parser = returned_word)]
    pub lines: Vec<LineWord>,
    /// The location that has the units
    #[arg(long, value_name = "CODE", value_parser = location_code)]
    pub from: String,
    /// The location that receives the units
    #[arg(long, value_name = "CODE", value_parser = location_code)]
    pub to: String,
    /// The reason.
    #[command(flatten)]
    pub why: ReasonOption,
    /// The key of this transfer.
    #[command(flatten)]
    pub key: KeyOption,
}
