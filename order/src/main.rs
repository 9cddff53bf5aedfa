//! The `order` binary: reads the arguments and the layout, starts logging, and runs the server until it is signalled to
//! stop.

use std::process::ExitCode;

use anyhow::Context;
use server_kit::{
    security::Security,
    server::{
        Args, bind, check, check_config, dev_store, ended, notify_listening, permanent, runtime, start_log, terminated,
        watch_limits,
    },
};

/// Uses jemalloc because threads constantly free memory that other threads allocated, which cost libc's allocator a
/// tenth of the CPU time under load. jemalloc also reuses the most recently freed memory, which is still in the CPU
/// cache.
#[global_allocator]
static ALLOCATOR: tikv_jemallocator::Jemalloc = tikv_jemallocator::Jemalloc;

fn main() -> ExitCode {
    server_kit::version::set_commit(option_env!("CATALOG_STORE_COMMIT"));
    ended("order", run())
}

fn run() -> anyhow::Result<()> {
    let args = Args::of_process("order");
    let layout = args.layout()?;
    let missing = || format!("layout {} has no order server {}; choose another with -i", args.config, args.instance);
    let node = layout.orders.iter().find(|node| node.id == args.instance).with_context(missing).map_err(permanent)?;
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
        order::server::run(&layout, &node.name, security.clone(), listener, signal).await;
        anyhow::Ok(())
    })?;
    security.audit.finish();
    tracing::info!("{} has stopped", node.name);
    Ok(())
}
