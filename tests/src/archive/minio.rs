//! A MinIO server on loopback, with a versioned bucket, and credentials and a certificate authority of its own.

use std::{
    fs,
    path::{Path, PathBuf},
    process::{Child, Command, Stdio},
    time::Duration,
};

use anyhow::{Context, ensure};
use cluster_config::launch::{Process, free_addresses};
use rand::{
    SeedableRng,
    distr::{Alphanumeric, SampleString},
    rngs::StdRng,
};
use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, DnType, IsCa, KeyPair};
use reqwest::{Certificate, Client, Url};
use rustix::process::Signal;
use rusty_s3::{Bucket, Credentials, S3Action, UrlStyle, actions::ListObjectsV2};
use serde_json::{Map, json};

use super::{TestArchive, guard};
use crate::{TestCluster, cluster::START_TIMEOUT, shop::Shop, try_eventually};

const KEY: &str = "test-archiver";
const BUCKET: &str = "shop-backups";
pub const PREFIX: &str = "eu/book shop+1";
/// It turns versioning on too.
const ALLOW_LOCKS: &str = "x-amz-bucket-object-lock-enabled";
const VALID: Duration = Duration::from_secs(600);

/// A running server. Dropping it kills the process.
#[derive(Debug)]
pub struct Minio {
    process: Child,
    http: Client,
    bucket: Bucket,
    credentials: Credentials,
}

/// The program, from the path or from where `.ci/setup/tests` puts it.
fn program() -> Option<PathBuf> {
    let cache =
        std::env::var_os("XDG_CACHE_HOME").map(PathBuf::from).or_else(|| Some(std::env::home_dir()?.join(".cache")));
    let path = std::env::var_os("PATH").unwrap_or_default();
    let folders =
        cache.map(|cache| cache.join("catalog-store/minio/bin")).into_iter().chain(std::env::split_paths(&path));
    let found = folders.map(|folder| folder.join("minio")).find(|program| program.is_file());
    if found.is_none() {
        crate::skip("MinIO is not installed: install micromamba, and run .ci/setup/tests");
    }
    found
}

/// An encrypted archive in a bucket that [`Minio::start`] will serve. `None` without MinIO.
pub fn archive() -> Option<TestArchive> {
    program().map(|_| TestArchive { url: format!("s3://{BUCKET}/{PREFIX}"), ..TestArchive::new() })
}

/// Adds 14 MB of text that hardly compresses, so that a base needs more than one part.
pub async fn fill_two_parts(cluster: &TestCluster, seed: u64) -> anyhow::Result<()> {
    let mut random = StdRng::seed_from_u64(seed);
    for batch in 0..18 {
        let item = |n| {
            let attributes = Map::from_iter(
                (0..8).map(|at| (format!("a{at}"), Alphanumeric.sample_string(&mut random, 490).into())),
            );
            json!({"sku": format!("S-{batch}-{n}"), "title": "Noise", "topic": "noise", "cost": 1, "quantity": 1, "attributes": attributes})
        };
        let items = Vec::from_iter((0..200).map(item));
        let answer = Shop::new(cluster).post("/v1/items:batch", json!({"items": items})).await;
        ensure!(answer.status < 300, "{answer:?}");
    }
    Ok(())
}

/// Writes the server's key and certificate to `folder`, and returns the certificate of their authority.
fn certify(folder: &Path) -> anyhow::Result<String> {
    let mut authority = CertificateParams::default();
    authority.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    authority.distinguished_name.push(DnType::CommonName, "a private authority");
    let (authority, key) = (CertifiedIssuer::self_signed(authority, KeyPair::generate()?)?, KeyPair::generate()?);
    let certificate = CertificateParams::new(["127.0.0.1".to_owned()])?.signed_by(&key, &authority)?;
    fs::create_dir_all(folder)?;
    fs::write(folder.join("private.key"), key.serialize_pem())?;
    fs::write(folder.join("public.crt"), certificate.pem())?;
    Ok(authority.pem())
}

impl Minio {
    /// Starts it in the cluster's folder, and tells `archive` how to reach it.
    pub async fn start(cluster: &TestCluster, archive: &mut TestArchive) -> anyhow::Result<Self> {
        let (address, secret) = (free_addresses(1)?.remove(0), uuid::Uuid::new_v4().to_string());
        let (authority, bundle) = (certify(&cluster.data("minio-tls"))?, cluster.data("minio-authority.pem"));
        fs::write(&bundle, &authority)?;
        let (endpoint, log) = (format!("https://{address}"), fs::File::create(cluster.data("minio.log"))?);
        let http =
            Client::builder().no_proxy().tls_certs_only([Certificate::from_pem(authority.as_bytes())?]).build()?;
        let bucket = Bucket::new(endpoint.parse()?, UrlStyle::Path, BUCKET, "us-east-1")?;
        let process = Command::new(program().context("MinIO is not installed")?)
            .args(["server", "--quiet", "--certs-dir", "minio-tls", "--address", &address, "bucket"])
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
            .stdout(log.try_clone()?)
            .stderr(log)
            .spawn()?;
        let minio = Self { process, http, bucket, credentials: Credentials::new(KEY, &secret) };
        guard(cluster, "minio", minio.process.id())?;
        try_eventually("MinIO has the bucket", START_TIMEOUT, || async {
            let mut action = minio.bucket.create_bucket(&minio.credentials);
            action.headers_mut().insert(ALLOW_LOCKS, "true");
            minio.http.put(action.sign(VALID)).header(ALLOW_LOCKS, "true").body("").send().await?.error_for_status()
        })
        .await?;
        // Each variable that could come from the user's environment is set.
        archive.environment = vec![
            ("AWS_ENDPOINT_URL_S3", endpoint),
            ("AWS_ACCESS_KEY_ID", KEY.to_owned()),
            ("AWS_SECRET_ACCESS_KEY", secret),
            ("AWS_SESSION_TOKEN", String::new()),
            ("AWS_REGION", "us-east-1".to_owned()),
            ("AWS_CA_BUNDLE", std::path::absolute(bundle)?.display().to_string()),
            ("NO_PROXY", "127.0.0.1".to_owned()),
        ];
        Ok(minio)
    }

    /// Locks each new version for a day.
    pub async fn retain_versions(&self) -> anyhow::Result<()> {
        let rule = "<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled><Rule><DefaultRetention>\
            <Mode>COMPLIANCE</Mode><Days>1</Days></DefaultRetention></Rule></ObjectLockConfiguration>";
        let mut action = self.bucket.create_bucket(&self.credentials);
        action.query_mut().insert("object-lock", "");
        self.http.put(action.sign(VALID)).body(rule).send().await?.error_for_status()?;
        Ok(())
    }

    /// A client that trusts it, and the bucket's URL.
    pub(super) fn connection(&self) -> (Client, Url) {
        (self.http.clone(), self.bucket.base_url().clone())
    }

    pub fn signal(&self, signal: Signal) -> anyhow::Result<()> {
        Process::of(self.process.id()).context("MinIO has ended")?.signal(signal)?;
        Ok(())
    }

    /// The keys of the archive's first thousand objects, with their ETags.
    pub async fn list(&self) -> anyhow::Result<Vec<(String, String)>> {
        let url = self.bucket.list_objects_v2(Some(&self.credentials)).sign(VALID);
        let page = ListObjectsV2::parse_response(&self.http.get(url).send().await?.error_for_status()?.text().await?)?;
        let objects = page.contents.into_iter();
        Ok(objects.map(|it| (it.key[PREFIX.len() + 1..].to_owned(), it.etag.unwrap_or_default())).collect())
    }

    pub async fn get(&self, key: &str) -> anyhow::Result<Vec<u8>> {
        let url = self.bucket.get_object(Some(&self.credentials), &format!("{PREFIX}/{key}")).sign(VALID);
        Ok(self.http.get(url).send().await?.error_for_status()?.bytes().await?.into())
    }

    /// Replaces an object, or deletes it.
    pub async fn set(&self, key: &str, content: Option<Vec<u8>>) -> anyhow::Result<()> {
        let (path, credentials) = (format!("{PREFIX}/{key}"), Some(&self.credentials));
        let request = match content {
            Some(bytes) => {
                let request = self.http.put(self.bucket.put_object(credentials, &path).sign(VALID));
                request.header("content-length", bytes.len()).body(bytes)
            }
            None => self.http.delete(self.bucket.delete_object(credentials, &path).sign(VALID)),
        };
        request.send().await?.error_for_status()?;
        Ok(())
    }
}

impl Drop for Minio {
    fn drop(&mut self) {
        let _ = self.process.kill().and_then(|()| self.process.wait());
    }
}
