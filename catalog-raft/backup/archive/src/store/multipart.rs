//! Uploads an object to a bucket in parts.
//!
//! Joining the parts can take minutes. Amazon's S3 sends the status 200 at once, then white space to keep the
//! connection alive, and then the result or an error. If that response is lost, the server may keep working, and a
//! retry may get `NoSuchUpload`, as it would after an abort. Only checking whether the object exists distinguishes
//! success from an abort.

#[cfg(test)]
mod tests;

use std::time::Duration;

use anyhow::{Context, ensure};
use bytes::Bytes;
use reqwest::header;
use rusty_s3::{S3Action, actions::CreateMultipartUpload};
use tokio::time::{Instant, sleep};

use super::{
    response::{self, Failure},
    s3::{S3, VALID},
};
use crate::checksum::{Checksum, Hasher};

/// The timeout for completing a multipart upload, while the server keeps its response alive.
const COMPLETION_TIMEOUT: Duration = Duration::from_secs(60 * 60);
/// How long the completion of a multipart upload may take while the server sends nothing. The limit applies before the
/// response begins, and again after a response was lost.
const SILENT_TIMEOUT: Duration = Duration::from_secs(5 * 60);
/// The pause before the completion request is retried after a lost response.
const RETRY_PAUSE: Duration = Duration::from_secs(5);

#[derive(Debug)]
pub(super) struct Multipart<'a> {
    s3: &'a S3,
    key: String,
    /// The object's full key in the bucket, including the archive's prefix.
    path: String,
    id: String,
    etags: Vec<String>,
}

impl<'a> Multipart<'a> {
    pub async fn begin(s3: &'a S3, key: &str) -> anyhow::Result<Self> {
        let path = s3.path(key);
        let response = s3.document("InitiateMultipartUploadResult", |credentials| {
            let url = s3.bucket.create_multipart_upload(Some(credentials), &path).sign(VALID);
            s3.http.post(url).header(header::CONTENT_LENGTH, 0)
        });
        let id = CreateMultipartUpload::parse_response(&response.await?)?.upload_id().to_owned();
        Ok(Self { s3, key: key.to_owned(), path, id, etags: Vec::new() })
    }

    pub async fn write(&mut self, part: Bytes) -> anyhow::Result<()> {
        let s3 = self.s3;
        let number = u16::try_from(self.etags.len() + 1)?;
        let md5 = Checksum::of(&part).header();
        let response = s3.send(part.len(), |credentials| {
            s3.put(s3.bucket.upload_part(Some(credentials), &self.path, number, &self.id), &md5, &part)
        });
        let no_etag = "the bucket returned no ETag for an uploaded part: check AWS_ENDPOINT_URL";
        self.etags.push(response.await?.headers().get(header::ETAG).context(no_etag)?.to_str()?.to_owned());
        Ok(())
    }

    pub async fn finish(self, checksum: Checksum) -> anyhow::Result<()> {
        let completed = self.complete(checksum).await;
        if completed.is_err() {
            self.abort().await;
        }
        completed
    }

    async fn complete(&self, checksum: Checksum) -> anyhow::Result<()> {
        let mut attempts = self.s3.retries.begin();
        let mut first_lost_at = None;
        loop {
            let Err(failure) = self.request_completion().await else { return Ok(()) };
            let Err(finding) = self.find_object(checksum).await else { return Ok(()) };
            if matches!(failure, Failure::Timeout(_) | Failure::Lost(_)) {
                first_lost_at.get_or_insert_with(Instant::now);
            }
            // While a request whose response was lost may still be running, the error of a retry is not final.
            if first_lost_at.is_some_and(|at| at.elapsed() < SILENT_TIMEOUT) {
                sleep(RETRY_PAUSE).await;
                continue;
            }
            let retry = match failure {
                Failure::Permanent(error) => Err(error),
                Failure::Timeout(error) | Failure::Lost(error) | Failure::Transient(error) => {
                    attempts.failed(error).await
                }
            };
            retry.with_context(|| format!("the upload was not confirmed ({finding:#})"))?;
        }
    }

    async fn request_completion(&self) -> Result<(), Failure> {
        let S3 { http, bucket, .. } = self.s3;
        let etags = || self.etags.iter().map(String::as_str);
        let body = bucket.complete_multipart_upload(None, &self.path, &self.id, etags()).body();
        let body = body.map_err(|error| Failure::Permanent(error.into()))?;
        let response = self.s3.attempt(SILENT_TIMEOUT, |credentials| {
            let action = bucket.complete_multipart_upload(Some(credentials), &self.path, &self.id, etags());
            http.post(action.sign(VALID)).body(body.clone())
        });
        response::document(response.await?, "CompleteMultipartUploadResult", COMPLETION_TIMEOUT).await.map(drop)
    }

    /// Fails unless the bucket contains this upload's object with the given checksum. The content is downloaded,
    /// because the ETag of a multipart object depends on the provider and on the bucket's encryption.
    async fn find_object(&self, checksum: Checksum) -> anyhow::Result<()> {
        let listed = self.s3.list(&self.key, "", None).await.context("its object could not be looked for")?;
        let object = listed.iter().find(|object| object.key == self.key).context("its object is not there")?;
        ensure!(object.bytes == checksum.bytes, "the object of its name has another size: upload the base again");
        let mut hasher = Hasher::default();
        self.s3.read(&self.key, &mut hasher).await.context("the object of its name could not be checked")?;
        ensure!(hasher.finish() == checksum, "the object of its name has other content: upload the base again");
        Ok(())
    }

    pub async fn abort(self) {
        let S3 { http, bucket, .. } = self.s3;
        let request = |credentials: &_| {
            http.delete(bucket.abort_multipart_upload(Some(credentials), &self.path, &self.id).sign(VALID))
        };
        // If the abort fails, the uploaded parts are left for a lifecycle rule of the bucket to remove.
        let _ = self.s3.send(0, request).await;
    }
}
