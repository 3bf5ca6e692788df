//! Logins by MS-CHAPv2, as a VPN gateway forwards them for a device that knows the password.

use watchword_base::random;
use watchword_radius::mschap::{Login, NtHash};
use watchword_radius::packet::Packet;
use watchword_radius::relay;
use watchword_radius::secret::Secret;
use watchword_radius::vendor;
use watchword_radius::vendor_secret::VendorSecrets;

use crate::{Answer, Question, SECRET, Sent};

/// RFC 2548.
pub const MS_CHAP_ERROR: u8 = 2;
pub const MS_CHAP2_SUCCESS: u8 = 26;

/// Makes a login by MS-CHAPv2 from a device that knows `password`.
pub fn response(user: &str, password: &str) -> Login {
    let random = || random::bytes().expect("random bytes");
    Login::respond(5, random(), random(), user, &NtHash::of(password))
}

/// Returns the request that the client sends for this login.
pub fn question(user: &str, login: &Login) -> Question {
    relay::attributes(&login.to_attributes())
        .fold(Question::named(user), |question, found| question.with(found.kind, found.value))
}

/// Returns Microsoft's attributes in the reply to a request. Hidden values are decrypted.
pub fn said(reply: &[u8], sent: &Sent, secret: &str) -> Vec<(u8, Vec<u8>)> {
    let secret = Secret::new(secret.as_bytes()).expect("a secret");
    let request = Packet::parse(&sent.bytes).expect("well formed");
    let reply = Packet::parse(reply).expect("well formed");
    let none = VendorSecrets::default();
    let taken = relay::take_reply(&reply, &secret, &request.authenticator, &none).expect("opens");
    let found = vendor::microsoft_in(relay::attributes(&taken));
    found.map(|sub| (sub.kind, sub.value.to_vec())).collect()
}

/// The same for a reply from Watchword.
pub fn said_here(answer: &Answer, sent: &Sent) -> Vec<(u8, Vec<u8>)> {
    said(&answer.bytes, sent, SECRET)
}

/// Returns the value of one of these attributes.
pub fn value(said: &[(u8, Vec<u8>)], kind: u8) -> Option<&[u8]> {
    said.iter().find(|(one, _)| *one == kind).map(|(_, value)| &value[..])
}
