//! Who holds a certificate, and the name that stands in it.

use std::fmt;

use rustls::pki_types::{DnsName, ServerName};

use crate::certificate::sha256;

/// The holder of a certificate.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Principal {
    /// The replica with this id.
    Catalog(u64),
    Order(u64),
    Frontend(u64),
    /// Whoever runs `catalogctl` or `cluster-config`.
    Operator,
    /// A tool that only takes backups and reads the log.
    Archiver,
}

impl Principal {
    pub fn parse(name: &str) -> Option<Self> {
        match name.split_once('-') {
            Some(("catalog", id)) => id.parse().ok().map(Self::Catalog),
            Some(("order", id)) => id.parse().ok().map(Self::Order),
            Some(("frontend", id)) => id.parse().ok().map(Self::Frontend),
            None if name == "archiver" => Some(Self::Archiver),
            _ => (name == "operator").then_some(Self::Operator),
        }
    }

    /// The holder of a [`role_name`], if that is one of `cluster`.
    pub(crate) fn of_role(role: &str, cluster: &str) -> Option<Self> {
        let holder = Self::parse(role.split_once('.')?.0)?;
        role_name(&holder.to_string(), cluster).eq_ignore_ascii_case(role).then_some(holder)
    }
}

impl fmt::Display for Principal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Catalog(id) => write!(f, "catalog-{id}"),
            Self::Order(id) => write!(f, "order-{id}"),
            Self::Frontend(id) => write!(f, "frontend-{id}"),
            Self::Operator => f.write_str("operator"),
            Self::Archiver => f.write_str("archiver"),
        }
    }
}

/// The name in the certificate of `holder`: `catalog-2.bookshop`.
pub fn role_name(holder: &str, cluster: &str) -> String {
    // A running cluster cannot be renamed, so one whose name is no DNS name, such as `2027`, goes by a hash of it.
    if DnsName::try_from(cluster).is_ok() && !cluster.ends_with('.') {
        format!("{holder}.{cluster}")
    } else {
        format!("{holder}.x{:.16}", sha256(cluster.as_bytes()))
    }
}

/// Whether clients can ask a server for `name`: a DNS name or an IP address.
pub fn is_server_name(name: &str) -> bool {
    ServerName::try_from(name).is_ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_cluster_has_valid_names_that_no_other_accepts() {
        let clusters = ["bookshop", "eu.bookshop", "2027", "shop.", "a..b", "-", "my_shop", &"a".repeat(64)];
        for holder in [
            Principal::Catalog(12),
            Principal::Order(1),
            Principal::Frontend(3),
            Principal::Operator,
            Principal::Archiver,
        ] {
            for cluster in clusters {
                let role = role_name(&holder.to_string(), cluster);
                assert!(DnsName::try_from(role.as_str()).is_ok(), "{role}");
                for other in clusters {
                    assert_eq!(
                        Principal::of_role(&role, other),
                        (other == cluster).then_some(holder),
                        "{role} {other}"
                    );
                }
            }
        }
    }
}
