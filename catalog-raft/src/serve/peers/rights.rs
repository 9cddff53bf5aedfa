//! What the holder of a certificate may do at the peer port.
//!
//! A replica may do everything that an operator may, since anyone who speaks Raft can read and write everything anyway.
//! A retired replica may only ask for the status and the members, from which it learns that it must stop.

use catalog_model::{
    protocol::Request as Control,
    rights::{Sender, permitted_sender},
    v2::Request,
};
use catalog_net::{
    frame::{Hello, Purpose},
    route::Route,
};
use cluster_tls::Principal;

use super::Peers;

impl Peers {
    /// Refuses a connection that `holder` may not open.
    pub(super) fn check_hello(&self, holder: Principal, hello: &Hello) -> Result<(), String> {
        if hello.purpose != Purpose::Client {
            self.security.retired.check(holder)?;
        }
        check_hello(holder, hello)
    }

    /// Refuses a request that `holder` may not send.
    pub(super) fn check_request(
        &self,
        holder: Principal,
        route: Option<Route>,
        request: &Request,
    ) -> Result<(), String> {
        if !matches!(request, Request::Control(Control::Status | Control::Members { .. })) {
            self.security.retired.check(holder)?;
        }
        check_route(holder, route)?;
        check_request(holder, request)
    }
}

/// Refuses a connection whose handshake names someone other than the certificate's `holder`, or a purpose that is not
/// permitted to the holder.
fn check_hello(holder: Principal, hello: &Hello) -> Result<(), String> {
    // An operator's tools choose their own names, so `archiver` counts as a claim only with an archiver's certificate.
    let named = Principal::parse(&hello.sender).filter(|named| *named != Principal::Archiver || *named == holder);
    let sender = named.unwrap_or(Principal::Operator);
    let replica = hello.sender_replica.map(|(id, _)| Principal::Catalog(id));
    if let Some(claimed) = [sender].into_iter().chain(replica).find(|claimed| *claimed != holder) {
        return Err(format!("the certificate is that of {holder}, not of {claimed}: use the sender's own"));
    }
    match (holder, hello.purpose) {
        (Principal::Catalog(_), _)
        | (_, Purpose::Client)
        | (Principal::Order(_) | Principal::Frontend(_) | Principal::Operator, Purpose::Watch)
        | (Principal::Operator | Principal::Archiver, Purpose::Backup) => Ok(()),
        (_, purpose) => Err(format!("the certificate of {holder} does not permit a connection for {purpose:?}")),
    }
}

/// Refuses a routed request that reports another replica's term: only a replica itself may say how it has voted.
fn check_route(holder: Principal, route: Option<Route>) -> Result<(), String> {
    match route {
        Some(Route::From(witness)) if holder != Principal::Catalog(witness.id) => {
            Err(format!("the certificate is that of {holder}, not of {}", Principal::Catalog(witness.id)))
        }
        _ => Ok(()),
    }
}

/// Refuses a request that the role of the certificate's `holder` does not permit.
fn check_request(holder: Principal, request: &Request) -> Result<(), String> {
    let asks_about_group =
        matches!(request, Request::Control(Control::ReadIndex { .. } | Control::Status | Control::Members { .. }));
    let (what, sender) = match holder {
        Principal::Catalog(_) | Principal::Operator => return Ok(()),
        Principal::Archiver if asks_about_group => return Ok(()),
        Principal::Archiver => return Err(format!("{holder} may take backups and read the log, nothing else")),
        Principal::Order(_) => ("submit orders", Sender::OrderServer),
        Principal::Frontend(_) => ("change items", Sender::FrontEnd),
    };
    let may = match request {
        Request::Submit { commands, .. } => commands.iter().all(|command| permitted_sender(&command.action) == sender),
        Request::Read { .. } => true,
        Request::Control(_) => asks_about_group,
    };
    if may { Ok(()) } else { Err(format!("{holder} may {what} and read, nothing else")) }
}

#[cfg(test)]
mod tests {
    use catalog_net::route::Witness;

    use super::*;

    #[test]
    fn nobody_speaks_for_another_replica() {
        let route = Some(Route::From(Witness { id: 2, incarnation: 1, term: 1 }));
        assert!(check_route(Principal::Catalog(2), route).is_ok());
        for holder in [Principal::Catalog(3), Principal::Frontend(2), Principal::Operator] {
            assert!(check_route(holder, route).is_err(), "{holder}");
        }
    }
}
