//! A model of the catalogue, as simple as possible: it copies all items, keeps all history, and updates nothing in
//! place.

use std::collections::BTreeMap;

use catalog_model::{
    Action, Answer, Command, CommandId, Existing, Item, KeyOrigin, Line, MAX_NUMBER, NewItem, Order, OrderLine,
    Outcome, Revision, TakenRow, Version,
};

use super::{Level, Limits};

#[derive(Debug, Clone)]
struct Executed {
    command: Command,
    answer: Answer,
    /// The store's age then. `None` if the command is not remembered for a day, or no longer.
    lasts: Option<u64>,
    is_permanent: bool,
}

#[derive(Debug, Clone)]
pub struct Model {
    limits: Limits,
    /// `None` for a withdrawn item.
    pub items: BTreeMap<u64, Option<Item>>,
    pub orders: Vec<Order>,
    horizon: Revision,
    /// The level of the current entry.
    level: Option<Level>,
    age_ms: u64,
    time_ms: u64,
    executed: Vec<Executed>,
}

impl Model {
    pub fn new(limits: Limits) -> Self {
        let (items, orders, executed) = Default::default();
        Self { limits, items, orders, horizon: 0, level: None, age_ms: 0, time_ms: 0, executed }
    }

    pub fn apply(
        &mut self,
        index: Revision,
        time_ms: u64,
        level: Level,
        group: u128,
        commands: &[Command],
    ) -> Vec<Answer> {
        let mut answers = Vec::new();
        self.level = Some(level);
        for (n, command) in (level.first_n(time_ms, group)..).zip(commands) {
            answers.push(self.answer(Version { revision: index, n }, time_ms, command));
        }
        if level >= Level::Three && !commands.is_empty() {
            self.forget_those_of_a_day(index, time_ms);
        }
        self.horizon = self.horizon.max(index.saturating_sub(self.limits.revisions));
        while self.remembered().count() > self.limits.records {
            let oldest = self.remembered().map(|e| e.answer.version.revision).min().unwrap();
            if oldest == index {
                break;
            }
            self.horizon = oldest + 1;
        }
        answers
    }

    fn forget_those_of_a_day(&mut self, index: Revision, time_ms: u64) {
        self.age_ms += if time_ms > self.time_ms { (time_ms - self.time_ms).min(60_000) } else { 0 };
        self.time_ms = time_ms;
        for new in self.executed.iter_mut().filter(|e| e.answer.version.revision == index) {
            new.lasts = new.lasts.map(|_| self.age_ms);
        }
        for deleted in 0.. {
            let idempotency_keys: Vec<_> = self.executed.iter().filter(|e| e.lasts.is_some()).collect();
            let Some(oldest) = idempotency_keys.first() else { return };
            let revision = oldest.answer.version.revision;
            let is_old = deleted < 2 && self.age_ms - oldest.lasts.unwrap() >= self.limits.lasts_ms;
            let is_too_much = idempotency_keys.len() as u64 > self.limits.idempotency_key_count;
            if revision >= self.horizon || !(is_old || is_too_much) {
                return;
            }
            self.executed.iter_mut().filter(|e| e.answer.version.revision == revision).for_each(|e| e.lasts = None);
        }
    }

    fn remembered(&self) -> impl Iterator<Item = &Executed> {
        self.executed.iter().filter(|e| e.answer.version.revision >= self.horizon)
    }

    fn answer(&mut self, version: Version, time_ms: u64, command: &Command) -> Answer {
        let refuse = |outcome| Answer { version, outcome };
        if let Some(first) = self.remembered().find(|e| e.command.id == command.id) {
            let same = body(&first.command.action) == body(&command.action);
            return if same { first.answer.clone() } else { refuse(Outcome::KeyReused) };
        }
        let expired = command.born < self.horizon;
        let ordered =
            self.executed.iter().find(|e| e.command.id == command.id && matches!(e.answer.outcome, Outcome::Placed(_)));
        // Levels before the third neither keep records for a day nor look for them.
        let idempotency_keys = self.executed.iter().find(|e| e.command.id == command.id && e.lasts.is_some());
        let idempotency_keys = idempotency_keys.filter(|_| self.level >= Some(Level::Three));
        let has_permanent_key = self.has_permanent_key(command);
        let permanent =
            self.executed.iter().find(|e| has_permanent_key && e.is_permanent && e.command.id == command.id);
        if let Some(first) = ordered.or(permanent).or(idempotency_keys)
            && (expired || command.origin == KeyOrigin::Client)
        {
            let same = body(&first.command.action) == body(&command.action);
            return if same { first.answer.clone() } else { refuse(Outcome::KeyReused) };
        }
        if expired || command.born > version.revision {
            return refuse(if expired { Outcome::Expired } else { Outcome::Invalid });
        }
        let before = self.items.clone();
        let outcome = self.execute(version, time_ms, command.id, &command.action);
        if !outcome.took_effect() {
            self.items = before;
        }
        let answer = Answer { version, outcome };
        let is_order = matches!(answer.outcome, Outcome::Placed(_));
        let lasts = self.level >= Some(Level::Three) && command.origin == KeyOrigin::Client && !is_order;
        let lasts = lasts.then_some(self.age_ms);
        let is_permanent = has_permanent_key && answer.outcome.took_effect();
        self.executed.push(Executed { command: command.clone(), answer: answer.clone(), lasts, is_permanent });
        answer
    }

    fn has_permanent_key(&self, command: &Command) -> bool {
        let moves_stock = matches!(
            command.action,
            Action::AddItem { quantity: 1.., .. } | Action::ChangeItem { add_quantity: Some(_), .. }
        );
        moves_stock && command.origin == KeyOrigin::Client && self.level >= Some(Level::Twelve)
    }

    fn execute(&mut self, version: Version, time_ms: u64, id: CommandId, action: &Action) -> Outcome {
        match action {
            Action::AddItem { item_number, title, topic, cost, quantity } => {
                let is_free = |number: u64| number <= MAX_NUMBER && !self.items.contains_key(&number);
                let may_follow = |given: &u64| self.level == Some(Level::One) || is_free(given + 1);
                let next = self.items.keys().copied().chain([0]).filter(may_follow).max().unwrap_or(MAX_NUMBER) + 1;
                let item_number = item_number.unwrap_or(next);
                if item_number == 0 || title.is_empty() || topic.is_empty() {
                    return Outcome::Invalid;
                }
                if [item_number, *cost, *quantity].iter().any(|n| *n > MAX_NUMBER) {
                    return Outcome::TooLarge;
                }
                if self.items.contains_key(&item_number) {
                    return Outcome::NumberTaken { item_number };
                }
                let (title, topic) = (title.clone(), topic.clone());
                let item = Item { item_number, title, topic, cost: *cost, quantity: *quantity, version };
                self.items.insert(item_number, Some(item.clone()));
                Outcome::Added(item)
            }
            Action::ChangeItem { item_number, title, topic, cost, add_quantity, if_match } => {
                if (title, topic, cost, add_quantity) == (&None, &None, &None, &None) {
                    return Outcome::Invalid;
                }
                if cost.unwrap_or(0) > MAX_NUMBER {
                    return Outcome::TooLarge;
                }
                let item = match self.live(*item_number, *if_match) {
                    Ok(item) => item,
                    Err(refusal) => return refusal,
                };
                let left = item.quantity;
                let quantity = i128::from(left) + i128::from(add_quantity.unwrap_or(0));
                item.title = title.clone().unwrap_or(item.title.clone());
                item.topic = topic.clone().unwrap_or(item.topic.clone());
                item.cost = cost.unwrap_or(item.cost);
                item.version = version;
                match quantity {
                    ..0 => return Outcome::BelowZero { item_number: *item_number, left },
                    _ if quantity > i128::from(MAX_NUMBER) => return Outcome::TooLarge,
                    _ => item.quantity = quantity as u64,
                }
                Outcome::Changed(item.clone())
            }
            Action::WithdrawItem { item_number, if_match } => match self.live(*item_number, *if_match) {
                Ok(_) => {
                    self.items.insert(*item_number, None);
                    Outcome::Withdrawn
                }
                Err(refusal) => refusal,
            },
            Action::PlaceOrder { lines } => self.place(version, time_ms, id, lines),
            Action::LoadItems { items } => {
                let above = |new: &NewItem| self.items.keys().all(|given| *given < new.item_number);
                if !items.iter().all(above) {
                    return Outcome::Loaded(0);
                }
                for new in items {
                    let (title, topic) = (new.title.clone(), new.topic.clone());
                    let item_number = new.item_number;
                    let item = Item { item_number, title, topic, cost: new.cost, quantity: new.quantity, version };
                    self.items.insert(item_number, Some(item));
                }
                Outcome::Loaded(items.len() as u64)
            }
            Action::ImportItems { items, existing } => self.import(version, items, *existing),
            other => unreachable!("logs for the model have no such command, see selling_random.rs: {other:?}"),
        }
    }

    /// Imports row by row. If a row is refused, the caller restores all items.
    fn import(&mut self, version: Version, items: &[NewItem], existing: Existing) -> Outcome {
        let mut numbers: Vec<_> = items.iter().map(|new| new.item_number).collect();
        numbers.sort_unstable();
        numbers.dedup();
        let fits = |new: &NewItem| {
            (1..=MAX_NUMBER).contains(&new.item_number)
                && new.cost.max(new.quantity) <= MAX_NUMBER
                && !new.title.is_empty()
        };
        if items.is_empty() || numbers.len() < items.len() || !items.iter().all(fits) {
            return Outcome::Invalid;
        }
        let (mut added, mut updated, mut kept) = (0, 0, 0);
        let mut rows = Vec::new();
        for (index, new) in (0..).zip(items) {
            let item_number = new.item_number;
            let (title, topic) = (new.title.clone(), new.topic.clone());
            let item = Item { item_number, title, topic, cost: new.cost, quantity: new.quantity, version };
            match self.items.get(&item_number).cloned() {
                None => {
                    self.items.insert(item_number, Some(item));
                    added += 1;
                }
                Some(None) => rows.push(TakenRow { index, withdrawn: true, item_number }),
                Some(Some(_)) if existing == Existing::Refuse => {
                    rows.push(TakenRow { index, withdrawn: false, item_number });
                }
                Some(Some(old)) => {
                    let with_its_stock = Item { quantity: old.quantity, ..item };
                    let is_same = Item { version: old.version, ..with_its_stock.clone() } == old;
                    if is_same || existing == Existing::Keep {
                        kept += 1;
                    } else {
                        self.items.insert(item_number, Some(with_its_stock));
                        updated += 1;
                    }
                }
            }
        }
        if rows.is_empty() {
            Outcome::Imported { added, updated, kept }
        } else {
            Outcome::RowsTaken { count: rows.len() as u64, rows }
        }
    }

    fn place(&mut self, version: Version, time_ms: u64, id: CommandId, asked: &[Line]) -> Outcome {
        if asked.is_empty() || asked.iter().any(|line| line.quantity == 0) {
            return Outcome::Invalid;
        }
        let wanted = added_up(asked);
        if wanted.values().any(|wanted| *wanted > u128::from(MAX_NUMBER)) {
            return Outcome::TooLarge;
        }
        for &item_number in wanted.keys() {
            if self.live(item_number, None).is_err() {
                return Outcome::NoSuchItem { item_number };
            }
        }
        let mut lines = Vec::new();
        let mut total = 0;
        for (&item_number, &wanted) in &wanted {
            let item = self.live(item_number, None).unwrap();
            let (quantity, left) = (wanted as u64, item.quantity);
            if quantity > left {
                return Outcome::OutOfStock { item_number, wanted: quantity, left };
            }
            item.quantity -= quantity;
            item.version = version;
            total += wanted * u128::from(item.cost);
            lines.push(OrderLine { item_number, title: item.title.clone(), quantity, unit_cost: item.cost });
        }
        if total > u128::from(MAX_NUMBER) {
            return Outcome::TooLarge;
        }
        let order = Order { id, version, time_ms, lines };
        self.orders.push(order.clone());
        Outcome::Placed(order.into())
    }

    fn live(&mut self, item_number: u64, if_match: Option<Version>) -> Result<&mut Item, Outcome> {
        let item = self.items.get_mut(&item_number).and_then(Option::as_mut);
        let item = item.ok_or(Outcome::NoSuchItem { item_number })?;
        match if_match {
            Some(version) if version != item.version => Err(Outcome::ChangedSince { version: item.version }),
            _ => Ok(item),
        }
    }
}

fn added_up(lines: &[Line]) -> BTreeMap<u64, u128> {
    let mut wanted = BTreeMap::new();
    for line in lines {
        *wanted.entry(line.item_number).or_default() += u128::from(line.quantity);
    }
    wanted
}

/// Equal for commands with the same body.
fn body(action: &Action) -> (Option<BTreeMap<u64, u128>>, Option<&Action>) {
    match action {
        Action::PlaceOrder { lines } => (Some(added_up(lines)), None),
        other => (None, Some(other)),
    }
}
