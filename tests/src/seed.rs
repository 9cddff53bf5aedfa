//! The seed of tests that draw their load and faults at random.

/// `TESTS_SEED`, or a fixed number, so that every run tries the same. Prints it for the output of a failed test.
///
/// # Panics
/// If `TESTS_SEED` is not a number.
pub fn seed() -> u64 {
    let seed = std::env::var("TESTS_SEED").map_or(1, |text| text.parse().expect("TESTS_SEED is a number"));
    println!("TESTS_SEED={seed}");
    seed
}
