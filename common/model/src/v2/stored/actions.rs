//! Converts commands between the `v2` types and their stored encoding.

use crate::{
    self as stored, Buyer, Line,
    v2::{Action, Cancellation, Command, FIRST_LEVEL, ItemPatch, NewHold, NewItem, Purchase, Return, Withdrawal},
};

impl From<stored::Command> for Command {
    fn from(stored::Command { id, origin, born, action }: stored::Command) -> Self {
        Self::new(id, origin, born, action.into())
    }
}

impl From<stored::NewItem> for NewItem {
    fn from(stored::NewItem { item_number, title, topic, cost, quantity }: stored::NewItem) -> Self {
        Self::new(Some(item_number), title, topic, cost, quantity)
    }
}

impl From<stored::Purchase> for Purchase {
    fn from(stored::Purchase { lines, buyer }: stored::Purchase) -> Self {
        Self::new(lines, buyer)
    }
}

impl From<stored::Action> for Action {
    fn from(action: stored::Action) -> Self {
        let rows = |items: Vec<stored::NewItem>| items.into_iter().map(Into::into).collect();
        match action {
            stored::Action::AddItem { item_number, title, topic, cost, quantity } => {
                Self::AddItem(NewItem::new(item_number, title, topic, cost, quantity))
            }
            stored::Action::ChangeItem { item_number, title, topic, cost, add_quantity, if_match } => {
                Self::ChangeItem(ItemPatch {
                    title,
                    topic,
                    cost,
                    add_quantity,
                    if_match,
                    ..ItemPatch::new(item_number)
                })
            }
            stored::Action::ChangeLimit { item_number, title, topic, cost, add_quantity, if_match, per_customer } => {
                let limit = ItemPatch { per_customer: Some(per_customer), ..ItemPatch::new(item_number) };
                Self::ChangeItem(ItemPatch { title, topic, cost, add_quantity, if_match, ..limit })
            }
            stored::Action::WithdrawItem { item_number, if_match } => {
                Self::WithdrawItem(Withdrawal::new(item_number, if_match))
            }
            stored::Action::LoadItems { items } => Self::LoadItems { items: rows(items) },
            stored::Action::ImportItems { items, existing } => Self::ImportItems { items: rows(items), existing },
            stored::Action::PlaceOrder { lines } => {
                Self::Buy(Purchase::new(lines.into_iter().map(Into::into).collect(), Buyer::default()))
            }
            stored::Action::Buy(purchase) => Self::Buy(purchase.into()),
            stored::Action::Hold { purchase, seconds } => Self::Hold(NewHold::new(purchase.into(), seconds)),
            stored::Action::BuyHold { hold } => Self::BuyHold { hold },
            stored::Action::ExtendHold { hold, seconds } => Self::ExtendHold { hold, seconds },
            stored::Action::ReleaseHold { hold } => Self::ReleaseHold { hold },
            stored::Action::Return { order, lines, restock } => Self::Return(Return::new(order, lines, restock)),
            stored::Action::Cancel { order } => Self::Cancel(Cancellation::new(order)),
        }
    }
}

impl Command {
    /// Converts the command to its stored encoding. Returns `None` if the command needs feature level 6 or higher.
    #[doc(hidden)]
    pub fn to_stored(&self) -> Option<stored::Command> {
        Some(stored::Command {
            id: self.id,
            origin: self.origin,
            born: self.issued_at,
            action: self.action.to_stored()?,
        })
    }
}

impl Action {
    /// Converts the action to its stored encoding. Returns `None` if the action needs feature level 6 or higher.
    #[doc(hidden)]
    pub fn to_stored(&self) -> Option<stored::Action> {
        if self.min_level() >= FIRST_LEVEL {
            return None;
        }
        let row = |NewItem { item_number, title, topic, cost, quantity, .. }| {
            Some(stored::NewItem { item_number: item_number?, title, topic, cost, quantity })
        };
        let rows = |items: Vec<NewItem>| items.into_iter().map(row).collect::<Option<_>>();
        Some(match self.clone() {
            Self::AddItem(NewItem { item_number, title, topic, cost, quantity, .. }) => {
                stored::Action::AddItem { item_number, title, topic, cost, quantity }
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
                None => stored::Action::ChangeItem { item_number, title, topic, cost, add_quantity, if_match },
                Some(per_customer) => stored::Action::ChangeLimit {
                    item_number,
                    title,
                    topic,
                    cost,
                    add_quantity,
                    if_match,
                    per_customer,
                },
            },
            Self::WithdrawItem(Withdrawal { item_number, if_match, .. }) => {
                stored::Action::WithdrawItem { item_number, if_match }
            }
            Self::LoadItems { items } => stored::Action::LoadItems { items: rows(items)? },
            Self::ImportItems { items, existing } => stored::Action::ImportItems { items: rows(items)?, existing },
            Self::Buy(purchase) if purchase.is_plain() => {
                let lines =
                    purchase.lines.iter().map(|line| Line { item_number: line.item_number, quantity: line.quantity });
                stored::Action::PlaceOrder { lines: lines.collect() }
            }
            Self::Buy(Purchase { lines, buyer, .. }) => stored::Action::Buy(stored::Purchase { lines, buyer }),
            Self::Hold(NewHold { purchase: Purchase { lines, buyer, .. }, seconds, .. }) => {
                stored::Action::Hold { purchase: stored::Purchase { lines, buyer }, seconds }
            }
            Self::BuyHold { hold } => stored::Action::BuyHold { hold },
            Self::ExtendHold { hold, seconds } => stored::Action::ExtendHold { hold, seconds },
            Self::ReleaseHold { hold } => stored::Action::ReleaseHold { hold },
            Self::Return(Return { order, lines, restock, .. }) => stored::Action::Return { order, lines, restock },
            Self::Cancel(Cancellation { order, .. }) => stored::Action::Cancel { order },
            // The stored encoding has no variants for the remaining actions, which were added later.
            _ => return None,
        })
    }
}
