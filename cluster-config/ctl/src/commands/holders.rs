//! `holds --summary` and `release --by`.

use http_api::json::{HoldRelease, HoldSummary, Holder, HoldsReleased};
use plain_text::{shell_word, shown};

use super::{Tools, body};
use crate::{
    failure::Failure,
    http::{RequestError, StoreRequest},
    key,
    output::{figures, many, note, spinner},
    prompt,
};

pub async fn summary(tools: &mut Tools) -> Result<(), Failure> {
    let HoldSummary { holders, .. } = tools.store.read(StoreRequest::get("/v1/holds:summary")).await?;
    if tools.out.is_json() {
        return holders.iter().try_for_each(|holder| tools.out.json(holder));
    }
    if holders.is_empty() {
        return tools.out.line("no holds");
    }
    let row = |holder: Holder| {
        let by = holder.by.unwrap_or_else(|| "-".to_owned());
        [by, holder.units.to_string(), holder.holds.to_string(), holder.places.to_string()]
    };
    tools.out.line(figures(["BY", "UNITS", "HOLDS", "WAITING"], holders.into_iter().map(row)))
}

pub async fn release(tools: &mut Tools, by: &str) -> Result<(), Failure> {
    let name = shown(by);
    prompt::confirm(format_args!("release all holds and places of {name}? Its customers may be paying right now"))?;
    let total = release_in_steps(tools, by).await?;
    if tools.out.is_json() {
        return tools.out.json(&total);
    }
    if total.holds + total.places == 0 {
        return tools.out.line(format_args!("{name} holds nothing: catalogctl holds --summary shows who does"));
    }
    note(format_args!("a token can hold again until it is removed: catalogctl token remove {}", shell_word(&name)));
    tools.out.line(format_args!("released {} of {name}", counts(&total)))
}

async fn release_in_steps(tools: &mut Tools, by: &str) -> Result<HoldsReleased, Failure> {
    let progress = spinner("holds and places released");
    let mut total = HoldsReleased::default();
    loop {
        let release = body(&HoldRelease { by: by.to_owned(), after: total.next.clone() });
        let request = StoreRequest::post("/v1/holds:release", release, &key::fresh());
        let step: HoldsReleased = match tools.write(&request).await {
            Ok(answer) => answer.json()?,
            Err(error) if total.next.is_none() => return Err(tools.repeatable_failed(error)),
            Err(error) => return Err(interrupted(&total, error)),
        };
        progress.inc(step.holds + step.places);
        total = HoldsReleased { holds: total.holds + step.holds, places: total.places + step.places, ..step };
        if total.next.is_none() {
            progress.finish_and_clear();
            return Ok(total);
        }
    }
}

/// Returns the failure of a `release --by` that stopped part of the way. Its exit status must not mean "nothing was
/// done".
fn interrupted(total: &HoldsReleased, error: RequestError) -> Failure {
    let why = error.into_detail_with("run it again to finish");
    Failure::unknown(format_args!("the release stopped after {}: {why}", counts(total)))
}

fn counts(released: &HoldsReleased) -> String {
    format!("{} and {}", many(released.holds, "hold"), many(released.places, "waiting place"))
}
