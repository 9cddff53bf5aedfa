//! The promises to other systems: webhooks deliver every entry in order, and copies of the items equal the store.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Context, bail};
use catalog_model::v2::JournalEntry;
use serde_json::Value;

use super::{Findings, finding, reports::same};
use crate::history::{
    Item,
    reports::{Consumed, Integration},
};

pub fn judge(seen: &Integration, journal: &[JournalEntry]) -> Findings {
    vec![
        finding("webhooks", first_deliveries(&seen.delivered, journal)),
        finding("mirror", equal(&seen.pulled_items, &seen.items)),
        finding("pushed_mirror", equal(&seen.pushed_items, &seen.items)),
        finding("told_is_known", told_is_known(seen)),
    ]
}

fn told_is_known(seen: &Integration) -> anyhow::Result<usize> {
    for read in &seen.follow_ups {
        let item = read.path.strip_prefix("/v1/items/").and_then(|number| number.parse().ok());
        let is_withdrawn = item.is_some_and(|item| !seen.items.contains_key(&item));
        if !read.found.map_or(is_withdrawn, |found| found >= read.told) {
            let requests = Vec::from_iter(seen.requests.iter().filter(|request| request.contains(&read.source)));
            bail!("a read is behind what the store had told: {read:?}; deliveries: {requests:?}");
        }
    }
    Ok(seen.follow_ups.len())
}

fn first_deliveries(delivered: &[Consumed], journal: &[JournalEntry]) -> anyhow::Result<usize> {
    let mut cursors = BTreeSet::new();
    let first: Vec<_> = delivered.iter().filter(|entry| cursors.insert(&entry.cursor)).cloned().collect();
    same(&first, &journal.iter().map(Consumed::from).collect::<Vec<_>>()).context("the receiver has other entries")
}

fn equal(copy: &BTreeMap<Item, Value>, items: &BTreeMap<Item, Value>) -> anyhow::Result<usize> {
    if let Some(item) = copy.keys().chain(items.keys()).find(|item| copy.get(item) != items.get(item)) {
        bail!("the copy has {:?} in place of {:?}", copy.get(item), items.get(item));
    }
    Ok(items.len())
}

#[cfg(test)]
mod tests {
    use catalog_model::{
        Version,
        v2::{Cursor, EntryKind},
    };

    use super::*;
    use crate::history::reports::FollowUp;

    #[test]
    fn only_a_withdrawal_excuses_a_read_that_finds_less() {
        let passes = |path: &str, found| {
            let follow_ups = vec![FollowUp { path: path.into(), told: 5, found, ..FollowUp::default() }];
            told_is_known(&Integration { follow_ups, items: [(1, Value::Null)].into(), ..Integration::default() })
                .is_ok()
        };
        assert!(passes("/v1/items/1", Some(5)) && passes("/v1/items/2", None));
        assert!(!passes("/v1/items/1", Some(4)) && !passes("/v1/items/1", None) && !passes("/v1/orders/2", None));
    }

    #[test]
    fn repeats_pass_but_gaps_disorder_and_stale_copies_do_not() {
        let entry = |revision| {
            JournalEntry::new(Cursor { version: Version { revision, n: 0 }, step: 0 }, 0, EntryKind::Order, Vec::new())
        };
        let broken = |revisions: &[u64], pulled: u64, pushed: &[Item]| {
            let seen = Integration {
                delivered: revisions.iter().map(|revision| Consumed::from(&entry(*revision))).collect(),
                pulled_items: [(1, pulled.into())].into(),
                pushed_items: pushed.iter().map(|item| (*item, 5.into())).collect(),
                items: [(1, 5.into())].into(),
                ..Integration::default()
            };
            let findings = judge(&seen, &[1, 2, 3].map(entry)).into_iter();
            findings.filter(|(_, result)| result.is_err()).map(|(name, _)| name).collect::<Vec<_>>()
        };
        assert_eq!(broken(&[1, 2, 1, 2, 3, 3], 5, &[1]), [""; 0]);
        assert_eq!(broken(&[1, 3], 6, &[1]), ["webhooks", "mirror"]);
        assert_eq!(broken(&[1, 3, 2, 3], 5, &[1, 2]), ["webhooks", "pushed_mirror"]);
    }
}
