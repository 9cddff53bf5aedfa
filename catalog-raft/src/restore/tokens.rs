//! Prints which tokens a restored store accepts.

use std::path::Path;

use catalog_model::v2::TokenHash;
use server_kit::{
    output::note,
    security::token_file::{self, Contents, Token},
};

/// Prints which of the tokens in the layout's token `file` the restored store accepts. `removed` are the tokens that
/// the backup records as removed.
pub(super) fn describe(file: &Path, removed: &[TokenHash]) {
    let contents = match Contents::read(file) {
        Ok(contents) => contents,
        Err(error) => return note(format_args!("WARNING: the tokens could not be checked: {error:#}")),
    };
    let removed = token_file::removals_of(removed);
    let names = |is_removed: bool| {
        let is_meant = |token: &&Token| removed.contains(&token.sha256) == is_removed && !token.has_expired();
        let names = Vec::from_iter(contents.tokens.iter().filter(is_meant).map(|token| token.name.as_str()));
        if names.is_empty() { "none".to_owned() } else { names.join(", ") }
    };
    let missed = removed.difference(&contents.removed).count();
    if missed > 0 {
        note(format_args!(
            "WARNING: the folder is older than the data: its file of tokens lacks {missed} of the data's removals, and may lack \
             newer tokens too. Of its tokens, these stay removed: {}",
            names(true)
        ));
    }
    note(format_args!("the restored store accepts these tokens: {}", names(false)));
}
