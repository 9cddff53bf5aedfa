//! Builds the options for an ssh connection that reuses no existing connection.
//!
//! ssh does not pass `-S none` on to its connection to a jump host, and the jump host may be the machine whose firewall
//! is being tested. So each jump is written as an explicit `ProxyCommand`.

use std::process::{Command, Stdio};

use server_kit::text::shell_word;

/// The maximum number of jump hosts to follow. It stops the recursion if jump hosts refer to each other.
const MAX_JUMPS: usize = 6;

pub(super) fn options(host: &str) -> Vec<String> {
    let configuration = |arguments: &[String]| {
        // Ignore errors: if `ssh -G` fails, the connection fails too and reports the reason.
        let output = Command::new("ssh").arg("-G").args(arguments).stdin(Stdio::null()).output();
        output.map(|output| String::from_utf8_lossy(&output.stdout).into_owned()).unwrap_or_default()
    };
    unshared(&["--".to_owned(), host.to_owned()], MAX_JUMPS, &configuration)
}

/// The ssh options that disable connection sharing for `target` and its jump hosts. `configuration` returns the output
/// of `ssh -G` for the given arguments.
fn unshared(target: &[String], jumps_left: usize, configuration: &dyn Fn(&[String]) -> String) -> Vec<String> {
    let settings = configuration(target);
    let setting = |name| settings.lines().find_map(|line| line.strip_prefix(name));
    let proxy = match setting("proxyjump ") {
        Some(jumps) if jumps_left > 0 => Some(jump_command(jumps, jumps_left - 1, configuration)),
        _ => setting("proxycommand ").and_then(|command| {
            let (program, rest) = command.trim_start_matches("exec ").split_once(' ')?;
            (program.rsplit('/').next() == Some("ssh")).then(|| format!("{program} -S none {rest}"))
        }),
    };
    let proxy = proxy.map(|command| format!("-oProxyCommand={command}"));
    ["-S", "none"].map(str::to_owned).into_iter().chain(proxy).collect()
}

fn jump_command(jumps: &str, jumps_left: usize, configuration: &dyn Fn(&[String]) -> String) -> String {
    let (earlier, last) = jumps.rsplit_once(',').unwrap_or(("", jumps));
    let (user, address) = last.rsplit_once('@').unwrap_or(("", last));
    let mut hop = Vec::from_iter((!user.is_empty()).then(|| format!("-l{user}")));
    hop.push(format!("ssh://{address}"));
    let target = Vec::from_iter((!earlier.is_empty()).then(|| format!("-J{earlier}")).into_iter().chain(hop.clone()));
    // Escape `%`, so that the placeholders of a nested `ProxyCommand` are expanded by the nested ssh.
    let options = unshared(&target, jumps_left, configuration).into_iter().map(|option| option.replace('%', "%%"));
    let words = Vec::from_iter(options.chain(hop).map(|word| shell_word(&word)));
    format!("ssh -o ConnectTimeout=10 -W '[%h]:%p' {}", words.join(" "))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_jump_uses_an_open_connection() {
        let configuration = |arguments: &[String]| {
            let setting = match arguments.join(" ").as_str() {
                "far" => "proxyjump outer,ada@[10.0.0.1]:2222",
                "-Jouter -lada ssh://[10.0.0.1]:2222" => "proxyjump outer",
                "old" => "proxycommand /usr/bin/ssh -W %h:%p outer",
                "other" => "proxycommand nc %h %p",
                _ => "",
            };
            format!("port 22\n{setting}\n")
        };
        let options = |host: &str| unshared(&[host.to_owned()], MAX_JUMPS, &configuration).join(" ");
        assert_eq!(options("other"), "-S none");
        assert_eq!(options("old"), "-S none -oProxyCommand=/usr/bin/ssh -S none -W %h:%p outer");
        let far = options("far");
        assert_eq!(far.matches("-S none").count(), 3, "{far}");
        assert!(far.contains("[%%h]:%%p") && far.ends_with("ssh://outer' -lada 'ssh://[10.0.0.1]:2222'"), "{far}");
    }
}
