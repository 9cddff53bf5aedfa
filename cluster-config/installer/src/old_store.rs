//! Refuses a rolling change of a store that is older than the previous release. Upgraded replicas would refuse the
//! others, so the upgrade would stop halfway.

use anyhow::ensure;
use catalog_model::levels::OLDEST_LIVE_LEVEL;

const _: () = assert!(OLDEST_LIVE_LEVEL == 11, "update the releases and the link in this file's message");

/// Fails if a store that serves at `level` cannot be upgraded one server at a time. The error has the command `finish`,
/// which finishes an upgrade with the installed catalogctl, and the `steps` of an upgrade that stops all servers.
pub fn refuse(level: u8, finish: &str, steps: &[&str]) -> anyhow::Result<()> {
    let steps = String::from_iter(steps.iter().map(|step| format!("  {step}\n")));
    ensure!(
        level >= OLDEST_LIVE_LEVEL,
        "the store runs at level {level}, and this version can join only a store at level {OLDEST_LIVE_LEVEL} or later, \
         so nothing was changed.\n\
         If all servers run 1.5.0, finish that upgrade, and run this again:\n  {finish}\n\
         From 1.4.0 or earlier, make a backup, stop all servers, and start them with the new version. Sales pause \
         meanwhile, and only the backup leads back to the old version:\n\
         {steps}\
         To upgrade without a pause, first upgrade to 1.5.0 with the tools of 1.5.0. In the manual, see \
         docs/operator/upgrade.md#upgrade-from-140-or-earlier"
    );
    Ok(())
}
