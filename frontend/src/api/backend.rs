//! Implements `http_api`'s [`Backend`] for the front end, so that it can serve the shared routes.

use std::sync::Arc;

use bytes::Bytes;
use catalog_model::{
    NodeId,
    protocol::Refusal,
    v2::{Action, ReadAnswer, ReadScope},
};
use http_api::{
    backend::{Author, Backend, BoxFuture, Decided, LocalEndpoint, Origin, Read, ReadOptions, Render, request::Call},
    items::ItemName,
    key::Key,
    response::{Handled, Refused},
    routes::Server,
};
use hyper::{StatusCode, header::CONTENT_TYPE};
use tokio::time::Instant;

use super::{cluster, export, health, import, journal, openapi, watch};
use crate::{
    cache::{
        entries::CacheKey,
        response::{CachedValue, page_key},
    },
    front::Front,
    metrics, reply,
};

impl Backend for Front {
    fn server(&self) -> Server {
        Server::Frontend
    }

    fn deadline(&self) -> Instant {
        Instant::now() + self.layout.deadline
    }

    fn replica_name(&self, id: NodeId) -> &str {
        self.catalog.name_of(id)
    }

    fn write<'a>(&'a self, action: Action, key: &'a Key, by: Author, deadline: Instant) -> BoxFuture<'a, Decided> {
        Box::pin(self.writes.decide(action, key, by, deadline))
    }

    fn write_all(
        &self,
        orders: Vec<(Key, Action)>,
        by: Author,
        deadline: Instant,
    ) -> BoxFuture<'_, Vec<(Key, Decided)>> {
        Box::pin(self.writes.decide_orders(orders, by, deadline))
    }

    fn read(&self, scope: ReadScope, options: ReadOptions, deadline: Instant) -> BoxFuture<'_, Result<Read, Refusal>> {
        Box::pin(async move {
            let (ReadAnswer { revision, replica, data }, source) =
                self.upstream.read_uncached(&scope, options, deadline).await?;
            Ok(Read { data, origin: Origin { revision, replica, cache_status: Some(self.cache_status.of(source)) } })
        })
    }

    fn cached(&self, scope: &ReadScope, options: ReadOptions, deadline: Instant) -> Option<BoxFuture<'_, Handled>> {
        let key = match scope {
            ReadScope::Item(number) => CacheKey::V1Item(*number),
            ReadScope::WaitingList(number) => CacheKey::WaitingList(*number),
            ReadScope::Items(query) => page_key(query.clone())?,
            _ => return None,
        };
        cached_response(self, key, options, deadline)
    }

    fn cached_stock(&self, name: &ItemName, options: ReadOptions, deadline: Instant) -> Option<BoxFuture<'_, Handled>> {
        cached_response(self, CacheKey::Stock(name.clone()), options, deadline)
    }

    fn render(&self, rows: usize, deadline: Instant, work: Render) -> BoxFuture<'_, Result<Bytes, Refusal>> {
        Box::pin(self.upstream.bulk.render(rows, deadline, work))
    }

    fn webhook_refusal(&self, url: &str) -> Option<String> {
        cluster_layout::webhooks::Guard::of(&self.layout).target(url).err()
    }

    fn image_origins(&self) -> &[String] {
        &self.layout.image_origins
    }

    fn local(self: Arc<Self>, endpoint: LocalEndpoint, call: Call) -> BoxFuture<'static, Handled> {
        Box::pin(async move {
            match endpoint {
                LocalEndpoint::Alive => Ok(health::alive()),
                LocalEndpoint::Ready => Ok(health::ready(&self, call.deadline()).await),
                LocalEndpoint::Metrics => {
                    let mut response = reply::json(StatusCode::OK, metrics::text(&self));
                    response.headers_mut().insert(CONTENT_TYPE, metrics::CONTENT_TYPE);
                    Ok(response)
                }
                LocalEndpoint::Watch => watch::stream(&self, call).await,
                LocalEndpoint::Journal => journal::stream(self, call).await,
                LocalEndpoint::Cluster => cluster::answer(&self, &call),
                LocalEndpoint::OpenApi => Ok(openapi::document(&call)),
                LocalEndpoint::Preview => import::preview(&self, call).await,
                LocalEndpoint::Export => export::download(self, &call).await,
                LocalEndpoint::ReportFile(report) => super::report_file::download(self, &call, report).await,
                LocalEndpoint::Status => Err(Refused::not_found()),
            }
        })
    }
}

fn cached_response(
    front: &Front,
    key: CacheKey,
    options: ReadOptions,
    deadline: Instant,
) -> Option<BoxFuture<'_, Handled>> {
    if key.depends_on_stock() && !front.state().has_cache() {
        return None;
    }
    Some(Box::pin(async move {
        let (value, source) = front.upstream.read_cached(key, options, deadline).await?;
        let CachedValue::Response(response) = value else { return Err(Refused::unexpected_data()) };
        Ok(reply::cached_response(&response, front.cache_status.of(source)))
    }))
}
