//! The archive under faults. `make faults` runs more of them. `TESTS_SEED` repeats a run.

use tests::archive::faults::{Fault, Plan};

async fn assert_holds(plan: Plan) {
    if let Err(error) = plan.run().await {
        panic!("{error:#}\n{plan:?}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_green_folder_can_be_recovered_after_all_kinds_of_faults() {
    assert_holds(Plan::draw(tests::seed(), 3, false)).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_green_bucket_can_be_recovered_after_all_kinds_of_faults() {
    assert_holds(Plan::draw(tests::seed(), 4, true)).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn flipped_bits_are_mended() {
    let rounds = vec![vec![Fault::FlipBit]; 3];
    assert_holds(Plan { seed: tests::seed(), rounds, has_one_replica: true, ..Plan::default() }).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn rollbacks_mix_no_timelines() {
    let rounds = vec![vec![Fault::RollBack]; 2];
    assert_holds(Plan { seed: tests::seed(), rounds, has_one_replica: true, ..Plan::default() }).await;
}
