//! Converts waiting lists to documents.

use catalog_model::v2::{SaleState, WaitingList};
use xxhash_rust::xxh3::xxh3_64;

use crate::{json, time::rfc3339};

/// Serializes a waiting list, and returns the body and its entity tag. The tag is a hash of the body, so all servers
/// compute the same tag.
pub fn waiting_list_json(list: &WaitingList) -> (Vec<u8>, String) {
    let body = json::to_vec(&json::WaitingList::from(list));
    let etag = format!("\"{:016x}\"", xxh3_64(&body));
    (body, etag)
}

impl From<&WaitingList> for json::WaitingList {
    fn from(list: &WaitingList) -> Self {
        Self {
            item_number: list.item_number,
            state: match list.state {
                SaleState::Scheduled => json::SaleState::Scheduled,
                SaleState::Drawing => json::SaleState::Drawing,
                SaleState::Open => json::SaleState::Open,
            },
            opens_at: list.opens_at_ms.map(rfc3339),
            opened_at: list.opened_at_ms.map(rfc3339),
            waiting: list.waiting,
            called: list.called,
            max_quantity: list.max_quantity,
            joined: list.joined,
            served: list.served,
            sold_out: list.sold_out,
            paused: list.paused.then_some(true),
        }
    }
}
