//! A small shop's traffic at one front end. It records how long each request took to succeed, for `serves_during`.

use std::{
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering::Relaxed},
    },
    time::Duration,
};

use tokio::time::{Instant, sleep, sleep_until};
use uuid::Uuid;

use super::{
    RETRY_PAUSE,
    buyer::{Buyer, DESCRIBED_COST},
};
use crate::history::{History, Item, Operation, Visit};

const BETWEEN_ORDERS: Duration = Duration::from_secs(1);
/// After so many orders comes a write that does not fit into one packet.
const ORDERS_PER_LARGE_WRITE: u64 = 4;

pub(super) struct Visitor {
    pub buyer: Buyer,
    pub front: usize,
    pub item: Item,
    pub within: Duration,
    pub began: Instant,
    pub enough: Arc<AtomicBool>,
}

impl Visitor {
    pub async fn run(mut self) -> History {
        sleep(BETWEEN_ORDERS.mul_f64(self.front as f64 / 3.0)).await;
        let mut orders = self.front as u64;
        while !self.enough.load(Relaxed) {
            let next = Instant::now() + BETWEEN_ORDERS;
            self.write("an order", Operation::Order(vec![(self.item, 1)])).await;
            self.read("a read", false).await;
            self.read("a linearizable read", true).await;
            orders += 1;
            if orders.is_multiple_of(ORDERS_PER_LARGE_WRITE) {
                self.write("a large change", Operation::SetCost(self.item, DESCRIBED_COST + orders)).await;
            }
            sleep_until(next).await;
        }
        self.buyer.history
    }

    async fn write(&mut self, what: &'static str, operation: Operation) {
        let mut write = self.buyer.begin(Uuid::new_v4(), operation);
        while !self.buyer.send(&mut write).await && !self.enough.load(Relaxed) {
            sleep(RETRY_PAUSE).await;
        }
        self.record(what, write.start);
        self.buyer.history.writes.push(write);
    }

    async fn read(&mut self, what: &'static str, linearizable: bool) {
        let (start, before) = (self.began.elapsed(), self.buyer.history.reads.len());
        loop {
            self.buyer.look(self.item, linearizable).await;
            if self.buyer.history.reads.len() > before || self.enough.load(Relaxed) {
                return self.record(what, start);
            }
            sleep(RETRY_PAUSE).await;
        }
    }

    fn record(&mut self, what: &'static str, start: Duration) {
        let Self { front, within, began, .. } = *self;
        self.buyer.history.visits.push(Visit { what, front, start, took: began.elapsed() - start, within });
    }
}
