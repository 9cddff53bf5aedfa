//! A breakdown of a write's latency into stages. It is measured once for each batch, and is returned with the outcomes.
//!
//! Each server takes the breakdown from the next server, and attributes the rest of its own waiting time to one more
//! stage. So the stages never overlap, they add up to the total, and no two machines' clocks are compared.

use std::time::Duration;

use catalog_model::NodeId;

/// The kind of a frame that holds the id of a submit request and its [`Timing`] so far. It is sent before the response.
pub const TIMING: u8 = 63;

const STAGES: usize = Stage::ALL.len();
/// The number of bytes before the stage times in an encoded [`Timing`]: 8 for the leader's id, and 1 for the queue that
/// was full.
const HEAD: usize = 9;
const NO_STAGE: u8 = u8::MAX;

/// One stage in the latency breakdown of a write. Add variants only at the end.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Stage {
    /// Time spent reading and validating the request.
    Receive,
    /// Time spent in the front end's queue.
    Queue,
    /// Time spent on failed attempts to send the write to an order server.
    OrderRetry,
    /// The network round trip between the front end and the order server.
    OrderServer,
    /// Time spent in the order server's queue.
    OrderQueue,
    /// Time spent waiting for a new leader to be elected.
    Election,
    /// Time spent on attempts that the leader refused, or that did not reach the leader.
    LeaderRetry,
    /// The network round trip to the leader.
    LeaderNetwork,
    /// Time spent in the leader's queue.
    LeaderQueue,
    /// Time spent writing the entry to the leader's log.
    Append,
    /// Time spent syncing the leader's log to disk.
    Sync,
    /// The part of the wait for a majority, after the leader's own sync, that the followers' recent disk sync times
    /// account for.
    FollowerSync,
    /// The part of the wait for a majority that disk syncs do not account for.
    Replication,
    /// Time spent waiting for a majority that did not acknowledge the entry.
    Quorum,
    /// Time spent applying the write's log entry and the entries before it.
    Apply,
    /// Time spent waiting for a server that did not respond.
    NoResponse,
    /// Time spent waiting for a server whose report of the stages did not arrive.
    Unreported,
    /// All remaining time in the server that received the client's request.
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

/// The latency breakdown of a write: the time of each stage, and the servers that handled the write.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Timing {
    micros: [u32; STAGES],
    /// The sum of `micros`.
    total: u32,
    /// The id of the last replica that reported timings as the leader; 0 if none did.
    pub leader: NodeId,
    /// The stage whose queue was full, if the write was refused for that reason.
    pub full_queue: Option<Stage>,
    /// The index, in the sender's list, of the order server that handled the write. This field is not encoded.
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

    /// Adds microseconds to a stage. The total of all stages saturates at `u32::MAX` microseconds, about 71 minutes.
    #[inline]
    pub fn add_micros(&mut self, stage: Stage, micros: u64) {
        let micros = micros.min((u32::MAX - self.total).into()) as u32;
        self.micros[stage as usize] += micros;
        self.total += micros;
    }

    /// Adds `time` to the time of `stage`.
    pub fn add(&mut self, stage: Stage, time: Duration) {
        self.add_micros(stage, micros(time));
    }

    /// Attributes to `stage` the part of the total time `whole` that is not yet attributed to any stage.
    #[inline]
    pub fn fill(&mut self, stage: Stage, whole: Duration) {
        self.add_micros(stage, micros(whole).saturating_sub(self.total.into()));
    }

    /// Moves time from the stage `from` to the stage `to`: all of it, but no more than `most`.
    pub fn shift(&mut self, from: Stage, to: Stage, most: Duration) {
        let moved = micros(most).min(self.micros[from as usize].into()) as u32;
        self.micros[from as usize] -= moved;
        self.micros[to as usize] += moved;
    }

    /// Builds the timing of a call to a server that lasted `took`. Time that the server's `report` does not cover is
    /// attributed to the stage `way`, or to [`Stage::Unreported`] if there is no report.
    pub fn of_call(report: Option<Self>, way: Stage, took: Duration) -> Self {
        let mut timing = report.unwrap_or_default();
        timing.fill(if report.is_some() { way } else { Stage::Unreported }, took);
        timing
    }

    /// Adds the stage times of a later attempt of the same write.
    pub fn extend(&mut self, later: &Self) {
        for stage in Stage::ALL {
            self.add_micros(stage, later.micros[stage as usize].into());
        }
        if later.leader != 0 {
            self.leader = later.leader;
        }
    }

    /// Merges the timing of another part of the same write that ran in parallel, by keeping the slower of the two
    /// timings.
    pub fn keep_slower(&mut self, other: Self) {
        let full_queue = self.full_queue.or(other.full_queue);
        if other.total >= self.total {
            *self = other;
        }
        self.full_queue = full_queue;
    }

    /// Appends the encoded timing to `bytes`. It must be the last part of the message, because it has no length prefix.
    pub fn encode_onto(&self, bytes: &mut Vec<u8>) {
        bytes.extend_from_slice(&self.leader.to_le_bytes());
        bytes.push(self.full_queue.map_or(NO_STAGE, |stage| stage as u8));
        bytes.extend_from_slice(self.micros.map(u32::to_le_bytes).as_flattened());
    }

    /// Decodes a timing, ignoring stages that later releases have added. Returns `None` if `bytes` is too short.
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
