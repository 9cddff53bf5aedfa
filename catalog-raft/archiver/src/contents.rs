//! Compares objects with their checksums. Each is read once, and again only if the listing shows that it has changed.

use std::collections::HashMap;

use archive::{Forbidden, Listed, Object, Store, Unreadable};
use futures::{StreamExt, TryStreamExt, stream};

/// Segments that are read at the same time.
const READS: usize = 8;

/// What is known of the objects that were read.
#[derive(Debug, Default)]
pub struct Contents {
    /// The ETag that each key had, and whether the object was sound.
    known: HashMap<String, (String, bool)>,
    /// Reads also the objects for which the store vouches.
    reads_all: bool,
    /// Set if the credentials do not allow reading. Then the sizes must do.
    pub is_forbidden: bool,
}

impl Contents {
    pub fn reading_all() -> Self {
        Self { reads_all: true, ..Self::default() }
    }

    /// Whether it has the right size, and was not found damaged.
    pub fn is_sound<Name>(&self, listed: &Listed<Name>) -> bool {
        listed.is_whole() && self.result(listed) != Some(false)
    }

    /// Reads those of the objects that have to be read. Calls `done` after each.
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

    /// Forgets all other objects.
    pub fn retain<'a>(&mut self, objects: impl Iterator<Item = &'a Object>) {
        self.known = objects.filter_map(|object| self.known.remove_entry(&object.key)).collect();
    }

    fn result<Name>(&self, listed: &Listed<Name>) -> Option<bool> {
        let (etag, is_sound) = self.known.get(&listed.object.key)?;
        (*etag == listed.object.etag).then_some(*is_sound)
    }
}
