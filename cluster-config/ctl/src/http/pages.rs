//! Reads a list page by page. While one page is being parsed on another thread, the store already works on the next.
//!
//! No request is in flight while the caller has a page, so a caller that waits, as for a full pipe, causes no timeout.

use std::time::Duration;

use http_api::page::MAX_PAGE;
use serde::{
    Deserialize,
    de::{DeserializeOwned, IgnoredAny},
};
use tokio::{task::spawn_blocking, time::Instant};

use super::{Answer, RequestError, Store, StoreRequest, path_with};
use crate::{failure::Failure, problem::Problem};

/// A list of items, orders, holds or journal entries, and how far it has been read.
#[derive(Debug)]
pub struct Pages {
    path: &'static str,
    filters: Vec<(&'static str, String)>,
    /// The cursor before the first page that the caller has not got yet.
    after: Option<String>,
    /// How many more records may be read.
    left: u64,
    /// The number of records to ask for, and its lower bound.
    size: u32,
    least_size: u32,
    /// `None` if a page may be older than the one before it.
    min_revision: Option<u64>,
    is_first: bool,
    is_expected: fn(&Problem) -> bool,
    next: Next,
}

#[derive(Debug)]
enum Next {
    Unread,
    Read(Box<Result<Answer, RequestError>>),
    End,
    Refused,
}

/// What the request for the next page needs. Skipping the records is several times faster than parsing them.
#[derive(Deserialize)]
struct Outline {
    #[serde(alias = "orders", alias = "holds", alias = "entries")]
    items: Vec<IgnoredAny>,
    next: Option<String>,
    /// Only in the journal, whose last page has a `next` too.
    more: Option<bool>,
    revision: u64,
}

impl Pages {
    pub fn new<V: Into<String>>(path: &'static str, filters: impl IntoIterator<Item = (&'static str, V)>) -> Self {
        Self {
            path,
            filters: filters.into_iter().map(|(name, value)| (name, value.into())).collect(),
            after: None,
            left: u64::MAX,
            size: MAX_PAGE,
            least_size: MAX_PAGE,
            min_revision: None,
            is_first: true,
            is_expected: |_| false,
            next: Next::Unread,
        }
    }

    #[must_use]
    pub fn after(self, after: Option<String>) -> Self {
        Self { after, ..self }
    }

    /// Ends the list after `limit` records.
    #[must_use]
    pub fn at_most(self, limit: Option<u64>) -> Self {
        Self { left: limit.unwrap_or(u64::MAX), ..self }
    }

    /// Starts with pages of `size` records, and asks for larger ones only while those would arrive in good time.
    #[must_use]
    pub fn growing_from(self, size: u32) -> Self {
        Self { size, least_size: size, ..self }
    }

    /// Reads the first page at `revision` or later, and all others from states at least as new as the first.
    #[must_use]
    pub fn not_before(self, revision: u64) -> Self {
        Self { min_revision: Some(revision), ..self }
    }

    /// Makes a refusal for which `is_expected` end the list instead of failing.
    #[must_use]
    pub fn unless(self, is_expected: fn(&Problem) -> bool) -> Self {
        Self { is_expected, ..self }
    }

    /// Whether the list has ended at its own end, and not at a limit or a refusal.
    pub fn is_complete(&self) -> bool {
        matches!(self.next, Next::End) && self.left > 0
    }

    /// The cursor from which another run would continue.
    pub fn cursor(&self) -> Option<&str> {
        self.after.as_deref()
    }

    /// Continues a journal that has ended, with the entries that were added since.
    pub fn resume(&mut self) {
        self.next = Next::Unread;
    }

    /// Reads the next page ahead, and returns whether the store has sent it. A failure is kept for [`Pages::next`].
    pub async fn arrives(&mut self, store: &Store) -> bool {
        if matches!(self.next, Next::Unread) {
            self.next = Next::Read(Box::new(self.read(store).await));
        }
        matches!(&self.next, Next::Read(result) if result.is_ok())
    }

    /// Returns the next page, or `None` after the last. A list has at least one page.
    pub async fn next<P: DeserializeOwned + Send + 'static>(&mut self, store: &Store) -> Result<Option<P>, Failure> {
        self.next_as(store, |page| page).await
    }

    /// As [`Pages::next`], but returns what `convert` makes of the page. That work too overlaps with the store's.
    pub async fn next_as<P: DeserializeOwned, T: Send + 'static>(
        &mut self,
        store: &Store,
        convert: impl FnOnce(P) -> T + Send + 'static,
    ) -> Result<Option<T>, Failure> {
        let result = match std::mem::replace(&mut self.next, Next::End) {
            Next::Unread => self.read(store).await,
            Next::Read(result) => *result,
            ended @ (Next::End | Next::Refused) => {
                self.next = ended;
                return Ok(None);
            }
        };
        let answer = match result {
            Ok(answer) => answer,
            Err(RequestError::Refused { problem, .. }) if (self.is_expected)(&problem) => {
                self.next = Next::Refused;
                return Ok(None);
            }
            Err(error) => return Err(store.failed(error, None)),
        };
        let Outline { items, next, more, revision } = answer.json()?;
        if std::mem::take(&mut self.is_first) {
            self.min_revision = self.min_revision.map(|_| revision);
        }
        self.left = self.left.saturating_sub(items.len() as u64);
        self.after = next;
        let parse = move || answer.json().map(convert).map(Some);
        if self.left == 0 || !more.unwrap_or(self.after.is_some()) {
            return parse();
        }
        let parsed = spawn_blocking(parse);
        self.next = Next::Read(Box::new(self.read(store).await));
        parsed.await.expect("converting a page does not panic")
    }

    async fn read(&mut self, store: &Store) -> Result<Answer, RequestError> {
        let limit = ("limit", self.left.min(self.size.into()).to_string());
        let paging = [limit].into_iter().chain(self.after.clone().map(|after| ("after", after)));
        let mut request = StoreRequest::get(path_with(self.path, paging.chain(self.filters.iter().cloned())));
        if let Some(revision @ 1..) = self.min_revision {
            request = request.not_before(revision);
        }
        let began = Instant::now();
        let result = store.send(&request).await;
        self.size = fitting_size(self.size, began.elapsed(), store.cluster.timeout).clamp(self.least_size, MAX_PAGE);
        result
    }
}

/// The number of records that would arrive in a third of an attempt's `timeout`, if `size` records `took` so long.
fn fitting_size(size: u32, took: Duration, timeout: Duration) -> u32 {
    (f64::from(size) * timeout.div_duration_f64(took) / 3.0) as u32
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pages_grow_on_a_fast_link_and_shrink_on_a_slow_one() {
        let next = |size, ms| fitting_size(size, Duration::from_millis(ms), Duration::from_secs(6));
        assert_eq!([next(200, 250), next(200, 2000), next(1000, 4000)], [1600, 200, 500]);
        assert!(next(200, 0) >= MAX_PAGE);
    }
}
