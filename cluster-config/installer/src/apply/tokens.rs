//! Copies token removals that a machine or the replicated data has recorded into the operator's folder, from where they
//! reach all machines.

use std::{io, path::Path};

use server_kit::{
    say,
    security::token_file::{self, Contents, Removals},
};

use super::fleet::Fleet;
use crate::{
    bundle::{self, Bundle},
    step::messages::Step,
};

/// Adds to the operator's token file `file` the removals in `known` that it lacks. Returns a message for the operator
/// if any were missing.
pub(crate) fn record_missing(file: &Path, known: &Removals, is_dry_run: bool) -> anyhow::Result<Option<String>> {
    let own = Contents::read(file)?;
    let count = known.difference(&own.removed).count();
    if count == 0 {
        return Ok(None);
    }
    if !is_dry_run {
        token_file::record(file, known)?;
    }
    let dropped = own.tokens.iter().filter(|token| known.contains(&token.sha256));
    let dropped = String::from_iter(dropped.map(|token| format!("; {} is removed", token.name)));
    let verb = if is_dry_run { "would get" } else { "gets" };
    Ok(Some(format!("{} {verb} the store's removals of tokens, of which it lacks {count}{dropped}", file.display())))
}

/// Adds the token removals that the machines report to the operator's folder. If that changes the bundles, runs `check`
/// on the machines again. An outdated operator's folder is left unchanged.
pub(super) fn adopt_removals(mut fleet: Fleet, is_dry_run: bool, check: impl Fn() -> Step) -> anyhow::Result<Fleet> {
    let is_current = fleet.members.iter().all(|member| member.report.stale.is_none());
    let (Some(roles), true) = (&fleet.layout.roles, is_current) else { return Ok(fleet) };
    let known = fleet.members.iter().flat_map(|member| member.report.removals.clone()).collect();
    let Some(news) = record_missing(&roles.tokens, &known, is_dry_run)? else { return Ok(fleet) };
    say!("{news}");
    if !is_dry_run {
        bundle::refresh(&fleet.layout)?;
        for member in &mut fleet.members {
            member.bundle = Bundle::read(&fleet.bundles.join(bundle::file_name(member.host())))?;
            member.report = member.ask(check(), io::empty())?;
        }
    }
    Ok(fleet)
}

/// Copies the token removals in restored data to the operator's folder and the machines, in case older data is restored
/// later. Later steps must use the returned bundles, because the machines now refuse a bundle with a removed token.
pub(super) fn adopt_after_restore(layout: &Path) -> anyhow::Result<Fleet> {
    let check = || Step::Check { is_dry_run: true, may_set_aside: false, put_back: None };
    let mut fleet = adopt_removals(Fleet::survey(layout, &[], None, &mut Vec::new(), check)?, false, check)?;
    fleet.run_on_all(|| Step::RevokeTokens)?;
    fleet.failed.pop().map_or(Ok(fleet), |(_, error)| Err(error))
}
