//! The archive under faults that are drawn from a seed.
//!
//! The property: whenever the status has been green for a full check, a recovery gives every order that was
//! acknowledged before, and no erased name returns without a warning.

use std::{collections::BTreeSet, fs, path::PathBuf, process::Stdio, time::Duration};

use anyhow::{Context, ensure};
use cluster_config::launch::ARCHIVER;
use rand::{
    RngExt, SeedableRng,
    rngs::StdRng,
    seq::{IndexedRandom, SliceRandom},
};
use serde_json::json;
use tokio::{process::Child, time::sleep};

use super::{
    TestArchive, files, guard,
    minio::{self, Minio},
    plain,
};
use crate::{Options, TestCluster, cluster::START_TIMEOUT, disk::Disk, shop::Shop, try_eventually};

const YEAR_MS: i64 = 365 * 86_400_000;
/// Longer than the pause between two checks of a folder.
const WRONG_CLOCK: Duration = Duration::from_millis(2_500);
/// More stock than any run buys.
const ITEMS: &str = "item_number,title,topic,cost,quantity\n1,Mug,kitchen,900,1000000\n";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Fault {
    DeleteObject,
    EmptyObject,
    FlipBit,
    NewKey,
    KillArchiver,
    SecondArchiver,
    /// The folder is away for a while. A bucket is emptied instead.
    Unmount,
    /// The whole archive is lost for good.
    Wipe,
    ArchiverClock,
    LeaderClock,
    Erase,
    Restore,
    RollBack,
}

impl Fault {
    const ALL: [Self; 13] = [
        Self::DeleteObject,
        Self::EmptyObject,
        Self::FlipBit,
        Self::NewKey,
        Self::KillArchiver,
        Self::SecondArchiver,
        Self::Unmount,
        Self::Wipe,
        Self::ArchiverClock,
        Self::LeaderClock,
        Self::Erase,
        Self::Restore,
        Self::RollBack,
    ];
}

#[derive(Debug, Clone, Default)]
pub struct Plan {
    pub seed: u64,
    /// The property is checked after each.
    pub rounds: Vec<Vec<Fault>>,
    pub has_bucket: bool,
    pub has_one_replica: bool,
    /// Each base has several parts.
    pub is_large: bool,
}

impl Plan {
    /// Each kind of fault once, `per_round` at a time.
    pub fn draw(seed: u64, per_round: usize, has_bucket: bool) -> Self {
        let mut faults = Fault::ALL;
        faults.shuffle(&mut StdRng::seed_from_u64(seed));
        let rounds = faults.chunks(per_round).map(<[Fault]>::to_vec).collect();
        Self { seed, rounds, has_bucket, has_one_replica: seed.is_multiple_of(3), is_large: false }
    }

    /// Returns how many recoveries were checked; 0 if it needs MinIO, which is missing. A failure keeps the cluster's
    /// folder.
    pub async fn run(&self) -> anyhow::Result<usize> {
        let Some(mut archive) = (if self.has_bucket { minio::archive() } else { Some(TestArchive::new()) }) else {
            return Ok(0);
        };
        // With a short log, a gap needs a base; with a long one, it is copied again.
        let mut random = StdRng::seed_from_u64(self.seed);
        let options = if self.has_one_replica { Options::single() } else { Options::new() };
        let options =
            if random.random() { options.raft("log_kept_entries", 2).raft("snapshot_entries", 5) } else { options };
        let options = archive.add_to(options.items_csv(ITEMS));
        let (cluster, disk) = TestCluster::start_after("archive-seeded", options, Disk::prepare).await;
        let minio = if self.has_bucket { Some(Minio::start(&cluster, &mut archive).await?) } else { None };
        if self.is_large {
            minio::fill_two_parts(&cluster, self.seed).await?;
        }
        archive.shift_clock(0)?;
        archive.start(&cluster)?;
        let (cluster, disk, model) = (&cluster, disk?, Model::default());
        let mut run = Run { cluster, archive, minio, disk, random, second: None, model };
        let result = run.rounds(&self.rounds).await;
        cluster.set_keep_folder(result.is_err());
        result.map(|()| run.model.recoveries)
    }
}

#[derive(Debug, Default)]
struct Model {
    /// The customers of the store's orders, one for each.
    orders: Vec<String>,
    /// Those in the copy of the machines, if there is one.
    copied: Option<Vec<String>>,
    /// Those whose names that copy lacks.
    erased_in_copy: BTreeSet<String>,
    /// Also on timelines that the store has left.
    erased: BTreeSet<String>,
    /// Those that a rollback or a restore has brought back into the store.
    returned: BTreeSet<String>,
    next: u64,
    recoveries: usize,
}

struct Run<'a> {
    cluster: &'a TestCluster,
    archive: TestArchive,
    minio: Option<Minio>,
    disk: Disk,
    random: StdRng,
    second: Option<Child>,
    model: Model,
}

impl Run<'_> {
    async fn rounds(&mut self, rounds: &[Vec<Fault>]) -> anyhow::Result<()> {
        self.buy().await?;
        self.cluster.wait_archived().await?;
        for (number, round) in rounds.iter().enumerate() {
            let checked = async {
                for fault in round {
                    self.cluster.say(&format!("{fault:?}"));
                    self.inject(*fault).await?;
                    self.buy().await?;
                }
                self.check().await
            };
            checked.await.with_context(|| format!("round {number}, {round:?}"))?;
        }
        Ok(())
    }

    async fn buy(&mut self) -> anyhow::Result<()> {
        for _ in 0..self.random.random_range(1..=4) {
            self.model.next += 1;
            let name = format!("customer-{:06}", self.model.next);
            let order = json!({"lines": [{"item_number": 1, "quantity": 1}], "customer": name});
            try_eventually("an order is acknowledged", START_TIMEOUT, || async {
                let key = format!("order-{}", self.model.next);
                let answer = Shop::new(self.cluster).post_under(&key, "frontend-1", "/v1/orders", order.clone()).await;
                ensure!(answer.status == 201, answer.text());
                Ok(())
            })
            .await?;
            self.model.orders.push(name);
        }
        Ok(())
    }

    /// Checks the property. Returns the backup.
    async fn check(&mut self) -> anyhow::Result<PathBuf> {
        // A bucket's next check is a minute away, but a start begins with one.
        let restarts = self.minio.is_some() && !self.random.random_ratio(1, 12);
        let restart = async {
            if restarts {
                self.cluster.stop(ARCHIVER).await;
                sleep(Duration::from_secs(1)).await;
                self.archive.start(self.cluster)?;
            }
            anyhow::Ok(())
        };
        tokio::try_join!(self.cluster.wait_archive_checked(), restart)?;
        let history = self.history().await?;
        let recovered = self.archive.recover(&["--history", &history]).await;
        let (backup, said) = recovered.context("the status is green, but a recovery fails")?;
        let (content, has_warned) = (plain(&backup)?, said.contains("Repeat the erasures"));
        let (orders, model) = (self.archive.check(&backup).await?["orders"].take(), &mut self.model);
        ensure!(
            orders == model.orders.len(),
            "the status is green, but {orders} of {} orders return",
            model.orders.len()
        );
        for name in &model.orders {
            let (is_erased, is_back) = (model.erased.contains(name), content.contains(name));
            ensure!(is_back || is_erased, "the status is green, but the order of {name} is lost");
            let is_excused = has_warned && model.returned.contains(name);
            ensure!(!is_back || !is_erased || is_excused, "the erased {name} is back: {said}");
        }
        model.recoveries += 1;
        Ok(backup)
    }

    async fn history(&self) -> anyhow::Result<String> {
        let status = self.archive.status(self.cluster).await?;
        Ok(status["store"]["history"].as_str().context("the store has no history")?.to_owned())
    }

    async fn inject(&mut self, fault: Fault) -> anyhow::Result<()> {
        let (cluster, year) = (self.cluster, if self.random.random() { YEAR_MS } else { -YEAR_MS });
        match fault {
            Fault::DeleteObject | Fault::EmptyObject | Fault::FlipBit => self.damage(fault).await?,
            Fault::NewKey => {
                self.kill_second().await?;
                cluster.stop(ARCHIVER).await;
                self.archive.replace_key(cluster)?;
                self.archive.start(cluster)?;
            }
            Fault::KillArchiver => {
                cluster.kill(ARCHIVER).await;
                self.buy().await?;
                self.erase().await;
                self.archive.start(cluster)?;
            }
            Fault::SecondArchiver => {
                self.kill_second().await?;
                let mut command = self.archive.command("catalogctl");
                command.args(["-c", &cluster.cluster.selector, "archive", "run"]).stdout(Stdio::null());
                let second = command.stderr(fs::File::create(cluster.data("second.log"))?).spawn()?;
                guard(cluster, "second", second.id().context("it has ended")?)?;
                self.second = Some(second);
            }
            Fault::Unmount | Fault::Wipe => self.remove(fault == Fault::Wipe).await?,
            Fault::ArchiverClock => {
                self.archive.shift_clock(year)?;
                self.buy().await?;
                sleep(WRONG_CLOCK).await;
                self.archive.shift_clock(0)?;
            }
            Fault::LeaderClock => {
                let leader = cluster.leader().await;
                self.disk.shift_clock(&leader, year);
                self.buy().await?;
                self.disk.shift_clock(&leader, 0);
            }
            Fault::Erase => self.erase().await,
            Fault::Restore => self.restore().await?,
            Fault::RollBack => self.roll_back().await?,
        }
        Ok(())
    }

    async fn erase(&mut self) {
        let Some(name) = self.model.orders.choose(&mut self.random).cloned() else { return };
        if self.model.erased.insert(name.clone()) | self.model.returned.remove(&name) {
            self.cluster.ctl(&["erase-customer", &name]).await;
        }
    }

    async fn kill_second(&mut self) -> anyhow::Result<()> {
        let Some(mut second) = self.second.take() else { return Ok(()) };
        Ok(second.kill().await?)
    }

    async fn keys(&self) -> anyhow::Result<Vec<String>> {
        let Some(minio) = &self.minio else {
            let root = self.archive.objects();
            let key = |path: PathBuf| Some(path.strip_prefix(&root).ok()?.to_str()?.to_owned());
            return Ok(files(&root).into_iter().filter_map(key).collect());
        };
        Ok(minio.list().await?.into_iter().map(|(key, _)| key).collect())
    }

    /// Damages the newest base, or one of the last segments.
    async fn damage(&mut self, fault: Fault) -> anyhow::Result<()> {
        self.cluster.wait_archived().await?;
        let (history, keys) = (self.history().await?, self.keys().await?);
        let last = |folder: String, count| keys.iter().rev().filter(move |key| key.starts_with(&folder)).take(count);
        let targets = Vec::from_iter(last(format!("{history}/base/"), 1).chain(last(format!("{history}/log/"), 2)));
        let Some(key) = targets.choose(&mut self.random) else { return Ok(()) };
        self.cluster.say(key);
        let path = self.archive.objects().join(key);
        let mut bytes = if let Some(minio) = &self.minio { minio.get(key).await? } else { fs::read(&path)? };
        if fault == Fault::FlipBit && !bytes.is_empty() {
            let at = self.random.random_range(0..bytes.len());
            bytes[at] ^= 1 << self.random.random_range(0..8);
        } else {
            bytes.clear();
        }
        match (&self.minio, Some(bytes).filter(|_| fault != Fault::DeleteObject)) {
            (Some(minio), content) => minio.set(key, content).await,
            (None, Some(bytes)) => Ok(fs::write(path, bytes)?),
            (None, None) => Ok(fs::remove_file(path)?),
        }
    }

    async fn remove(&mut self, for_good: bool) -> anyhow::Result<()> {
        // A store that has not been archived yet may create its folder.
        self.check().await?;
        if for_good || self.minio.is_some() {
            let Model { erased, returned, .. } = &mut self.model;
            erased.retain(|name| !returned.remove(name));
        }
        if let Some(minio) = &self.minio {
            for key in self.keys().await? {
                minio.set(&key, None).await?;
            }
            return Ok(());
        }
        let (cluster, objects) = (self.cluster, self.archive.objects());
        let away = objects.with_extension("away");
        fs::rename(&objects, &away)?;
        if self.random.random() {
            cluster.kill(ARCHIVER).await;
            self.archive.start(cluster)?;
        }
        self.buy().await?;
        cluster.wait_archive_problem("no longer has this store's archive").await?;
        ensure!(!objects.exists(), "the folder was created again");
        if !for_good {
            return Ok(fs::rename(away, objects)?);
        }
        fs::remove_dir_all(away)?;
        let (status, _, said) = self.archive.ctl(cluster, &["base", "--create"]).await?;
        ensure!(status == 0, said);
        Ok(())
    }

    /// Goes back to a backup that an erasure follows.
    async fn restore(&mut self) -> anyhow::Result<()> {
        let (backup, orders) = (self.check().await?, self.model.orders.clone());
        self.buy().await?;
        self.erase().await;
        self.check().await?;
        self.cluster.replace_with(&backup).await?;
        self.cluster.reopen().await;
        let (model, content) = (&mut self.model, plain(&backup)?);
        model.returned = model.erased.iter().filter(|name| content.contains(*name)).cloned().collect();
        (model.orders, model.copied) = (orders, None);
        Ok(())
    }

    async fn roll_back(&mut self) -> anyhow::Result<()> {
        if self.model.copied.is_none() {
            self.cluster.snapshot_machines().await?;
            self.model.copied = Some(self.model.orders.clone());
            self.model.erased_in_copy = &self.model.erased - &self.model.returned;
        }
        self.erase().await;
        self.buy().await?;
        self.check().await?;
        // Without an archiver, the store may overtake the archive before anything notices.
        let overtakes = self.random.random();
        if overtakes {
            self.kill_second().await?;
            self.cluster.kill(ARCHIVER).await;
        }
        self.cluster.roll_back_machines().await?;
        let lost = self.model.orders.len() - self.model.copied.as_ref().map_or(0, Vec::len);
        self.model.orders = self.model.copied.clone().unwrap_or_default();
        self.model.returned = &self.model.erased - &self.model.erased_in_copy;
        if overtakes {
            for _ in 0..lost + 3 {
                self.buy().await?;
            }
            self.archive.start(self.cluster)?;
        }
        self.check().await?;
        let forked = Shop::new(self.cluster).metric(&self.cluster.leader().await, "catalog_archive_forked").await;
        ensure!(forked > 0.0, "the rollback raises no alert");
        self.cluster.wait_closed().await?;
        self.cluster.reopen().await;
        Ok(())
    }
}
