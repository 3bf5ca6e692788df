//! Ports that stay free until they are used.

use std::net::{SocketAddr, TcpListener, UdpSocket};
use std::ops::Range;
use std::sync::Mutex;

/// These ports are below the range from which the system chooses. So no connection takes one of
/// them in between.
const PORTS: Range<u16> = 12_000..32_000;
/// How many ports a process reserves at a time.
const BLOCK: u16 = 40;

/// The ports that this process has reserved, and not handed out yet.
static RESERVED: Mutex<Range<u16>> = Mutex::new(0..0);

/// Returns a port of 127.0.0.1 that is free, for UDP and for TCP.
pub fn free_port() -> SocketAddr {
    let mut reserved = RESERVED.lock().expect("a lock");
    loop {
        let Some(port) = reserved.next() else {
            *reserved = reserve_block();
            continue;
        };
        let address = SocketAddr::from(([127, 0, 0, 1], port));
        if UdpSocket::bind(address).is_ok() && TcpListener::bind(address).is_ok() {
            return address;
        }
    }
}

/// A process that listens on the first port of a block may use the others, even while nothing
/// listens there.
fn reserve_block() -> Range<u16> {
    let firsts: Vec<u16> = PORTS.step_by(usize::from(BLOCK)).collect();
    let mine = usize::try_from(std::process::id()).expect("a number") % firsts.len();
    let mut firsts = firsts.iter().cycle().skip(mine).take(firsts.len());
    let guard = firsts.find_map(|&port| TcpListener::bind(("127.0.0.1", port)).ok());
    let guard = guard.expect("free ports");
    let first = guard.local_addr().expect("an address").port();
    // It listens until the process ends.
    std::mem::forget(guard);
    first + 1..first + BLOCK
}
