//! The `webhooks` section of the OpenAPI document, which describes the requests that a webhook's receiver gets.

use catalog_model::v2::{EVENT_TYPES, ITEM_CHANGED};
use utoipa::openapi::{
    ArrayBuilder, Content, HttpMethod, ObjectBuilder, OneOfBuilder, OpenApi, Ref, RefOr, Required, Response, Schema,
    path::{OperationBuilder, ParameterBuilder, ParameterIn},
    request_body::RequestBodyBuilder,
};

use crate::json::schema::{one_of, string};

fn named(name: &str) -> RefOr<Schema> {
    Ref::from_schema_name(name).into()
}

fn object<const N: usize>(fields: [(&str, RefOr<Schema>); N]) -> ObjectBuilder {
    fields.into_iter().fold(ObjectBuilder::new(), |object, (name, schema)| object.property(name, schema).required(name))
}

fn envelope(types: &[&str], data: RefOr<Schema>) -> ObjectBuilder {
    object([("type", one_of(types).into()), ("id", string().into()), ("timestamp", string().into()), ("data", data)])
}

pub(super) fn add(document: &mut OpenApi) {
    let schemas = &mut document.components.get_or_insert_default().schemas;
    let mut order_entry = schemas["JournalEntry"].clone();
    if let RefOr::T(Schema::Object(entry)) = &mut order_entry {
        entry.required.push("order".to_owned());
    }
    schemas.insert("OrderEntry".into(), order_entry);
    schemas.insert("RestoreNotice".into(), object([("resume_after", string().into())]).into());
    schemas.insert("WebhookProbe".into(), object([("webhook", string().into())]).into());
    let (orders, others): (Vec<_>, _) =
        EVENT_TYPES.iter().map(|(_, name)| *name).partition(|name| name.starts_with("order."));
    let mut event = OneOfBuilder::new()
        .description(Some("An event. Later versions add event types, which a receiver must accept."));
    for (name, types, data) in [
        ("OrderEvent", orders, "OrderEntry"),
        ("JournalEvent", others, "JournalEntry"),
        ("ItemEvent", vec![ITEM_CHANGED], "ChangedItem"),
        ("RestoreEvent", vec!["store.restored"], "RestoreNotice"),
        ("ProbeEvent", vec!["webhook.test"], "WebhookProbe"),
    ] {
        let schema = envelope(&types, named(data)).property("revision", named("Revision")).required("revision");
        schemas.insert(name.into(), schema.into());
        event = event.item(named(name));
    }
    schemas.insert("Event".into(), event.into());
    let events = object([("events", ArrayBuilder::new().items(named("Event")).into())]);
    schemas.insert("EventBatch".into(), envelope(&["batch"], events.into()).into());

    let header = |name| {
        let parameter = ParameterBuilder::new().name(name).parameter_in(ParameterIn::Header);
        parameter.required(Required::True).schema(Some(string())).build()
    };
    for (name, body, summary) in [
        ("event", "Event", "One event"),
        ("batch", "EventBatch", "Several events, if the subscription's `batch` is above 1"),
    ] {
        let body = RequestBodyBuilder::new().content("application/json", Content::new(Some(named(body))));
        let operation = OperationBuilder::new()
            .summary(Some(summary))
            // Client generators name a file after the tag. With the tag `webhooks`, the file for these operations would
            // overwrite the file with the calls that manage subscriptions.
            .tag("events")
            .parameters(Some(["webhook-id", "webhook-timestamp", "webhook-signature"].map(header)))
            .request_body(Some(body.required(Some(Required::True)).build()))
            .response("2XX", Response::new("Confirms the delivery."))
            .response(
                "410",
                Response::new("Pauses the subscription. After any other status except 2XX, the store retries."),
            );
        document.webhooks.get_or_insert_default().add_path_operation(name, vec![HttpMethod::Post], operation);
    }
}
