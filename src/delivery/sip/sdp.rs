//! Session descriptions for calls (SDP, RFC 8866): speech in G.711, and keys as phone events
//! (RFC 4733).

use std::net::{IpAddr, SocketAddr};

/// The payload type that this side offers for keys. RFC 3551 section 6 leaves it free.
pub(super) const KEYS_OFFERED: u8 = 101;
/// Longest answer that is read, in bytes.
const ANSWER_BYTES_MAX: usize = 16 * 1024;

/// The coding of speech (RFC 3551 section 6).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Codec {
    /// G.711 µ-law.
    Mu,
    /// G.711 A-law.
    A,
}

impl Codec {
    /// Its payload type.
    pub fn payload(self) -> u8 {
        match self {
            Self::Mu => 0,
            Self::A => 8,
        }
    }

    fn name(self) -> &'static str {
        match self {
            Self::Mu => "PCMU",
            Self::A => "PCMA",
        }
    }
}

/// The other side's description of a call.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SessionDescription {
    /// The address where it receives speech.
    pub address: SocketAddr,
    /// The coding that it wants.
    pub coding: Codec,
    /// Payload type of keys.
    pub keys: u8,
    /// The direction of speech.
    pub direction: Direction,
}

/// The direction of speech, from the view of the other side (RFC 8866 section 6.7).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Direction {
    /// Both ways.
    Both,
    /// It only sends, for example music while the call is transferred.
    FromThere,
    /// It only receives.
    ToThere,
    /// No speech.
    Neither,
}

impl Direction {
    /// Whether the other side listens.
    pub(super) fn listens(self) -> bool {
        matches!(self, Self::Both | Self::ToThere)
    }

    fn of(word: &str) -> Option<Self> {
        Some(match word {
            "sendrecv" => Self::Both,
            "sendonly" => Self::FromThere,
            "recvonly" => Self::ToThere,
            "inactive" => Self::Neither,
            _ => return None,
        })
    }

    /// The SDP word for it, from the view of this side.
    fn word(self) -> &'static str {
        match self {
            Self::Both => "sendrecv",
            Self::FromThere => "recvonly",
            Self::ToThere => "sendonly",
            Self::Neither => "inactive",
        }
    }
}

/// Makes an offer for speech to `address`. `before` is the number of descriptions that this side
/// has already sent for the call.
pub fn offer(address: SocketAddr, before: u32) -> String {
    let codings = [Codec::Mu, Codec::A];
    described(address, before, &codings, KEYS_OFFERED, Direction::Both)
}

/// Accepts an offer of the other side. Returns the new session, and the answer for speech to
/// `address`. `None`: the offer has no supported coding, or no keys.
pub fn accept(
    offered: &[u8],
    address: SocketAddr,
    before: u32,
) -> Option<(SessionDescription, String)> {
    let session = answer(offered)?;
    let SessionDescription { coding, keys, direction, .. } = session;
    let mut said = described(address, before, &[coding], keys, direction);
    // The answer must list all offered media in the same order (RFC 3264 section 6). The first one
    // is the speech; port 0 declines the others.
    let lines = std::str::from_utf8(offered).ok()?.lines();
    for medium in lines.filter_map(|line| line.strip_prefix("m=")).skip(1) {
        let mut words = medium.split_whitespace();
        let (kind, _port) = (words.next()?, words.next()?);
        said += &format!("m={kind} 0 {} {}\r\n", words.next()?, words.next()?);
    }
    Some((session, said))
}

fn described(
    address: SocketAddr,
    before: u32,
    codings: &[Codec],
    keys: u8,
    direction: Direction,
) -> String {
    let (ip, port) = (address.ip(), address.port());
    let family = if ip.is_ipv4() { 4 } else { 6 };
    let mut payloads = String::new();
    let mut maps = String::new();
    for coding in codings {
        let payload = coding.payload();
        payloads += &format!("{payload} ");
        maps += &format!("a=rtpmap:{payload} {}/8000\r\n", coding.name());
    }
    format!(
        "v=0\r\no=- {port} {} IN IP{family} {ip}\r\ns=-\r\nc=IN IP{family} {ip}\r\nt=0 0\r\n\
         m=audio {port} RTP/AVP {payloads}{keys}\r\n{maps}\
         a=rtpmap:{keys} telephone-event/8000\r\na=fmtp:{keys} 0-15\r\na=ptime:20\r\na={}\r\n",
        before + 1,
        direction.word()
    )
}

/// Reads the other side's description. `None`: it has no supported coding, or no keys.
pub fn answer(text: &[u8]) -> Option<SessionDescription> {
    let text = std::str::from_utf8(text).ok().filter(|text| text.len() <= ANSWER_BYTES_MAX)?;
    let (mut ip, mut audio, mut keys, mut direction) = (None, None, None, Direction::Both);
    for line in text.lines() {
        let Some((kind, value)) = line.split_once('=') else { continue };
        match kind {
            // The address of the medium follows that of the session, and replaces it.
            "c" => ip = value.rsplit(' ').next()?.split('/').next()?.parse::<IpAddr>().ok(),
            "m" if audio.is_none() => audio = Some(value.strip_prefix("audio ")?),
            // Only the first medium counts.
            "m" => break,
            "a" => {
                direction = Direction::of(value.trim_end()).unwrap_or(direction);
                let mapped = value.strip_prefix("rtpmap:").and_then(|map| map.split_once(' '));
                if let Some((payload, what)) = mapped
                    && what.to_ascii_lowercase().starts_with("telephone-event/8000")
                {
                    keys = payload.parse().ok();
                }
            }
            _ => {}
        }
    }
    let mut words = audio?.split_whitespace();
    let port = words.next()?.parse().ok().filter(|port| *port != 0)?;
    // Encrypted speech is not supported.
    words.next().filter(|protocol| !protocol.contains("SAVP"))?;
    let payloads: Vec<u8> = words.filter_map(|word| word.parse().ok()).collect();
    let codings = payloads.iter().filter_map(|payload| match payload {
        0 => Some(Codec::Mu),
        8 => Some(Codec::A),
        _ => None,
    });
    let coding = codings.into_iter().next()?;
    let keys = keys.filter(|keys| payloads.contains(keys))?;
    let address = SocketAddr::new(ip?, port);
    // Older exchanges put a call on hold in this way (RFC 3264 section 8.4).
    let direction = if address.ip().is_unspecified() { Direction::Neither } else { direction };
    Some(SessionDescription { address, coding, keys, direction })
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn an_offer_is_answered_by_itself() {
        for address in ["192.0.2.1:4000", "[2001:db8::1]:4000"] {
            let address = address.parse().expect("an address");
            let (coding, direction) = (Codec::Mu, Direction::Both);
            let session = SessionDescription { address, coding, keys: KEYS_OFFERED, direction };
            assert_eq!(answer(offer(address, 0).as_bytes()), Some(session));
        }
    }

    #[test]
    fn the_first_coding_of_the_answer_counts_and_keys_must_come() {
        let text = |payloads: &str, map: &str| {
            format!("v=0\nc=IN IP4 192.0.2.9/127\nm=audio 5004 RTP/AVP {payloads}\n{map}\n")
        };
        let keys = "a=rtpmap:96 Telephone-Event/8000";
        let chosen = answer(text("8 96", keys).as_bytes()).expect("a session");
        assert_eq!((chosen.coding, chosen.keys), (Codec::A, 96));
        assert_eq!(chosen.address, "192.0.2.9:5004".parse().expect("an address"));
        for (payloads, map) in [("8", keys), ("8 96", ""), ("9 96", keys)] {
            assert_eq!(answer(text(payloads, map).as_bytes()), None, "{payloads} {map}");
        }
        let refused = text("0 96", keys).replace("5004", "0");
        assert_eq!(answer(refused.as_bytes()), None);
    }

    #[test]
    fn what_is_offered_later_is_answered_in_its_own_terms() {
        let here = "192.0.2.1:4000".parse().expect("an address");
        let offer = |address: &str, rest: &str| {
            format!(
                "v=0\r\nc=IN IP4 {address}\r\nm=audio 5004 RTP/AVP 9 8 0 96\r\na=rtpmap:96 telephone-event/8000\r\n{rest}"
            )
        };
        let video = "m=video 5006 RTP/AVP 31 32\r\na=inactive\r\n";
        let (session, said) = accept(offer("192.0.2.9", video).as_bytes(), here, 1).expect("taken");
        assert_eq!(
            (session.coding, session.keys, session.direction),
            (Codec::A, 96, Direction::Both)
        );
        assert!(
            said.contains("o=- 4000 2 ") && said.contains("m=audio 4000 RTP/AVP 8 96\r\n"),
            "{said}"
        );
        assert!(said.ends_with("a=sendrecv\r\nm=video 0 RTP/AVP 31\r\n"), "{said}");
        for (address, rest, answered) in
            [("192.0.2.9", "a=sendonly\r\n", "a=recvonly\r\n"), ("0.0.0.0", "", "a=inactive\r\n")]
        {
            let (session, said) = accept(offer(address, rest).as_bytes(), here, 1).expect("taken");
            assert!(!session.direction.listens() && said.ends_with(answered), "{said}");
        }
        let encrypted = offer("192.0.2.9", "").replace("RTP/AVP", "RTP/SAVP");
        assert_eq!(accept(encrypted.as_bytes(), here, 1), None);
    }

    proptest! {
        #[test]
        fn no_bytes_make_it_panic(bytes in any::<Vec<u8>>(), text in "([cma]=[ -~]{0,40}\n){0,8}") {
            let here = SocketAddr::from(([192, 0, 2, 1], 4_000));
            for said in [&bytes, text.as_bytes()] {
                let _ = accept(said, here, 0);
            }
        }
    }
}
