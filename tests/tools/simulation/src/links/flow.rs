//! One direction of a connection over a faulty link, and the uplink that such flows share.

use std::{collections::VecDeque, time::Duration};

use tests::net::{LONGEST_QUEUE, Link, sending_time};

/// A writer waits while so many of its bytes are unsent.
const SEND_BUFFER_BYTES: usize = 256 << 10;

/// Packets are known by their sequence numbers.
#[derive(Debug, Default)]
pub struct Flow {
    pub link: Link,
    /// The last time at which turmoil held a packet of it.
    pub seen_at: Duration,
    last_written: Option<u64>,
    /// With their sizes.
    unsent: VecDeque<(u64, usize)>,
    unsent_bytes: usize,
    /// With their times of arrival.
    in_flight: VecDeque<(u64, Duration)>,
    /// Its place in the order of its uplink.
    turn: usize,
}

/// Start-time fair queueing (Goyal and others, 1996) before a bounded queue: busy flows get equal numbers of bytes.
#[derive(Debug, Default)]
pub struct Uplink {
    empty_at: Duration,
    turn: usize,
}

impl Flow {
    /// Takes note of a packet that turmoil holds, and returns whether it arrives now. Call it in the order of the
    /// packets.
    pub fn arrives(&mut self, number: u64, bytes: usize, now: Duration) -> bool {
        if Some(number) > self.last_written {
            self.last_written = Some(number);
            self.unsent.push_back((number, bytes));
            self.unsent_bytes += bytes;
        }
        let is_due = self.in_flight.front().is_some_and(|(first, due)| *first == number && *due <= now);
        is_due && self.link.carries(bytes) && self.in_flight.pop_front().is_some()
    }

    pub fn is_full(&self) -> bool {
        self.unsent_bytes >= SEND_BUFFER_BYTES
    }

    /// Sends without a limit on the rate.
    pub fn send_all(&mut self, now: Duration) {
        while self.sendable().is_some() {
            self.send(now);
        }
    }

    /// The size of the next packet, if the link carries it.
    fn sendable(&self) -> Option<usize> {
        self.unsent.front().map(|(_, bytes)| *bytes).filter(|bytes| self.link.carries(*bytes))
    }

    fn send(&mut self, at: Duration) {
        if let Some((number, bytes)) = self.unsent.pop_front() {
            self.unsent_bytes -= bytes;
            self.in_flight.push_back((number, at + self.link.delay()));
        }
    }
}

impl Uplink {
    /// Fills the queue from `flows`.
    pub fn serve(&mut self, flows: &mut [&mut Flow], rate: u64, now: Duration) {
        while self.empty_at < now + LONGEST_QUEUE {
            let ready = flows.iter_mut().filter_map(|flow| Some((flow.sendable()?, flow)));
            let Some((bytes, flow)) = ready.min_by_key(|(_, flow)| flow.turn) else { return };
            self.turn = self.turn.max(flow.turn);
            flow.turn = self.turn + bytes;
            self.empty_at = self.empty_at.max(now) + sending_time(bytes, rate);
            flow.send(self.empty_at);
        }
    }
}
