//! `watch` against a server whose stream is damaged.

use std::{
    io::{Read, Write},
    net::TcpListener,
    thread,
};

use crate::ctl_alone;

const HEAD: &[u8] = b"HTTP/1.1 200 OK\r\ncontent-type: text/event-stream\r\nconnection: close\r\n\r\n";

/// Answers the first request with `start` and then `filler` without end, and the second with a stream that ends the
/// command. Returns the server's address.
fn serve(start: &'static [u8], filler: &'static [u8]) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
    let address = listener.local_addr().expect("an address").to_string();
    thread::spawn(move || {
        for (start, filler) in [(start, filler), (b"event: compacted\ndata: {}\n\n", b":\n")] {
            let (mut socket, _) = listener.accept().expect("a client");
            assert!(socket.read(&mut [0; 4096]).expect("a request") > 0);
            socket.write_all(&[HEAD, start].concat()).expect("a client that reads");
            let chunk = filler.repeat(1 << 12);
            while socket.write_all(&chunk).is_ok() {}
        }
    });
    address
}

#[test]
fn a_damaged_stream_is_opened_again_after_its_last_whole_event() {
    for (start, filler, why) in [
        (&b"id: 7\ndata: {}\n\nid: 8\ndata: "[..], &b"one endless line"[..], "an event that is too long"),
        (b"id: 7\ndata: {}\n\nid: 8\n", b"data: lines without an empty one\n", "an event that is too long"),
        (b"id: 7\ndata: {}\n\nid: 8\ndata: \xff\n\n", b":\n", "not UTF-8"),
    ] {
        ctl_alone(&["--address", &serve(start, filler), "watch"]).expect(1).says(why).says("after revision 7");
    }
}
