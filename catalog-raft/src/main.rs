//! The program `catalog-raft`: reads the arguments and the layout, starts logging, and runs the replica.

use std::{path::PathBuf, process::ExitCode, time::Duration};

use anyhow::{Context, ensure};
use catalog_raft::{
    replica,
    rescue::{self, Rescued},
    restore,
};
use cluster_config::Layout;
use server_kit::{arguments, server};

/// How long blocking tasks may take once the replica is down.
const BLOCKING_TIMEOUT: Duration = Duration::from_secs(2);

/// The exit status of a rescue whose backup may lack acknowledged writes.
const INCOMPLETE: u8 = 3;

/// Threads constantly free memory that others have allocated. The allocator of libc takes a tenth of the CPU time for that under
/// load. This one also reuses first what was freed last, which is still in the CPU's cache.
#[global_allocator]
static ALLOCATOR: tikv_jemallocator::Jemalloc = tikv_jemallocator::Jemalloc;

/// A replica of the catalog.
#[derive(Debug, clap::Parser)]
#[command(name = "catalog-raft", version)]
struct Args {
    #[command(flatten)]
    server: server::Args,
    /// Only checks and stages a backup, or - for standard input. It is restored when all replicas start with empty folders.
    #[arg(long, value_name = "BACKUP", conflicts_with_all = ["check", "check_config"])]
    restore: Option<PathBuf>,
    /// Only writes a backup of a stopped replica's folder, for when most replicas are lost. Exits with
    /// status 3 if the backup was written, but the folder is damaged and writes may be missing.
    #[arg(long, num_args = 2, value_names = ["FOLDER", "BACKUP"], conflicts_with_all = ["check", "check_config", "restore"])]
    rescue: Option<Vec<PathBuf>>,
}

fn main() -> ExitCode {
    server_kit::version::set_commit(option_env!("CATALOG_STORE_COMMIT"));
    let Args { server: args, restore, rescue } = arguments::of_process();
    let result = match rescue.as_deref() {
        Some([folder, file]) => match rescue::rescue(folder, file) {
            Ok(Rescued::Incomplete) => return ExitCode::from(INCOMPLETE),
            rescued => rescued.map(drop),
        },
        _ => run(args, restore),
    };
    server::ended("catalog-raft", result)
}

fn run(args: server::Args, restore: Option<PathBuf>) -> anyhow::Result<()> {
    let layout = Layout::load(&args.config)?;
    let node = layout.catalogs.iter().find(|node| node.id == args.instance).cloned();
    ensure!(
        !layout.retired.contains(&args.instance),
        "catalog-{} is retired in layout {}: another replica has its place, or it was removed, and its id is never used again",
        args.instance,
        args.config
    );
    let node = node.with_context(|| format!("layout {} has no catalog {}", args.config, args.instance))?;
    if let Some(backup) = restore {
        return restore::lay_ready(&layout, &node, &args.run_dir, &backup);
    }
    if args.check_config {
        return server::check_config(&layout, &node.name);
    }
    if args.check {
        return server::check(&layout, &node.name, &node.listen_client);
    }
    // A processor without SSE 4.1 does not get here: RocksDB's initializers before `main` need it too.
    #[cfg(target_arch = "x86_64")]
    ensure!(
        is_x86_feature_detected!("sse4.2") && is_x86_feature_detected!("pclmulqdq"),
        "this processor lacks SSE 4.2 or PCLMULQDQ, which the log's checksums are compiled for: build the store without the \
         flags in .cargo/config.toml"
    );
    let _log = server::start_log(&args, &node.name, layout.log_format)?;
    let report = std::panic::take_hook();
    std::panic::set_hook(Box::new(move |panic| {
        report(panic);
        // A replica that has lost a task must not continue to answer.
        std::process::abort();
    }));
    server::raise_file_limit();
    let runtime = server::blocking_runtime(&layout)?;
    let result = runtime.block_on(replica::run(layout, node, &args.run_dir));
    if let Err(error) = &result {
        tracing::error!("{error:#}");
    }
    // A snapshot may still be being installed. The next start repeats that.
    runtime.shutdown_timeout(BLOCKING_TIMEOUT);
    result
}
