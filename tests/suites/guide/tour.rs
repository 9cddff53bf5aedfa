//! Runs the README's tour, the tutorial and the page of `catalogctl`. `make` commands act on the test's cluster.

use tests::{Options, TestCluster};

use crate::{at, has_curl, import::products_of, matching, page::Page, read, settled_cluster, shell::Shell};

/// The leader at the start of the README's tour and of the tutorial.
const LEADER: &str = "catalog-1";
/// Most attempts to make [`LEADER`] the leader.
const HAND_OVERS: usize = 20;

/// A shell function `make` for the targets of the tour. It runs their program on the test's cluster.
pub fn make(cluster: &TestCluster) -> String {
    let built = tests::cluster::binaries().expect("built programs");
    let built = std::path::absolute(built).expect("a path").display().to_string();
    let (selector, run_dir) = (&cluster.cluster.selector, cluster.cluster.run_dir.display());
    format!(
        "make() {{\n  verb=$1 node=${{2#NODE=}}\n  case $verb in\n  \
         up) node=\"--from {built} ${{2:+--no-examples}}\" ;;\n  \
         upgrade) verb=restart node='all --from {built}' ;;\n  \
         backup) '{built}/catalogctl' -c '{selector}' backup backups/; return ;;\n  \
         restore) node=\"--from {built} ${{2#BACKUP=}}\" ;;\n  \
         rescue) node=${{2:+--force}} ;;\n  \
         esac\n  '{built}/cluster-config' -c '{selector}' --run-dir '{run_dir}' \"$verb\" $node\n}}"
    )
}

async fn have_lead(cluster: &TestCluster) {
    for _ in 0..HAND_OVERS {
        let leader = cluster.leader().await;
        if leader == LEADER {
            return;
        }
        cluster.stop(&leader).await;
        cluster.restart(&leader).await;
    }
    panic!("{LEADER} does not come to lead");
}

/// Follows a page from its `make up` on, which must have these commands in this order.
async fn follow_from_make_up(name: &str, way: &[&str], products: Option<String>) {
    let text = read(name);
    let examples = Page::parse(name, &text).expect(name).examples;
    let position = |words: &&str| examples.iter().position(|example| example.command.contains(words));
    let way: Vec<_> = way.iter().map(position).collect();
    assert!(way.is_sorted() && way[0] == Some(0), "the steps are not found in {name}: {way:?}");
    if !has_curl() {
        return;
    }
    let cluster = TestCluster::prepare("tour", &Options::new().quiet()).await;
    let page = Page::parse(name, &at(&cluster, &text)).expect(name);
    let shell = Shell::new(&format!("{}\n{}", make(&cluster), catalogctl(&cluster)));
    // In the reader's clone, `make up` installs the programs in `run/bin`.
    std::os::unix::fs::symlink(&cluster.cluster.run_dir, shell.folder().join("run")).expect("a link");
    if let Some(products) = products {
        std::fs::write(shell.folder().join("products.csv"), products).expect("a file");
    }
    for example in &page.examples {
        if example.command == "make status" {
            // A follower learns of a commit with the next heartbeat.
            cluster.wait_equal_hashes().await;
        }
        let printed = shell.run(&example.command).await;
        println!("{example}{printed}");
        let compare = if example.command.starts_with("make ") { matching::matches_figures } else { matching::matches };
        if let Err(why) = compare(&example.expected, &printed) {
            cluster.set_keep_folder(true);
            panic!("{name}:{}: {}\n{why}", example.line, example.command);
        }
        if example.command.starts_with("make up") {
            have_lead(&cluster).await;
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_tour_of_the_readme_prints_what_it_shows() {
    let way = ["make up", "/v1/orders", "make kill NODE=leader", "make restart", "make status"];
    follow_from_make_up("README.md", &way, None).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_tutorial_prints_what_it_shows() {
    const NAME: &str = "docs/tutorial.md";
    let way = ["make up", "import", "/v1/holds", "make kill NODE=leader", "ada-1/order", "/shipments", "/refunds"];
    follow_from_make_up(NAME, &way, Some(products_of(NAME))).await;
}

/// The page shows the program's standard error too, as a terminal does.
pub fn catalogctl(cluster: &TestCluster) -> String {
    let built = std::path::absolute(tests::cluster::binaries().expect("built programs")).expect("a path");
    format!("catalogctl() {{ '{}/catalogctl' -c '{}' \"$@\" 2>&1; }}", built.display(), cluster.cluster.selector)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn each_example_of_catalogctl_prints_what_the_page_shows() {
    const NAME: &str = "docs/operator/catalogctl.md";
    let cluster = settled_cluster("catalogctl", Options::new()).await;
    let page = Page::parse(NAME, &at(&cluster, &read(NAME))).expect(NAME);
    assert!(page.examples.len() > 8, "the examples of {NAME} are not found");
    let shell = Shell::new(&catalogctl(&cluster));
    for example in &page.examples {
        if example.command == "catalogctl status" {
            cluster.wait_equal_hashes().await;
        }
        let printed = shell.run(&example.command).await;
        println!("{example}{printed}");
        if let Err(why) = matching::matches_figures(&example.expected, &printed) {
            cluster.set_keep_folder(true);
            panic!("{NAME}:{}: {}\n{why}", example.line, example.command);
        }
    }
}
