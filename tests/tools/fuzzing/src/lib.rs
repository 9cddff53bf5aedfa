//! Fuzzing of all readers of bytes that others may have written: the generators, and the rules that readers must keep.
//!
//! A target takes valid values and changes their bytes. A reader must not panic, must not use more memory than its
//! input justifies, and must read what it has understood and written again as the same value. Readers that are private
//! to `catalog-raft` have their targets beside them.

mod fields;
pub mod generator;
mod made;
mod spoiled;

use std::{
    cell::Cell,
    fmt::Debug,
    panic::{AssertUnwindSafe, catch_unwind, resume_unwind},
    time::Instant,
};

use catalog_model::encoding::{decode, encode};
use proptest::{
    strategy::Strategy,
    test_runner::{Config, TestRunner},
};
use serde::{Serialize, de::DeserializeOwned};

pub use fields::{assert_exempt, assert_uses_all_fields, field_paths};
pub use made::made;
pub use spoiled::{Spoiling, spoil, spoilings};

/// Inputs per target, unless `PROPTEST_CASES` is set. Few, so that all tests together stay fast.
const CASES: u32 = 512;
/// Memory in bytes that any reader may use in addition.
const OVERHEAD: u64 = 64 << 10;
/// Memory in bytes that a length alone may reserve. Nested lists reserve at the same time: no type has more than two
/// levels and a text.
const CLAIMS: u64 = 3 << 20;
/// Memory in bytes per byte of input. The shortest command has 5 bytes and takes more than a hundred in memory, in a
/// list that may have twice its length and be copied while it grows.
const BYTES_A_BYTE: u64 = 128;

/// Tests a property with inputs of a strategy, and prints their number.
///
/// # Panics
/// When the property does, with the smallest such input.
pub fn fuzz<S: Strategy>(target: &str, inputs: S, property: impl Fn(S::Value))
where
    S::Value: Debug,
{
    let config = Config { failure_persistence: None, max_local_rejects: u32::MAX, ..Config::default() };
    let is_told = std::env::var_os("PROPTEST_CASES").is_some();
    let config = if is_told { config } else { Config { cases: CASES, ..config } };
    let fed = Cell::new(0_u64);
    let began = Instant::now();
    let result = TestRunner::new(config).run(&inputs, |input| {
        fed.set(fed.get() + 1);
        property(input);
        Ok(())
    });
    let seconds = began.elapsed().as_secs_f64();
    println!("fuzz {target}: {} inputs, {seconds:.1} s, {} violations", fed.get(), u8::from(result.is_err()));
    if let Err(violation) = result {
        panic!("{target}: {violation}");
    }
}

/// The memory in bytes that an input of `length` bytes may use.
pub fn paid_by(length: usize) -> u64 {
    OVERHEAD + BYTES_A_BYTE * length as u64
}

/// As [`paid_by`], for values read by [`decode`]. Their lengths may reserve more.
pub fn claimed_by(length: usize) -> u64 {
    CLAIMS + paid_by(length)
}

/// Runs a reader and measures its greatest memory use.
///
/// # Panics
/// When it exceeds `allowed` bytes.
pub fn frugal<R>(allowed: u64, read: impl FnOnce() -> R) -> R {
    let mut result = None;
    // A panic inside the measurement would leave a wrong nesting count.
    let held = allocation_counter::measure(|| result = Some(catch_unwind(AssertUnwindSafe(read))));
    let result = result.expect("it was called").unwrap_or_else(|panic| resume_unwind(panic));
    assert!(held.bytes_max <= allowed, "{} bytes held at once, beyond {allowed}", held.bytes_max);
    result
}

/// Tests a type that is sent in binary form. Valid bytes give the same value again. Changed bytes are refused, or give
/// a value that can be written and read again.
///
/// # Panics
/// When that does not hold.
pub fn fuzz_encoded<T: Serialize + DeserializeOwned + PartialEq + Debug>(target: &str) {
    fuzz_values(target, made::<T>(), encode::<T>, |bytes| decode::<T>(bytes).ok());
}

/// As [`fuzz_encoded`], with given values, writer and reader.
///
/// # Panics
/// When that does not hold.
pub fn fuzz_values<T: PartialEq + Debug>(
    target: &str,
    values: impl Strategy<Value = T>,
    write: impl Fn(&T) -> Vec<u8>,
    read: impl Fn(&[u8]) -> Option<T>,
) {
    fuzz(target, (values, spoilings()), |(good, spoilings)| {
        let bytes = write(&good);
        assert_eq!(frugal(claimed_by(bytes.len()), || read(&bytes)).as_ref(), Some(&good), "what was written");
        let bytes = spoil(bytes, &spoilings);
        if let Some(understood) = frugal(claimed_by(bytes.len()), || read(&bytes)) {
            assert_eq!(read(&write(&understood)), Some(understood), "what was understood");
        }
    });
}
