//! Builds the options for an ssh connection that reuses no existing connection.
//!
//! ssh does not pass `-S none` on to its connection to a jump host, and the jump host may be the machine whose firewall
//! is being tested. So each jump is written as an explicit `ProxyCommand`.

use std::process::{Command, Stdio};

use plain_text::shell_word;

/// The maximum number of jump hosts to follow. It stops the recursion if jump hosts refer to each other.
const MAX_JUMPS: usize = 6;

pub(super) fn options(host: &str) -> Vec<String> {
    unshared("ssh", &format!("-- {}", shell_word(host)), MAX_JUMPS)
}

/// The ssh options that disable connection sharing for a host and its jump hosts. `target` has the arguments that
/// select the host, as shell text. `ssh` is the program that is asked for the host's settings.
fn unshared(ssh: &str, target: &str, jumps_left: usize) -> Vec<String> {
    let settings = Settings::of(ssh, target);
    let proxy = match settings.get("proxyjump") {
        Some(jumps) if jumps_left > 0 => Some(jump_command(ssh, jumps, &settings, jumps_left - 1)),
        _ => settings.get("proxycommand").and_then(|command| {
            let (program, rest) = command.trim_start_matches("exec ").split_once(' ')?;
            (program.rsplit('/').next() == Some("ssh")).then(|| format!("{program} -S none {rest}"))
        }),
    };
    let proxy = proxy.map(|command| format!("-oProxyCommand={command}"));
    ["-S", "none"].map(str::to_owned).into_iter().chain(proxy).collect()
}

/// The `ProxyCommand` that takes the place of `ProxyJump jumps` for the host with these `settings`.
///
/// The words of `jumps` stay unquoted, because ssh itself lets the shell expand them, as in `ProxyJump $USER@gate`.
fn jump_command(ssh: &str, jumps: &str, settings: &Settings, jumps_left: usize) -> String {
    let (earlier, last) = jumps.rsplit_once(',').unwrap_or(("", jumps));
    let hop = settings.expand(&hop_arguments(last));
    let target = if earlier.is_empty() { hop.clone() } else { format!("-J {} {hop}", settings.expand(earlier)) };
    let options = Vec::from_iter(unshared(ssh, &target, jumps_left).iter().map(|option| shell_word(option)));
    // Escape `%`, so that the tokens of a nested `ProxyCommand` are expanded by the nested ssh.
    let arguments = format!("{} {hop}", options.join(" ")).replace('%', "%%");
    format!("ssh -o ConnectTimeout=10 -W '[%h]:%p' {arguments}")
}

/// The ssh arguments for `[user@]host[:port]`, which is how `ssh -G` prints the last jump, even one written as a URI.
/// They are not an `ssh://` URI, because ssh accepts neither an IPv6 address nor every alias in a URI.
fn hop_arguments(hop: &str) -> String {
    let (user, address) = hop.rsplit_once('@').unwrap_or(("", hop));
    let (host, port) = address.rsplit_once(':').filter(|_| !address.ends_with(']')).unwrap_or((address, ""));
    let host = host.trim_start_matches('[').trim_end_matches(']');
    let given = [("-l", user), ("-p", port), ("--", host)].into_iter().filter(|(_, value)| !value.is_empty());
    Vec::from_iter(given.map(|(option, value)| format!("{option} {value}"))).join(" ")
}

/// The output of `ssh -G` for one host.
struct Settings(String);

impl Settings {
    fn of(ssh: &str, target: &str) -> Self {
        // Ignore errors: if `ssh -G` fails, the connection fails too and reports the reason.
        let output = Command::new("sh").args(["-c", &format!("exec {ssh} -G {target}")]).stdin(Stdio::null()).output();
        Self(output.map(|output| String::from_utf8_lossy(&output.stdout).into_owned()).unwrap_or_default())
    }

    fn get(&self, name: &str) -> Option<&str> {
        self.0.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(' '))
    }

    /// Expands the `%` tokens of `ProxyJump`, which `ssh -G` prints as they are. In every jump, they refer to this
    /// host.
    fn expand(&self, text: &str) -> String {
        // Older releases of OpenSSH do not print `host`.
        let alias = self.get("host").or(self.get("hostname"));
        let tokens = [
            ("%h", self.get("hostname")),
            ("%k", self.get("hostkeyalias").or(alias)),
            ("%n", alias),
            ("%p", self.get("port")),
            ("%r", self.get("user")),
        ];
        let expand = |part: &str| {
            tokens.iter().fold(part.to_owned(), |part, (token, value)| part.replace(token, value.unwrap_or_default()))
        };
        Vec::from_iter(text.split("%%").map(expand)).join("%")
    }
}

#[cfg(test)]
mod tests;
