//! Tests a machine's firewall rules before they are installed, so that they cannot lock the operator out.
//!
//! # Invariants
//!
//! - Rules under test exist only in the kernel and in `/run`, so a reboot ends the test.
//! - A transient systemd unit loads the rules, and restores the old rules however it ends. It depends on neither
//!   `apply` nor the ssh session.
//! - The undo covers every table that the rules add, change or delete, and no other table. The tables are listed before
//!   and after loading, and dry runs of nft tell those of the rules from those of other programs.
//! - The test passes only if a new ssh connection is opened while it runs. Even then the old rules are restored: the
//!   new rules are installed with the machine's other files, after all machines have passed.

use std::{
    path::Path,
    thread,
    time::{Duration, Instant},
};

use anyhow::{Context, bail};
use plain_text::shell_word;
use server_kit::say;

use super::plan::Plan;
use crate::{
    bundle::FIREWALL,
    machine::firewall::SCRIPT,
    ssh::{self, Failure, Route},
};

/// How long the firewall rules under test stay loaded. Long enough to type a password or touch a security key.
const WINDOW: Duration = Duration::from_secs(45);
/// The pause between ssh attempts. Faster attempts would keep triggering a rate limit such as ufw's.
const RETRY_PAUSE: Duration = Duration::from_secs(10);

/// Tests the firewall rules of every machine that `plan` installs. Unchanged rules are included, because every
/// installation loads them, and an operator may have unloaded them after being locked out.
pub(super) fn try_all(plan: &Plan<'_>) -> anyhow::Result<()> {
    for member in plan.together.iter().map(|(member, _)| member).chain(&plan.rolling) {
        if let Some(rules) = member.bundle.files.get(Path::new(FIREWALL)) {
            let trial =
                Trial { host: member.host(), unit: format!("catalog-store-trial-{:08x}", rand::random::<u32>()) };
            trial.run(rules).with_context(|| member.host().to_owned())?;
        }
    }
    Ok(())
}

struct Trial<'a> {
    host: &'a str,
    unit: String,
}

impl Trial<'_> {
    fn run(&self, rules: &str) -> anyhow::Result<()> {
        let seconds = WINDOW.as_secs();
        say!("trying the firewall of {}, for at most {seconds} s", self.host);
        let verdict = match self.call(Route::Shared, &format!("begin {} {seconds}", self.unit), rules) {
            Ok(state) if state == "unchanged" => return Ok(()),
            Ok(_) => self.call(Route::Fresh, &format!("confirm {}", self.unit), ""),
            Err(error) => Err(error),
        };
        let seen = match verdict {
            Ok(verdict) if verdict == "confirmed" => return Ok(()),
            Ok(verdict) if verdict == "tunnelled" => bail!(
                "{FIREWALL} could not be tried, because ssh comes through a tunnel that was open already: connect directly, or \
                 with ProxyJump. The machine has its old rules back"
            ),
            Ok(_) => "it arrived only after the trial".to_owned(),
            Err(error) => {
                error.downcast::<Failure>().with_context(|| format!("the trial of {FIREWALL} has failed"))?.said
            }
        };
        say!("no new connection has reached {}: waiting for its old rules", self.host);
        self.explain(&seen)
    }

    /// Ends a failed firewall test, and returns an error that explains it. The new rules are blamed only if a new
    /// connection succeeds without them. `seen` describes how the test's connection failed.
    fn explain(&self, seen: &str) -> anyhow::Result<()> {
        let end = |route| self.call(route, &format!("end {}", self.unit), "");
        let deadline = Instant::now() + WINDOW + RETRY_PAUSE;
        let mut ended = end(Route::Shared);
        while ended.as_ref().is_err_and(|error| error.is::<Failure>()) && Instant::now() < deadline {
            thread::sleep(RETRY_PAUSE);
            ended = end(Route::Shared);
        }
        let address = ended.with_context(|| {
            format!(
                "no new ssh connection got through {FIREWALL} ({seen}). The machine drops those rules by itself, and at a reboot, \
                 but that could not be confirmed"
            )
        })?;
        end(Route::Fresh).with_context(|| {
            format!("{FIREWALL} could not be tried. The machine has its old rules back, and a new connection fails with them too")
        })?;
        bail!(
            "{FIREWALL} would lock you out: no new ssh connection got through it ({seen}). The machine has its old rules back. \
             Allow ssh from your address, which it sees as {address}"
        )
    }

    fn call(&self, route: Route, arguments: &str, rules: &str) -> anyhow::Result<String> {
        let variables = format!("script={}; rules={}", shell_word(SCRIPT), shell_word(rules));
        ssh::evaluate(self.host, route, &format!("{variables}; set -- {arguments}; eval \"$script\""))
    }
}
