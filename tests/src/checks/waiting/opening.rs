//! A sale opens once, and not before its time unless the seller asks. Nothing is sold or drawn before that, and nothing
//! is drawn again.

use std::collections::HashMap;

use anyhow::ensure;

use super::Facts;

pub(super) fn check(facts: &Facts<'_>) -> anyhow::Result<usize> {
    let sale = facts.sale;
    for (before, after) in sale.lists.iter().zip(sale.lists.iter().skip(1)) {
        if before.opened_at.is_some() {
            ensure!(after.opened_at == before.opened_at && after.opens_at.is_none(), "{before:?} became {after:?}");
        } else if after.opened_at.is_some() && !after.open_requested {
            ensure!(after.opened_at >= before.opens_at, "it opened early: {before:?} became {after:?}");
        }
    }
    let closed = sale.lists.iter().rfind(|list| list.opens_at.is_some()).map_or(0, |list| list.revision);
    for take in &facts.takes {
        ensure!(
            take.revision > closed,
            "{} got units at revision {}, but it was closed until {closed}",
            take.id,
            take.revision
        );
    }
    let mut owners = HashMap::new();
    for place in &sale.places {
        let (id, Some(ticket)) = (place.id, place.ticket()) else { continue };
        ensure!(
            place.read_at(|view| view.ticket.is_some()).all(|read| read > closed),
            "{id} was drawn before the opening"
        );
        ensure!(place.views().filter_map(|view| view.ticket).all(|other| other == ticket), "two draws: {place:?}");
        ensure!(owners.insert(ticket, id).is_none(), "{id} shares ticket {ticket} with another place");
    }
    Ok(owners.len())
}

#[cfg(test)]
mod tests {
    use jiff::Timestamp;

    use super::super::testing::{accepts, held, order, rejects};

    #[test]
    fn rejects_an_early_sale_or_opening() {
        rejects("opening", |_, journal| journal.insert(1, order(5, 9, 1)));
        rejects("opening", |sale, _| sale.lists[0].opens_at = Some(Timestamp::MAX));
    }

    #[test]
    fn accepts_an_early_opening_by_hand() {
        accepts(|sale, _| (sale.lists[0].opens_at, sale.lists[1].open_requested) = (Some(Timestamp::MAX), true));
    }

    #[test]
    fn rejects_a_second_opening_or_draw() {
        rejects("opening", |sale, _| sale.lists[2].opened_at = Some(Timestamp::MAX));
        rejects("opening", |sale, _| sale.lists[2].opened_at = None);
        rejects("opening", |sale, _| sale.places[1].reads[1].1 = Some(held(60, 7)));
        rejects("opening", |sale, _| sale.places[0].reads[0].1 = Some(held(20, 2)));
    }
}
