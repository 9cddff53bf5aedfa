//! Chooses the history. The newest may be that of an empty store which was founded after the loss, so this never guesses.

use std::io::{IsTerminal, stderr, stdin};

use anyhow::{bail, ensure};
use archive::{History, Store, format_time};
use server_kit::{output::note, table::table};

/// The only history, the one whose id begins with `wanted`, or the one that the user names at a terminal.
pub(super) async fn choose(store: &Store, all: &[History], wanted: Option<&str>) -> anyhow::Result<History> {
    let usable: Vec<_> = all.iter().filter(|history| !history.bases.is_empty()).collect();
    ensure!(!usable.is_empty(), "{store} has no base to recover from: give the `url` of the layout's [archive]");
    let named = |start: &str| {
        let found = Vec::from_iter(usable.iter().filter(|history| history.id.to_string().starts_with(start)));
        if let [only] = found[..] { Some((*only).clone()) } else { None }
    };
    if let Some(history) = named(wanted.unwrap_or_default()) {
        return Ok(history);
    }
    note(list(store, &usable).await?);
    if let Some(wanted) = wanted {
        bail!("--history {wanted} does not name exactly one of these histories");
    }
    let ask = "the archive has several histories, since each founding and each restore begins one";
    ensure!(stdin().is_terminal() && stderr().is_terminal(), "{ask}: name one with --history");
    note(format_args!("{ask}. Which one? Type the beginning of its id:"));
    let mut answer = String::new();
    stdin().read_line(&mut answer)?;
    named(answer.trim()).ok_or_else(|| anyhow::anyhow!("`{}` does not name exactly one of them", answer.trim()))
}

async fn list(store: &Store, histories: &[&History]) -> anyhow::Result<String> {
    let mut rows = Vec::new();
    for &history in histories {
        let mut history = history.clone();
        history.list_segments(store, history.newest_base(), None).await?;
        let spans = history.spans();
        let (Some(first), Some(last)) = (spans.first(), spans.last()) else { continue };
        let parent = history.parent().map_or_else(|| "-".to_owned(), |parent| parent.to_string());
        rows.push([
            history.id.to_string(),
            format_time(first.first_ms),
            format_time(last.last_ms),
            last.last.to_string(),
            parent,
        ]);
    }
    Ok(table(["HISTORY", "FROM", "TO", "LAST REVISION", "RESTORED FROM"], &rows))
}
