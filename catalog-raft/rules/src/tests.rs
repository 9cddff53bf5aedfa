//! Tests of the catalogue, and what they share: a store in memory, and a replica made of a catalogue and a store.

mod absent_random;
mod absent_units;
mod answers;
mod books;
mod channel_doubts;
mod channel_money;
mod channel_versions;
mod channels;
mod closed;
mod closed_random;
mod corrections;
mod counts;
mod dedup;
mod draws;
mod erasure;
mod extremes;
mod fates;
mod feed;
mod fees;
mod fuzz;
mod golden;
mod histories;
mod hoarding;
mod idempotency_keys;
mod import;
mod journal;
mod kit_limits;
mod late_sales;
mod level_five;
mod merchant;
mod model;
mod month_end;
mod open_orders;
mod owners;
mod past_orders;
mod pauses;
mod physical;
mod profiles;
mod queries;
mod random;
mod reconcile;
mod refund_shares;
mod released_hashes;
mod released_sales;
mod reports;
mod restore;
mod retention;
mod retention_random;
mod rules;
mod selling;
mod selling_random;
mod shelf_journal;
mod shop;
mod six_random;
mod skips;
mod sold_units;
mod stock_events;
mod unclear;
mod waiting;
mod waiting_random;
mod warehouse;
mod warehouse_random;
mod webhooks;
mod writeback;

use std::{collections::BTreeMap, io, sync::Arc};

use catalog_model::{
    Action, Answer, Command, CommandId, Event, ItemNumber, KeyOrigin, Line, NewItem, Order, OrderId, Outcome, Revision,
    Version,
    encoding::decode,
    v2::{self, stored::OrderForm},
};

pub(super) use self::histories::record;
use super::{
    Catalogue, EncodedEvent, IdempotencyKeyRow, Ledger, Level, Limits, Restore, Row,
    reports::{Rows, Tables},
    rows::{self, Hashes, Meta, OrderExtras, OrderSource, RowWrite, Table},
};

/// The rows that a replica would have on disk.
#[derive(Debug, Clone, Default, PartialEq)]
struct Store {
    tables: BTreeMap<Table, BTreeMap<Vec<u8>, Vec<u8>>>,
    applied: Revision,
    meta: Meta,
}

impl Store {
    fn rows(&self, table: Table) -> impl Iterator<Item = (&Vec<u8>, &Vec<u8>)> {
        self.tables.get(&table).into_iter().flatten()
    }

    fn get(&self, table: Table, key: &[u8]) -> Option<&[u8]> {
        self.tables.get(&table)?.get(key).map(Vec::as_slice)
    }

    fn write(&mut self, catalogue: &Catalogue, applied: &super::Applied) {
        for row in &applied.rows {
            let table = self.tables.entry(row.table()).or_default();
            match row.value() {
                Some(value) => table.insert(row.key().to_vec(), value.to_vec()),
                None => Some(table.remove(row.key()).expect("only rows that are there are deleted")),
            };
        }
        self.applied = catalogue.applied();
        self.meta = rows::read_meta(&rows::meta_value(&catalogue.meta())).unwrap();
    }

    fn orders(&self) -> Vec<Order> {
        self.rows(Table::Orders).flat_map(|(_, value)| rows::read_orders(value).unwrap()).collect()
    }

    /// The hashes of the stored rows, computed from scratch.
    fn hashes(&self) -> Hashes {
        let mut hashes = Hashes::default();
        for (table, rows) in &self.tables {
            for (key, value) in rows {
                hashes.add(*table, key, value);
            }
        }
        // Those of holds took nothing from stock when they were placed.
        let is_sale = |order: &Order| self.extras(order.version).source != OrderSource::Hold;
        let mut sales: Vec<_> = self.orders().into_iter().filter(is_sale).collect();
        let profile = |number| {
            self.get(Table::Profiles, &rows::item_key(number)).map(|row| rows::read_value::<v2::Profile>(row).unwrap())
        };
        for sale in &mut sales {
            sale.lines.retain(|line| profile(line.item_number).is_none_or(|profile| !profile.untracked));
        }
        Hashes { items: hash_of_items(self.rows(Table::Items), &sales, self.meta.horizon), ..hashes }
    }

    fn extras(&self, order: Version) -> OrderExtras {
        let extras = self.get(Table::OrderExtras, &rows::version_key(order));
        extras.map_or_else(OrderExtras::default, |value| rows::read_value(value).unwrap())
    }

    fn restore(&self, limits: Limits) -> io::Result<Catalogue> {
        self.fed(limits, |table| table.load_from(self.meta.horizon))?.trusting(self.applied, &self.meta)
    }

    fn restore_verified(&self, limits: Limits) -> io::Result<Catalogue> {
        self.fed(limits, |_| Some(Vec::new()))?.verified(self.applied, &self.meta)
    }

    fn fed(&self, limits: Limits, first_key: impl Fn(Table) -> Option<Vec<u8>>) -> io::Result<Restore> {
        let mut restore = Restore::with_limits(limits, self.meta.horizon);
        for table in Table::in_snapshots() {
            let Some(from) = first_key(table) else { continue };
            for (key, value) in self.rows(table).filter(|(key, _)| **key >= from) {
                restore.row(table, key, value)?;
            }
        }
        Ok(restore)
    }
}

/// The hash of the items, computed the simple way: their rows, minus the sales since the horizon that the rows lack.
pub(super) fn hash_of_items<'a>(
    rows: impl Iterator<Item = (&'a Vec<u8>, &'a Vec<u8>)>,
    orders: &[Order],
    horizon: Revision,
) -> u128 {
    let hash = |(key, value): (&Vec<u8>, &Vec<u8>)| {
        let mut row = rows::read_item(value).unwrap();
        let mut sold = false;
        for order in orders.iter().filter(|order| order.version.revision >= horizon) {
            for line in crate::units::Units::of_rows(&order.lines)
                .iter()
                .filter(|line| rows::item_key(line.item_number)[..] == key[..])
            {
                if let Row::Live(item) = &mut row
                    && item.version < order.version
                {
                    (item.quantity, item.version) = (item.quantity.wrapping_sub(line.quantity), order.version);
                    sold = true;
                }
            }
        }
        let number = rows::read_item_key(key).unwrap();
        if sold { rows::put_item(number, &row).hash() } else { rows::row_hash(Table::Items, key, value) }
    };
    rows.map(hash).fold(0, u128::wrapping_add)
}

impl Tables for Store {
    fn get(&self, table: Table, key: &[u8]) -> io::Result<Option<Vec<u8>>> {
        self.selling(table, key)
    }

    fn scan(&self, table: Table, key: &[u8], backwards: bool) -> Rows<'_> {
        let is_wanted = |other: &[u8]| if backwards { other <= key } else { other >= key };
        let mut rows: Vec<_> = self.rows(table).filter(|(other, _)| is_wanted(other)).collect();
        if backwards {
            rows.reverse();
        }
        Box::new(rows.into_iter().map(|(key, value)| Ok((key[..].into(), value[..].into()))))
    }
}

impl Ledger for Store {
    fn order(&self, id: OrderId) -> io::Result<Option<Arc<Order>>> {
        let Some(version) = self.get(Table::OrderIds, &rows::id_key(id)) else {
            return Ok(None);
        };
        let version = rows::read_order_id(version)?;
        let row = self.tables[&Table::Orders].range(..=rows::version_key(version).to_vec()).next_back();
        let orders = row.map_or(Ok(Vec::new()), |(_, value)| rows::read_orders(value))?;
        let order = orders.into_iter().find(|order| order.version == version);
        Ok(Some(Arc::new(order.expect("each order id has its order"))))
    }

    fn idempotency_keys(&self, id: CommandId) -> io::Result<Option<IdempotencyKeyRow>> {
        let Some(revision) = self.get(Table::IdempotencyKeyIds, &rows::id_key(id)) else {
            return Ok(None);
        };
        let row = self.idempotency_keys_from(rows::read_idempotency_key_id(revision)?)?;
        Ok(Some(row.expect("each id in the index has its row")))
    }

    fn idempotency_keys_from(&self, revision: Revision) -> io::Result<Option<IdempotencyKeyRow>> {
        let from = rows::revision_key(revision);
        let row = self.rows(Table::IdempotencyKeys).find(|(key, _)| key[..] >= from[..]);
        row.map(|(key, value)| Ok((rows::read_revision_key(key)?, value.clone()))).transpose()
    }

    fn selling(&self, table: Table, key: &[u8]) -> io::Result<Option<Vec<u8>>> {
        Ok(self.get(table, key).map(<[u8]>::to_vec))
    }
}

/// What an entry did, with the answers that a program of an earlier release gets.
struct Applied {
    answers: Vec<Answer>,
    event: Option<EncodedEvent>,
    rows: Vec<RowWrite>,
    placed: Vec<Arc<Order>>,
}

fn converted(commands: &[Command]) -> Vec<v2::Command> {
    commands.iter().cloned().map(Into::into).collect()
}

fn event(applied: &Applied) -> Option<Event> {
    applied.event.as_ref().map(|event| decode(&event.encoded).expect("an event decodes"))
}

/// When the entry at `index` is proposed.
fn time_ms(index: Revision) -> u64 {
    1_000 + index
}

/// A catalogue and its store.
struct Replica {
    limits: Limits,
    /// The first entries of the second and of the third level. The others have the levels before.
    upgraded: [Revision; 2],
    /// The level after those.
    newest: Level,
    catalogue: Catalogue,
    store: Store,
}

impl Replica {
    fn new(limits: Limits) -> Self {
        Self {
            limits,
            upgraded: [0; 2],
            newest: Level::NEWEST,
            catalogue: Catalogue::with_limits(limits),
            store: Store::default(),
        }
    }

    /// A replica with items 1, 2, … in these quantities, each of topic `t` and cost 10.
    fn stocked(quantities: &[u64]) -> Self {
        let mut replica = Self::new(Limits { revisions: 10, records: 1000, ..Limits::default() });
        let items = (1..)
            .zip(quantities)
            .map(|(item_number, &quantity)| NewItem {
                item_number,
                title: format!("Book {item_number}").into(),
                topic: "t".into(),
                cost: 10,
                quantity,
            })
            .collect();
        let loaded = replica.one(command(u128::MAX, Action::LoadItems { items }));
        assert_eq!(loaded.outcome, Outcome::Loaded(quantities.len() as u64));
        replica
    }

    fn next(&self) -> Revision {
        self.catalogue.applied() + 1
    }

    /// The version of the `n`-th command of an entry of the newest level.
    fn nth_version(&self, revision: Revision, n: u32) -> Version {
        Version { revision, n: Level::NEWEST.first_n(time_ms(revision), self.catalogue.group()) + n }
    }

    /// Has it begin at the first level, and reach the next ones at these revisions.
    fn upgrade_at(&mut self, upgraded: [Revision; 2]) {
        self.upgraded = upgraded;
        self.catalogue.level = Level::One;
    }

    fn level(&self) -> Level {
        let [two, three] = self.upgraded;
        match self.next() {
            next if next < two => Level::One,
            next if next < three => Level::Two,
            _ => self.newest,
        }
    }

    /// Applies one entry and writes its rows.
    fn entry(&mut self, commands: &[Command]) -> Applied {
        self.entry_at(time_ms(self.next()), commands)
    }

    /// Like [`Replica::entry`], with the time of the proposal.
    fn entry_at(&mut self, time_ms: u64, commands: &[Command]) -> Applied {
        let super::Applied { answers, event, rows, placed, .. } = self.apply(time_ms, &converted(commands));
        let answers = answers.into_iter().zip(commands).map(|(answer, command)| stored_answer(answer, command));
        Applied { answers: answers.collect(), event, rows, placed }
    }

    fn apply(&mut self, time_ms: u64, commands: &[v2::Command]) -> super::Applied {
        let index = self.next();
        let proposed = |command: &v2::Command| {
            let mut command = command.clone();
            command.action = answers::for_level(self.level(), command.action);
            command
        };
        let commands = &Vec::from_iter(commands.iter().map(proposed));
        let cached = stock_events::CachedStock::of(&self.catalogue);
        record(&self.catalogue, time_ms, self.level(), commands);
        let applied = self.catalogue.apply(index, time_ms, self.level(), commands, &self.store).unwrap();
        cached.check(&self.catalogue, &applied);
        self.store.write(&self.catalogue, &applied);
        assert_eq!(self.store.hashes(), self.catalogue.meta().hashes, "incremental hashes after entry {index}");
        assert_eq!(applied.answers.len(), commands.len());
        let decoded: Option<Event> = applied.event.as_ref().map(|event| decode(&event.encoded).unwrap());
        assert_eq!(decoded.as_ref().map(EncodedEvent::from), applied.event, "the event has the usual encoding");
        applied
    }

    /// Applies one command in an entry of its own.
    fn one(&mut self, command: Command) -> Answer {
        self.entry(&[command]).answers.remove(0)
    }

    /// Applies an action under a new id.
    fn act(&mut self, action: Action) -> Outcome {
        let id = u128::from(self.next()) << 64;
        let born = self.catalogue.applied();
        self.one(Command { born, ..command(id, action) }).outcome
    }

    fn idle(&mut self, entries: u64) {
        for _ in 0..entries {
            self.entry(&[]);
        }
    }

    fn quantity(&self, item_number: ItemNumber) -> u64 {
        self.catalogue.items().item(item_number).unwrap().quantity
    }
}

/// The same command with a client-chosen key.
fn client(command: Command) -> Command {
    Command { origin: KeyOrigin::Client, ..command }
}

/// A command with an id made at revision 0.
fn command(id: u128, action: Action) -> Command {
    Command { id: CommandId(id), origin: KeyOrigin::Made, born: 0, action }
}

fn order(lines: &[(ItemNumber, u64)]) -> Action {
    let lines = lines.iter().map(|&(item_number, quantity)| Line { item_number, quantity }).collect();
    Action::PlaceOrder { lines }
}

fn change(item_number: ItemNumber, add_quantity: i64) -> Action {
    let add_quantity = Some(add_quantity);
    Action::ChangeItem { item_number, title: None, topic: None, cost: None, add_quantity, if_match: None }
}

fn withdraw(item_number: ItemNumber) -> Action {
    Action::WithdrawItem { item_number, if_match: None }
}

fn add(item_number: Option<ItemNumber>, topic: &str) -> Action {
    Action::AddItem { item_number, title: "A Title".into(), topic: topic.into(), cost: 5, quantity: 5 }
}

/// Converts `answer` to the stored encoding in which the tests of `command` state what they expect.
fn stored_answer(answer: v2::Answer, command: &Command) -> Answer {
    let form = if matches!(command.action, Action::PlaceOrder { .. }) { OrderForm::Plain } else { OrderForm::Full };
    let outcome = answer.outcome.into_stored(form);
    // A plain order shows no later changes, so its answer has the version at which it was placed.
    let version = if let Outcome::Placed(order) = &outcome { order.version } else { answer.version };
    Answer { version, outcome }
}
