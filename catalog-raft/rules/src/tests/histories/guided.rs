//! The functions that libFuzzer calls. Each input is a history.

use libfuzzer_sys::{fuzz_crossover, fuzz_mutator, fuzz_target};

use super::{
    history::History,
    mutation::{cross, mutate},
    player::play,
};
use crate::tests::draws::Draws;

fuzz_target!(|bytes: &[u8]| play(&History::read(bytes), |_| {}));

fuzz_mutator!(|buffer: &mut [u8], length: usize, room: usize, seed: u32| {
    let mut history = History::read(&buffer[..length]);
    mutate(&mut history, &mut Draws(seed.into()));
    write(&history, &mut buffer[..room])
});

fuzz_crossover!(|one: &[u8], other: &[u8], buffer: &mut [u8], seed: u32| {
    let mut history = History::read(one);
    cross(&mut history, &History::read(other), &mut Draws(seed.into()));
    write(&history, buffer)
});

fn write(history: &History, buffer: &mut [u8]) -> usize {
    let bytes = history.bytes(buffer.len());
    buffer[..bytes.len()].copy_from_slice(&bytes);
    bytes.len()
}
