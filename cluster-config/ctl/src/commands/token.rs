//! `token`: edits the token file, and checks that the servers have applied a removal.

mod remove;

use std::{path::Path, time::Duration};

use cluster_layout::{
    Layout,
    hint::{SECURE, TOOL},
    layout::is_loopback,
};
use installer::bundle;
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

/// Runs a `token` subcommand. `own_token` and `timeout` are used to check whether the servers have applied a removal.
pub async fn run(
    mut out: Output,
    layout: &Layout,
    action: TokenAction,
    own_token: Option<&str>,
    timeout: Duration,
) -> Result<(), Failure> {
    let Some(roles) = &layout.roles else {
        return Err(Failure::refused(format!(
            "the layout has no [roles]: add that line at its end, or try {TOOL} up {SECURE}"
        )));
    };
    let (document, text) = match action {
        TokenAction::List => return list(out, &roles.tokens),
        TokenAction::Add { name, can, rate, expires } => {
            let token = token_file::add(&roles.tokens, &name, &can, rate, expires)?;
            note(format_args!("the token of {name} is shown only this once"));
            (json!({"name": name, "token": token}), token)
        }
        TokenAction::Rotate { name, overlap, expires } => {
            let (token, old_expires) = token_file::rotate(&roles.tokens, &name, overlap, expires)?;
            note(format_args!(
                "the new token of {name} is shown only this once; the old one works until {old_expires}"
            ));
            (json!({"name": name, "token": token, "old_expires": old_expires}), token)
        }
        TokenAction::Remove { name } => {
            return remove::remove(out, layout, &roles.tokens, &name, own_token, timeout).await;
        }
    };
    out.json_or_line(&document, text)?;
    out.flush()?;
    if let Some(directions) = bundle::refresh(layout)? {
        note(directions);
    } else if layout.hosts().all(is_loopback) {
        note("the servers accept the token within a second");
    } else {
        let file = roles.tokens.display();
        note(format_args!("copy {file} to the other machines; their servers then accept the token within a second"));
    }
    Ok(())
}

fn list(mut out: Output, file: &Path) -> Result<(), Failure> {
    let tokens = token_file::read(file)?.into_iter();
    if out.is_json() {
        let document =
            |one: Token| json!({"name": one.name, "can": one.can, "rate": one.rate, "expires": one.expiry()});
        out.json(&tokens.map(document).collect::<Vec<_>>())?;
    } else {
        let row = |token: Token| {
            let expires =
                token.expiry().unwrap_or("-".to_owned()) + if token.has_expired() { " (expired)" } else { "" };
            let Token { name, can, rate, .. } = token;
            let can: Vec<_> = can.iter().map(ToString::to_string).collect();
            [name, can.join(","), rate.map_or("-".to_owned(), |rate| format!("{rate}/s")), expires]
        };
        out.line(table(["NAME", "CAN", "RATE", "EXPIRES"], &tokens.map(row).collect::<Vec<_>>()))?;
    }
    out.flush()
}
