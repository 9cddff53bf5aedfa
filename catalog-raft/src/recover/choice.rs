//! Chooses which of the archive's histories to recover. It never guesses, because the newest history may belong to an
//! empty store that was founded after the data was lost.

use std::io::{IsTerminal, stderr, stdin};

use anyhow::{anyhow, bail, ensure};
use archive::{History, Store, format_time};
use server_kit::{output::note, table::table};

/// Chooses the only history, the history whose id begins with `wanted`, or the history that the user picks at a
/// terminal.
pub(super) async fn choose(store: &Store, all: &[History], wanted: Option<&str>) -> anyhow::Result<History> {
    ensure!(
        all.iter().any(|history| !history.bases.is_empty()),
        "{store} has no base to recover from: give the `url` of the layout's [archive]"
    );
    // Offer histories without a base too: such a history may have the newest orders, and must not be skipped silently.
    let chosen = select(store, all, wanted).await?;
    if chosen.bases.is_empty() {
        note(list(store, all).await?);
        bail!("history {} has no base, so it cannot be recovered: name another with --history", chosen.id);
    }
    Ok(chosen)
}

async fn select(store: &Store, all: &[History], wanted: Option<&str>) -> anyhow::Result<History> {
    let named = |start: &str| {
        let found = Vec::from_iter(all.iter().filter(|history| history.id.to_string().starts_with(start)));
        if let [only] = found[..] { Some(only.clone()) } else { None }
    };
    if let Some(history) = named(wanted.unwrap_or_default()) {
        return Ok(history);
    }
    note(list(store, all).await?);
    if let Some(wanted) = wanted {
        bail!("--history {wanted} does not name exactly one of these histories: give an id from the list");
    }
    let ask = "the archive has several histories, since each founding, restore and rollback begins one";
    ensure!(stdin().is_terminal() && stderr().is_terminal(), "{ask}: name one with --history");
    note(format_args!("{ask}. Which one? Type the beginning of its id:"));
    let mut answer = String::new();
    stdin().read_line(&mut answer)?;
    named(answer.trim()).ok_or_else(|| anyhow!("`{}` does not name exactly one history: try again", answer.trim()))
}

async fn list(store: &Store, all: &[History]) -> anyhow::Result<String> {
    let mut rows = Vec::new();
    let mut warnings = String::new();
    for history in all {
        let mut listed = history.clone();
        listed.list_segments(store, history.newest_base(), None).await?;
        let how = if history.follows_rollback() { "rolled back" } else { "restored" };
        rows.push([
            history.id.to_string(),
            history.bases.first().map_or_else(|| "no base".to_owned(), |first| format_time(first.name.time_ms)),
            Some(listed.last_write_ms()).filter(|time_ms| *time_ms > 0).map_or_else(|| "-".to_owned(), format_time),
            listed.end().to_string(),
            history.parent().map_or_else(|| "founded".to_owned(), |parent| format!("{how} from {parent}")),
        ]);
        warnings.extend(listed.outlives_restore(all).map(|warning| format!("\nWARNING: {warning}")));
    }
    Ok(table(["HISTORY", "FROM", "LAST WRITE", "LAST REVISION", "ORIGIN"], &rows) + &warnings)
}
