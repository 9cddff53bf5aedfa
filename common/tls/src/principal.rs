//! The holders of certificates, and the role names in their certificates.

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
    /// A person or script that runs `catalogctl` or `cluster-config`.
    Operator,
    /// A tool that may only take backups and read the Raft log.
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

    /// Parses a [`role_name`]. Returns `None` if it is invalid or belongs to a cluster other than `cluster`.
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

/// The name in the certificate of `holder`, such as `catalog-2.bookshop`.
pub fn role_name(holder: &str, cluster: &str) -> String {
    // A running cluster cannot be renamed, so if its name is not a valid DNS name, such as `2027`, use a hash of the
    // name.
    if DnsName::try_from(cluster).is_ok() && !cluster.ends_with('.') {
        format!("{holder}.{cluster}")
    } else {
        format!("{holder}.x{:.16}", sha256(cluster.as_bytes()))
    }
}

/// Whether `name` is valid as a TLS server name: a DNS name or an IP address.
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
