//! Customers who hold units while they pay: they extend, buy, replace, release and forget their holds, return and
//! cancel orders, and cancel what they do not know the outcome of. Prices and stocks change meanwhile, and one item is
//! counted.

use std::{
    collections::BTreeMap,
    sync::{Arc, atomic::AtomicBool},
    time::Duration,
};

use rand::{SeedableRng, rngs::StdRng};
use tokio::{
    task::JoinHandle,
    time::{Instant, sleep},
};
use uuid::Uuid;

use super::{RETRY_PAUSE, buyer::Buyer};
use crate::{
    history::{History, Item},
    release::Mix,
};

mod customer;
mod request;
mod shopper;
mod stocktaker;

use customer::Customer;
use shopper::Shopper;

/// How much later than asked holds end, and how long after that they are all to be gone.
const ENDS_WITHIN: Duration = Duration::from_secs(7);

#[derive(Debug, Clone, Copy)]
pub struct Selling {
    /// Number of customers who hold.
    pub customers: u32,
    /// Holds a second, all together.
    pub rate: u32,
    /// How long a hold lasts, in seconds.
    pub seconds: u64,
    /// Number of clients that order by SKU, move SKUs and switch tracking, on items of their own.
    pub sku_clients: u32,
}

impl Selling {
    /// As many holds as a large sale has.
    pub const BUSY: Self = Self { customers: 200, rate: 2000, seconds: 10, sku_clients: 3 };
    /// Holds that end within a short run.
    pub const SHORT: Self = Self { customers: 12, rate: 300, seconds: 3, sku_clients: 3 };
    /// What a simulated client can do in little real time.
    pub const SIMULATED: Self = Self { customers: 3, rate: 40, seconds: 3, sku_clients: 0 };

    /// Starts the customers. `buyer` makes a connection to a front end.
    pub(super) fn start(
        self,
        seed: u64,
        mix: Mix,
        items: &[Item],
        began: Instant,
        enough: &Arc<AtomicBool>,
        buyer: impl Fn(usize) -> Buyer,
    ) -> Vec<JoinHandle<History>> {
        let limited = Arc::new(AtomicBool::new(false));
        let start = |at: u32| {
            let hands = [0, 1, 2].map(|more| Customer::new(buyer(at as usize + more), began));
            let rng = StdRng::seed_from_u64(seed.wrapping_mul(7_000_003).wrapping_add(at.into()));
            let (items, later) = (items.to_vec(), BTreeMap::new());
            let (limited, enough) = (limited.clone(), enough.clone());
            let shopper = Shopper { hands, rng, mix, items, seconds: self.seconds, later, limited, enough };
            let pause = Duration::from_secs(1) * self.customers / self.rate;
            tokio::spawn(shopper.work(pause, at == 0))
        };
        let stocktaker = items.last().map(|item| {
            let (client, rng) = (Customer::new(buyer(0), began), StdRng::seed_from_u64(!seed));
            tokio::spawn(stocktaker::run(client, rng, mix, *item, enough.clone()))
        });
        let sku_clients = (0..self.sku_clients).map(|at| {
            let rng = StdRng::seed_from_u64(seed.wrapping_mul(9_000_011).wrapping_add(u64::from(at + 1) << 40));
            tokio::spawn(super::skus::run(buyer(at as usize), rng, mix, enough.clone()))
        });
        (0..self.customers).map(start).chain(stocktaker).chain(sku_clients).collect()
    }

    /// Waits until all holds have ended, after the last request.
    pub(super) async fn all_ended(self, buyer: Buyer, began: Instant) -> History {
        let mut customer = Customer::new(buyer, began);
        let until = Instant::now() + Duration::from_secs(self.seconds) + ENDS_WITHIN;
        loop {
            match customer.look_at_holds(Uuid::nil()).await {
                Some(0) => break,
                left if Instant::now() > until => {
                    let what = format!("{left:?} holds have not ended {ENDS_WITHIN:?} after their time");
                    customer.history.selling.overdue.push(what);
                    break;
                }
                _ => sleep(10 * RETRY_PAUSE).await,
            }
        }
        customer.finish()
    }
}
