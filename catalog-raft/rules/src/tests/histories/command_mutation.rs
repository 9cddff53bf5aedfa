//! Changes a part of an action, whatever its type: edits its bytes until they decode to another one.

use catalog_model::{
    encoding::{decode, encode},
    v2::Action,
};

use super::vocabulary::{Vocabulary, kind};
use crate::tests::draws::Draws;

const ATTEMPTS: usize = 30;

pub(super) fn mutate_action(action: &mut Action, vocabulary: &mut Vocabulary<'_>) {
    vocabulary.learn(action);
    let bytes = encode(action);
    let is_mixed = vocabulary.draws.one_in(2);
    let other = is_mixed.then(|| vocabulary.action(Some(kind(action)))).flatten().map(|other| encode(&other));
    for _ in 0..ATTEMPTS {
        let edited = match &other {
            Some(other) => mixed(&bytes, other, vocabulary.draws),
            None => with_other_number(&bytes, vocabulary),
        };
        if let Some(changed) = decode(&edited).ok().filter(|changed| changed != action) {
            *action = changed;
            return;
        }
    }
}

/// This is how an action gains and loses optional fields.
fn mixed(one: &[u8], other: &[u8], draws: &mut Draws) -> Vec<u8> {
    let [head, tail] = if draws.one_in(3) { [other, one] } else { [one, other] };
    let head_end = 1 + draws.below(head.len() as u64) as usize;
    let tail_start = draws.below(tail.len() as u64) as usize;
    [&head[..head_end], &tail[tail_start..]].concat()
}

/// Small numbers, flags, variants and letters all take one byte.
fn with_other_number(bytes: &[u8], vocabulary: &mut Vocabulary<'_>) -> Vec<u8> {
    let at = vocabulary.draws.below(bytes.len() as u64) as usize;
    let old = u64::from(bytes[at]);
    let number = match vocabulary.draws.below(4) {
        0 => old + 1,
        1 => old.saturating_sub(1),
        2 => vocabulary.draws.below(8),
        _ => vocabulary.extreme(),
    };
    let inserted = encode(&number);
    let mut edited = [&bytes[..at], &inserted, &bytes[at + 1..]].concat();
    // An optional field begins with its length, which may be any of the bytes shortly before.
    if vocabulary.draws.one_in(2) {
        let length = &mut edited[at.saturating_sub(1 + vocabulary.draws.below(6) as usize)];
        *length = length.wrapping_add(inserted.len() as u8 - 1);
    }
    edited
}
