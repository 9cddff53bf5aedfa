//! `make drop`, the limited-sale demo: many customers join the waiting list for a few units, half of their payments
//! fail, and the leader is killed meanwhile. The responses that the customers received must show that all units were
//! sold, in ticket order, and that every "sold out" was true.

mod checks;
mod client;
mod customer;

use std::time::{Duration, Instant, SystemTime};

use anyhow::{Context, ensure};
use futures::{StreamExt, TryStreamExt, stream};
use plain_text::grouped;
use reqwest::Method;
use serde::Deserialize;
use serde_json::json;
use server_kit::{say, table::table};
use tokio::time::sleep;

use self::{
    checks::{Fate, Place, Visit},
    client::Client,
    customer::{PRICE, Sale},
};
use super::{Demo, REPORT_BUG, SEE_LOGS, Target, bring_up, crash, ms};
use crate::{commands::restart::wait_until_caught_up, probe};

/// The maximum number of concurrent requests. A waiting customer holds no connection, so all customers share about this
/// many connections.
const IN_FLIGHT: usize = 100;
/// One in `LATE` customers joins the waiting list after the sale has opened.
const LATE: u64 = 10;
/// The leader is killed once 1/`KILL_AFTER` of the units are sold.
const KILL_AFTER: u64 = 4;
/// The sale's scheduled opening, far in the future. The demo opens the sale explicitly once the early customers have
/// joined, however long that takes.
const OPENS_IN: Duration = Duration::from_secs(86_400);
const LEADER_TIMEOUT: Duration = Duration::from_secs(30);
const PROGRESS_INTERVAL: Duration = Duration::from_secs(5);

/// The size of the limited-sale demo: how many customers compete for how many units.
#[derive(Debug, Clone, Copy)]
pub struct Drop {
    pub customers: u64,
    pub units: u64,
}

/// Runs the limited-sale demo on the demo's own cluster.
pub(super) async fn run(demo: &mut Demo, target: &Target<'_>, drop: Drop) -> anyhow::Result<()> {
    let Drop { customers, units } = drop;
    ensure!(
        units <= customers / 2,
        "half of {customers} customers pay, so at most {} units can be sold: lower --units, or raise --customers",
        customers / 2
    );
    bring_up(demo, target).await?;
    let shop = Client::new(&demo.shop.address)?;
    demo.log.title(&format!("A sale of {} units is announced, one for each customer", grouped(units)));
    let sale = Sale::new(Client::new(&demo.shop.address)?, announce(&shop, units).await?);
    let mut places = fill_list(demo, &shop, &sale, customers).await?;

    demo.log.title("Customers pay when the list calls their ticket; half of the payments fail");
    // Sorting avoids polling for tickets whose turn is far off. It cannot affect who gets a unit, because no customer
    // requests a unit a second time.
    places.sort_by_key(|place| place.ticket);
    let began = Instant::now();
    let (visits, leader) =
        tokio::try_join!(for_all(places, |place| sale.finish(place)), kill_leader(demo, &sale, units / KILL_AFTER))?;
    demo.log.say(&format!("the slowest request since then took {}", ms(sale.client.take_slowest())));
    demo.log.say(&format!("everybody has an answer after {:.1} s", began.elapsed().as_secs_f64()));
    demo.log.say(&format!(
        "{} customers sent {} requests over {} connections, at most {IN_FLIGHT} at a time",
        grouped(customers),
        grouped(sale.client.requests.get()),
        sale.client.connections.borrow().len()
    ));

    demo.log.title("The customers compare their answers");
    demo.log.say(&fates(&visits));
    checks::all_sold(&visits, units)?;
    demo.log.say(&format!("exactly {} units are sold", grouped(units)));
    checks::nobody_overtaken(&visits)?;
    demo.log.say("nobody was overtaken, and everybody kept their ticket through the crash");
    checks::sold_out_was_true(&visits, sale.first_sold_out.get())?;
    demo.log.say("nobody was told \"sold out\" before the last unit was paid for");

    demo.log.title(&format!("{leader} is restarted, and the ledger is compared with those answers"));
    demo.start(&leader)?;
    wait_until_caught_up(&demo.cluster, &leader).await?;
    checks::ledger_agrees(&visits, &ledger(&shop).await?)?;
    let path = format!("/v1/items/{}/stock?read=linearizable", sale.item_number);
    let Stock { available, held } = shop.send(Method::GET, &path, None, None).await?.read()?;
    ensure!((available, held) == (0, 0), "{available} units are still in stock and {held} held: {REPORT_BUG}");
    demo.log.say("the ledger has one unit for each who paid; none is in stock or held");
    crash::agree(demo).await.map(|_| ())
}

/// Creates the item for the sale, and returns its item number.
async fn announce(shop: &Client, units: u64) -> anyhow::Result<u64> {
    let opens_at = plain_text::utc::seconds(SystemTime::now() + OPENS_IN);
    let item = json!({
        "title": "A signed first edition", "topic": "Drop", "cost": PRICE, "quantity": units, "opens_at": opens_at,
    });
    let Made { item_number } = shop.send(Method::POST, "/v1/items", None, Some(item)).await?.read()?;
    let limit = json!({"per_customer": 1});
    shop.send(Method::PATCH, &format!("/v1/items/{item_number}"), None, Some(limit)).await?.success()?;
    Ok(item_number)
}

/// Lets every customer join the waiting list, before or after the sale opens, and returns their tickets.
async fn fill_list(demo: &mut Demo, shop: &Client, sale: &Sale, customers: u64) -> anyhow::Result<Vec<Place>> {
    let early = customers - customers / LATE;
    let began = Instant::now();
    for_all((1..=early).collect(), |number| sale.join_early(number)).await?;
    let seconds = began.elapsed().as_secs_f64();
    demo.log.say(&format!("{} customers join before the opening, once each, in {seconds:.1} s", grouped(early)));

    demo.log.title("The sale opens with a draw");
    let began = Instant::now();
    shop.send(Method::POST, &format!("/v1/items/{}/open", sale.item_number), None, None).await?.success()?;
    let late = for_all((early + 1..=customers).collect(), |number| sale.join_late(number)).await?;
    sale.until_drawn().await?;
    let more = grouped(customers - early);
    let took = ms(began.elapsed());
    demo.log.say(&format!("after {took} the draw is complete, and {more} more customers have joined behind it"));
    let mut places = for_all((1..=early).collect(), |number| sale.read_ticket(number)).await?;
    let first = places.iter().min_by_key(|place| place.ticket).context("nobody is in the draw")?;
    demo.log.say(&format!("everybody has read their ticket; the first went to customer {}", grouped(first.customer)));
    places.extend(late);
    Ok(places)
}

/// Runs `step` for each customer, [`IN_FLIGHT`] at a time, and prints progress.
async fn for_all<C, T, F>(customers: Vec<C>, step: impl FnMut(C) -> F) -> anyhow::Result<Vec<T>>
where
    F: Future<Output = anyhow::Result<T>>,
{
    let total = grouped(customers.len() as u64);
    let mut steps = stream::iter(customers).map(step).buffer_unordered(IN_FLIGHT);
    let mut done = Vec::new();
    let mut shown = Instant::now();
    while let Some(result) = steps.try_next().await? {
        done.push(result);
        if shown.elapsed() > PROGRESS_INTERVAL {
            say!("  {} of {total} customers", grouped(done.len() as u64));
            shown = Instant::now();
        }
    }
    Ok(done)
}

/// Kills the leader once `sold` units are sold, or earlier if the waiting list is empty. Returns the leader's name.
async fn kill_leader(demo: &mut Demo, sale: &Sale, sold: u64) -> anyhow::Result<String> {
    while sale.sold.get() < sold && !sale.is_over.get() {
        sleep(Duration::from_millis(1)).await;
    }
    let began = Instant::now();
    loop {
        // Retry, because a busy leader may miss one status request.
        if let Some((leader, _)) = probe::leader(&probe::statuses(&demo.cluster).await) {
            sale.client.take_slowest();
            demo.kill(leader)?;
            demo.log.say(&format!("{leader}, the leader, is killed after {} units are sold", grouped(sale.sold.get())));
            return Ok(leader.to_owned());
        }
        ensure!(began.elapsed() < LEADER_TIMEOUT, "there is no leader: {SEE_LOGS}");
    }
}

fn fates(visits: &[Visit]) -> String {
    let row = |text: &str, is: fn(Fate) -> bool| {
        [grouped(visits.iter().filter(|visit| is(visit.fate)).count() as u64), text.to_owned()]
    };
    let rows = [
        row("paid and have one", |fate| matches!(fate, Fate::Bought { .. })),
        row("had their turn and could not pay", |fate| matches!(fate, Fate::NotPaid { .. })),
        row("were told that it is sold out", |fate| matches!(fate, Fate::SoldOut { .. })),
    ];
    table(["CUSTOMERS", "WHAT BECAME OF THEM"], &rows)
}

/// Lists all orders in the store, each as its customer and its number of units.
async fn ledger(shop: &Client) -> anyhow::Result<Vec<(String, u64)>> {
    let mut orders = Vec::new();
    let mut after = String::new();
    loop {
        let path = format!("/v1/orders?read=linearizable&limit=1000{after}");
        let page: Orders = shop.send(Method::GET, &path, None, None).await?.read()?;
        for Order { customer, lines } in page.orders {
            orders.push((customer, lines.iter().map(|line| line.quantity).sum()));
        }
        let Some(next) = page.next else { return Ok(orders) };
        after = format!("&after={next}");
    }
}

#[derive(Deserialize)]
struct Made {
    item_number: u64,
}

#[derive(Deserialize)]
struct Orders {
    orders: Vec<Order>,
    next: Option<String>,
}

#[derive(Deserialize)]
struct Order {
    customer: String,
    lines: Vec<Line>,
}

#[derive(Deserialize)]
struct Line {
    quantity: u64,
}

#[derive(Deserialize)]
struct Stock {
    available: u64,
    held: u64,
}
