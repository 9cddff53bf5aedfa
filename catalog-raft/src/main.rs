//! The program `catalog-raft`: reads the arguments and the layout, starts logging, and runs the replica.

use std::{path::PathBuf, process::ExitCode, thread, time::Duration};

use anyhow::{Context, ensure};
use catalog_net::shortage::Resource;
use catalog_raft::{
    aside, hosted,
    new_store::{self, Permission},
    recover::{self, Recovered},
    replica,
    rescue::{self, Rescued},
    restore,
    state::describe_panics_in_rules,
};
use cluster_layout::{CatalogNode, Layout};
use server_kit::{arguments, server};

/// How long the process waits for blocking tasks after the replica has shut down.
const BLOCKING_TIMEOUT: Duration = Duration::from_secs(2);

/// How many threads RocksDB runs at once while it opens a database. If it cannot start one, it aborts the process
/// without naming the cause.
const ROCKSDB_THREADS: usize = 16;

/// The exit status of a rescue or recovery whose backup may lack acknowledged writes, and of a drill (a trial recovery)
/// that could not read the bucket.
const INCOMPLETE: u8 = 3;

/// jemalloc, because threads constantly free memory that other threads have allocated, which costs libc's allocator a
/// tenth of the CPU time under load. jemalloc also reuses the most recently freed memory first, which is still in the
/// CPU cache.
#[global_allocator]
static ALLOCATOR: tikv_jemallocator::Jemalloc = tikv_jemallocator::Jemalloc;

const EXAMPLES: &str = "\
Examples:
  # Run replica 2 of a layout
  catalog-raft -c layout.toml -i 2

  # Write a backup of the newest state in the archive
  catalog-raft --recover s3://shop-backups/shop recovered.backup --identity archive.key

  # Write a backup of the state at a point in time
  catalog-raft --recover s3://shop-backups/shop recovered.backup --identity archive.key --until 2026-12-24T14:30:00Z

  # Write a backup from the disk of a stopped replica, when the majority is lost
  catalog-raft --rescue /var/lib/catalog-store/catalog-3 rescued.backup

  # Prepare a backup, which the store restores when all replicas start with empty folders
  catalog-raft -c layout.toml -i 1 --run-dir /var/lib/catalog-store --restore recovered.backup

cluster-config rescue and cluster-config apply --restore do all steps on all machines. See docs/operator/recovery.md in the manual.";

/// Runs a replica of the catalog: a server that stores a full copy of the store's data.
#[derive(Debug, clap::Parser)]
#[command(name = "catalog-raft", version, after_help = EXAMPLES)]
struct Args {
    #[command(flatten)]
    server: server::Args,
    /// Runs the replica whose peer address in the layout has this host name, instead of the replica that -i selects. If
    /// its disk is lost, the replica waits until the layout gives the host a new id, and then replaces the old member.
    #[arg(long, env = "CATALOG_STORE_HOST")]
    host: Option<String>,
    #[command(flatten)]
    permission: Permission,
    /// Checks the file BACKUP (- for standard input), stages it for a restore, and exits. The backup is restored when
    /// all replicas next start with empty data folders.
    #[arg(long, value_name = "BACKUP", conflicts_with_all = ["check", "check_config"])]
    restore: Option<PathBuf>,
    /// Permits this replica to found one new, empty store at its next start, and exits. Only the replica with the
    /// lowest id needs that.
    #[arg(long, conflicts_with_all = ["check", "check_config", "restore", "rescue", "recover"])]
    new_store: bool,
    #[command(flatten)]
    aside: aside::Options,
    /// Prints what the data folder FOLDER contains, and exits. Used by cluster-config install.
    #[arg(long, value_name = "FOLDER", hide = true)]
    inspect: Option<PathBuf>,
    /// Writes the file BACKUP (- for standard output) from the data folder of a stopped or halted replica, and exits.
    /// The exit status is 3 if the backup was written but may lack writes, because the folder is damaged or has a log
    /// entry that this program cannot apply.
    #[arg(long, num_args = 2, value_names = ["FOLDER", "BACKUP"], conflicts_with_all = ["check", "check_config", "restore"])]
    rescue: Option<Vec<PathBuf>>,
    /// Prints as JSON what --rescue would find, and writes no backup. Used by cluster-config rescue.
    #[arg(long, requires = "rescue", hide = true)]
    examine: bool,
    /// Writes the file BACKUP from the archive at URL (s3://BUCKET/PREFIX or file:///FOLDER), and exits without
    /// changing anything else. The exit status is 3 if the backup was written but ends before a log entry that this
    /// program cannot apply.
    #[arg(long, num_args = 2, value_names = ["URL", "BACKUP"], conflicts_with_all = ["check", "check_config", "restore", "rescue"])]
    recover: Option<Vec<String>>,
    #[command(flatten)]
    recovery: recover::Options,
}

fn main() -> ExitCode {
    server_kit::version::set_commit(option_env!("CATALOG_STORE_COMMIT"));
    let Args { server: args, host, permission, restore, new_store, aside, inspect, rescue, examine, recover, recovery } =
        arguments::of_process();
    if aside.is_given() {
        return server::ended("catalog-raft", aside.run(&args.run_dir));
    }
    if let Some(folder) = inspect {
        let printed = new_store::Contents::of(&folder).map(|contents| server_kit::say!("{contents:?}"));
        return server::ended("catalog-raft", printed.map_err(Into::into));
    }
    if let Some([url, file]) = recover.as_deref() {
        describe_panics_in_rules();
        let recovered = match recover::recover(url, file.as_ref(), &recovery) {
            Ok(Recovered::BeforeFailedEntry) => return INCOMPLETE.into(),
            recovered => recovered.map(drop),
        };
        let is_inconclusive = recovered.as_ref().is_err_and(|error| recovery.is_inconclusive(error));
        let code = server::ended("catalog-raft", recovered);
        return if is_inconclusive { INCOMPLETE.into() } else { code };
    }
    if rescue.is_some() {
        describe_panics_in_rules();
    }
    let result = match rescue.as_deref() {
        Some([folder, file]) if examine => rescue::examine(folder, file),
        Some([folder, file]) => {
            let is_stdout = file.as_os_str() == "-";
            match if is_stdout { rescue::rescue_to_stdout(folder) } else { rescue::rescue(folder, file) } {
                Ok(Rescued::Incomplete) => return ExitCode::from(INCOMPLETE),
                rescued => rescued.map(drop),
            }
        }
        _ => run(args, host, permission, restore, new_store),
    };
    server::ended("catalog-raft", result)
}

fn run(
    args: server::Args,
    host: Option<String>,
    permission: Permission,
    restore: Option<PathBuf>,
    is_new_store: bool,
) -> anyhow::Result<()> {
    let mut layout = args.layout()?;
    let starts_replica = restore.is_none() && !args.check && !args.check_config;
    if starts_replica && let Some(host) = &host {
        let waiting = hosted::wait_for_usable_id(&args.config, host, &args.run_dir);
        let runtime = server::blocking_runtime(&layout)?;
        let usable = runtime.block_on(waiting);
        runtime.shutdown_background();
        let Some(usable) = usable? else { return Ok(()) };
        layout = usable;
    }
    let node = host.as_deref().map_or_else(|| instance(&layout, &args), |host| hosted::find(&layout, host));
    let node = node.map_err(server::permanent)?;
    if layout.is_dev_store {
        ensure!(
            restore.is_none() && !args.run_dir.join(&node.name).exists(),
            "a dev store always starts empty, and cannot open or restore data: use cluster-config dev"
        );
    }
    if let Some(backup) = restore {
        return restore::lay_ready(&layout, &node, &args.run_dir, &backup);
    }
    if is_new_store {
        return new_store::permit(&args.run_dir.join(&node.name));
    }
    if args.check_config {
        return server::check_config(&layout, &node.name);
    }
    if args.check {
        return server::check(&layout, &node.name, &node.listen_client);
    }
    // A processor without SSE 4.1 crashes before this check, in RocksDB's static initializers.
    #[cfg(target_arch = "x86_64")]
    ensure!(
        is_x86_feature_detected!("sse4.2") && is_x86_feature_detected!("pclmulqdq"),
        "this processor lacks SSE 4.2 or PCLMULQDQ, which the log's checksums are compiled for: build the store without the \
         flags in .cargo/config.toml"
    );
    let _log = server::start_log(&args, &node.name, layout.log_format)?;
    server::dev_store::end_with_launcher(&args)?;
    let report = std::panic::take_hook();
    std::panic::set_hook(Box::new(move |panic| {
        report(panic);
        // A replica in which a task has panicked must not keep serving.
        std::process::abort();
    }));
    describe_panics_in_rules();
    server::watch_limits();
    ensure!(can_start_threads(ROCKSDB_THREADS), "this replica {}", Resource::Threads);
    let runtime = server::blocking_runtime(&layout)?;
    if host.is_some() {
        // The task's error can be ignored: it means unusable certificates, which the replica itself reports.
        runtime.spawn(hosted::take_place(layout.clone(), node.clone()));
    }
    let result = runtime.block_on(replica::run(layout, node, &args.run_dir, permission));
    // A dev store logs to standard error, where `main` prints the error too, so do not log it twice.
    if let Err(error) = &result
        && !args.dev_store
    {
        tracing::error!("{error:#}");
    }
    // A snapshot installation may still be running. It is safe to abandon, since the next start repeats it.
    runtime.shutdown_timeout(BLOCKING_TIMEOUT);
    result.map_err(|error| if replica::is_permanent(&error) { server::permanent(error) } else { error })
}

/// Whether the process may have `count` more threads at once.
fn can_start_threads(count: usize) -> bool {
    let start = || thread::Builder::new().spawn(move || can_start_threads(count - 1));
    count == 0 || start().is_ok_and(|thread| thread.join().unwrap_or(false))
}

/// The layout's entry for the replica that `-i` selects.
fn instance(layout: &Layout, args: &server::Args) -> anyhow::Result<CatalogNode> {
    ensure!(
        !layout.retired.contains(&args.instance),
        "catalog-{} is retired in layout {}: another replica has its place, or it was removed, \
         and its id is never used again: disable its service, or correct -i",
        args.instance,
        args.config
    );
    let node = layout.catalogs.iter().find(|node| node.id == args.instance).cloned();
    node.with_context(|| {
        format!("layout {} has no catalog {}: correct -i, or add the replica", args.config, args.instance)
    })
}
