//! What an item, and an order with a key and a customer, may cost. `make cost BASELINE=…` shows where an order's cost
//! is. Raise a budget only for what every shop needs.

mod entries;
mod items;
mod servers;

const ORDER: &str = r#"{"lines": [{"item_number": 1, "quantity": 1}], "customer": "ada"}"#;

/// A budget must stay close, or it would hide the next loss.
fn is_within(counted: u64, budget: u64) -> bool {
    counted <= budget && counted * 10 >= budget * 9
}
