//! Keeps an API token away from the orders and holds of other tokens. An id follows from its key, and keys such as
//! receipt numbers are easy to guess or to use twice.

use std::io;

use catalog_model::{
    Buyer, OrderId,
    owners::{is_foreign, owner},
    v2::{Action, Cancellation, Command, HoldPurchase, NotOwner, Outcome, Refund, Return},
};

use crate::{
    context::Context,
    level::Feature,
    orders::supply::Supply,
    rows::{OrderExtras, OrderSource},
};

impl OrderExtras {
    /// The name of the token that owns the order.
    pub(crate) fn owner(&self) -> Option<&str> {
        let has_owner = !self.is_ahead && !matches!(self.source, OrderSource::Void | OrderSource::Channel);
        owner(self.by.as_deref()).filter(|_| has_owner)
    }
}

impl Context<'_> {
    /// The value of [`OrderExtras::is_ahead`] for an order that takes its units from `supply`.
    pub fn marks_ahead(&self, supply: Supply<'_>) -> bool {
        matches!(supply, Supply::Ahead) && self.has(Feature::Owners)
    }
}

/// Refuses a command that names another token's order or hold, unless its sender has the right `read`.
pub(crate) fn check_named(context: &Context<'_>, command: &Command) -> io::Result<Option<Outcome>> {
    let Some(id) = named_by(&command.action).filter(|_| command.lacks_read) else { return Ok(None) };
    Ok(is_of_another(context, id, command)?.then(|| Outcome::NotOwner(NotOwner::new())))
}

/// Refuses a command whose id is that of another token's order or hold. A token is refused even with the right `read`,
/// because it would take the replay for a sale of its own.
pub(crate) fn check_key(context: &Context<'_>, command: &Command) -> io::Result<Option<Outcome>> {
    let is_restricted = command.lacks_read || owner(command.by.as_deref()).is_some();
    if !is_restricted || !context.has(Feature::Owners) || !is_of_another(context, command.id, command)? {
        return Ok(None);
    }
    let mut refusal = NotOwner::new();
    refusal.has_key = true;
    Ok(Some(Outcome::NotOwner(refusal)))
}

/// Removes the customer and the note from the answer to a shipment, if its sender may not read the order.
pub(crate) fn hide_buyer(context: &Context<'_>, command: &Command, outcome: &mut Outcome) -> io::Result<()> {
    if let Outcome::Shipped(details) = outcome
        && command.lacks_read
        && is_of_another(context, details.order.id, command)?
    {
        details.buyer = Buyer::default();
    }
    Ok(())
}

/// The existing order or hold that a customer's action concerns.
fn named_by(action: &Action) -> Option<OrderId> {
    match action {
        Action::Hold(hold) => hold.replaces,
        Action::BuyHold { hold: id }
        | Action::BuyHoldWith(HoldPurchase { hold: id, .. })
        | Action::BuyHoldAhead(HoldPurchase { hold: id, .. })
        | Action::ExtendHold { hold: id, .. }
        | Action::ReleaseHold { hold: id }
        | Action::Return(Return { order: id, .. })
        | Action::Refund(Refund { order: id, .. })
        | Action::Cancel(Cancellation { order: id, .. }) => Some(*id),
        _ => None,
    }
}

/// Whether a token other than the sender of `command` owns the hold, the waiting-list entry or the order `id`.
fn is_of_another(context: &Context<'_>, id: OrderId, command: &Command) -> io::Result<bool> {
    let sender = command.by.as_deref();
    let of_hold = context.selling.holds.get(id).map(|hold| &hold.by);
    if let Some(by) = of_hold.or_else(|| Some(&context.selling.waiting.place(id)?.by)) {
        return Ok(is_foreign(owner(by.as_deref()), sender));
    }
    let Some(order) = context.order(id)? else { return Ok(false) };
    Ok(is_foreign(context.extras(&order)?.owner(), sender))
}
