//! Counts holds or waiting-list entries by the API token that created them.

use std::{collections::BTreeMap, sync::Arc};

use catalog_model::OrderLine;

#[derive(Debug, Default)]
pub(crate) struct Tally(BTreeMap<Option<Arc<str>>, Counts>);

#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Counts {
    pub records: u64,
    pub units: u128,
}

impl Tally {
    pub fn add(&mut self, by: &Option<Arc<str>>, held: &[OrderLine]) {
        let counts = self.0.entry(by.clone()).or_default();
        counts.records += 1;
        counts.units += units_in(held);
    }

    pub fn subtract(&mut self, by: &Option<Arc<str>>, held: &[OrderLine]) {
        let counts = self.0.get_mut(by).expect("only what was added is subtracted");
        counts.records -= 1;
        counts.units -= units_in(held);
        if counts.records == 0 {
            self.0.remove(by);
        }
    }

    pub fn of(&self, by: &Option<Arc<str>>) -> Counts {
        self.0.get(by).copied().unwrap_or_default()
    }

    pub fn tokens(&self) -> impl Iterator<Item = &Option<Arc<str>>> {
        self.0.keys()
    }
}

fn units_in(lines: &[OrderLine]) -> u128 {
    lines.iter().map(|line| u128::from(line.quantity)).sum()
}
