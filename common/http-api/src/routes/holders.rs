//! Counts the holds of each API token, and releases all holds of one token.

use catalog_model::{
    OrderId,
    v2::{self, Action, Data, Outcome, ReadScope},
};
use utoipa_axum::routes;

use super::{Access, FRONTEND, Route, submit::ok};
use crate::{
    backend::{Read, request::Call},
    body::{MAX_BODY, check_identifier, parse},
    json::{HoldRelease, HoldSummary, Holder, HoldsReleased},
    openapi::parameters::*,
    page::parse_after,
    problem::invalid,
    refusals::refusal,
    response::{Handled, Refused},
};

pub(super) fn routes() -> Vec<Route> {
    // Releasing needs `edit`. If `buy` were enough, one storefront could end the checkouts of all other storefronts.
    vec![Route::new(Access::Read, FRONTEND, routes!(summary)), Route::new(Access::Edit, FRONTEND, routes!(release))]
}

/// Counts the holds, held units and waiting-list entries of each token
#[utoipa::path(
    get, path = "/v1/holds:summary", operation_id = "countHolds", tag = "holds",
    params(Consistency, MinRevision),
    responses((status = 200, description = "The counts.", body = HoldSummary)),
)]
async fn summary(call: Call) -> Handled {
    let Read { data: Data::Holders(holders), origin } = call.read(ReadScope::Holders).await? else {
        return Err(Refused::unexpected_data());
    };
    let document = |holder: &v2::Holder| Holder {
        by: holder.by.as_deref().map(Into::into),
        holds: holder.holds,
        units: holder.units,
        places: holder.places,
    };
    let summary = HoldSummary { holders: holders.iter().map(document).collect(), revision: origin.revision };
    Ok(call.read_response(origin, Ok(ok(&summary))))
}

/// Releases the holds and waiting-list entries of one token
///
/// Each request does a limited amount of work. Repeat the request with `after` and a new `Idempotency-Key` until `next`
/// is null, even if both counts are 0. The token can make new holds until it is removed.
#[utoipa::path(
    post, path = "/v1/holds:release", operation_id = "releaseHolds", tag = "holds",
    params(IdempotencyKey),
    request_body(content = HoldRelease, example = json!({"by": "partner", "after": null})),
    responses((status = 200, description = "What this request released.", body = HoldsReleased)),
)]
async fn release(mut call: Call) -> Handled {
    let HoldRelease { by, after } = parse("a release of holds", MAX_BODY, &call.json_body(MAX_BODY).await?)?;
    check_identifier("by", &by).map_err(invalid)?;
    let mut release = v2::HoldRelease::new(by.into());
    release.after = parse_after(after.as_deref(), OrderId::parse)?;
    call.write(Action::ReleaseHolds(release), Some(&call.key()?), |answer| {
        let Outcome::HoldsReleased(released) = &answer.outcome else { return Err(refusal(&answer.outcome)) };
        Ok(ok(&HoldsReleased {
            holds: released.holds,
            places: released.places,
            next: released.next.map(|id| id.to_string()),
            revision: answer.version.revision,
        }))
    })
    .await
}
