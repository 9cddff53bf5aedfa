//! Converts the request bodies of orders, holds and returns to commands, and their outcomes to JSON documents.

mod amounts;
mod baskets;
mod documents;
mod lines;
mod parse;
mod waiting;

use std::sync::Arc;

pub use self::{
    documents::{
        batch_answer, cancellation_of, hold_of, hold_page, hold_refusal, order_of, order_page, refusal, return_of,
    },
    parse::{
        MAX_ORDERS, parse_cancellation, parse_extension, parse_hold, parse_purchase, parse_purchases, parse_refund,
        parse_return,
    },
    waiting::waiting_list_json,
};
pub(crate) use self::{
    lines::unpriced_lines,
    parse::{check_missing, parse_optional},
};
use crate::{line_ids, problem::Problem, refusals::INVALID_ORDER};

fn line_id(id: &str) -> Result<Arc<str>, Problem> {
    line_ids::parse(id).map_err(invalid)
}

fn invalid(detail: impl Into<String>) -> Problem {
    INVALID_ORDER.because(detail)
}
