//! Which program each replica runs, as it says when it connects.

use std::{
    collections::BTreeMap,
    sync::Mutex,
    time::{Duration, Instant},
};

use catalog_model::NodeId;
use catalog_net::frame::ReplicaProgram;
use catalogue::Level;
use http_api::hint::{NODE, TOOL};

/// How long a replica counts as running after its last report. Reports come every second.
const HEARD_WITHIN: Duration = Duration::from_secs(5);

/// The programs of the other replicas.
#[derive(Debug, Default)]
pub struct Programs(Mutex<BTreeMap<NodeId, (ReplicaProgram, Instant)>>);

impl Programs {
    /// Notes that a replica runs this program.
    pub fn heard(&self, id: NodeId, program: &ReplicaProgram) {
        self.0.lock().expect(NOT_POISONED).insert(id, (program.clone(), Instant::now()));
    }

    /// The program of a replica that runs.
    pub fn of(&self, id: NodeId) -> Option<ReplicaProgram> {
        let known = self.0.lock().expect(NOT_POISONED);
        known.get(&id).filter(|(_, heard)| heard.elapsed() < HEARD_WITHIN).map(|(program, _)| program.clone())
    }
}

/// Why `program`, which `name` runs, cannot take part in a group of this `level` and id.
pub fn refusal(name: &str, program: &ReplicaProgram, level: Level, group: u128) -> Option<String> {
    let ReplicaProgram { version, newest_level, group: its_group, .. } = program;
    if ![0, group].contains(its_group) && group != 0 {
        return Some(format!(
            "{name} has data of another group, such as that of before a restore: move its folder aside, and have it join under a new \
             id: {TOOL} replace {NODE}{name}"
        ));
    }
    (*newest_level < level as u8).then(|| {
        let level = level as u8;
        format!(
            "the group is at level {level}, and version {version} on {name} knows levels up to {newest_level}: install there the \
             version that the other replicas run"
        )
    })
}

const NOT_POISONED: &str = "nothing panics while it holds this lock";

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn old_programs_and_foreign_data_are_refused() {
        let refused = |newest_level, group, own_group| {
            let program = ReplicaProgram { version: "0.1.0".into(), newest_level, since_ms: 0, group };
            refusal("catalog-3", &program, Level::Four, own_group)
        };
        for (group, own_group) in [(0, 0), (0, 7), (7, 0), (7, 7)] {
            assert_eq!(refused(4, group, own_group), None);
        }
        assert!(refused(5, 8, 7).unwrap().contains("another group"));
        assert!(refused(3, 7, 7).unwrap().contains("knows levels up to 3"));
    }
}
