//! Asks the machines for the store's feature level, before `apply` uploads or writes anything.
//!
//! The machine's own catalogctl asks the replicas, because it can talk to them whatever their release.

use serde::Deserialize;

use crate::{
    old_store,
    ssh::{self, Route},
};

/// Responds with the JSON of `catalogctl upgrade`, or with nothing if no replica runs here or the store has no leader.
const SCRIPT: &str = r#"said=
if systemctl is-active --quiet 'catalog-raft@*.service' 2>/dev/null; then
    said=$(catalogctl -c /etc/catalog-store/layout.toml -o json --timeout 3 upgrade 2>/dev/null | tr -d '\n')
fi
printf '\ncluster-config-response %s\n' "${said:-null}"
"#;

#[derive(Deserialize)]
struct Upgrade {
    level: u8,
}

/// Fails if the store on `hosts` serves at a level that this release cannot join. A store without a leader passes,
/// because `apply` then installs all its machines together.
pub(super) fn refuse_old_store(hosts: &[&str]) -> anyhow::Result<()> {
    // Skip a machine that cannot be asked: its check follows, and reports the cause.
    let level_on = |host| level_in(&ssh::evaluate(host, Route::Shared, SCRIPT).ok()?);
    let Some((host, level)) = hosts.iter().find_map(|host| Some((host, level_on(host)?))) else { return Ok(()) };
    let steps = [
        &format!("ssh {host} sudo catalogctl backup - >before-upgrade.backup"),
        "on every machine: sudo systemctl stop catalog-store",
        "cluster-config apply --package FILE",
    ];
    old_store::refuse(level, &format!("ssh {host} sudo catalogctl upgrade finish"), &steps)
}

fn level_in(response: &str) -> Option<u8> {
    serde_json::from_str(response).ok().map(|upgrade: Upgrade| upgrade.level)
}

#[cfg(test)]
mod tests {
    use std::process::Command;

    use super::*;
    use crate::step::messages::RESPONSE;

    /// Runs the script with these shell commands in place of systemctl and catalogctl.
    fn level(systemctl: &str, catalogctl: &str) -> Option<u8> {
        let script = format!("set -e; systemctl() {{ {systemctl}; }}; catalogctl() {{ {catalogctl}; }}; {SCRIPT}");
        let output = Command::new("sh").args(["-c", &script]).output().unwrap();
        let said = String::from_utf8(output.stdout).unwrap();
        level_in(said.lines().find_map(|line| line.strip_prefix(RESPONSE)).expect("a response"))
    }

    #[test]
    fn only_a_running_store_with_a_leader_has_a_level() {
        let answers = r#"echo '{"level": 8,'; echo '"replicas": []}'; echo a warning >&2"#;
        assert_eq!(level("true", answers), Some(8));
        assert_eq!(level("false", answers), None);
        assert_eq!(level("true", "echo no leader >&2; return 3"), None);
    }
}
