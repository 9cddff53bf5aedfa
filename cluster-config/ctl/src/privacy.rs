//! Keeps a file private when the shell has redirected customers' data or a secret into it.

use std::{
    fs::{File, Permissions},
    io,
    os::{fd::AsFd, unix::fs::PermissionsExt},
};

use crate::{cli::Command, output::warn};

/// Makes standard output private before `command` prints, if that is a new file and would get such data. A file with
/// content, such as a shared log, keeps its mode.
pub fn protect_output(command: &Command) {
    use Command::{Buy, Channel, Hold, Holds, Journal, Orders, Token, Webhook};
    if matches!(command, Buy(_) | Channel(_) | Hold(_) | Holds(_) | Journal(_) | Orders(_) | Token(_) | Webhook { .. })
        && let Ok(file) = io::stdout().as_fd().try_clone_to_owned().map(File::from)
        && file.metadata().is_ok_and(|data| data.len() == 0)
    {
        protect(&file);
    }
}

/// Leaves access to `file` only to its owner. A pipe or a device is left as it is.
pub fn protect(file: &File) {
    let is_shared = file.metadata().is_ok_and(|data| data.is_file() && data.permissions().mode() & 0o077 != 0);
    if is_shared && let Err(error) = file.set_permissions(Permissions::from_mode(0o600)) {
        warn(format_args!("other users may be able to read the output file ({error}): ask its owner to run chmod 600"));
    }
}
