//! Tracks which program version each replica runs, as announced in its handshake, and which old clients it has.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Mutex,
    time::Duration,
};

use catalog_model::NodeId;
use catalog_net::frame::ReplicaProgram;
use catalog_rules::Level;
use cluster_layout::hint;
use tokio::time::{Instant, sleep};

use super::old_clients::OldClients;

/// How long a replica counts as running after its last report. Reports come every second.
const HEARD_WITHIN: Duration = Duration::from_secs(5);
/// How long after startup this replica waits for the first reports of the other replicas. Each of them loses one report
/// on its old connection.
const FIRST_HEARD_WITHIN: Duration = Duration::from_secs(3);

/// The program versions that the other replicas run.
#[derive(Debug)]
pub struct Programs {
    started: Instant,
    known: Mutex<BTreeMap<NodeId, Heard>>,
    /// This replica's own clients of the previous release.
    pub old_clients: OldClients,
}

/// A replica's last report.
#[derive(Debug)]
struct Heard {
    program: ReplicaProgram,
    old_clients: Vec<String>,
    at: Instant,
}

impl Heard {
    fn is_recent(&self) -> bool {
        self.at.elapsed() < HEARD_WITHIN
    }
}

impl Default for Programs {
    fn default() -> Self {
        Self { started: Instant::now(), known: Mutex::default(), old_clients: OldClients::default() }
    }
}

impl Programs {
    /// Records that the replica `id` is up, runs `program`, and has these clients of the previous release.
    pub fn heard(&self, id: NodeId, program: &ReplicaProgram, old_clients: Vec<String>) {
        let heard = Heard { program: program.clone(), old_clients, at: Instant::now() };
        self.known.lock().expect(NOT_POISONED).insert(id, heard);
    }

    /// The program of the replica `id`, or `None` if that replica has not reported recently.
    pub fn of(&self, id: NodeId) -> Option<ReplicaProgram> {
        let known = self.known.lock().expect(NOT_POISONED);
        known.get(&id).filter(|heard| heard.is_recent()).map(|heard| heard.program.clone())
    }

    /// The names of the clients of the previous release that are connected to any replica.
    pub fn old_clients_anywhere(&self) -> BTreeSet<String> {
        let own = self.old_clients.names();
        let known = self.known.lock().expect(NOT_POISONED);
        let reported = known.values().filter(|heard| heard.is_recent()).flat_map(|heard| &heard.old_clients);
        reported.cloned().chain(own).collect()
    }

    /// Waits until the replicas `others` have had time to report. Just after startup, they would wrongly appear to be
    /// stopped.
    pub async fn wait_for_first_reports(&self, others: &[NodeId]) {
        while self.started.elapsed() < FIRST_HEARD_WITHIN && others.iter().any(|id| self.of(*id).is_none()) {
            sleep(Duration::from_millis(20)).await;
        }
    }
}

/// Returns why the replica `name`, which runs `program`, cannot be in the group with the id `group` and the feature
/// level `level`. `None` if it can.
pub fn refusal(name: &str, program: &ReplicaProgram, level: Level, group: u128) -> Option<String> {
    let ReplicaProgram { version, newest_level, group: its_group, .. } = program;
    if ![0, group].contains(its_group) && group != 0 {
        return Some(format!(
            "{name} has data of another group, such as that of before a restore: move its folder aside, and have it join under a new \
             id: {}",
            hint::replace(name)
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

    #[tokio::test(start_paused = true)]
    async fn only_a_replica_that_has_just_started_waits_for_reports() {
        let program = ReplicaProgram { version: "0.1.0".into(), newest_level: 4, since_ms: 0, group: 0 };
        let (started, programs) = (Instant::now(), Programs::default());
        let report = async {
            sleep(Duration::from_secs(2)).await;
            programs.heard(2, &program, Vec::new());
        };
        let look = async {
            programs.wait_for_first_reports(&[2]).await;
            programs.of(2)
        };
        assert!(tokio::join!(report, look).1.is_some());
        assert!(started.elapsed() < FIRST_HEARD_WITHIN, "the report ends the wait");
        for _ in 0..2 {
            programs.wait_for_first_reports(&[2, 3]).await;
            assert_eq!(started.elapsed().as_secs(), FIRST_HEARD_WITHIN.as_secs(), "replica 3 is stopped");
        }
    }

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
