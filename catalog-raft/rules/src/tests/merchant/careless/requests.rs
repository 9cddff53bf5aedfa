//! How the careless merchant sends a request: with some answers left out, which follow when the store asks for them.

use std::collections::BTreeSet;

use catalog_model::v2::{Action, BasketFault, Outcome, WarehouseFault};

use super::{
    Lapse,
    world::{Checked, Merchant},
};
use crate::tests::Level;

const THREE_DAYS_MS: u64 = 3 * 24 * 60 * 60 * 1000;

/// The questions that a request leaves open.
pub(super) struct Omissions(BTreeSet<Lapse>);

impl Omissions {
    pub fn omits(&self, question: Lapse) -> bool {
        self.0.contains(&question)
    }

    pub fn answer<T>(&self, question: Lapse, truth: T) -> Option<T> {
        (!self.omits(question)).then_some(truth)
    }
}

/// The question that a refusal asks, and the refusal's name.
fn question_of(outcome: &Outcome) -> Option<(Lapse, String)> {
    match outcome {
        Outcome::WarehouseRefused(refusal) => {
            let question = match refusal.fault {
                WarehouseFault::CancellationUnclear => Lapse::ParcelBack,
                WarehouseFault::CountUnclear | WarehouseFault::CountWithPromise => Lapse::Committed,
                WarehouseFault::ReturnUnclear => Lapse::Unshipped,
                WarehouseFault::LossUnclear => Lapse::Missing,
                WarehouseFault::DeliveryUnclear => Lapse::Arrived,
                WarehouseFault::CountNeeded | WarehouseFault::BelowHeld => Lapse::FirstCount,
                WarehouseFault::CountedSince => Lapse::Counted,
                WarehouseFault::WithdrawnCommitted => Lapse::Withdrawn,
                WarehouseFault::LocationUnclear => Lapse::Till,
                WarehouseFault::ConditionNeeded => Lapse::Condition,
                _ => return None,
            };
            Some((question, format!("{:?}", refusal.fault)))
        }
        Outcome::BelowHeld { .. } => Some((Lapse::FirstCount, "BelowHeld".into())),
        Outcome::BasketRefused(refusal) => match refusal.fault {
            BasketFault::ReturnUnclear => Some((Lapse::Line, "PriceUnclear".into())),
            BasketFault::PriceNeeded => Some((Lapse::Price, "PriceNeeded".into())),
            BasketFault::CurrencyUnclear => Some((Lapse::Currency, "CurrencyUnclear".into())),
            _ => None,
        },
        _ => None,
    }
}

fn kind_of(action: &Action) -> &'static str {
    match action {
        Action::AddItem(_) => "a new item",
        Action::Buy(_) => "an order",
        Action::BuyHoldWith(_) => "a hold's purchase",
        Action::Cancel(_) => "a cancellation",
        Action::ChangeShipment(_) => "a shipment's cancellation",
        Action::CountStock(_) => "a count",
        Action::Reallocate(_) => "a reallocation",
        Action::Return(_) => "a return",
        _ => "a change",
    }
}

/// Whether a write would move stock or money a second time if the store had forgotten its key.
fn is_worth_retrying(action: &Action) -> bool {
    match action {
        Action::ChangeItem(patch) => patch.add_quantity.is_some(),
        Action::Buy(_)
        | Action::CountStock(_)
        | Action::Reallocate(_)
        | Action::Refund(_)
        | Action::Return(_)
        | Action::Ship(_)
        | Action::Transfer(_) => true,
        _ => false,
    }
}

/// The debug form of a value without the fields that are not set.
fn brief(value: &impl std::fmt::Debug) -> String {
    let text = format!("{value:?}").replace(" }", ", }");
    let is_unset = |part: &&str| [": None", ": false", ": []"].iter().any(|end| part.ends_with(end));
    text.split(", ").filter(|part| part.contains('{') || !is_unset(part)).collect::<Vec<_>>().join(", ")
}

impl Merchant {
    /// Whether the store is below the level that takes every answer.
    pub fn is_before_upgrade(&self) -> bool {
        self.shop.replica.newest < Level::Twelve
    }

    /// Each question that the merchant is careless about is left open two times in three.
    pub fn omissions(&mut self) -> Omissions {
        let seed = self.draws.below(u64::MAX);
        let is_omitted = |lapse: &&Lapse| !(seed / 3_u64.pow(**lapse as u32)).is_multiple_of(3);
        Omissions(self.lapses.iter().filter(is_omitted).copied().collect())
    }

    /// Sends a request under a new key, as a front end would.
    pub fn send(&mut self, mut action: Action) -> Outcome {
        if self.is_before_upgrade() {
            action.drop_answers();
        }
        assert!(action.min_level() <= self.shop.replica.newest as u8, "{action:?}");
        let key = self.shop.next_id();
        let outcome = self.shop.act(action.clone());
        let result = if outcome.took_effect() { "done".into() } else { brief(&outcome) };
        self.log.push(format!("{}: {} => {result}", key.0, brief(&action)));
        if outcome.took_effect() && is_worth_retrying(&action) {
            self.writes.push((key, action));
        }
        outcome
    }

    /// Sends a request that leaves no question open, and that the store has no reason to refuse.
    pub fn tell(&mut self, action: Action) -> Checked {
        done(&self.send(action))
    }

    /// Sends a request, and again with each answer that the store asks for. Returns the first other outcome.
    pub fn ask(&mut self, request: impl Fn(&Omissions) -> Action) -> Checked<Outcome> {
        let mut omissions = self.omissions();
        self.ask_with(&mut omissions, request)
    }

    /// Like [`Merchant::ask`]. Afterwards, `omissions` has the questions that stayed open.
    pub fn ask_with(&mut self, omissions: &mut Omissions, request: impl Fn(&Omissions) -> Action) -> Checked<Outcome> {
        loop {
            let action = request(omissions);
            let outcome = self.send(action.clone());
            let Some((question, refusal)) = question_of(&outcome) else { return Ok(outcome) };
            if !omissions.0.remove(&question) {
                return Err(format!("the store asks for an answer that it was given: {refusal}"));
            }
            self.note_refusal(&refusal, &action);
        }
    }

    pub fn note_refusal(&mut self, refusal: &str, action: &Action) {
        self.refusals.insert(format!("{refusal} of {}", kind_of(action)));
    }

    /// Three days pass, and a queue that has lost its answers sends some writes again.
    pub fn retry_days_later(&mut self) -> Checked {
        self.shop.now_ms += THREE_DAYS_MS;
        self.shop.replica.catalogue.skip(THREE_DAYS_MS);
        self.shop.replica.apply(self.shop.now_ms, &[]);
        self.forget_ended_holds();
        self.log.push("three days pass".into());
        if !self.lapses.contains(&Lapse::LateRetry) {
            return Ok(());
        }
        for (key, action) in self.writes.clone().into_iter().rev().step_by(2).take(4) {
            let outcome = self.shop.send(key, action);
            self.log.push(format!("{} again", key.0));
            self.check()?;
            if !self.is_before_upgrade() {
                done(&outcome)?;
            }
        }
        Ok(())
    }
}

pub(super) fn done(outcome: &Outcome) -> Checked {
    if outcome.took_effect() { Ok(()) } else { Err(format!("a true request was refused: {}", brief(outcome))) }
}
