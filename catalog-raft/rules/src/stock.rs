//! The only module that changes stock. A rule reports which units have moved, and this module updates the figures.
//!
//! An item has four accounts at each location:
//!
//! | account | units that |
//! |---|---|
//! | shelf | are physically there |
//! | promised | are expected to arrive |
//! | committed | are sold and not yet shipped |
//! | held | are reserved |
//!
//! With `net = shelf + promised − committed − held`, the free units are `max(net, 0)` and the owed ones `max(−net, 0)`.
//! The rows store free and owed units in place of the shelf, so that a sale changes a single number.
//!
//! # Exceptions
//!
//! - An untracked item's free units ignore holds, sales and returns, and it owes nothing: see [`untracked`].
//! - A withdrawn item has no free, owed or promised units, but keeps committed and held ones: see [`withdrawal`].
//! - A kit has no units of its own, and an item's `quantity` leaves out some locations: see [`quantities`].
//! - Without shipments nothing is committed, because units leave when they are sold.
//!
//! # Invariants
//!
//! - After each command, a location that owes units has no free units. So no new sale gets a unit that is owed.
//! - Only a channel order, a count, a cancelled promise or shipment, or the start of tracking can raise the owed
//!   units.
//! - Each change of owed or promised units is an entry in the journal.
//! - The stored figures, the movements and the journal of a command agree, or the replica halts: see [`books`].

mod accounts;
mod books;
mod debts;
mod figures;
mod holds;
mod loading;
mod movement;
mod permit;
mod present;
mod quantities;
mod shelf_set;
mod tracking;
mod unsettled;
mod untracked;
mod withdrawal;

pub use self::present::PresentShelves;
pub(crate) use self::{
    accounts::{Account, Cause, Movement},
    permit::Permit,
    shelf_set::Shelves,
    unsettled::Unsettled,
};
use crate::context::Context;

impl Context<'_> {
    /// Settles debts and losses and checks the books, after the stock movements of a command or of a log entry's
    /// background work.
    pub fn settle_stock(&mut self) {
        self.record_debts(None);
        self.write_off_losses();
        self.pay_owed();
        self.close_books();
    }
}
