//! The document of `/v1/access`.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The names of all rights.
pub(crate) const RIGHTS: [&str; 7] = ["browse", "read", "buy", "edit", "operate", "stock", "price"];

/// What the sender of a request may do.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Permissions {
    /// Whether the store checks rights. If not, everybody has all of them.
    pub tokens_required: bool,
    /// The name of the token or certificate; null without one.
    #[schema(required)]
    pub name: Option<String>,
    /// Any of `browse`, `read`, `buy`, `edit`, `operate`, `stock` and `price`, including those that anyone has.
    pub rights: Vec<String>,
}
