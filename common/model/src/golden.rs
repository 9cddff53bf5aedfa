//! Compares values with their encoding when they were first stored or sent. The tests of several crates use it.

use std::fmt::{Debug, Write};

use serde::{Serialize, de::DeserializeOwned};

/// Advice for a changed encoding.
const ADVICE: &str = "what is on disks, or comes from programs of other versions, is not understood any more: leave these bytes as they \
     were, or write a migration and raise the version that stands before them";

/// Formats bytes as hexadecimal digits.
pub fn hex(bytes: &[u8]) -> String {
    bytes.iter().fold(String::new(), |mut text, byte| {
        write!(text, "{byte:02x}").expect("a string takes every text");
        text
    })
}

/// Checks that the value encodes to these bytes and decodes from them.
#[track_caller]
pub fn keeps<T: Serialize + DeserializeOwned + Debug + PartialEq>(value: &T, bytes: &str) {
    let found = bincode::serde::encode_to_vec(value, bincode::config::standard()).unwrap();
    assert_eq!(hex(&found), bytes, "{value:?}: {ADVICE}");
    assert_eq!(&decoded::<T>(&found).unwrap(), value, "it does not come back");
}

/// As [`keeps`], for all variants of an enum in order. Fails if a variant is missing.
#[track_caller]
pub fn variants_keep<T: Serialize + DeserializeOwned + Debug + PartialEq>(variants: &[(T, &str)]) {
    for (place, (value, bytes)) in variants.iter().enumerate() {
        assert!(bytes.starts_with(&format!("{place:02x}")), "{value:?} is not the variant {place}: {ADVICE}");
        keeps(value, bytes);
    }
    let next = u8::try_from(variants.len()).unwrap();
    let refused = decoded::<T>(&[next]).err().unwrap_or_default();
    let name = std::any::type_name::<T>();
    assert!(
        refused.contains(&format!("0 <= i < {next}")),
        "{name} has a variant without bytes here, add them: {refused}"
    );
}

fn decoded<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, String> {
    match bincode::serde::decode_from_slice(bytes, bincode::config::standard()) {
        Ok((value, read)) if read == bytes.len() => Ok(value),
        Ok((_, read)) => Err(format!("{read} of {} bytes were read", bytes.len())),
        Err(error) => Err(error.to_string()),
    }
}
