//! Chooses the folders into which a restore moves the old data. `--put-back` needs the old store under the same folder
//! name on all machines, even if the restore was interrupted and repeated.

use super::fleet::Fleet;
use crate::{
    machine::aside::{self, Target},
    step::messages::Report,
};

pub(super) struct Aside {
    /// The name of the folder that holds the old store's data on every machine.
    pub shared: String,
    /// A new folder name, for data that an interrupted earlier run has already restored.
    new: String,
}

impl Aside {
    pub fn of(fleet: &Fleet) -> Self {
        Self::choose(&Vec::from_iter(fleet.members.iter().map(|member| &member.report)), aside::new_name())
    }

    fn choose(reports: &[&Report], new: String) -> Self {
        // Folder names contain a timestamp, so the greatest name is the newest.
        let newest = reports.iter().filter_map(|report| report.aside.unfinished.clone()).max();
        let is_split = |name: &String| reports.iter().any(|report| report.has_any_data && !report.aside.has(name));
        Self { shared: newest.filter(is_split).unwrap_or_else(|| new.clone()), new }
    }

    pub fn target(&self, report: &Report) -> Target {
        let folder = if report.aside.has(&self.shared) { &self.new } else { &self.shared };
        Target { folder: folder.clone(), shared: self.shared.clone() }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;

    /// Each run restores its own number, and is interrupted after zero to three machines.
    #[test]
    fn interrupted_restores_keep_the_old_store_under_one_name_and_overwrite_nothing() {
        for case in 0..4 * 4 * 4 {
            let mut reports = [(); 3].map(|()| Report { has_any_data: true, ..Report::default() });
            let (mut data, mut folders) = ([0; 3], [(); 3].map(|()| BTreeMap::new()));
            let mut whole = 0;
            for (run, reached) in (1..).zip([case % 4, case / 4 % 4, case / 16, 3]) {
                let aside = Aside::choose(&reports.each_ref(), format!("before.{run}"));
                for at in 0..reached {
                    let Target { folder, shared } = aside.target(&reports[at]);
                    assert_eq!(folders[at].insert(folder.clone(), data[at]), None, "case {case}");
                    reports[at].aside.names.push(folder);
                    (reports[at].aside.unfinished, data[at]) = (Some(shared), run);
                }
                if reached == 3 {
                    assert_eq!(folders.each_ref().map(|it| it[&aside.shared]), [whole; 3], "case {case}");
                    whole = run;
                }
            }
        }
    }
}
