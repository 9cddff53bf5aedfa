//! `add --host`: adds the servers of new machines to a layout file. It does not connect to the store.

use std::path::Path;

use anyhow::{Context, ensure};
use cluster_layout::{
    Layout,
    layout::{edit, is_loopback},
};
use installer::bundle;
use plain_text::shell_word;
use server_kit::say;

pub fn add(selector: &str, hosts: &[String]) -> anyhow::Result<()> {
    let mut layout = Layout::load(selector)?;
    let path = Path::new(selector);
    ensure!(layout.file.as_deref() == Some(path), "name the layout's file: -c shop/layout.toml");
    ensure!(
        !path.with_file_name(bundle::INSTALLED_BUNDLE).exists(),
        "this machine's layout comes from a bundle: run this in the operator's folder"
    );
    let mut text = Layout::text(selector)?.0;
    let model = bundle::host_of(&layout, &layout.catalogs[0].name).to_owned();
    ensure!(
        !hosts.iter().chain([&model]).any(|host| is_loopback(host)),
        "other machines cannot reach a loopback address. If the store has one, move it: make a backup, run cluster-config init \
         with the machines' addresses, and restore it there"
    );
    for host in hosts {
        if !bundle::hosts(&layout).contains(host) {
            text = edit::add_host(&text, &layout, &model, host)?;
            layout = Layout { file: layout.file, ..Layout::parse(&text, path)? };
        }
        say!("{host} has {}", bundle::nodes_on(&layout, host).join(", "));
    }
    edit::save(path, &text).with_context(|| format!("cannot write {selector}"))?;
    let count = layout.catalogs.len();
    if count % 2 == 0 {
        say!("{count} replicas survive no more failures than {}: add one more machine", count - 1);
    }
    let command = format!("cluster-config -c {}", shell_word(selector));
    if bundle::refresh(&layout)?.is_some() {
        say!("open the firewalls for the new addresses, and run {command} apply");
        say!(
            "without ssh, install each new machine's bundle while {command} add waits for it, and then the other machines' bundles"
        );
    } else {
        say!(
            "copy the layout to all machines, start the new servers, and run {command} add once for each. Then restart the front ends"
        );
    }
    Ok(())
}
