//! Explains why ssh or sudo did not run a command. Both report the cause only as text, so their messages are matched
//! against known phrases. An unknown message is quoted without advice.

use std::fmt;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Cause {
    ChangedHostKey,
    UnknownHostKey,
    Login,
    Name,
    Refused,
    NoResponse,
    SudoTerminal,
    SudoRights,
}

/// Phrases in the messages of ssh and sudo, with the cause that each indicates. The first match wins.
const SIGNS: [(&str, Cause); 17] = [
    ("HOST IDENTIFICATION HAS CHANGED", Cause::ChangedHostKey),
    ("Host key verification failed", Cause::UnknownHostKey),
    ("Permission denied (", Cause::Login),
    ("Too many authentication failures", Cause::Login),
    ("Could not resolve hostname", Cause::Name),
    ("Connection refused", Cause::Refused),
    ("timed out", Cause::NoResponse),
    ("No route to host", Cause::NoResponse),
    ("Host is down", Cause::NoResponse),
    (LOST, Cause::NoResponse),
    ("must have a tty", Cause::SudoTerminal),
    ("password is required", Cause::SudoRights),
    ("authentication is required", Cause::SudoRights),
    ("not in the sudoers", Cause::SudoRights),
    ("not allowed to", Cause::SudoRights),
    ("may not run sudo", Cause::SudoRights),
    ("sudo: not found", Cause::SudoRights),
];
/// The message to use when ssh fails without printing anything.
const LOST: &str = "the connection was lost, or the command was killed";

/// A failure of ssh or sudo. The machine sent no response, so it is unknown whether the request was carried out.
#[derive(Debug)]
pub struct Failure {
    pub said: String,
    cause: Option<Cause>,
}

impl Failure {
    pub(super) fn new(said: &str) -> Self {
        let said = if said.trim().is_empty() { LOST } else { said.trim() };
        let cause = SIGNS.iter().find(|(sign, _)| said.contains(sign)).map(|(_, cause)| *cause);
        Self { said: said.trim_end_matches('.').replace('\r', ""), cause }
    }

    pub(super) fn is_of_sudo(&self) -> bool {
        matches!(self.cause, Some(Cause::SudoTerminal | Cause::SudoRights))
    }

    pub fn machine_may_be_down(&self) -> bool {
        matches!(self.cause, Some(Cause::Name | Cause::Refused | Cause::NoResponse))
    }
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let advice = match self.cause {
            Some(Cause::ChangedHostKey) => {
                ". Its host key has changed. Only if you have reinstalled the machine, remove the old key with ssh-keygen -R"
            }
            Some(Cause::UnknownHostKey) => {
                ". Its host key is not known: check its fingerprint, and add it to known_hosts"
            }
            Some(Cause::Login) => ". The login was refused: check User and IdentityFile in ~/.ssh/config",
            Some(Cause::Name) => ". Check the name in the layout and in ~/.ssh/config",
            Some(Cause::Refused) => ". Check that sshd listens there. Under a rate limit such as ufw's, wait 30 s",
            Some(Cause::SudoTerminal) => {
                ". sudo has the option requiretty: add `Defaults:USER !requiretty` with visudo"
            }
            Some(Cause::SudoRights) => ". Its user must be root, or able to run sudo without a password",
            Some(Cause::NoResponse) | None => "",
        };
        write!(f, "{}{}{advice}", if self.is_of_sudo() { "" } else { "ssh has failed: " }, self.said)
    }
}

impl std::error::Error for Failure {}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn advice_follows_what_ssh_has_said() {
        for (said, end, may_be_down) in [
            ("No ED25519 host key is known for a.\r\nHost key verification failed.\r\n", "known_hosts", false),
            (
                "@ WARNING: REMOTE HOST IDENTIFICATION HAS CHANGED! @\nHost key verification failed.",
                "ssh-keygen -R",
                false,
            ),
            ("bob@a: Permission denied (publickey).", "IdentityFile in ~/.ssh/config", false),
            ("sudo: sorry, you must have a tty to run sudo", "visudo", false),
            ("sudo: a password is required", "without a password", false),
            ("config: terminating, 1 bad configuration options", "options", false),
            ("ssh: connect to host a port 22: Connection timed out", "timed out", true),
        ] {
            let failure = Failure::new(said);
            assert!(failure.to_string().ends_with(end), "{failure}");
            assert_eq!(failure.machine_may_be_down(), may_be_down, "{failure}");
        }
        assert!(!Failure::new("sudo: unable to resolve host a: Name or service not known").is_of_sudo());
    }
}
