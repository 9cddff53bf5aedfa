//! End-to-end tests: the store's behaviour, the compatible surface byte by byte, `/v1`, and disks.
//!
//! The tests use real processes, disks and ports. They wait for conditions, never for time to pass.

mod backup;
mod caching;
mod channels;
mod closed;
mod crash;
mod csrf;
mod dev_store;
mod disk;
mod failed_entries;
mod faulty_peers;
mod founding;
mod golden;
mod histories;
mod idle;
mod import;
mod items;
mod layouts;
mod logs;
mod long_responses;
mod malformed;
mod metrics;
mod monitoring;
mod operating;
mod orders;
mod overload;
mod permanent_keys;
mod profiles;
mod proxies;
mod reads;
mod released;
mod repair;
mod reports;
mod reset;
mod restarts;
mod restore;
mod selling;
mod services;
mod shipped;
mod sick_replicas;
mod snapshots;
mod stale_folders;
mod trade;
mod upgrades;
mod waiting;
mod watch;
mod webhooks;

use tests::shop;
