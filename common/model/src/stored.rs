//! Stored encodings: the commands, outcomes, items, orders and changes whose bytes are in logs, rows, fingerprints and
//! state hashes. Every store contains them, whatever its feature level.
//!
//! These types gain no variant and no field. [`v2`](crate::v2) has the extensible commands and outcomes.

mod command;
mod command_id;
mod item;
mod order;
mod outcome;
mod scalars;
mod text;

pub use self::{
    command::{Action, Buyer, Command, Existing, GuardedLine, Line, NewItem, Purchase},
    command_id::{CommandId, InvalidKey, KeyOrigin},
    item::{Change, Event, Item, Order, OrderLine},
    order::{FullOrder, Hold, Stock},
    outcome::{Answer, Outcome, TakenRow},
    scalars::{
        ItemNumber, MAX_BUYER_TEXT, MAX_HOLD_SECONDS, MAX_HOLDS, MAX_IMPORT, MAX_LINES, MAX_NAMED_ROWS, MAX_NUMBER,
        MAX_TITLE, MAX_TOPIC, NodeId, OrderId, Revision, Version,
    },
};
