//! Parses item files in a child process, so that no file can exhaust the front end's memory, stall it or crash it.
//!
//! A thread would be simpler, but only a process can be limited in memory and killed. The child returns a preview that
//! lists ordinary API requests, which the web page then sends. So front ends keep no state for an import.
//!
//! The child is this same program, started with [`ARGUMENT`]. Its standard input has a line with the `Job`, then the
//! file, and for an undo file the pages of the journal. The child then asks for the items that it needs, each time with
//! a line on its standard output that starts with `?`, and gets their pages. Each page is a line, and a line with
//! `null` follows the last. The rest of its output is the preview, or an array of a count sheet's revisions if the job
//! lacks the moves since then.
//!
//! # Invariants
//!
//! - The child's memory, time and output are limited, and the child is killed when its request is dropped.
//! - The child changes nothing in the store.

use std::{
    io::{self, BufRead, Read, Write},
    os::unix::process::ExitStatusExt,
    path::PathBuf,
    process::{ExitCode, Stdio},
    sync::OnceLock,
    time::Duration,
};

use anyhow::Context;
use bytes::Bytes;
use catalog_model::{protocol::CHUNK, v2::ItemQuery};
use futures::{Stream, StreamExt};
use http_api::{
    json::{Item, JournalEntry, to_vec},
    refusals::{CONTENT_TOO_LARGE, INVALID, UNAVAILABLE},
    response::Refused,
};
use import_plan::{Choices, Keys, Related, StoreFacts, Undo, record::Record, stored};
use rustix::process::{Resource, Rlimit, setrlimit};
use serde::{Deserialize, Serialize};
use tokio::{
    io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader},
    process::{ChildStdin, ChildStdout, Command},
    time::timeout,
};

/// The command-line argument that makes this program run as the child process that parses an item file.
pub const ARGUMENT: &str = "--read-item-file";
/// The program to start as the child process. The default is the running executable; tests can set another.
pub static PROGRAM: OnceLock<PathBuf> = OnceLock::new();

/// The maximum memory of the child process. If the front end runs under a memory limit, the child gets at most half of
/// the remaining memory.
const MAX_MEMORY: u64 = 1 << 30;
const MAX_TIME: Duration = Duration::from_secs(60);
/// The maximum size of the preview that the child process returns, in bytes.
const MAX_OUTPUT: usize = 96 << 20;
/// The exit status of the child process if its input does not fit into its memory limit.
const OUT_OF_MEMORY: u8 = 3;
/// The first byte of a line in which the child process asks for items.
const ASK: u8 = b'?';
/// The line after the last page of a list.
const END: &[u8] = b"null\n";

/// The pages of a list, each a JSON array.
pub(crate) trait Pages: Stream<Item = Result<Bytes, Refused>> {}

impl<S: Stream<Item = Result<Bytes, Refused>>> Pages for S {}

#[derive(Debug, Serialize, Deserialize)]
struct Job {
    query: Vec<(String, String)>,
    store: StoreFacts,
    is_undo: bool,
    file_bytes: u64,
    memory_bytes: u64,
}

/// Parses an item file in a child process, and returns the import preview as JSON. `journal` is only read for an undo
/// file. `items` lists the store's items that match a query. Dropping the future kills the child.
pub(crate) async fn read<P: Pages>(
    (file, query): (Bytes, Vec<(String, String)>),
    store: StoreFacts,
    journal: impl Pages,
    items: impl Fn(ItemQuery) -> P,
) -> Result<Vec<u8>, Refused> {
    let memory_bytes = server_kit::memory::headroom().map_or(MAX_MEMORY, |left| MAX_MEMORY.min(left / 2));
    let is_undo = import_plan::record::Header::of(&file).is_some();
    let job = Job { query, store, is_undo, file_bytes: file.len() as u64, memory_bytes };
    let is_workbook = file.starts_with(b"PK");
    // `/proc/self/exe` still refers to the running program after an upgrade has replaced its file.
    let mut command = Command::new(PROGRAM.get_or_init(|| "/proc/self/exe".into()));
    command.arg(ARGUMENT).env_clear().stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::null());
    let mut child = command.kill_on_drop(true).spawn().map_err(unavailable)?;
    let (input, output) = child.stdin.take().zip(child.stdout.take()).expect("both are pipes");
    let run = async {
        let mut input = Input(input);
        input.write(&[&to_vec(&job), b"\n", &file]).await;
        drop(file);
        if is_undo {
            input.write_pages(journal).await?;
            input.write(&[END]).await;
        }
        let preview = converse(input, output, items).await?;
        match child.wait().await.map_err(unavailable)? {
            status if status.success() => Ok(preview),
            // A failed allocation aborts the child with a signal, except while it reads input, when it exits with
            // `OUT_OF_MEMORY`.
            status if status.signal().is_some() || status.code() == Some(OUT_OF_MEMORY.into()) => {
                let cause = if is_workbook { ", because a workbook unpacks to many times its size" } else { "" };
                let limit = if memory_bytes < MAX_MEMORY {
                    "half of what its memory limit leaves this front end"
                } else {
                    "the limit for one file"
                };
                Err(too_large(&format!("needs more than {} MiB of memory ({limit}){cause}", memory_bytes >> 20)))
            }
            status => {
                tracing::warn!(
                    "the process that parses an uploaded item file failed ({status}): try catalogctl import"
                );
                let detail = "the file cannot be read: save it again as CSV, or try catalogctl import";
                Err(Refused::new(&INVALID, detail))
            }
        }
    };
    let late = |_| too_large(&format!("takes more than {} seconds", MAX_TIME.as_secs()));
    timeout(MAX_TIME, run).await.map_err(late)?
}

/// The standard input of the child process. Write errors are ignored: the child exits early if the file has errors, and
/// its exit status reports any real failure.
struct Input(ChildStdin);

impl Input {
    /// Returns whether the child still reads.
    async fn write(&mut self, parts: &[&[u8]]) -> bool {
        for part in parts {
            if self.0.write_all(part).await.is_err() {
                return false;
            }
        }
        true
    }

    async fn write_pages(&mut self, pages: impl Pages) -> Result<(), Refused> {
        let mut pages = std::pin::pin!(pages);
        while let Some(page) = pages.next().await {
            if !self.write(&[&page?, b"\n"]).await {
                break;
            }
        }
        Ok(())
    }
}

/// Answers the child's requests for items, and returns the rest of its output.
async fn converse<P: Pages>(
    mut input: Input,
    output: ChildStdout,
    items: impl Fn(ItemQuery) -> P,
) -> Result<Vec<u8>, Refused> {
    let mut output = BufReader::new(output);
    while output.fill_buf().await.map_err(unavailable)?.starts_with(&[ASK]) {
        let mut line = Vec::new();
        (&mut output).take(MAX_OUTPUT as u64).read_until(b'\n', &mut line).await.map_err(unavailable)?;
        let mut query = ItemQuery::default();
        // A line is cut off if the child has died, and its exit status says why.
        let Ok(asked) = serde_json::from_slice(&line[1..]) else { break };
        (query.lookup, query.with_kits) = asked;
        input.write_pages(items(query)).await?;
        input.write(&[END]).await;
    }
    drop(input);
    let mut preview = Vec::new();
    if output.take(MAX_OUTPUT as u64 + 1).read_to_end(&mut preview).await.map_err(unavailable)? > MAX_OUTPUT {
        return Err(too_large(&format!("gives more than {} MiB of changes", MAX_OUTPUT >> 20)));
    }
    Ok(preview)
}

fn too_large(what: &str) -> Refused {
    let detail = format!("reading this file {what}, and nothing was done: split it, or use catalogctl import");
    Refused::new(&CONTENT_TOO_LARGE, detail)
}

fn unavailable(error: io::Error) -> Refused {
    let detail = format!("the process that parses item files cannot run: {error}; try again, or use catalogctl import");
    Refused::new(&UNAVAILABLE, detail)
}

/// The entry point of the child process that parses an item file.
pub fn main() -> ExitCode {
    match serve(io::stdin().lock()) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) if error.downcast_ref().map(io::Error::kind) == Some(io::ErrorKind::OutOfMemory) => {
            OUT_OF_MEMORY.into()
        }
        Err(error) => {
            eprintln!("frontend: {error:#}");
            ExitCode::FAILURE
        }
    }
}

fn serve(mut input: impl BufRead) -> anyhow::Result<()> {
    let job: Job = next_line(&mut input)?;
    // The limit on CPU time ends this child process even if the front end dies first.
    for (resource, most) in
        [(Resource::Data, job.memory_bytes), (Resource::Cpu, MAX_TIME.as_secs()), (Resource::Core, 0)]
    {
        let most = rustix::process::getrlimit(resource).maximum.map_or(most, |hard| hard.min(most));
        setrlimit(resource, Rlimit { current: Some(most), maximum: Some(most) }).context("cannot set a limit")?;
    }
    server_kit::priority::lower();
    // If the machine still runs out of memory, make the kernel's OOM killer choose this process.
    let _ = std::fs::write("/proc/self/oom_score_adj", "1000");

    let choices = Choices::parse(&job.query).map_err(anyhow::Error::msg)?;
    let mut file = Vec::new();
    file.try_reserve_exact(job.file_bytes.try_into()?).map_err(io::Error::from)?;
    input.by_ref().take(job.file_bytes).read_to_end(&mut file)?;
    // The table reader copies the file into a buffer that doubles, and would blame a failed allocation on the file.
    std::hint::black_box(&mut Vec::<u8>::new()).try_reserve_exact(2 * file.len()).map_err(io::Error::from)?;
    let mut failure = None;
    let preview = if job.is_undo {
        import_plan::preview_undo(read_undo(&file, &mut input)?, job.store.currency())
    } else {
        import_plan::preview(&file[..], &choices, &job.store, |keys| {
            let mut related = Related::to(keys, stored);
            failure = ask_for(keys, &mut input, |page| related.add(page)).err();
            related.finish()
        })
    };
    failure.map_or(Ok(()), Err)?;
    let output = if preview.unread_revisions.is_empty() { to_vec(&preview) } else { to_vec(&preview.unread_revisions) };
    Ok(io::stdout().write_all(&output)?)
}

/// Reads an undo file, and then the store's pages. The inner error says why the file cannot be used.
fn read_undo(file: &[u8], input: &mut impl BufRead) -> anyhow::Result<Result<Undo, String>> {
    let mut undo = match Record::read(file, true).and_then(|record| Undo::new(&record)) {
        Ok(undo) => undo,
        Err(why) => return Ok(Err(format!("this undo file cannot be used: {why}"))),
    };
    while let Some(entries) = next_line::<Option<Vec<JournalEntry>>>(input)? {
        undo.read_journal(&entries);
    }
    ask_for(&undo.keys(), input, |page| undo.read_items(page))?;
    Ok(Ok(undo))
}

/// Asks the front end for the items with these keys, and calls `take` with each page.
fn ask_for(keys: &Keys, input: &mut impl BufRead, mut take: impl FnMut(Vec<Item>)) -> anyhow::Result<()> {
    for some in keys.list.chunks(CHUNK) {
        let mut output = io::stdout();
        output.write_all(&[&[ASK][..], &to_vec(&(some, keys.with_kits)), b"\n"].concat())?;
        output.flush()?;
        while let Some(page) = next_line(input)? {
            take(page);
        }
    }
    Ok(())
}

fn next_line<T: serde::de::DeserializeOwned>(input: &mut impl BufRead) -> anyhow::Result<T> {
    let mut line = String::new();
    input.read_line(&mut line)?;
    serde_json::from_str(&line).context("the input is incomplete")
}
