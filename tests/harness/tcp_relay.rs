//! A TCP relay in front of a server, which fails in the middle of an answer when a test says so.

use std::io::{self, Read, Write};
use std::net::{Shutdown, SocketAddr, TcpListener, TcpStream};
use std::sync::{Arc, Condvar, Mutex};
use std::thread;

use super::DEADLINE;

/// A running relay.
pub struct TcpRelay {
    /// Its address.
    pub address: SocketAddr,
    shared: Arc<Shared>,
}

/// What happens to a connection once the server has sent this many bytes on it.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum RelayFault {
    /// It stays open, and nothing more arrives until the fault ends.
    HangAfter(usize),
    /// It is closed.
    CutAfter(usize),
}

#[derive(Default)]
struct Shared {
    state: Mutex<RelayState>,
    changed: Condvar,
}

#[derive(Default)]
struct RelayState {
    fault: Option<RelayFault>,
    has_struck: bool,
    bytes: usize,
}

impl TcpRelay {
    /// Starts a relay that passes everything on.
    pub fn to(server: SocketAddr) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
        let address = listener.local_addr().expect("an address");
        let relay = Self { address, shared: Arc::default() };
        let shared = relay.shared.clone();
        thread::spawn(move || {
            for client in listener.incoming().flatten() {
                let shared = shared.clone();
                // An error ends this connection, as it would without the relay.
                thread::spawn(move || shared.relay(&client, server));
            }
        });
        relay
    }

    /// Sets the fault of all connections, or ends it. Open connections count their bytes from here.
    pub fn set(&self, fault: Option<RelayFault>) {
        let mut state = self.shared.state.lock().expect("no thread panics");
        (state.fault, state.has_struck) = (fault, false);
        self.shared.changed.notify_all();
    }

    /// Waits until the fault has hit a connection.
    pub fn wait_for_fault(&self) {
        let state = self.shared.state.lock().expect("no thread panics");
        let waited = self.shared.changed.wait_timeout_while(state, DEADLINE, |it| !it.has_struck);
        assert!(waited.expect("no thread panics").0.has_struck, "no answer is that long");
    }

    /// Returns how many bytes the server has sent through the relay.
    pub fn bytes(&self) -> usize {
        self.shared.state.lock().expect("no thread panics").bytes
    }
}

impl Shared {
    fn relay(&self, client: &TcpStream, server: SocketAddr) -> io::Result<()> {
        let server = TcpStream::connect(server)?;
        client.set_nodelay(true)?;
        server.set_nodelay(true)?;
        thread::scope(|scope| {
            scope.spawn(|| {
                _ = io::copy(&mut &*client, &mut &server);
                _ = server.shutdown(Shutdown::Both);
            });
            _ = self.pass_answers(&server, client);
            client.shutdown(Shutdown::Both)
        })
    }

    fn pass_answers(&self, mut server: &TcpStream, mut client: &TcpStream) -> io::Result<()> {
        let (mut buffer, mut sent, mut fault) = ([0; 4096], 0, None);
        loop {
            let length = server.read(&mut buffer)?;
            if length == 0 {
                return Ok(());
            }
            let mut state = self.state.lock().expect("no thread panics");
            if state.fault != fault {
                (sent, fault) = (0, state.fault);
            }
            sent += length;
            state.bytes += length;
            if let Some(RelayFault::HangAfter(limit) | RelayFault::CutAfter(limit)) = fault
                && sent > limit
            {
                state.has_struck = true;
                self.changed.notify_all();
                if fault == Some(RelayFault::CutAfter(limit)) {
                    return Ok(());
                }
                state = self.changed.wait_while(state, |it| it.fault == fault).expect("no panic");
            }
            drop(state);
            client.write_all(&buffer[..length])?;
        }
    }
}
