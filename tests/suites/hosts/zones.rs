//! The delayed links that the benchmarks use.

use std::{
    io::{Read, Write},
    net::{TcpListener, TcpStream},
    time::{Duration, Instant},
};

use tests::lab::{Lab, unavailable};

/// A busy machine can only make it slower.
#[test]
fn connecting_and_responding_each_take_a_round_trip() {
    if let Some(why) = unavailable() {
        return tests::skip(why);
    }
    let (hosts, round_trip) = (["10.77.0.1", "10.77.0.2"], Duration::from_millis(200));
    let lab = Lab::zones(&hosts, round_trip).unwrap();
    let listener = {
        let _there = lab.enter(hosts[1]);
        TcpListener::bind((hosts[1], 0)).unwrap()
    };
    let (address, sent) = (listener.local_addr().unwrap(), [7; 10_000]);
    std::thread::spawn(move || {
        let (stream, _) = listener.accept().unwrap();
        std::io::copy(&mut &stream, &mut &stream)
    });
    let (_here, began) = (lab.enter(hosts[0]), Instant::now());
    let (mut stream, mut echoed) = (TcpStream::connect(address).unwrap(), [0; 10_000]);
    assert!(began.elapsed() >= round_trip);
    stream.write_all(&sent).and_then(|()| stream.read_exact(&mut echoed)).unwrap();
    assert!(began.elapsed() >= round_trip * 2 && echoed == sent);
}
