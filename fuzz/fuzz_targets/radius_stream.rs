//! What comes by a connection: packets one behind the other, each of which is then read as one.

#![no_main]

use libfuzzer_sys::fuzz_target;
use watchword_radius::packet::Packet;
use watchword_radius::stream::read_packet;

fuzz_target!(|bytes: &[u8]| {
    let runtime = tokio::runtime::Builder::new_current_thread().build().expect("a runtime");
    let (mut rest, mut packet, mut read) = (bytes, Vec::new(), 0);
    while let Ok(true) = runtime.block_on(read_packet(&mut rest, &mut packet)) {
        read += packet.len();
        assert!(bytes[..read].ends_with(&packet), "nothing is left out or made up");
        if let Ok(parsed) = Packet::parse(&packet) {
            assert_eq!(parsed.bytes(), packet);
        }
    }
    assert!(read <= bytes.len());
});
