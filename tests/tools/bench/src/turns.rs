//! Keeps the machine's varying speed out of comparisons: by short turns, by a control, and by repeating what was
//! disturbed.

use server_kit::say;

use crate::{figure::Sample, machine::Ticks, settings::Settings};

/// The share of the processors' time that other guests of the host may take during a measurement.
const MAX_STOLEN: f64 = 0.05;
const ATTEMPTS: u32 = 3;

/// Calls `measure` with 0, 1 and 0 again in each turn, and returns the samples of both sides. One of the two
/// measurements of side 0 is the control of the other. The first turn warms up.
pub async fn alternate(
    settings: &Settings,
    mut measure: impl AsyncFnMut(usize) -> anyhow::Result<Sample>,
) -> anyhow::Result<[Vec<Sample>; 2]> {
    measure(0).await?;
    measure(1).await?;
    let (mut ours, mut theirs) = (Vec::new(), Vec::new());
    for turn in 0..settings.rounds * settings.seconds {
        let before = undisturbed(async || measure(0).await).await?;
        theirs.push(undisturbed(async || measure(1).await).await?);
        let after = undisturbed(async || measure(0).await).await?;
        let (mut sample, control) = if turn % 2 == 0 { (before, after) } else { (after, before) };
        sample.set_control(&control);
        ours.push(sample);
    }
    Ok([ours, theirs])
}

/// Repeats a measurement while other guests take the processors. If they always do, the last sample is marked.
pub async fn undisturbed(measure: impl AsyncFnMut() -> anyhow::Result<Sample>) -> anyhow::Result<Sample> {
    undisturbed_by(Ticks::now, measure).await
}

async fn undisturbed_by(
    ticks: impl Fn() -> anyhow::Result<Ticks>,
    mut measure: impl AsyncFnMut() -> anyhow::Result<Sample>,
) -> anyhow::Result<Sample> {
    let mut attempt = 1;
    loop {
        let before = ticks()?;
        let sample = measure().await?;
        let stolen = ticks()?.stolen_since(before);
        if stolen <= MAX_STOLEN || attempt == ATTEMPTS {
            return Ok(Sample { is_disturbed: stolen > MAX_STOLEN, ..sample });
        }
        say!("other guests took {:.0} % of the processors: measuring again", stolen * 100.0);
        attempt += 1;
    }
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;

    use super::*;

    #[tokio::test]
    async fn a_disturbed_measurement_is_repeated_and_at_last_marked() {
        for (disturbed, expected) in [(0, (1.0, false)), (2, (3.0, false)), (9, (3.0, true))] {
            let taken = Cell::new(0);
            let ticks = || Ok(Ticks { all: taken.get() * 100, idle: 0, stolen: taken.get().min(disturbed) * 20 });
            let measure = async || Ok(((taken.replace(taken.get() + 1) + 1) as f64).into());
            let sample = undisturbed_by(ticks, measure).await.unwrap();
            assert_eq!((sample.value, sample.is_disturbed), expected);
        }
    }
}
