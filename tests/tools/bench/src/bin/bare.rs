//! `bare ADDRESS FILE`: a plain axum server that returns the fixed responses in a JSON file. It shows the cost of HTTP
//! alone.

use std::{collections::BTreeMap, fs, future::ready};

use anyhow::Context;
use axum::{
    Router,
    http::{HeaderMap, HeaderName, HeaderValue, StatusCode, Uri},
    routing::get,
    serve::ListenerExt,
};
use bytes::Bytes;
use serde::Deserialize;
use server_kit::server::{raise_file_limit, terminated};
use tokio::net::TcpListener;

#[derive(Deserialize)]
struct Canned {
    headers: Vec<(String, String)>,
    body: String,
}

/// The front end's allocator, for a fair comparison.
#[global_allocator]
static ALLOCATOR: tikv_jemallocator::Jemalloc = tikv_jemallocator::Jemalloc;

fn main() -> anyhow::Result<()> {
    // As many threads as our front end has by default.
    let threads = (std::thread::available_parallelism()?.get() / 2).max(1);
    raise_file_limit();
    let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(threads).enable_all().build()?;
    runtime.block_on(serve())
}

async fn serve() -> anyhow::Result<()> {
    let mut arguments = std::env::args().skip(1);
    let (Some(address), Some(file)) = (arguments.next(), arguments.next()) else {
        anyhow::bail!("usage: bare ADDRESS FILE");
    };
    let canned: BTreeMap<String, Canned> =
        serde_json::from_slice(&fs::read(&file).with_context(|| format!("cannot read {file}"))?)?;
    let mut responses = BTreeMap::new();
    for (path, response) in canned {
        let mut headers = HeaderMap::new();
        for (name, value) in &response.headers {
            headers.append(HeaderName::try_from(name.as_str())?, HeaderValue::try_from(value.as_str())?);
        }
        responses.insert(path, (headers, Bytes::from(response.body)));
    }
    let lookup = responses.iter().find(|(path, _)| path.starts_with("/lookup/")).context("no lookup")?.1.clone();
    let handler = move || ready(lookup.clone());
    // The other paths are only requested to fill nginx's cache.
    let others = move |uri: Uri| ready(responses.get(&uri.to_string()).cloned().ok_or(StatusCode::NOT_FOUND));
    let listener = TcpListener::bind(&address).await.with_context(|| format!("cannot listen on {address}"))?;
    let listener = listener.tap_io(|stream| {
        // Disables Nagle's algorithm, as the front end does.
        let _ = stream.set_nodelay(true);
    });
    tokio::select! {
        served = axum::serve(listener, Router::new().route("/lookup/{item}", get(handler)).fallback(others)) => served?,
        // Exits normally on a signal, so that an instrumented build can write its counters.
        () = terminated() => {}
    }
    Ok(())
}
