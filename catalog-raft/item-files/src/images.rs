//! Finds out where the pictures of a file are.

use std::collections::BTreeSet;

use url::Url;

use crate::Entries;

/// The most origins that are named.
const MAX_ORIGINS: usize = 20;

impl Entries {
    /// The origins of the first pictures of the items.
    pub fn image_origins(&self) -> Vec<String> {
        let attributes = self.entries.iter().flat_map(|entry| &entry.profile.attributes);
        let lists = attributes.filter(|(name, _)| &**name == "image").filter_map(|(_, value)| value.as_deref());
        let urls = lists.filter_map(|list| Url::parse(list.split([' ', '\n', ',', '|', ';']).next()?).ok());
        let origins: BTreeSet<_> = urls
            .filter(|url| matches!(url.scheme(), "http" | "https"))
            .map(|url| url.origin().ascii_serialization())
            .collect();
        origins.into_iter().take(MAX_ORIGINS).collect()
    }
}
