//! What customers did who hold, return and cancel, and what the store had of it in the end.
//!
//! They have items of their own, from [`FIRST_HELD`] on. The end of a hold changes a stock at a revision that no client
//! is told, so these items are judged by bounds, and all others exactly.

use std::{collections::BTreeMap, time::Duration};

use uuid::Uuid;

use super::{Item, Revision};

/// The first item that is held, returned and limited.
pub const FIRST_HELD: Item = 101;

/// Whether an item is for customers who hold.
pub fn is_held(item: Item) -> bool {
    item >= FIRST_HELD
}

/// Units that a customer wants.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Wanted {
    pub item: Item,
    pub units: u64,
    /// The most that one may cost.
    pub max_cost: Option<u64>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Priced {
    pub item: Item,
    pub units: u64,
    pub cost: u64,
}

/// A stock count: sets the units on hand, which include the held ones but not the sold ones.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Count {
    pub item: Item,
    /// The units that were counted.
    pub on_hand: u64,
    /// The count is refused unless the store has this many on hand.
    pub if_on_hand: Option<u64>,
    /// Whether it says that it needs no condition. A count with neither is refused.
    pub overwrite: bool,
    /// Whether holds end if more is held than was counted.
    pub end_holds: bool,
}

/// What a request asks for. All but the last four are about the order or hold [`Asked::id`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Ask {
    /// Keeps units for so many seconds.
    Hold(Vec<Wanted>, u64),
    Order(Vec<Wanted>),
    /// Has a hold end so many seconds from now.
    Extend(u64),
    /// Makes an order of a hold.
    BuyHold,
    Release,
    /// Takes back units, and whether they can be sold again.
    Return(Vec<(Item, u64)>, bool),
    /// Takes back all of an order, or keeps it from ever being placed.
    Cancel,
    SetCost(Item, u64),
    AddStock(Item, i64),
    /// How many units one customer can have.
    SetLimit(Item, u64),
    /// A stock count. Counts of one item are sent one after the other.
    Count(Count),
}

/// A hold or an order, as an answer shows it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Shown {
    /// The revision at which it was made.
    pub revision: Revision,
    pub lines: Vec<Priced>,
}

/// What became of a request, as far as its client knows.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Reply {
    Held(Shown),
    /// The order: bought, or with what was taken back.
    Order(Shown),
    Done,
    /// The store has decided against it: the code of the problem, and the item that it names.
    Refused(String, Option<Item>),
    /// 429 or 503: it did nothing and never will.
    Undone,
    /// It may have taken effect.
    Unknown,
}

/// A request, however often it was sent.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Asked {
    pub key: Uuid,
    /// The hold or order that it is about. A new one has the key as its id.
    pub id: Uuid,
    /// Who asks, if anybody is named.
    pub customer: Option<String>,
    pub ask: Ask,
    /// The hold that a new hold replaces.
    pub replaces: Option<Uuid>,
    /// When it was first sent.
    pub start: Duration,
    /// When `reply` came.
    pub end: Duration,
    /// How often it was sent.
    pub tries: u32,
    /// The revision of the answer.
    pub revision: Option<Revision>,
    pub reply: Reply,
}

/// A part of the list of holds.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct HoldPage {
    /// When it was asked for.
    pub start: Duration,
    pub end: Duration,
    pub revision: Revision,
    /// It has the holds with ids above this one,
    pub after: Uuid,
    /// up to this one.
    pub upto: Uuid,
    pub ids: Vec<Uuid>,
}

/// The stock of an item at one revision.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StockRead {
    pub server: String,
    pub item: Item,
    pub revision: Revision,
    /// Units that could be bought.
    pub available: u64,
    pub held: u64,
}

/// A time at which a wall clock was set, and whether one was wrong afterwards.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ClockStep {
    /// Before it was set.
    pub start: Duration,
    /// After that.
    pub end: Duration,
    /// Whether the clock of any replica differs from now on.
    pub differs: bool,
}

/// What customers did who hold, return and cancel.
#[derive(Debug, Clone, Default)]
pub struct Selling {
    pub asked: Vec<Asked>,
    /// Requests that were sent again after they had been decided: the key, and the answer.
    pub repeats: Vec<(Uuid, Reply)>,
    /// Parts of the list of holds.
    pub pages: Vec<HoldPage>,
    /// Stocks, from front ends and from each replica.
    pub stocks: Vec<StockRead>,
    pub clocks: Vec<ClockStep>,
    /// The greatest term of a replica, and when it said so.
    pub terms: Vec<(Duration, u64)>,
    /// Holds that did not end in time after the last request, each as a sentence.
    pub overdue: Vec<String>,
}

impl Selling {
    pub fn merge(&mut self, more: Self) {
        self.asked.extend(more.asked);
        self.repeats.extend(more.repeats);
        self.pages.extend(more.pages);
        self.stocks.extend(more.stocks);
        self.clocks.extend(more.clocks);
        self.terms.extend(more.terms);
        self.overdue.extend(more.overdue);
    }
}

/// An order in the ledger.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Sale {
    pub id: Uuid,
    /// The revision at which it was placed.
    pub revision: Revision,
    pub customer: Option<String>,
    pub lines: Vec<Priced>,
    pub returned: BTreeMap<Item, u64>,
}

/// What a replica had in the end of the items that are held.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Sold {
    /// Their orders, oldest first.
    pub sales: Vec<Sale>,
    /// Holds that had not ended.
    pub holds: Vec<Uuid>,
    /// Units that could be bought, and units in holds.
    pub stock: BTreeMap<Item, (u64, u64)>,
}

impl Asked {
    /// Whether the store has decided it.
    pub fn is_decided(&self) -> bool {
        !matches!(self.reply, Reply::Undone | Reply::Unknown)
    }

    /// The hold or order that it made or changed.
    pub fn shown(&self) -> Option<&Shown> {
        match &self.reply {
            Reply::Held(shown) | Reply::Order(shown) => Some(shown),
            _ => None,
        }
    }

    /// Whether it made a hold.
    pub fn made_hold(&self) -> bool {
        matches!((&self.ask, &self.reply), (Ask::Hold(..), Reply::Held(_)))
    }

    /// Whether it asked for a hold that may have existed. The retry of a hold that has ended since is refused.
    pub fn may_have_held(&self) -> bool {
        let has_ended = self.was_refused("no-such-hold") || self.was_refused("cancelled");
        matches!(self.ask, Ask::Hold(..)) && (has_ended || matches!(self.reply, Reply::Held(_) | Reply::Unknown))
    }

    /// Whether it was refused with this code.
    pub fn was_refused(&self, why: &str) -> bool {
        matches!(&self.reply, Reply::Refused(code, _) if code == why)
    }
}
