//! Hosts that disappear suddenly, like a machine that loses power. They neither answer nor refuse anything.
//! `simulate --deadlines` checks how soon buys continue.

use std::time::Duration;

use cluster_layout::Layout;
use tests::{TIMEOUT, shop::Shop, trial::Trial};
use tokio::time::sleep;

use crate::{
    layouts::{CLIENT, is_skipped, lab_of, ready, start_all, trusting},
    must_be_kept, stock_up,
};

const CLIENTS: u64 = 16;
/// How often a host disappears.
const ROUNDS: usize = 3;
/// Load before a host disappears and after it returns.
const STRETCH: Duration = Duration::from_millis(1500);

/// The host of the leader disappears.
#[test]
fn buys_continue_without_the_leaders_host() {
    without_the_leader("gone-leader", &[]);
}

/// The hosts of the leader and of an order server disappear.
#[test]
fn buys_continue_without_the_leader_and_an_order_server() {
    without_the_leader("gone-both", &["order-1"]);
}

/// The leader's host and `others` disappear for a while, several times.
fn without_the_leader(test: &str, others: &[&str]) {
    if is_skipped(test) {
        return;
    }
    let layout = Layout::load("3").expect("layout 3");
    let lab = lab_of(&layout);
    lab.run_on(CLIENT, async {
        let _servers = start_all(&lab, &layout, &trusting(&lab, "3", ""));
        let cluster = ready(test, layout.clone()).await;
        stock_up(&Shop::new(&cluster)).await;
        let mut trial = Trial::begin(cluster, tests::seed(), CLIENTS).await.expect("a cluster that serves");
        let mut took = Vec::new();
        for _ in 0..ROUNDS {
            sleep(STRETCH).await;
            let leader = trial.cluster.leader().await;
            let gone: Vec<&str> = others.iter().copied().chain([leader.as_str()]).collect();
            gone.iter().for_each(|host| lab.cut(host));
            took.push(trial.first_buy(TIMEOUT).await.expect("buys continue").as_millis());
            gone.iter().for_each(|host| lab.heal(host));
            sleep(STRETCH).await;
            trial.cluster.wait_caught_up().await;
        }
        took.sort_unstable();
        let median = took[ROUNDS / 2];
        trial.cluster.say(&format!("the next buy after {median} ms by the median of {took:?}"));
        trial.faults_ended().await;
        let (_cluster, _history, report) = trial.judge().await.expect("a cluster at rest can be read");
        must_be_kept(&report);
    });
}
