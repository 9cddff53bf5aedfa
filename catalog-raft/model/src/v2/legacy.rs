//! Conversions of requests and responses between the `v2` types and the frames of the first version.

mod messages;
mod reads;

pub use self::messages::{Downgrade, ResponseForm};
pub use super::stored::OrderForm;
