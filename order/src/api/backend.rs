//! Implements [`Backend`] for the order server, so that it can serve the `/v1` routes that all servers share.

use std::{future::ready, sync::Arc};

use axum::response::IntoResponse;
use catalog_model::{
    NodeId,
    protocol::{ReadAt, Refusal},
    v2::{Action, ReadAnswer, ReadScope},
};
use http_api::{
    backend::{
        Author, Backend, BoxFuture, Decided, LocalEndpoint, NotPlaced, Origin, Read, ReadOptions, request::Call,
    },
    key::Key,
    response::{Handled, Refused},
    routes::Server,
};
use server_kit::security::audit;
use tokio::time::Instant;

use super::Shop;

impl Backend for Shop {
    fn server(&self) -> Server {
        Server::Order
    }

    fn deadline(&self) -> Instant {
        Instant::now() + self.deadline
    }

    fn replica_name(&self, id: NodeId) -> &str {
        self.checkout.catalog.name_of(id)
    }

    fn write<'a>(&'a self, action: Action, key: &'a Key, by: Author, deadline: Instant) -> BoxFuture<'a, Decided> {
        Box::pin(async move {
            audit::note_change(&action);
            let Some(issued_at) = self.checkout.revision() else {
                return Err(NotPlaced::Unavailable("no leader was found yet".to_owned()));
            };
            let command = by.command(key, issued_at, action);
            self.checkout.place(command, deadline).await.inspect(|placed| audit::note_answer(&placed.answer))
        })
    }

    fn read(&self, scope: ReadScope, options: ReadOptions, deadline: Instant) -> BoxFuture<'_, Result<Read, Refusal>> {
        // Never read a state older than a revision that this server has already returned.
        let revision = options.min_revision.max(self.checkout.revision().unwrap_or(0));
        let at = if options.linearizable { ReadAt::Linearizable } else { ReadAt::AtLeast(revision) };
        Box::pin(async move {
            let ReadAnswer { revision, replica, data } =
                self.checkout.catalog.read_v2(None, &scope, at, deadline).await?;
            Ok(Read { data, origin: Origin { revision, replica, cache_status: None } })
        })
    }

    fn local(self: Arc<Self>, endpoint: LocalEndpoint, _: Call) -> BoxFuture<'static, Handled> {
        Box::pin(ready(match endpoint {
            LocalEndpoint::Alive => Ok("ok\n".into_response()),
            LocalEndpoint::Ready => Ok(super::ready(&self)),
            LocalEndpoint::Metrics => Ok(super::metrics(&self)),
            LocalEndpoint::Status
            | LocalEndpoint::Watch
            | LocalEndpoint::Journal
            | LocalEndpoint::Cluster
            | LocalEndpoint::Preview
            | LocalEndpoint::Export
            | LocalEndpoint::ReportFile(_)
            | LocalEndpoint::OpenApi => Err(Refused::not_found()),
        }))
    }
}
