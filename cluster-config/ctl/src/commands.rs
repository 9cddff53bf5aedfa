//! Runs a parsed command line, by dispatching to the module that implements the command.

pub mod archive;
pub mod backup;
pub mod baskets;
pub mod bench;
pub mod cert;
mod change_batches;
mod change_plan;
pub mod channels;
pub mod deliveries;
mod doubts;
pub mod edits;
pub mod effects;
pub mod erase;
pub mod export;
mod holders;
pub mod holds;
pub mod import;
pub mod items;
pub mod journal;
pub mod limits;
pub mod listing;
pub mod lookup;
pub mod operate;
pub mod order_list;
pub mod orders;
pub mod past_stock;
mod reconciliation;
pub mod refunds;
mod reopen;
pub mod reported;
mod retention;
pub mod returns;
pub mod sales;
pub mod selection;
pub mod shell;
pub mod shipments;
pub mod shop;
pub mod status;
pub mod stock;
pub mod token;
pub mod undo;
pub mod upgrade;
pub mod waiting;
pub mod warehouse;
pub mod watch;
pub mod webhooks;

use serde::Serialize;

use crate::{
    cli::{Backup, Buy, Cli, Command, Holds, LocationAction, Orders, WebhookAction},
    command_line::CommandLine,
    failure::{Exit, Failure},
    http::{Answer, RequestError, Store, StoreRequest},
    key::Key,
    output::Output,
    privacy, warnings,
};

#[derive(Debug)]
pub struct Tools {
    pub store: Store,
    pub out: Output,
    /// Whether a write has succeeded. If so, a later failure must not exit with a status that means "nothing was done".
    has_written: bool,
    /// The currency in which prices are shown, cached after the first read of the shop's settings.
    prices: Option<report_files::Prices>,
    /// The command line to suggest for a retry. Answers to prompts are added to it as options.
    retry: CommandLine,
}

/// Returns the query parameter `read=linearizable` if `linearizable` is set.
fn read_query(linearizable: bool) -> Option<(&'static str, String)> {
    linearizable.then(|| ("read", "linearizable".to_owned()))
}

/// Serialises a request body as JSON.
fn body(document: &impl Serialize) -> Vec<u8> {
    serde_json::to_vec(document).expect("a struct of text and numbers is always JSON")
}

impl Tools {
    async fn write(&mut self, request: &StoreRequest) -> Result<Answer, RequestError> {
        let answer = self.store.send(request).await?;
        self.has_written = true;
        warnings::print(&answer);
        Ok(answer)
    }

    /// Converts a failed write into the command's failure. If the outcome is unknown, the message includes the command
    /// line that retries with the same idempotency key.
    fn write_failed(&self, error: RequestError, key: &Key) -> Failure {
        let again = self.retry.with_key(&key.text);
        let hint = format!(
            "run it again with the same key, and it takes effect once: {again} - the store remembers the key for at least 24 hours"
        );
        self.store.failed(error, Some(&hint))
    }

    /// Converts the error of a naturally idempotent write, which needs no key, into the command's failure. If the
    /// outcome is unknown, the message says to run the command again.
    fn repeatable_failed(&self, error: RequestError) -> Failure {
        self.store.failed(error, Some(&format!("run it again, as often as you like: {}", self.retry)))
    }
}

pub async fn run(cli: Cli) -> Result<(), Failure> {
    cli.check().map_err(Failure::usage)?;
    privacy::protect_output(&cli.command);
    let out = Output::new(cli.output);
    let environment = |name: &str| std::env::var(name).ok();
    let timeout = std::time::Duration::from_secs(cli.timeout);
    let command = match cli.command {
        Command::Completions { shell } => return shell::completions(out, shell),
        Command::Man { command, folder } => return shell::manual(out, command.as_deref(), folder.as_deref()),
        Command::Import(args) if args.dry_run => return import::check_only(&args, out),
        Command::Backup(Backup { check: Some(file), .. }) => return backup::check(out, &file),
        Command::Archive(action) => return archive::archive(out, action, || cli.cluster.layout(environment)).await,
        Command::Cert(action) => return cert::cert(out, &cli.cluster.layout(environment)?, action, timeout).await,
        Command::Token(action) => {
            let layout = cli.cluster.layout(environment)?;
            return token::run(out, &layout, action, cli.cluster.access.token.as_deref(), timeout).await;
        }
        command => command,
    };
    let store = Store::new(cli.cluster.find(environment)?, timeout)?;
    let mut tools = Tools { store, out, has_written: false, prices: None, retry: CommandLine::of_this_process() };
    let done = match command {
        Command::List { topic, options } => items::list(&mut tools, topic, None, &options).await,
        Command::Search { words, fuzzy, topic, options } => {
            items::list(&mut tools, topic, Some((words.join(" "), fuzzy)), &options).await
        }
        Command::Show { item, linearizable } => items::show(&mut tools, &item, linearizable).await,
        Command::SetCost { item, cost, price, why, key } => {
            items::set_cost(&mut tools, &item, cost, price.as_deref(), why.reason, &key.get()).await
        }
        Command::AddStock(args) => deliveries::add_stock(&mut tools, args).await,
        Command::Limit { item, units: None, .. } => limits::show(&mut tools, &item).await,
        Command::Limit { item, units: Some(limit), key } => limits::set(&mut tools, &item, limit, &key.get()).await,
        Command::SetStock(count) => stock::set_stock(&mut tools, &count).await,
        Command::Add(add) => items::add(&mut tools, &add).await,
        Command::Change(args) => edits::change(&mut tools, &args).await,
        Command::Currency { code, keep_prices, key } => shop::currency(&mut tools, code, keep_prices, key.get()).await,
        Command::Shop(args) => shop::shop(&mut tools, args).await,
        Command::Retention(args) => retention::show(&mut tools, args.preview).await,
        Command::Location { action } => warehouse::location(&mut tools, action.unwrap_or(LocationAction::List)).await,
        Command::Transfer(args) => warehouse::transfer(&mut tools, args).await,
        Command::Ship(args) => shipments::ship(&mut tools, args).await,
        Command::Shipment(action) => shipments::shipment(&mut tools, action).await,
        Command::Reallocate(args) => shipments::reallocate(&mut tools, args).await,
        Command::Withdraw(args) => edits::withdraw(&mut tools, &args).await,
        Command::Buy(ref args @ Buy { hold: Some(ref hold), .. }) => holds::buy(&mut tools, hold, args).await,
        Command::Buy(args) => orders::buy(&mut tools, &args).await,
        Command::Hold(hold) => holds::hold(&mut tools, &hold).await,
        Command::Holds(Holds { id: Some(id), follow, .. }) => holds::show(&mut tools, &id, follow).await,
        Command::Holds(Holds { summary: true, .. }) => holders::summary(&mut tools).await,
        Command::Holds(args) => holds::list(&mut tools, args).await,
        Command::WaitingList { item } => waiting::show(&mut tools, &item).await,
        Command::Open { item } => waiting::open(&mut tools, &item).await,
        Command::Extend { hold, duration } => holds::extend(&mut tools, &hold, duration.seconds).await,
        Command::Release { hold: None, by } => holders::release(&mut tools, &by.expect("clap requires it")).await,
        Command::Release { hold: Some(hold), .. } => holds::release(&mut tools, &hold).await,
        Command::Return(units) => returns::take_back(&mut tools, &units).await,
        Command::Refund(args) => refunds::refund(&mut tools, args).await,
        Command::Cancel { order, unless_bought, restock_shipped, why } => {
            returns::cancel(&mut tools, &order, unless_bought, restock_shipped, why.reason).await
        }
        Command::Orders(Orders { id: Some(id), .. }) => orders::show(&mut tools, &id).await,
        Command::Orders(args) => order_list::list(&mut tools, &args).await,
        Command::Journal(args) => journal::journal(&mut tools, &args).await,
        Command::Sales(args) => sales::sales(&mut tools, &args).await,
        Command::Stock(args) => past_stock::past_stock(&mut tools, &args).await,
        Command::EraseCustomer { customer } => erase::erase_customer(&mut tools, customer).await,
        Command::EraseOrder { order } => erase::erase_order(&mut tools, &order).await,
        Command::Channel(action) => channels::channel(&mut tools, action).await,
        Command::Watch { after, count } => watch::watch(&mut tools, after, count).await,
        Command::Webhook { action } => webhooks::webhook(&mut tools, action.unwrap_or(WebhookAction::List)).await,
        Command::Status { watch, production } => status::status(&mut tools, watch, production).await,
        Command::Import(args) => import::import(&mut tools, &args).await,
        Command::Undo(args) => undo::undo(&mut tools, &args).await,
        Command::Export { file, for_spreadsheet, raw, prices, location } => {
            export::export(&mut tools, file.as_deref(), export::reader(for_spreadsheet, raw), prices, location).await
        }
        Command::Bench(args) => bench::bench(&mut tools, &args).await,
        Command::Backup(wanted) => backup::backup(&mut tools, &wanted).await,
        Command::Reopen { yes } => reopen::reopen(&mut tools, yes).await,
        Command::Upgrade { action } => upgrade::upgrade(&mut tools, action).await,
        Command::Snapshot { node } => operate::snapshot(&mut tools, &node).await,
        Command::TransferLeader { node, force } => operate::transfer_leader(&mut tools, node.as_deref(), force).await,
        Command::Completions { .. }
        | Command::Man { .. }
        | Command::Archive(_)
        | Command::Cert(_)
        | Command::Token(_) => Ok(()),
    };
    // Flush even after a failure, so that the output up to that point is not lost.
    let flushed = tools.out.flush();
    done.and(flushed).map_err(|failure| match failure {
        Failure::Exit(Exit::Refused | Exit::Unavailable, why) if tools.has_written => Failure::unknown(format_args!(
            "the request was accepted, so do not repeat it with a new key, but its result cannot be shown: {why}"
        )),
        other => other,
    })
}
