//! `token`: edits the file of the tokens. It talks to no server.

use std::path::Path;

use cluster_config::{Layout, layout::is_loopback};
use serde_json::json;
use server_kit::{
    security::token_file::{self, Token},
    table::table,
};

use crate::{
    cli::TokenAction,
    failure::Failure,
    output::{Output, note},
};

/// `token`.
///
/// # Errors
/// When the layout has no roles, or the file cannot be changed so.
pub fn token(mut out: Output, layout: &Layout, action: TokenAction) -> Result<(), Failure> {
    let Some(roles) = &layout.roles else {
        return Err(Failure::refused("the layout has no [roles]: add that line at its end, or try make up SECURE=yes"));
    };
    let (document, text) = match action {
        TokenAction::List => return list(out, &roles.tokens),
        TokenAction::Add { name, can, rate } => {
            let token = token_file::add(&roles.tokens, &name, &can, rate)?;
            note(format_args!("the token of {name} is shown only this once"));
            (json!({"name": name, "token": token}), token)
        }
        TokenAction::Remove { name } => {
            token_file::remove(&roles.tokens, &name)?;
            (json!({"removed": name}), format!("{name} is removed"))
        }
    };
    if out.is_json() { out.json(&document) } else { out.line(text) }?;
    out.flush()?;
    if layout.hosts().all(is_loopback) {
        note("servers know of it within a second");
    } else {
        note(format_args!(
            "copy {} to the other machines; servers know of it within a second then",
            roles.tokens.display()
        ));
    }
    Ok(())
}

fn list(mut out: Output, file: &Path) -> Result<(), Failure> {
    let tokens = token_file::read(file)?.into_iter();
    if out.is_json() {
        let document = |Token { name, can, rate, .. }| json!({"name": name, "can": can, "rate": rate});
        out.json(&tokens.map(document).collect::<Vec<_>>())?;
    } else {
        let row = |Token { name, can, rate, .. }| {
            let can: Vec<_> = can.iter().map(ToString::to_string).collect();
            [name, can.join(","), rate.map_or("-".to_owned(), |rate| format!("{rate}/s"))]
        };
        out.line(table(["NAME", "CAN", "RATE"], &tokens.map(row).collect::<Vec<_>>()))?;
    }
    out.flush()
}
