//! [`Catalogue::apply`]: executes the commands of a log entry and collects everything that follows from them.
//!
//! Every decision of the store is made here. For one entry, `apply` advances the store's time and ends the holds that
//! are due, answers each command in order, and takes a bounded number of steps of long work such as a draw. It writes
//! and sends nothing: it returns answers, rows and an event as [`Applied`], and the replica stores and delivers them.
//!
//! The log carries commands, not their effects. So the leader proposes an order without checking stock or taking a
//! lock, and the order of the log alone decides who gets the last unit. In return, every replica must compute the same
//! result, also in a later release and when it replays an archive.
//!
//! # Invariants
//!
//! - The result depends on the log alone. Time comes from the entry: there is no clock and no random number generator.
//! - Entries are applied in order, each once.
//! - A command takes effect at most once while its id is remembered. A retry gets the first answer.
//! - No right is checked here: `http/rights.rs` of server-kit and `serve/peers/rights.rs` of a replica do that. Only
//!   `owners.rs` compares the sender of a command with the owner of an order, which no other server knows.
//! - The rules of a feature level never change: see [`Level`].

mod finish;

use std::{hint::black_box, io, sync::Arc};

use catalog_model::{
    ItemNumber, Order, Revision, Version,
    stock_events::StockEvent,
    v2::{Action, Answer, Command, Notes},
};

use crate::{
    context::Context,
    entry_changes::EntryChanges,
    erasure, holds,
    idempotency::dedup::Window,
    items::events::EncodedEvent,
    items::index_builder::IndexBuilder,
    items::view::View,
    items::writeback::WriteBack,
    ledger::Ledger,
    level::{Feature, Level},
    limits::Limits,
    progress::Progress,
    rows::{self, Hashes, IdempotencyKeys, Meta, RowWrite},
    selling::Selling,
    waiting::{WaitingCounts, advance::advance, pause::pause_sales},
    warehouse::quantity_update,
    webhooks,
};

/// The results of applying one log entry: answers, events and the rows to store.
#[derive(Debug)]
pub struct Applied {
    /// One answer for each command, in order.
    pub answers: Vec<Answer>,
    /// The non-empty notes that accompany the answers, each with the index of its answer in `answers`.
    pub notes: Vec<(usize, Notes)>,
    /// The event for watchers, or `None` if no item changed.
    pub event: Option<EncodedEvent>,
    /// The stock changes that `event` does not contain. Caches use them for invalidation.
    pub stock: Option<StockEvent>,
    /// The orders that the log entry placed, in order. `rows` contains them too. The [`Ledger`] must return these
    /// orders when later entries are applied.
    pub placed: Vec<Arc<Order>>,
    /// The rows to write, in this order and atomically with [`Catalogue::meta`] and the applied log id. No key is
    /// repeated.
    pub rows: Vec<RowWrite>,
    /// The number of holds that expired in this log entry.
    pub ended_holds: u64,
    /// How many waiting-list entries had each outcome in this log entry.
    pub waiting: WaitingCounts,
    /// The customer id and the version of each order whose customer was erased, so that the customer index can drop the
    /// order.
    pub erased: Vec<(Arc<str>, Version)>,
    /// The items whose sale was paused because the store was restored.
    pub paused: Vec<ItemNumber>,
}

/// The replicated state machine: the state of the catalogue at one revision.
#[derive(Debug)]
pub struct Catalogue {
    pub(super) limits: Limits,
    pub(super) view: View,
    pub(super) window: Window,
    pub(super) idempotency_keys: IdempotencyKeys,
    pub(super) write_back: WriteBack,
    pub(super) selling: Selling,
    pub(super) orders: u64,
    pub(super) hashes: Hashes,
    pub(super) level: Level,
    pub(super) group: u128,
    pub(super) parent_group: u128,
}

impl Default for Catalogue {
    fn default() -> Self {
        Self::new()
    }
}

impl Catalogue {
    /// An empty catalogue, at revision 0.
    pub fn new() -> Self {
        Self::with_limits(Limits::default())
    }

    pub(super) fn with_limits(limits: Limits) -> Self {
        let selling = Selling {
            max_holds: limits.holds,
            max_places: limits.places,
            max_steps: limits.steps,
            ..Selling::default()
        };
        Self {
            limits,
            view: View::default(),
            window: Window::new(limits),
            idempotency_keys: IdempotencyKeys::default(),
            write_back: WriteBack::default(),
            selling,
            orders: 0,
            hashes: Hashes::default(),
            level: Level::default(),
            group: 0,
            parent_group: 0,
        }
    }

    /// Applies the log entry at `index` by the rules of feature level `level`. `time_ms` is when the leader proposed
    /// the entry, in milliseconds since the Unix epoch. Call this for every log entry, in order. For Raft's internal
    /// entries, pass no commands and a `time_ms` of 0.
    ///
    /// # Errors
    /// If reading from `ledger` fails. The catalogue must not be used afterwards.
    ///
    /// # Panics
    /// If `index` is not above the last applied index: applying an entry twice would sell twice.
    pub fn apply(
        &mut self,
        index: Revision,
        time_ms: u64,
        level: Level,
        commands: &[Command],
        ledger: &dyn Ledger,
    ) -> io::Result<Applied> {
        self.apply_observed(index, time_ms, level, commands, ledger, &mut |_| ())
    }

    /// Like [`Catalogue::apply`], but calls `observe` before each phase of the work to report progress.
    pub fn apply_observed(
        &mut self,
        index: Revision,
        time_ms: u64,
        level: Level,
        commands: &[Command],
        ledger: &dyn Ledger,
        observe: &mut dyn FnMut(Progress),
    ) -> io::Result<Applied> {
        observe(Progress::BeforeCommands);
        // The first log entry of a Raft group is at index 0 and has no commands. The revision is 0 before and after it.
        let is_first = index == 0 && self.applied() == 0 && commands.is_empty();
        assert!(is_first || index > self.applied(), "entry {index} after entry {} was applied", self.applied());
        if commands.len() > 1 {
            self.prefetch(commands);
        }
        // A new leader may propose entries with an outdated feature level. An entry never lowers the level, so use the
        // higher of the entry's level and the current level.
        let level = level.max(self.level);
        self.level = level;
        if level.has(Feature::GroupId) && self.group == 0 {
            self.group = group_id(index, time_ms, commands);
        }
        // Raft's internal entries have no timestamp, which new holds and journal entries need.
        let has_time = time_ms > 0 || !commands.is_empty();
        self.selling.begin_journal(level, index, has_time.then_some(time_ms), self.view.was_ever_filled());
        let mut changes = EntryChanges::new(index, time_ms, level);
        if self.selling.is_just_restored && time_ms > 0 {
            self.selling.is_just_restored = false;
            let mut context = self.context(&mut changes, ledger);
            if !context.selling.is_closed {
                pause_sales(&mut context);
            }
            webhooks::pause_after_restore(&mut context);
        }
        if level.has(Feature::StoreTime) && time_ms > 0 {
            self.pass_time(&mut changes, ledger)?;
        }
        let mut answers = Vec::with_capacity(commands.len());
        let first_n = level.first_n(time_ms, self.group);
        for (n, command) in (first_n..).zip(commands) {
            observe(Progress::Command(answers.len()));
            changes.version.n = n;
            let (answer, notes) = self.answer(&mut changes, command, ledger)?;
            if notes != Notes::default() {
                changes.notes.push((answers.len(), notes));
            }
            answers.push(answer);
        }
        observe(Progress::AfterCommands);
        if level.has(Feature::Journal) && has_time {
            changes.version.n = first_n + commands.len() as u32;
            self.take_steps(&mut changes, ledger)?;
        }
        if self.selling.erased_at > 0 {
            let mut context = self.context(&mut changes, ledger);
            for (command, answer) in commands.iter().zip(&answers) {
                erasure::note_retry(&mut context, command, &answer.outcome)?;
            }
        }
        if level.has(Feature::DayLongKeys) && !commands.is_empty() {
            let horizon = self.window.horizon();
            let hash = &mut self.hashes.idempotency_keys;
            self.idempotency_keys.end_entry(&mut changes, hash, &self.limits, horizon, ledger)?;
        }
        if self.selling.is_skipping {
            self.end_skip(&mut changes, ledger)?;
        }
        Ok(self.finish(changes, answers))
    }

    /// The revision: the index of the last entry applied.
    pub fn applied(&self) -> Revision {
        self.view.applied
    }

    /// A snapshot of the items that later log entries do not change.
    pub fn view(&self) -> View {
        self.view.clone()
    }

    /// Borrows the current items without taking a snapshot.
    pub fn items(&self) -> &View {
        &self.view
    }

    /// The current feature level. The next log entry is applied by its rules, unless the entry specifies a higher
    /// level.
    pub fn level(&self) -> Level {
        self.level
    }

    /// The id of the Raft group: see [`Meta::group`].
    pub fn group(&self) -> u128 {
        self.group
    }

    /// The number of orders in the ledger.
    pub fn orders(&self) -> u64 {
        self.orders
    }

    /// The number of recent commands that are remembered for duplicate detection.
    pub fn remembered(&self) -> usize {
        self.window.len()
    }

    /// The counters of the idempotency keys, which are stored for a day.
    pub fn idempotency_keys(&self) -> IdempotencyKeys {
        self.idempotency_keys
    }

    /// The state hash, which replicas compare. It covers the items, the orders and the records for duplicate detection.
    pub fn hash(&self) -> u128 {
        self.hashes.sum()
    }

    /// The state hash ([`Catalogue::hash`]) as 32 hexadecimal digits.
    pub fn state_hash(&self) -> String {
        self.hashes.state_hash()
    }

    /// The counters and hashes that must be stored together with the rows.
    pub fn meta(&self) -> Meta {
        let remembered = self.window.len() as u64;
        let horizon = self.window.horizon();
        let Self { idempotency_keys, orders, hashes, level, group, .. } = *self;
        Meta {
            journal: self.selling.journal,
            erased_at: self.selling.erased_at,
            retention: self.selling.retention,
            shelves_since: self.selling.shelves_since,
            shelves_since_ms: self.selling.shelves_since_ms,
            shipments_since: self.selling.shipments_since,
            is_just_restored: self.selling.is_just_restored,
            is_closed: self.selling.is_closed,
            parent_group: self.parent_group,
            ..Meta::new(horizon, orders, hashes, remembered, idempotency_keys, self.selling.clock, level, group)
        }
    }

    /// Moves a finished index from `builder` into the catalogue, so that items can be listed by topic and searched. If
    /// the catalogue already has an index, the new index stays in `builder` for the caller to drop, because dropping is
    /// slow.
    pub fn set_index(&mut self, builder: &mut IndexBuilder) {
        builder.install(&mut self.view);
    }

    /// Loads the memory that `commands` will need into the CPU cache. Neither 100,000 items nor the deduplication
    /// window fit into that cache. Executing commands one by one would wait for each cache miss in turn; here the
    /// misses overlap.
    fn prefetch(&self, commands: &[Command]) {
        let lines = commands.iter().filter_map(|command| match &command.action {
            Action::Buy(purchase) => Some(&purchase.lines),
            _ => None,
        });
        let items = self.view.prefetch(lines.flatten().map(|line| line.item_number));
        let known = commands.iter().filter(|command| self.window.get(command.id).is_some()).count();
        black_box((items, known, self.window.prefetch(commands.len())));
    }

    /// Advances the store's clock and ends the holds that have expired.
    fn pass_time(&mut self, changes: &mut EntryChanges, ledger: &dyn Ledger) -> io::Result<()> {
        self.selling.clock.advance(changes.time_ms);
        holds::rules::end_due(&mut self.context(changes, ledger))
    }

    pub(super) fn context<'a>(&'a mut self, changes: &'a mut EntryChanges, ledger: &'a dyn Ledger) -> Context<'a> {
        Context { view: &mut self.view, selling: &mut self.selling, changes, ledger }
    }

    /// Does a bounded amount of background work that no command triggers, such as serving waiting lists.
    fn take_steps(&mut self, changes: &mut EntryChanges, ledger: &dyn Ledger) -> io::Result<()> {
        let mut context = Context { view: &mut self.view, selling: &mut self.selling, changes, ledger };
        context.sweep_openings(self.limits.steps);
        quantity_update::advance(&mut context);
        advance(&mut context, self.limits.steps)?;
        context.settle_stock();
        context.update_kits();
        Ok(())
    }
}

/// Derives a unique id for the Raft group. Command ids are unique, and two groups are very unlikely to reach the same
/// log index at the same time.
fn group_id(index: Revision, time_ms: u64, commands: &[Command]) -> u128 {
    let ids: Vec<u8> = commands.iter().flat_map(|command| command.id.0.to_be_bytes()).collect();
    let hash = rows::row_hash(rows::Table::Items, &index.to_be_bytes(), &[&time_ms.to_be_bytes()[..], &ids].concat());
    hash.max(1)
}
