//! Injects random faults into a cluster under load, ends them, and counts them.
//!
//! A seed gives a [`plan::Plan`]: a cluster and overlapping faults, each with a start and an end. An [`episode`] starts
//! the cluster, puts it under load, follows the plan, and checks the result. The plan may cost the cluster its
//! majority. The promises must hold all the time; all servers must serve again after the last fault. In the
//! episodes of [`sickness`] the store must also serve meanwhile.

pub mod backups;
mod certificates;
mod cuts;
pub mod disks;
pub mod effect;
pub mod episode;
pub mod injector;
pub mod kind;
pub mod plan;
pub mod sickness;
pub mod strangers;
pub mod summary;

pub use episode::Episode;
pub use kind::Kind;
pub use plan::Plan;
pub use summary::Summary;
