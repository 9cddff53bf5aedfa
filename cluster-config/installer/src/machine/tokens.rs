//! Works out how a bundle changes a machine's tokens.
//!
//! # Invariants
//!
//! - A machine never forgets that a token was removed, and refuses a bundle that contains a removed token.
//! - If a token has disappeared from only the bundle or only the machine, without a recorded removal, the bundle is
//!   refused and the operator must decide. The exception is a bundle of release 1.3.0 or older, which can remove a
//!   token only by omitting it.

#[cfg(test)]
mod histories;
#[cfg(test)]
mod tests;
#[cfg(test)]
mod world;

use std::{
    fs,
    path::{Path, PathBuf},
};

use anyhow::ensure;
use cluster_layout::Layout;
use cluster_tls::sha256;
use server_kit::security::{
    removed_tokens,
    token_file::{self, Contents, Removals, Token},
    transport,
};

use super::{Machine, record::Installed, system::ETC, units};

/// A machine's token file.
pub struct TokenFile {
    /// The file's path, relative to the layout's folder.
    pub name: PathBuf,
    hash: String,
    pub contents: Contents,
}

impl TokenFile {
    /// Reads a token file. Returns `None` if it is missing, empty or invalid, which does not mean that any token was
    /// removed.
    fn read(folder: &Path, name: &Path) -> Option<Self> {
        let text = fs::read_to_string(folder.join(name)).ok().filter(|text| !text.trim().is_empty())?;
        Some(Self { name: name.into(), hash: sha256(text.as_bytes()), contents: Contents::parse(&text, name).ok()? })
    }
}

/// A machine's tokens before an installation, and the tokens of the bundle to be installed.
pub struct TokenChange {
    record: Installed,
    file: Option<TokenFile>,
    /// The token file after the installation. `None` if the layout has no `[roles]`.
    wanted: Option<TokenFile>,
    records_removals: bool,
}

impl TokenChange {
    fn accepted(&self) -> impl Iterator<Item = &Token> {
        self.file.iter().flat_map(|file| &file.contents.tokens)
    }

    fn file_lacks(&self, hash: &str) -> bool {
        self.file.as_ref().is_some_and(|file| !file.contents.has(hash))
    }

    fn bundle_lacks(&self, hash: &str) -> bool {
        self.wanted.as_ref().is_some_and(|wanted| !wanted.contents.has(hash))
    }

    /// The hashes of all tokens that the machine will know to be removed after the installation.
    pub fn removals(&self) -> Removals {
        let mut removals = self.record.removed_tokens.clone();
        removals.extend(self.file.iter().chain(&self.wanted).flat_map(|file| file.contents.removed.clone()));
        // Files that release 1.3.0 has stored record no removal. They only lack the token: a bundle of that release, or
        // the token files of both this machine and the operator's folder.
        let is_removed = |hash: &&String| self.bundle_lacks(hash) && (!self.records_removals || self.file_lacks(hash));
        let had = self.record.tokens.iter().flatten().chain(self.accepted().map(|token| &token.sha256));
        removals.extend(had.filter(is_removed).cloned());
        removals
    }

    /// The names of the tokens that the machine still accepts although they are removed.
    pub fn revoked_names(&self) -> Vec<String> {
        let removals = self.removals();
        self.accepted().filter(|token| removals.contains(&token.sha256)).map(|token| token.name.clone()).collect()
    }

    /// Refuses a bundle that contains a token that was, or may have been, removed on this machine.
    pub fn ensure_none_returns(&self) -> anyhow::Result<()> {
        let names = |is_meant: &dyn Fn(&str) -> bool| {
            let wanted = self.wanted.iter().flat_map(|wanted| &wanted.contents.tokens);
            Vec::from_iter(wanted.filter(|token| is_meant(&token.sha256)).map(|token| token.name.as_str())).join(", ")
        };
        let removals = self.removals();
        let returning = names(&|hash| removals.contains(hash));
        ensure!(
            returning.is_empty(),
            "the bundle would bring back a token that was removed on this machine: {returning}. Run catalogctl token remove in \
             the operator's folder too. A removed token never works again, so its client needs a new one"
        );
        let Some(file) = &self.file else { return Ok(()) };
        let is_edited = self.record.hashes.get(&file.name).is_some_and(|hash| *hash != file.hash);
        // A record that release 1.2.0 has stored lacks the machine's tokens, so any edit of the file may have removed
        // one.
        let may_have_had = |hash: &str| self.record.tokens.as_ref().map_or(is_edited, |all| all.contains(hash));
        let deleted = names(&|hash| may_have_had(hash) && self.file_lacks(hash));
        ensure!(
            deleted.is_empty(),
            "the tokens were edited on this machine, which may have removed {deleted}. If that was meant, run catalogctl token \
             remove in the operator's folder too. Otherwise move {ETC}/{} away on this machine",
            file.name.display()
        );
        Ok(())
    }

    /// Refuses a bundle that lacks a token that this machine accepts, unless the token's removal is recorded.
    pub fn ensure_none_is_lost(&self) -> anyhow::Result<()> {
        let removals = self.removals();
        let lost =
            self.accepted().filter(|token| self.bundle_lacks(&token.sha256) && !removals.contains(&token.sha256));
        let commands = String::from_iter(
            lost.map(|token| format!("\n  {}: catalogctl token remove sha256:{}", token.name, token.sha256)),
        );
        ensure!(
            commands.is_empty(),
            "the folder lacks tokens that this machine STILL ACCEPTS, and has no record of their removal. To keep them, run \
             cluster-config pull. To remove them, run in the operator's folder:{commands}"
        );
        Ok(())
    }

    /// Applies the token removals to the token file and the installation record in `folder`, and changes nothing else.
    fn revoke(&self, folder: &Path) -> anyhow::Result<()> {
        let mut record = self.record.clone();
        self.note(self.file.as_ref(), &mut record, folder)?;
        record.write(folder)
    }

    /// Records the token removals. Call this after the bundle's files are in `folder` and are noted in `record`.
    pub fn note_installed(&self, record: &mut Installed, folder: &Path) -> anyhow::Result<()> {
        self.note(self.wanted.as_ref(), record, folder)
    }

    /// Writes all token removals to `record` and to the token file, from which the replica copies them to the
    /// replicated data.
    fn note(&self, file: Option<&TokenFile>, record: &mut Installed, folder: &Path) -> anyhow::Result<()> {
        record.removed_tokens = self.removals();
        let Some(file) = file else { return Ok(()) };
        let path = folder.join(&file.name);
        if file.contents.removed != record.removed_tokens {
            token_file::record(&path, &record.removed_tokens)?;
            if record.hashes.get(&file.name) == Some(&file.hash) {
                record.hashes.insert(file.name.clone(), sha256(&fs::read(&path)?));
            }
        }
        record.tokens = Some(token_file::read(&path)?.into_iter().map(|token| token.sha256).collect());
        Ok(())
    }
}

impl Machine {
    pub fn token_file(&self) -> Option<TokenFile> {
        let path = &self.before.as_ref()?.roles.as_ref()?.tokens;
        TokenFile::read(ETC.as_ref(), path.strip_prefix(ETC).ok()?)
    }

    fn wanted_token_file(&self) -> anyhow::Result<Option<TokenFile>> {
        let Some(name) = self.layout.roles.as_ref().and_then(|roles| self.name_of(&roles.tokens)) else {
            return Ok(None);
        };
        let path = if self.changes(&name) { self.unpacked.path() } else { ETC.as_ref() }.join(&name);
        let contents = Contents::read(&path)?;
        Ok(Some(TokenFile { name, hash: sha256(&fs::read(&path).unwrap_or_default()), contents }))
    }

    /// The tokens that this machine accepts after the installation.
    pub fn wanted_tokens(&self) -> anyhow::Result<Vec<Token>> {
        Ok(self.wanted_token_file()?.map(|file| file.contents.tokens).unwrap_or_default())
    }

    pub fn token_change(&self) -> anyhow::Result<TokenChange> {
        Ok(TokenChange {
            record: self.installed.clone().unwrap_or_default(),
            file: self.token_file(),
            wanted: self.wanted_token_file()?,
            records_removals: self.bundle.records_removals,
        })
    }

    pub fn revoke_tokens(&self) -> anyhow::Result<()> {
        if self.installed.is_none() {
            return Ok(());
        }
        self.token_change()?.revoke(ETC.as_ref())
    }
}

/// Returns `known` plus the token removals in the replicated data, if a replica of the `installed` layout runs on this
/// machine. Errors are ignored: the servers refuse those tokens whether or not they are found here.
pub async fn with_those_of_data(mut known: Removals, installed: Option<&Layout>) -> Removals {
    let runs_here = |layout: &&Layout| layout.catalogs.iter().any(|node| units::runs(&units::of_node(&node.name)));
    if let Some(layout) = installed.filter(runs_here)
        && let Ok(transport) = transport::of_tool(layout)
        && let Some(recorded) =
            removed_tokens::read(&transport::catalog_client(layout, "cluster-config", &transport)).await
    {
        known.extend(recorded.removals);
    }
    known
}
