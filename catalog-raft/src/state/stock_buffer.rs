//! A bounded buffer of stock events for watchers. A watcher that falls behind the buffer must drop its cached stock,
//! but keeps its stream.

use std::{
    collections::VecDeque,
    sync::{Mutex, MutexGuard},
};

use catalog_model::{Revision, stock_events::StockEvent};

/// The maximum total number of items in the buffered stock events.
const MAX_ITEMS: usize = 20_000;

#[derive(Debug, Default)]
pub struct StockBuffer(Mutex<Kept>);

#[derive(Debug, Default)]
struct Kept {
    /// The buffered events, in ascending order of revision.
    events: VecDeque<StockEvent>,
    items: usize,
    /// The revision of the last event that was dropped.
    floor: Revision,
}

impl StockBuffer {
    /// Adds an event, and evicts old events if necessary. Must be called before watchers can see the event's revision.
    pub fn push(&self, event: StockEvent) {
        let mut kept = self.lock();
        kept.items += weight(&event);
        kept.events.push_back(event);
        while kept.items > MAX_ITEMS {
            let Some(oldest) = kept.events.pop_front() else { break };
            kept.items -= weight(&oldest);
            kept.floor = oldest.revision;
        }
    }

    /// The events for the revisions `(after, upto]`, or a single event that covers all items if some were already
    /// evicted.
    pub fn between(&self, after: Revision, upto: Revision) -> Vec<StockEvent> {
        let kept = self.lock();
        if after < kept.floor {
            return vec![StockEvent::of_all(upto)];
        }
        let from = kept.events.partition_point(|event| event.revision <= after);
        kept.events.range(from..).take_while(|event| event.revision <= upto).cloned().collect()
    }

    fn lock(&self) -> MutexGuard<'_, Kept> {
        self.0.lock().expect("no holder of this lock can panic")
    }
}

fn weight(event: &StockEvent) -> usize {
    event.items.as_ref().map_or(1, Vec::len)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn dropped_events_become_one_for_all_items() {
        let event = |revision| StockEvent { revision, items: Some(vec![revision]) };
        let buffer = StockBuffer::default();
        (1..=MAX_ITEMS as u64 + 5).for_each(|revision| buffer.push(event(revision)));
        assert_eq!(buffer.between(5, 7), [event(6), event(7)]);
        assert_eq!(buffer.between(4, 7), [StockEvent::of_all(7)]);
    }
}
