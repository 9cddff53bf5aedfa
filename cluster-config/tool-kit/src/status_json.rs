//! The part of a replica's status that `make status` and `catalogctl status` print as JSON.

use serde::{Serialize, Serializer, ser::Error};

/// The tools add the replica's name and their own list of warnings beside these.
const FIELDS: &str = "role leader term last_log committed applied state_hash level last_backup archive \
                      blocked_requests failed_entry next_step findings";

/// Serializes a replica's status for a `status` command. Empty lists are left out.
pub fn serialize<S: Serializer>(status: &impl Serialize, serializer: S) -> Result<S::Ok, S::Error> {
    let all = serde_json::to_value(status).map_err(S::Error::custom)?;
    let fields = FIELDS.split_whitespace().filter_map(|name| Some((name, all.get(name)?)));
    serializer.collect_map(fields.filter(|(_, value)| value.as_array().is_none_or(|list| !list.is_empty())))
}
