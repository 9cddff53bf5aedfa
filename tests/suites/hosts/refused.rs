//! Fast failover with real sockets: a firewall that refuses one follower unseats nobody, and a dead leader is noticed
//! by a majority.

use std::{path::Path, time::Duration};

use cluster_layout::Layout;
use tests::shop::Shop;
use tokio::time::sleep;

use crate::{
    layouts::{CLIENT, is_skipped, lab_of, ready, start_all, trusting},
    stock_up,
};

/// What a replica logs when it starts an election without waiting for a timeout.
const FAST_ELECTION: &str = "a majority finds";
/// What it logs when it has evidence of its own.
const EVIDENCE: &str = "refuses connections";
/// Enough for a follower to connect to the leader again.
const RECOVERY: Duration = Duration::from_millis(700);

#[test]
fn only_a_majority_that_is_refused_replaces_the_leader() {
    if is_skipped("refused") {
        return;
    }
    let layout = Layout::load("3").expect("layout 3");
    let lab = lab_of(&layout);
    let run = |host: &str, command: &str| lab.output(host, Path::new("sh"), &["-c", command]);
    let (has_firewall, why) = run(CLIENT, "iptables -w -A FORWARD -p tcp -j REJECT --reject-with tcp-reset");
    if !has_firewall {
        return tests::skip(format!("iptables cannot reject connections here: {why}"));
    }
    let peer = |name: &str| {
        let node = layout.catalogs.iter().find(|node| node.name == name).expect("a replica");
        node.peer.rsplit_once(':').expect("a port")
    };
    let logged =
        |text: &str| layout.catalogs.iter().map(|node| lab.log(&node.name).matches(text).count()).sum::<usize>();
    // A majority must not take a stall of the leader for silence.
    let steady = trusting(&lab, "3", "\n[raft]\nelection_min_ms = 2000\nelection_max_ms = 3000\n");
    lab.run_on(CLIENT, async {
        let mut servers = start_all(&lab, &layout, &steady);
        let cluster = ready("refused", layout.clone()).await;
        stock_up(&Shop::new(&cluster)).await;

        // The followers take turns. Nothing is written, so each has a log with which it could win.
        for round in 0..4 {
            sleep(RECOVERY).await;
            let (leader, follower) = (cluster.leader().await, cluster.followers().await.swap_remove(round % 2));
            let ((from, _), (to, port), before) = (peer(&follower), peer(&leader), logged(EVIDENCE));
            let rule =
                format!("iptables -w -I INPUT -s {from} -p tcp --dport {port} -j REJECT --reject-with tcp-reset");
            assert!(run(&leader, &rule).0);
            // Where the kernel cannot close the idle connection like this, its next keep-alive is rejected.
            run(&follower, &format!("ss -K dst {to}:{port}"));
            tests::eventually("the follower is refused", || async {
                anyhow::ensure!(logged(EVIDENCE) > before || cluster.leader().await != leader, "not yet");
                Ok(())
            })
            .await;
            if round < 2 {
                sleep(RECOVERY).await;
            }
            lab.heal(&leader);
        }
        assert!(logged(EVIDENCE) > 0);
        assert_eq!(logged(FAST_ELECTION), 0, "one follower is no majority");

        sleep(RECOVERY).await;
        let leader = cluster.leader().await;
        drop(servers.remove(layout.catalogs.iter().position(|node| node.name == leader).expect("a replica")));
        Shop::new(&cluster).get("/buy/1").await.expect(200);
        tests::eventually("a majority has noticed", || async {
            anyhow::ensure!(logged(FAST_ELECTION) > 0, "the election waited for a timeout");
            Ok(())
        })
        .await;
    });
}
