//! What an audit line says of a change of items.
//!
//! The gate knows who asks, but only the route parses the body and sees the outcome. It adds both to the line of its task.

use std::cell::RefCell;

use catalog_client::{Action, Answer};
use serde_json::{Value, json};

use super::Line;

tokio::task_local! {
    static LINE: RefCell<Line>;
}

/// Answers a request, and returns `line` with what was noted meanwhile.
pub(crate) async fn collect<T>(line: Line, answering: impl Future<Output = T>) -> (T, Line) {
    LINE.scope(RefCell::new(line), async { (answering.await, LINE.with(RefCell::take)) }).await
}

/// Notes what the present request is about to submit, if it is audited.
pub fn note_change(action: &Action) {
    let _ = LINE.try_with(|line| {
        let mut line = line.borrow_mut();
        (line.change, line.done, line.revision) = (describe(action), None, None);
    });
}

/// Notes what became of it.
pub fn note_answer(answer: &Answer) {
    let _ = LINE.try_with(|line| {
        let mut line = line.borrow_mut();
        (line.done, line.revision) = (Some(answer.outcome.took_effect()), Some(answer.version.revision));
    });
}

/// A change of items, with the names of the HTTP interface. `None` for orders and holds, which the ledger has.
pub fn describe(action: &Action) -> Option<Value> {
    let mut change = match action {
        Action::AddItem { item_number, title, topic, cost, quantity } => {
            json!({"item_number": item_number, "title": title, "topic": topic, "cost": cost, "quantity": quantity})
        }
        Action::ChangeItem { item_number, title, topic, cost, add_quantity, .. }
        | Action::ChangeLimit { item_number, title, topic, cost, add_quantity, .. } => {
            json!({"item_number": item_number, "title": title, "topic": topic, "cost": cost, "add_quantity": add_quantity})
        }
        Action::WithdrawItem { item_number, .. } => json!({"item_number": item_number, "withdrawn": true}),
        Action::LoadItems { items } | Action::ImportItems { items, .. } => {
            json!({"imported": items.iter().map(|item| item.item_number).collect::<Vec<_>>()})
        }
        _ => return None,
    };
    change.as_object_mut()?.retain(|_, value| !value.is_null());
    if let Action::ChangeLimit { per_customer, .. } = action {
        change["per_customer"] = json!(per_customer);
    }
    Some(change)
}
