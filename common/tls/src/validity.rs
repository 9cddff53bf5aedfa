//! When certificates are valid, and when operators are warned of their expiry.

use std::time::{Duration, SystemTime};

use crate::{
    certificate::{Certificate, day},
    error::Error,
};

/// How long before a certificate's expiry warnings begin, at most.
const NOTICE: Duration = Duration::from_secs(30 * 86_400);

/// The period in which all certificates of a chain are valid.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Validity {
    /// The latest start of validity among the chain's certificates.
    pub begins: SystemTime,
    /// The earliest expiry among the chain's certificates.
    pub ends: SystemTime,
    warn_from: SystemTime,
}

impl Validity {
    /// The period in which both the certificate `leaf` and all its `issuers` are valid.
    pub fn of<'a>(leaf: &Certificate, issuers: impl IntoIterator<Item = &'a Certificate>) -> Self {
        let single = |one: &Certificate| Self {
            begins: one.begins,
            ends: one.ends,
            warn_from: one.ends - NOTICE.min(one.lifetime() / 4),
        };
        issuers.into_iter().map(single).fold(single(leaf), |a, b| Self {
            begins: a.begins.max(b.begins),
            ends: a.ends.min(b.ends),
            warn_from: a.warn_from.min(b.warn_from),
        })
    }

    /// Whether a certificate has less than 30 days and less than a quarter of its lifetime left.
    pub fn is_expiring(&self, now: SystemTime) -> bool {
        now >= self.warn_from
    }

    /// Checks that the chain is valid at `now`.
    pub fn check(&self, now: SystemTime) -> Result<(), Error> {
        if self.ends < now {
            return Err(Error(format!("it ended on {}", day(self.ends))));
        }
        if now < self.begins {
            let begins = plain_text::utc::seconds(self.begins);
            return Err(Error(format!("it is not valid before {begins}, by this machine's clock")));
        }
        Ok(())
    }

    /// Returns a warning if the certificate chain of `holder` expires soon or has expired.
    pub fn warning(&self, kind: CertificateKind, holder: &str) -> Option<String> {
        self.is_expiring(SystemTime::now()).then(|| kind.expiry_warning(holder, self.ends))
    }
}

/// Who issues a certificate, which decides how it is renewed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CertificateKind {
    Cluster,
    /// A certificate for browsers, issued by a public authority.
    Public,
}

impl CertificateKind {
    pub fn label(self) -> &'static str {
        match self {
            Self::Cluster => "cluster",
            Self::Public => "public",
        }
    }

    /// A warning that says when the certificate of `holder` expires, and how to renew it.
    pub fn expiry_warning(self, holder: &str, ends: SystemTime) -> String {
        let verb = if ends < SystemTime::now() { "ended" } else { "ends" };
        let advice = match self {
            Self::Cluster => "see catalogctl cert show, and cert renew",
            Self::Public => "it is the one for browsers, or part of its chain; renew it with its issuer",
        };
        format!("a certificate of {holder} {verb} on {}: {advice}", day(ends))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(day: u64) -> SystemTime {
        SystemTime::UNIX_EPOCH + Duration::from_secs(day * 86_400)
    }

    fn valid(from: u64, to: u64) -> Certificate {
        let (names, subject, issuer, fingerprint) = Default::default();
        Certificate { names, subject, issuer, fingerprint, begins: at(from), ends: at(to) }
    }

    #[test]
    fn warnings_begin_at_thirty_days_or_a_quarter_of_the_lifetime() {
        for (lifetime, first) in [(3650, 3620), (120, 90), (88, 66), (8, 6)] {
            let validity = Validity::of(&valid(0, lifetime), []);
            assert_eq!((0..=lifetime).find(|day| validity.is_expiring(at(*day))), Some(first));
        }
    }

    #[test]
    fn a_chain_is_valid_only_while_all_its_certificates_are() {
        let chain = Validity::of(&valid(100, 900), [&valid(0, 200)]);
        assert_eq!([99, 100, 200, 201].map(|day| chain.check(at(day)).is_ok()), [false, true, true, false]);
        assert_eq!([169, 170].map(|day| chain.is_expiring(at(day))), [false, true]);
    }
}
