//! After a stock count, no more is sold than was counted or has arrived since, and the rest is available or held.

use std::ops::RangeInclusive;

use super::{
    super::{CheckResult, broken},
    Judged,
    conservation::{Movement, movements, stock_reads},
    lives::{Facts, signed},
};
use crate::history::{Revision, selling::StockRead};

/// The units on hand at one moment, which was at some revision from `first` to `last`.
#[derive(Debug, Clone, Copy)]
struct Baseline {
    on_hand: i64,
    first: Revision,
    last: Revision,
}

/// Checks this property. Returns the number of counts.
pub(super) fn check(facts: &Facts<'_>) -> Judged {
    let mut checked = 0;
    for (item, counts) in &facts.counts {
        let movements: Vec<_> = movements(facts).into_iter().filter(|movement| movement.item == *item).collect();
        let reads: Vec<_> = stock_reads(facts).into_iter().filter(|read| read.item == *item).collect();
        let mut baseline = Baseline { on_hand: facts.end.held.get(item).copied().unwrap_or(0), first: 0, last: 0 };
        for (count, asked) in counts {
            if count.if_on_hand.is_none() && !count.overwrite && asked.is_decided() {
                return broken("counts", format_args!("a count without a condition took effect: {asked:?}"));
            }
            let first = facts.times.reached(asked.start) + 1;
            let last = asked.revision.filter(|_| asked.is_decided()).unwrap_or(Revision::MAX);
            baseline.check_until(first, &movements, &reads)?;
            if let Some(expected) = count.if_on_hand.filter(|_| asked.is_decided()) {
                let possible = baseline.possible(&movements, first - 1, last);
                if !possible.contains(&signed(expected)) {
                    return broken("counts", format_args!("{possible:?} units were on hand before {asked:?}"));
                }
            }
            baseline = Baseline { on_hand: signed(count.on_hand), first, last };
            checked += u64::from(asked.is_decided());
        }
        baseline.check_until(Revision::MAX, &movements, &reads)?;
    }
    Ok(checked)
}

impl Baseline {
    /// Checks the sales and reads before revision `next`, the earliest at which the next count can have taken effect.
    fn check_until(self, next: Revision, movements: &[Movement], reads: &[StockRead]) -> CheckResult {
        let period = self.last..next;
        for Movement { item, last, .. } in movements.iter().filter(|movement| period.contains(&movement.last)) {
            let excess = -self.possible(movements, *last, *last).end();
            if excess > 0 {
                let what = format!("item {item} was oversold by {excess} at revision {last}, after {self:?}");
                return broken("no_oversell", what);
            }
        }
        for read in reads.iter().filter(|read| period.contains(&read.revision)) {
            let possible = self.possible(movements, read.revision, read.revision);
            if !possible.contains(&signed(read.available + read.held)) {
                return broken("counts", format_args!("{possible:?} units were on hand after {self:?}: {read:?}"));
            }
        }
        Ok(())
    }

    /// The units that can be on hand at a moment between the ends of the revisions `from` and `to`.
    fn possible(self, movements: &[Movement], from: Revision, to: Revision) -> RangeInclusive<i64> {
        let (mut least, mut most) = (self.on_hand, self.on_hand);
        for movement in movements.iter().filter(|movement| movement.last >= self.first && movement.first <= to) {
            let is_certain = movement.first > self.last && movement.last <= from;
            least += if is_certain { movement.units } else { movement.units.min(0) };
            most += if is_certain { movement.units } else { movement.units.max(0) };
        }
        least..=most
    }
}

#[cfg(test)]
mod tests {
    use super::super::testing::{accepts, key, rejects, request, sale_of};
    use crate::history::{
        History,
        selling::{Ask, Count, Reply},
    };

    fn count(history: &mut History, n: u128) -> &mut Count {
        let Ask::Count(count) = &mut request(history, n).ask else { panic!("it is a count") };
        count
    }

    #[test]
    fn rejects_more_sales_than_were_counted() {
        rejects("no_oversell", |_, end| sale_of(end, key(40)).lines[0].units = 6);
        accepts("no_oversell", |_, end| sale_of(end, key(40)).lines[0].units = 5);
    }

    #[test]
    fn rejects_a_count_that_ignores_held_units() {
        rejects("counts", |history, _| history.selling.stocks[2].available = 5);
    }

    #[test]
    fn rejects_a_count_that_is_lost_repeated_or_applied_though_refused() {
        rejects("counts", |_, end| _ = end.replicas[1].sold.stock.insert(106, (2, 0)));
        rejects("counts", |_, end| _ = end.replicas[1].sold.stock.insert(106, (5, 0)));
        rejects("counts", |history, _| request(history, 43).reply = Reply::Refused("below-held".to_owned(), None));
    }

    #[test]
    fn rejects_a_count_whose_condition_was_false() {
        rejects("counts", |history, _| count(history, 43).if_on_hand = Some(5));
    }

    #[test]
    fn rejects_a_count_that_has_no_condition_and_does_not_say_so() {
        rejects("counts", |history, _| count(history, 41).overwrite = false);
    }

    #[test]
    fn a_sale_in_the_same_entry_may_come_before_or_after_the_count() {
        for (before, left) in [(2, 7), (5, 4)] {
            accepts("counts", |history, end| {
                count(history, 43).if_on_hand = Some(before);
                sale_of(end, key(40)).revision = request(history, 43).revision.unwrap();
                end.replicas.iter_mut().for_each(|replica| _ = replica.sold.stock.insert(106, (left, 0)));
            });
        }
    }

    #[test]
    fn a_count_ends_holds_only_if_asked_to() {
        rejects("holds_last", |history, _| history.selling.pages[0].ids.retain(|id| *id != key(40)));
        accepts("holds_last", |history, _| {
            history.selling.pages[0].ids.retain(|id| *id != key(40));
            *count(history, 41) = Count { item: 106, on_hand: 2, if_on_hand: None, overwrite: true, end_holds: true };
        });
    }
}
