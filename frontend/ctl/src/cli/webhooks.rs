//! Arguments of `webhook`.

use catalog_model::v2::MAX_WEBHOOK_BATCH;
use clap::{Args, Subcommand, value_parser};

use super::values::KeyOption;
use crate::key;

/// What `webhook` does.
#[derive(Debug, Subcommand)]
pub enum WebhookAction {
    /// List the subscriptions, with their state and lag
    List,
    /// Subscribe a URL to events, and print the secret that signs them
    Add {
        /// The URL that receives the events. The layout must allow its address, in the table webhooks
        url: String,
        /// order.placed, a family such as 'order.*', '*' for the whole journal, or item.changed alone. Repeat it for several
        #[arg(long = "type", value_name = "TYPE", required = true, value_delimiter = ',')]
        types: Vec<String>,
        /// The first events to send: those from now on (the default), all from the start, or those after a cursor
        #[arg(long, value_name = "now|start|CURSOR")]
        after: Option<String>,
        /// The most events in one request. 1 by default
        #[arg(long, value_name = "COUNT", value_parser = batch())]
        batch: Option<u32>,
        /// A header for each request, which is kept secret. Repeat it for several
        #[arg(long = "header", value_name = "NAME: VALUE")]
        headers: Vec<String>,
        /// The key of this change.
        #[command(flatten)]
        key: KeyOption,
    },
    /// Show one subscription, with its last failure
    Show {
        /// Id of the subscription, from catalogctl webhook list
        #[arg(value_parser = key::parse)]
        id: String,
    },
    /// Change the URL, the types, the headers or the size of batches
    #[command(group(clap::ArgGroup::new("settings").required(true).multiple(true)))]
    Change {
        /// The subscription.
        #[command(flatten)]
        webhook: WebhookWrite,
        /// The URL that receives the events
        #[arg(long, group = "settings")]
        url: Option<String>,
        /// The event types, which replace the current ones
        #[arg(long = "type", value_name = "TYPE", value_delimiter = ',', group = "settings")]
        types: Vec<String>,
        /// The most events in one request
        #[arg(long, value_name = "COUNT", value_parser = batch(), group = "settings")]
        batch: Option<u32>,
        /// The headers, which replace the current ones
        #[arg(long = "header", value_name = "NAME: VALUE", group = "settings")]
        headers: Vec<String>,
        /// Remove all headers
        #[arg(long, group = "settings", conflicts_with = "headers")]
        no_headers: bool,
    },
    /// Stop sending. No event is lost
    Pause(WebhookWrite),
    /// Continue a paused subscription where it stopped, or retry a failed delivery now
    Resume(WebhookWrite),
    /// Replay events, or skip them
    Seek {
        /// The subscription.
        #[command(flatten)]
        webhook: WebhookWrite,
        /// now skips all that is not delivered, start replays everything, and a cursor continues after that event
        #[arg(value_name = "now|start|CURSOR")]
        after: String,
    },
    /// Send one event of the type webhook.test. Exits with 1 if the receiver does not accept it
    Test {
        /// Id of the subscription, from catalogctl webhook list
        #[arg(value_parser = key::parse)]
        id: String,
    },
    /// Make a new secret. For one day, events are signed with both the old and the new secret
    Rotate(WebhookWrite),
    /// Remove a subscription
    Remove(WebhookWrite),
}

/// The subscription to change.
#[derive(Debug, Args)]
pub struct WebhookWrite {
    /// Id of the subscription, from catalogctl webhook list
    #[arg(value_parser = key::parse)]
    pub id: String,
    /// The key of this change.
    #[command(flatten)]
    pub key: KeyOption,
}

fn batch() -> impl clap::builder::TypedValueParser<Value = u32> {
    value_parser!(u32).range(1..=i64::from(MAX_WEBHOOK_BATCH))
}
