//! A server's memory: configures the allocator to return freed memory, and warns before the cgroup's limit is reached.
//! At that limit the kernel kills the process, and the server can log nothing.

use std::{
    fs,
    path::{Path, PathBuf},
    thread,
    time::Duration,
};

/// The options for jemalloc, the servers' allocator. Without a background thread, jemalloc returns freed memory only
/// while the program keeps allocating, so an idle server would keep a third more than it needs. The thread caches are
/// large enough for the buffers of a batch of requests, and are trimmed less than once per batch.
#[allow(unsafe_code, reason = "jemalloc declares this symbol as a weak `const char *`, and reads a C string from it")]
#[unsafe(export_name = "malloc_conf")]
#[used]
static ALLOCATOR_OPTIONS: &u8 = &b"background_thread:true,max_background_threads:1,dirty_decay_ms:1000,\
    tcache_nslots_small_min:64,tcache_gc_incr_bytes:524288\0"[0];

/// The percentage of the memory limit at which a warning is logged. It repeats only after use falls below `CLEAR_AT`.
pub(crate) const WARN_AT: u64 = 80;
const CLEAR_AT: u64 = 70;
/// The interval between memory checks. Without a limit, `CHECK_UNLIMITED` applies, because a limit may be set later.
const CHECK: Duration = Duration::from_millis(250);
const CHECK_UNLIMITED: Duration = Duration::from_secs(10);
/// cgroup v1 reports "no memory limit" as a number of at least this size.
const UNLIMITED: u64 = 1 << 62;

/// The bytes that this process's cgroup can still use before it reaches its memory limit. `None` without a limit.
pub fn headroom() -> Option<u64> {
    Usage::now().map(|usage| usage.limit.saturating_sub(usage.used))
}

/// The memory use and memory limit of a cgroup, in bytes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Usage {
    /// The bytes in use, excluding the page cache, which the kernel can reclaim.
    pub used: u64,
    pub limit: u64,
}

impl Usage {
    /// The usage of whichever cgroup around this process is closest to its memory limit. `None` if none has a limit.
    pub fn now() -> Option<Self> {
        Self::read(&fs::read_to_string("/proc/self/cgroup").ok()?, Path::new("/sys/fs/cgroup"))
    }

    fn read(memberships: &str, root: &Path) -> Option<Self> {
        let of_line = |line: &str| {
            let (controllers, path) = line.split_once(':')?.1.split_once(':')?;
            let (root, limit, counted): (PathBuf, _, _) = match controllers {
                "" => (root.to_owned(), "memory.max", ["anon", "shmem"]),
                "memory" => (root.join("memory"), "memory.limit_in_bytes", ["total_rss", "total_shmem"]),
                _ => return None,
            };
            // Try each ancestor of the cgroup's path: a container may have only its own cgroup mounted, as the root.
            let folders = Path::new(path.trim_start_matches('/')).ancestors().map(|above| root.join(above));
            folders.filter_map(|folder| Self::of_folder(&folder, limit, counted)).max_by_key(|usage| usage.percent())
        };
        memberships.lines().find_map(of_line)
    }

    fn of_folder(folder: &Path, limit: &str, counted: [&str; 2]) -> Option<Self> {
        let limit = fs::read_to_string(folder.join(limit)).ok()?.trim().parse().ok();
        let limit = limit.filter(|limit| (1..UNLIMITED).contains(limit))?;
        let stat = fs::read_to_string(folder.join("memory.stat")).ok()?;
        let figures = stat.lines().filter_map(|line| line.split_once(' ')).filter(|(name, _)| counted.contains(name));
        Some(Self { used: figures.filter_map(|(_, bytes)| bytes.parse::<u64>().ok()).sum(), limit })
    }

    fn percent(self) -> u64 {
        self.used.saturating_mul(100) / self.limit
    }
}

/// Starts a thread that logs a warning whenever memory use comes close to the cgroup's limit.
pub(crate) fn watch_limit() {
    if let Err(error) = thread::Builder::new().name("memory".to_owned()).spawn(keep_checking) {
        tracing::warn!("cannot start the thread that warns of low memory: {error}; check the limit on threads");
    }
}

fn keep_checking() {
    let mut is_logged = false;
    loop {
        let usage = Usage::now();
        let percent = usage.map_or(0, Usage::percent);
        if percent >= WARN_AT
            && !is_logged
            && let Some(Usage { used, limit }) = usage
        {
            let [used, limit] = [used, limit].map(|bytes| bytes >> 20);
            tracing::warn!(
                "{used} MiB of memory are in use, {percent} % of the limit of {limit} MiB at which this server is killed: raise the limit"
            );
        }
        is_logged = percent >= if is_logged { CLEAR_AT } else { WARN_AT };
        thread::sleep(if usage.is_some() { CHECK } else { CHECK_UNLIMITED });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn usage(memberships: &str, files: &[(&str, &str)]) -> Option<(u64, u64)> {
        let root = tempfile::tempdir().unwrap();
        for (path, text) in files {
            let path = root.path().join(path);
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(path, text).unwrap();
        }
        Usage::read(memberships, root.path()).map(|usage| (usage.used, usage.limit))
    }

    #[test]
    fn the_tightest_limit_counts_without_the_page_cache() {
        let files = [
            ("shop/replica/memory.max", "1000\n"),
            ("shop/replica/memory.stat", "anon 100\nfile 800\nshmem 5\nanon_thp 50\n"),
            ("shop/memory.max", "2000\n"),
            ("shop/memory.stat", "anon 1700\n"),
        ];
        assert_eq!(usage("0::/shop/replica\n", &files[..2]), Some((105, 1000)));
        assert_eq!(usage("0::/shop/replica\n", &files), Some((1700, 2000)));
        assert_eq!(usage("0::/\n", &[("memory.max", "max\n"), ("memory.stat", "anon 1\n")]), None);
    }

    #[test]
    fn a_container_with_version_1_finds_its_limit_at_the_root() {
        let (memberships, stat) =
            ("5:cpu:/\n4:memory:/docker/abc\n0::/\n", ("memory/memory.stat", "rss 1\ntotal_rss 70\n"));
        assert_eq!(usage(memberships, &[("memory/memory.limit_in_bytes", "96\n"), stat]), Some((70, 96)));
        assert_eq!(usage(memberships, &[("memory/memory.limit_in_bytes", "9223372036854771712\n"), stat]), None);
    }
}
