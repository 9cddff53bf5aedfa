//! Requests with answers, while the real programs of the previous release are replaced behind a new front end.

use tests::{Options, shop::Shop};

use super::{
    super::answers::{answer_all, open},
    finish, start_previous, switch,
};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn each_answer_gives_the_same_stock_at_each_stage_of_a_rolling_upgrade() {
    let options = Options::single().orders(2);
    let Some((cluster, _, new)) = start_previous("upgrade-real-answers", options).await else { return };
    let shop = Shop::new(&cluster);
    open(&shop).await;
    for (stage, node) in (1..).zip(["frontend-1", "order-1", "catalog-1"]) {
        switch(&cluster, &[node], &new).await;
        answer_all(&shop, stage).await;
    }
    // order-2 is still old, so the front end must choose order-1 for the requests with hints.
    finish(&cluster).await;
    answer_all(&shop, 4).await;
    answer_all(&shop, 1).await;
}
