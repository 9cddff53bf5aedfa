//! Implements the backend of the HTTP routes that replicas share with the other servers.

use std::sync::Arc;

use axum::{Json, response::IntoResponse};
use bytes::Bytes;
use catalog_model::{
    NodeId,
    protocol::{ReadAt, Refusal},
    v2::{Action, ReadScope, Submitted},
};
use http_api::{
    backend::{
        Author, Backend, BoxFuture, Decided, LocalEndpoint, NotPlaced, Origin, Placed, Read, ReadOptions, Render,
        request::Call,
    },
    key::Key,
    response::{Handled, Refused},
    routes::Server,
};
use server_kit::security::audit;
use tokio::time::Instant;

use super::Api;

impl Backend for Api {
    fn server(&self) -> Server {
        Server::Replica
    }

    fn deadline(&self) -> Instant {
        Instant::now() + self.deadline
    }

    fn replica_name(&self, id: NodeId) -> &str {
        if id == self.reads.id() { self.reads.name() } else { self.reads.peers().name_of(id) }
    }

    fn write<'a>(&'a self, action: Action, key: &'a Key, by: Author, deadline: Instant) -> BoxFuture<'a, Decided> {
        Box::pin(async move {
            audit::note_change(&action);
            server_kit::http::trace::note_command(key.id);
            let command = by.command(key, self.reads.newest_known(), action);
            let Submitted { leader, mut answers } =
                self.reads.peers().submit_v2(vec![command], deadline).await.map_err(Refusal::from)?;
            let answer = answers.pop().ok_or(NotPlaced::Unknown)?;
            audit::note_answer(&answer);
            Ok(Placed { leader, answer })
        })
    }

    fn read(&self, scope: ReadScope, options: ReadOptions, deadline: Instant) -> BoxFuture<'_, Result<Read, Refusal>> {
        let at = match options {
            ReadOptions { linearizable: true, .. } => ReadAt::Linearizable,
            ReadOptions { min_revision: 0, .. } => ReadAt::Local,
            ReadOptions { min_revision, .. } => ReadAt::AtLeast(min_revision),
        };
        Box::pin(async move {
            let mut parts = self.reads.read_v2(&scope, at, deadline.saturating_duration_since(Instant::now())).await?;
            // One page of results always fits into the first part.
            let (data, _) = parts.next_v2().ok_or_else(|| Refusal::Unavailable("the view has no data".to_owned()))?;
            Ok(Read { data, origin: Origin { revision: parts.revision, replica: self.reads.id(), cache_status: None } })
        })
    }

    fn render(&self, rows: usize, deadline: Instant, work: Render) -> BoxFuture<'_, Result<Bytes, Refusal>> {
        Box::pin(self.reads.bulk().render(rows, deadline, work))
    }

    fn local(self: Arc<Self>, endpoint: LocalEndpoint, _: Call) -> BoxFuture<'static, Handled> {
        Box::pin(async move {
            match endpoint {
                LocalEndpoint::Alive => Ok(Json(serde_json::json!({"status": "alive"})).into_response()),
                LocalEndpoint::Ready => Ok(super::ready(&self).await),
                LocalEndpoint::Metrics => Ok(super::metrics(&self)),
                LocalEndpoint::Status => Ok(super::status(&self).into_response()),
                LocalEndpoint::Watch
                | LocalEndpoint::Journal
                | LocalEndpoint::Cluster
                | LocalEndpoint::Preview
                | LocalEndpoint::Export
                | LocalEndpoint::ReportFile(_)
                | LocalEndpoint::OpenApi => Err(Refused::not_found()),
            }
        })
    }
}
