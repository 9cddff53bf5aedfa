//! The command line of `cluster-config`, the program behind the Make targets. It sets up production stores, and starts,
//! inspects, stops and crashes the servers of a cluster on this machine.

use std::{path::PathBuf, process::ExitCode};

use clap::{CommandFactory, Parser, Subcommand};
use cluster_authority::Authority;
use cluster_config::{
    clusters,
    containers::{Compose, PROJECT, SECRETS},
    examples,
};
use cluster_layout::Layout;
use installer::{bundle, host};
use server_kit::{arguments, output, say};

mod commands;
mod demo;
mod dev;
mod help;
mod probe;
mod programs;

/// Sets up a cluster for production, or runs one on this machine.
#[derive(Debug, Parser)]
#[command(name = "cluster-config", version, after_help = help::CLOSING)]
struct Cli {
    /// The layout: the number of an included one (1 to 4), or a path. Default: the layout of the cluster in the run
    /// folder. If there is none, `up` uses 4, and `status`, `replace`, `add` and `remove` use
    /// /etc/catalog-store/layout.toml. `apply`, `pull`, `bundle`, `rescue` and `add --host` use shop/layout.toml, or
    /// else layout.toml.
    #[arg(short = 'c', long = "config", global = true)]
    config: Option<String>,
    /// The folder for data, logs, pid files and installed programs. Default: run.
    #[arg(long, global = true)]
    run_dir: Option<PathBuf>,
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Writes the operator's folder for a new store: the layout, certificates, tokens and an archive key.
    Init(installer::init::Init),
    /// Makes the machines match the operator's folder, over ssh: installs, changes, upgrades or restores the store.
    Apply(installer::apply::Apply),
    /// Updates the operator's folder from the machines, or recreates the folder if it is lost.
    Pull(installer::pull::Pull),
    /// Runs one step of `apply` on this machine. `apply` calls this over ssh.
    #[command(hide = true)]
    Machine,
    /// Installs this machine's bundle by hand, and starts its servers under systemd. Safe to run again.
    Install(installer::install::Install),
    /// Regenerates each machine's bundle (its layout, certificates and tokens), for `install`.
    Bundle,
    /// Starts the servers that are not running, and waits until the cluster serves.
    Up {
        /// The folder from which the server programs are copied to the run folder. Default: the folder of this program.
        #[arg(long)]
        from: Option<PathBuf>,
        /// Only checks, and starts nothing. Succeeds if all servers are ready, otherwise exits with status 3.
        #[arg(long, conflicts_with = "from")]
        check: bool,
        /// Turns on TLS and tokens: adds them to the layout, creates certificates, and prints the first token.
        #[arg(long, conflicts_with = "check")]
        secure: bool,
        /// Starts a new store without the seven example books. Has no effect if the layout sets `items`.
        #[arg(long, conflicts_with = "check")]
        no_examples: bool,
    },
    /// Runs a throw-away store for tests, with a clock that they can move.
    ///
    /// The store has one replica, starts empty, and listens on free loopback ports or at --listen. Once it is ready,
    /// its URL is printed as the first line of standard output. It exits on a signal or when its parent process exits,
    /// and removes its files. See docs/developer/testing.md in the manual.
    Dev(dev::Options),
    /// Stops all servers, and keeps the data.
    Down,
    /// Moves a stopped cluster's data, logs, certificates and tokens to a subfolder, so that `up` starts a new store.
    Clean,
    /// Shows all servers: state, role, term, applied entries, lag.
    Status {
        /// Prints a JSON document instead of a table.
        #[arg(long)]
        json: bool,
    },
    /// Kills a server (SIGKILL). It stays down until a command starts it.
    Kill {
        /// A server's name, such as catalog-2, or `leader` or `all`.
        node: String,
    },
    /// Stops a server gracefully (SIGTERM); a leader hands over first. It stays down until a command starts it.
    Stop {
        /// A server's name, such as catalog-2, or `leader` or `all`.
        node: String,
    },
    /// Checks the configuration, restarts a server with its data, and waits until it serves and has caught up.
    Restart {
        /// A server's name, such as catalog-2, or `leader` or `all`.
        node: String,
        /// Copies the server programs from this folder to the run folder first, for example to upgrade them.
        #[arg(long)]
        from: Option<PathBuf>,
    },
    /// Stages a backup, so that the next `up` restores it.
    ///
    /// The cluster must be down and have no data. Move run/catalog-* to another folder instead of deleting it, so that
    /// you can go back if the backup is the wrong one. For a production store, use `apply --restore`.
    Restore {
        /// The backup file that `catalogctl backup` wrote, or - for standard input.
        backup: PathBuf,
        /// The folder with the programs catalog-raft, order and frontend. Default: the folder of this program.
        #[arg(long)]
        from: Option<PathBuf>,
    },
    /// Brings back a store that has halted at a log entry, or has lost most of its disks.
    ///
    /// The command stops the servers, restores a backup made from the replica with the newest data, blocks the request
    /// that makes the store's rules panic, and starts the servers. It keeps the old data folders, and refuses if it
    /// could lose an acknowledged order. If it is interrupted, run it again. It acts on the cluster in the run folder,
    /// or else over ssh on the machines of the operator's folder. See docs/operator/recovery.md in the manual.
    Rescue {
        /// Proceeds even if acknowledged orders may be lost, for example because disks are permanently gone.
        #[arg(long)]
        force: bool,
        /// On this machine: a folder of built programs to use and install. Default: the folder of this program.
        #[arg(long)]
        from: Option<PathBuf>,
        /// Over ssh: a Debian package or tarball to use and install. Required for new machines.
        #[arg(long, value_name = "FILE", conflicts_with = "from")]
        package: Option<PathBuf>,
    },
    /// Freezes a server (SIGSTOP) until `resume`, to simulate a machine that hangs.
    Pause {
        /// A server's name, such as catalog-2, or `leader` or `all`.
        node: String,
    },
    /// Resumes a frozen server (SIGCONT).
    Resume {
        /// A server's name, such as catalog-2, or `all`.
        node: String,
    },
    /// Replaces a replica whose disk is lost with a new one. If interrupted, run it again to resume.
    Replace {
        /// The name of the lost replica, such as catalog-2.
        node: String,
        /// The new machine's name or address, if it differs from the lost machine's. All of the lost machine's servers
        /// move there.
        #[arg(long, conflicts_with = "client", value_parser = host::parse)]
        host: Option<String>,
        #[command(flatten)]
        at: commands::replicas::NewAddress,
    },
    /// Adds a replica, or with --host whole machines. If interrupted, run it again to resume.
    Add {
        /// The name of a replica that is already in the layout. Default: a new replica, or that of an interrupted
        /// `add`.
        node: Option<String>,
        /// Only adds these machines to the layout, each with the same servers as the first machine. Run `apply`
        /// afterwards to install them.
        #[arg(long, conflicts_with_all = ["node", "client"], value_delimiter = ',', value_parser = host::parse)]
        host: Vec<String>,
        #[command(flatten)]
        at: commands::replicas::NewAddress,
    },
    /// Removes a replica. A leader hands over first. If interrupted, run it again to resume.
    Remove {
        /// The replica to remove: its name, such as catalog-2, or `leader`.
        node: String,
    },
    /// Follows a server's log.
    Logs {
        /// A server's name, such as catalog-2, or `leader` or `all`.
        node: String,
    },
    /// Restarts servers that crash. Started by the commands that start servers.
    #[command(hide = true)]
    Keep,
    /// Runs the store in Docker: starts or removes the containers of a Compose file.
    Compose {
        #[command(flatten)]
        project: Project,
        #[command(subcommand)]
        command: ComposeCommand,
    },
    /// Demonstrates a crash and recovery on a separate cluster.
    Demo {
        /// The folder with the programs catalog-raft, order and frontend. Default: the folder of this program.
        #[arg(long)]
        from: Option<PathBuf>,
        /// Runs the demo in the containers of this Compose file, as a separate Compose project.
        #[arg(long, conflicts_with = "from")]
        compose: Option<PathBuf>,
        /// The tag of the store's Docker images to run, as listed by `docker images`.
        #[arg(long, default_value = "local")]
        tag: String,
        /// Kills only this replica: a catalog's name, or `leader`. Default: `catalog-2`, then the leader.
        #[arg(long)]
        victim: Option<String>,
    },
    /// Demonstrates a limited sale on a separate cluster: many customers, few units, failing payments, a killed leader.
    Drop {
        /// The folder with the programs catalog-raft, order and frontend. Default: the folder of this program.
        #[arg(long)]
        from: Option<PathBuf>,
        /// The number of customers who join the waiting list.
        #[arg(long, default_value_t = 10_000, value_parser = clap::value_parser!(u64).range(1..=1_000_000))]
        customers: u64,
        /// The number of units for sale. At most half the number of customers.
        #[arg(long, default_value_t = 500, value_parser = clap::value_parser!(u64).range(1..=100_000))]
        units: u64,
    },
}

/// The options that select a Docker Compose project.
#[derive(Debug, clap::Args)]
struct Project {
    /// The Docker Compose file.
    #[arg(long, default_value = "compose.yaml")]
    file: PathBuf,
    /// The name of the Compose project. Each project has its own containers and data.
    #[arg(long, default_value = PROJECT)]
    project: String,
    /// The tag of the store's Docker images to run, as listed by `docker images`.
    #[arg(long, default_value = "local")]
    tag: String,
    /// The `host:port` on this machine at which the front end is published.
    #[arg(long, default_value = "127.0.0.1:35303")]
    publish: String,
}

#[derive(Debug, Subcommand)]
enum ComposeCommand {
    /// Starts the containers that are not running, and waits until all servers are ready.
    Up {
        /// Turns on TLS and tokens, for this start and all later ones.
        #[arg(long)]
        secure: bool,
    },
    /// Stops and removes the containers and their networks.
    Down {
        /// Also removes the volumes, which deletes the store's data.
        #[arg(long)]
        volumes: bool,
    },
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> ExitCode {
    server_kit::version::set_commit(option_env!("CATALOG_STORE_COMMIT"));
    let done = run(arguments::parse(tool_kit::help::grouped(Cli::command(), help::GROUPS))).await;
    match done.and_then(|code| output::written().map(|()| code)) {
        Ok(code) => code,
        Err(error) => {
            output::note(format_args!("{error:#}"));
            ExitCode::FAILURE
        }
    }
}

async fn run(cli: Cli) -> anyhow::Result<ExitCode> {
    let config = cli.config.as_deref();
    let run_dir = cli.run_dir.as_deref().unwrap_or("run".as_ref());
    let local = || clusters::open(config, run_dir);
    let named = || clusters::open_or_named(config, run_dir);
    match &cli.command {
        Command::Init(init) => init.run()?,
        Command::Install(install) => install.run().await?,
        Command::Apply(apply) => apply.run(bundle::operators_layout(config)?)?,
        Command::Pull(pull) => pull.run(bundle::operators_layout(config).unwrap_or("shop/layout.toml").as_ref())?,
        Command::Machine => installer::step::serve(commands::replicas::match_layout).await,
        Command::Bundle => {
            let layout = Layout::load(bundle::operators_layout(config)?)?;
            say!("{}", bundle::directions(&bundle::write_all(&layout, &Authority::open(&layout)?)?));
        }
        Command::Demo { from, compose, tag, victim } => {
            let target = match (from, compose) {
                (_, Some(file)) => demo::Target::Containers { file, tag },
                (from, None) => demo::Target::Processes { config, from: &programs::folder(from.as_deref(), run_dir)? },
            };
            return demo::run(target, run_dir, demo::Story::Crash { victim: victim.as_deref() }).await;
        }
        Command::Drop { from, customers, units } => {
            let from = programs::folder(from.as_deref(), run_dir)?;
            let drop = demo::Drop { customers: *customers, units: *units };
            return demo::run(demo::Target::Processes { config, from: &from }, run_dir, demo::Story::Drop(drop)).await;
        }
        Command::Compose { project, command } => {
            let secrets = run_dir.join(SECRETS).join(&project.project);
            let mut compose = Compose::new(&project.file, &project.project, &project.tag, &project.publish);
            match command {
                ComposeCommand::Up { secure } if *secure || secrets.exists() => {
                    commands::compose::up_secure(&mut compose, &secrets).await?
                }
                ComposeCommand::Up { .. } => commands::compose::up(&compose).await?,
                ComposeCommand::Down { volumes } => {
                    commands::compose::down(&compose, *volumes)?;
                    if *volumes && secrets.exists() {
                        std::fs::remove_dir_all(&secrets)?;
                        say!("removed the certificates and tokens in {}", secrets.display());
                    }
                }
            }
        }
        Command::Up { from, check, secure, no_examples } => {
            let from = if *check { None } else { programs::to_install(from.as_deref(), run_dir)? };
            let mut cluster = clusters::create(config, run_dir)?;
            if *no_examples {
                examples::leave_out(&mut cluster)?;
            }
            let code = match secure {
                true => commands::up::up_secure(cluster, from.as_deref()).await?,
                false => commands::up::up(&cluster, from.as_deref(), *check).await?,
            };
            if code == ExitCode::SUCCESS {
                commands::rescue::forget_if_staged(run_dir)?;
                commands::status::print_if_closed(&clusters::create(config, run_dir)?).await;
            }
            return Ok(code);
        }
        Command::Restore { backup, from } => {
            let cluster = clusters::create(config, run_dir)?;
            let from = programs::folder(from.as_deref(), run_dir)?;
            commands::restore::restore(&cluster, &from, backup)?;
            // A repeated rescue would otherwise take this store for its own, and reopen it.
            commands::rescue::forget_if_staged(&cluster.run_dir)?;
        }
        Command::Rescue { force, from, package } => match named() {
            Ok(cluster) if !cluster.is_installed && package.is_none() => {
                let from = programs::to_install(from.as_deref(), run_dir)?;
                commands::rescue::rescue(cluster, from.as_deref(), *force).await?;
            }
            Err(error) if config.is_some() || bundle::operators_layout(None).is_err() => return Err(error),
            _ => {
                anyhow::ensure!(from.is_none(), "--from is for a cluster on this machine: over ssh, use --package");
                installer::apply::rescue(bundle::operators_layout(config)?, package.as_deref(), *force)?;
            }
        },
        Command::Dev(options) => {
            anyhow::ensure!(
                config.is_none() && cli.run_dir.is_none(),
                "a dev store always starts empty, with its own layout and folder: leave out -c and --run-dir, and load items with --items"
            );
            dev::run(options).await?;
        }
        Command::Keep => commands::supervisor::run(config, run_dir)?,
        Command::Clean => commands::clean::clean(run_dir)?,
        Command::Replace { node, host, at } => commands::replicas::replace(named()?, node, at, host.as_deref()).await?,
        Command::Add { host, .. } if !host.is_empty() => {
            commands::machines::add(bundle::operators_layout(config)?, host)?
        }
        Command::Add { node, at, .. } => commands::replicas::add(named()?, node.as_deref(), at).await?,
        Command::Remove { node } => commands::replicas::remove(named()?, node).await?,
        Command::Down
            if cluster_layout::run_folder::selector(run_dir)?.is_none()
                && commands::down::running_in(run_dir).is_none() =>
        {
            say!("nothing is running");
        }
        Command::Down => commands::down::down(&local()?).await?,
        Command::Status { json } => commands::status::status(&named()?, *json).await?,
        Command::Kill { node } => commands::signals::kill(&local()?, node).await?,
        Command::Stop { node } => commands::signals::stop(&local()?, node).await?,
        Command::Restart { node, from } => commands::restart::restart(&local()?, node, from.as_deref()).await?,
        Command::Pause { node } => commands::signals::pause(&local()?, node).await?,
        Command::Resume { node } => commands::signals::resume(&local()?, node).await?,
        Command::Logs { node } => commands::logs::logs(&local()?, node).await?,
    }
    Ok(ExitCode::SUCCESS)
}
