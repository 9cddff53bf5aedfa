//! Continuous backup and recovery, with a folder and with a real S3 server on loopback.

#[path = "../../../cluster-config/ctl/tests/fake/backup_file.rs"]
mod backup_file;
mod damage;
mod disasters;
mod drills;
mod mending;
mod operating;
mod pairs;
mod points;
mod retention;
mod support;
mod timelines;
mod tokens;
mod turns;
mod unreliable;
