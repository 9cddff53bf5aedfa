//! The units on a shelf belong to the oldest unshipped orders. Exactly the others wait, for exactly what they lack.

use anyhow::ensure;
use serde_json::json;

use crate::history::{
    channels::{Queue, Queued},
    reports::TRADED,
};

pub(super) fn check(queues: &[Queue]) -> anyhow::Result<usize> {
    for queue in queues {
        let mut left = queue.on_shelf;
        let mut expected = Vec::new();
        for &(id, units) in &queue.orders {
            let lacking = json!([{"item_number": TRADED, "quantity": units - left, "location": "main"}]);
            expected.push(Queued { id, waiting_for: (units > left).then_some(lacking) });
            left -= units.min(left);
        }
        ensure!(expected.contains(&queue.single), "the single order is none of {expected:?}: {queue:?}");
        let (ready, waiting): (Vec<_>, Vec<_>) = expected.into_iter().partition(|order| order.waiting_for.is_none());
        ensure!(queue.ready == ready && queue.waiting == waiting, "exactly {waiting:?} should wait: {queue:?}");
    }
    Ok(queues.len())
}

#[cfg(test)]
mod tests {
    use uuid::Uuid;

    use super::*;

    #[test]
    fn rejects_the_wrong_order_the_wrong_units_and_an_incomplete_list() {
        let lacking = json!([{"item_number": TRADED, "quantity": 1, "location": "main"}]);
        let older = Queued { id: Uuid::nil(), waiting_for: None };
        let newer = Queued { id: Uuid::max(), waiting_for: Some(lacking) };
        let orders = vec![(older.id, 2), (newer.id, 2)];
        let correct = Queue { on_shelf: 3, orders, single: newer.clone(), ready: vec![older], waiting: vec![newer] };
        assert!(check(std::slice::from_ref(&correct)).is_ok());
        let spoilings: [fn(&mut Queue); 5] = [
            |queue| queue.orders.reverse(),
            |queue| queue.on_shelf = 2,
            |queue| queue.single.waiting_for = None,
            |queue| queue.ready.clear(),
            |queue| queue.waiting.clear(),
        ];
        for spoil in spoilings {
            let mut queue = correct.clone();
            spoil(&mut queue);
            assert!(check(&[queue]).is_err());
        }
    }
}
