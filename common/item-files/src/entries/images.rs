//! Finds the servers that host the pictures to which a file links.

use std::collections::BTreeSet;

use url::Url;

use crate::Entries;

/// The maximum number of URL origins that are returned.
const MAX_ORIGINS: usize = 20;

impl Entries {
    /// The distinct URL origins (scheme, host and port) of each item's first picture.
    pub fn image_origins(&self) -> Vec<String> {
        let attributes = self.entries.iter().flat_map(|entry| &entry.profile.attributes);
        let lists = attributes.filter(|(name, _)| &**name == "image").filter_map(|(_, value)| value.as_deref());
        let urls = lists.filter_map(|list| Url::parse(list.split([' ', '\n', ',', '|', ';']).next()?).ok());
        let urls = urls.filter(|url| matches!(url.scheme(), "http" | "https"));
        let origins: BTreeSet<_> = urls.map(|url| url.origin().ascii_serialization()).collect();
        origins.into_iter().take(MAX_ORIGINS).collect()
    }
}
