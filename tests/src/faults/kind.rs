//! The kinds of faults, with their frequency and duration.

use std::time::Duration;

use serde::Serialize;

use super::sickness::Sickness;

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Kind {
    /// SIGKILL for a catalog, which restarts at the end.
    KillOne,
    /// SIGKILL for two catalogs at the same time.
    KillTwo,
    /// SIGKILL for all catalogs at the same time.
    KillAll,
    /// SIGKILL for an order server.
    KillOrder,
    /// SIGKILL for a front end.
    KillFront,
    /// SIGTERM for a catalog. A leader hands over.
    Stop,
    /// SIGTERM and restart for each catalog in turn. Each counts as a fault.
    Rolling,
    /// SIGSTOP and SIGCONT for a catalog.
    PauseCatalog,
    /// SIGSTOP and SIGCONT for an order server or a front end.
    PauseEdge,
    /// Splits the catalogs into a minority with the victim, and the rest.
    Halves,
    /// Each catalog reaches only its neighbours. Of three catalogs, two do not reach each other.
    Ring,
    /// Cuts single links to and from catalogs in any pattern, each in one direction or both.
    CutLinks,
    /// Other catalogs receive nothing from the victim.
    Unheard,
    /// The victim receives nothing from other catalogs.
    Deaf,
    /// Cuts a catalog from order servers and front ends, but not from other catalogs.
    CutFromClients,
    /// Cuts only a front end's stream of changes.
    CutStream,
    /// A front end reaches only the victim, and the victim reaches no other catalog.
    Strand,
    /// Cuts an order server from the catalogs.
    CutOrder,
    /// Latency and jitter on every link.
    Delay,
    Loss,
    /// Limits the link to a catalog to one megabit per second or less.
    Narrow,
    /// A catalog loses power: data that it has not synced is lost or torn.
    PowerOne,
    /// All catalogs lose power at the same time.
    PowerAll,
    /// Syncs of a catalog are slow.
    SlowDisk,
    /// Syncs of a catalog fail, and their data is lost.
    SyncFails,
    /// The wall clock of a catalog jumps by an hour or by 200 ms, forward or back, and later the other way.
    ClockJump,
    /// A catalog is killed while it builds or installs a snapshot, with or without a loss of power.
    SnapshotDeath,
    /// A bit flips on the disk of a stopped catalog. It is started without a network, and then gets its old disk back.
    Flip,
    /// A catalog starts with an older copy of its folder and must be refused. Then it gets its current folder back.
    OldFolder,
    /// The disk of a catalog is full.
    FullOne,
    /// The disks of all catalogs are full.
    FullAll,
    /// Clients send garbage to all ports, or connect and send nothing.
    Strangers,
    /// Many more clients send requests that are refused in the end.
    Overload,
    /// Each lookup of a host name takes up to three seconds, at all servers.
    SlowDns,
    /// Syncs of a catalog do not return.
    HungSync,
    /// Writes to the log file and to standard error do not return, at all servers.
    BlockedLog,
    /// A catalog is cut off until it needs a snapshot, and its disk stalls while it gets one.
    SnapshotStall,
    /// The leader hands over to a follower, which is killed before it has asked for votes.
    LostSuccessor,
    /// A catalog cannot open a file or a socket. It keeps those that it has.
    NoFiles,
    /// These have episodes of their own, so [`Kind::ALL`] lacks them.
    Sick(Sickness),
}

/// What a kind of fault needs of the disks. An episode has only one sort.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Needs {
    Nothing,
    /// The layer between servers and libc (`disk.rs`).
    Layer,
    /// Small disks that can be filled. They need the right to mount.
    SmallDisks,
}

impl Kind {
    pub const ALL: [Self; 39] = [
        Self::KillOne,
        Self::KillTwo,
        Self::KillAll,
        Self::KillOrder,
        Self::KillFront,
        Self::Stop,
        Self::Rolling,
        Self::PauseCatalog,
        Self::PauseEdge,
        Self::Halves,
        Self::Ring,
        Self::CutLinks,
        Self::Unheard,
        Self::Deaf,
        Self::CutFromClients,
        Self::CutStream,
        Self::Strand,
        Self::CutOrder,
        Self::Delay,
        Self::Loss,
        Self::Narrow,
        Self::PowerOne,
        Self::PowerAll,
        Self::SlowDisk,
        Self::SyncFails,
        Self::ClockJump,
        Self::SnapshotDeath,
        Self::Flip,
        Self::OldFolder,
        Self::FullOne,
        Self::FullAll,
        Self::Strangers,
        Self::Overload,
        Self::SlowDns,
        Self::HungSync,
        Self::BlockedLog,
        Self::SnapshotStall,
        Self::LostSuccessor,
        Self::NoFiles,
    ];

    /// Name in tables of faults.
    pub const fn name(self) -> &'static str {
        match self {
            Self::KillOne => "kill of a catalog",
            Self::KillTwo => "kill of two catalogs",
            Self::KillAll => "kill of all catalogs",
            Self::KillOrder => "kill of an order server",
            Self::KillFront => "kill of a front end",
            Self::Stop => "stop of a catalog",
            Self::Rolling => "restart in a rolling loop",
            Self::PauseCatalog => "pause of a catalog",
            Self::PauseEdge => "pause of an order server or front end",
            Self::Halves => "partition in halves",
            Self::Ring => "partition in a ring",
            Self::CutLinks => "single links cut",
            Self::Unheard => "one-way: a catalog is not heard",
            Self::Deaf => "one-way: a catalog does not hear",
            Self::CutFromClients => "catalog cut from clients",
            Self::CutStream => "front end cut from its stream",
            Self::Strand => "front end with a cut-off catalog",
            Self::CutOrder => "order server cut from catalogs",
            Self::Delay => "latency and jitter",
            Self::Loss => "loss",
            Self::Narrow => "narrow link",
            Self::PowerOne => "power lost at a catalog",
            Self::PowerAll => "power lost at all catalogs",
            Self::SlowDisk => "slow disk",
            Self::SyncFails => "fdatasync fails (EIO)",
            Self::ClockJump => "jump of a wall clock",
            Self::SnapshotDeath => "death within a snapshot",
            Self::Flip => "flipped bit on a disk at rest",
            Self::OldFolder => "older folder put back",
            Self::FullOne => "full disk of a catalog",
            Self::FullAll => "full disks of all catalogs",
            Self::Strangers => "garbage and silence on all ports",
            Self::Overload => "overload",
            Self::SlowDns => "slow DNS",
            Self::HungSync => "hung sync",
            Self::BlockedLog => "blocked log",
            Self::SnapshotStall => "stalled disk within a snapshot",
            Self::LostSuccessor => "handover whose target dies",
            Self::NoFiles => "no file descriptors at a catalog",
            Self::Sick(sickness) => sickness.name(),
        }
    }

    pub const fn weight(self) -> u32 {
        match self {
            // Rare, because little can go wrong without a majority.
            Self::KillAll | Self::KillTwo | Self::Rolling | Self::PowerAll => 1,
            Self::KillOne | Self::PowerOne | Self::PauseCatalog | Self::Halves => 4,
            _ => 2,
        }
    }

    /// What it needs of the disks.
    pub const fn needs(self) -> Needs {
        match self {
            Self::PowerOne | Self::PowerAll | Self::SlowDisk | Self::SyncFails | Self::ClockJump => Needs::Layer,
            Self::SnapshotDeath | Self::Flip | Self::OldFolder => Needs::Layer,
            Self::SlowDns | Self::HungSync | Self::BlockedLog => Needs::Layer,
            Self::SnapshotStall | Self::LostSuccessor | Self::Sick(_) => Needs::Layer,
            Self::FullOne | Self::FullAll => Needs::SmallDisks,
            _ => Needs::Nothing,
        }
    }

    /// Shortest duration. Most faults have an effect by then; some need more time for it.
    pub const fn shortest(self) -> Duration {
        match self {
            Self::SnapshotDeath | Self::Flip => Duration::from_millis(2500),
            Self::OldFolder | Self::SnapshotStall => Duration::from_millis(5000),
            Self::FullOne | Self::FullAll | Self::Overload => Duration::from_millis(800),
            Self::SyncFails | Self::LostSuccessor => Duration::from_millis(400),
            Self::SlowDns | Self::HungSync | Self::BlockedLog | Self::NoFiles => Duration::from_millis(1500),
            _ => Duration::from_millis(60),
        }
    }

    /// Longest duration. A server that clients use is silent for less than the clients' time-out.
    pub const fn longest(self) -> Duration {
        match self {
            Self::KillAll | Self::KillTwo | Self::PowerAll => Duration::from_millis(2000),
            Self::PauseEdge => Duration::from_millis(2500),
            Self::Rolling => Duration::from_millis(1200),
            Self::Overload => Duration::from_millis(4000),
            _ => Duration::from_millis(6000),
        }
    }

    /// How long after its start the fault takes effect: time for a sync to fail and the server to end; time to fall so
    /// far behind that a snapshot is needed; time for a copied folder to become outdated; time for a handover to begin;
    /// time for an import.
    pub const fn takes_effect_after(self) -> Duration {
        match self {
            Self::SyncFails | Self::LostSuccessor | Self::Sick(Sickness::Delay) => Duration::from_millis(300),
            Self::Sick(Sickness::Behind) => Duration::from_millis(6000),
            Self::SnapshotStall | Self::Sick(Sickness::SitesApart) => Duration::from_millis(3000),
            Self::SnapshotDeath => Duration::from_millis(1200),
            Self::OldFolder => Duration::from_millis(3500),
            _ => Duration::ZERO,
        }
    }

    /// Whether front ends may end or not answer meanwhile.
    pub const fn hits_front_ends(self) -> bool {
        matches!(self, Self::KillFront | Self::PauseEdge)
    }
}
