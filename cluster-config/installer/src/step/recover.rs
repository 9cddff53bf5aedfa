//! The step of `apply --restore` that obtains the backup. It runs while the store is still serving, so that a wrong
//! option causes no downtime.

use std::{io::stdin, time::Duration};

use archive::{History, HistoryId};

use super::messages::Recover;
use crate::machine::{Machine, checks, recovery};

const RETRIES: Duration = Duration::from_secs(archive::RETRY_SECONDS);

pub(super) async fn run(machine: &Machine, request: Recover) -> anyhow::Result<Option<u64>> {
    let Recover { mut restore, keys, group, is_new_site, if_erased_after } = request;
    if is_new_site {
        checks::ensure_archive_is_unused(machine).await?;
    }
    let Some(url) = restore.url()? else { return recovery::receive(&mut stdin().lock()).map(|()| None) };
    let mut last_revision = None;
    if let Some(group) = group.and_then(|group| group.parse::<HistoryId>().ok()) {
        let store = checks::open(machine, &url)?.retrying_for(RETRIES, |line| server_kit::say!("{line}"));
        if let Some(id) = group.latest_in(&store.histories().await?) {
            let mut history = History::with_bases(&store, id).await?;
            history.list_segments(&store, if_erased_after.unwrap_or(history.newest_base()), None).await?;
            if if_erased_after.is_some() && !history.segments.iter().any(|segment| segment.name.has_erasure) {
                return Ok(None);
            }
            last_revision = Some(history.last_object());
            restore.history.get_or_insert(id.to_string());
        }
    }
    restore.recover(&url, machine.unpacked.path(), &keys).map(|()| last_revision)
}
