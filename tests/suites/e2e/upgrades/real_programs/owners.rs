//! Tills whose tokens may only buy, while the real programs of the previous release are replaced behind a new front
//! end.

use reqwest::{Method, RequestBuilder};
use serde_json::json;
use tests::{Options, TestCluster, eventually, shop::Shop, trial::ITEMS};

use super::{finish, start_previous, switch};

/// A client with a token that lacks the right `read`.
struct Till<'a> {
    shop: Shop<'a>,
    token: String,
}

impl<'a> Till<'a> {
    async fn new(cluster: &'a TestCluster, name: &str) -> Self {
        let said = cluster.ctl(&["token", "add", name, "--can", "buy"]).await;
        let till = Self { shop: Shop::new(cluster), token: said.lines().next().expect("a token").to_owned() };
        eventually("the front end knows the token", || async {
            let status = till.send(Method::GET, "access").await;
            if status == 200 { Ok(()) } else { Err(status) }
        })
        .await;
        till
    }

    /// The harness's own requests would carry its token, which has all rights.
    fn request(&self, method: Method, path: &str) -> RequestBuilder {
        let url = format!("{}/v1/{path}", self.shop.cluster.front());
        self.shop.client.http().request(method, url).bearer_auth(&self.token)
    }

    async fn send(&self, method: Method, path: &str) -> u16 {
        status(self.request(method, path)).await
    }

    async fn order(&self, key: &str, query: &str) -> u16 {
        let body = json!({"lines": [{"item_number": ITEMS[0].0, "quantity": 1}]});
        status(self.request(Method::POST, &format!("orders{query}")).header("idempotency-key", key).json(&body)).await
    }
}

async fn status(request: RequestBuilder) -> u16 {
    request.send().await.expect("a response").status().as_u16()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn tills_sell_at_each_stage_of_a_rolling_upgrade_and_then_own_their_old_orders() {
    let Some((cluster, _, new)) = start_previous("upgrade-real-owners", Options::single().secure()).await else {
        return;
    };
    let own = Till::new(&cluster, "till1").await;
    let other = Till::new(&cluster, "till2").await;
    assert_eq!(own.order("old", "").await, 201);
    for (node, foreign_read) in [("frontend-1", 200), ("order-1", 200), ("catalog-1", 403)] {
        switch(&cluster, &[node], &new).await;
        assert_eq!(own.order(node, "?lost=true").await, 201, "{node}");
        assert_eq!(own.send(Method::POST, &format!("orders/{node}/cancel")).await, 200, "{node}");
        assert_eq!(other.send(Method::GET, "orders/old").await, foreign_read, "{node}");
    }
    finish(&cluster).await;
    assert_eq!(other.order("old", "").await, 403);
    assert_eq!(other.send(Method::POST, "orders/old/cancel").await, 403);
    assert_eq!(own.send(Method::POST, "orders/old/cancel").await, 200);
}
