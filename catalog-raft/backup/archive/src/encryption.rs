//! Encrypts objects in the age format. Writing needs only public keys.

use std::{
    collections::BTreeSet,
    fmt,
    io::{self, Read, Write},
    num::ParseIntError,
    path::PathBuf,
    str::FromStr,
    sync::Arc,
};

use age::{DecryptError, Decryptor, Encryptor, IdentityFile};
use anyhow::{Context, bail, ensure};

use crate::checksum::Checksum;

/// Identifies the set of public keys (recipients) that an object is encrypted to. It is part of the object's name.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Keys {
    /// The object is not encrypted.
    #[default]
    None,
    /// The object was encrypted by version 1.1.0, which did not record the recipients.
    Unknown,
    Hashed(u32),
}

impl fmt::Display for Keys {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::None => f.write_str("none"),
            Self::Unknown => f.write_str("unknown"),
            Self::Hashed(hash) => write!(f, "{hash:08x}"),
        }
    }
}

impl FromStr for Keys {
    type Err = ParseIntError;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        if text == "none" { Ok(Self::None) } else { u32::from_str_radix(text, 16).map(Self::Hashed) }
    }
}

/// The public keys that objects are encrypted to. If the list is empty, objects are not encrypted.
#[derive(Clone, Default)]
pub struct Recipients(Vec<Arc<dyn age::Recipient + Send + Sync>>, Keys);

impl fmt::Debug for Recipients {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} recipients", self.0.len())
    }
}

impl Recipients {
    /// Parses public keys in the form that `age-keygen` prints, with or without its option `-pq`.
    #[expect(deprecated, reason = "X25519 is not post-quantum, but it is what age-keygen makes by default")]
    pub fn parse(keys: &[String]) -> anyhow::Result<Self> {
        let mut all = Self::default();
        for key in keys {
            all.0.push(match (key.parse::<age::x25519::Recipient>(), key.parse::<age::pq::Recipient>()) {
                (Ok(key), _) => Arc::new(key),
                (_, Ok(key)) => Arc::new(key),
                _ => bail!("the recipient {key} is not a public key: copy it from age-keygen"),
            });
        }
        if !keys.is_empty() {
            let sorted = Vec::from_iter(BTreeSet::from_iter(keys.iter().map(String::as_str)));
            all.1 = Keys::Hashed(Checksum::of(sorted.join(" ").as_bytes()).short());
        }
        all.encrypt(&mut io::sink(), |_| Ok(()))
            .context("these recipients cannot be used together: make either all or none with age-keygen -pq")?;
        Ok(all)
    }

    pub fn keys(&self) -> Keys {
        self.1
    }

    /// Calls `write`, and passes the bytes that it writes on to `output`, encrypted if there are any recipients.
    pub fn encrypt(
        &self,
        output: &mut dyn Write,
        write: impl FnOnce(&mut dyn Write) -> io::Result<()>,
    ) -> io::Result<()> {
        if self.0.is_empty() {
            return write(output);
        }
        let keys = self.0.iter().map(|key| key.as_ref() as &dyn age::Recipient);
        let mut writer = Encryptor::with_recipients(keys).map_err(io::Error::other)?.wrap_output(output)?;
        write(&mut writer)?;
        writer.finish().map(drop)
    }
}

#[derive(Default)]
pub struct Identities(Vec<Box<dyn age::Identity + Send + Sync>>);

impl fmt::Debug for Identities {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} identities", self.0.len())
    }
}

impl Identities {
    /// Reads private keys from files that `age-keygen` wrote.
    pub fn load(files: &[PathBuf]) -> anyhow::Result<Self> {
        let mut all = Vec::new();
        for file in files {
            let unusable = || format!("{} has no private key: name the file that age-keygen wrote", file.display());
            let text = std::fs::read(file).with_context(|| format!("{} cannot be read", file.display()))?;
            // A key that has been through a password manager or an editor may come back with spaces around it.
            let text = String::from_utf8_lossy(&text);
            let lines = Vec::from_iter(text.trim_start_matches('\u{feff}').lines().map(str::trim)).join("\n");
            let keys = IdentityFile::from_buffer(lines.replace('\r', "\n").as_bytes())
                .with_context(unusable)?
                .into_identities();
            let keys = keys.with_context(unusable)?;
            ensure!(!keys.is_empty(), unusable());
            all.extend(keys);
        }
        Ok(Self(all))
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Whether any of these private keys can decrypt data that is encrypted to `recipients`.
    pub fn opens(&self, recipients: &Recipients) -> bool {
        let mut object = Vec::new();
        recipients.encrypt(&mut object, |_| Ok(())).is_ok() && self.decrypt(&object[..], recipients.keys()).is_ok()
    }

    /// Returns a reader of an object's content, which decrypts `input` unless `keys` is [`Keys::None`].
    ///
    /// # Errors
    /// `PermissionDenied` if no private key matches; `InvalidData` if the object is damaged.
    pub fn decrypt<'a>(&self, input: impl Read + 'a, keys: Keys) -> io::Result<Box<dyn Read + 'a>> {
        if keys == Keys::None {
            return Ok(Box::new(input));
        }
        let locked = |why| io::Error::new(io::ErrorKind::PermissionDenied, why);
        if self.0.is_empty() {
            return Err(locked("it is encrypted: name the file of the private key with --identity"));
        }
        let keys = self.0.iter().map(|key| key.as_ref() as &dyn age::Identity);
        match Decryptor::new(input).and_then(|decryptor| decryptor.decrypt(keys)) {
            Ok(reader) => Ok(Box::new(reader)),
            Err(DecryptError::NoMatchingKeys) => Err(locked(
                "it is encrypted to another key: give --identity for each key that the layout's `recipients` have had",
            )),
            Err(error) => Err(io::Error::new(io::ErrorKind::InvalidData, error.to_string())),
        }
    }
}

#[cfg(test)]
mod tests {
    use age::secrecy::ExposeSecret;

    use super::*;

    #[test]
    fn a_post_quantum_key_works_but_not_beside_a_classic_one() {
        let key = age::pq::Identity::generate();
        let mut keys = vec![key.to_public().to_string()];
        let (mut object, mut text) = (Vec::new(), String::new());
        Recipients::parse(&keys).unwrap().encrypt(&mut object, |output| output.write_all(b"Ada")).unwrap();
        Identities(vec![Box::new(key)]).decrypt(&object[..], Keys::Unknown).unwrap().read_to_string(&mut text).unwrap();
        assert_eq!(text, "Ada");
        keys.push("age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p".to_owned());
        assert!(Recipients::parse(&keys).unwrap_err().to_string().contains("together"));
    }

    #[test]
    fn a_key_is_found_however_an_editor_has_saved_it() {
        let (key, file) = (age::pq::Identity::generate().to_string(), tempfile::NamedTempFile::new().unwrap());
        for text in ["\u{feff}# created\r\nKEY\r\n", "  KEY \t\n \n", "# created\rKEY\r"] {
            std::fs::write(&file, text.replace("KEY", key.expose_secret())).unwrap();
            assert_eq!(Identities::load(&[file.path().to_owned()]).unwrap().0.len(), 1, "{text:?}");
        }
    }
}
