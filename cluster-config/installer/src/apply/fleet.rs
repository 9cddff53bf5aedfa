//! The machines in the operator's layout, each with its bundle and the report from its check.

use std::{
    io::{self, Read},
    path::{Path, PathBuf},
};

use anyhow::Context;
use cluster_authority::Authority;
use cluster_layout::{CatalogNode, Layout};
use serde::de::DeserializeOwned;
use server_kit::say;

use crate::{
    bundle::{self, Bundle},
    machine::package::Package,
    ssh,
    step::messages::{Report, Request, Step},
};

pub(super) struct Member {
    pub bundle: Bundle,
    pub package: Option<Package>,
    /// The layout's replica on this machine, if any.
    pub replica: Option<CatalogNode>,
    pub report: Report,
}

impl Member {
    pub fn host(&self) -> &str {
        &self.bundle.host
    }

    pub fn ask<T: DeserializeOwned>(&self, step: Step, rest: impl Read + Send) -> anyhow::Result<T> {
        let request = Request::Step { bundle: self.bundle.clone(), package: self.package, step };
        ssh::ask(self.host(), &request, rest).with_context(|| self.host().to_owned())
    }

    pub fn run(&self, step: Step) -> anyhow::Result<()> {
        self.ask(step, io::empty())
    }
}

pub(super) struct Fleet {
    pub layout: Layout,
    /// The folder of the bundles.
    pub bundles: PathBuf,
    /// The machines that returned a report, in the layout's order.
    pub members: Vec<Member>,
    /// The machines that could not be checked, each with its error.
    pub failed: Vec<(String, anyhow::Error)>,
}

impl Fleet {
    /// Writes the bundles, and runs the step `check` on every machine except those in `without`. `uploaded` lists the
    /// machines that already have the package, and is updated.
    pub fn survey(
        layout: &Path,
        without: &[String],
        package: Option<(Package, &Path)>,
        uploaded: &mut Vec<String>,
        check: impl Fn() -> Step,
    ) -> anyhow::Result<Self> {
        let layout = Layout::load(&layout.to_string_lossy())?;
        let bundles = bundle::write_all(&layout, &Authority::open(&layout)?)?;
        let mut members = Vec::new();
        let mut failed = Vec::new();
        for host in bundle::hosts(&layout).into_iter().filter(|host| !without.contains(host)) {
            let upload = if uploaded.contains(&host) { None } else { package };
            say!("{} {host}", if upload.is_some() { "uploading the package, and checking" } else { "checking" });
            let mut member = Member {
                bundle: Bundle::read(&bundles.join(bundle::file_name(&host)))?,
                package: package.map(|(kind, _)| kind),
                replica: layout.catalogs.iter().find(|node| bundle::host_of(&layout, &node.name) == host).cloned(),
                report: Report::default(),
            };
            let sent = upload.map_or(Ok(()), |(kind, file)| ssh::upload(&host, kind, file).context(host.clone()));
            match sent.and_then(|()| member.ask(check(), io::empty())) {
                Ok(report) => {
                    member.report = report;
                    members.push(member);
                    uploaded.push(host);
                }
                Err(error) => failed.push((host, error)),
            }
        }
        Ok(Self { layout, bundles, members, failed })
    }

    /// Whether any machine reports a ready replica, which means that the store is serving.
    pub fn has_quorum(&self) -> bool {
        self.members.iter().any(|member| member.report.is_ready)
    }

    /// The ids of the Raft group's voters, as reported by the leader or else by another running replica.
    pub fn voters(&self) -> &[u64] {
        let reports = self.members.iter().map(|member| &member.report);
        let best = reports.max_by_key(|it| (it.is_leader, it.is_ready, it.voters.iter().max().copied()));
        best.map_or(&[], |it| &it.voters)
    }

    /// Runs a step on each machine in turn, and stops at the first error.
    pub fn run_on_all(&self, step: impl Fn() -> Step) -> anyhow::Result<()> {
        self.members.iter().try_for_each(|member| member.run(step()))
    }

    pub fn has_data(&self) -> bool {
        self.members.iter().any(|member| member.report.has_any_data)
    }

    /// The host and bundle path of each machine that is no longer in the layout.
    pub fn former(&self) -> Vec<(String, PathBuf)> {
        let hosts = bundle::hosts(&self.layout);
        let files = self.bundles.read_dir().into_iter().flatten().flatten();
        let files = files.map(|file| file.path()).filter(|path| path.extension().is_some_and(|it| it == "bundle"));
        let all = files.filter_map(|path| Some((Bundle::read(&path).ok()?.host, path)));
        all.filter(|(host, _)| !hosts.contains(host)).collect()
    }
}
