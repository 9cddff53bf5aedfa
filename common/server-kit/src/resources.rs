//! Notices what a server is running out of: in the server by trying to open a file and to start a thread, and in tools
//! from the server's metrics.

use std::{fs::File, thread, time::Duration};

use catalog_net::shortage::{self, Resource};

use crate::memory;

/// Tools warn below this many free inodes, as the alert `CatalogInodesLow` does.
const FEW_INODES: f64 = 4_096.0;
/// The interval between checks. It is well below [`shortage::LASTS`], so that failed checks form one series.
const CHECK: Duration = Duration::from_millis(700);

/// Starts the thread that checks the resources.
pub(crate) fn watch() {
    if thread::Builder::new().name("resources".to_owned()).spawn(keep_checking).is_err() {
        Resource::Threads.note_failure();
    }
}

/// The resources that this process cannot get right now. Ephemeral ports are not tried, because their number depends on
/// the destination.
pub(crate) fn lacking() -> impl Iterator<Item = Resource> {
    let lacks_files = File::open("/").is_err_and(|error| shortage::is_out_of_files(&error));
    let lacks_threads = thread::Builder::new().spawn(|| ()).map(thread::JoinHandle::join).is_err();
    [lacks_files.then_some(Resource::Files), lacks_threads.then_some(Resource::Threads)].into_iter().flatten()
}

fn keep_checking() {
    let mut before = Resource::ALL.map(Resource::is_exhausted);
    loop {
        thread::sleep(CHECK);
        lacking().for_each(Resource::note_failure);
        let now = Resource::ALL.map(Resource::is_exhausted);
        for resource in Resource::ALL.into_iter().filter(|it| before[*it as usize] && !now[*it as usize]) {
            tracing::info!("this server is no longer short of {}", resource.label());
        }
        before = now;
    }
}

/// What a server has run out of, or soon will. `samples` returns the labels and values of one of the server's metrics,
/// by the metric's name without its first word.
pub(crate) fn warnings<'a>(samples: impl Fn(&'static str) -> Vec<(&'a str, f64)>) -> Vec<String> {
    let value = |name| samples(name).first().map(|(_, value)| *value);
    let mut warnings = Vec::new();
    // A replica reports its shortages as symptoms, which tools print already.
    if samples("symptom_info").is_empty() {
        let is_exhausted =
            |it: &Resource| samples("exhausted").iter().any(|(of, is)| of.contains(it.label()) && *is > 0.0);
        warnings
            .extend(Resource::ALL.into_iter().filter(is_exhausted).map(|resource| format!("the server {resource}")));
    }
    let memory = value("memory_used_bytes").zip(value("memory_limit_bytes"));
    if memory.is_some_and(|(used, limit)| used * 100.0 >= limit * memory::WARN_AT as f64) {
        warnings.push(format!("over {} % of the memory limit is in use: raise the limit", memory::WARN_AT));
    }
    if value("disk_free_inodes").is_some_and(|inodes| inodes < FEW_INODES) {
        warnings.push(format!("the disk has fewer than {FEW_INODES} free inodes: delete files on it, see df -i"));
    }
    warnings
}

#[cfg(test)]
mod tests {
    use crate::security::report::Report;

    #[test]
    fn a_server_near_its_memory_limit_is_named_and_one_without_a_limit_is_not() {
        let warnings = |used, limit| {
            Report::parse(&format!("process_memory_used_bytes {used}\nprocess_memory_limit_bytes {limit}")).shortages
        };
        assert_eq!(warnings(80, "100.0"), ["over 80 % of the memory limit is in use: raise the limit"]);
        assert!(warnings(79, "100.0").is_empty() && warnings(80, "+Inf").is_empty());
    }
}
