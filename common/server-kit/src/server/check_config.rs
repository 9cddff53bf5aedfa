//! `--check-config`: loads everything that a server loads at startup, so that an operator does not stop a running
//! server only to find that it cannot restart.

use std::time::SystemTime;

use anyhow::Context;
use cluster_layout::Layout;

use crate::{
    output::note,
    say,
    security::{token_file, transport},
};

/// Checks the addresses, certificates and tokens of `node`, whose layout has been loaded. Writes no file and binds no
/// port.
pub fn check_config(layout: &Layout, node: &str) -> anyhow::Result<()> {
    super::log::log_filter()?;
    layout.check_exposure()?;
    let mut checked = vec!["layout"];
    if let Some(configs) = transport::of(layout, node)?.credentials().map(|credentials| credentials.configs()) {
        // Fail on an invalid certificate for browsers: the running server may still hold a valid one, and a restart
        // would lose it.
        if let Some(public) = configs.public_validity {
            public.check(SystemTime::now()).context("get a valid certificate for browsers from its issuer")?;
        }
        configs.validities().iter().filter_map(|(kind, validity)| validity.warning(*kind, node)).for_each(note);
        checked.push("certificates");
    }
    if let Some(roles) = &layout.roles {
        if token_file::read(&roles.tokens)?.is_empty() {
            note(format_args!("{} is missing or has no tokens: {node} will accept none", roles.tokens.display()));
        }
        checked.push("tokens");
    }
    say!("the configuration of {node} is valid: {}", checked.join(", "));
    Ok(())
}
