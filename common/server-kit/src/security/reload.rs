//! Reloads a server's certificates, tokens and retired replica ids independently of each other, and records failures.

use std::{
    sync::{
        Weak,
        atomic::{AtomicBool, AtomicU64, Ordering::Relaxed},
    },
    thread,
    time::{Duration, Instant},
};

use cluster_tls::day;

use super::{RELOAD_EVERY, Security, audit::Line, tokens::Tokens};
use crate::metrics::Exposition;

/// How often the log warns of a certificate's expiry.
const WARN_EVERY: Duration = Duration::from_secs(86_400);

/// A function that reloads one file. It returns a description of the change, or `None` if nothing changed.
type Reload = fn(&Security) -> anyhow::Result<Option<String>>;

/// The files that are reloaded: each file's label in the metrics, and its reload function.
const FILES: [(&str, Reload); 4] = [
    ("certificate", certificate),
    ("public-certificate", public_certificate),
    ("tokens", |security| security.tokens.as_ref().map_or(Ok(None), Tokens::reload)),
    ("layout", |security| security.retired.reload()),
];

/// The failed reloads of each file.
#[derive(Debug, Default)]
pub(super) struct Reloads([Failures; FILES.len()]);

#[derive(Debug, Default)]
struct Failures {
    is_failing: AtomicBool,
    count: AtomicU64,
}

impl Reloads {
    pub fn write(&self, server: &str, page: &mut Exposition<'_>) {
        let files = || FILES.iter().map(|(file, _)| *file).zip(&self.0);
        let failing = files().map(|(file, failures)| (file, failures.is_failing.load(Relaxed).into()));
        let help = "1 while a file cannot be used, and its earlier contents stay in use.";
        page.gauges(&format!("{server}_reload_failing"), help, "file", failing);
        let counts = files().map(|(file, failures)| (file, failures.count.load(Relaxed)));
        page.counters(&format!("{server}_reload_failures_total"), "Faults found in reloaded files.", "file", counts);
    }
}

/// Reloads the server's certificates, tokens and retired ids periodically, until `security` is dropped.
pub(super) fn keep_current(security: &Weak<Security>, node: &str) {
    let mut next_warnings = [Instant::now(); 2];
    // For each file: the last reload error, and how many times in a row that error occurred.
    let mut errors = FILES.map(|_| (String::new(), 0_u64));
    while let Some(security) = security.upgrade() {
        for (((file, reload), failures), (last, times)) in FILES.iter().zip(&security.reloads.0).zip(&mut errors) {
            let reloaded = reload(&security);
            let error = reloaded.as_ref().err().map(|error| format!("{error:#}")).unwrap_or_default();
            *times = if error == *last { *times + 1 } else { 1 };
            *last = error;
            match reloaded {
                Ok(news) => {
                    if failures.is_failing.swap(false, Relaxed) {
                        tracing::info!("the {file} file can be used again");
                    }
                    if let Some(what) = news {
                        tracing::info!("{what}");
                        security.audit.act(Line { who: "files".into(), what, ..Line::default() });
                    }
                }
                // Report an error only on its second occurrence, because the first may come from a half-copied file.
                Err(_) if *times == 2 => {
                    failures.count.fetch_add(1, Relaxed);
                    failures.is_failing.store(true, Relaxed);
                    tracing::warn!("{last}. What was read before stays in use");
                }
                Err(_) => {}
            }
        }
        for ((kind, validity), next) in security.validities().into_iter().zip(&mut next_warnings) {
            if Instant::now() >= *next
                && let Some(warning) = validity.warning(kind, node)
            {
                tracing::warn!("{warning}");
                *next = Instant::now() + WARN_EVERY;
            }
        }
        thread::sleep(RELOAD_EVERY);
    }
}

fn certificate(security: &Security) -> anyhow::Result<Option<String>> {
    let Some(credentials) = security.transport.credentials() else { return Ok(None) };
    Ok(credentials.reload()?.then(|| {
        let configs = credentials.configs();
        let until = day(configs.validity.ends);
        format!("reloaded certificates: {:.16} of {}, until {until}", configs.own.fingerprint, configs.own.issuer)
    }))
}

fn public_certificate(security: &Security) -> anyhow::Result<Option<String>> {
    let Some(credentials) = security.transport.credentials() else { return Ok(None) };
    let new = if credentials.reload_public()? { credentials.configs().public_validity } else { None };
    Ok(new.map(|new| format!("reloaded the certificate for browsers: until {}", day(new.ends))))
}
