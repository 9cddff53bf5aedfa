//! A program that uses catalog-client and order-client as `docs/developer/other-languages.md` shows them.
//! `.ci/build/released` compiles it with the previous release's crates, and `make test` with today's. Both must print
//! the same.
//!
//! `released_client CLUSTER ORDER_ADDRESS PEER_ADDRESS...` needs a new store with 100 units of item 1.

use std::{error::Error, time::Duration};

use catalog_client::{
    Buyer, CommandId, GuardedLine, KeyOrigin,
    client::{CatalogClient, Options, ReplicaAddress},
    net::Transport,
    protocol::ReadAt,
    v2::{Action, Command, Data, JournalQuery, NewHold, Outcome, Purchase, ReadScope},
    watch::{Update, Watch},
};
use order_client::{Orders, Server};
use tokio::time::{Instant, timeout_at};

fn deadline() -> Instant {
    Instant::now() + Duration::from_secs(30)
}

fn purchase(quantity: u64) -> Purchase {
    Purchase::new(vec![GuardedLine { item_number: 1, quantity, max_unit_cost: None }], Buyer::default())
}

fn describe(outcome: &Outcome) -> String {
    match outcome {
        Outcome::Placed(details) => format!("placed {}", details.order.lines[0].quantity),
        Outcome::Held(details) => format!("held {}", details.lines[0].quantity),
        Outcome::OutOfStock { left, .. } => format!("only {left} left"),
        other if other.took_effect() => "done".to_owned(),
        _ => "refused".to_owned(),
    }
}

#[tokio::main]
async fn main() -> Result<(), Box<dyn Error>> {
    let mut arguments = std::env::args().skip(1);
    let (cluster, address) = (arguments.next().ok_or("no cluster")?, arguments.next().ok_or("no order server")?);
    let replica = |(id, address)| ReplicaAddress { id, name: format!("catalog-{id}"), address };
    let replicas = (1..).zip(arguments).map(replica).collect();
    let catalog = CatalogClient::with_transport(Options { cluster, sender: "order-9".into(), replicas }, Transport::default());
    let servers = vec![Server { name: "order-1".into(), address }];
    let orders = Orders::with_transport("frontend-9".into(), servers, 100, Transport::default());
    let revision = catalog.read_index(deadline()).await?;
    let command = |action| Command::new(CommandId::new(), KeyOrigin::Made, revision, action);

    let hold = command(Action::Hold(NewHold::new(purchase(3), 600)));
    let (buy, buy_hold) = (command(Action::Buy(purchase(2))), command(Action::BuyHold { hold: hold.id }));
    for (name, command) in [("order", buy.clone()), ("retry", buy), ("hold", hold), ("buy the hold", buy_hold)] {
        println!("{name}: {}", describe(&orders.place_v2(command, deadline()).await?.answer.outcome));
    }

    let batch = || [1, 1000, 4].map(|quantity| command(Action::Buy(purchase(quantity)))).to_vec();
    let mut outcomes = Vec::new();
    for placed in orders.place_all_v2(batch(), deadline()).await {
        outcomes.push(describe(&placed?.answer.outcome));
    }
    println!("batch at an order server: {}", outcomes.join(", "));
    let answers = catalog.submit_v2(batch(), deadline()).await?.answers;
    let outcomes: Vec<_> = answers.iter().map(|answer| describe(&answer.outcome)).collect();
    println!("batch at the leader: {}", outcomes.join(", "));

    let (mut watch, until) = (Watch::new(catalog.clone(), Some(revision)), deadline());
    loop {
        if let Update::Events { events, .. } = timeout_at(until, watch.next()).await?
            && let Some(change) = events.iter().flat_map(|event| &event.changes).next()
        {
            println!("watch: item {} changed", change.item_number());
            break;
        }
    }

    let (mut query, mut entries) = (JournalQuery::new(None, 2, false), Vec::new());
    query.item = Some(1);
    loop {
        let read = catalog.read_v2(None, &ReadScope::Journal(query.clone()), ReadAt::Linearizable, deadline()).await?;
        let Data::Journal(page) = read.data else { return Err(format!("not a page: {:?}", read.data).into()) };
        let line = |entry: &catalog_client::v2::JournalEntry| {
            format!("{} {:+}", entry.kind.name(), entry.lines[0].on_hand_change)
        };
        entries.extend(page.entries.iter().map(line));
        query.after = Some(page.next);
        if !page.more {
            break;
        }
    }
    println!("journal: {}", entries.join(", "));
    orders.close().await;
    Ok(())
}
