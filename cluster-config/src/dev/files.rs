//! The layout and the tokens of a dev store.

use std::{
    fs,
    path::{Path, PathBuf},
};

use anyhow::{Context, ensure};
use cluster_config::launch::free_addresses;
use cluster_layout::{Layout, layout::edit};
use installer::init::{EMPTY_FILE, HEADER};
use serde_json::json;
use server_kit::{security::token_file, server::dev_store::LAYOUT_FILE};

use super::{Options, listen::Listen};

#[derive(Debug)]
pub struct Files {
    pub folder: PathBuf,
    pub layout_path: PathBuf,
    pub layout: Layout,
    /// The name and secret of each token, in the order of the `--token` options.
    pub tokens: Vec<(String, String)>,
}

impl Files {
    pub fn write(folder: &Path, options: &Options) -> anyhow::Result<Self> {
        let folder = std::path::absolute(folder)?;
        let items = match &options.items {
            Some(file) => {
                ensure!(file.is_file(), "{}: there is no such file; correct --items", file.display());
                std::path::absolute(file)?
            }
            None => {
                fs::write(folder.join(EMPTY_FILE), HEADER)?;
                EMPTY_FILE.into()
            }
        };
        let text = edit::with_items(&layout_text(&folder, options)?, &items)?;
        let layout_path = folder.join(LAYOUT_FILE);
        // Layout errors start with the file's name. The user wrote no file, so blame the options instead.
        let layout = Layout::parse(&text, "a wrong option".as_ref())?;
        fs::write(&layout_path, text).with_context(|| format!("cannot write {}", layout_path.display()))?;
        let mut tokens: Vec<(String, String)> = Vec::new();
        for (name, rights) in &options.tokens {
            ensure!(
                tokens.iter().all(|(known, _)| known != name),
                "--token names {name} twice: join its rights with commas"
            );
            tokens.push((name.clone(), token_file::add(&folder.join("tokens.toml"), name, rights, None, None)?));
        }
        Ok(Self { folder, layout_path, layout, tokens })
    }
}

/// Generates the dev store's layout. Values are formatted as JSON, which for strings and lists of strings is valid
/// TOML.
fn layout_text(folder: &Path, options: &Options) -> anyhow::Result<String> {
    let addresses = free_addresses(4)?;
    let [client, peer, order, frontend] = &addresses[..] else { unreachable!("four were asked for") };
    // Use a unique cluster name. Servers refuse peers of another cluster, so a leftover server cannot reach a new store
    // on the same port.
    let cluster = folder.file_name().unwrap_or_default().to_string_lossy().to_lowercase();
    let mut lines = vec![format!("cluster = {}", json!(cluster)), "threads = 1".to_owned()];
    lines.push(format!("insecure = {}", options.listen.is_some_and(Listen::is_beyond_loopback)));
    lines.push(format!("allowed_origins = {}", json!(options.origins)));
    lines.extend(options.currency.iter().map(|code| format!("currency = {}", json!(code))));
    lines.push(format!("[[catalog]]\nid = 1\nclient = \"{client}\"\npeer = \"{peer}\""));
    lines.push(format!("[[order]]\nid = 1\naddress = \"{order}\""));
    let frontend = options.listen.map_or_else(|| frontend.clone(), |listen| listen.reached_at().to_string());
    lines.push(format!("[[frontend]]\nid = 1\naddress = \"{frontend}\""));
    lines.extend(options.listen.map(|Listen(at)| format!("listen = \"{at}\"")));
    lines.push(format!("[webhooks]\nallow = {}", json!(options.webhook_receivers)));
    if !options.tokens.is_empty() {
        lines.push("[roles]\ntokens = \"tokens.toml\"".to_owned());
    }
    Ok(lines.join("\n") + "\n")
}
