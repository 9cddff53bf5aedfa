//! Finds the fields that a conversion has forgotten: those whose value never changes its result.

use std::{
    collections::BTreeSet,
    hash::{DefaultHasher, Hash, Hasher},
};

use serde::de::DeserializeOwned;

use crate::generator::{Choices, Path, generate};

/// One field can hide another, so each is changed in many different values.
const SAMPLES: u64 = 3_000;
/// Each can be a name, a code or a currency. They are few, so that parts often refer to each other.
const TEXTS: [&str; 3] = ["EUR", "JPY", "https://shop.example/"];

/// Derives each part from the seed and its path, so that one part can change while all others stay.
struct Sample<'a> {
    seed: u64,
    changed: &'a Path,
    seen: BTreeSet<Vec<&'static str>>,
}

impl Sample<'_> {
    fn hash(&self, of: impl Hash) -> usize {
        let mut hasher = DefaultHasher::new();
        (self.seed, of).hash(&mut hasher);
        hasher.finish() as u32 as usize
    }

    fn below(&mut self, path: &Path, end: usize) -> usize {
        // The variant of the whole value is not a field.
        if path.is_empty() {
            return self.hash(path) % end;
        }
        self.seen.insert(path.to_vec());
        (self.hash(path) + usize::from(path == self.changed)) % end
    }
}

impl Choices for Sample<'_> {
    fn number(&mut self, path: &Path) -> u64 {
        [1, 2, 5_000][self.below(path, 3)]
    }

    fn id(&mut self, path: &Path) -> u128 {
        self.number(path).into()
    }

    fn text(&mut self, path: &Path) -> String {
        TEXTS[self.below(path, TEXTS.len())].to_owned()
    }

    fn flag(&mut self, path: &Path) -> bool {
        self.below(path, 2) == 1
    }

    fn length(&mut self, path: &Path) -> usize {
        self.is_some(path).into()
    }

    fn variant(&mut self, path: &Path, names: &[&str]) -> usize {
        self.below(path, names.len())
    }

    fn is_some(&mut self, path: &Path) -> bool {
        !self.hash((path, "present")).is_multiple_of(4)
    }
}

fn sample<T: DeserializeOwned>(seed: u64, changed: &Path) -> (T, BTreeSet<Vec<&'static str>>) {
    let mut sample = Sample { seed, changed, seen: BTreeSet::new() };
    (generate(&mut sample).expect("the type takes any value"), sample.seen)
}

/// The path of each number, text, flag and enum in a `T`.
pub fn field_paths<T: DeserializeOwned>() -> BTreeSet<Vec<&'static str>> {
    (0..SAMPLES).flat_map(|seed| sample::<T>(seed, &[]).1).collect()
}

/// Asserts that each field of a `T`, at any depth, can change the result of `convert`. See [`assert_exempt`] for
/// `exempt`.
#[track_caller]
pub fn assert_uses_all_fields<T: DeserializeOwned, R: PartialEq>(convert: impl Fn(&T) -> R, exempt: &[&str]) {
    let mut unused = field_paths::<T>();
    assert!(!unused.is_empty(), "the type lists no fields");
    for seed in 0..SAMPLES {
        let (value, paths) = sample(seed, &[]);
        let result = convert(&value);
        unused.retain(|path| !paths.contains(path) || convert(&sample(seed, path).0) == result);
    }
    assert_exempt(&Vec::from_iter(unused.iter().map(|path| path.join("."))), exempt);
}

/// Asserts that each of the `unused` paths contains one of `exempt`, such as `Buy.lines`, and that no exemption is
/// outdated.
#[track_caller]
pub fn assert_exempt(unused: &[String], exempt: &[&str]) {
    let covers = |part: &str, path: &str| format!(".{path}.").contains(&format!(".{part}."));
    let forgotten = Vec::from_iter(unused.iter().filter(|path| !exempt.iter().any(|part| covers(part, path))));
    let outdated = Vec::from_iter(exempt.iter().filter(|part| !unused.iter().any(|path| covers(part, path))));
    assert!(
        forgotten.is_empty() && outdated.is_empty(),
        "use these fields, or exempt them with a reason: {forgotten:?}; remove these exemptions: {outdated:?}"
    );
}
