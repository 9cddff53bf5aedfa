//! What a closed store refuses. A restore has lost the latest sales, so their units would be sold a second time, and
//! their parcels sent again, before the operator has entered them.

use std::io;

use catalog_model::v2::{Action, Command, HoldPurchase};

use crate::context::Context;

/// Whether the store is closed to `command`, which is not a retry.
pub(crate) fn refuses(context: &Context<'_>, command: &Command) -> io::Result<bool> {
    if !context.selling.is_closed || command.lost {
        return Ok(false);
    }
    Ok(match &command.action {
        Action::Buy(_) | Action::Hold(_) | Action::Ship(_) => true,
        // The purchase of a hold has no key, so its retry is recognised by the order. An unknown hold may have been
        // lost, and a checkout that heard "no such hold" would refund its customer.
        Action::BuyHold { hold }
        | Action::BuyHoldWith(HoldPurchase { hold, .. })
        | Action::BuyHoldAhead(HoldPurchase { hold, .. }) => context.order_of_hold(*hold)?.is_none(),
        _ => false,
    })
}
