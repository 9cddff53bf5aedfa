//! The rows of the file of orders. They are made straight from the replica's pages, because the file can be far longer
//! than any other, and a detour through JSON would take most of its time.

use std::sync::Arc;

use bytes::Bytes;
use catalog_model::v2::{Data, OrderDetails, OrderQuery, ReadScope};
use futures::{Stream, stream};
use http_api::{
    backend::{Backend, ReadOptions},
    json::Order,
    page::MAX_PAGE,
    response::Refused,
};
use item_files::CsvRow;
use jiff::tz::TimeZone;
use report_files::{Prices, orders};

use super::{busy, check_history, refuse, with_retries};
use crate::{front::Front, reply::Reply};

pub struct OrderFile {
    pub front: Arc<Front>,
    pub min_revision: u64,
    /// The shop's currency, for orders that have none.
    pub prices: Prices,
    pub zone: TimeZone,
}

struct Page {
    orders: Arc<[OrderDetails]>,
    next: Option<OrderQuery>,
}

impl OrderFile {
    /// Returns the parts of the file. The replica reads each page while the one before it is being formatted.
    pub async fn parts(self, mut query: OrderQuery) -> Result<impl Stream<Item = Result<Bytes, Reply>>, Reply> {
        query.limit = MAX_PAGE;
        let first = self.read(&query).await.map_err(refuse)?;
        let file = Arc::new(self);
        Ok(stream::try_unfold((Some(first), true), move |(page, is_first)| {
            let file = file.clone();
            async move {
                let Some(Page { orders, next }) = page else { return Ok(None) };
                let rows = with_retries(|| file.clone().format(orders.clone(), is_first));
                let next = with_retries(|| async {
                    let Some(query) = &next else { return Ok(None) };
                    file.read(query).await.map(Some).map_err(refuse)
                });
                let (rows, next) = tokio::try_join!(rows, next)?;
                Ok(Some((rows, (next, false))))
            }
        }))
    }

    async fn read(&self, query: &OrderQuery) -> Result<Page, Refused> {
        let Self { front, min_revision, .. } = self;
        let options = ReadOptions { linearizable: false, min_revision: *min_revision };
        let read = front.read(ReadScope::Orders(query.clone()), options, front.deadline()).await?.ready()?;
        check_history(front)?;
        let Data::Orders { orders, more, resume } = read.data else { return Err(Refused::unexpected_data()) };
        let mut next = query.clone();
        next.after = resume.or(orders.last().filter(|_| more).map(|last| last.order.version));
        Ok(Page { orders: orders.into(), next: next.after.is_some().then_some(next) })
    }

    async fn format(self: Arc<Self>, page: Arc<[OrderDetails]>, has_header: bool) -> Result<Bytes, Reply> {
        let front = self.front.clone();
        let write = move || {
            let mut text = if has_header { CsvRow::header(orders::HEADER).finish("\r\n") } else { Vec::new() };
            for order in page.iter().map(Order::from) {
                let day = orders::day_of(&order.time, &self.zone);
                for row in orders::rows(&order, self.prices.of_record(order.currency.as_deref()), day.as_deref()) {
                    text.extend(row.finish("\r\n"));
                }
            }
            text.into()
        };
        front.upstream.bulk.run(front.deadline(), write).await.map_err(|_| busy())
    }
}
