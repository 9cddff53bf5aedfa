//! The allocations of the real servers, each on one thread of this process.

use std::{fs, thread};

use cluster_layout::Layout;
use frontend::front::Front;
use futures::future::{join_all, pending};
use tests::{Client, Request, eventually};
use tokio::{
    net::TcpListener,
    sync::{mpsc, oneshot},
};

use crate::{ORDER, is_within};

const ORDERS: usize = 400;

struct Counted(mpsc::Sender<oneshot::Sender<u64>>, thread::JoinHandle<()>);

impl Counted {
    fn start(server: impl AsyncFnOnce() + Send + 'static) -> Self {
        let (sender, mut requests) = mpsc::channel::<oneshot::Sender<u64>>(1);
        let serve = move || {
            let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
            let tasks = tokio::task::LocalSet::new();
            tasks.spawn_local(async move { server().await });
            loop {
                let mut request = None;
                let allocated = allocation_counter::measure(|| request = tasks.block_on(&runtime, requests.recv()));
                let Some(request) = request else { return };
                request.send(allocated.count_total).unwrap();
            }
        };
        // As much stack as a program's main thread has.
        Self(sender, thread::Builder::new().stack_size(8 << 20).spawn(serve).unwrap())
    }

    /// Its allocations since the last call.
    async fn take(&self) -> u64 {
        let (request, count) = oneshot::channel();
        self.0.send(request).await.unwrap();
        count.await.unwrap()
    }
}

#[tokio::test]
async fn the_order_server_and_the_front_end_stay_within_their_allocations() {
    let folder = tempfile::tempdir().unwrap();
    let dir = folder.path().to_owned();
    fs::write(dir.join("items.csv"), "item_number,title,topic,cost,quantity\n1,Book,Books,5,1000000\n").unwrap();
    let [client, peer, order, front] = cluster_config::launch::free_addresses(4).unwrap().try_into().unwrap();
    let text = format!(
        "items = 'items.csv'\n[[catalog]]\nid = 1\nclient = '{client}'\npeer = '{peer}'\n\
         [[order]]\nid = 1\naddress = '{order}'\n[[frontend]]\nid = 1\naddress = '{front}'\n"
    );
    let [a, b, c] = [(); 3].map(|()| Layout::parse(&text, &dir.join("layout.toml")).unwrap());
    let (http, url) = (Client::new(), format!("http://{front}/v1/orders"));
    let servers = [
        Counted::start(async move || {
            catalog_raft::replica::run(
                a.clone(),
                a.catalogs[0].clone(),
                &dir,
                catalog_raft::new_store::Permission::GRANTED,
            )
            .await
            .unwrap()
        }),
        Counted::start(async move || {
            order::server::run(&b, "order-1", Default::default(), TcpListener::bind(order).await.unwrap(), pending())
                .await;
        }),
        Counted::start(async move || {
            let listener = TcpListener::bind(front).await.unwrap();
            frontend::server::run(Front::start(c, "frontend-1", Default::default()), listener, pending()).await;
        }),
    ];
    let request = |key: usize| Request::post(&url, ORDER).header("idempotency-key", format!("order-{key}"));
    eventually("the store sells", || async {
        http.try_send(request(0)).await.ok().filter(|response| response.status == 201).ok_or("not yet")
    })
    .await;
    // The replica's count depends on when its disk responds. `entries.rs` has the exact part.
    let mut counts = [const { Vec::new() }; 2];
    for key in 1..=ORDERS {
        http.send(request(key)).await.expect(201);
        let taken = join_all(servers[1..].iter().map(Counted::take)).await;
        counts.iter_mut().zip(taken).for_each(|(counts, count)| counts.push(count));
    }
    for Counted(requests, thread) in servers {
        drop(requests);
        thread.join().unwrap();
    }
    // Timers add to some orders, and the last steps of others count for the next.
    let [order, front] = counts.map(|mut counts| *counts.select_nth_unstable(ORDERS / 10).1);
    assert!(is_within(order, 70) && is_within(front, 101), "order server: {order}, front end: {front}");
}
