//! A store for tests of the rules from level 6 on. It restarts from its rows after every entry.

use catalog_model::{
    CommandId, KeyOrigin, OrderId,
    v2::{
        Absence, Action, Command, CountRow, HoldDetails, HoldPurchase, ItemPatch, NewHold, Opening, Outcome,
        ProfilePatch, ShopPatch, StockCount, Wait,
    },
};

use super::{Level, Replica, selling::purchase};

pub(super) struct Shop {
    pub replica: Replica,
    pub now_ms: u64,
    /// Whether each command is marked as lost, so that a closed store takes it.
    pub enters_lost: bool,
}

impl Shop {
    pub fn new(quantities: &[u64]) -> Self {
        Self { replica: Replica::stocked(quantities), now_ms: 1_700_000_000_000, enters_lost: false }
    }

    pub fn set_level(&mut self, level: Level) {
        (self.replica.newest, self.replica.catalogue.level) = (level, level);
    }

    /// Sends an action under a client's key, a second after the last entry.
    pub fn send(&mut self, id: CommandId, action: impl Into<Action>) -> Outcome {
        self.send_with(id, action, |_| {})
    }

    pub fn send_with(
        &mut self,
        id: CommandId,
        action: impl Into<Action>,
        adjust: impl FnOnce(&mut Command),
    ) -> Outcome {
        let replica = &mut self.replica;
        self.now_ms += 1_000;
        let mut command = Command::new(id, KeyOrigin::Client, replica.catalogue.applied(), action.into());
        command.lost = self.enters_lost;
        adjust(&mut command);
        let outcome = replica.apply(self.now_ms, &[command]).answers.remove(0).outcome;
        replica.catalogue = replica.store.restore_verified(replica.limits).unwrap();
        outcome
    }

    pub fn next_id(&self) -> CommandId {
        CommandId(self.replica.next().into())
    }

    pub fn act(&mut self, action: impl Into<Action>) -> Outcome {
        self.send(self.next_id(), action)
    }

    /// Sends an action that must take effect, and returns its id.
    #[track_caller]
    pub fn ok(&mut self, action: impl Into<Action>) -> CommandId {
        let id = self.next_id();
        let outcome = self.act(action);
        assert!(outcome.took_effect(), "{outcome:?}");
        id
    }

    /// Lets time pass as a leader does: second by second with live holds, in one tick without.
    pub fn pass(&mut self, mut seconds: u32) {
        while seconds > 0 {
            let step = if self.replica.catalogue.next_end().is_some() { 1 } else { seconds };
            self.now_ms += u64::from(step) * 1_000;
            self.replica.catalogue.idle(step.saturating_sub(2) * 1_000);
            self.replica.apply(self.now_ms, &[]);
            seconds -= step;
        }
    }

    /// The available and the held units.
    pub fn stock(&self, item_number: u64) -> (u64, u64) {
        let stock = self.replica.catalogue.stock(item_number).unwrap();
        (stock.available, stock.held)
    }

    pub fn hold(&self, id: OrderId) -> Result<HoldDetails, Absence> {
        self.replica.catalogue.hold(id, &self.replica.store).unwrap()
    }
}

pub(super) fn buy(lines: &[(u64, u64)]) -> Action {
    Action::Buy(purchase(lines, Some("ada")).into())
}

pub(super) fn hold(lines: &[(u64, u64)]) -> Action {
    hold_with(lines, |_| {})
}

pub(super) fn hold_with(lines: &[(u64, u64)], adjust: impl FnOnce(&mut NewHold)) -> Action {
    let mut hold = NewHold::new(purchase(lines, Some("ada")).into(), 30);
    adjust(&mut hold);
    Action::Hold(hold)
}

/// Nothing happens between a test's count and its request, so the row overwrites the store's figure.
pub(super) fn count_row(item_number: u64, units: u64) -> CountRow {
    let mut row = CountRow::new(item_number, units);
    row.overwrite = true;
    row
}

pub(super) fn count(rows: &[(u64, u64)], end_holds: bool) -> Action {
    let mut count = StockCount::new(rows.iter().map(|&(item, on_hand)| count_row(item, on_hand)).collect());
    count.end_holds = end_holds;
    Action::CountStock(count)
}

pub(super) fn edit(item_number: u64, adjust: impl FnOnce(&mut ItemPatch)) -> Action {
    let mut patch = ItemPatch::new(item_number);
    adjust(&mut patch);
    Action::ChangeItem(patch)
}

pub(super) fn edit_profile(item_number: u64, adjust: impl FnOnce(&mut ProfilePatch)) -> Action {
    edit(item_number, |patch| adjust(patch.profile.get_or_insert_default()))
}

pub(super) fn join(customer: &str, line: (u64, u64), wait: Wait) -> Action {
    hold_with(&[line], |hold| (hold.purchase.buyer.customer, hold.wait) = (Some(customer.into()), Some(wait)))
}

pub(super) fn open(item_number: u64, seed: u64) -> Action {
    let mut opening = Opening::new(item_number);
    opening.seed = seed;
    Action::Open(opening)
}

pub(super) fn buy_ahead(customer: &str, lines: &[(u64, u64)]) -> Action {
    let mut purchase = catalog_model::v2::Purchase::from(purchase(lines, Some(customer)));
    purchase.ahead = true;
    Action::Buy(purchase)
}

pub(super) fn buy_place(id: OrderId) -> Action {
    Action::BuyHoldAhead(HoldPurchase::new(id))
}

pub(super) fn change_shop(adjust: impl FnOnce(&mut ShopPatch)) -> Action {
    let mut patch = ShopPatch::default();
    adjust(&mut patch);
    Action::ChangeShop(patch)
}

/// The prices keep their numbers.
pub(super) fn set_currency(code: &str) -> Action {
    let mut patch = ShopPatch::default();
    patch.currency = Some(Some(code.into()));
    patch.keep_prices = true;
    Action::ChangeShop(patch)
}
