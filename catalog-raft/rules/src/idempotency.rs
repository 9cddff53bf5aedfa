//! Makes a repeated command take effect once.

mod answer;
pub(crate) mod body;
pub(crate) mod dedup;
pub(crate) mod keys;
pub(crate) mod repeats;
