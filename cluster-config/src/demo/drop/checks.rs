//! Checks the limited-sale demo against the responses that its customers received. Events are ordered by the revisions
//! in those responses, never by a clock.

use std::collections::BTreeSet;

use anyhow::{bail, ensure};

use crate::demo::REPORT_BUG;

/// A customer's waiting-list entry after the draw that assigns the tickets.
#[derive(Debug, Clone, Copy)]
pub(super) struct Place {
    pub customer: u64,
    pub is_early: bool,
    pub ticket: u64,
}

/// The results that one customer received during the sale.
#[derive(Debug, Clone, Copy)]
pub(super) struct Visit {
    /// The customer's waiting-list entry, as read before the leader was killed.
    pub place: Place,
    /// The ticket in the response that reported the customer's final result.
    pub last_ticket: u64,
    pub fate: Fate,
}

/// A customer's final result, with the revisions of its events. `served` is when the waiting-list entry became a hold.
#[derive(Debug, Clone, Copy)]
pub(super) enum Fate {
    Bought { served: u64, paid: u64 },
    NotPaid { served: u64 },
    SoldOut { told: u64 },
}

impl Visit {
    fn served(&self) -> Option<u64> {
        match self.fate {
            Fate::Bought { served, .. } | Fate::NotPaid { served } => Some(served),
            Fate::SoldOut { .. } => None,
        }
    }

    fn paid(&self) -> Option<u64> {
        if let Fate::Bought { paid, .. } = self.fate { Some(paid) } else { None }
    }
}

pub(super) fn all_sold(visits: &[Visit], units: u64) -> anyhow::Result<()> {
    let sold = visits.iter().filter_map(Visit::paid).count() as u64;
    ensure!(sold == units, "{sold} units were sold, not {units}: {REPORT_BUG}");
    Ok(())
}

/// Checks that tickets are stable and unique, that customers from the draw precede latecomers, and that holds were
/// granted in ticket order without skipping anyone.
pub(super) fn nobody_overtaken(visits: &[Visit]) -> anyhow::Result<()> {
    for Visit { place: Place { customer, ticket, .. }, last_ticket, .. } in visits {
        ensure!(ticket == last_ticket, "customer {customer} had ticket {ticket}, and then {last_ticket}: {REPORT_BUG}");
    }
    let mut by_ticket: Vec<&Visit> = visits.iter().collect();
    by_ticket.sort_by_key(|visit| visit.place.ticket);
    for (ahead, behind) in by_ticket.iter().zip(by_ticket.iter().skip(1)) {
        let first = ahead.place.customer;
        let second = behind.place.customer;
        let tickets_differ = ahead.place.ticket != behind.place.ticket;
        ensure!(tickets_differ, "customers {first} and {second} have the same ticket: {REPORT_BUG}");
        ensure!(
            ahead.place.is_early || !behind.place.is_early,
            "customer {first} joined after the opening, and is ahead of customer {second} from the draw: {REPORT_BUG}"
        );
        ensure!(
            ahead.served().unwrap_or(u64::MAX) <= behind.served().unwrap_or(u64::MAX),
            "customer {second} overtook customer {first}: {behind:?}, {ahead:?}; {REPORT_BUG}"
        );
    }
    Ok(())
}

/// Checks that nobody was reported as sold out before the last payment, until which a unit was still available or held.
/// `listed` is the revision at which the waiting list first counted anyone as sold out, possibly long before that
/// customer saw it.
pub(super) fn sold_out_was_true(visits: &[Visit], listed: Option<u64>) -> anyhow::Result<()> {
    let last = visits.iter().filter_map(Visit::paid).max().unwrap_or(0);
    for Visit { place: Place { customer, .. }, fate, .. } in visits {
        if let Fate::SoldOut { told } = *fate {
            ensure!(
                told >= last,
                "customer {customer} heard \"sold out\" at revision {told}, before a sale at {last}: {REPORT_BUG}"
            );
        }
    }
    if let Some(told) = listed {
        ensure!(told >= last, "the list said \"sold out\" at revision {told}, before a sale at {last}: {REPORT_BUG}");
    }
    Ok(())
}

/// Checks that each paying customer has exactly one order of one unit, and nobody else has any. `orders` lists each
/// order's customer and units.
pub(super) fn ledger_agrees(visits: &[Visit], orders: &[(String, u64)]) -> anyhow::Result<()> {
    let buyers = visits.iter().filter(|visit| visit.paid().is_some());
    let mut buyers: BTreeSet<String> = buyers.map(|visit| name(visit.place.customer)).collect();
    for (customer, units) in orders {
        let is_paid = *units == 1 && buyers.remove(customer);
        ensure!(is_paid, "the ledger has more for {customer} than they paid for: {REPORT_BUG}");
    }
    buyers.first().map_or(Ok(()), |customer| bail!("{customer} paid, and is not in the ledger: {REPORT_BUG}"))
}

/// A customer's name. It is also the idempotency key that identifies the customer's waiting-list entry, hold and order.
pub(super) fn name(customer: u64) -> String {
    format!("customer-{customer}")
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Two units. The customer at each index has that number, and the draw has reversed the first four.
    fn fair() -> Vec<Visit> {
        let fates = [
            (4, Fate::SoldOut { told: 30 }),
            (3, Fate::Bought { served: 20, paid: 25 }),
            (2, Fate::NotPaid { served: 10 }),
            (1, Fate::Bought { served: 10, paid: 30 }),
            (5, Fate::SoldOut { told: 31 }),
        ];
        let visit = |(customer, (ticket, fate))| Visit {
            place: Place { customer, is_early: customer < 4, ticket },
            last_ticket: ticket,
            fate,
        };
        (0..).zip(fates).map(visit).collect()
    }

    fn judge(visits: &[Visit]) -> anyhow::Result<()> {
        all_sold(visits, 2)?;
        nobody_overtaken(visits)?;
        sold_out_was_true(visits, Some(30))
    }

    #[track_caller]
    fn assert_rejected(reason: &str, spoil: impl FnOnce(&mut [Visit])) {
        let mut visits = fair();
        spoil(&mut visits);
        let error = judge(&visits).unwrap_err().to_string();
        assert!(error.contains(reason), "{error}");
    }

    #[test]
    fn a_fair_sale_passes() {
        judge(&fair()).unwrap();
    }

    #[test]
    fn underselling_and_overselling_are_rejected() {
        assert_rejected("1 units were sold", |all| all[1].fate = Fate::NotPaid { served: 20 });
        assert_rejected("3 units were sold", |all| all[2].fate = Fate::Bought { served: 10, paid: 11 });
    }

    #[test]
    fn being_served_late_or_skipped_is_rejected() {
        assert_rejected("1 overtook customer 2", |all| all[2].fate = Fate::NotPaid { served: 21 });
        assert_rejected("4 overtook customer 0", |all| all[4].fate = Fate::NotPaid { served: 22 });
    }

    #[test]
    fn wrong_tickets_are_rejected() {
        assert_rejected("had ticket 4, and then 6", |all| all[0].last_ticket = 6);
        assert_rejected("the same ticket", |all| (all[4].place.ticket, all[4].last_ticket) = (4, 4));
        assert_rejected("2 joined after the opening", |all| all[2].place.is_early = false);
    }

    #[test]
    fn sold_out_while_a_unit_is_held_is_rejected() {
        assert_rejected("customer 4 heard", |all| all[4].fate = Fate::SoldOut { told: 29 });
        assert!(sold_out_was_true(&fair(), Some(29)).is_err());
    }

    #[test]
    fn the_ledger_must_have_one_unit_for_each_buyer_and_no_more() {
        let agrees = |orders: &[(u64, u64)]| {
            let orders: Vec<_> = orders.iter().map(|&(customer, units)| (name(customer), units)).collect();
            ledger_agrees(&fair(), &orders).is_ok()
        };
        assert!(agrees(&[(3, 1), (1, 1)]));
        for wrong in [&[(1, 1)][..], &[(1, 1), (2, 1)], &[(1, 1), (3, 2)], &[(1, 1), (3, 1), (3, 1)]] {
            assert!(!agrees(wrong), "{wrong:?}");
        }
    }
}
