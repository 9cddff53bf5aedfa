//! `examples/client_1_0.rs` against today's servers. The tests in `real_programs` run it as 1.0.0 compiled it.

use std::path::Path;

use cluster_config::Layout;
use tests::{Options, TestCluster, cluster::binaries};
use tokio::process::Command;

const PROGRAM: &str = "client_1_0";
const PRINTED: &str = "\
order: placed 2
retry: placed 2
hold: held 3
buy the hold: placed 3
batch at an order server: placed 1, only 94 left, placed 4
batch at the leader: placed 1, only 89 left, placed 4
journal: added +100, order -2, order -3, order -1, order -4, order -1, order -4
";

/// Runs a client program. Returns what it printed, or its error.
pub(super) async fn run(program: &Path, layout: &Layout) -> Result<String, String> {
    let mut command = Command::new(program);
    command.arg(&layout.cluster).arg(&layout.orders[0].address);
    command.args(layout.catalogs.iter().map(|replica| &replica.peer));
    let output = command.kill_on_drop(true).output().await.expect("it starts");
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
    if output.status.success() { Ok(text(&output.stdout)) } else { Err(text(&output.stdout) + &text(&output.stderr)) }
}

async fn assert_it_sells(programs: &Path) {
    let cluster = TestCluster::start("client-1-0", Options::new()).await;
    assert_eq!(run(&programs.join(PROGRAM), &cluster.cluster.layout).await.as_deref(), Ok(PRINTED));
}

#[tokio::test]
async fn a_program_of_1_0_0_works_when_it_is_compiled_again() {
    assert_it_sells(&binaries().expect("make test builds it")).await;
}

mod real_programs {
    use tests::release::released_binaries;

    #[tokio::test]
    async fn a_client_of_1_0_0_orders_holds_sends_batches_and_reads_the_journal() {
        let Some(programs) = released_binaries() else { return };
        super::assert_it_sells(&programs).await;
    }
}
