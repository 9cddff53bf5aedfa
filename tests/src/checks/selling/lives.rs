//! What is known of each hold and order, put together from all that clients asked and saw.

use std::{
    collections::{BTreeMap, HashMap},
    time::Duration,
};

use uuid::Uuid;

use super::times::{SLACK, Times};
use crate::history::{
    Final, History, Item, Revision,
    selling::{Ask, Asked, Count, HoldPage, Reply, Sale, Shown},
};

/// The leader makes an entry once a second while there are holds.
const ENTRY_EVERY: Duration = Duration::from_secs(1);

/// A hold that a client was told of.
#[derive(Debug)]
pub(super) struct Life<'a> {
    /// The request that made it.
    pub hold: &'a Asked,
    pub shown: &'a Shown,
    /// What else was asked about it.
    pub about: &'a [&'a Asked],
    /// When the first replacement or stock count that may have ended it was sent.
    displaced_from: Duration,
}

/// Units that were taken back, at some revision from `first` to `last`.
#[derive(Debug)]
pub(super) struct Returned<'a> {
    pub sale: &'a Sale,
    pub item: Item,
    pub units: i64,
    /// Whether they can be sold again.
    pub restock: bool,
    pub first: Revision,
    pub last: Revision,
}

/// Everything that the checks judge.
#[derive(Debug)]
pub(super) struct Facts<'a> {
    pub history: &'a History,
    pub end: &'a Final,
    pub times: Times<'a>,
    /// All requests about a hold or an order.
    about: HashMap<Uuid, Vec<&'a Asked>>,
    /// The requests to replace each hold.
    replacements: HashMap<Uuid, Vec<&'a Asked>>,
    /// The stock counts of each item that did or may have taken effect, oldest first.
    pub counts: BTreeMap<Item, Vec<(Count, &'a Asked)>>,
    /// The orders in the ledger.
    pub sales: HashMap<Uuid, &'a Sale>,
}

impl<'a> Facts<'a> {
    pub fn of(history: &'a History, end: &'a Final) -> Self {
        let mut about: HashMap<_, Vec<_>> = HashMap::new();
        let mut replacements: HashMap<_, Vec<_>> = HashMap::new();
        let mut counts: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for asked in &history.selling.asked {
            about.entry(asked.id).or_default().push(asked);
            if let Some(old) = asked.replaces {
                replacements.entry(old).or_default().push(asked);
            }
            if let (Ask::Count(count), Reply::Done | Reply::Unknown) = (&asked.ask, &asked.reply) {
                counts.entry(count.item).or_default().push((*count, asked));
            }
        }
        counts.values_mut().for_each(|counts| counts.sort_by_key(|(_, asked)| asked.start));
        let sales = end.sales.iter().map(|sale| (sale.id, sale)).collect();
        Self { history, end, times: Times::of(history), about, replacements, counts, sales }
    }

    pub fn asked(&self) -> impl Iterator<Item = &'a Asked> {
        self.history.selling.asked.iter()
    }

    /// All requests about a hold or an order.
    pub fn about(&self, id: Uuid) -> &[&'a Asked] {
        self.about.get(&id).map_or(&[], Vec::as_slice)
    }

    /// All requests to replace a hold.
    pub fn replacements(&self, id: Uuid) -> &[&'a Asked] {
        self.replacements.get(&id).map_or(&[], Vec::as_slice)
    }

    fn displaced_from(&self, hold: &Asked, shown: &Shown) -> Duration {
        let replacements = self.replacements(hold.id).iter().filter(|new| new.may_have_held());
        let counts = shown.lines.iter().filter_map(|line| self.counts.get(&line.item)).flatten();
        let counts =
            counts.filter(|(count, asked)| count.end_holds && (asked.end >= hold.start || !asked.is_decided()));
        replacements.chain(counts.map(|(_, asked)| asked)).map(|asked| asked.start).min().unwrap_or(Duration::MAX)
    }

    /// The hold with this id.
    pub fn life(&self, id: Uuid) -> Option<Life<'_>> {
        let about = self.about(id);
        about.iter().find_map(|hold| match (&hold.ask, &hold.reply) {
            (Ask::Hold(..), Reply::Held(shown)) => {
                Some(Life { hold, shown, about, displaced_from: self.displaced_from(hold, shown) })
            }
            _ => None,
        })
    }

    /// All holds that a client was told of, sorted by id.
    pub fn lives(&self) -> Vec<Life<'_>> {
        let mut lives: Vec<_> = self.about.keys().filter_map(|id| self.life(*id)).collect();
        lives.sort_unstable_by_key(|life| life.hold.id);
        lives
    }

    /// The moment by which time alone has surely ended a hold.
    pub fn over_by(&self, life: &Life<'_>) -> Option<Duration> {
        let due = life.ends_by() + SLACK + ENTRY_EVERY;
        let mut over = due;
        for _ in 0..50 {
            let then = due + self.times.may_lack(life.hold.start, over);
            if then <= over {
                return Some(over);
            }
            over = then;
        }
        None
    }

    /// What was taken back of all orders. How much a cancellation took back follows from what the ledger has in the
    /// end.
    pub fn returned(&self) -> Vec<Returned<'_>> {
        let mut all = Vec::new();
        for sale in &self.end.sales {
            let mut rest: BTreeMap<Item, i64> =
                sale.returned.iter().map(|(item, units)| (*item, signed(*units))).collect();
            let about = self.about(sale.id);
            for asked in about {
                let (Ask::Return(lines, restock), Reply::Order(_)) = (&asked.ask, &asked.reply) else { continue };
                // A server may have repeated it, and the answer to a repetition has the revision of that one.
                let first = self.times.reached(asked.start).max(sale.revision);
                let last = asked.revision.unwrap_or_else(|| self.times.complete_from(asked.end));
                for (item, units) in lines {
                    let units = signed(*units);
                    *rest.entry(*item).or_default() -= units;
                    all.push(Returned { sale, item: *item, units, restock: *restock, first, last });
                }
            }
            let cancels = || about.iter().filter(|asked| asked.ask == Ask::Cancel);
            let first = cancels().map(|asked| self.times.reached(asked.start)).min().unwrap_or(sale.revision);
            let last = cancels().filter(|asked| asked.is_decided()).filter_map(|asked| asked.revision).min();
            for (item, units) in rest.into_iter().filter(|(_, units)| *units > 0) {
                let (first, last) = (first.max(sale.revision), last.unwrap_or(Revision::MAX));
                all.push(Returned { sale, item, units, restock: true, first, last });
            }
        }
        all
    }
}

impl Life<'_> {
    /// It lasts at least until then, as far as was known at `at`.
    pub fn lasts_until(&self, at: Duration) -> Duration {
        let extended = self.about.iter().filter(|asked| asked.end <= at && matches!(asked.reply, Reply::Held(_)));
        let ends = extended.filter_map(|asked| Some(asked.start + lasts(&asked.ask)?));
        ends.fold(self.hold.start + lasts(&self.hold.ask).unwrap_or_default(), Duration::max)
    }

    /// Its time is over by then, unless time itself stood still.
    pub fn ends_by(&self) -> Duration {
        let extended = self.about.iter().filter(|asked| !matches!(asked.reply, Reply::Refused(..) | Reply::Undone));
        extended.filter_map(|asked| Some(asked.end + lasts(&asked.ask)?)).max().unwrap_or_default()
    }

    /// When a client first asked for what ends a hold or makes an order of it.
    pub fn closed_from(&self) -> Duration {
        // If it was sent several times, the last one may be refused because the first has ended the hold.
        let is_refused = |asked: &Asked| matches!(asked.reply, Reply::Refused(..)) && asked.tries == 1;
        let closing = self
            .about
            .iter()
            .filter(|asked| matches!(asked.ask, Ask::BuyHold | Ask::Release | Ask::Cancel) && !is_refused(asked));
        closing.map(|asked| asked.start).fold(self.displaced_from, Duration::min)
    }

    /// Whether it was there when a part of the list was read that would have shown it.
    pub fn is_within(&self, page: &HoldPage) -> bool {
        (page.after < self.hold.id && self.hold.id <= page.upto) && self.shown.revision <= page.revision
    }
}

/// How long a request has a hold last.
fn lasts(ask: &Ask) -> Option<Duration> {
    match ask {
        Ask::Hold(_, seconds) | Ask::Extend(seconds) => Some(Duration::from_secs(*seconds)),
        _ => None,
    }
}

pub(super) fn signed(units: u64) -> i64 {
    i64::try_from(units).unwrap_or(i64::MAX)
}
