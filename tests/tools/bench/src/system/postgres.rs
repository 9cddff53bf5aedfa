//! PostgreSQL with one synchronous standby, driven by pgbench. The settings are the defaults, except for more
//! connections and memory. A commit waits until the standby has it on disk.

use std::{fs, os::unix::fs::chown, path::Path, path::PathBuf};

use ::tests::{TIMEOUT, try_eventually};
use anyhow::{Context, ensure};
use tokio::process::Command;

use super::Peer;
use crate::{
    figure::Sample,
    process::{Folder, Server, find, output},
};

const ROWS: u64 = 100_000;
/// Extra time for pgbench to connect. On a busy machine, every hundred clients need about another second.
const CONNECT_SECONDS: u32 = 1;
/// Where Debian puts the programs of each version.
const VERSIONS: &str = "/usr/lib/postgresql";
/// The primary's settings. The standby inherits them through the base backup.
const SETTINGS: &str = "
listen_addresses = ''
max_connections = 400
shared_buffers = 512MB
max_wal_size = 4GB
wal_keep_size = 1GB
synchronous_commit = on
synchronous_standby_names = '*'
";

/// The `bin` folder of the newest installed version.
pub fn programs() -> Option<PathBuf> {
    let versions = fs::read_dir(VERSIONS).into_iter().flatten().filter_map(Result::ok);
    let newest = versions
        .map(|version| version.path().join("bin"))
        .filter(|bin| bin.join("postgres").is_file())
        .max_by_key(|bin| bin.parent().and_then(Path::file_name).and_then(|name| name.to_str()?.parse::<u32>().ok()));
    newest.or_else(|| find("pg_basebackup").and_then(|program| program.parent().map(Path::to_owned)))
}

/// Creates the primary and the standby, and fills the table. The peer's address is the primary's socket folder.
pub(super) async fn start(folder: &Folder) -> anyhow::Result<Peer> {
    let home = folder.turn("postgres")?;
    // PostgreSQL refuses to run as root.
    let user = rustix::process::geteuid().is_root().then(postgres_user).transpose()?;
    let sockets = ["primary", "standby"].map(|name| home.join(format!("{name}-socket")));
    for path in std::iter::once(&home).chain(&sockets) {
        fs::create_dir_all(path)?;
        if let Some((user, group)) = user {
            chown(path, Some(user), Some(group))?;
        }
    }
    let programs = programs().context("PostgreSQL is not installed")?;
    let command = |program: &str| {
        let mut command = Command::new(programs.join(program));
        if let Some((user, group)) = user {
            command.uid(user).gid(group).current_dir(&home);
        }
        command
    };
    let run = async |name: &str, socket: &Path| {
        let mut server = command("postgres");
        server.arg("-D").arg(home.join(name)).arg("-k").arg(socket);
        let mut server = Server::start(folder, &format!("postgres-{name}"), server)?;
        server.until(|| query(&programs, socket, "select 1")).await?;
        anyhow::Ok(server)
    };
    let [primary, standby] = &sockets;
    let mut initdb = command("initdb");
    output(initdb.arg("-D").arg(home.join("primary")).args(["-U", "postgres", "-A", "trust", "--no-locale"])).await?;
    let configuration = home.join("primary/postgresql.conf");
    fs::write(&configuration, fs::read_to_string(&configuration)? + SETTINGS)?;
    let first = run("primary", primary).await?;
    let mut copy = command("pg_basebackup");
    copy.arg("-D").arg(home.join("standby")).arg("-h").arg(primary);
    output(copy.args(["-U", "postgres", "-R", "-X", "stream", "-c", "fast"])).await?;
    let second = run("standby", standby).await?;
    let replicating = try_eventually("a synchronous standby", TIMEOUT, || async {
        let state = query(&programs, primary, "select sync_state from pg_stat_replication").await?;
        ensure!(state == "sync", "its state is {state:?}");
        Ok(())
    });
    replicating.await?;
    for statement in [
        "create table items (id int primary key, quantity bigint not null)",
        &format!("insert into items select id, 1000000000 from generate_series(1, {ROWS}) id"),
        "vacuum analyze items",
    ] {
        query(&programs, primary, statement).await?;
    }
    // The primary must stop first, because it waits until the standby has its whole log.
    Ok(Peer::new(primary.to_str().context("the socket path is not UTF-8")?, vec![first, second]))
}

async fn query(programs: &Path, socket: &Path, statement: &str) -> anyhow::Result<String> {
    let mut psql = Command::new(programs.join("psql"));
    psql.args(["-U", "postgres", "-Atq", "-c", statement, "-h"]).arg(socket).arg("postgres");
    Ok(output(&mut psql).await?.trim().to_owned())
}

/// Each update decrements one of the first `rows` rows.
pub async fn drive(folder: &Folder, socket: &str, rows: u64, connections: u32, seconds: u32) -> anyhow::Result<Sample> {
    let update = "update items set quantity = quantity - 1 where id = :id and quantity > 0;";
    let script = folder.file("pgbench.sql", &format!("\\set id random(1, {rows})\n{update}\n"))?;
    // pgbench's duration includes connecting, but its rate does not.
    let (connections, seconds) = (connections.to_string(), (seconds + CONNECT_SECONDS + connections / 128).to_string());
    let mut command = Command::new("pgbench");
    command.args([
        "-n",
        "-M",
        "prepared",
        "-j",
        "1",
        "-c",
        &connections,
        "-T",
        &seconds,
        "-U",
        "postgres",
        "-h",
        socket,
    ]);
    let text = output(command.arg("-f").arg(script).arg("postgres")).await?;
    parse_output(&text).with_context(|| format!("cannot parse pgbench's output: {text}"))
}

/// Parses pgbench's output, which has no percentiles.
fn parse_output(text: &str) -> Option<Sample> {
    let after = |name: &str| text.lines().find_map(|line| line.trim().strip_prefix(name));
    let number = |text: &str| text.split_whitespace().next()?.parse::<f64>().ok();
    let failed = after("number of failed transactions: ").and_then(number).unwrap_or_default();
    Some(Sample { value: after("tps = ").and_then(number)?, refused: failed as u64, ..Sample::default() })
}

/// The uid and gid of the user `postgres`.
fn postgres_user() -> anyhow::Result<(u32, u32)> {
    let users = fs::read_to_string("/etc/passwd")?;
    let line = users.lines().find_map(|line| line.strip_prefix("postgres:"));
    let mut fields = line.context("PostgreSQL cannot run as root, and there is no user postgres")?.split(':').skip(1);
    let mut number = || fields.next().and_then(|text| text.parse().ok()).context("cannot parse /etc/passwd");
    Ok((number()?, number()?))
}

#[cfg(test)]
mod tests {
    #[test]
    fn parses_pgbench_output() {
        let text = "number of failed transactions: 3 (0.001%)\nlatency average = 5.1 ms\n\
                    tps = 1963.25 (without initial connection time)\n";
        let sample = super::parse_output(text).unwrap();
        assert_eq!((sample.value, sample.refused), (1963.25, 3));
        assert!(super::parse_output("pgbench: error").is_none());
    }
}
