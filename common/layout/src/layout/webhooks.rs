//! The table `webhooks` of a layout.

use serde::{Deserialize, Serialize};

/// The entry of `[webhooks] allow` that permits HTTPS requests to any public address.
pub const PUBLIC: &str = "public";

/// Where webhooks may be sent.
#[derive(Debug, Clone, Default, PartialEq, Eq, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct Webhooks {
    /// The allowed receivers: [`PUBLIC`], or the `host:port` of a specific receiver. TOML `allow`, default none.
    #[serde(default)]
    pub allow: Vec<String>,
}
