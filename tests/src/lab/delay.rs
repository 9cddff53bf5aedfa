//! Links with a fixed delay between network namespaces, for kernels without netem.
//!
//! Each namespace has a TUN device, and threads carry the IP packets between them. So handshakes and acknowledgements
//! are delayed too, for any program.

use std::{
    collections::BTreeMap,
    fs::File,
    io::{Read, Write},
    net::Ipv4Addr,
    num::NonZeroU64,
    sync::{
        Arc,
        mpsc::{Receiver, SyncSender, sync_channel},
    },
    thread,
    time::{Duration, Instant},
};

use anyhow::Context;
use rustix::ioctl::{Opcode, Updater, ioctl, opcode};

/// The network device of a host behind delayed links.
pub const DEVICE: &str = "zone";
/// Most packets in transit. Beyond that the kernel drops them, as a router does.
const IN_TRANSIT: usize = 16_384;
/// The device's default MTU.
const MAX_PACKET: usize = 1_500;

/// When it is due, and its bytes.
type Packet = (Instant, Vec<u8>);

/// Has the names of the namespaces. Dropping it removes their devices, which ends the threads.
#[derive(Debug)]
pub(super) struct DelayedLinks(Vec<String>);

impl DelayedLinks {
    /// Joins `hosts`, each an address, a namespace and its device. Packets to any other address are dropped.
    pub fn start(hosts: Vec<(Ipv4Addr, String, File)>, one_way: Duration) -> Self {
        let (sender, packets) = sync_channel(IN_TRANSIT);
        let (mut devices, mut namespaces) = (BTreeMap::new(), Vec::new());
        for (address, namespace, device) in hosts {
            let (device, sender) = (Arc::new(device), sender.clone());
            devices.insert(address, device.clone());
            namespaces.push(namespace);
            thread::spawn(move || receive(&device, one_way, &sender));
        }
        thread::spawn(move || deliver(&packets, &devices));
        Self(namespaces)
    }
}

impl Drop for DelayedLinks {
    fn drop(&mut self) {
        self.0.iter().for_each(|namespace| drop(super::ip(&["-n", namespace, "link", "del", DEVICE])));
    }
}

/// Creates the device in this thread's namespace.
#[allow(unsafe_code, reason = "only an ioctl attaches a TUN device")]
pub(super) fn open_device() -> anyhow::Result<File> {
    const TUNSETIFF: Opcode = opcode::write::<i32>(b'T', 202);
    const IFF_TUN_AND_NO_PI: u16 = 0x1001;
    let device = File::options().read(true).write(true).open("/dev/net/tun").context("cannot open /dev/net/tun")?;
    let mut request = [0_u8; 40];
    request[..DEVICE.len()].copy_from_slice(DEVICE.as_bytes());
    request[16..18].copy_from_slice(&IFF_TUN_AND_NO_PI.to_ne_bytes());
    // SAFETY: TUNSETIFF reads and writes a `struct ifreq`, which has at most 40 bytes: a name of 16, and then the
    // flags.
    unsafe { ioctl(&device, Updater::<TUNSETIFF, _>::new(&mut request)) }.context("cannot create a TUN device")?;
    Ok(device)
}

fn receive(mut device: &File, delay: Duration, packets: &SyncSender<Packet>) {
    let mut buffer = [0; MAX_PACKET];
    while let Ok(length) = device.read(&mut buffer)
        && packets.send((Instant::now() + delay, buffer[..length].to_vec())).is_ok()
    {}
}

fn deliver(packets: &Receiver<Packet>, devices: &BTreeMap<Ipv4Addr, Arc<File>>) {
    // Best effort: by default the kernel may wake a thread 50 µs late.
    let _ = rustix::thread::set_current_timer_slack(NonZeroU64::new(1));
    for (due, packet) in packets {
        if let Some(device) = destination(&packet).and_then(|address| devices.get(&address)) {
            thread::sleep(due.saturating_duration_since(Instant::now()));
            // A device that is down loses the packet.
            let _ = device.as_ref().write(&packet);
        }
    }
}

fn destination(packet: &[u8]) -> Option<Ipv4Addr> {
    let address: [u8; 4] = packet.get(16..20)?.try_into().ok()?;
    (packet[0] >> 4 == 4).then(|| address.into())
}
