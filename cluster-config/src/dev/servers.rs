//! The three server processes of a dev store: a replica, an order server and a front end.

use std::{
    os::unix::process::CommandExt,
    path::PathBuf,
    process::{Child, Command, Stdio},
    time::Duration,
};

use anyhow::{Context, anyhow};
use http_api::symptoms::Unready;
use server_kit::output::note;
use tokio::time::{Instant, sleep};
use tool_kit::probe;

use super::{files::Files, listen::Listen};

/// The interval between readiness checks at startup. It is short, because every test waits for the start.
const START_POLL: Duration = Duration::from_millis(2);
const END_POLL: Duration = Duration::from_millis(100);
const PROGRESS_EVERY: Duration = Duration::from_secs(3);

/// The server processes of a dev store. Dropping this value kills them: their data is temporary, so they need no
/// graceful shutdown.
#[derive(Debug)]
pub struct Servers<'a> {
    programs: PathBuf,
    files: &'a Files,
    listen: Option<Listen>,
    /// The servers' names and processes. Each `Child` keeps the pipe to the server's standard input open.
    children: Vec<(&'static str, Child)>,
}

impl<'a> Servers<'a> {
    pub fn new(programs: PathBuf, files: &'a Files, listen: Option<Listen>) -> Self {
        Self { programs, files, listen, children: Vec::new() }
    }

    /// Starts the servers, and returns once the store serves. Each server starts after the servers that it calls, to
    /// avoid its retry delay.
    pub async fn start(&mut self) -> anyhow::Result<()> {
        let layout = &self.files.layout;
        self.spawn("catalog-raft")?;
        // The replica logs a warning for each search that comes too early, but none for a health check.
        self.wait_until(|| probe::ready(layout, "catalog-1")).await?;
        self.wait_until(|| probe::search_ready(layout, "catalog-1")).await?;
        self.spawn("order")?;
        self.wait_until(|| probe::ready(layout, "order-1")).await?;
        // Another store may have taken the port while this one loaded its items.
        self.listen.map_or(Ok(()), Listen::check_free)?;
        self.spawn("frontend")?;
        self.wait_until(|| probe::ready(layout, "frontend-1")).await
    }

    /// Waits until any server exits, and returns an error that names that server.
    pub async fn until_one_ends(&mut self) -> anyhow::Result<()> {
        loop {
            self.check_running()?;
            sleep(END_POLL).await;
        }
    }

    fn spawn(&mut self, name: &'static str) -> anyhow::Result<()> {
        let program = self.programs.join(name);
        let mut command = Command::new(&program);
        command.arg("--config").arg(&self.files.layout_path).arg("--run-dir").arg(&self.files.folder);
        command.args(["--instance", "1", "--dev-store", "--log-stderr"]);
        // An inherited `CATALOG_STORE_HOST` would select a replica of another store.
        command.env_remove("CATALOG_STORE_HOST");
        if std::env::var_os("RUST_LOG").is_none() {
            command.env("RUST_LOG", "warn");
        }
        // In its own process group, a server survives a SIGKILL to this program's group, and can then remove the files.
        command.stdin(Stdio::piped()).stdout(Stdio::null()).process_group(0);
        let child = command.spawn().with_context(|| {
            format!("cannot run {}: name the folder of the programs with --from", program.display())
        })?;
        self.children.push((name, child));
        Ok(())
    }

    /// Polls `ask` until it succeeds or a server exits. There is no timeout, because loading millions of items takes
    /// minutes.
    async fn wait_until<F: Future<Output = Result<(), Unready>>>(&mut self, ask: impl Fn() -> F) -> anyhow::Result<()> {
        let mut said = Instant::now();
        while let Err(why) = ask().await {
            self.check_running()?;
            if said.elapsed() >= PROGRESS_EVERY {
                said = Instant::now();
                note(format_args!("the dev store is still starting: {why}"));
            }
            sleep(START_POLL).await;
        }
        Ok(())
    }

    fn check_running(&mut self) -> anyhow::Result<()> {
        for (name, child) in &mut self.children {
            if let Some(status) = child.try_wait()? {
                return Err(anyhow!(
                    "the dev store ends, because its server {name} has ended ({status}): see its output above"
                ));
            }
        }
        Ok(())
    }
}

impl Drop for Servers<'_> {
    fn drop(&mut self) {
        // Kill the front end first, or it would log warnings about the other servers.
        for (_, child) in self.children.iter_mut().rev() {
            let _ended = child.kill();
        }
        for (_, child) in &mut self.children {
            let _reaped = child.wait();
        }
    }
}
