//! Generates a command-line option for each text field and yes/no field in `ITEM_FIELDS`.

use catalog_model::v2::ProfilePatch;
use clap::{Arg, ArgMatches, Args, Command, FromArgMatches, ValueEnum, value_parser};
use item_files::{Access, ITEM_FIELDS, ItemField};

use super::values::identifier_or_empty;

/// The changes to an item's text and yes/no fields, parsed from options such as `--sku` and `--on-sale`.
#[derive(Debug)]
pub(super) struct FieldOptions(pub ProfilePatch);

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum YesNo {
    #[value(alias = "true")]
    Yes,
    #[value(alias = "false")]
    No,
}

fn option(field: &ItemField) -> Arg {
    // clap needs `'static` option names, so the string is leaked.
    let option = Arg::new(field.name).long(&*field.name.replace('_', "-").leak());
    match field.access {
        Access::Text { .. } => option
            .help(format!("{}. Pass '' to clear", field.help))
            .value_name("TEXT")
            .value_parser(identifier_or_empty),
        Access::Switch { .. } => {
            option.help(field.help).value_name(&*field.name.to_uppercase().leak()).value_parser(value_parser!(YesNo))
        }
    }
}

/// Returns the names of the options that conflict with `--parts`, because a kit's parts determine those fields.
pub(super) fn following_parts() -> Vec<&'static str> {
    ITEM_FIELDS.iter().filter(|field| field.follows_parts).map(|field| field.name).collect()
}

impl Args for FieldOptions {
    fn augment_args(command: Command) -> Command {
        command.args(ITEM_FIELDS.iter().map(option))
    }

    fn augment_args_for_update(command: Command) -> Command {
        Self::augment_args(command)
    }
}

impl FromArgMatches for FieldOptions {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Self, clap::Error> {
        let mut options = Self(ProfilePatch::default());
        options.update_from_arg_matches(matches).map(|()| options)
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        for field in ITEM_FIELDS {
            match field.access {
                Access::Text { set, .. } => {
                    if let Some(text) = matches.get_one::<String>(field.name) {
                        set(&mut self.0, (!text.is_empty()).then(|| text.as_str().into()));
                    }
                }
                Access::Switch { set, .. } => {
                    if let Some(answer) = matches.get_one::<YesNo>(field.name) {
                        set(&mut self.0, *answer == YesNo::Yes);
                    }
                }
            }
        }
        Ok(())
    }
}
