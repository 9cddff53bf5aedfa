//! Partitions: halves, chains, rings, and links that work in one direction only.

use super::*;

/// The leader is isolated, and the others elect a new one. Entries that the old leader had not committed are never
/// acknowledged, and it answers no stale reads.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_isolated_leader_is_replaced() {
    let mut test = NetworkTest::begin("minority-leader", Options::new()).await;
    for how in CUTS {
        let (old, term) = test.leader().await;
        test.net().part(slice::from_ref(&old), &test.others(&[&old]), how);
        test.cluster().say(&format!("{old} is cut from the other catalogs: {how:?}"));
        let new = test.other_leader(&old).await;
        test.buys(&format!("while {old} is cut off and {new} leads")).await;
        test.run().await;
        let now = test.leader().await.1;
        assert!(now > term && now <= term + FEW_TERMS, "term {now} after {term}");
        test.heal();
        test.buys("after that").await;
        eventually("the old leader follows", || async {
            let status = test.cluster().try_status(&old).await?;
            ensure!(status.leader == test.cluster().try_status(&new).await?.leader, "{status:?}");
            Ok(())
        })
        .await;
    }
    test.judge().await;
}

/// A follower is isolated and gets no votes. When it returns, its term must not replace the leader.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_isolated_follower_does_not_disturb_the_others() {
    let mut test = NetworkTest::begin("minority-follower", Options::new()).await;
    for how in CUTS {
        let (leader, term) = test.leader().await;
        let lonely = test.others(&[&leader]).remove(0);
        test.net().part(slice::from_ref(&lonely), &test.others(&[&lonely]), how);
        test.cluster().say(&format!("{lonely} is cut from the other catalogs: {how:?}"));
        for _ in 0..3 {
            test.run().await;
        }
        test.buys(&format!("while {lonely} is cut off")).await;
        test.heal();
        test.run().await;
        let now = test.leader().await.1;
        assert!(now <= term + FEW_TERMS, "term {now} after {term}: the lonely one counted up");
    }
    test.judge().await;
}

/// Two of three replicas reach only the third. One end may not know that the middle follows the other end. There is a
/// majority, so buys continue, and the leader stays.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn buys_continue_in_a_chain_of_three() {
    let mut test = NetworkTest::begin("chain", Options::new()).await;
    for leads in ["the middle", "an end"] {
        let (leader, term) = test.leader().await;
        let others = test.others(&[&leader]);
        let (one, other) = if leads == "an end" { (&leader, &others[0]) } else { (&others[0], &others[1]) };
        test.net().set_both(one, other, Link::cut(Cut::Silent));
        test.cluster().say(&format!("{one} and {other} cannot see each other; {leads} leads"));
        for _ in 0..3 {
            test.run().await;
        }
        test.buys(&format!("while {leads} of the chain leads")).await;
        let now = test.leader().await.1;
        assert!(now <= term + FEW_TERMS, "term {now} after {term}: the leadership wanders");
        test.heal();
        test.run().await;
    }
    test.judge().await;
}

/// Five replicas in a ring. Each reaches two neighbours, which makes a majority with itself. No two replicas reach the
/// same ones.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn buys_continue_in_a_ring_of_five() {
    let mut test = NetworkTest::begin("ring", Options::new().catalogs(5)).await;
    for how in CUTS {
        let ring = test.cluster().catalogs();
        for at in 0..ring.len() {
            test.net().set_both(&ring[at], &ring[(at + 2) % ring.len()], Link::cut(how));
        }
        test.cluster().say(&format!("each catalog sees its neighbours only: {how:?}"));
        for _ in 0..2 {
            test.run().await;
        }
        test.buys("in the ring").await;
        test.heal();
        test.run().await;
    }
    test.judge().await;
}

/// The leader's messages are lost, so the others elect a new leader.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_leader_that_cannot_send_is_replaced() {
    let mut test = NetworkTest::begin("unheard", Options::new()).await;
    let (old, _) = test.leader().await;
    test.set(slice::from_ref(&old), &test.others(&[&old]), Link::cut(Cut::Silent));
    test.cluster().say(&format!("nothing from {old} arrives at the other catalogs"));
    test.other_leader(&old).await;
    test.buys(&format!("while {old} is not heard")).await;
    test.run().await;
    test.judge().await;
}

/// Answers to the leader are lost. It can commit nothing, so it must give up the leadership.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_leader_that_cannot_receive_gives_up() {
    let mut test = NetworkTest::begin("deaf", Options::new()).await;
    let (old, _) = test.leader().await;
    test.set(&test.others(&[&old]), slice::from_ref(&old), Link::cut(Cut::Silent));
    test.cluster().say(&format!("nothing from the other catalogs arrives at {old}"));
    test.other_leader(&old).await;
    test.buys(&format!("while {old} does not hear")).await;
    test.run().await;
    test.judge().await;
}

/// One follower's messages are lost, another one receives none. Neither stops the others.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn one_way_links_to_a_follower_do_not_stop_the_others() {
    let mut test = NetworkTest::begin("one-way", Options::new()).await;
    for hears in [true, false] {
        let (leader, term) = test.leader().await;
        let lame = test.others(&[&leader]).remove(0);
        let others = test.others(&[&lame]);
        let (from, to) = if hears { (vec![lame.clone()], others) } else { (others, vec![lame.clone()]) };
        test.set(&from, &to, Link::cut(Cut::Silent));
        test.cluster().say(&format!("{lame} {}", if hears { "hears and is not heard" } else { "does not hear" }));
        for _ in 0..2 {
            test.run().await;
        }
        test.buys("on").await;
        let now = test.leader().await.1;
        assert!(now <= term + FEW_TERMS, "term {now} after {term}");
        test.heal();
        test.run().await;
    }
    test.judge().await;
}
