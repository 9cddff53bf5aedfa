//! Refunds: paying money back without taking goods back.

use catalog_model::v2::{EntryKind, MAX_LINE_ID, Outcome, Refund};

use super::lookup::{check_own, find};
use crate::{
    baskets::account::Account,
    context::{Context, Stop},
    level::Feature,
};

pub(crate) fn refund(context: &mut Context<'_>, refund: &Refund) -> Result<Outcome, Stop> {
    if refund.amount == 0 || refund.line.as_ref().is_some_and(|id| id.len() > MAX_LINE_ID) {
        return Err(Outcome::Invalid.into());
    }
    let (order, extras) = find(context, refund.order)?.ok_or(Outcome::NoSuchOrder)?;
    check_own(&extras)?;
    let mut account = Account::of(&order, &extras);
    if context.has(Feature::RefundShares) {
        account.follow_refund_shares();
    }
    let rows = account.book_refund(refund.amount, refund.line.as_ref())?;
    let corrections = account.move_refund_shares();
    let mut now = extras.clone();
    account.store(&mut now);
    rows.iter().for_each(|row| context.ensure_opening(row.item_number));
    context.journal(EntryKind::Refund, Some(order.id), rows);
    context.journal_corrections(order.id, corrections);
    context.put_extras(order.version, &extras, &now);
    Ok(Outcome::Refunded(now.into_details(order, &context.selling.shop)))
}
