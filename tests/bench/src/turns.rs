//! Compares two loads in short, alternating turns, so that a slow period of the machine affects both.

use crate::{figure::Sample, settings::Settings};

/// Calls `measure` with 0 and 1 in each turn, and returns the samples of each. The first turn warms up.
pub async fn alternate(
    settings: &Settings,
    mut measure: impl AsyncFnMut(usize) -> anyhow::Result<Sample>,
) -> anyhow::Result<[Vec<Sample>; 2]> {
    let mut samples = [Vec::new(), Vec::new()];
    for turn in 0..=(settings.rounds * settings.seconds) as usize {
        for side in [turn % 2, 1 - turn % 2] {
            let sample = measure(side).await?;
            samples[side].extend((turn > 0).then_some(sample));
        }
    }
    Ok(samples)
}
