//! The folders of releases belong to the fixed ports of layout 4, which `make up` may be using. So their tests run in a
//! network namespace of their own.

use std::{fs, process::Command};

use tests::{Options, TestCluster};

/// Set in the environment of a test that runs in a network namespace of its own.
const ISOLATED: &str = "TESTS_OWN_NETWORK";

/// `tables` are added to the layout. Returns `None` if the test has run in another process instead.
pub(super) async fn prepare_layout_4(tables: &str) -> Option<TestCluster> {
    if std::env::var_os(ISOLATED).is_none() {
        rerun_in_own_network();
        return None;
    }
    let mut cluster = TestCluster::prepare("released-folders", &Options::new()).await;
    let layout = include_str!("../../../../cluster-config/config_4.toml");
    fs::write(&cluster.cluster.selector, [layout, tables].concat()).expect("a layout");
    cluster.reload_layout();
    Some(cluster)
}

/// Runs the current test in another process, which has a loopback interface of its own.
fn rerun_in_own_network() {
    let isolated = || {
        let mut command = Command::new("unshare");
        if !rustix::process::geteuid().is_root() {
            command.arg("--map-root-user");
        }
        command.args(["--net", "sh", "-c", r#"PATH=$PATH:/usr/sbin:/sbin ip link set lo up && exec "$@""#, "sh"]);
        command
    };
    if !isolated().arg("true").output().is_ok_and(|output| output.status.success()) {
        return tests::skip("no network namespace can be created: that needs unshare, ip, and root or user namespaces");
    }
    let program = std::env::current_exe().expect("the test program");
    let thread = std::thread::current();
    let test = thread.name().expect("the thread has the name of its test");
    let output = isolated().arg(program).args(["--exact", test]).env(ISOLATED, "yes").output().expect("it starts");
    let text = String::from_utf8_lossy(&output.stdout) + String::from_utf8_lossy(&output.stderr);
    // Indented, so that its result line is not counted as that of a test target.
    assert!(output.status.success() && text.contains(" 1 passed"), "{}", text.replace('\n', "\n    "));
}
