//! What a RADIUS server says: what is taken for the client is well formed, and arrives as it was taken.

#![no_main]

use libfuzzer_sys::fuzz_target;
use watchword_radius::packet::{Code, Packet};
use watchword_radius::relay::{put_reply, take_reply, take_request};
use watchword_radius::reply::Reply;
use watchword_radius::request::Request;
use watchword_radius::secret::Secret;
use watchword_radius::vendor_secret::VendorSecrets;

fuzz_target!(|bytes: &[u8]| {
    let Ok(packet) = Packet::parse(bytes) else { return };
    let _ = take_request(&packet);
    let (far, near) = (secret(b"far"), secret(b"near"));
    let Ok(taken) = take_reply(&packet, &far, &[2; 16], &VendorSecrets::default()) else { return };
    let mut buffer = Vec::new();
    let (request, _) = Request::access(&mut buffer, 1, [3; 16], true).sign(&near);
    let Ok(request) = Packet::parse(request) else { unreachable!("it was just built") };
    let mut buffer = Vec::new();
    let mut reply = Reply::start(&mut buffer, Code::AccessAccept, &request);
    if put_reply(&taken, &mut reply.attributes, &near, &[3; 16], [0; 2]).is_err() {
        // It may be longer than it was by the headers of attributes that were one.
        return;
    }
    let Ok(bytes) = reply.sign(&near) else { return };
    let Ok(packet) = Packet::parse(bytes) else { unreachable!("it was just built") };
    assert_eq!(take_reply(&packet, &near, &[3; 16], &VendorSecrets::default()), Ok(taken));
});

fn secret(bytes: &[u8]) -> Secret {
    Secret::new(bytes).unwrap_or_else(|_| unreachable!("it is not empty"))
}
