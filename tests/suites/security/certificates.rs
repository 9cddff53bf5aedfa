//! Wrong certificates are refused by both sides of every kind of connection, and right ones permit only what their role
//! needs.

use std::{
    fs, io,
    time::{Duration, SystemTime},
};

use catalog_model::{
    Action, Command, CommandId, KeyOrigin, Line,
    encoding::encode,
    protocol::{Envelope, MemberChange, Refusal, Request, UpgradeStep},
    v2::{self, REQUEST, Request::Control, Response},
    wire::decode_response,
};
use catalog_net::{
    Port, TcpListener, Transport,
    frame::{Connected, Hello, MAGIC, Purpose, ReplicaProgram, connect_over, write_frame},
};
use cluster_authority::{Authority, Signer};
use cluster_tls::{Credentials, Pems, role_name};
use order_link::{NotPlaced, Orders, Server};
use server_kit::security::{inspect, transport};
use tests::{Options, TIMEOUT, TestCluster, archive::TestArchive, eventually};
use tokio::{io::AsyncReadExt, time::timeout};
use tokio_util::task::AbortOnDropHandle;

use crate::stranger::{edit_layout, logs};

const HOUR: Duration = Duration::from_secs(3600);

/// Certificates that are not good enough for `holder`, each with words of the reason. They trust the cluster's
/// authority.
fn invalid(cluster: &TestCluster, holder: &str) -> [(Transport, &'static str); 3] {
    let (layout, now) = (&cluster.cluster.layout, SystemTime::now());
    let (own, role) = (Authority::open(layout).unwrap().newest().unwrap(), role_name(holder, &layout.cluster));
    let showing = |signer: &Signer, names: &[&str], ends| {
        let names: Vec<_> = names.iter().map(ToString::to_string).collect();
        let pems =
            Pems { authorities: own.certificate.clone(), own: signer.issue(&names, ends).unwrap(), public: None };
        Transport::tls(Credentials::unchecked(&layout.cluster, pems).unwrap(), false)
    };
    [
        (showing(&Signer::generate().unwrap(), &[&role], now + HOUR), "UnknownIssuer"),
        (showing(&own, &[&role], now - HOUR), "expired"),
        // As if the host of another cluster's server had a name that looks like the role.
        (showing(&own, &[&role_name(holder, "other"), &role], now + HOUR), "not of this cluster"),
    ]
}

fn valid(cluster: &TestCluster, holder: &str) -> Transport {
    transport::of(&cluster.cluster.layout, holder).unwrap()
}

/// Connects to catalog-1, and claims to be this sender and replica.
async fn connect(
    cluster: &TestCluster,
    by: &Transport,
    (sender, replica): (&str, Option<(u64, u128)>),
    purpose: Purpose,
) -> io::Result<Connected> {
    let layout = &cluster.cluster.layout;
    let hello = Hello {
        magic: MAGIC,
        version: purpose.version(),
        cluster: layout.cluster.clone(),
        sender: sender.to_owned(),
        sender_replica: replica,
        receiver: 1,
        purpose,
        program: Some(ReplicaProgram::of_client()),
    };
    connect_over(by, &layout.catalogs[0].peer, &hello, TIMEOUT).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn servers_refuse_wrong_certificates_on_every_kind_of_connection() {
    let cluster = TestCluster::start("wrong-clients", Options::new().secure()).await;
    let members =
        tests::watcher::direct_client(&cluster.cluster.layout).members(tokio::time::Instant::now() + TIMEOUT).await;
    let third = Some((3, members.unwrap().get(3).unwrap().incarnation));
    let others = [
        (Transport::default(), "takes only TLS"),
        (valid(&cluster, "order-1"), "that of order-1, not of catalog-3"),
        (valid(&cluster, "catalog-2"), "that of catalog-2, not of catalog-3"),
        (valid(&cluster, "operator"), "that of operator, not of catalog-3"),
    ];
    for (wrong, why) in invalid(&cluster, "catalog-3").into_iter().chain(others) {
        for purpose in Purpose::ALL {
            connect(&cluster, &wrong, ("catalog-3", third), purpose).await.expect_err(why);
        }
        logs(&cluster, "catalog-1", why).await;
    }
    for purpose in Purpose::ALL {
        let own_name = async |holder, replica| {
            connect(&cluster, &valid(&cluster, holder), (holder, replica), purpose).await.is_ok()
        };
        assert!(own_name("catalog-3", third).await && !own_name("catalog-2", third).await, "{purpose:?}");
        for edge in ["order-1", "frontend-1"] {
            assert_eq!(
                own_name(edge, None).await,
                matches!(purpose, Purpose::Client | Purpose::Watch),
                "{edge} {purpose:?}"
            );
        }
    }
    for (wrong, why) in invalid(&cluster, "frontend-1") {
        for (node, answer) in inspect::presented(&cluster.cluster.layout, &wrong).await {
            answer.expect_err(node);
            logs(&cluster, node, why).await;
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn servers_say_nothing_to_one_with_a_wrong_certificate() {
    let cluster = TestCluster::prepare("wrong-servers", &Options::new().secure()).await;
    let layout = &cluster.cluster.layout;
    let posts =
        [("catalog-3", "catalog-2", &layout.catalogs[2].peer), ("order-2", "order-1", &layout.orders[1].address)];
    for (claimed, other, address) in posts {
        let listener = std::sync::Arc::new(TcpListener::bind(address).await.unwrap());
        for (wrong, why) in
            invalid(&cluster, claimed).into_iter().chain([(valid(&cluster, other), "not valid for name")])
        {
            let listener = listener.clone();
            let hears = AbortOnDropHandle::new(tokio::spawn(async move {
                loop {
                    if let Ok((mut stream, _)) = wrong.accept(listener.accept().await.unwrap().0, Port::Peer).await
                        && stream.read_u8().await.is_ok()
                    {
                        break;
                    }
                }
            }));
            let askers: &[_] =
                if claimed == "order-2" { &["frontend-1"] } else { &["catalog-1", "order-1", "frontend-1"] };
            for node in askers {
                cluster.launch(node);
                logs(&cluster, node, why).await;
                cluster.kill(node).await;
                fs::remove_file(cluster.data(&format!("{node}.log"))).unwrap();
            }
            assert!(!hears.is_finished(), "a false {claimed} was told something: {why}");
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn each_role_may_ask_only_its_own_and_only_while_its_authority_is_trusted() {
    let archive = TestArchive::unencrypted();
    let cluster = TestCluster::start("roles", archive.add_to(Options::single()).secure()).await;
    let submit = |actions: &[&Action]| {
        let command = |action: &&Action| Command {
            id: CommandId::new(),
            origin: KeyOrigin::Made,
            born: 1,
            action: (*action).clone(),
        };
        v2::Request::Submit { commands: actions.iter().map(command).map(Into::into).collect(), wait_ms: 5000 }
    };
    let buy = Action::PlaceOrder { lines: vec![Line { item_number: 1, quantity: 1 }] };
    let change = Action::WithdrawItem { item_number: 7, if_match: None };
    let requests = [
        (Control(Request::Status), "order-1 frontend-1 operator archiver"),
        (Control(Request::Members { of_leader: true }), "order-1 frontend-1 operator archiver"),
        (submit(&[&buy]), "order-1 operator"),
        (submit(&[&change]), "frontend-1 operator"),
        (submit(&[&buy, &change]), "operator"),
        (Control(Request::Snapshot), "operator"),
        (Control(Request::TransferLeader { to: None }), "operator"),
        (Control(Request::Upgrade(UpgradeStep::Hold)), "operator"),
        (Control(Request::ChangeMembers { based_on: 0, change: MemberChange::RemoveLearner(9) }), "operator"),
    ];
    let mut stolen = Vec::new();
    for holder in ["order-1", "frontend-1", "operator", "archiver"] {
        let mut open = connect(&cluster, &valid(&cluster, holder), (holder, None), Purpose::Client).await.unwrap();
        for (body, permitted) in &requests {
            write_frame(&mut open.writer, REQUEST, &encode(&Envelope { id: 1, body })).await.unwrap();
            let mut frame = open.reader.next().await.unwrap().unwrap();
            // The timing of a write precedes its response.
            if frame.kind == catalog_net::timing::TIMING {
                frame = open.reader.next().await.unwrap().unwrap();
            }
            let answer = decode_response(frame.kind, &frame.payload).unwrap().body;
            let is_refused =
                matches!(&answer, Response::Refused(Refusal::Invalid(why)) if why.ends_with("nothing else"));
            assert_eq!(is_refused, !permitted.contains(holder), "{holder}: {body:?}: {answer:?}");
        }
        stolen.push(open);
    }
    cluster.ctl(&["cert", "new-authority"]).await;
    for mut open in stolen {
        let end = timeout(TIMEOUT, open.reader.next()).await.expect("the connection is closed");
        assert!(!matches!(end, Ok(Some(_))));
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_archivers_certificate_is_enough_to_archive_and_permits_no_change() {
    let archive = TestArchive::unencrypted();
    let cluster = TestCluster::start("archiver-role", archive.add_to(Options::single()).secure()).await;
    let (archiver, operator) = (valid(&cluster, "archiver"), valid(&cluster, "operator"));
    for purpose in Purpose::ALL {
        let is_accepted = connect(&cluster, &archiver, ("archiver", None), purpose).await.is_ok();
        assert_eq!(is_accepted, matches!(purpose, Purpose::Client | Purpose::Backup), "{purpose:?}");
    }
    connect(&cluster, &archiver, ("operator", None), Purpose::Client).await.unwrap_err();
    // The name was free before it became a role.
    connect(&cluster, &operator, ("archiver", None), Purpose::Backup).await.unwrap();
    cluster.ctl(&["token", "add", "archiver", "--can", "read"]).await;
    assert!(cluster.ctl(&["cert", "show"]).await.contains("\narchiver "));

    // A machine that has the layout, and no other key.
    let (folder, layout) = (cluster.data("elsewhere/tls"), cluster.data("elsewhere/layout.toml"));
    fs::create_dir_all(&folder).unwrap();
    fs::copy(&cluster.cluster.selector, &layout).unwrap();
    for file in ["ca.crt", "archiver.crt", "archiver.key"] {
        fs::copy(cluster.data("tls").join(file), folder.join(file)).unwrap();
    }
    let ctl = |arguments: &[&str]| {
        let mut command = archive.command("catalogctl");
        command.arg("-c").arg(&layout).args(arguments).env_remove("CATALOG_STORE_TOKEN");
        command
    };
    let _running = ctl(&["archive", "run"]).spawn().unwrap();
    cluster.wait_archived().await.unwrap();
    cluster.ctl(&["buy", "1"]).await;
    cluster.wait_archived().await.unwrap();
    for arguments in [&["archive", "status"], &["backup", "-"]] {
        let output = ctl(arguments).output().await.unwrap();
        assert!(output.status.success(), "{arguments:?}: {}", String::from_utf8_lossy(&output.stderr));
    }
    for (arguments, why) in [
        (&["buy", "1"][..], "may buy"),
        (&["set-cost", "1", "5"], "may edit"),
        (&["snapshot"], "archiver may take backups and read the log, nothing else"),
    ] {
        let output = ctl(arguments).output().await.unwrap();
        assert!(!output.status.success() && String::from_utf8_lossy(&output.stderr).contains(why), "{output:?}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_retired_replica_is_refused_on_every_port_and_learns_of_its_removal() {
    let mut cluster = TestCluster::prepare("retired", &Options::new().secure()).await;
    // These never get the new layout, as on other machines.
    let old_layout = cluster.data("old.toml").display().to_string();
    fs::copy(&cluster.cluster.selector, &old_layout).unwrap();
    for node in ["catalog-1", "order-1", "frontend-1"] {
        cluster.override_start(node, |start| start.selector = Some(old_layout.clone()));
    }
    cluster.start_all().await.unwrap();
    let old_key = valid(&cluster, "catalog-2");
    let mut open = connect(&cluster, &old_key, ("catalog-2", None), Purpose::Client).await.unwrap();
    let tls = (*old_key.credentials().unwrap().configs().client).clone();
    let http = reqwest::Client::builder().no_proxy().tls_backend_preconfigured(tls).build().unwrap();
    let stream = http.get(cluster.front() + "/v1/watch").send().await.unwrap().error_for_status().unwrap();
    cluster.kill("catalog-2").await;
    let [client, peer] = cluster_config::launch::free_addresses(2).unwrap().try_into().unwrap();
    cluster.operate(&["replace", "catalog-2", "--client", &client, "--peer", &peer]).await;

    for node in cluster.cluster.nodes() {
        eventually(&format!("{node} refuses it"), || async {
            let response = http.get(cluster.url(&node) + "/update_c/1/5").send().await.unwrap();
            let (status, text) = (response.status(), response.text().await.unwrap());
            (status == 403 && text.contains("catalog-2 is retired")).then_some(()).ok_or(text)
        })
        .await;
    }
    timeout(TIMEOUT, stream.text()).await.expect("its stream ends").unwrap();
    for purpose in Purpose::ALL.into_iter().filter(|purpose| *purpose != Purpose::Client) {
        let error = connect(&cluster, &old_key, ("catalog-2", None), purpose).await.unwrap_err();
        assert!(error.to_string().contains("is retired"), "{purpose:?}: {error}");
    }
    assert!(!matches!(timeout(TIMEOUT, open.reader.next()).await.expect("it is closed"), Ok(Some(_))));
    let mut open = connect(&cluster, &old_key, ("catalog-2", None), Purpose::Client).await.unwrap();
    write_frame(&mut open.writer, REQUEST, &encode(&Envelope { id: 1, body: Control(Request::Snapshot) }))
        .await
        .unwrap();
    let frame = open.reader.next().await.unwrap().unwrap();
    let answer = decode_response(frame.kind, &frame.payload).unwrap().body;
    assert!(matches!(&answer, Response::Refused(Refusal::Invalid(why)) if why.contains("is retired")), "{answer:?}");

    let mut old_replica = tokio::process::Command::new(tests::cluster::binaries().unwrap().join("catalog-raft"));
    old_replica.args(["-c", &old_layout, "-i", "2", "--run-dir"]).arg(&cluster.cluster.run_dir).kill_on_drop(true);
    let ended = timeout(TIMEOUT, old_replica.output()).await.expect("it ends by itself").unwrap();
    assert!(String::from_utf8_lossy(&ended.stderr).contains("no longer belongs to the group"), "{ended:?}");

    edit_layout(&mut cluster, |text| text.replace("retired = [2]", "retired = [2, 9]"));
    logs(&cluster, "order-2", "reloaded the retired ids: [2, 9]").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_order_under_a_refused_certificate_is_known_not_to_be_placed() {
    let cluster = TestCluster::start("refused-order", Options::single().secure()).await;
    let server = Server { name: "order-1".into(), address: cluster.cluster.layout.orders[0].address.clone() };
    let [unknown_issuer, expired, _] = invalid(&cluster, "frontend-1");
    for (wrong, why) in [unknown_issuer, expired] {
        let orders = Orders::with_transport("frontend-1".into(), vec![server.clone()], 8, wrong);
        // On a busy machine an attempt may still be under way at the deadline.
        eventually(why, || async {
            let action = Action::PlaceOrder { lines: vec![Line { item_number: 1, quantity: 1 }] };
            let command = Command { id: CommandId::new(), origin: KeyOrigin::Made, born: 1, action };
            match orders.place_v2(command.into(), tokio::time::Instant::now() + Duration::from_secs(1)).await {
                Err(NotPlaced::Unavailable(why)) if why.contains("refuses this server's certificate") => Ok(()),
                other => Err(format!("{other:?}")),
            }
        })
        .await;
    }
}
