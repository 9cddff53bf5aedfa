//! Nobody gets a unit while an earlier place waits. Apart from the draw, tickets follow the order of arrival.

use anyhow::ensure;

use super::Facts;

/// Counts the pairs of somebody who got units and somebody who waited meanwhile.
pub(super) fn check(facts: &Facts<'_>) -> anyhow::Result<usize> {
    let (places, mut count) = (&facts.sale.places, 0);
    for take in &facts.takes {
        for place in places.iter().filter(|place| place.waited_through(take.revision)) {
            let is_ahead = take.ticket.is_some_and(|ticket| place.ticket().is_none_or(|other| ticket < other));
            ensure!(is_ahead, "{take:?} overtook {} with ticket {:?}", place.id, place.ticket());
            count += 1;
        }
    }
    let Some(open) = facts.sale.lists.iter().find(|list| list.opened_at.is_some()) else { return Ok(count) };
    let arrivals = || places.iter().filter_map(|place| place.joined().zip(place.ticket()));
    for (joined, ticket) in arrivals().filter(|(joined, _)| *joined > open.revision) {
        for (earlier, other) in arrivals().filter(|(earlier, _)| *earlier < joined) {
            ensure!(other < ticket, "ticket {other} joined at revision {earlier}, before ticket {ticket} at {joined}");
        }
    }
    Ok(count)
}

#[cfg(test)]
mod tests {
    use super::super::testing::{accepts, held, order, rejects};

    #[test]
    fn rejects_a_later_place_that_is_served_first() {
        rejects("queue_order", |sale, _| sale.places[2].reads[1].1 = Some(held(45, 3)));
    }

    #[test]
    fn rejects_a_sale_past_the_list() {
        rejects("queue_order", |_, journal| journal.push(order(45, 9, 1)));
        rejects("queue_order", |sale, _| sale.places[0].lapsed = true);
    }

    #[test]
    fn rejects_a_latecomer_with_an_early_ticket() {
        rejects("queue_order", |sale, _| {
            sale.places[2].first.ticket = Some(0);
            sale.places[2].reads.clear();
        });
    }

    #[test]
    fn accepts_a_sale_in_the_entry_of_a_join() {
        accepts(|sale, journal| {
            sale.places.remove(1);
            journal.insert(1, order(30, 9, 1));
        });
    }
}
