//! The frames without a [`v2`](crate::v2) request, which only programs of 1.5.0 still send: for the status, the members
//! and a long list of the compatible routes. Delete this module together with [`ONLY_V2_FRAMES`].

use std::io;

use crate::{
    Item,
    encoding::{decode, encode},
    levels::Gate,
    protocol::Envelope,
    v2::{Data, ItemQuery, ReadScope, Request, Response},
};

/// A client that passes this gate sends none of these frames.
pub const ONLY_V2_FRAMES: Gate = Gate::since(12);
/// The kind of a bare request frame.
pub const REQUEST: u8 = 1;
/// The kind of a bare response frame.
const RESPONSE: u8 = 2;
/// The position of the variants for a read and its response.
const READ: u8 = 1;
/// The position of the variants for a list of items, in a read and in its data.
const ITEMS: u8 = 1;

/// Decodes the body of a bare request: a read of a list of items, or a control request.
///
/// # Errors
/// `InvalidData` for any other request.
pub fn decode_request(body: &[u8]) -> io::Result<Request> {
    let [READ, ITEMS, list @ ..] = body else { return decode(body).map(Request::Control) };
    let (topic, words, after, limit, at, wait_ms) = decode(list)?;
    let query = ItemQuery { without_profiles: true, ..ItemQuery::new(topic, words, after, limit) };
    Ok(Request::Read { scope: ReadScope::Items(query), at, wait_ms })
}

/// Encodes the response to the bare request `id`. Returns the frame's kind and payload.
pub fn encode_response(id: u64, response: Response) -> (u8, Vec<u8>) {
    let Response::Read { revision, data: Data::Items { items, more }, last } = response else {
        return (RESPONSE, encode(&Envelope { id, body: response.into_control() }));
    };
    let items: Vec<Item> = items.into_iter().map(|details| details.item).collect();
    (RESPONSE, encode(&Envelope { id, body: (READ, revision, ITEMS, items, more, last) }))
}

/// The bytes in these tests are those that 1.5.0 pinned for its own types.
#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        Version,
        golden::hex,
        protocol::{self, ReadAt, Refusal},
        v2::ItemDetails,
    };

    #[test]
    fn the_requests_of_1_5_0_are_understood() {
        let list = b"\x01\x01\x01\x04Dist\x01\x03rpc\x01\x01\x01\xfb\x2c\x01\x01\xfb\x2c\x01\xfb\xe8\x03";
        let query = ItemQuery::new(Some("Dist".into()), Some("rpc".into()), Some(1), Some(300));
        let scope = ReadScope::Items(ItemQuery { without_profiles: true, ..query });
        assert_eq!(decode_request(list).unwrap(), Request::Read { scope, at: ReadAt::AtLeast(300), wait_ms: 1000 });
        assert_eq!(decode_request(&[3]).unwrap(), Request::Control(protocol::Request::Status));
        assert_eq!(decode_request(&[4, 0]).unwrap(), Request::Control(protocol::Request::Members { of_leader: false }));
    }

    #[test]
    fn the_responses_have_the_bytes_of_1_5_0() {
        let version = Version { revision: 300, n: 5 };
        let item =
            Item { item_number: 7, title: "RPCs".into(), topic: "Dist".into(), cost: 51, quantity: 1000, version };
        let data = Data::Items { items: vec![ItemDetails::new(item)], more: true };
        for (response, bytes) in [
            (
                Response::Read { revision: 300, data, last: false },
                "0901fb2c010101070452504373044469737433fbe803fb2c01050100",
            ),
            (Response::Refused(Refusal::Overloaded), "090401"),
            (protocol::Response::ReadIndex(300).into(), "0902fb2c01"),
        ] {
            let (kind, payload) = encode_response(9, response);
            assert_eq!((kind, hex(&payload).as_str()), (2, bytes));
        }
    }
}
