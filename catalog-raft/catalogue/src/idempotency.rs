//! Makes a repeated command take effect once.

mod answer;
pub(crate) mod body;
pub(crate) mod dedup;
pub(crate) mod lasting;
pub(crate) mod repeats;
