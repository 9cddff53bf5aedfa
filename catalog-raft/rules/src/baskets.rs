//! The money of an order: how its amounts become rows at whole prices, and what returns and refunds are worth.
//!
//! # Invariants
//!
//! - The rows of a line add up to its total, and the lines to what the customer paid.
//! - The price of each unit follows from its line alone, so no later refund or edit of a kit changes it.
//! - Returns and refunds never exceed what was paid, and reach exactly that once all units are back.
//! - The sales of each item in an order net to an amount between 0 and the price of the units that the customer keeps.

pub(crate) mod account;
pub(crate) mod amounts;
pub(crate) mod discounts;
mod refund_shares;
pub(crate) mod rows;
pub(crate) mod selection;

use catalog_model::v2::{BasketFault, BasketRefusal, Outcome};

/// Builds a basket refusal for `fault`. `describe` fills in the refusal's details.
pub(crate) fn refusal(fault: BasketFault, describe: impl FnOnce(&mut BasketRefusal)) -> Outcome {
    let mut refusal = BasketRefusal::new(fault);
    describe(&mut refusal);
    Outcome::BasketRefused(Box::new(refusal))
}
