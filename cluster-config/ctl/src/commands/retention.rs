//! `retention`, and the confirmation prompt of `shop --erase-after-days`.

use http_api::json::{ErasurePreview, ErasureRun, Retention};
use jiff::Timestamp;

use super::Tools;
use crate::{
    failure::Failure,
    http::StoreRequest,
    output::{many, note, spinner, warn},
    prompt,
};

const SECONDS_PER_DAY: u64 = 86_400;

pub async fn show(tools: &mut Tools, preview_days: Option<u32>) -> Result<(), Failure> {
    let Some(days) = preview_days else { return status(tools).await };
    let preview = count(tools, days).await?;
    tools.out.json_or_line(&preview, describe(&preview))
}

/// Shows how many orders a retention period of `days` would erase, and fails unless the user agrees. Unlike other
/// confirmations, this also fails in a script, unless `has_consent` (`--yes`) is set.
pub async fn confirm(tools: &Tools, days: u32, has_consent: bool) -> Result<(), Failure> {
    let preview = count(tools, days).await?;
    note(describe(&preview));
    check_clock(&preview, days)?;
    prompt::require_consent(
        has_consent,
        "erase this data immediately, and again every day? This cannot be undone",
        "nothing was changed: erasure cannot be undone, so add --yes to go ahead",
    )
}

/// Fails if the store's clock is more than a day ahead of this machine's. Setting a retention period makes the store
/// trust its own clock, so this machine's clock serves as an independent check.
fn check_clock(preview: &ErasurePreview, days: u32) -> Result<(), Failure> {
    let unreadable = |why| format!("nothing was changed: the store sent an invalid time ({why}); report this bug");
    let before: Timestamp = preview.before.parse().map_err(unreadable).map_err(Failure::unavailable)?;
    let latest = Timestamp::now().as_second().unsigned_abs().saturating_sub(u64::from(days - 1) * SECONDS_PER_DAY);
    if before.as_second().unsigned_abs() <= latest {
        return Ok(());
    }
    Err(Failure::refused(
        "nothing was changed: the store's clock is more than a day ahead of this machine's, so orders could be erased \
         too early; correct the clock that is wrong",
    ))
}

async fn count(tools: &Tools, days: u32) -> Result<ErasurePreview, Failure> {
    let progress = spinner("orders checked");
    let mut after = None;
    loop {
        let query = vec![("read", Some("linearizable".to_owned())), ("after", after)];
        let preview: ErasurePreview = tools.query(&format!("/v1/retention/{days}/preview"), query).await?;
        if preview.next.is_none() {
            progress.finish_and_clear();
            return Ok(preview);
        }
        progress.set_position(preview.scanned);
        after = preview.next;
    }
}

fn describe(preview: &ErasurePreview) -> String {
    let orders = many(preview.orders, "order");
    let text = format!("this would erase the personal data of {orders} from before {}", preview.before);
    match preview.waiting {
        0 => text,
        waiting => format!("{text}, and of {waiting} more once shipped"),
    }
}

async fn status(tools: &mut Tools) -> Result<(), Failure> {
    let status: Retention = tools.store.read(StoreRequest::get("/v1/retention?read=linearizable")).await?;
    if tools.out.is_json() {
        return tools.out.json(&status);
    }
    let Some(days) = status.erase_after_days else {
        return tools.out.line("personal data does not expire: catalogctl shop --erase-after-days DAYS turns that on");
    };
    if let Some(seconds) = status.behind_seconds {
        warn(format_args!(
            "the clock has jumped ahead, so orders are erased up to {} late: check the clock, then run catalogctl shop \
             --erase-after-days {days} again",
            many(seconds.div_ceil(SECONDS_PER_DAY), "day")
        ));
    }
    tools.out.line(format_args!("erasure   after {}", many(days.into(), "day")))?;
    let Some(run) = &status.run else { return tools.out.line("next run  about to start") };
    print_run(tools, run)?;
    status.next_run_at.map_or(Ok(()), |time| tools.out.line(format_args!("next run  {time}")))
}

fn print_run(tools: &mut Tools, run: &ErasureRun) -> Result<(), Failure> {
    match run.finished_at.as_ref().zip(run.revision) {
        Some((time, revision)) => tools.out.line(format_args!("last run  finished {time}, at revision {revision}"))?,
        None => tools.out.line(format_args!("running   since {}, {} found", run.started_at, many(run.due, "order")))?,
    }
    let orders = many(run.orders, "order");
    tools.out.line(format_args!("erased    {orders} and {} from before {}", many(run.holds, "hold"), run.before))?;
    if run.waiting > 0 {
        tools.out.line(format_args!("waiting   {} with units left to ship", many(run.waiting, "order")))?;
    }
    Ok(())
}
