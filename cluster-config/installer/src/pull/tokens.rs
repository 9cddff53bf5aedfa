//! Merges the tokens for `pull`: all tokens of any machine or of the operator's folder, except those that any of them
//! knows to be removed.

use std::path::Path;

use server_kit::security::token_file::{self, Contents};

use crate::step::messages::Export;

pub(crate) struct Merged {
    pub text: String,
    /// Messages for the operator on how the merged file differs from the newest machine's file and from the operator's
    /// own.
    pub notes: Vec<String>,
}

/// Merges the machines' token files with the operator's file `own`. `exports` is sorted with the newest last; where a
/// token's settings differ, the newest wins.
pub(crate) fn merge(exports: &[Export], own: &Contents, path: &Path) -> anyhow::Result<Merged> {
    let texts = exports.iter().rev().filter_map(|export| export.bundle.files.get(&export.tokens.as_ref()?.0));
    let mut text = texts.clone().next().cloned().unwrap_or_default();
    let newest = Contents::parse(&text, path)?;
    let mut sources = texts.map(|text| Contents::parse(text, path)).collect::<anyhow::Result<Vec<_>>>()?;
    let machines = sources.len();
    sources.push(own.clone());
    // Merge the removals first, so that the names of removed tokens become free.
    let recorded = exports.iter().map(|export| &export.removals);
    let removed = sources.iter().map(|source| &source.removed).chain(recorded).flatten().cloned().collect();
    for source in [&Contents { tokens: Vec::new(), removed }].into_iter().chain(&sources) {
        text = token_file::merge(&text, source, path)?;
    }

    let merged = Contents::parse(&text, path)?;
    let mut notes = Vec::new();
    for token in merged.tokens.iter().filter(|token| !newest.has(&token.sha256)) {
        let is_installed = sources[..machines].iter().any(|source| source.has(&token.sha256));
        let holder = if is_installed { "some machines have" } else { "this folder has" };
        notes.push(format!("the token {} is kept: only {holder} it, and no removal of it is known", token.name));
    }
    for token in own.tokens.iter().filter(|token| !merged.has(&token.sha256)) {
        notes.push(format!("the token {} is left out: it was removed", token.name));
    }
    Ok(Merged { text, notes })
}
