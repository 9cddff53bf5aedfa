//! Arguments of `webhook`.

use catalog_model::v2::MAX_WEBHOOK_BATCH;
use clap::{Args, Subcommand, value_parser};

use super::values::KeyOption;
use crate::key;

/// The subcommands of `webhook`.
#[derive(Debug, Subcommand)]
pub enum WebhookAction {
    /// List the webhooks, with their state and how many seconds their deliveries are behind
    List,
    /// Add a webhook that sends events to a URL, and print the secret that signs the events
    Add {
        /// The URL that receives the events. Its address must be allowed in the layout's table `webhooks`
        url: String,
        /// The events to send: one type such as order.placed, a family such as 'order.*', or '*' for all journal
        /// events. Can be repeated. item.changed cannot be combined with other types
        #[arg(long = "type", value_name = "TYPE", required = true, value_delimiter = ',')]
        types: Vec<String>,
        /// Where to start: with new events (now, the default), with the oldest event (start), or after the event with
        /// this cursor
        #[arg(long, value_name = "now|start|CURSOR")]
        after: Option<String>,
        /// The most events to send in one request, from 1 (the default) to 1000
        #[arg(long, value_name = "COUNT", value_parser = batch())]
        batch: Option<u32>,
        /// An HTTP header to send with each request, such as 'Authorization: Bearer abc'. Its value is kept secret. Can
        /// be repeated
        #[arg(long = "header", value_name = "NAME: VALUE")]
        headers: Vec<String>,
        #[command(flatten)]
        key: KeyOption,
    },
    /// Show one webhook, with its last failed delivery
    Show {
        /// The id of the webhook, as shown by catalogctl webhook list
        #[arg(value_parser = key::parse)]
        id: String,
    },
    /// Change a webhook's URL, event types, headers or batch size
    #[command(group(clap::ArgGroup::new("settings").required(true).multiple(true)))]
    Change {
        #[command(flatten)]
        webhook: WebhookWrite,
        /// The new URL that receives the events
        #[arg(long, group = "settings")]
        url: Option<String>,
        /// The event types to send, such as order.placed or 'order.*'. Can be repeated, and replaces all current types
        #[arg(long = "type", value_name = "TYPE", value_delimiter = ',', group = "settings")]
        types: Vec<String>,
        /// The most events to send in one request, from 1 to 1000
        #[arg(long, value_name = "COUNT", value_parser = batch(), group = "settings")]
        batch: Option<u32>,
        /// An HTTP header to send with each request, such as 'Authorization: Bearer abc'. Can be repeated, and replaces
        /// all current headers
        #[arg(long = "header", value_name = "NAME: VALUE", group = "settings")]
        headers: Vec<String>,
        /// Remove all headers that were set with --header
        #[arg(long, group = "settings", conflicts_with = "headers")]
        no_headers: bool,
    },
    /// Pause a webhook. No event is lost: sending continues with catalogctl webhook resume
    Pause(WebhookWrite),
    /// Resume a paused webhook where it stopped, or retry a failed delivery now
    Resume(WebhookWrite),
    /// Move a webhook's position, to send past events again or to skip undelivered events
    Seek {
        #[command(flatten)]
        webhook: WebhookWrite,
        /// The new position: now skips all undelivered events, start sends all events again, and a cursor continues
        /// after the event with that cursor
        #[arg(value_name = "now|start|CURSOR")]
        after: String,
    },
    /// Send one event of the type webhook.test. Exits with 1 if the receiver does not accept it
    Test {
        /// The id of the webhook, as shown by catalogctl webhook list
        #[arg(value_parser = key::parse)]
        id: String,
    },
    /// Replace a webhook's signing secret. For one day, events are signed with both the old and the new secret
    Rotate(WebhookWrite),
    /// Remove a webhook, so that no more events are sent to its URL
    Remove(WebhookWrite),
}

/// The arguments of every subcommand that changes a webhook: its id and the idempotency key.
#[derive(Debug, Args)]
pub struct WebhookWrite {
    /// The id of the webhook, as shown by catalogctl webhook list
    #[arg(value_parser = key::parse)]
    pub id: String,
    #[command(flatten)]
    pub key: KeyOption,
}

fn batch() -> impl clap::builder::TypedValueParser<Value = u32> {
    value_parser!(u32).range(1..=i64::from(MAX_WEBHOOK_BATCH))
}
