//! Brings the removals that a machine or the data knows into the operator's folder, and so to all machines.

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

/// Records in the folder's `file` those of `known` that it lacks. Returns what to tell the operator, if there are any.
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

/// If that changes the bundles, the machines `check` them again. An outdated folder stays as it is.
pub(super) fn adopt_removals(mut fleet: Fleet, is_dry_run: bool, check: impl Fn() -> Step) -> anyhow::Result<Fleet> {
    let is_current = fleet.members.iter().all(|member| member.report.stale.is_none());
    let Some(roles) = fleet.layout.roles.as_ref().filter(|_| is_current) else { return Ok(fleet) };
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

/// Restored data may know more removals. The folder and the machines keep them, in case older data is restored later.
/// Later steps must use the returned bundles, because the machines now refuse one that has such a token.
pub(super) fn adopt_after_restore(layout: &Path) -> anyhow::Result<Fleet> {
    let check = || Step::Check { is_dry_run: true, may_set_aside: false, put_back: None };
    let mut fleet = adopt_removals(Fleet::survey(layout, &[], None, &mut Vec::new(), check)?, false, check)?;
    fleet.members.iter().try_for_each(|member| member.run(Step::RevokeTokens))?;
    fleet.failed.pop().map_or(Ok(fleet), |(_, error)| Err(error))
}
