//! This replica as a member of its group: it proposes commands, answers reads, changes the members, hands the
//! leadership over, and checks its disk and state against the other replicas.

mod agreed_time;
pub mod archive_progress;
pub mod archive_source;
pub mod archiver_queue;
pub mod backlog;
pub mod backups;
pub mod blocking;
pub mod clocks;
pub mod deliveries;
pub mod disk_check;
pub mod founding;
pub mod handover;
pub mod held_stock;
pub mod hold_clock;
pub mod integrity;
pub mod leadership;
pub mod members;
pub mod notes;
pub mod old_clients;
pub mod preferred_leader;
pub mod programs;
pub mod proposals;
pub mod reads;
pub mod rest;
pub mod retention;
mod rollback;
pub mod scrubber;
pub mod snapshots;
pub mod symptoms;
pub mod test_clock;
pub mod upgrade;
