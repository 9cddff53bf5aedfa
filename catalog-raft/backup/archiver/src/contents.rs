//! Verifies the content of objects against their checksums. Each object is read once, and again only if the listing
//! shows that it has changed.

use std::collections::HashMap;

use archive::{Forbidden, Listed, Object, Store, Unreadable};
use futures::{StreamExt, TryStreamExt, stream};

/// The number of objects that are read concurrently.
const READS: usize = 8;

/// A cache of the results of verifying objects against their checksums.
#[derive(Debug, Default)]
pub struct Contents {
    /// For each object key: the ETag when the object was read, and whether its checksum matched.
    known: HashMap<String, (String, bool)>,
    /// Whether to read even the objects whose ETag already matches their checksum.
    reads_all: bool,
    /// Set if the credentials do not allow reading objects. Then only the sizes are checked.
    pub is_forbidden: bool,
}

impl Contents {
    pub fn reading_all() -> Self {
        Self { reads_all: true, ..Self::default() }
    }

    /// Whether the object has the right size, and no read has found it damaged.
    pub fn is_sound<Name>(&self, listed: &Listed<Name>) -> bool {
        listed.is_whole() && self.result(listed) != Some(false)
    }

    /// Reads and verifies the objects in `all` that are not verified yet. Calls `done` after each read.
    pub async fn read<Name>(&mut self, store: &Store, all: &[Listed<Name>], done: impl Fn()) -> anyhow::Result<()> {
        let is_needed = |listed: &&Listed<Name>| {
            let is_open = listed.checksum.is_some() && listed.is_whole() && self.result(listed).is_none();
            is_open && (self.reads_all || !listed.is_attested())
        };
        let needed = Vec::from_iter(all.iter().filter(is_needed));
        let reads = stream::iter(needed).map(|listed| async move {
            match store.checksum(&listed.object.key).await {
                Err(error) if error.is::<Unreadable>() => Ok((listed, None)),
                found => found.map(|found| (listed, Some(found))),
            }
        });
        let mut reads = reads.buffer_unordered(READS);
        loop {
            let (listed, found) = match reads.try_next().await {
                Ok(Some(read)) => read,
                Ok(None) => return Ok(()),
                Err(error) if error.is::<Forbidden>() && !self.reads_all => {
                    self.is_forbidden = true;
                    return Ok(());
                }
                Err(error) => return Err(error),
            };
            self.is_forbidden = false;
            self.known.insert(listed.object.key.clone(), (listed.object.etag.clone(), listed.checksum == found));
            done();
        }
    }

    /// Drops the cached results of all objects except `objects`.
    pub fn retain<'a>(&mut self, objects: impl Iterator<Item = &'a Object>) {
        self.known = objects.filter_map(|object| self.known.remove_entry(&object.key)).collect();
    }

    fn result<Name>(&self, listed: &Listed<Name>) -> Option<bool> {
        let (etag, is_sound) = self.known.get(&listed.object.key)?;
        (*etag == listed.object.etag).then_some(*is_sound)
    }
}
