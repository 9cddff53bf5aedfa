//! `cert show`: compares the certificate files on this machine with the certificates that running servers present.

use std::{collections::BTreeMap, fs, path::PathBuf};

use cluster_authority::{Authority, Exchange, tool_holders};
use cluster_layout::Layout;
use cluster_tls::{Certificate, CertificateKind, KeyFiles, Validity};
use serde_json::{Value, json};
use server_kit::{
    security::{inspect, report, transport},
    table::table,
};

use crate::{
    failure::Failure,
    output::{Output, note},
};

struct Row {
    holder: String,
    file: Option<Certificate>,
    /// A warning if the certificate file, or a certificate in its chain, has expired or expires soon.
    expiry: Option<String>,
    /// The certificate that the running server presents. `None` if no server was contacted for this holder.
    presented: Option<anyhow::Result<inspect::Presented>>,
}

pub(super) async fn show(out: &mut Output, layout: &Layout) -> Result<(), Failure> {
    let rows = rows(layout).await?;
    if out.is_json() {
        return out.json(&rows.iter().map(Row::document).collect::<Vec<_>>());
    }
    let cells: Vec<_> = rows.iter().map(Row::cells).collect();
    out.line(table(["HOLDER", "UNTIL", "AUTHORITY", "SHA-256", "THE SERVER PRESENTS", "IT TRUSTS"], &cells))?;
    let reports: Vec<_> = rows.iter().filter_map(|row| Some((&*row.holder, row.running()?.report.clone()))).collect();
    let of_servers = report::warnings(Some(layout), &reports).into_iter().map(|warning| warning.text);
    let of_files = rows.iter().filter(|row| row.running().is_none()).filter_map(|row| row.expiry.clone());
    of_servers.chain(of_files).try_for_each(|warning| out.line(warning))
}

async fn rows(layout: &Layout) -> Result<Vec<Row>, Failure> {
    let tls = layout
        .tls
        .as_ref()
        .ok_or_else(|| Failure::refused("the layout has no [tls]: see docs/operator/security.md to set it up"))?;
    let authority = Authority::open(layout).ok();
    if authority.as_ref().is_some_and(|authority| authority.exchange() != Exchange::Done) {
        note("the certificate authority is being replaced: run catalogctl cert new-authority to continue");
    }
    let hosts = authority.map(|authority| authority.hosts()).unwrap_or_default();
    let mut presented = BTreeMap::new();
    match transport::of_tool(layout) {
        Ok(transport) => presented.extend(inspect::presented(layout, &transport).await),
        Err(error) => note(format_args!("the running servers cannot be checked, so only files are shown: {error:#}")),
    }
    let files = layout.names().into_iter().chain(tool_holders(layout)).map(|holder| {
        let folder = hosts.iter().find(|host| host.holders.contains(&holder)).map_or(&tls.folder, |host| &host.folder);
        (KeyFiles::of(folder, &holder).chain, holder, CertificateKind::Cluster)
    });
    let public = layout.frontends.iter().filter_map(|node| {
        Some((node.certificate.clone()?, format!("{} for browsers", node.name), CertificateKind::Public))
    });
    let row = |(path, holder, kind): (PathBuf, String, CertificateKind)| {
        let chain = fs::read(path).ok().and_then(|pem| Certificate::all_from_pem(&pem).ok()).unwrap_or_default();
        let expiry = chain.first().and_then(|leaf| Validity::of(leaf, &chain).warning(kind, &holder));
        Row { file: chain.first().cloned(), expiry, presented: presented.remove(holder.as_str()), holder }
    };
    Ok(files.chain(public).map(row).collect())
}

impl Row {
    fn running(&self) -> Option<&inspect::Presented> {
        self.presented.as_ref()?.as_ref().ok()
    }

    fn trusts(&self) -> Option<&Vec<report::Trusted>> {
        Some(&self.running()?.report.authorities).filter(|all| !all.is_empty())
    }

    fn cells(&self) -> [String; 6] {
        let of_file = |cell: fn(&Certificate) -> String| self.file.as_ref().map_or("-".to_owned(), cell);
        let presented = match &self.presented {
            None => "-".to_owned(),
            Some(Ok(running)) if Some(&running.certificate) == self.file.as_ref() => "this one".to_owned(),
            Some(Ok(running)) => {
                format!("{:.16}, until {}", running.certificate.fingerprint, running.certificate.last_day())
            }
            Some(Err(error)) => format!("unknown: {error}"),
        };
        let fingerprint = of_file(|file| format!("{:.16}", file.fingerprint));
        [
            self.holder.clone(),
            of_file(Certificate::last_day),
            of_file(|file| file.issuer.clone()),
            fingerprint,
            presented,
            self.trusts().map_or("-".to_owned(), |all| all.iter().map(|one| &*one.name).collect::<Vec<_>>().join(", ")),
        ]
    }

    fn document(&self) -> Value {
        let fields = |one: &Certificate| json!({"names": one.names, "until": one.last_day(), "authority": one.issuer, "sha256": one.fingerprint});
        json!({
            "holder": self.holder,
            "file": self.file.as_ref().map(fields),
            "presented": self.running().map(|running| fields(&running.certificate)),
            "trusts": self.trusts(),
            "why": self.presented.as_ref().and_then(|presented| presented.as_ref().err()).map(ToString::to_string),
        })
    }
}
