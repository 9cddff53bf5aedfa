//! How bytes travel from one server to another, for the proxies and for the simulation.

use std::time::Duration;

use rand::RngExt;

/// Time until a lost piece is sent again (RFC 6298 with Linux's values). It doubles with each further loss.
const RETRANSMISSION: Duration = Duration::from_millis(200);
/// Most losses of one piece in a row.
const MAX_LOSSES: u32 = 4;
/// The longest queue before a narrow link. TCP keeps the rest at the sender, where it delays only its own connection.
pub const LONGEST_QUEUE: Duration = Duration::from_millis(50);
/// One megabit per second, in bytes.
pub const MEGABIT: u64 = 125_000;

/// The machine of a server, or of a part of one. Servers with one number share a machine.
pub fn machine_of(name: &str) -> Option<u64> {
    name.split('/').next()?.rsplit_once('-')?.1.parse().ok()
}

/// How long a link with `rate` needs for `bytes`.
pub fn sending_time(bytes: usize, rate: u64) -> Duration {
    Duration::from_secs_f64(bytes as f64 / rate as f64)
}

#[derive(Debug, Clone, Copy, PartialEq, Default)]
pub struct Link {
    pub cut: Cut,
    pub latency: Duration,
    /// Greatest additional random delay of each piece. The order is kept.
    pub jitter: Duration,
    /// Share of lost pieces, from 0 to 1. TCP hides a loss by sending again after 200 ms, then after twice that, and so
    /// on. So a loss is a delay here too.
    pub loss: f64,
    /// Most bytes per second. All connections that leave one machine at the same rate share it, as they would share its
    /// uplink.
    pub rate: Option<u64>,
    /// A piece of more bytes does not arrive, and holds up the rest of its connection, as with a wrong MTU.
    pub largest: Option<usize>,
}

/// Ordered by gravity.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default)]
pub enum Cut {
    #[default]
    Open,
    /// Bytes vanish without an error. Connections stall until the link is restored.
    Silent,
    /// Connections are closed, and new ones are refused.
    Refused,
}

impl Link {
    pub fn cut(how: Cut) -> Self {
        Self { cut: how, ..Self::default() }
    }

    pub fn narrow(rate: u64) -> Self {
        Self { rate: Some(rate), ..Self::default() }
    }

    /// A link with the faults of both.
    #[must_use]
    pub fn and(self, other: Self) -> Self {
        Self {
            cut: self.cut.max(other.cut),
            latency: self.latency.max(other.latency),
            jitter: self.jitter.max(other.jitter),
            loss: self.loss.max(other.loss),
            rate: self.rate.into_iter().chain(other.rate).min(),
            largest: self.largest.into_iter().chain(other.largest).min(),
        }
    }

    pub fn carries(&self, bytes: usize) -> bool {
        self.cut == Cut::Open && self.largest.is_none_or(|largest| bytes <= largest)
    }

    /// Draws how long a piece travels once it is sent.
    pub fn delay(&self) -> Duration {
        let mut rng = rand::rng();
        let losses = (0..MAX_LOSSES).take_while(|_| rng.random_bool(self.loss)).count();
        self.latency + self.jitter.mul_f64(rng.random()) + RETRANSMISSION * ((1 << losses) - 1)
    }
}
