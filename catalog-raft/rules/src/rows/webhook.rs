//! The stored webhooks.

use catalog_model::{
    record,
    v2::{Secret, SecretHeaders, Webhook},
};

record! {
    pub struct StoredWebhook: Row {
        /// The webhook's settings and progress that are visible to clients.
        webhook: Webhook,
        /// The key that signs the webhook's deliveries.
        secret: Secret,
    }
    optional {
        /// The signing key from before the last rotation, and the time until which it also signs deliveries, in
        /// milliseconds since the Unix epoch.
        previous: Option<(Secret, u64)> = (tag 1, level 7),
        /// Custom HTTP headers that are sent with each delivery, and never shown to clients.
        headers: SecretHeaders = (tag 2, level 8),
    }
}
