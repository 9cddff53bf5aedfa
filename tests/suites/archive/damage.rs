//! Damaged, missing and swapped objects are refused, and what is before them can be recovered.

use std::fs;

use archive::{History, Identities, Recipients, Segment, Store};
use cluster_config::launch::ARCHIVER;
use tests::{Options, archive::TestArchive, shop::Shop};

use crate::support::{self, assert_refused, buy_archived, files, recovered};

async fn refuses_damage(name: &str, archive: &TestArchive) {
    let cluster = support::start(name, archive, Options::single()).await;
    let mut states = Vec::new();
    for _ in 0..3 {
        buy_archived(&cluster, 1).await;
        states.push(cluster.wait_equal_hashes().await);
    }
    cluster.stop(ARCHIVER).await;
    let segments = files(&archive.objects(), "log");
    let [.., middle, last] = &segments[..] else { panic!("{segments:?}") };
    let (good, before) = (fs::read(middle).unwrap(), states[0].0.to_string());
    let (advice, file) = (format!("--until {before}"), middle.file_name().unwrap().to_str().unwrap());

    let mut overwritten = good.clone();
    overwritten[good.len() - 24..][..8].iter_mut().for_each(|byte| *byte = !*byte);
    for (bytes, words) in [(&overwritten[..], "damaged"), (&good[..good.len() - 1], "damaged"), (&[], "cannot be used")]
    {
        fs::write(middle, bytes).unwrap();
        assert_refused(archive, &[], &[file, words, &advice]).await;
    }
    fs::copy(last, middle).unwrap();
    assert_refused(archive, &[], &[file, "its checksum differs", &advice]).await;
    assert_eq!(recovered(archive, &["--until", &before]).await, states[0]);

    fs::remove_file(middle).unwrap();
    assert_refused(archive, &[], &["has a gap", &advice]).await;
    let (backup, said) = archive.recover(&["--allow-partial"]).await.unwrap();
    assert!(support::state_of(&backup) == states[0] && said.contains("WARNING: the archive has a gap"), "{said}");
    support::assert_ctl(archive, &cluster, &["status"], 1, &format!("only up to revision {before}")).await;
    let (backup, said) = archive.recover(&["--until", &before]).await.unwrap();
    assert!(support::state_of(&backup) == states[0] && said.contains("Repeat the erasures"), "{said}");
    assert_eq!(support::status(archive, &cluster).await["histories"][0]["gaps"][0]["first"], states[0].0 + 1);

    // The replica still has the entries, so the archiver closes the gap.
    archive.start(&cluster).unwrap();
    let end = buy_archived(&cluster, 1).await;
    assert_eq!(recovered(archive, &["--until", &states[1].0.to_string()]).await, states[1]);
    assert_eq!(recovered(archive, &[]).await.0, end);

    cluster.stop(ARCHIVER).await;
    let base = files(&archive.objects(), "base").remove(0);
    let bytes = fs::read(&base).unwrap();
    fs::write(&base, &bytes[..bytes.len() - 9]).unwrap();
    assert_refused(archive, &[], &[base.file_name().unwrap().to_str().unwrap(), "cannot be used"]).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn damaged_missing_and_swapped_plain_objects_are_refused() {
    refuses_damage("archive-damage", &TestArchive::unencrypted()).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn damaged_missing_and_swapped_encrypted_objects_are_refused() {
    let archive = TestArchive::new();
    refuses_damage("archive-damage-age", &archive).await;
    for object in files(&archive.objects(), "log") {
        assert!(fs::read(object).unwrap().starts_with(b"age-encryption.org/v1\n"));
    }
    let without_key = archive
        .command("catalog-raft")
        .args(["--recover", &archive.url])
        .arg(archive.key().with_extension("b"))
        .output()
        .await;
    assert!(String::from_utf8_lossy(&without_key.unwrap().stderr).contains("with --identity"));
    fs::copy(TestArchive::new().key(), archive.key()).unwrap();
    assert_refused(&archive, &[], &["encrypted to another key"]).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_state_that_differs_from_the_replicas_is_refused() {
    let archive = TestArchive::unencrypted();
    let cluster = support::start("archive-hash", &archive, Options::single()).await;
    let good = buy_archived(&cluster, 1).await;
    buy_archived(&cluster, 1).await;
    cluster.stop(ARCHIVER).await;
    let store = Store::open(&archive.url.parse().unwrap()).unwrap();
    let mut history = History::all(&store).await.unwrap().remove(0);
    history.list_segments(&store, good, None).await.unwrap();
    let (name, path) = (&history.segments[0].name, archive.objects().join(&history.segments[0].object.key));
    let mut segment = Segment::unpack(name, &fs::read(&path).unwrap(), &Identities::default()).unwrap();
    *segment.state_hash.as_mut().expect("a state hash") ^= 1;
    let (name, object) = segment.pack(&Recipients::default()).unwrap();
    fs::remove_file(path).unwrap();
    store.create(&name.key(), object.into()).await.unwrap();
    support::assert_ctl(&archive, &cluster, &["verify"], 1, "differs from the one that the replicas had").await;
    assert_refused(&archive, &[], &["differs from the one that the replicas had", &format!("--until {good}")]).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_truncated_segment_is_replaced_by_the_longer_one_of_another_archiver() {
    let archive = TestArchive::new();
    let cluster = support::start("archive-copies", &archive, Options::single()).await;
    buy_archived(&cluster, 1).await;
    cluster.stop(ARCHIVER).await;
    let shorter = files(&archive.objects(), "log").pop().unwrap();
    let bytes = fs::read(&shorter).unwrap();
    // This archiver does not see the first one's segment.
    fs::remove_file(&shorter).unwrap();
    Shop::new(&cluster).buy(1).await.expect(200);
    archive.start(&cluster).unwrap();
    cluster.wait_archived().await.unwrap();
    cluster.stop(ARCHIVER).await;
    fs::write(&shorter, &bytes[..bytes.len() / 2]).unwrap();
    let (backup, said) = archive.recover(&[]).await.unwrap();
    assert!(said.contains("looking for another copy"), "{said}");
    assert_eq!(support::state_of(&backup), cluster.wait_equal_hashes().await);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_base_with_a_damaged_header_does_not_hide_the_one_before() {
    let archive = TestArchive::new();
    let cluster = support::start("archive-header", &archive, Options::single()).await;
    buy_archived(&cluster, 1).await;
    cluster.stop(ARCHIVER).await;
    support::assert_ctl(&archive, &cluster, &["base"], 0, "has a base").await;
    let newest = files(&archive.objects(), "base").pop().unwrap();
    let mut bytes = fs::read(&newest).unwrap();
    // The header stays well-formed, but names another type of key.
    bytes["age-encryption.org/v1\n-> ".len()] ^= 1;
    fs::write(newest, bytes).unwrap();
    let (backup, said) = archive.recover(&[]).await.unwrap();
    assert!(said.contains("it is damaged") && said.contains("using the base before it"), "{said}");
    assert_eq!(support::state_of(&backup), cluster.wait_equal_hashes().await);
}
