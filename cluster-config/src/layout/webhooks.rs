//! The table `webhooks` of a layout.

use serde::{Deserialize, Serialize};

/// The entry of `allow` for HTTPS to any public address.
pub const PUBLIC: &str = "public";

/// Where webhooks may be sent.
#[derive(Debug, Clone, Default, PartialEq, Eq, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct Webhooks {
    /// [`PUBLIC`], and `host:port` of other receivers. TOML `allow`, default none.
    #[serde(default)]
    pub allow: Vec<String>,
}
