//! The first version of the types for commands, outcomes, items, orders and changes.
//!
//! These types are released and frozen: they gain no variant and no field. [`v2`](crate::v2) has the extensible types.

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
