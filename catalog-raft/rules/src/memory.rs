//! A store without Raft or a disk, so that the tests of other servers and tools run against the real rules.

use std::{collections::BTreeMap, io, sync::Arc};

use catalog_model::{
    CommandId, KeyOrigin, Order, OrderId, Revision,
    v2::{Action, Command, Data, Downgrade, PastStockQuery, ReadScope},
};

use crate::{
    catalogue::{Applied, Catalogue},
    ledger::{IdempotencyKeyRow, Ledger},
    level::Level,
    reports::{IndexBatch, LaterChanges, Reports, Rows, Tables, WaitingQueues, erased_rows},
    rows::{self, Meta, RowWrite, Table},
};

const INTACT: &str = "rows in memory are as they were written";

/// A [`Catalogue`] with its rows in memory.
#[derive(Debug)]
pub struct MemoryStore {
    catalogue: Catalogue,
    ledger: MemoryLedger,
    queues: WaitingQueues,
    pub(crate) level: Level,
}

#[derive(Debug, Default)]
struct MemoryLedger {
    rows: BTreeMap<(Table, Vec<u8>), Vec<u8>>,
    orders: BTreeMap<OrderId, Arc<Order>>,
}

impl Default for MemoryStore {
    fn default() -> Self {
        Self::new()
    }
}

impl MemoryStore {
    /// An empty store at the newest level.
    pub fn new() -> Self {
        Self::at_level(Level::NEWEST)
    }

    /// An empty store at an older feature level, as if its upgrade were not finished.
    pub fn at_level(level: Level) -> Self {
        // With group id 1, the commands of a log entry are numbered from 0, so tests can predict versions.
        let catalogue = Catalogue { group: 1, ..Catalogue::new() };
        // Short queues are remembered too, so that tests with few orders use them.
        Self { catalogue, ledger: MemoryLedger::default(), queues: WaitingQueues::of_at_least(2), level }
    }

    pub fn catalogue(&self) -> &Catalogue {
        &self.catalogue
    }

    /// Applies `commands` as the next log entry. Like a leader, refuses commands that need a higher feature level.
    pub fn submit(&mut self, time_ms: u64, commands: Vec<Command>) -> Applied {
        let applied = self.apply(time_ms, commands);
        while let Some(batch) = self.reports().next_batch().expect(INTACT) {
            self.write_index(&batch);
        }
        applied
    }

    /// Runs all steps of erasure by age that are due at `time_ms`, as a leader does. Returns the result of each log
    /// entry.
    pub fn erase_aged(&mut self, time_ms: u64) -> Vec<Applied> {
        let mut entries = Vec::new();
        while self.catalogue.is_erasure_due(time_ms) {
            let step = Action::EraseAged(Box::new(self.reports().next_erasure_step().expect(INTACT)));
            let command = Command::new(CommandId::new(), KeyOrigin::Made, self.catalogue.applied(), step);
            entries.push(self.submit(time_ms, vec![command]));
        }
        entries
    }

    pub(crate) fn tables(&self) -> &dyn Tables {
        &self.ledger
    }

    #[cfg(test)]
    pub(crate) fn ledger(&self) -> &dyn Ledger {
        &self.ledger
    }

    pub(crate) fn reports(&self) -> Reports<'_> {
        Reports::new(self.tables(), self.catalogue.applied(), Meta { level: self.level, ..self.catalogue.meta() })
            .with_shortages(self.catalogue.shortages())
            .with_queues(&self.queues)
    }

    pub(crate) fn write_index(&mut self, batch: &IndexBatch) {
        batch.customers.iter().chain(&batch.rows).for_each(|row| self.ledger.write(row));
    }

    pub(crate) fn apply(&mut self, time_ms: u64, mut commands: Vec<Command>) -> Applied {
        let downgrade = Downgrade::to_level(&mut commands, self.level as u8);
        let index = self.catalogue.applied() + 1;
        #[cfg(test)]
        crate::tests::record(&self.catalogue, time_ms, self.level, &commands);
        let applied = self.catalogue.apply(index, time_ms, self.level, &commands, &self.ledger).expect(INTACT);
        applied.rows.iter().for_each(|row| self.ledger.write(row));
        erased_rows(&applied.erased).for_each(|row| self.ledger.write(&row));
        self.ledger.orders.extend(applied.placed.iter().map(|order| (order.id, order.clone())));
        Applied { answers: downgrade.complete(applied.answers, index), ..applied }
    }

    /// Answers a read as a replica does, but without splitting the response into chunks.
    #[deny(clippy::wildcard_enum_match_arm)]
    pub fn read(&self, scope: &ReadScope) -> Data {
        let Self { catalogue, ledger, .. } = self;
        match scope {
            ReadScope::Item(number) => Data::Item(catalogue.items().details(*number)),
            ReadScope::Items(query) => {
                let limit = query.limit.map_or(usize::MAX, |limit| limit as usize);
                let found = catalogue.items().query(query, limit);
                let (items, more) = found.expect("a catalogue that began empty has its index");
                let details = |item| if query.with_stock { catalogue.with_stock(item) } else { item };
                Data::Items { items: items.into_iter().map(details).collect(), more }
            }
            ReadScope::ItemSummary(query) => {
                Data::ItemSummary(catalogue.items().summary(query).expect("a catalogue that began empty has its index"))
            }
            ReadScope::Order(id) => {
                let order = catalogue.order(*id, ledger).expect(INTACT);
                Data::Order(order.map(|order| self.reports().mark_waiting(order).expect(INTACT)))
            }
            ReadScope::Orders(_) | ReadScope::Journal(_) | ReadScope::Sales(_) | ReadScope::ErasurePreview(_) => {
                self.reports().read(scope, catalogue.applied(), Some(catalogue.items())).expect(INTACT).1
            }
            ReadScope::PastStock(query) => self.past_stock(query),
            ReadScope::Hold(id) => Data::Hold(catalogue.hold(*id, ledger).expect(INTACT).map(Box::new)),
            ReadScope::Holds(query) => catalogue.hold_page(query),
            ReadScope::WaitingList(number) => Data::WaitingList(catalogue.waiting_list(*number)),
            ReadScope::Stock(number) => Data::Stock(catalogue.stock(*number)),
            ReadScope::Retention => Data::Retention(Box::new(catalogue.retention())),
            ReadScope::Holders => Data::Holders(catalogue.holders()),
            ReadScope::RemovedTokens(query) => catalogue.removed_tokens(query),
            ReadScope::Shop => Data::Shop(catalogue.shop_as_answer()),
            ReadScope::Changes(query) => Data::Changes(catalogue.items().changes(catalogue.group(), query)),
            ReadScope::Webhooks => Data::Webhooks(catalogue.webhooks().map(|it| it.webhook.clone()).collect()),
            _ => unreachable!("the lint above keeps this match complete"),
        }
    }

    fn past_stock(&self, query: &PastStockQuery) -> Data {
        let present = self.catalogue.present_shelves(query.after);
        let mut changes = LaterChanges::new(query.time_ms);
        loop {
            let step = self.reports().past_stock(query, &present, &mut changes).expect(INTACT);
            match step.expect("nothing else advances the changes").1 {
                Data::PastStock(page) if page.percent < 100 => {}
                data => return data,
            }
        }
    }
}

impl MemoryLedger {
    fn write(&mut self, row: &RowWrite) {
        let key = (row.table(), row.key().to_vec());
        match row.value() {
            Some(value) => self.rows.insert(key, value.to_vec()),
            None => self.rows.remove(&key),
        };
    }
}

impl Tables for MemoryLedger {
    fn get(&self, table: Table, key: &[u8]) -> io::Result<Option<Vec<u8>>> {
        self.selling(table, key)
    }

    fn scan(&self, table: Table, key: &[u8], backwards: bool) -> Rows<'_> {
        let from = (table, key.to_vec());
        let rows: Box<dyn Iterator<Item = _>> =
            if backwards { Box::new(self.rows.range(..=from).rev()) } else { Box::new(self.rows.range(from..)) };
        let of_table = rows.take_while(move |((of, _), _)| *of == table);
        Box::new(of_table.map(|((_, key), value)| Ok((key[..].into(), value[..].into()))))
    }
}

impl Ledger for MemoryLedger {
    fn order(&self, id: OrderId) -> io::Result<Option<Arc<Order>>> {
        Ok(self.orders.get(&id).cloned())
    }

    fn idempotency_keys(&self, id: CommandId) -> io::Result<Option<IdempotencyKeyRow>> {
        let Some(revision) = self.selling(Table::IdempotencyKeyIds, &rows::id_key(id))? else { return Ok(None) };
        self.idempotency_keys_from(rows::read_idempotency_key_id(&revision)?)
    }

    fn idempotency_keys_from(&self, revision: Revision) -> io::Result<Option<IdempotencyKeyRow>> {
        match self.rows.range((Table::IdempotencyKeys, rows::revision_key(revision).to_vec())..).next() {
            Some(((Table::IdempotencyKeys, key), value)) => Ok(Some((rows::read_revision_key(key)?, value.clone()))),
            _ => Ok(None),
        }
    }

    fn selling(&self, table: Table, key: &[u8]) -> io::Result<Option<Vec<u8>>> {
        Ok(self.rows.get(&(table, key.to_vec())).cloned())
    }
}
