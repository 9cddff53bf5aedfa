//! The steps of `apply --restore` and `--put-back` that precede the installations. A restore stops nothing until the
//! backup is ready on the first machine.

use std::{
    fs::{self, File},
    io,
    path::Path,
};

use anyhow::{Context, ensure};
use server_kit::say;

use super::{aside::Aside, fleet::Fleet};
use crate::{
    bundle::ARCHIVE_KEY,
    machine::recovery::Restore,
    step::messages::{Recover, Step},
};

/// Builds the recovery request for the first replica's machine. `folder` is the operator's folder.
pub(super) fn request(fleet: &Fleet, restore: &Restore, folder: &Path) -> anyhow::Result<Recover> {
    let source = restore.restore.as_deref().unwrap_or_default();
    let is_archive = restore.url()?.is_some();
    ensure!(is_archive || Path::new(source).is_file(), "{source} is not a file: name a backup, or an archive's URL");
    ensure!(
        !is_archive || restore.until.is_some() || restore.history.is_some() || !fleet.has_quorum(),
        "the store runs, and has all that its archive has, so nothing was restored. To go back in time, add --until. If one machine \
         is lost, use --replace"
    );
    let own = Some(folder.join(ARCHIVE_KEY)).filter(|key| is_archive && restore.identity.is_empty() && key.exists());
    let mut keys = String::new();
    for file in restore.identity.iter().chain(&own) {
        archive::Identities::load(std::slice::from_ref(file))?;
        keys += &format!("{}\n", String::from_utf8_lossy(&fs::read(file)?).trim_start_matches('\u{feff}'));
    }
    let mut restore = restore.clone();
    restore.identity.clear();
    let group =
        fleet.members.iter().filter(|member| member.report.is_ready).find_map(|member| member.report.group.clone());
    Ok(Recover { restore, keys, group, is_new_site: !fleet.has_data(), if_erased_after: None })
}

/// Puts the backup on the first machine, and then stops the store.
pub(super) fn stage(fleet: &Fleet, request: Recover) -> anyhow::Result<()> {
    let founder = fleet.members.first().context("the layout has a replica")?;
    say!("getting the backup on {}", founder.host());
    let last_revision: Option<u64> = match request.restore.restore.as_ref().filter(|source| !source.contains("://")) {
        Some(file) => founder.ask(Step::Recover(request.clone().into()), File::open(file)?)?,
        None => founder.ask(Step::Recover(request.clone().into()), io::empty())?,
    };
    stop(fleet)?;
    if last_revision.is_some() {
        // The store kept running during the recovery, and may have erased a customer who is still in the backup.
        let again = Step::Recover(Recover { if_erased_after: last_revision, ..request }.into());
        let recovered = founder.ask::<Option<u64>>(again, io::empty());
        recovered.context("the store is stopped, with its data: cluster-config apply starts it")?;
    }
    Ok(())
}

pub(super) fn put_back(fleet: &Fleet, name: &str, aside: &Aside) -> anyhow::Result<()> {
    stop(fleet)?;
    for member in &fleet.members {
        let step = Step::PutBack { name: name.to_owned(), aside: aside.target(&member.report) };
        member.run(step).context("the store is stopped: run this command again")?;
    }
    Ok(())
}

pub(super) fn stop(fleet: &Fleet) -> anyhow::Result<()> {
    if fleet.members.iter().any(|member| member.report.was_installed) {
        say!("stopping the store");
        fleet.run_on_all(|| Step::StopSelling)?;
        fleet.run_on_all(|| Step::Stop)?;
    }
    Ok(())
}
