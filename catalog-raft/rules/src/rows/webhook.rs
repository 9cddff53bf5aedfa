//! The stored subscriptions.

use catalog_model::{
    record,
    v2::{Secret, SecretHeaders, Webhook},
};

record! {
    pub struct StoredWebhook: Row {
        /// What clients see of it.
        webhook: Webhook,
        /// The key that signs its deliveries.
        secret: Secret,
    }
    optional {
        /// The key before the last rotation, and until when it signs too, in milliseconds since the Unix epoch.
        previous: Option<(Secret, u64)> = (tag 1, level 7),
        /// Sent with each delivery, and never shown.
        headers: SecretHeaders = (tag 2, level 8),
    }
}
