//! Formats a program's `--help`: commands grouped by task, global options under their own heading, and examples.
//!
//! One table of examples defines both the groups and each command's examples, so every listed command has an example.

use std::fmt::Write;

use clap::{Command, Parser};

const GLOBAL_OPTIONS: &str = "Global options";

/// An example for `--help`: the arguments as typed in a shell, starting with the subcommand, and a description.
pub type Example = (&'static str, &'static str);

/// A group of related commands in `--help`. The commands are listed in the order of their first examples.
#[derive(Debug, Clone, Copy)]
pub struct Group {
    pub title: &'static str,
    pub examples: &'static [Example],
}

impl Group {
    fn commands(&self) -> Vec<&'static str> {
        let mut names = Vec::from_iter(self.examples.iter().filter_map(|(line, _)| line.split(' ').next()));
        names.dedup();
        names
    }
}

/// Returns `program` with its help arranged by `groups`. Argument parsing is unchanged.
pub fn grouped(program: Command, groups: &[Group]) -> Command {
    let name = program.get_name().to_owned();
    let template = template(&program, groups);
    program
        .help_template(template)
        .mut_args(|option| if option.is_global_set() { option.help_heading(GLOBAL_OPTIONS) } else { option })
        .mut_subcommands(|command| with_examples(command, &name, &[], groups))
}

/// Builds the help template. clap has only one heading for all commands, so the grouped list is written into the
/// template.
fn template(program: &Command, groups: &[Group]) -> String {
    let heading = program.get_styles().get_header();
    let literal = program.get_styles().get_literal();
    let width = visible(program).map(|command| command.get_name().len()).max().unwrap_or_default();
    let mut text = "{about-with-newline}\n{usage-heading} {usage}\n".to_owned();
    for group in groups {
        let _ = writeln!(text, "\n{heading}{}:{heading:#}", group.title);
        for command in group.commands().into_iter().filter_map(|name| program.find_subcommand(name)) {
            let name = command.get_name();
            let about = command.get_about().cloned().unwrap_or_default();
            let aliases = String::from_iter(command.get_visible_aliases().map(|alias| format!(" [alias: {alias}]")));
            let _ = writeln!(text, "  {literal}{name:width$}{literal:#}  {about}{aliases}");
        }
    }
    let name = program.get_name();
    let _ =
        writeln!(text, "\nFor a command's options and examples, run {name} COMMAND --help, or {name} help COMMAND.");
    text + &format!("\n{heading}{GLOBAL_OPTIONS}:{heading:#}\n{{options}}{{after-help}}")
}

/// Adds examples to the help of `command`, including those of its subcommands, before any existing `after_help` text.
fn with_examples(command: Command, program: &str, parents: &[&str], groups: &[Group]) -> Command {
    let name = command.get_name().to_owned();
    let heading = *command.get_styles().get_header();
    let path = [parents, &[name.as_str()]].concat();
    let examples = examples_of(&path, groups).map(|(line, purpose)| format!("  # {purpose}\n  {program} {line}"));
    let examples = Vec::from_iter(examples).join("\n\n");
    if examples.is_empty() {
        return command;
    }
    let closing = command.get_after_help().map(|text| format!("\n\n{text}")).unwrap_or_default();
    command
        .after_help(format!("{heading}Examples:{heading:#}\n{examples}{closing}"))
        .mut_subcommands(|part| with_examples(part, program, &path, groups))
}

fn examples_of(path: &[&str], groups: &[Group]) -> impl Iterator<Item = Example> {
    let all = groups.iter().flat_map(|group| group.examples).copied();
    all.filter(move |(line, _)| line.split(' ').take(path.len()).eq(path.iter().copied()))
}

fn visible(command: &Command) -> impl Iterator<Item = &Command> {
    command.get_subcommands().filter(|part| !part.is_hide_set())
}

/// Parses every example with the program's parser and returns the results. For use in tests.
///
/// # Errors
/// If a visible command is not listed exactly once, a command or subcommand has no example, or an example does not
/// parse.
pub fn check<T: Parser>(groups: &[Group]) -> Result<Vec<T>, String> {
    let program = T::command();
    let listed = Vec::from_iter(groups.iter().flat_map(Group::commands));
    if let Some(name) = listed.iter().find(|name| visible(&program).all(|command| command.get_name() != **name)) {
        return Err(format!("an example begins with {name}, which is not the name of a visible command"));
    }
    for command in visible(&program) {
        check_examples(command, &[], groups)?;
        if listed.iter().filter(|name| **name == command.get_name()).count() > 1 {
            return Err(format!("{} is listed twice: keep its examples together, in one group", command.get_name()));
        }
    }
    let parse = |(line, _): Example| {
        T::try_parse_from(words(&format!("{} {line}", program.get_name()))).map_err(|error| format!("{line}: {error}"))
    };
    examples_of(&[], groups).map(parse).collect()
}

fn check_examples(command: &Command, parents: &[&str], groups: &[Group]) -> Result<(), String> {
    let path = [parents, &[command.get_name()]].concat();
    if examples_of(&path, groups).next().is_none() {
        return Err(format!("{} has no example: add one to a group", path.join(" ")));
    }
    visible(command).try_for_each(|part| check_examples(part, &path, groups))
}

/// Splits an example into arguments as a shell would. Supports only single quotes, and stops at a pipe or redirection.
fn words(line: &str) -> Vec<String> {
    let mut words = vec![String::new()];
    let mut is_quoted = false;
    let end = [" | ", " > ", " < "].into_iter().filter_map(|operator| line.find(operator)).min();
    for letter in line[..end.unwrap_or(line.len())].chars() {
        match letter {
            '\'' => is_quoted = !is_quoted,
            ' ' if !is_quoted => words.push(String::new()),
            _ => words.last_mut().expect("there is a first word").push(letter),
        }
    }
    words
}
