//! Checks that replicas have the same state.

use std::collections::BTreeMap;

use cluster_layout::hint;

/// The state that a replica reports.
#[derive(Debug, Clone, Copy)]
pub struct ReplicaState<'a> {
    /// The replica's name, such as `catalog-2`.
    pub name: &'a str,
    pub applied: u64,
    /// The hash of the replica's state at the revision `applied`.
    pub state_hash: &'a str,
}

/// Returns a warning that names the replicas whose state hashes differ at the same revision, or `None` if all agree.
pub fn find_disagreement<'a>(told: impl Iterator<Item = ReplicaState<'a>>) -> Option<String> {
    let mut at: BTreeMap<u64, Vec<ReplicaState<'_>>> = BTreeMap::new();
    told.for_each(|told| at.entry(told.applied).or_default().push(told));
    let is_broken = |same: &&Vec<ReplicaState<'_>>| same.iter().any(|told| told.state_hash != same[0].state_hash);
    let same = at.values().rev().find(is_broken)?;
    let names = same.iter().map(|told| told.name).collect::<Vec<_>>().join(", ");
    let revision = same[0].applied;
    Some(format!(
        "{names} do not have the same state at revision {revision}, as they must: replace the replica whose state hash \
         differs from the others ({})",
        hint::replace("NAME")
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn states_are_compared_at_equal_revisions_only() {
        let told = |told: &'static [(&str, u64, &str)]| {
            find_disagreement(told.iter().map(|(name, applied, state_hash)| ReplicaState {
                name,
                applied: *applied,
                state_hash,
            }))
        };
        assert_eq!(told(&[("catalog-1", 7, "a"), ("catalog-2", 7, "a"), ("catalog-3", 6, "b")]), None);
        let why = told(&[("catalog-1", 7, "a"), ("catalog-2", 7, "b"), ("catalog-3", 6, "b")]).unwrap();
        assert!(why.starts_with("catalog-1, catalog-2 do not have the same state at revision 7"), "{why}");
    }
}
