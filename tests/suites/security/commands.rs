//! What operators do: bring a secure cluster up, give each machine its files, and hear of certificates that end.

use std::{
    fs,
    net::SocketAddr,
    os::unix::fs::MetadataExt,
    time::{Duration, SystemTime},
};

use cluster_authority::Signer;
use tests::{Options, TestCluster, cluster::binaries, eventually, metrics::Metrics};

use crate::{
    stranger::{client, edit_layout, logs, status, trusting},
    trust::age_certificate,
};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn one_command_brings_a_secure_cluster_up_and_the_others_go_on_working() {
    let mut cluster = TestCluster::prepare("up-secure", &Options::new()).await;
    let said = cluster.operate(&["up", "--secure"]).await;
    let token = said.lines().find_map(|line| line.split_once("CATALOG_STORE_TOKEN=")).expect("a token").1;
    assert!(said.contains(&format!("open {}/", cluster.front())) && cluster.front().starts_with("https"), "{said}");
    assert!(!cluster.operate(&["up", "--secure"]).await.contains(token));

    let (front, authority) = (cluster.front(), cluster.data("tls/ca.crt").display().to_string());
    let elsewhere = async |arguments: &[&str]| {
        let mut command = tokio::process::Command::new(binaries().unwrap().join("catalogctl"));
        let output = command
            .args(["-a", &front, "buy", "1"])
            .args(arguments)
            .env_remove("CATALOG_STORE_TOKEN")
            .output()
            .await
            .unwrap();
        (output.status.code().unwrap(), String::from_utf8(output.stderr).unwrap())
    };
    assert!(matches!(elsewhere(&["--timeout", "2"]).await, (3, said) if said.contains("--ca")));
    assert!(matches!(elsewhere(&["--ca", &authority]).await, (1, said) if said.contains("CATALOG_STORE_TOKEN")));
    assert_eq!(elsewhere(&["--ca", &authority, "--token", token]).await, (0, String::new()));

    cluster.operate(&["kill", "catalog-2"]).await;
    cluster.operate(&["replace", "catalog-2"]).await;
    cluster.ctl(&["set-cost", "1", "5"]).await;
    assert!(cluster.runs("order", &["--check"]).await.0);
    // A replica's machine has no certificate of the operator.
    fs::remove_file(cluster.data("tls/operator.key")).unwrap();
    cluster.backup(&cluster.data("a.backup"), "catalog-4").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn certificates_that_end_soon_are_announced_and_wrong_files_are_not_taken() {
    let cluster = TestCluster::start("ending", Options::single().secure()).await;
    assert!(!cluster.ctl(&["status"]).await.contains("certificate"));
    for kind in ["catalog", "order", "frontend"] {
        let (node, warning) = (format!("{kind}-1"), format!("a certificate of {kind}-1 ends on"));
        age_certificate(&cluster, &node, Duration::from_secs(20 * 86_400));
        logs(&cluster, &node, &warning).await;
        assert!(cluster.ctl(&["status"]).await.contains(&warning));
        let metrics = Metrics::parse(&tests::Client::new().get(cluster.url(&node) + "/metrics").await.text()).unwrap();
        assert_eq!((metrics.total(&format!("{kind}_certificate_left_seconds")) / 86_400.0).round(), 20.0);
    }
    for end in ["crt", "key"] {
        fs::copy(cluster.data(&format!("tls/order-1.{end}")), cluster.data(&format!("tls/frontend-1.{end}"))).unwrap();
    }
    logs(&cluster, "frontend-1", "it is that of order-1").await;
    assert_eq!(status(client(&cluster).get(cluster.front() + "/lookup/1")).await, 200);
    assert_eq!(cluster.log("frontend-1").matches("ends on").count(), 1, "once a day");
    cluster.kill("frontend-1").await;
    assert!(format!("{:#}", cluster.start_all().await.unwrap_err()).contains("frontend-1 has ended"));
    assert!(cluster.ctl(&["cert", "make"]).await.starts_with("made certificates for frontend-1\n"));
    cluster.restart("frontend-1").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_front_end_shows_browsers_another_certificate_and_reads_it_anew() {
    let mut cluster = TestCluster::prepare("public", &Options::single().secure()).await;
    edit_layout(&mut cluster, |text| {
        text.replace("[[frontend]]", "[[frontend]]\ncertificate = \"chain.pem\"\nkey = \"key.pem\"")
    });
    for _ in 0..2 {
        let known = Signer::generate().unwrap();
        let issued = known.issue(&["127.0.0.1".to_owned()], SystemTime::now() + Duration::from_secs(3600)).unwrap();
        fs::write(cluster.data("chain.pem"), format!("\u{feff}{}", issued.chain.replace('\n', " \r\n"))).unwrap();
        fs::write(cluster.data("key.pem"), issued.key).unwrap();
        cluster.start_all().await.unwrap();
        let browser = trusting(known.certificate.as_bytes());
        eventually("the browser trusts it", || browser.get(cluster.front() + "/lookup/1").send()).await;
        cluster.ctl(&["buy", "1"]).await;
        assert!(cluster.ctl(&["status"]).await.contains("a certificate of frontend-1 ends on"));
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_public_certificate_is_served_only_for_its_names() {
    let mut cluster = TestCluster::prepare("by-name", &Options::single().secure()).await;
    edit_layout(&mut cluster, |text| {
        text.replace("[[frontend]]", "[[frontend]]\ncertificate = \"chain.pem\"\nkey = \"key.pem\"")
    });
    let public = Signer::generate().unwrap();
    let issued = public.issue(&["www.shop.test".to_owned()], SystemTime::now() + Duration::from_secs(3600)).unwrap();
    fs::write(cluster.data("chain.pem"), issued.chain).unwrap();
    fs::write(cluster.data("key.pem"), issued.key).unwrap();
    cluster.start_all().await.unwrap();
    assert_eq!(status(client(&cluster).get(cluster.front() + "/lookup/1")).await, 200);

    let address: SocketAddr = cluster.cluster.address("frontend-1").unwrap().parse().unwrap();
    let authority = reqwest::Certificate::from_pem(public.certificate.as_bytes()).unwrap();
    let browser = reqwest::Client::builder().no_proxy().tls_certs_only([authority]).resolve("www.shop.test", address);
    let url = format!("https://www.shop.test:{}/lookup/1", address.port());
    assert_eq!(status(browser.build().unwrap().get(url)).await, 200);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn each_machine_gets_its_own_keys_and_no_others() {
    let mut cluster = TestCluster::prepare("machines", &Options::single()).await;
    // `cert make` connects to nobody.
    edit_layout(&mut cluster, |text| {
        text.replacen("127.0.0.1", "one.invalid", 3).replace("127.0.0.1", "two.invalid") + "[tls]\n"
    });
    let said = cluster.ctl(&["cert", "make"]).await;
    assert!(said.contains("hosts/two.invalid/ root@two.invalid:/etc/catalog-store/tls/"), "{said}");
    for (folder, expected) in [
        ("tls", ".gitignore ca.crt operator.crt operator.key"),
        ("tls-authority/hosts/one.invalid", "ca.crt catalog-1.crt catalog-1.key order-1.crt order-1.key"),
        ("tls-authority/hosts/two.invalid", "ca.crt frontend-1.crt frontend-1.key"),
    ] {
        let files = fs::read_dir(cluster.data(folder)).unwrap();
        let mut names: Vec<_> = files.map(|file| file.unwrap().file_name().into_string().unwrap()).collect();
        names.sort();
        assert_eq!(names.join(" "), expected);
    }
    for secret in ["tls/operator.key", "tls-authority", "tls-authority/current.pem"] {
        assert_eq!(cluster.data(secret).metadata().unwrap().mode() & 0o077, 0, "{secret}");
    }
    assert!(cluster.ctl(&["cert", "make"]).await.contains("there already"));
    fs::remove_dir_all(cluster.data("tls-authority")).unwrap();
    assert!(!cluster.runs("catalogctl", &["cert", "make"]).await.0, "a second authority would split the cluster");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_exchange_waits_for_a_server_that_lacks_the_new_files() {
    let cluster = TestCluster::start("exchange-waits", Options::single().secure()).await;
    let before = fs::read(cluster.data("tls/catalog-1.crt")).unwrap();
    cluster.pause("order-1").await;
    let (succeeded, said) = cluster.runs("catalogctl", &["--timeout", "1", "cert", "new-authority"]).await;
    assert!(!succeeded && said.contains("order-1 (it does not answer)"), "{said}");
    assert_eq!(fs::read(cluster.data("tls/catalog-1.crt")).unwrap(), before);
    cluster.resume("order-1");
    assert!(cluster.ctl(&["cert", "new-authority"]).await.starts_with("step 2 of 3"));
    cluster.ctl(&["buy", "1"]).await;
}
