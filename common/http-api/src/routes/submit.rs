//! Helpers for route handlers: they call the backend, and add the common response headers of reads and writes.

use axum::{
    http::{
        StatusCode,
        header::{CACHE_CONTROL, LOCATION},
    },
    response::{IntoResponse, Response},
};
use bytes::Bytes;
use catalog_model::{
    Buyer, KeyOrigin,
    owners::owner,
    v2::{Absence, Action, Answer, Data, ItemDetails, Notes, Outcome, ReadScope},
};
use serde::Serialize;

use crate::{
    backend::{Decided, Origin, Placed, Read, ReadOptions, request::Call},
    items::{ItemName, parse_content_type},
    json,
    key::Key,
    notes::{as_replayed, notes_of, warnings_in, with_notes},
    problem::Problem,
    refusals::{not_placed, not_settled, reason},
    response::{self, CACHE_STATUS, Handled, IDEMPOTENCY_KEY, NO_CACHE, NO_STORE, REPLAYED, Refused},
};

/// A response or an error, still without the common headers.
pub(super) type Draft = Result<Response, Problem>;

pub(super) fn ok(document: &impl Serialize) -> Response {
    response::json(StatusCode::OK, json::to_vec(document))
}

pub(super) fn created(mut response: Response, location: &str) -> Response {
    *response.status_mut() = StatusCode::CREATED;
    response::put(&mut response, LOCATION, location);
    response
}

impl Call {
    pub(super) async fn json_body(&mut self, limit: usize) -> Result<Bytes, Refused> {
        parse_content_type(self.content_type())?;
        self.body_within(limit).await
    }

    /// Submits a command and builds the response. `key` is `None` for commands that are idempotent without a key.
    pub(super) async fn write(
        &self,
        action: Action,
        key: Option<&Key>,
        draft: impl FnOnce(&Answer) -> Draft,
    ) -> Handled {
        self.write_with_notes(action, key, |answer, _| draft(answer)).await
    }

    pub(super) async fn write_with_warnings(
        &self,
        action: Action,
        key: Option<&Key>,
        draft: impl FnOnce(&Answer, Vec<json::StockWarning>) -> Draft,
    ) -> Handled {
        self.write_with_notes(action, key, |answer, notes| draft(answer, warnings_in(notes))).await
    }

    pub(super) async fn write_with_notes(
        &self,
        action: Action,
        key: Option<&Key>,
        draft: impl FnOnce(&Answer, &Notes) -> Draft,
    ) -> Handled {
        self.check_right(&action)?;
        let decided = match key {
            Some(key) => self.backend.write(action, key, self.author(), self.deadline()).await,
            None => self.backend.write(action, &Key::made(), self.author(), self.deadline()).await,
        };
        let notes = notes_of(&decided).cloned().unwrap_or_default();
        Ok(self.write_response(decided, key, |answer| draft(answer, &notes)))
    }

    pub(super) fn write_response(
        &self,
        mut decided: Decided,
        key: Option<&Key>,
        draft: impl FnOnce(&Answer) -> Draft,
    ) -> Response {
        let notes = decided.as_mut().map(|placed| placed.answer.outcome.take_notes()).unwrap_or_default();
        if self.lacks.read_and_buy
            && let Ok(placed) = &mut decided
            && let Outcome::Placed(order) | Outcome::Returned(order) | Outcome::Shipped(order) =
                &mut placed.answer.outcome
        {
            order.buyer = Buyer::default();
            if let Some(reported) = &mut order.reported {
                reported.erase_titles();
            }
        }
        // If this server generated the key, a replay comes from an internal retry, and is not reported to the client.
        let is_replayed = notes.replayed && key.is_none_or(|key| key.origin == KeyOrigin::Client);
        let draft = match &decided {
            Ok(Placed { answer, .. }) => draft(answer).map_err(|problem| {
                let problem = with_notes(problem, &answer.outcome, &notes);
                // An error about a hold describes the hold's current state even on a retry, so it is not marked as
                // stored.
                let is_stored = is_replayed
                    && key.is_some()
                    && !matches!(answer.outcome, Outcome::NoSuchHold(_) | Outcome::AlreadyBought);
                if is_stored { as_replayed(problem) } else { problem }
            }),
            Err(why) => {
                let problem = key.map_or_else(|| not_settled(why), |key| not_placed(why, key));
                Err(problem.with_some("reason", &reason(why)))
            }
        };
        let mut response = draft.map_err(Refused::from).into_response();
        if let Some(key) = key {
            response::put(&mut response, IDEMPOTENCY_KEY, &key.text);
        }
        if is_replayed {
            response::put(&mut response, REPLAYED, "true");
        }
        if let Ok(placed) = decided {
            let leader = self.backend.replica_name(placed.leader);
            response::from_state(&mut response, placed.answer.version.revision, leader);
        }
        response.headers_mut().insert(CACHE_CONTROL, NO_STORE);
        response
    }

    /// Reads the item with the given number or SKU. The item is `None` if it does not exist.
    pub(super) async fn find(&self, name: &ItemName) -> Result<(Option<ItemDetails>, Origin), Refused> {
        let Read { data: Data::Items { mut items, .. }, origin } = self.read(ReadScope::Items(name.query())).await?
        else {
            return Err(Refused::unexpected_data());
        };
        Ok((items.pop(), origin))
    }

    /// Reads `scope` with the consistency that the request's `read` parameter and `X-Min-Revision` header require.
    pub(super) async fn read(&self, scope: ReadScope) -> Result<Read, Refused> {
        Ok(self.backend.read(scope, self.read_options()?, self.deadline()).await?.ready()?)
    }

    /// Reads an order or a hold, unless the sender may not see it because another token owns it.
    pub(super) async fn read_by_id(&self, scope: ReadScope) -> Result<Read, Refused> {
        let read = self.read_known(scope.clone()).await?;
        match (&read.data, scope) {
            (Data::Order(Ok(order)), _) => self.check_owner(order.owner.as_deref())?,
            (Data::Hold(Ok(hold)), _) => self.check_owner(owner(hold.by.as_deref()))?,
            (Data::Hold(Err(Absence::Bought)), ReadScope::Hold(id)) if self.lacks.read => {
                Box::pin(self.read_by_id(ReadScope::Order(id))).await?;
            }
            _ => {}
        }
        Ok(read)
    }

    /// Reads an order or a hold. If the id is unknown, a front end repeats the read as a linearizable read, because the
    /// client may have the id from an event or from another front end that is further ahead.
    async fn read_known(&self, scope: ReadScope) -> Result<Read, Refused> {
        let options = self.read_options()?;
        let read = self.read(scope.clone()).await?;
        let is_unknown = matches!(read.data, Data::Order(Err(Absence::Unknown)) | Data::Hold(Err(Absence::Unknown)));
        if !is_unknown || options.linearizable || self.backend.server() != super::Server::Frontend {
            return Ok(read);
        }
        Ok(self.backend.read(scope, ReadOptions { linearizable: true, ..options }, self.deadline()).await?.ready()?)
    }

    pub(super) fn read_response(&self, origin: Origin, draft: Draft) -> Response {
        let mut response = draft.map_err(Refused::from).into_response();
        response::from_state(&mut response, origin.revision, self.backend.replica_name(origin.replica));
        if let Some(status) = origin.cache_status {
            response.headers_mut().insert(CACHE_STATUS, status);
        }
        response.headers_mut().entry(CACHE_CONTROL).or_insert(NO_CACHE);
        response
    }

    pub(super) async fn page_response<T: Serialize>(
        &self,
        origin: Origin,
        rows: usize,
        page: impl FnOnce(catalog_model::Revision) -> T + Send + 'static,
    ) -> Handled {
        let revision = origin.revision;
        let body =
            self.backend.render(rows, self.deadline(), Box::new(move || json::to_vec(&page(revision)).into())).await?;
        Ok(self.read_response(origin, Ok(response::json(StatusCode::OK, body))))
    }
}
