//! `hold`, `holds`, `extend`, `release` and `buy --hold`.

use http_api::json::{Hold, HoldChange, HoldPage, HoldPurchase, HoldState, NewHold};
use item_files::CsvRow;
use jiff::tz::TimeZone;
use plain_text::shown;
use report_files::{
    Prices,
    orders::{with_line, with_line_and_kit},
};
use reqwest::Method;
use server_kit::table::Align;

use super::{
    Tools, body,
    doubts::{self, Draft, Subject},
    listing::{Listed, Listing},
    orders, waiting,
};
use crate::{
    cli,
    failure::Failure,
    http::{RequestError, StoreRequest, path_with},
    key::{self, Key},
};

pub async fn hold(tools: &mut Tools, hold: &cli::Hold) -> Result<(), Failure> {
    let key = hold.key.get();
    let (locations, split) = hold.source.fields();
    let body = body(&NewHold {
        channel: hold.buyer.channel.clone(),
        locations,
        split,
        lines: orders::new_lines(&hold.lines)?,
        discount: hold.discount.map(Into::into),
        seconds: Some(u64::from(hold.duration.seconds).into()),
        customer: hold.buyer.customer.clone(),
        note: hold.buyer.note.clone(),
        reference: hold.buyer.reference.clone(),
        replaces: hold.replaces.as_deref().map(key::order_id),
        grace_seconds: hold.grace.map(Into::into),
        wait: hold.waiting.wait.then_some(true),
        claim_seconds: hold.waiting.claim_seconds.map(Into::into),
        wait_seconds: hold.waiting.wait_seconds.map(Into::into),
    });
    let request = StoreRequest::post(path_with("/v1/holds", hold.lost.query()), body, &key.text);
    let answer = super::items::write(tools, request, &key).await?;
    if hold.waiting.wait {
        return report_place(tools, answer.json()?, hold.waiting.follow).await;
    }
    print(tools, &answer.json()?).await
}

/// Prints a waiting-list entry. With `follow`, first waits until the entry stops waiting. Fails if the entry has ended
/// without holding any units.
async fn report_place(tools: &mut Tools, mut place: Hold, follow: bool) -> Result<(), Failure> {
    // Clear the flag, so that an ended entry exits as a definite refusal although the write that joined the list
    // succeeded.
    let has_written = std::mem::take(&mut tools.has_written);
    if follow {
        place = waiting::follow(tools, place).await?;
    }
    let why = match state(&place) {
        HoldState::Held | HoldState::Waiting => {
            tools.has_written = has_written;
            return print(tools, &place).await;
        }
        HoldState::Ended => "the hold has ended: join again with a new key",
        HoldState::SoldOut => {
            "sold out: too few units are left for this waiting-list entry, so it has ended; join again with a new key when there is more stock"
        }
        HoldState::TimedOut => "the place's --wait-seconds are over: join again with a new key",
        HoldState::Withdrawn => "the item was withdrawn, and its waiting list has ended: choose another item",
    };
    print(tools, &place).await?;
    Err(Failure::refused(why))
}

/// Returns the state of a hold, which the JSON type has as an optional field.
fn state(hold: &Hold) -> HoldState {
    hold.state.unwrap_or(HoldState::Held)
}

pub async fn buy(tools: &mut Tools, hold: &str, args: &cli::Buy) -> Result<(), Failure> {
    let path = orders::purchase_path(&(key::path("/v1/holds", hold) + "/order"), args);
    let purchase = HoldPurchase { shipped: args.shipped.then_some(true), locations: args.source.fields().0 };
    let mut draft = Draft::new(Subject::Purchase, Method::POST, path, &purchase, Key::fresh());
    let sent = doubts::send(tools, &mut draft).await;
    let failed = |mut error: RequestError, _: &Key| {
        if let RequestError::Refused { problem, .. } = &mut error
            && problem.code == "out-of-stock"
            && !args.ahead
        {
            problem.detail = format!("the hold has ended, and its units are sold: {}", problem.detail);
        }
        tools.repeatable_failed(error)
    };
    let answer = sent.map_err(|stop| stop.into_failure(&draft, failed))?;
    orders::print(tools, &answer.json()?).await
}

pub async fn extend(tools: &mut Tools, hold: &str, seconds: u32) -> Result<(), Failure> {
    let body = body(&HoldChange { seconds: u64::from(seconds).into() });
    let request = StoreRequest::patch(key::path("/v1/holds", hold), body, &key::fresh());
    let answer = tools.write(&request).await.map_err(|error| tools.repeatable_failed(error))?;
    print(tools, &answer.json()?).await
}

pub async fn release(tools: &mut Tools, hold: &str) -> Result<(), Failure> {
    match tools.write(&StoreRequest::delete(key::path("/v1/holds", hold), &key::fresh())).await {
        Ok(_) => {}
        // The hold is gone because an earlier attempt, whose response was lost, has released it.
        Err(RequestError::Refused { problem, doubt: true })
            if problem.code == "no-such-hold" && problem.flag("released") => {}
        Err(error) => return Err(tools.repeatable_failed(error)),
    }
    let id = key::order_id(hold);
    tools.out.json_or_line(&serde_json::json!({"id": id, "released": true}), format_args!("hold {id} is released"))
}

pub async fn show(tools: &mut Tools, id: &str, follow: bool) -> Result<(), Failure> {
    let hold: Hold = tools.store.read(StoreRequest::get(key::path("/v1/holds", id))).await?;
    if follow { report_place(tools, hold, true).await } else { print(tools, &hold).await }
}

async fn print(tools: &mut Tools, hold: &Hold) -> Result<(), Failure> {
    if tools.out.is_json() {
        return tools.out.json(hold);
    }
    let (kind, status) = match state(hold) {
        HoldState::Held => ("hold", format!("{} s left", hold.seconds_left)),
        HoldState::Ended => ("hold", "has ended".to_owned()),
        HoldState::Waiting => ("place", waiting::standing(hold)),
        ended => ("place", ended.to_string()),
    };
    let prices = tools.prices().await.of_record(hold.currency.as_deref());
    tools.out.line(format_args!("{kind} {}, {status}, total {}", hold.id, prices.format(hold.total)))?;
    orders::print_lines(tools, &hold.basket, &hold.lines, prices)?;
    orders::print_amount(tools, "discount", hold.discount, prices)?;
    orders::print_texts(tools, [&hold.channel, &hold.reference, &hold.customer, &hold.note])?;
    hold.by.as_deref().map_or(Ok(()), |by| tools.out.line(format_args!("by: {}", shown(by))))
}

pub async fn list(tools: &mut Tools, args: cli::Holds) -> Result<(), Failure> {
    let filters = vec![
        ("customer", args.customer),
        ("reference", args.reference),
        ("by", args.by),
        ("item", tools.item_filter(args.item.as_ref()).await?.map(|number| number.to_string())),
        ("state", (args.state != "held").then_some(args.state)),
    ];
    let mut listing = Listing::new("/v1/holds", filters, args.after, args.limit, TimeZone::system());
    listing.print(tools, |page: HoldPage| page.holds).await?;
    listing.finish(tools, "no holds")
}

impl Listed<7> for Hold {
    const COLUMNS: [(&'static str, Align); 7] = [
        ("HOLD", Align::Left),
        ("SECONDS LEFT", Align::Right),
        ("TOTAL", Align::Right),
        ("ITEMS", Align::Left),
        ("CUSTOMER", Align::Left),
        ("STATE", Align::Left),
        ("BY", Align::Left),
    ];
    const CSV_HEADER: &'static str = "hold,time,state,seconds_left,position,customer,note,item_number,sku,title,quantity,unit_price,amount,currency,options,reference,day,line,kit,by";

    fn time_and_currency(&self) -> (&str, Option<&str>) {
        (&self.time, self.currency.as_deref())
    }

    fn table_rows(&self, prices: Prices) -> Vec<[String; 7]> {
        let items = orders::ordered_items(&self.basket, &self.lines);
        let customer = self.customer.clone().unwrap_or_default();
        let state = match state(self) {
            HoldState::Waiting => waiting::standing(self),
            other => other.to_string(),
        };
        let by = self.by.clone().unwrap_or_default();
        vec![[self.id.clone(), self.seconds_left.to_string(), prices.format(self.total), items, customer, state, by]]
    }

    fn csv_rows(&self, prices: Prices, day: Option<&str>) -> Vec<CsvRow> {
        let position = self.position.map(|position| position.to_string()).unwrap_or_default();
        let hold = CsvRow::default().text(&*self.id).text(&*self.time).text(&*state(self).to_string());
        let hold =
            hold.number(self.seconds_left).number(position).text(self.customer.as_deref()).text(self.note.as_deref());
        let row = |line| {
            let row = with_line(hold.clone(), line, prices).options(&line.options.0).text(self.reference.as_deref());
            with_line_and_kit(row.text(day), line, &self.basket).text(self.by.as_deref())
        };
        self.lines.iter().map(row).collect()
    }
}
