//! Walks the pages of `docs/operator` that somebody needs at night, on one machine: upgrade, back up and restore, and
//! two of three disks gone. Also runs its nginx configuration, and a restart with a broken file.

use std::{fs, path::Path};

use cluster_config::launch::free_addresses;
use tests::{
    Options, TestCluster,
    cluster::binaries,
    eventually,
    shop::{BOUGHT, Shop},
};
use tokio::process::Command;

use crate::{read, shell::Shell, tour::make};

const BACKUP: &str = "docs/operator/backup.md";
const RECOVERY: &str = "docs/operator/recovery.md";
/// The backup in the examples.
const EXAMPLE: &str = "backups/bookshop-20261224T014140Z-812334.backup";

/// The blocks of commands in a section, without their comments.
fn blocks(page: &str, section: &str) -> Vec<Vec<String>> {
    let text = read(page);
    let title = format!("{section}\n");
    let section = text.split("\n## ").find(|section| section.starts_with(&title)).expect("the section");
    let blocks = section.split("```sh\n").skip(1).map(|rest| rest.split("```").next().unwrap_or_default());
    let command = |line: &str| line.split("  #").next().unwrap_or_default().trim().to_owned();
    blocks.map(|block| block.lines().map(command).filter(|line| !line.is_empty()).collect()).collect()
}

/// A reader with a clone in which the cluster runs.
struct Reader {
    cluster: TestCluster,
    shell: Shell,
}

impl Reader {
    async fn new(name: &str) -> Self {
        let cluster = TestCluster::prepare(name, &Options::new()).await;
        let shell = Shell::new(&make(&cluster));
        let run = shell.folder().join("run");
        std::os::unix::fs::symlink(&cluster.cluster.run_dir, &run).expect("a link");
        let built = std::path::absolute(binaries().expect("built programs")).expect("a path");
        std::os::unix::fs::symlink(built, run.join("built")).expect("a link");
        fs::create_dir(shell.folder().join("aside")).expect("a folder");
        let reader = Self { cluster, shell };
        reader.run(&["make up".to_owned()]).await;
        reader
    }

    async fn run(&self, commands: &[String]) {
        for command in commands {
            let command = command.replace("/somewhere", "aside");
            println!("$ {command}\n{}", self.shell.run(&command).await);
        }
        self.cluster.wait_serving(&self.cluster.cluster.nodes()).await.expect("it serves again");
    }

    /// Checks that the restored store is closed, and reopens it as a script in a clone does.
    async fn reopen(&self) {
        Shop::new(&self.cluster).buy(1).await.expect(503);
        let command = "run/built/catalogctl reopen";
        assert!(read(RECOVERY).contains(command), "{RECOVERY} lacks {command}");
        self.run(&[format!("{command} --yes")]).await;
    }

    /// The only backup in `backups`.
    fn backup(&self) -> String {
        let mut files = fs::read_dir(self.shell.folder().join("backups")).expect("the folder");
        let file = files.next().expect("a backup").expect("its name").file_name();
        assert!(files.next().is_none(), "one backup was made");
        format!("backups/{}", file.to_str().expect("text"))
    }
}

async fn buy(shop: &Shop<'_>, times: usize) {
    for _ in 0..times {
        assert_eq!(shop.buy(1).await.expect(200).text(), BOUGHT);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_restored_backup_has_all_orders_before_it() {
    let take = &blocks(BACKUP, "Make a backup")[0];
    let put_back = &blocks(RECOVERY, "Restore a backup")[0];
    let reader = Reader::new("back-up").await;
    let shop = Shop::new(&reader.cluster);
    buy(&shop, 5).await;
    let (ledger, stock) = (shop.ledger("frontend-1").await, shop.stock(1).await);
    reader.run(take).await;
    buy(&shop, 7).await;
    assert_eq!(shop.stock(1).await, stock - 7);

    let file = reader.backup();
    assert!(put_back.iter().any(|command| command.contains(EXAMPLE)), "{put_back:?}");
    reader.run(&put_back.iter().map(|command| command.replace(EXAMPLE, &file)).collect::<Vec<_>>()).await;
    assert_eq!(shop.ledger("frontend-1").await, ledger, "all that was sold before, and nothing else");
    assert_eq!(shop.stock(1).await, stock);
    reader.reopen().await;
    buy(&shop, 1).await;
    assert_eq!(shop.stock(1).await, stock - 1);
    reader.cluster.wait_equal_hashes().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn one_disk_of_three_is_enough_for_all_orders() {
    let rescue = blocks(RECOVERY, "The majority").pop().expect("the block for a clone");
    let reader = Reader::new("rescue").await;
    let shop = Shop::new(&reader.cluster);
    buy(&shop, 5).await;
    reader.cluster.wait_caught_up().await;
    let (ledger, stock) = (shop.ledger("frontend-1").await, shop.stock(1).await);
    let lost = ["catalog-1", "catalog-2"].map(str::to_owned);
    reader.cluster.kill_at_once(&lost);
    lost.iter().for_each(|node| fs::remove_dir_all(reader.cluster.data(node)).expect("its folder"));
    reader.run(&rescue).await;
    assert_eq!(shop.ledger("frontend-1").await, ledger);
    assert_eq!(shop.stock(1).await, stock);
    reader.reopen().await;
    buy(&shop, 1).await;
    reader.cluster.wait_equal_hashes().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn make_upgrade_restarts_all_and_keeps_all() {
    assert!(read("docs/operator/upgrade.md").contains("`make upgrade` builds"));
    let reader = Reader::new("upgrade").await;
    let shop = Shop::new(&reader.cluster);
    buy(&shop, 5).await;
    let pids = || reader.cluster.cluster.nodes().into_iter().map(|node| reader.cluster.cluster.pid(&node));
    let (before, ledger): (Vec<_>, _) = (pids().collect(), shop.ledger("frontend-1").await);
    reader.run(&["make upgrade".to_owned()]).await;
    assert!(pids().zip(before).all(|(now, before)| now != before && now.is_some()), "all were restarted");
    assert_eq!(shop.ledger("frontend-1").await, ledger);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_restart_with_broken_tokens_stops_no_server() {
    let cluster = TestCluster::start("check-config", Options::single().secure()).await;
    cluster_config::clusters::remember(&cluster.cluster).expect("a file");
    let pids = || cluster.cluster.nodes().iter().map(|node| cluster.cluster.pid(node)).collect::<Vec<_>>();
    let before = pids();
    fs::write(cluster.data("tokens.toml"), "[[token").expect("a file");
    for node in ["all", "order-1", "frontend-1"] {
        let why = cluster.is_refused(&["restart", node]).await;
        assert!(why.contains("nothing was restarted") && why.contains("tokens.toml"), "{why}");
    }
    assert_eq!(pids(), before);
    buy(&Shop::new(&cluster), 1).await;
}

/// A mount point cannot be renamed, so the folder itself must stay.
#[tokio::test]
async fn old_data_is_set_aside_inside_the_data_folder() {
    let steps = blocks(RECOVERY, "Restore a backup").pop().expect("the steps on three machines");
    let step = steps[1].strip_prefix("all$   sudo ").expect("the step that moves the data");
    assert!(step.contains("/var/lib/catalog-store"), "{step}");
    let shell = Shell::new("");
    let data = shell.folder().join("data");
    for restores in 1..=2 {
        fs::create_dir_all(data.join("catalog-1/db")).expect("a folder");
        shell.run(&step.replace("/var/lib/catalog-store", "data")).await;
        let aside = fs::read_dir(&data).expect("the folder stays").flatten();
        assert_eq!(
            aside.map(|entry| entry.path().join("catalog-1/db").exists()).collect::<Vec<_>>(),
            vec![true; restores]
        );
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn nginx_sells_through_front_ends_with_tls() {
    let programs = ["/usr/sbin/nginx", "/usr/local/sbin/nginx", "/usr/bin/nginx"];
    let Some(program) = programs.into_iter().find(|path| Path::new(path).exists()) else {
        return tests::skip("nginx is not installed: apt-get install nginx");
    };
    let cluster = TestCluster::start("nginx", Options::single().frontends(2).secure()).await;
    let (folder, fronts) = (&cluster.cluster.run_dir, &cluster.cluster.layout.frontends);
    let address = free_addresses(1).expect("a free port").remove(0);
    let text = read("docs/operator/security.md");
    let mut site = text.split("```").find_map(|block| block.strip_prefix("nginx")).expect("the example").to_owned();
    for (example, own) in [
        ("listen 443", format!("listen {address}").as_str()),
        ("10.1.0.13:35303", &fronts[0].address),
        ("10.1.0.14:35303", &fronts[1].address),
        ("/etc/ssl/shop.pem", "tls/frontend-1.crt"),
        ("/etc/ssl/shop.key", "tls/frontend-1.key"),
        ("/etc/catalog-store/", ""),
    ] {
        assert!(site.contains(example), "{example}");
        site = site.replace(example, own);
    }
    let paths =
        ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map(|kind| format!("{kind}_temp_path {kind};")).concat();
    let gzip = "gzip on; gzip_types *; gzip_min_length 1;";
    let config = format!(
        "daemon off; master_process off; pid nginx.id; events {{}} http {{ access_log off; {gzip} {paths} {site} }}"
    );
    fs::write(folder.join("nginx.conf"), config).expect("a file");
    let mut nginx = Command::new(program);
    nginx.arg("-p").arg(folder).args(["-c", "nginx.conf", "-e", "stderr"]).kill_on_drop(true);
    let _nginx = nginx.spawn().expect("nginx starts");
    eventually("nginx listens", || tokio::net::TcpStream::connect(&address)).await;

    let authority = reqwest::Certificate::from_pem(&fs::read(folder.join("tls/ca.crt")).expect("a file")).expect("PEM");
    let http = reqwest::Client::builder().no_proxy().tls_certs_only([authority]).build().expect("a client");
    for _ in fronts {
        let request =
            http.get(format!("https://{address}/buy/1")).bearer_auth(cluster.token.as_ref().expect("a token"));
        assert_eq!(request.send().await.expect("a response").text().await.expect("text"), BOUGHT);
    }
    let metrics = http.get(format!("https://{address}/metrics")).send().await.expect("a response");
    assert_eq!(metrics.status(), 401, "the proxy's clients do not count as local");

    let item = format!("https://{address}/v1/items/2");
    let read = http.get(&item).header("Accept-Encoding", "gzip").send().await.expect("a response");
    let etag = read.headers()["etag"].clone();
    assert!(etag.as_bytes().starts_with(b"W/"), "{etag:?}");
    for expected in [200, 412] {
        let change = http.patch(&item).bearer_auth(cluster.token.as_ref().expect("a token")).header("If-Match", &etag);
        let response = change.header("Content-Type", "application/json").body(r#"{"cost": 77}"#).send().await;
        assert_eq!(response.expect("a response").status(), expected);
    }
}
