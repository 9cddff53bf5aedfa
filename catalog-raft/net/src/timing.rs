//! Where the time of a write has gone. It is measured once for each batch, and travels back with the outcomes.
//!
//! Each server takes the report of the next one, and gives the rest of its own waiting time to one more stage. So the
//! stages never overlap, they add up to the whole, and no two clocks are compared.

use std::time::Duration;

use catalog_model::NodeId;

/// The kind of a frame with the id of a submission and its [`Timing`] so far. It precedes the response.
pub const TIMING: u8 = 63;
/// Readers below this level get no timing, because they would take it for an invalid response.
pub const TIMING_LEVEL: u8 = 10;

const STAGES: usize = Stage::ALL.len();
/// The bytes before the stages: the leader and the full queue.
const HEAD: usize = 9;
const NO_STAGE: u8 = u8::MAX;

/// A part of the way of a write. Append-only.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Stage {
    /// Reading and checking the request.
    Receive,
    /// The front end's queue.
    Queue,
    /// Attempts at order servers that failed.
    OrderRetry,
    /// The way to the order server and back.
    OrderServer,
    /// The order server's queue.
    OrderQueue,
    /// Waiting for a new leader.
    Election,
    /// Attempts that the leader refused, or that did not reach it.
    LeaderRetry,
    /// The way to the leader and back.
    LeaderNetwork,
    /// The leader's queue.
    LeaderQueue,
    /// Writing the entry to the leader's log.
    Append,
    /// The leader's sync.
    Sync,
    /// The further wait for a majority, as far as the followers' recent syncs explain it.
    FollowerSync,
    /// The rest of that wait.
    Replication,
    /// Waiting in vain for a majority.
    Quorum,
    /// Applying the entry and those before it.
    Apply,
    /// Waiting for a server that did not respond.
    NoResponse,
    /// Waiting for a server of a release that reports no stages.
    Unreported,
    /// All other time in the server that has the request.
    Local,
}

impl Stage {
    /// All stages, in order.
    pub const ALL: [Self; 18] = [
        Self::Receive,
        Self::Queue,
        Self::OrderRetry,
        Self::OrderServer,
        Self::OrderQueue,
        Self::Election,
        Self::LeaderRetry,
        Self::LeaderNetwork,
        Self::LeaderQueue,
        Self::Append,
        Self::Sync,
        Self::FollowerSync,
        Self::Replication,
        Self::Quorum,
        Self::Apply,
        Self::NoResponse,
        Self::Unreported,
        Self::Local,
    ];
}

/// The time of each stage, and the servers that took part.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Timing {
    micros: [u32; STAGES],
    /// The sum of `micros`.
    total: u32,
    /// The last replica that reported as the leader; 0 if none did.
    pub leader: NodeId,
    /// The queue that had no room.
    pub full_queue: Option<Stage>,
    /// The position of the order server in the sender's list. It is not encoded.
    pub order_server: Option<u8>,
}

impl Timing {
    /// The length of an encoded timing, in bytes.
    pub const BYTES: usize = HEAD + 4 * STAGES;

    /// The time of one stage.
    pub fn get(&self, stage: Stage) -> Duration {
        Duration::from_micros(self.micros[stage as usize].into())
    }

    /// The stage that took longest.
    pub fn longest(&self) -> Stage {
        Stage::ALL.into_iter().max_by_key(|stage| self.micros[*stage as usize]).unwrap_or(Stage::Local)
    }

    /// Adds to a stage. The whole ends at 71 minutes.
    #[inline]
    pub fn add_micros(&mut self, stage: Stage, micros: u64) {
        let micros = micros.min((u32::MAX - self.total).into()) as u32;
        self.micros[stage as usize] += micros;
        self.total += micros;
    }

    /// Adds to a stage.
    pub fn add(&mut self, stage: Stage, time: Duration) {
        self.add_micros(stage, micros(time));
    }

    /// Gives `stage` the part of `whole` that no stage has yet.
    #[inline]
    pub fn fill(&mut self, stage: Stage, whole: Duration) {
        self.add_micros(stage, micros(whole).saturating_sub(self.total.into()));
    }

    /// Moves up to `most` from one stage to another.
    pub fn shift(&mut self, from: Stage, to: Stage, most: Duration) {
        let moved = micros(most).min(self.micros[from as usize].into()) as u32;
        self.micros[from as usize] -= moved;
        self.micros[to as usize] += moved;
    }

    /// The timing of a call that `took` so long. What the server's `report` lacks was spent on the `way`.
    pub fn of_call(report: Option<Self>, way: Stage, took: Duration) -> Self {
        let mut timing = report.unwrap_or_default();
        timing.fill(if report.is_some() { way } else { Stage::Unreported }, took);
        timing
    }

    /// Adds a later attempt.
    pub fn extend(&mut self, later: &Self) {
        for stage in Stage::ALL {
            self.add_micros(stage, later.micros[stage as usize].into());
        }
        if later.leader != 0 {
            self.leader = later.leader;
        }
    }

    /// Joins a part of the same write that travelled beside this one.
    pub fn keep_slower(&mut self, other: Self) {
        let full_queue = self.full_queue.or(other.full_queue);
        if other.total >= self.total {
            *self = other;
        }
        self.full_queue = full_queue;
    }

    /// Appends it to a message, whose end it must be.
    pub fn encode_onto(&self, bytes: &mut Vec<u8>) {
        bytes.extend_from_slice(&self.leader.to_le_bytes());
        bytes.push(self.full_queue.map_or(NO_STAGE, |stage| stage as u8));
        bytes.extend_from_slice(self.micros.map(u32::to_le_bytes).as_flattened());
    }

    /// `None` if `bytes` is too short. Stages of later releases are skipped.
    pub fn decode(bytes: &[u8]) -> Option<Self> {
        let (leader, rest) = bytes.split_first_chunk()?;
        let (full_queue, stages) = rest.split_first()?;
        let mut timing = Self {
            leader: NodeId::from_le_bytes(*leader),
            full_queue: Stage::ALL.get(usize::from(*full_queue)).copied(),
            ..Self::default()
        };
        for (stage, micros) in Stage::ALL.into_iter().zip(stages.as_chunks().0) {
            timing.add_micros(stage, u32::from_le_bytes(*micros).into());
        }
        Some(timing)
    }
}

#[inline]
fn micros(time: Duration) -> u64 {
    time.as_secs().saturating_mul(1_000_000).saturating_add(time.subsec_micros().into())
}

#[cfg(test)]
mod tests {
    use super::*;

    const MS: Duration = Duration::from_millis(1);

    #[test]
    fn a_call_is_blamed_on_the_network_only_if_the_server_has_reported() {
        let mut report = Timing::default();
        report.add(Stage::Sync, MS * 7);
        let way = |report, took| Timing::of_call(report, Stage::LeaderNetwork, took).get(Stage::LeaderNetwork);
        assert_eq!(way(Some(report), MS * 10), MS * 3);
        assert_eq!(way(Some(report), MS * 6), Duration::ZERO, "the server's clock runs faster");
        assert_eq!(Timing::of_call(None, Stage::LeaderNetwork, MS).get(Stage::Unreported), MS);
    }

    #[test]
    fn a_timing_survives_its_encoding_and_further_stages() {
        let mut timing = Timing { leader: 300, full_queue: Some(Stage::OrderQueue), ..Timing::default() };
        for (index, stage) in Stage::ALL.into_iter().enumerate() {
            assert_eq!(stage as usize, index);
            timing.add_micros(stage, 1 << index);
        }
        let mut bytes = Vec::new();
        timing.encode_onto(&mut bytes);
        assert_eq!(bytes.len(), Timing::BYTES);
        assert_eq!(bytes[..14], [44, 1, 0, 0, 0, 0, 0, 0, 4, 1, 0, 0, 0, 2]);
        bytes.extend([9; 8]);
        assert_eq!(Timing::decode(&bytes), Some(timing));
    }

    #[test]
    fn no_report_overflows() {
        for length in 0..2 * Timing::BYTES {
            let decoded = Timing::decode(&vec![0xff; length]);
            assert_eq!(decoded.is_some(), length >= HEAD);
            let mut timing = decoded.unwrap_or_default();
            timing.fill(Stage::Sync, Duration::MAX);
            timing.shift(Stage::Receive, Stage::Sync, Duration::MAX);
            assert_eq!(timing.get(Stage::Sync).as_micros(), u128::from(u32::MAX));
        }
    }
}
