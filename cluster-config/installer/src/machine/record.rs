//! What a machine remembers of its bundles, and which bundles it therefore refuses: none may undo a change in silence, or bring back a
//! removed token.

use std::{
    collections::BTreeSet,
    fs,
    io::ErrorKind,
    path::{Path, PathBuf},
};

use anyhow::{Context, ensure};
use cluster_config::file::replace;
use cluster_tls::sha256;
use serde::{Deserialize, Serialize};
use server_kit::security::token_file::Token;

use crate::bundle::{self, Bundle, Hashes, INSTALLED_BUNDLE};

const CATCH_UP: &str = "Use the copy of the operator's folder that made the last change. Or run cluster-config pull, which brings \
    this copy up to date from the machines, and make your change again";

#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct Installed {
    pub cluster: String,
    pub serial: u64,
    /// Of the files as they were installed.
    pub hashes: Hashes,
    /// Version 1.2.0 wrote none of the fields below.
    id: Option<String>,
    /// The hashes of the tokens that were accepted after the last installation.
    tokens: Option<BTreeSet<String>>,
    #[serde(default)]
    removed_tokens: BTreeSet<String>,
}

/// A machine's file of tokens, unless that is missing, empty or broken, which removes no token.
pub struct TokenFile {
    /// Below the layout's folder.
    pub name: PathBuf,
    pub hash: String,
    pub tokens: Vec<Token>,
}

impl TokenFile {
    fn has(&self, hash: &str) -> bool {
        self.tokens.iter().any(|token| token.sha256 == hash)
    }
}

impl Installed {
    pub fn read(folder: &Path) -> anyhow::Result<Option<Self>> {
        let path = folder.join(INSTALLED_BUNDLE);
        let bytes = match fs::read(&path) {
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
            read => read.with_context(|| format!("cannot read {}", path.display()))?,
        };
        let read: Self =
            serde_json::from_slice(&bytes).with_context(|| format!("{} is damaged: remove it", path.display()))?;
        Ok(Some(Self { id: Some(read.id()), ..read }))
    }

    pub fn write(&self, folder: &Path) -> anyhow::Result<()> {
        Ok(replace(&folder.join(INSTALLED_BUNDLE), serde_json::to_vec_pretty(self)?, 0o600)?)
    }

    pub fn id(&self) -> String {
        self.id.clone().unwrap_or_else(|| bundle::id(self.serial, &self.hashes))
    }

    pub fn has_installed(&self, name: &Path, bytes: &[u8]) -> bool {
        self.hashes.get(name) == Some(&sha256(bytes))
    }

    /// Refuses a bundle from a folder that has missed the installed one.
    pub fn admit(&self, bundle: &Bundle) -> anyhow::Result<()> {
        if bundle.hashes() == self.hashes || bundle.lineage().contains(&self.id()) {
            return Ok(());
        }
        ensure!(self.serial <= bundle.serial, "this machine has a newer bundle, and nothing was changed. {CATCH_UP}");
        ensure!(
            bundle.ancestors.is_none(),
            "this machine has a bundle from another copy of the operator's folder, whose change this one would undo. {CATCH_UP}"
        );
        Ok(())
    }

    /// Refuses `wanted` if it has a token that was removed, by a bundle or in this machine's `file`.
    pub fn admit_tokens(&self, file: Option<&TokenFile>, wanted: &[Token]) -> anyhow::Result<()> {
        let names = |is_meant: &dyn Fn(&str) -> bool| {
            Vec::from_iter(wanted.iter().filter(|token| is_meant(&token.sha256)).map(|token| token.name.as_str()))
                .join(", ")
        };
        let removed = self.removed(file);
        let returning = names(&|hash| removed.contains(hash));
        ensure!(
            returning.is_empty(),
            "the bundle would bring back a token that was removed on this machine: {returning}. Run catalogctl token remove in \
             the operator's folder too. A removed token never works again, so its client needs a new one"
        );
        let edited = file.filter(|file| self.tokens.is_none() && self.hashes.get(&file.name) != Some(&file.hash));
        let doubtful = names(&|hash| edited.is_some_and(|file| !file.has(hash)));
        ensure!(
            doubtful.is_empty(),
            "the tokens were edited on this machine, which may have removed {doubtful}. Run cluster-config pull, and add new tokens again"
        );
        Ok(())
    }

    fn removed(&self, file: Option<&TokenFile>) -> BTreeSet<String> {
        let missing = self.tokens.iter().flatten().filter(|hash| file.is_some_and(|file| !file.has(hash)));
        missing.chain(&self.removed_tokens).cloned().collect()
    }

    /// Notes that the machine's tokens have changed from those of `before` to `after`.
    pub fn note_tokens(&mut self, before: Option<&TokenFile>, after: &[Token]) {
        let after = BTreeSet::from_iter(after.iter().map(|token| token.sha256.clone()));
        let had =
            before.iter().flat_map(|file| &file.tokens).map(|token| &token.sha256).chain(self.tokens.iter().flatten());
        self.removed_tokens.extend(Vec::from_iter(had.filter(|hash| !after.contains(*hash)).cloned()));
        self.tokens = Some(after);
    }

    /// Notes that these files are those of `old` again. The tokens stay as they are.
    pub fn go_back_to<'a>(&mut self, old: &Self, files: impl Iterator<Item = &'a PathBuf>) {
        (self.serial, self.id) = (old.serial, Some(old.id()));
        for name in files {
            self.hashes.remove(name);
            self.hashes.extend(old.hashes.get(name).map(|hash| (name.clone(), hash.clone())));
        }
    }

    pub fn note_bundle(&mut self, bundle: &Bundle, cluster: &str) {
        (self.cluster, self.serial, self.hashes) = (cluster.to_owned(), bundle.serial, bundle.hashes());
        self.id = Some(bundle::id(self.serial, &self.hashes));
    }
}

#[cfg(test)]
mod tests {
    use rand::{Rng, SeedableRng, rngs::StdRng};

    use super::*;

    fn tokens(text: &str) -> Vec<Token> {
        let token =
            |name: &str| Token { name: name.into(), sha256: name.into(), can: [].into(), rate: None, expires: None };
        text.split_whitespace().map(token).collect()
    }

    fn file(text: &str) -> TokenFile {
        TokenFile { name: "tokens".into(), hash: sha256(text.as_bytes()), tokens: tokens(text) }
    }

    fn text(bundle: &Bundle) -> &str {
        &bundle.files[Path::new("tokens")]
    }

    fn next(old: &Bundle, serial: u64, text: String) -> Bundle {
        Bundle { host: String::new(), serial, ancestors: Some(old.lineage()), files: [("tokens".into(), text)].into() }
    }

    /// Two copies of a folder and the machine itself add and remove tokens, in any order.
    #[test]
    fn no_removed_token_returns_and_no_installed_token_is_lost_to_a_stale_copy() {
        let (mut installs, mut refusals) = (0, 0);
        for seed in 0..300 {
            let mut random = StdRng::seed_from_u64(seed);
            let first = next(&Bundle::default(), 1, "a b c d ".into());
            let (mut record, mut on_disk) = (Installed::default(), text(&first).to_owned());
            record.note_bundle(&first, "shop");
            record.note_tokens(None, &tokens(&on_disk));
            let (mut copies, mut gone, mut removed_in) =
                ([first.clone(), first], BTreeSet::new(), [BTreeSet::new(), BTreeSet::new()]);
            for serial in 2..30 {
                let at = random.random_range(0..2);
                let without_first =
                    |text: &str| text.split_once(' ').map(|(one, rest)| (one.to_owned(), rest.to_owned()));
                match random.random_range(0..8) {
                    0 => copies[at] = next(&copies[at], serial, format!("{}t{serial} ", text(&copies[at]))),
                    1 => {
                        let Some((name, rest)) = without_first(text(&copies[at])) else { continue };
                        removed_in[at].insert(name);
                        copies[at] = next(&copies[at], serial, rest);
                    }
                    2 => (copies[at], removed_in[at]) = (copies[1 - at].clone(), removed_in[1 - at].clone()),
                    3 if serial % 4 == 0 => {
                        let Some((name, rest)) = without_first(&on_disk) else { continue };
                        gone.insert(name);
                        on_disk = rest;
                    }
                    _ => {
                        let (before, wanted) = (file(&on_disk), tokens(text(&copies[at])));
                        if record.admit(&copies[at]).and_then(|()| record.admit_tokens(Some(&before), &wanted)).is_err()
                        {
                            refusals += 1;
                            continue;
                        }
                        assert!(wanted.iter().all(|token| !gone.contains(&token.name)), "seed {seed}");
                        for lost in before.tokens.iter().filter(|token| !wanted.contains(token)) {
                            assert!(removed_in[at].contains(&lost.name), "seed {seed}: {} is lost", lost.name);
                            gone.insert(lost.name.clone());
                        }
                        record.note_bundle(&copies[at], "shop");
                        record.note_tokens(Some(&before), &wanted);
                        (on_disk, installs) = (text(&copies[at]).to_owned(), installs + 1);
                    }
                }
            }
        }
        assert!(installs > 1000 && refusals > 100, "{installs} {refusals}");
    }

    #[test]
    fn a_machine_of_1_2_0_takes_its_folders_bundles_and_no_others() {
        let folder = tempfile::tempdir().unwrap();
        let record = r#"{"cluster": "shop-0a1b2c3d", "serial": 1798617870,
            "hashes": {"tokens": "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad"}}"#;
        fs::write(folder.path().join("installed.json"), record).unwrap();
        let record = Installed::read(folder.path()).unwrap().unwrap();
        let old = |serial, text: &str| Bundle { ancestors: None, ..next(&Bundle::default(), serial, text.into()) };
        let admits = |bundle| record.admit(&bundle).is_ok();
        assert!(record.has_installed("tokens".as_ref(), b"abc"));
        assert!(admits(old(1_798_617_871, "new")) && !admits(old(1_798_617_869, "older")));
        assert!(admits(next(&old(1_798_617_870, "abc"), 1_800_000_000, "new".into())));
        assert!(!admits(next(&old(1_798_617_869, "older"), 1_800_000_000, "new".into())));
        assert!(record.admit_tokens(Some(&file("abc")), &tokens("abc new")).is_ok());
        assert!(record.admit_tokens(Some(&file("edited")), &tokens("abc")).is_err());
    }
}
