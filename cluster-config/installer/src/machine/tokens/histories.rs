//! Seeded histories of three copies of the folder and three machines. The data is a set here;
//! `tests/suites/archive/tokens.rs` has histories with real servers, backups and archives.

use std::{collections::BTreeSet, time::Duration};

use cluster_tls::sha256;
use rand::{RngExt, SeedableRng, rngs::StdRng, seq::IndexedRandom};
use server_kit::security::token_file::{self, Contents, Removals};

use super::world::{ALL, Folder, Store};

struct History {
    random: StdRng,
    store: Store,
    copies: [Folder; 3],
    backups: Vec<Removals>,
    /// What operators have asked to remove, anywhere.
    removed: Removals,
    applied: u32,
    refused: u32,
}

impl History {
    fn new(seed: u64) -> Self {
        let store = Store::default();
        let mut first = Folder::default();
        first.add("shop");
        first.add("staff");
        store.apply(&mut first, &ALL).unwrap();
        Self {
            random: StdRng::seed_from_u64(seed),
            store,
            copies: ALL.map(|_| first.copy()),
            backups: vec![Removals::new()],
            removed: Removals::new(),
            applied: 0,
            refused: 0,
        }
    }

    /// Changes the tokens of a copy, or now and then those of a machine.
    fn edit(&mut self, at: usize) {
        let is_on_machine = self.random.random_bool(0.15) && self.store.machines[at].record().is_some();
        let folder = if is_on_machine { &self.store.machines[at] } else { &self.copies[at] };
        let token = folder.contents().tokens.choose(&mut self.random).cloned();
        match (self.random.random_range(0..8), token) {
            (0 | 1, Some(token)) => {
                token_file::remove(&folder.file(), &token.name).unwrap();
                assert!(folder.contents().removed.contains(&token.sha256));
                self.removed.insert(token.sha256);
            }
            (2, Some(token)) => {
                let (secret, _) = token_file::rotate(&folder.file(), &token.name, Duration::ZERO, None).unwrap();
                assert!(folder.contents().has(&sha256(secret.as_bytes())));
                self.removed.insert(token.sha256);
            }
            (3, Some(token)) if !is_on_machine => folder.delete_table(&token.sha256),
            // Few names, so that copies give one name to different tokens.
            _ => drop(folder.add(&format!("till-{}", self.random.random_range(0..4)))),
        }
    }

    fn step(&mut self) {
        self.store.now += 1;
        let at = self.random.random_range(0..3);
        let other = self.random.random_range(0..3);
        let up = Vec::from_iter(ALL.into_iter().filter(|it| *it == other || self.random.random_bool(0.7)));
        let mut before = self.store.machines.each_ref().map(Folder::contents);
        match self.random.random_range(0..20) {
            0..=5 => self.edit(at),
            6 => self.copies[at] = self.copies[other].copy(),
            7 => drop(self.store.install(&mut self.copies[at], other)),
            8..=11 => {
                let own = self.copies[at].contents();
                self.store.pull(&mut self.copies[at], &up);
                for source in up.iter().map(|it| &before[*it]).chain([&own]) {
                    self.assert_follows(source, &self.copies[at].contents());
                }
            }
            12 => self.backups.push(self.store.data.clone()),
            13 => {
                // Machines are lost. The archive has all removals; a backup has those of its time.
                for &lost in &up {
                    self.store.machines[lost] = Folder::default();
                    before[lost] = Contents::default();
                }
                if self.random.random_bool(0.5) {
                    self.store.data = self.backups.choose(&mut self.random).unwrap().clone();
                }
                self.apply(at, &ALL);
            }
            _ => self.apply(at, &up),
        }
        let after = self.store.machines.each_ref().map(Folder::contents);
        before.iter().zip(&after).for_each(|(before, after)| self.assert_follows(before, after));
        if up.len() >= 2 {
            self.store.data.extend(up.iter().flat_map(|it| after[*it].removed.clone()));
        }
    }

    fn apply(&mut self, at: usize, up: &[usize]) {
        let mut known = &self.store.data | &self.copies[at].contents().removed;
        known.extend(up.iter().flat_map(|it| self.store.machines[*it].contents().removed));
        if self.store.apply(&mut self.copies[at], up).is_err() {
            self.refused += 1;
            return;
        }
        self.applied += 1;
        for machine in up.iter().map(|it| &self.store.machines[*it]) {
            assert_eq!(machine.contents().removed, known, "apply spreads each removal");
            assert_eq!(machine.contents().tokens, self.copies[at].contents().tokens);
        }
    }

    fn assert_follows(&self, before: &Contents, after: &Contents) {
        assert!(after.removed.is_superset(&before.removed), "a removal is forgotten");
        assert!(after.removed.is_subset(&self.removed), "a removal is invented");
        for token in &before.tokens {
            assert_ne!(after.has(&token.sha256), after.removed.contains(&token.sha256), "{} is lost", token.name);
        }
    }

    /// Whatever has happened, `pull` and `apply` work from each copy, and lead to exactly the tokens that are not
    /// removed.
    fn converge(&mut self) {
        let all = Vec::from_iter(self.copies.iter().chain(&self.store.machines).map(Folder::contents));
        let mut expected = BTreeSet::from_iter(all.iter().flat_map(|it| &it.tokens).map(|token| token.sha256.clone()));
        expected.retain(|hash| !self.store.data.contains(hash) && all.iter().all(|it| !it.removed.contains(hash)));
        for copy in &mut self.copies {
            self.store.now += 1;
            self.store.pull(copy, &ALL);
            self.store.apply(copy, &ALL).unwrap();
        }
        for machine in &self.store.machines {
            assert_eq!(BTreeSet::from_iter(machine.contents().tokens.into_iter().map(|token| token.sha256)), expected);
        }
    }
}

#[test]
fn no_removed_token_returns_and_no_other_is_lost() {
    let first: u64 = std::env::var("TESTS_SEED").map_or(0, |seed| seed.parse().unwrap());
    let mut applied = 0;
    let mut refused = 0;
    for seed in first..first + 60 {
        println!("seed {seed}");
        let mut history = History::new(seed);
        (0..40).for_each(|_| history.step());
        history.converge();
        applied += history.applied;
        refused += history.refused;
    }
    assert!(applied > 200 && refused > 100, "{applied} {refused}");
}
