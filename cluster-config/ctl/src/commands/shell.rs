//! `completions` and `man`, generated from the definition of the command line.

use std::{io, path::Path};

use clap::Command;
use clap_complete::Shell;
use clap_mangen::{
    Man,
    roff::{Roff, roman},
};

use crate::{
    cli::Cli,
    failure::{Failure, STATUSES},
    output::Output,
};

const NAME: &str = "catalogctl";
/// The roff definition of the apostrophe, which clap_mangen puts at the start of every section that it renders.
const PREAMBLE: &str = ".ie \\n(.g .ds Aq \\(aq\n.el .ds Aq '\n";

pub fn completions(mut out: Output, shell: Shell) -> Result<(), Failure> {
    let mut text = Vec::new();
    clap_complete::generate(shell, &mut Cli::with_help(), NAME, &mut text);
    out.bytes(&text)?;
    out.flush()
}

pub fn manual(mut out: Output, command: Option<&str>, folder: Option<&Path>) -> Result<(), Failure> {
    let pages = pages();
    if let Some(folder) = folder {
        let written = std::fs::create_dir_all(folder).and_then(|()| {
            pages.iter().try_for_each(|(name, text)| std::fs::write(folder.join(format!("{name}.1")), text))
        });
        return written.map_err(|error| {
            Failure::refused(format_args!("{} cannot be written: {error}; name another folder", folder.display()))
        });
    }
    let wanted = command.map_or(NAME.to_owned(), |command| format!("{NAME}-{command}"));
    let Some((_, text)) = pages.iter().find(|(name, _)| *name == wanted) else {
        let known: Vec<&str> = pages.iter().filter_map(|(name, _)| name.strip_prefix("catalogctl-")).collect();
        return Err(Failure::usage(format_args!("{wanted} is not a command; the commands are {}", known.join(", "))));
    };
    out.bytes(text)?;
    out.flush()
}

/// Returns the name and the roff text of every manual page.
fn pages() -> Vec<(String, Vec<u8>)> {
    // Drop the long closing text: it lists the exit statuses, which get their own section in the manual page.
    let mut whole = Cli::with_help().after_long_help(None::<&str>);
    whole.build();
    let parts = whole.get_subcommands().filter(|part| part.get_name() != "help").map(|part| {
        let name = format!("{NAME}-{}", part.get_name());
        // `man` finds a page by its name with a hyphen, but the command is typed with a space.
        let typed = format!("{NAME} {}", part.get_name());
        let part = part.clone().display_name(name.clone()).bin_name(typed);
        (name, page(part).expect("writing to memory cannot fail"))
    });
    let parts: Vec<_> = parts.collect();
    [(NAME.to_owned(), page(whole).expect("writing to memory cannot fail"))].into_iter().chain(parts).collect()
}

fn page(command: Command) -> io::Result<Vec<u8>> {
    let has_parts = command.has_subcommands();
    let has_more = command.get_after_help().is_some();
    let man = Man::new(command);
    let mut text = Vec::new();
    man.render_title(&mut text)?;
    man.render_name_section(&mut text)?;
    man.render_synopsis_section(&mut text)?;
    man.render_description_section(&mut text)?;
    man.render_options_section(&mut text)?;
    if has_parts {
        man.render_subcommands_section(&mut text)?;
    }
    if has_more {
        man.render_extra_section(&mut text)?;
    }
    let mut more = Roff::new();
    more.control("SH", ["EXIT STATUS"]);
    for (status, meaning) in STATUSES {
        more.control("TP", []);
        more.text([roman(status.to_string())]);
        more.text([roman(meaning)]);
    }
    more.control("SH", ["ENVIRONMENT"]);
    for (name, meaning) in [
        ("CATALOG_STORE_ADDRESS", "Front ends, as for --address. Used if neither --config nor --address is given."),
        (
            "CATALOG_STORE_CONFIG",
            "A layout, as for --config. Used if nothing else names the cluster. Servers read it too.",
        ),
    ] {
        more.control("TP", []);
        more.text([roman(name)]);
        more.text([roman(meaning)]);
    }
    text.extend(more.to_roff().bytes());
    // Each rendered section starts with `PREAMBLE`. Remove all copies but the first.
    let text = String::from_utf8(text).map_err(io::Error::other)?;
    let (first, rest) = text.split_at(PREAMBLE.len());
    Ok([first, &rest.replace(PREAMBLE, "")].concat().into_bytes())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_command_line_is_consistent() {
        Cli::with_help().debug_assert();
    }

    #[test]
    fn every_command_has_a_page_with_the_exit_statuses() {
        let pages = pages();
        let names: Vec<&str> = pages.iter().map(|(name, _)| name.as_str()).collect();
        let mut expected = vec!["catalogctl".to_owned()];
        expected.extend(Cli::with_help().get_subcommands().map(|part| format!("catalogctl-{}", part.get_name())));
        assert_eq!(names, expected);
        for (name, text) in &pages {
            let text = String::from_utf8_lossy(text);
            assert!(text.starts_with(PREAMBLE) && text.matches(PREAMBLE).count() == 1, "{name}\n{text}");
            for (status, meaning) in STATUSES {
                assert!(
                    text.contains(&format!("\n{status}\n{}", meaning.replace('-', "\\-"))),
                    "{name}: {status}\n{text}"
                );
            }
        }
        let whole = String::from_utf8_lossy(&pages[0].1);
        for name in &names[1..] {
            assert!(whole.contains(&name.replace('-', "\\-")), "{name} is not named in\n{whole}");
        }
    }
}
