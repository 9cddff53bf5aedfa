//! The document of `/v1/access`.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The names of all rights.
pub(crate) const RIGHTS: [&str; 7] = ["browse", "read", "buy", "edit", "operate", "stock", "price"];

/// The identity and the rights of a request's sender.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Permissions {
    /// Whether the store checks rights. If false, every client has all rights.
    pub tokens_required: bool,
    /// The name of the request's token or certificate. Null if the request has neither.
    #[schema(required)]
    pub name: Option<String>,
    /// The sender's rights, including the rights that need no token: any of `browse`, `read`, `buy`, `edit`, `operate`,
    /// `stock` and `price`.
    pub rights: Vec<String>,
}
