//! `init` and its bundles. `make test-systemd` installs them.

use std::{fs, os::unix::fs::MetadataExt, path::Path, process::Command};

use cluster_layout::Layout;
use installer::bundle::Bundle;
use server_kit::security::token_file;

const KEY: &[(&str, &str)] = &[("AWS_ACCESS_KEY_ID", "id"), ("AWS_SECRET_ACCESS_KEY", "a $ecret")];

fn run(folder: &Path, line: &str, environment: &[(&str, &str)]) -> Result<String, String> {
    let mut command = Command::new(env!("CARGO_BIN_EXE_cluster-config"));
    command.current_dir(folder).args(line.split(' ')).env_clear().envs(environment.iter().copied());
    let output = command.output().unwrap();
    let text = |bytes| String::from_utf8(bytes).unwrap();
    if output.status.success() { Ok(text(output.stdout)) } else { Err(text(output.stderr)) }
}

#[test]
fn a_refusal_has_advice_and_leaves_nothing() {
    let folder = tempfile::tempdir().unwrap();
    for (line, advice) in [
        ("a b A.", "three different machines"),
        ("fd00::1 b [fd00:0::1]", "three different machines"),
        ("a,b", "name three, or only one"),
        ("a b c d", "cluster-config add"),
        ("a b localhost", "in their network"),
        ("root@a", "without scheme, user and port"),
        ("a:22", "without scheme, user and port"),
        ("../a", "without scheme, user and port"),
        ("10.1.0.256", "as in 10.1.0.11"),
        ("0.0.0.0", "that one machine has"),
        ("a --archive https://bucket", "s3://BUCKET/PREFIX"),
        ("a --archive file://mnt", "three slashes"),
        ("a --archive file:///home/backups", "file:///mnt/backups"),
        ("a --archive s3://bucket", "export AWS_ACCESS_KEY_ID"),
        ("a --currency euros", "EUR"),
        ("a", "or --no-archive"),
        ("a b c", "or --no-archive"),
        ("a --no-archive --archive file:///mnt/backups", "cannot be used with"),
    ] {
        let why = run(folder.path(), &format!("init {line}"), &[]).expect_err(line);
        assert!(why.contains(advice), "{line}: {why}");
        assert_eq!(folder.path().read_dir().unwrap().count(), 0, "{line}");
    }
}

#[test]
fn a_machine_gets_its_own_keys_and_no_other_secret() {
    let folder = tempfile::tempdir().unwrap();
    let line = "init 192.0.2.1 Two.example 2001:db8::3 --name shop.example --currency eur --archive s3://b/it's\"";
    let (said, shop) = (run(folder.path(), line, KEY).unwrap(), folder.path().join("shop"));
    let secrets = Vec::from_iter(said.split_whitespace().filter(|word| word.len() == 64));
    let hashes = Vec::from_iter(token_file::read(&shop.join("tokens.toml")).unwrap().into_iter().map(|it| it.sha256));
    assert_eq!(Vec::from_iter(secrets.iter().map(|secret| cluster_tls::sha256(secret.as_bytes()))), hashes);
    assert_eq!((secrets.len(), shop.metadata().unwrap().mode() & 0o777), (2, 0o700));
    for (id, host) in (1..).zip(["192.0.2.1", "two.example", "2001_db8__3"]) {
        let path = shop.join(format!("machines/{host}.bundle"));
        assert!(said.contains(&format!("install {host}.bundle --new-store")), "{said}");
        assert_eq!(path.metadata().unwrap().mode() & 0o777, 0o600);
        let files = Bundle::read(&path).unwrap().files;
        let keys = files.iter().filter(|(_, text)| text.contains("PRIVATE KEY") || text.contains("AGE-SECRET"));
        let own = ["catalog", "frontend", "order"].map(|kind| format!("tls/{kind}-{id}.key"));
        assert_eq!(Vec::from_iter(keys.map(|(name, _)| name.display().to_string())), own);
        assert!(!files.values().any(|text| secrets.iter().any(|secret| text.contains(secret))));
        let layout = Layout::parse(&files[Path::new("layout.toml")], Path::new("layout.toml")).unwrap();
        assert!(layout.is_tls_only() && layout.roles.is_some() && !layout.allows_new_store);
        assert_eq!(layout.archive.unwrap().url.to_string(), "s3://b/it's\"");
        assert_eq!(layout.catalogs[1].listen_peer, "0.0.0.0:51001");
        assert_eq!(files[&layout.items.unwrap()].lines().count(), 1);
    }
    let key = fs::read(shop.join("archive.key")).unwrap();
    assert!(run(folder.path(), line, KEY).unwrap_err().contains("nothing was overwritten"));
    assert_eq!(fs::read(shop.join("archive.key")).unwrap(), key);
}

#[test]
fn git_takes_nothing_of_the_operators_folder() {
    let folder = tempfile::tempdir().unwrap();
    let git = |line: &str| {
        let mut git = Command::new("git");
        let output = git.current_dir(folder.path()).args(line.split(' ')).env_clear().output().unwrap();
        assert!(output.status.success(), "{output:?}");
        String::from_utf8(output.stdout).unwrap()
    };
    git("init --quiet");
    fs::write(folder.path().join("README"), "").unwrap();
    run(folder.path(), "init a --archive s3://bucket", KEY).unwrap();
    assert_eq!(git("add --all --dry-run"), "add 'README'\n");

    // The folder of 1.5.0 had no such file.
    fs::remove_file(folder.path().join("shop/.gitignore")).unwrap();
    run(folder.path(), "bundle", &[]).unwrap();
    assert_eq!(git("add --all --dry-run"), "add 'README'\n");
}

#[test]
fn a_bundle_changes_only_with_its_files_and_is_refused_if_damaged() {
    let folder = tempfile::tempdir().unwrap();
    run(folder.path(), "init localhost --no-archive", &[]).unwrap();
    let shop = folder.path().join("shop");
    let path = shop.join("machines/localhost.bundle");
    let serial = || run(&shop, "-c layout.toml bundle", &[]).map(|_| Bundle::read(&path).unwrap().serial).unwrap();
    let first = serial();
    assert_eq!(serial(), first);
    token_file::remove(&shop.join("tokens.toml"), "staff").unwrap();
    assert!(serial() > first);
    let text = fs::read_to_string(&path).unwrap();
    assert!(!text.contains("operator.key"));
    for bad in [&text[..text.len() / 2], &text.replace("tls/ca", "../ca"), &text.replace("tls/ca", "/ca")] {
        fs::write(&path, bad).unwrap();
        assert!(Bundle::read(&path).is_err());
    }
}

#[test]
fn a_new_host_gets_all_three_servers_which_listen_on_every_address() {
    let folder = tempfile::tempdir().unwrap();
    run(folder.path(), "init s1 --no-archive", &[]).unwrap();
    let add = |hosts: &str| run(folder.path(), &format!("-c shop/layout.toml add {hosts}"), &[]);
    assert!(add("--host localhost").unwrap_err().contains("loopback"));
    assert!(add("--host s2").unwrap().contains("add one more machine"));
    assert!(add("--host s2 --host s3").unwrap().contains("s3 has catalog-3, order-3, frontend-3"));
    let files = Bundle::read(&folder.path().join("shop/machines/s3.bundle")).unwrap().files;
    assert!(files.contains_key(Path::new("tls/frontend-3.key")) && !files.contains_key(Path::new("tls/order-2.key")));
    let layout = Layout::parse(&files[Path::new("layout.toml")], Path::new("layout.toml")).unwrap();
    assert_eq!([layout.catalogs.len(), layout.orders.len(), layout.frontends.len()], [3; 3]);
    // Debian resolves a machine's own name to 127.0.1.1.
    let added = &layout.catalogs[2];
    assert_eq!((&*added.peer, &*added.listen_peer), ("s3:51001", "0.0.0.0:51001"));
}
