//! The stock at any past time. `/v1/stock` takes only whole days, so these functions read a replica directly.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::SystemTime,
};

use catalog_model::{
    protocol::ReadAt,
    v2::{Data, PastStock, PastStockQuery, ReadScope},
};
use serde_json::Value;
use server_kit::security::transport::catalog_client;
use tokio::time::Instant;

use super::Shop;
use crate::{TIMEOUT, secure::operator};

/// The units on the shelf and the committed units, by item and location.
type Shelves = BTreeMap<(u64, String), [i64; 2]>;

/// How many times of a journal are compared with the store's report.
const SAMPLED_TIMES: usize = 12;

impl Shop<'_> {
    /// The shelves after all changes before `time_ms`. They must fit on one page.
    pub async fn past_stock(&self, time_ms: u64) -> PastStock {
        let layout = &self.cluster.cluster.layout;
        let catalog = catalog_client(layout, "test", &operator(layout));
        let scope = ReadScope::PastStock(PastStockQuery::new(time_ms, 0, 1000));
        let deadline = Instant::now() + TIMEOUT;
        loop {
            let read = catalog.read_v2(None, &scope, ReadAt::Linearizable, deadline).await;
            let Data::PastStock(page) = read.expect("a page").data else { panic!("no page of past stock") };
            if page.percent == 100 {
                assert_eq!(page.next, None);
                return *page;
            }
        }
    }

    /// The store works back from its present stock. This adds up the `journal` of a store that began at level 11, and
    /// compares the two at times throughout that journal.
    pub async fn assert_past_stock_follows(&self, journal: &[Value]) {
        let times = BTreeSet::from_iter(journal.iter().map(|entry| unix_ms(&entry["time"])));
        assert!(times.len() > 1, "the journal has no past: {journal:?}");
        for time_ms in times.iter().rev().step_by(times.len().div_ceil(SAMPLED_TIMES)) {
            let page = self.past_stock(*time_ms).await;
            let reported = page.shelves.iter().map(|shelf| {
                let units = [shelf.on_shelf, shelf.committed].map(u64::cast_signed);
                ((shelf.item_number, shelf.location.to_string()), units)
            });
            let earlier = journal.iter().filter(|entry| unix_ms(&entry["time"]) < *time_ms);
            assert_eq!(Shelves::from_iter(reported), sum_of_shelves(earlier), "at {time_ms}");
        }
    }
}

fn sum_of_shelves<'a>(entries: impl Iterator<Item = &'a Value>) -> Shelves {
    let list = |value: &'a Value| value.as_array().into_iter().flatten();
    let mut shelves = Shelves::new();
    for line in entries.flat_map(|entry| list(&entry["lines"])) {
        let item = line["item_number"].as_u64().expect("a number");
        for change in list(&line["shelves"]) {
            let location = change["location"].as_str().expect("a code").to_owned();
            let [on_shelf, committed] = shelves.entry((item, location)).or_default();
            *on_shelf += change["shelf_change"].as_i64().expect("a number");
            *committed += change["committed_change"].as_i64().expect("a number");
        }
    }
    shelves.retain(|_, units| *units != [0, 0]);
    shelves
}

/// Converts a time of a response.
pub fn unix_ms(time: &Value) -> u64 {
    let time = plain_text::utc::parse(time.as_str().expect("a time")).expect("RFC 3339");
    time.duration_since(SystemTime::UNIX_EPOCH).expect("after 1970").as_millis() as u64
}
