//! Ensures that a repeated command takes effect only once.

mod answer;
pub(crate) mod body;
pub(crate) mod dedup;
pub(crate) mod keys;
mod permanent;
pub(crate) mod repeats;
