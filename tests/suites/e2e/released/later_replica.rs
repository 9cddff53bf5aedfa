//! Stands between clients and a real replica, and acts as a replica of a later version would: every "out of stock"
//! becomes an outcome that the client does not know, and every order in the journal gets such a kind.

use std::io;

use catalog_model::{
    levels::NEWEST_LEVEL,
    protocol::Envelope,
    v2::{self, Data, EntryKind, Outcome, Response, UnrecognizedOutcome},
    wire::{SIZED_RESPONSE, decode_response, encode_response},
};
use catalog_net::frame::{self, Connected, write_frame};
use tests::TIMEOUT;
use tokio::net::{TcpListener, TcpStream};
use tokio_util::task::AbortOnDropHandle;

/// Returns its address, and its task.
pub async fn start(replica: &str) -> (String, AbortOnDropHandle<()>) {
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a free port");
    let (address, replica) = (listener.local_addr().expect("an address").to_string(), replica.to_owned());
    let task = tokio::spawn(async move {
        while let Ok((client, _)) = listener.accept().await {
            tokio::spawn(relay(client, replica.clone()));
        }
    });
    (address, AbortOnDropHandle::new(task))
}

async fn relay(client: TcpStream, replica: String) -> io::Result<()> {
    let (hello, mut requests, mut to_client) = frame::accept(client).await?;
    let Connected { id, incarnation, reader: mut responses, writer: mut to_replica } =
        frame::connect(&replica, &hello, TIMEOUT).await?;
    frame::welcome(&mut to_client, id, incarnation, NEWEST_LEVEL).await?;
    loop {
        tokio::select! {
            request = requests.next() => {
                let Some(request) = request? else { return Ok(()) };
                write_frame(&mut to_replica, request.kind, &request.payload).await?;
            }
            response = responses.next() => {
                let Some(response) = response? else { return Ok(()) };
                let (kind, payload) = rewrite(response.kind, &response.payload)?;
                write_frame(&mut to_client, kind, &payload).await?;
            }
        }
    }
}

fn rewrite(kind: u8, payload: &[u8]) -> io::Result<(u8, Vec<u8>)> {
    if ![v2::RESPONSE, SIZED_RESPONSE].contains(&kind) {
        return Ok((kind, payload.to_vec()));
    }
    let Envelope { id, mut body } = decode_response(kind, payload)?;
    match &mut body {
        Response::Submitted(submitted) => {
            let refusals =
                submitted.answers.iter_mut().filter(|answer| matches!(answer.outcome, Outcome::OutOfStock { .. }));
            refusals.for_each(|answer| answer.outcome = Outcome::Unrecognized(UnrecognizedOutcome::new(false)));
        }
        Response::Read { data: Data::Journal(page), .. } => {
            let orders = page.entries.iter_mut().filter(|entry| entry.kind == EntryKind::Order);
            orders.for_each(|entry| entry.kind = EntryKind::Unrecognized);
        }
        _ => {}
    }
    Ok(encode_response(id, body))
}
