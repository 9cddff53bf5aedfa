//! The tables `tls` and `roles` of a layout.

use std::{fmt, path::PathBuf, str::FromStr};

use serde::{Deserialize, Serialize};

#[derive(Debug, Clone, PartialEq, Eq, Deserialize, Serialize)]
#[serde(deny_unknown_fields, default)]
pub struct Tls {
    /// The folder of the certificates. Default `tls`, relative to the layout's file.
    pub folder: PathBuf,
    /// Whether unencrypted connections are also opened and accepted, while a running cluster migrates to TLS. Default
    /// false.
    pub also_plain: bool,
}

impl Default for Tls {
    fn default() -> Self {
        Self { folder: "tls".into(), also_plain: false }
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Deserialize, Serialize)]
#[serde(deny_unknown_fields, default)]
pub struct Roles {
    /// The token file. Default `tokens.toml`, relative to the layout's file.
    pub tokens: PathBuf,
    /// The rights that a request has without any token. Default none.
    pub anyone: Vec<Right>,
}

impl Default for Roles {
    fn default() -> Self {
        Self { tokens: "tokens.toml".into(), anyone: Vec::new() }
    }
}

/// What a client may do.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Deserialize, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Right {
    /// Read items and stock, and watch changes. Shows nothing about customers.
    Browse,
    /// Read items, orders and holds, and watch changes.
    Read,
    /// Order, hold, return and cancel; read one order or hold by its id.
    Buy,
    /// Add, change and withdraw items.
    Edit,
    /// See metrics and the cluster, and drop cached responses.
    Operate,
    /// Count, receive, transfer and ship, and correct shipments.
    Stock,
    /// Together with the right `Buy`: set the amounts of an order, and record refunds.
    Price,
}

impl Right {
    pub const ALL: [Self; 7] =
        [Self::Browse, Self::Read, Self::Buy, Self::Edit, Self::Operate, Self::Stock, Self::Price];

    /// Whether this right permits everything that the right `needed` permits.
    pub fn includes(self, needed: Self) -> bool {
        self == needed || matches!((self, needed), (Self::Read, Self::Browse) | (Self::Edit, Self::Stock | Self::Price))
    }
}

impl fmt::Display for Right {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Browse => "browse",
            Self::Read => "read",
            Self::Buy => "buy",
            Self::Edit => "edit",
            Self::Operate => "operate",
            Self::Stock => "stock",
            Self::Price => "price",
        })
    }
}

impl FromStr for Right {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let found = Self::ALL.into_iter().find(|right| right.to_string().eq_ignore_ascii_case(text.trim()));
        found.ok_or("the rights are browse, read, buy, price, stock, edit and operate")
    }
}
