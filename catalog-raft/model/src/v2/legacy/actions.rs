//! Converts commands between the `v2` types and the frozen types of the first version.

use crate::{
    self as old, Buyer, Line,
    v2::{Action, Cancellation, Command, FIRST_LEVEL, ItemPatch, NewHold, NewItem, Purchase, Return, Withdrawal},
};

impl From<old::Command> for Command {
    fn from(old::Command { id, origin, born, action }: old::Command) -> Self {
        Self::new(id, origin, born, action.into())
    }
}

impl From<old::NewItem> for NewItem {
    fn from(old::NewItem { item_number, title, topic, cost, quantity }: old::NewItem) -> Self {
        Self::new(Some(item_number), title, topic, cost, quantity)
    }
}

impl From<old::Purchase> for Purchase {
    fn from(old::Purchase { lines, buyer }: old::Purchase) -> Self {
        Self::new(lines, buyer)
    }
}

impl From<old::Action> for Action {
    fn from(action: old::Action) -> Self {
        let rows = |items: Vec<old::NewItem>| items.into_iter().map(Into::into).collect();
        match action {
            old::Action::AddItem { item_number, title, topic, cost, quantity } => {
                Self::AddItem(NewItem::new(item_number, title, topic, cost, quantity))
            }
            old::Action::ChangeItem { item_number, title, topic, cost, add_quantity, if_match } => {
                Self::ChangeItem(ItemPatch {
                    title,
                    topic,
                    cost,
                    add_quantity,
                    if_match,
                    ..ItemPatch::new(item_number)
                })
            }
            old::Action::ChangeLimit { item_number, title, topic, cost, add_quantity, if_match, per_customer } => {
                let limit = ItemPatch { per_customer: Some(per_customer), ..ItemPatch::new(item_number) };
                Self::ChangeItem(ItemPatch { title, topic, cost, add_quantity, if_match, ..limit })
            }
            old::Action::WithdrawItem { item_number, if_match } => {
                Self::WithdrawItem(Withdrawal::new(item_number, if_match))
            }
            old::Action::LoadItems { items } => Self::LoadItems { items: rows(items) },
            old::Action::ImportItems { items, existing } => Self::ImportItems { items: rows(items), existing },
            old::Action::PlaceOrder { lines } => {
                Self::Buy(Purchase::new(lines.into_iter().map(Into::into).collect(), Buyer::default()))
            }
            old::Action::Buy(purchase) => Self::Buy(purchase.into()),
            old::Action::Hold { purchase, seconds } => Self::Hold(NewHold::new(purchase.into(), seconds)),
            old::Action::BuyHold { hold } => Self::BuyHold { hold },
            old::Action::ExtendHold { hold, seconds } => Self::ExtendHold { hold, seconds },
            old::Action::ReleaseHold { hold } => Self::ReleaseHold { hold },
            old::Action::Return { order, lines, restock } => Self::Return(Return::new(order, lines, restock)),
            old::Action::Cancel { order } => Self::Cancel(Cancellation::new(order)),
        }
    }
}

impl Command {
    /// Converts the command to the frozen v1 type. Returns `None` if the command needs feature level 6 or higher.
    pub fn to_legacy(&self) -> Option<old::Command> {
        Some(old::Command { id: self.id, origin: self.origin, born: self.issued_at, action: self.action.to_legacy()? })
    }
}

impl Action {
    /// Converts the action to the frozen v1 type. Returns `None` if the action needs feature level 6 or higher.
    pub fn to_legacy(&self) -> Option<old::Action> {
        if self.min_level() >= FIRST_LEVEL {
            return None;
        }
        let row = |NewItem { item_number, title, topic, cost, quantity, .. }| {
            Some(old::NewItem { item_number: item_number?, title, topic, cost, quantity })
        };
        let rows = |items: Vec<NewItem>| items.into_iter().map(row).collect::<Option<_>>();
        Some(match self.clone() {
            Self::AddItem(NewItem { item_number, title, topic, cost, quantity, .. }) => {
                old::Action::AddItem { item_number, title, topic, cost, quantity }
            }
            Self::ChangeItem(ItemPatch {
                item_number,
                title,
                topic,
                cost,
                add_quantity,
                if_match,
                per_customer,
                ..
            }) => match per_customer {
                None => old::Action::ChangeItem { item_number, title, topic, cost, add_quantity, if_match },
                Some(per_customer) => {
                    old::Action::ChangeLimit { item_number, title, topic, cost, add_quantity, if_match, per_customer }
                }
            },
            Self::WithdrawItem(Withdrawal { item_number, if_match, .. }) => {
                old::Action::WithdrawItem { item_number, if_match }
            }
            Self::LoadItems { items } => old::Action::LoadItems { items: rows(items)? },
            Self::ImportItems { items, existing } => old::Action::ImportItems { items: rows(items)?, existing },
            Self::Buy(purchase) if purchase.is_plain() => {
                let lines =
                    purchase.lines.iter().map(|line| Line { item_number: line.item_number, quantity: line.quantity });
                old::Action::PlaceOrder { lines: lines.collect() }
            }
            Self::Buy(Purchase { lines, buyer, .. }) => old::Action::Buy(old::Purchase { lines, buyer }),
            Self::Hold(NewHold { purchase: Purchase { lines, buyer, .. }, seconds, .. }) => {
                old::Action::Hold { purchase: old::Purchase { lines, buyer }, seconds }
            }
            Self::BuyHold { hold } => old::Action::BuyHold { hold },
            Self::ExtendHold { hold, seconds } => old::Action::ExtendHold { hold, seconds },
            Self::ReleaseHold { hold } => old::Action::ReleaseHold { hold },
            Self::Return(Return { order, lines, restock, .. }) => old::Action::Return { order, lines, restock },
            Self::Cancel(Cancellation { order, .. }) => old::Action::Cancel { order },
            // The frozen v1 type has no variants for the remaining actions, which were added later.
            _ => return None,
        })
    }
}
