//! Derives the error responses of each operation from the declared refusals.

use std::collections::BTreeMap;

use utoipa::openapi::HttpMethod;

use super::has_tag;
use crate::{
    refusals::Refusal,
    routes::{Access, Route},
};

/// Returns the description of each error status of `route`: a Markdown list of the refusals with that status.
pub(super) fn descriptions(route: &Route) -> BTreeMap<u16, String> {
    let applies = |name: &str| names_of(route).any(|own| own == name);
    let mut by_status = BTreeMap::<u16, String>::new();
    for refusal in Refusal::all().filter(|refusal| refusal.operations.split_whitespace().any(applies)) {
        *by_status.entry(refusal.status).or_default() += &format!("- `{}`: {}\n", refusal.code, refusal.description());
    }
    by_status
}

/// The names by which a refusal's `operations` can refer to `route`: its operation id, and the groups that it is in.
pub(crate) fn names_of(route: &Route) -> impl Iterator<Item = &str> {
    let groups = [
        ("STORE", !has_tag(route, "server")),
        ("GUARDED", route.access != Access::Public),
        ("WRITES", route.is_write()),
        ("BODIES", route.is_write() && route.method != HttpMethod::Delete),
        ("TYPED_BODIES", route.operation.request_body.is_some()),
    ];
    let groups = groups.into_iter().filter_map(|(name, is_member)| is_member.then_some(name));
    groups.chain(route.operation.operation_id.as_deref())
}
