//! A Compose project with its own name and with images of the programs under test.

use std::{
    path::{Path, PathBuf},
    process::Command,
    sync::atomic::{AtomicU32, Ordering},
    time::Instant,
};

use cluster_config::containers::{Compose, free_address, unavailable};
use tests::{TIMEOUT, TestCluster, cluster, try_eventually};
use tokio::sync::OnceCell;

use tests::lab::Guard;

/// Removes the containers, networks and volumes of the project `$1`.
const REMOVE: &str = r#"of="label=com.docker.compose.project=$1"
docker ps -aq -f "$of" | xargs -r docker rm -f
docker network ls -q -f "$of" | xargs -r docker network rm
docker volume ls -q -f "$of" | xargs -r docker volume rm"#;
/// Removes the images with the tag `$1` once no container uses them. Another guard may be removing containers.
const REMOVE_IMAGES: &str = r#"for try in $(seq 30); do
    left=$(docker image ls -q -f "reference=catalog-store/*:$1" | sort -u)
    [ -n "$left" ] || break
    docker image ls --format '{{.Repository}}:{{.Tag}}' -f "reference=catalog-store/*:$1" | xargs -r flock "$2" docker rmi || sleep 1
done"#;
/// The images with one server each.
const SERVERS: [&str; 3] = ["catalog-raft", "order", "frontend"];
/// Greatest size of such an image in bytes.
const MAX_IMAGE: u64 = 100_000_000;
/// Log lines per server that a failed test prints.
const LOG_LINES: usize = 20;

/// The images of this run. The guard removes them when this program ends.
static IMAGES: OnceCell<(String, Guard)> = OnceCell::const_new();

/// A project. Dropping it removes everything.
#[derive(Debug)]
pub struct Project {
    pub compose: Compose,
    name: String,
    _guard: Guard,
}

impl Project {
    /// A project without running containers. `None`, with a message, if this machine cannot run containers.
    pub async fn new(name: &str) -> Option<Self> {
        Self::of_file(name, &repository().join("compose.yaml")).await
    }

    /// The same for a changed copy of `compose.yaml`.
    pub async fn of_file(name: &str, file: &Path) -> Option<Self> {
        if let Some(why) = unavailable() {
            tests::skip(why);
            return None;
        }
        static NEXT: AtomicU32 = AtomicU32::new(0);
        let (tag, _) = IMAGES.get_or_init(async || build_images(&SERVERS)).await;
        let project = format!("cs{}-{}", std::process::id(), NEXT.fetch_add(1, Ordering::Relaxed));
        let guard = Guard::new(REMOVE, &[&project]);
        let compose = Compose::new(file, &project, tag, &free_address().expect("a port"));
        Some(Self { compose, name: name.to_owned(), _guard: guard })
    }

    /// The servers at their current addresses.
    pub async fn seen(&self) -> TestCluster {
        let layout = self.compose.layout().and_then(|layout| self.compose.reachable_layout(layout));
        TestCluster::elsewhere(&self.name, layout.expect("the engine tells")).await
    }

    /// Starts all containers, and waits until all servers serve and a majority agrees on a leader.
    pub async fn up(&self) -> TestCluster {
        let began = Instant::now();
        self.compose.up(&[]).unwrap_or_else(|error| panic!("{error:#}"));
        let cluster = self.seen().await;
        self.ready(&cluster, &cluster.cluster.nodes()).await;
        cluster.leader().await;
        cluster.say(&format!("the containers serve after {:.1} s", began.elapsed().as_secs_f64()));
        cluster
    }

    /// Waits until each of `nodes` is ready.
    pub async fn ready(&self, cluster: &TestCluster, nodes: &[String]) {
        for node in nodes {
            let serves = try_eventually(&format!("{node} serves"), TIMEOUT, || cluster.ready(node)).await;
            serves.unwrap_or_else(|error| panic!("{error}"));
        }
    }
}

impl Drop for Project {
    fn drop(&mut self) {
        if !std::thread::panicking() {
            return;
        }
        for node in self.compose.layout().into_iter().flat_map(|layout| layout.names()) {
            let log = self.compose.log_end(&node, LOG_LINES).unwrap_or_else(|error| format!("{error:#}"));
            println!("--- [{}] the end of {node}'s log ---\n{log}", self.name);
        }
    }
}

/// The repository in which the tests were built.
pub fn repository() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).parent().expect("tests/ lies in the repository").to_owned()
}

/// Builds images as `make images` does, with the programs under test. Returns their tag.
pub fn build_images(images: &[&str]) -> (String, Guard) {
    let began = Instant::now();
    let tag = format!("test-{}-{}", std::process::id(), images[0]);
    // Tests share cached layers, so none may remove its images while another builds.
    let script = repository().join(".ci/build/images");
    let lock = script.to_str().expect("a UTF-8 path");
    let guard = Guard::new(REMOVE_IMAGES, &[&tag, lock]);
    let programs = cluster::binaries().expect("built programs");
    let output = Command::new("flock").args([lock, lock, &tag]).arg(programs).args(images).output();
    let output = output.expect("a script of the repository");
    let said = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
    assert!(output.status.success(), "the images cannot be built: {said}");
    println!("{said}built in {:.1} s", began.elapsed().as_secs_f64());
    for image in images.iter().filter(|image| SERVERS.contains(image)) {
        let image = format!("catalog-store/{image}:{tag}");
        let told = Command::new("docker").args(["image", "inspect", "--format", "{{.Size}}", &image]).output();
        let size = String::from_utf8_lossy(&told.expect("docker runs").stdout).trim().parse::<u64>().expect("a size");
        assert!(size < MAX_IMAGE, "{image} has {size} bytes");
    }
    (tag, guard)
}
