//! `init`: writes the operator's folder of a new store, with a bundle for each machine.

use std::{
    fs::{self, DirBuilder},
    io::ErrorKind,
    os::unix::fs::DirBuilderExt,
    path::{Path, PathBuf},
};

use age::secrecy::ExposeSecret;
use anyhow::{Context, bail, ensure};
use cluster_authority::Authority;
use cluster_layout::{
    ArchiveUrl, Layout, Right,
    file::replace,
    folder::hide_from_git,
    layout::{edit, is_loopback},
};
use plain_text::shell_word;
use server_kit::{say, security::token_file};
use toml::Value;

use crate::{
    bucket,
    bundle::{self, ARCHIVE_KEY, NEW_STORE},
    host,
    machine::units::check_archive_path,
};

/// The name of an item file with only a header row, next to the layout. It makes a new store start without items.
pub const EMPTY_FILE: &str = "no-items.csv";
pub const HEADER: &str = "item_number,title,topic,cost,quantity\n";
const TOKENS: &str = "tokens.toml";
const FRONT_PORT: u16 = 35303;

#[derive(Debug, clap::Args)]
pub struct Init {
    /// One machine or three: the names or addresses at which they reach each other.
    #[arg(required = true, value_name = "HOST", value_delimiter = ',', value_parser = host::parse)]
    hosts: Vec<String>,
    /// The public host name at which browsers and programs reach the shop, such as shop.example.
    #[arg(long, value_name = "HOST", value_parser = host::parse)]
    name: Option<String>,
    /// The currency of all prices, such as EUR.
    #[arg(long, value_name = "CODE")]
    currency: Option<money::Currency>,
    /// Where every write is backed up: s3://BUCKET/PREFIX, which uses this shell's AWS_* variables, or file:///FOLDER,
    /// which must be mounted on all machines.
    #[arg(long, value_name = "URL")]
    archive: Option<ArchiveUrl>,
    /// Goes without an archive. Each machine then makes only hourly backups on its own disk, which are lost with it.
    #[arg(long, conflicts_with = "archive")]
    no_archive: bool,
    /// The folder to create.
    #[arg(long, value_name = "FOLDER", default_value = "shop")]
    out: PathBuf,
}

impl Init {
    pub fn run(&self) -> anyhow::Result<()> {
        self.check()?;
        let out = self.out.display();
        match DirBuilder::new().mode(0o700).create(&self.out) {
            Err(error) if error.kind() == ErrorKind::AlreadyExists => bail!(
                "{out} exists, and nothing was overwritten: name a new folder with --out, or edit its layout and run \
                 cluster-config -c {} apply",
                self.path(bundle::LAYOUT)
            ),
            made => made.with_context(|| format!("cannot create {out}: name another folder with --out"))?,
        }
        let tokens = self.write().inspect_err(|_| drop(fs::remove_dir_all(&self.out)))?;
        self.print(&tokens);
        Ok(())
    }

    fn check(&self) -> anyhow::Result<()> {
        for (at, host) in self.hosts.iter().enumerate() {
            let is_new = !self.hosts[..at].contains(host);
            ensure!(is_new, "{host} is given twice: name three different machines, or only one");
        }
        match self.hosts.len() {
            1 => {}
            2 => bail!(
                "two machines stop selling when either fails, because a majority is both: name three, or only one"
            ),
            3 => ensure!(
                !self.hosts.iter().any(|host| is_loopback(host)),
                "other machines cannot reach a loopback address: give each machine's address in their network"
            ),
            _ => bail!("name one machine or three; cluster-config add --host grows the cluster later"),
        }
        ensure!(
            self.archive.is_some() || self.no_archive,
            "without an archive, the only backups are on the disks that they should protect: add --archive s3://BUCKET/PREFIX \
             or --archive file:///FOLDER, or --no-archive for a store that you can afford to lose"
        );
        if let Some(ArchiveUrl::Folder(path)) = &self.archive { check_archive_path(path) } else { Ok(()) }
    }

    /// Writes the operator's folder and the bundles. Returns the new tokens for the shop's server and for staff.
    fn write(&self) -> anyhow::Result<[String; 2]> {
        hide_from_git(&self.out)?;
        if let Some(ArchiveUrl::S3 { .. }) = self.archive {
            bucket::save(&self.out)?;
        }
        let file = self.out.join(bundle::LAYOUT);
        let recipient = write_key(&self.out.join(ARCHIVE_KEY))?;
        edit::save(&file, &self.layout(&recipient)?)?;
        edit::save(&self.out.join(EMPTY_FILE), HEADER)?;
        edit::save(&self.out.join(NEW_STORE), "cluster-config apply founds the store, and then deletes this file.\n")?;
        let add = |name, can: &[Right]| token_file::add(&self.out.join(TOKENS), name, can, None, None);
        let tokens = [
            add("shop", &[Right::Read, Right::Buy, Right::Price])?,
            add("staff", &[Right::Read, Right::Buy, Right::Edit])?,
        ];
        let layout = Layout::load(&file.to_string_lossy())?;
        let authority = Authority::open_or_make(&layout)?;
        authority.add_names(self.name.as_slice())?;
        bundle::write_all(&layout, &authority)?;
        Ok(tokens)
    }

    fn layout(&self, recipient: &str) -> anyhow::Result<String> {
        // The random cluster name lets `install` distinguish this store's bundles from those of another `init` run.
        // `allow_new_store = false` keeps the servers of 1.5.0 from founding a store after a rollback.
        let mut text = format!(
            "# Edit the operator's copy. Then run cluster-config apply.\n\n\
             cluster = \"shop-{:08x}\"\nallow_new_store = false\nitems = \"{}\"\n",
            rand::random::<u32>(),
            EMPTY_FILE
        );
        text.extend(self.currency.map(|currency| format!("currency = \"{currency}\"\n")));
        if let Some(name) = self.name.as_deref().map(host::bracketed) {
            text += &format!("allowed_origins = [\"https://{name}\", \"https://{name}:{FRONT_PORT}\"]\n");
        }
        for (id, host) in (1..).zip(&self.hosts) {
            let address = |key: &str, listen_key: &str, port: u16| {
                let line = format!("{key} = \"{}:{port}\"\n", host::bracketed(host));
                let is_public = port == FRONT_PORT && self.name.is_some();
                let listen = edit::listen_host(host, is_public).map(|any| format!("{listen_key} = \"{any}:{port}\"\n"));
                line + &listen.unwrap_or_default()
            };
            text += &format!("\n[[catalog]]\nid = {id}\n{}", address("client", "listen_client", 50001));
            text += &address("peer", "listen_peer", 51001);
            text += &format!("\n[[order]]\nid = {id}\n{}", address("address", "listen", 35301));
            text += &format!("\n[[frontend]]\nid = {id}\n{}", address("address", "listen", FRONT_PORT));
        }
        let (off, url) = self.archive.as_ref().map_or(("# ", "s3://BUCKET/PREFIX".into()), |url| ("", url.to_string()));
        let archive =
            format!("\n{off}[archive]\n{off}url = {}\n{off}recipients = [\"{recipient}\"]\n", Value::from(url));
        Ok(edit::secured(&text, TOKENS)? + &archive)
    }

    fn path(&self, name: &str) -> String {
        shell_word(&self.out.join(name).to_string_lossy()).to_string()
    }

    fn print(&self, [shop, staff]: &[String; 2]) {
        let layout = self.path(bundle::LAYOUT);
        let key = self.path(ARCHIVE_KEY);
        say!("These tokens are shown only now:");
        say!("    shop   {shop}    for your shop's server: read, buy, price");
        say!("    staff  {staff}    for the Admin view: read, buy, edit");
        say!(
            "\nThe folder {} is the operator's bundle. Keep it away from the servers, in two places. It has:",
            self.out.display()
        );
        say!("    {key}, without which the archive cannot be restored");
        say!("    {} and {}, which give full access", self.path("tls-authority"), self.path("tls/operator.key"));
        say!(
            "\nWithout ssh, copy each machine's bundle from {} to it, and run its line instead of apply:",
            self.path(bundle::MACHINES)
        );
        for host in &self.hosts {
            say!("    sudo cluster-config install {} --new-store", bundle::file_name(host));
        }
        say!("\nNext, here:");
        say!("    cluster-config -c {layout} apply --package catalog-store_*.deb");
        if self.archive.is_some() {
            say!("    catalogctl -c {layout} archive verify --identity {key}");
        }
        say!("    catalogctl -c {layout} status");
        let fronts =
            Vec::from_iter(self.hosts.iter().map(|it| format!("https://{}:{FRONT_PORT}", host::bracketed(it))));
        say!("\nPrograms connect to {}, and trust {}", fronts.join(","), self.path("tls/ca.crt"));
        match &self.archive {
            None => say!("Without an archive, each machine only makes hourly backups on its own disk."),
            Some(ArchiveUrl::Folder(path)) => {
                say!("Mount the same remote disk at {} on each machine first.", path.display())
            }
            Some(ArchiveUrl::S3 { .. }) => say!("The bundles have the bucket's key from AWS_ACCESS_KEY_ID."),
        }
    }
}

/// Writes a new private key to `path` in the format of age-keygen, and returns the public key.
#[expect(deprecated, reason = "the age of Debian 12 reads only X25519 keys")]
fn write_key(path: &Path) -> anyhow::Result<String> {
    let key = age::x25519::Identity::generate();
    replace(path, format!("# public key: {}\n{}\n", key.to_public(), key.to_string().expose_secret()), 0o600)?;
    Ok(key.to_public().to_string())
}
