//! The `frontend` program: reads its arguments and the layout, starts logging, and serves requests until it is stopped.

use std::process::ExitCode;

use anyhow::Context;
use frontend::{file_reader, front::Front, server};
use server_kit::{
    security::Security,
    server::{
        Args, bind, check, check_config, dev_store, ended, notify_listening, permanent, runtime, start_log, terminated,
        watch_limits,
    },
};

/// The server uses jemalloc because its threads often free memory that other threads allocated. Under load, libc's
/// allocator spends a tenth of the CPU time on that. jemalloc also reuses the most recently freed memory, which is
/// still in the CPU cache.
#[global_allocator]
static ALLOCATOR: tikv_jemallocator::Jemalloc = tikv_jemallocator::Jemalloc;

fn main() -> ExitCode {
    if std::env::args_os().nth(1).is_some_and(|first| first == file_reader::ARGUMENT) {
        return file_reader::main();
    }
    server_kit::version::set_commit(option_env!("CATALOG_STORE_COMMIT"));
    ended("frontend", run())
}

fn run() -> anyhow::Result<()> {
    let args = Args::of_process("frontend");
    let layout = args.layout()?;
    let node = layout.frontends.iter().find(|node| node.id == args.instance);
    let node = node
        .cloned()
        .with_context(|| format!("layout {} has no front end {}; choose another with -i", args.config, args.instance))
        .map_err(permanent)?;
    if args.check_config {
        return check_config(&layout, &node.name);
    }
    if args.check {
        return check(&layout, &node.name, &node.listen);
    }
    let _log = start_log(&args, &node.name, layout.log_format)?;
    dev_store::end_with_launcher(&args)?;
    let security = Security::start(&layout, &node.name, &args.run_dir)?;
    watch_limits();
    runtime(&layout)?.block_on(async {
        let listener = bind(&layout, &node.listen).await?;
        let signal = terminated();
        notify_listening(&layout, &node.name);
        tracing::info!(address = %node.address, "{} is listening", node.name);
        let front = Front::start(layout, &node.name, security.clone());
        server::run(front, listener, signal).await;
        anyhow::Ok(())
    })?;
    security.audit.finish();
    tracing::info!("{} has stopped", node.name);
    Ok(())
}
