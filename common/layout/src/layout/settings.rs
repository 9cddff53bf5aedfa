//! The settings that each server reads only at startup. A server needs a restart exactly when these settings change.

use std::{collections::BTreeSet, path::Path};

use super::{EdgeNode, Layout};

/// The folder in which the package's systemd units look for the layout.
const INSTALLED_FOLDER: &str = "/etc/catalog-store";

impl Layout {
    /// The startup settings of the server `node`, or of the archiver for any other name, as text. The text does not
    /// depend on where the layout's folder is. It is only comparable within one release.
    pub fn settings_of(&self, node: &str) -> String {
        // No `..` in this pattern, so that the compiler forces a decision about every new setting.
        let Self {
            file,
            cluster,
            insecure,
            tls,
            roles,
            raft,
            deadline,
            freshness,
            cache,
            cache_entries,
            queue,
            log_requests,
            log_format,
            threads,
            allowed_origins,
            image_origins,
            webhooks,
            holds_upgrades,
            archive,
            preferred_leaders,
            blocked_requests,
            catalogs,
            orders,
            frontends,
            // These settings matter only when a new store is created.
            items: _,
            currency: _,
            allows_new_store: _,
            // These two do not come from the layout file.
            published: _,
            is_dev_store: _,
            // Servers reload `retired` while they run.
            retired: _,
        } = self;
        let folder = file.as_deref().and_then(Path::parent).unwrap_or(Path::new(""));
        let relative = |path: &Path| {
            let path = path.strip_prefix(folder).unwrap_or(path);
            path.strip_prefix(INSTALLED_FOLDER).unwrap_or(path).to_owned()
        };
        let of_all = (cluster, log_format, tls.as_ref().map(|tls| (relative(&tls.folder), tls.also_plain)));
        let roles = roles.as_ref().map(|roles| (relative(&roles.tokens), &roles.anyone));
        let of_servers = (&of_all, insecure, roles, deadline, log_requests, threads, allowed_origins);
        let edge = |all: &[EdgeNode]| {
            let own = all.iter().find(|it| it.name == node)?;
            let files = [&own.certificate, &own.key].map(|path| path.as_deref().map(relative));
            Some(format!("{:?}", (&of_servers, queue, &own.address, &own.listen, files)))
        };
        // Other replicas' addresses are left out, because servers learn them from the Raft group.
        if let Some(own) = catalogs.iter().find(|it| it.name == node) {
            let guarded = if webhooks.allow.is_empty() { BTreeSet::new() } else { self.own_addresses().collect() };
            let rules = (raft, webhooks, guarded, holds_upgrades, archive.is_some(), preferred_leaders);
            format!("{:?}{}", (&of_servers, own, rules), blocked_requests.join(","))
        } else if let Some(own) = edge(frontends) {
            let orders = Vec::from_iter(orders.iter().map(|it| (it.id, &it.address)));
            // `webhooks` is included because a front end refuses to add a webhook whose target is not allowed.
            let settings = (freshness, cache, cache_entries, image_origins, webhooks, orders, frontends.len() > 1);
            format!("{own} {settings:?}")
        } else {
            edge(orders).unwrap_or_else(|| format!("{:?}", (of_all, archive)))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_change_concerns_only_the_servers_that_read_it() {
        let text = Layout::text("4").unwrap().0 + "[tls]\n[roles]\n[archive]\nurl = 's3://a'\nunencrypted = true\n";
        let at =
            |text: &str, path: &str| Layout { file: Some(path.into()), ..Layout::parse(text, path.as_ref()).unwrap() };
        let before = at(&text, "/etc/catalog-store/layout.toml");
        let changed = |text: String| {
            let after = at(&text, "shop/layout.toml");
            let all = ["catalog-1", "order-1", "frontend-1", "archiver"].into_iter();
            Vec::from_iter(all.filter(|node| before.settings_of(node) != after.settings_of(node))).join(" ")
        };
        assert_eq!(changed(format!("# a comment\ncache = true\nretired = [9]\n{text}")), "");
        assert_eq!(changed(text.replace("50002", "50009")), "");
        assert_eq!(changed(format!("{text}[webhooks]\nallow = ['public']")), "catalog-1 frontend-1");
        assert_eq!(changed(text.replace("50003", "50009")), "frontend-1");
        assert_eq!(changed(text.replace("[[frontend]]", "[[frontend]]\ncertificate = 'a'\nkey = 'b'")), "frontend-1");
        assert_eq!(changed(format!("blocked_requests = ['0123456789abcdef']\n{text}")), "catalog-1");
        assert_eq!(changed(text.replace("s3://a", "s3://b")), "archiver");
        assert_eq!(changed(format!("deadline_ms = 9\n{text}")), "catalog-1 order-1 frontend-1");
    }
}
