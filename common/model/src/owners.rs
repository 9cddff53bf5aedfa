//! Which API token owns an order or a hold. The rules decide by these functions, so their results must never change.

/// The suffix that a rotation adds to the name of the token that it replaces.
pub const OLD: &str = ".old";

/// The owner of what the author `by` makes: the token's name, which a rotation does not change. `None` for a
/// certificate and for an anonymous client.
pub fn owner(by: Option<&str>) -> Option<&str> {
    by.map(|name| name.strip_suffix(OLD).unwrap_or(name)).filter(|name| !is_certificate(name))
}

/// Whether something that `owned_by` owns belongs to another client than the author `by`.
pub fn is_foreign(owned_by: Option<&str>, by: Option<&str>) -> bool {
    owned_by.is_some() && owned_by != owner(by)
}

/// Whether `name` is that of a certificate that can write. No token may have such a name.
fn is_certificate(name: &str) -> bool {
    let is_server =
        |(role, id): (&str, &str)| ["catalog", "order", "frontend"].contains(&role) && id.parse::<u64>().is_ok();
    name == "operator" || name.split_once('-').is_some_and(is_server)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_token_is_an_owner_across_a_rotation_and_no_certificate_is() {
        for name in ["till-1", "order-desk", "archiver"] {
            assert_eq!([owner(Some(name)), owner(Some(&format!("{name}{OLD}")))], [Some(name); 2]);
        }
        for by in [None, Some("operator"), Some("catalog-2"), Some("order-1"), Some("frontend-22")] {
            assert_eq!(owner(by), None);
        }
    }
}
