//! Imports products with long descriptions, in batches of the size that catalogctl would choose.

use import_plan::BatchSize;
use rand::distr::{Alphanumeric, SampleString};
use tokio::time::{Instant, sleep};
use uuid::Uuid;

use super::{
    RETRY_PAUSE,
    buyer::{Buyer, is_valid_refusal},
};
use crate::history::{History, ImportedBatch, Item};

pub const ROW_BYTES: usize = 4_000;
/// The most that a batch may have.
pub const MAX_ROWS: usize = 1_000;
/// Numbers count down from here, so that the store gives none of them to another client's new item.
const HIGHEST_ITEM: Item = 30_000;

/// Its items have no price, so they are not on sale.
#[derive(Debug)]
pub struct Importer {
    buyer: Buyer,
    items: usize,
    rows_made: usize,
}

impl Importer {
    /// After so many `items`, further rows replace the descriptions of the same ones.
    pub fn new(buyer: Buyer, items: usize) -> Self {
        Self { buyer, items, rows_made: 0 }
    }

    /// Imports `bytes`, unless it `must_stop` before.
    pub async fn paced(mut self, bytes: usize, must_stop: impl Fn() -> bool) -> History {
        let mut size = BatchSize::new();
        let all_rows = bytes / ROW_BYTES;
        while self.rows_made < all_rows && !must_stop() {
            let rows = (size.bytes() / ROW_BYTES).clamp(1, self.items).min(all_rows - self.rows_made);
            let request = self.request(rows);
            let began = Instant::now();
            while !self.send(&request, rows).await && !must_stop() {
                self.buyer.next_front();
                sleep(RETRY_PAUSE).await;
            }
            size.record(rows * ROW_BYTES, began.elapsed());
        }
        self.buyer.history
    }

    /// Sends all items in one batch, and does not retry.
    pub async fn at_once(mut self) -> History {
        let request = self.request(self.items);
        self.send(&request, self.items).await;
        self.buyer.history
    }

    fn request(&mut self, rows: usize) -> String {
        let row = |nth: usize| {
            let item = HIGHEST_ITEM - (nth % self.items) as Item;
            let start = format!(r#"{{"item_number":{item},"title":"Imported","attributes":{{"description":""#);
            let end = r#""}}"#;
            let text = Alphanumeric.sample_string(&mut rand::rng(), ROW_BYTES - start.len() - end.len());
            start + &text + end
        };
        let items = Vec::from_iter((self.rows_made..).take(rows).map(row)).join(",");
        self.rows_made += rows;
        let body = format!(r#"{{"existing":"update","items":[{items}]}}"#);
        format!(
            "POST /v1/items:batch HTTP/1.1\r\nhost: {}\r\nidempotency-key: {}\r\ncontent-type: application/json\r\ncontent-length: {}\r\n\r\n{body}",
            self.buyer.server(),
            Uuid::new_v4(),
            body.len()
        )
    }

    /// Returns whether the response is final.
    async fn send(&mut self, request: &str, rows: usize) -> bool {
        match self.buyer.exchange(request.as_bytes()).await {
            Ok(answer) if is_valid_refusal(&answer) => _ = self.buyer.count_refusal(&answer),
            Ok(answer) => {
                match answer.revision.filter(|_| answer.status == 200) {
                    Some(revision) => {
                        self.buyer.history.imports.push(ImportedBatch { revision, bytes: rows * ROW_BYTES })
                    }
                    None => self.buyer.record_unexpected(format!("an import was answered {answer}")),
                }
                return true;
            }
            Err(error) => self.buyer.unanswered(&error, format!("no answer to an import: {error}")),
        }
        false
    }
}
