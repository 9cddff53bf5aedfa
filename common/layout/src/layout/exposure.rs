//! Decides whether a layout's servers may start, given who can reach them.
//!
//! This is not part of loading a layout, because the tools must still open a layout that the servers refuse: to stop
//! its servers, to make its certificates, or to replace it.

use super::{Error, Layout, check::host, is_loopback};

/// The value of [`Layout::published`] for a container without a published port.
const UNPUBLISHED: &str = "none";

impl Layout {
    /// Whether all traffic is encrypted, and clients have only the rights that the layout or a token gives them.
    pub fn is_secured(&self) -> bool {
        self.is_tls_only() && self.roles.is_some()
    }

    /// Fails if other machines can reach a server that is not secured, unless the layout says `insecure = true`.
    pub fn check_exposure(&self) -> Result<(), Error> {
        if self.is_secured() || self.insecure {
            return Ok(());
        }
        self.exposed().map_or(Ok(()), |what| Err(self.refuse_exposure(&what)))
    }

    /// The refusal of an address beyond loopback. `what` names the address, as in "order-1 is at `10.1.0.11:35301`".
    pub fn refuse_exposure(&self, what: &str) -> Error {
        let remedy = match (&self.published, self.is_tls_only()) {
            (_, true) => "add [roles] to the layout, and give the clients tokens",
            (Some(_), false) => "run make compose-up SECURE=yes",
            (None, false) => "add [tls] without `also_plain`, and [roles], to the layout",
        };
        let file = self.file.as_ref().map_or_else(|| "the layout".into(), |file| file.to_string_lossy());
        Error::Invalid(format!(
            "{what}, beyond loopback, where anybody could read the customers' data and change prices. Either {remedy} \
             (docs/operator/security.md), or put `insecure = true` at the top of {file} if you trust everybody on that network"
        ))
    }

    /// Describes the first address that other machines can reach.
    fn exposed(&self) -> Option<String> {
        let is_open = |address: &str| !host(address).is_ok_and(is_loopback);
        if let Some(published) = &self.published {
            return (published != UNPUBLISHED && is_open(published))
                .then(|| format!("the front end is published at `{published}`"));
        }
        let (node, address) = self.addresses().chain(self.listen_addresses()).find(|(_, address)| is_open(address))?;
        Some(format!("{node} is at `{address}`"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn layout(top: &str, addresses: &str, tables: &str) -> Layout {
        let text = format!("{top}\n[[catalog]]\nid = 1\npeer = '127.0.0.1:1'\n{addresses}\n{tables}");
        Layout::parse(&text, "layout.toml".as_ref()).unwrap()
    }

    #[test]
    fn an_address_beyond_loopback_needs_tls_and_roles_or_insecure() {
        for addresses in [
            "client = '192.0.2.7:2'",
            "client = 'catalog.example:2'",
            "client = '[2001:db8::1]:2'",
            "client = '127.0.0.1:2'\nlisten_client = '0.0.0.0:2'",
        ] {
            for tables in ["", "[tls]", "[roles]", "[tls]\nalso_plain = true\n[roles]"] {
                let why = layout("", addresses, tables).check_exposure().expect_err(tables).to_string();
                assert!(["catalog-1", "[roles]", "insecure = true"].iter().all(|word| why.contains(word)), "{why}");
                layout("insecure = true", addresses, tables).check_exposure().unwrap();
                layout("", "client = 'localhost:2'", tables).check_exposure().unwrap();
            }
            layout("", addresses, "[tls]\n[roles]").check_exposure().unwrap();
        }
    }

    #[test]
    fn in_a_container_only_the_published_address_counts() {
        let check = |published: &str, top, tables| {
            Layout { published: Some(published.into()), ..layout(top, "client = 'catalog-1:2'", tables) }
                .check_exposure()
        };
        for closed in [UNPUBLISHED, "127.0.0.1:35303", "[::1]:35303"] {
            check(closed, "", "").unwrap();
        }
        // Docker publishes a port without a host on all interfaces.
        for open in ["0.0.0.0:35303", "192.0.2.7:80", "[::]:35303", "35303", ":35303", ""] {
            let why = check(open, "", "").expect_err(open).to_string();
            assert!(why.contains("SECURE=yes") && why.contains("insecure = true"), "{why}");
            check(open, "insecure = true", "").unwrap();
            check(open, "", "[tls]\n[roles]").unwrap();
        }
    }
}
