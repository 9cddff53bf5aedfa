//! A MinIO server on loopback, with credentials of its own.

use std::{
    fs,
    path::PathBuf,
    process::{Child, Command, Stdio},
    time::Duration,
};

use local_cluster::launch::{Process, free_addresses};
use rustix::process::Signal;
use rusty_s3::{Bucket, Credentials, S3Action, UrlStyle};
use tests::{Options, TestCluster, archive::TestArchive, cluster::START_TIMEOUT, try_eventually};

const KEY: &str = "test-archiver";
const BUCKET: &str = "shop-backups";

/// A running server. Dropping it kills the process.
pub struct Minio(Child);

/// The program, from the path or from where `.ci/setup/tests` puts it.
fn program() -> Option<PathBuf> {
    let cache =
        std::env::var_os("XDG_CACHE_HOME").map(PathBuf::from).or_else(|| Some(std::env::home_dir()?.join(".cache")));
    let path = std::env::var_os("PATH").unwrap_or_default();
    let folders =
        cache.map(|cache| cache.join("catalog-store/minio/bin")).into_iter().chain(std::env::split_paths(&path));
    let found = folders.map(|folder| folder.join("minio")).find(|program| program.is_file());
    if found.is_none() {
        tests::skip("MinIO is not installed: install micromamba, and run .ci/setup/tests");
    }
    found
}

/// Starts a cluster, a server, and an archiver that writes to it, and waits for the first base. `None` without MinIO.
pub async fn start(name: &str, options: Options) -> Option<(Minio, TestArchive, TestCluster)> {
    let (program, mut archive) = (program()?, TestArchive::new());
    archive.url = format!("s3://{BUCKET}/eu/book shop+1");
    let cluster = TestCluster::start(name, archive.add_to(options)).await;
    let (address, secret) = (free_addresses(1).unwrap().remove(0), uuid::Uuid::new_v4().to_string());
    let log = fs::File::create(cluster.data("minio.log")).unwrap();
    let server = Command::new(program)
        .args(["server", "--quiet", "--address", &address, "bucket"])
        .current_dir(&cluster.cluster.run_dir)
        .env_clear()
        .env("HOME", &cluster.cluster.run_dir)
        .env("PATH", "/usr/bin:/bin")
        .envs([
            ("MINIO_ROOT_USER", KEY),
            ("MINIO_ROOT_PASSWORD", &secret),
            ("MINIO_UPDATE", "off"),
            ("MINIO_BROWSER", "off"),
        ])
        .stdin(Stdio::null())
        .stdout(log.try_clone().unwrap())
        .stderr(log)
        .spawn();
    let minio = Minio(server.expect("MinIO starts"));
    guard(&cluster, "minio", minio.0.id());
    let endpoint = format!("http://{address}");
    let bucket = Bucket::new(endpoint.parse().unwrap(), UrlStyle::Path, BUCKET, "us-east-1").unwrap();
    let (http, credentials) =
        (reqwest::Client::builder().no_proxy().tls_certs_only([]).build().unwrap(), Credentials::new(KEY, &secret));
    let created = try_eventually("MinIO has the bucket", START_TIMEOUT, || async {
        let url = bucket.create_bucket(&credentials).sign(Duration::from_secs(600));
        http.put(url).body("").send().await?.error_for_status()
    });
    created.await.unwrap();
    // Each variable that could come from the user's environment is set.
    archive.environment = vec![
        ("AWS_ENDPOINT_URL_S3", endpoint),
        ("AWS_ACCESS_KEY_ID", KEY.to_owned()),
        ("AWS_SECRET_ACCESS_KEY", secret),
        ("AWS_SESSION_TOKEN", String::new()),
        ("AWS_REGION", "us-east-1".to_owned()),
        ("NO_PROXY", "127.0.0.1".to_owned()),
    ];
    archive.start(&cluster).unwrap();
    cluster.wait_archived().await.unwrap();
    Some((minio, archive, cluster))
}

/// Has the cluster's guard end a process if the test program is killed.
pub fn guard(cluster: &TestCluster, name: &str, pid: u32) {
    fs::write(cluster.data(&format!("{name}.pid")), format!("{}\n", Process::of(pid).expect("a process"))).unwrap();
}

impl Minio {
    pub fn signal(&self, signal: Signal) {
        Process::of(self.0.id()).expect("it runs").signal(signal).unwrap();
    }
}

impl Drop for Minio {
    fn drop(&mut self) {
        let _ = self.0.kill().and_then(|()| self.0.wait());
    }
}
