//! The speech and the keys of a call: RTP (RFC 3550) with G.711 and phone events (RFC 4733).

use std::io;
use std::net::SocketAddr;
use std::time::Duration;

use tokio::net::UdpSocket;
use tokio::sync::watch;
use tokio::time::{Interval, MissedTickBehavior, interval};
use zeroize::Zeroizing;

use super::CallEvent;
use super::g711::{alaw, linear};
use super::sdp::{Codec, KEYS_OFFERED, SessionDescription};
use watchword_base::clock;
use watchword_base::random;

/// The duration of one packet, and its bytes of speech.
const FRAME: Duration = Duration::from_millis(20);
const FRAME_BYTES: u16 = 160;
/// Silence in µ-law.
const SILENCE: [u8; FRAME_BYTES as usize] = [0xff; FRAME_BYTES as usize];
const HEADER_BYTES: usize = 12;
/// The most keys that are accepted before `#`: more than any PIN has.
const KEYS_MAX: usize = 32;
/// If the other side speaks for longer than this after the recording has asked for a key, it is
/// probably an answering machine.
const SURPRISE: Duration = Duration::from_secs(3);
/// From this average loudness on, sound counts as speech. The scale is that of both codings, which
/// is logarithmic: this is about 35 dB below the maximum.
const LOUD: usize = 40;
/// After this much silence, another source may speak for the other side, for example when the call
/// was transferred.
const SUCCESSION: Duration = Duration::from_millis(500);
/// More packets than can wait in the socket.
const WAITING_MAX: usize = 1_000;
/// A pressed key is this many packets, then this many that mark its end, then this many of silence.
const HELD: u16 = 5;
const ENDS: u16 = 3;
const GAP: u16 = 5;

/// Both directions of a call.
pub(super) struct Media {
    socket: UdpSocket,
    /// The other side's address and coding, which may change during a call.
    session: watch::Receiver<SessionDescription>,
    source: [u8; 4],
    sequence: u16,
    timestamp: u32,
    dtmf: DtmfDetector,
    turn: Interval,
}

/// Recognises the other side's keys among all received packets.
struct DtmfDetector {
    peer: SocketAddr,
    coding: Codec,
    /// Payload types of keys. The other side should use the type that this side has offered, but
    /// some use the one in their own answer (RFC 3264 section 6.1).
    kinds: [u8; 2],
    /// The RTP source (SSRC) that speaks for the other side, and when its last packet came.
    speaker: Option<(u32, Duration)>,
    /// Whether this side is silent now. Otherwise the received speech may be an echo.
    listens: bool,
    /// For how long the other side has spoken while this side was silent.
    speech: Duration,
    /// The RTP timestamps and codes of the last keys. Each key arrives in several packets, which
    /// may overtake each other.
    heard: [Option<(u32, u8)>; 4],
    /// Whether a warning about keys from another port or source was already logged.
    has_warned: bool,
}

impl Media {
    /// Sends and receives through `socket`. `session` always holds the present description of the
    /// other side.
    pub(super) fn new(
        socket: UdpSocket,
        session: watch::Receiver<SessionDescription>,
    ) -> io::Result<Self> {
        let seed: [u8; 10] = random::bytes().map_err(io::Error::other)?;
        let [a, b, c, d, e, f, source @ ..] = seed;
        let mut turn = interval(FRAME);
        // After a delay, do not send all missed packets at once.
        turn.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let dtmf = DtmfDetector::of(&session.borrow());
        Ok(Self {
            socket,
            session,
            source,
            sequence: u16::from_be_bytes([a, b]),
            timestamp: u32::from_be_bytes([c, d, e, f]),
            dtmf,
            turn,
        })
    }

    /// Plays `voice` until a key is pressed, and returns the keys up to `#`. Gives up when
    /// `timeout` has passed since the last word or key.
    pub(super) async fn ask(&mut self, voice: &[u8], timeout: Duration) -> CallEvent {
        let (mut words, mut quiet) = (frames(voice), Duration::ZERO);
        let mut pressed = Zeroizing::new(String::with_capacity(KEYS_MAX));
        self.dtmf.forget_early(&self.socket);
        loop {
            tokio::select! {
                _ = self.turn.tick() => {
                    if self.session.has_changed().unwrap_or_default() {
                        self.dtmf.redirect_to(&self.session.borrow_and_update());
                    }
                    let word = words.next().filter(|_| pressed.is_empty());
                    self.dtmf.listens = word.is_none();
                    match word {
                        Some(word) => self.speak(word).await,
                        None => {
                            quiet += FRAME;
                            self.speak(&SILENCE).await;
                        }
                    }
                    if quiet > timeout {
                        let is_speech = self.dtmf.speech > SURPRISE;
                        return if is_speech { CallEvent::Speech } else { CallEvent::Nothing };
                    }
                }
                key = self.dtmf.key(&self.socket) => match key {
                    Some('#') => return CallEvent::Keys(pressed),
                    Some(key) if pressed.len() < KEYS_MAX => {
                        pressed.push(key);
                        quiet = Duration::ZERO;
                    }
                    Some(_) | None => {}
                }
            }
        }
    }

    /// Plays `voice` to its end.
    pub(super) async fn say(&mut self, voice: &[u8]) {
        for word in frames(voice) {
            self.turn.tick().await;
            self.speak(word).await;
        }
    }

    /// Presses keys; `,` is a pause of a second.
    pub(super) async fn dial(&mut self, keys: &str) {
        for key in keys.chars() {
            let Some(event) = event(key) else {
                self.pause(50).await;
                continue;
            };
            let begun = self.timestamp;
            for packet in 1..=HELD + ENDS {
                self.turn.tick().await;
                let duration = FRAME_BYTES * packet.min(HELD);
                let [high, low] = duration.to_be_bytes();
                // The end, and a volume of -10 dBm0 (RFC 4733 section 2.3).
                let flags = if packet > HELD { 0x80 | 10 } else { 10 };
                let kind = self.session.borrow().keys;
                self.send(kind, packet == 1, begun, &[event, flags, high, low]).await;
            }
            self.timestamp = begun.wrapping_add(u32::from(FRAME_BYTES * (HELD + ENDS)));
            self.pause(GAP).await;
        }
    }

    async fn pause(&mut self, packets: u16) {
        for _ in 0..packets {
            self.turn.tick().await;
            self.speak(&SILENCE).await;
        }
    }

    /// Sends speech, which is in µ-law, in the coding that the other side wants.
    async fn speak(&mut self, word: &[u8]) {
        let coding = self.session.borrow().coding;
        let payload: Vec<u8> = match coding {
            Codec::Mu => word.to_vec(),
            Codec::A => word.iter().map(|&byte| alaw(linear(byte))).collect(),
        };
        self.send(coding.payload(), false, self.timestamp, &payload).await;
        self.timestamp = self.timestamp.wrapping_add(u32::from(FRAME_BYTES));
    }

    /// Sends one packet. A lost packet sounds like a crackle.
    async fn send(&mut self, kind: u8, marker: bool, timestamp: u32, payload: &[u8]) {
        let mut packet = Vec::with_capacity(HEADER_BYTES + payload.len());
        packet.extend([0x80, u8::from(marker) << 7 | kind]);
        packet.extend(self.sequence.to_be_bytes());
        packet.extend(timestamp.to_be_bytes());
        packet.extend(self.source);
        packet.extend(payload);
        self.sequence = self.sequence.wrapping_add(1);
        let SessionDescription { address, direction, .. } = *self.session.borrow();
        if direction.listens() {
            let _ = self.socket.send_to(&packet, address).await;
        }
    }
}

impl DtmfDetector {
    /// Creates the receiver for this session.
    fn of(session: &SessionDescription) -> Self {
        Self {
            peer: session.address,
            coding: session.coding,
            kinds: [KEYS_OFFERED, session.keys],
            speaker: None,
            listens: false,
            speech: Duration::ZERO,
            heard: [None; 4],
            has_warned: false,
        }
    }

    /// Follows the other side to another address, for example when the PBX has connected both
    /// ends of the call.
    fn redirect_to(&mut self, session: &SessionDescription) {
        let Self { listens, speech, heard, .. } = *self;
        *self = Self { listens, speech, heard, ..Self::of(session) };
    }

    /// Drops all packets that came before the first prompt. While the phone rings, anybody may send
    /// packets to this port.
    fn forget_early(&self, socket: &UdpSocket) {
        if self.speaker.is_none() {
            (0..WAITING_MAX).map_while(|_| socket.try_recv_from(&mut [0]).ok()).for_each(drop);
        }
    }

    /// Waits for the next packet. Returns the key if it is a new key of the other side.
    async fn key(&mut self, socket: &UdpSocket) -> Option<char> {
        let mut packet = [0; 1_500];
        let Ok((length, from)) = socket.recv_from(&mut packet).await else {
            // The other side's port is closed. It may be open for the next packet.
            tokio::task::yield_now().await;
            return None;
        };
        self.hear(packet.get(..length)?, from, clock::monotonic())
    }

    fn hear(&mut self, packet: &[u8], from: SocketAddr, now: Duration) -> Option<char> {
        let RtpPacket { kind, at, source, payload } = content(packet)?;
        if kind == self.coding.payload() && self.listens && is_speech(self.coding, payload) {
            self.speech += FRAME * payload.len() as u32 / u32::from(FRAME_BYTES);
        }
        // An IP address is easy to forge, and `#` may approve a login. So the port must match too
        // (RFC 4961), and the source, which only a listener of the call can know.
        let is_peer = from == self.peer && self.is_speaker(source, now);
        let key = (at, *payload.first_chunk::<4>()?.first()?);
        if !self.kinds.contains(&kind) {
            return None;
        }
        if !is_peer {
            if from.ip() == self.peer.ip() && !self.has_warned {
                self.has_warned = true;
                tracing::warn!(
                    from = from.port(),
                    listens = self.peer.port(),
                    "ignoring DTMF keys: the PBX sends them from another port than it listens on, or with another RTP source than its audio"
                );
            }
            return None;
        }
        if self.heard.contains(&Some(key)) {
            return None;
        }
        self.heard.rotate_right(1);
        self.heard[0] = Some(key);
        char_of(key.1)
    }

    /// Whether `source` speaks for the other side.
    fn is_speaker(&mut self, source: u32, now: Duration) -> bool {
        let is_another = self.speaker.is_some_and(|(known, heard)| {
            known != source && now.saturating_sub(heard) < SUCCESSION
        });
        if !is_another {
            self.speaker = Some((source, now));
        }
        !is_another
    }
}

/// The parts of a packet that are used here.
#[derive(Debug, PartialEq, Eq)]
struct RtpPacket<'a> {
    /// Payload type.
    kind: u8,
    /// The RTP timestamp.
    at: u32,
    /// The source (SSRC).
    source: u32,
    payload: &'a [u8],
}

fn content(packet: &[u8]) -> Option<RtpPacket<'_>> {
    let (&[first, second, _, _, at @ .., a, b, c, d], rest) =
        packet.split_first_chunk::<HEADER_BYTES>()?;
    // Optional parts of the header: the list of contributing sources, and an extension.
    let contributed = usize::from(first & 0x0f) * 4;
    let mut payload = rest.get(contributed..)?;
    if first & 0x10 != 0 {
        let (&[_, _, high, low], behind) = payload.split_first_chunk()?;
        payload = behind.get(usize::from(u16::from_be_bytes([high, low])) * 4..)?;
    }
    let (at, source) = (u32::from_be_bytes(at), u32::from_be_bytes([a, b, c, d]));
    (first >> 6 == 2).then_some(RtpPacket { kind: second & 0x7f, at, source, payload })
}

/// Whether the packet is as loud as speech.
fn is_speech(coding: Codec, payload: &[u8]) -> bool {
    // In both codings, seven bits hold the loudness of a sample, as a logarithm.
    let silence = match coding {
        Codec::Mu => 0xff,
        Codec::A => 0x55,
    };
    let loudness = payload.iter().map(|byte| usize::from((byte ^ silence) & 0x7f));
    !payload.is_empty() && loudness.sum::<usize>() / payload.len() >= LOUD
}

const KEYS: [char; 12] = ['0', '1', '2', '3', '4', '5', '6', '7', '8', '9', '*', '#'];

/// RFC 4733 section 3.2.
fn char_of(event: u8) -> Option<char> {
    KEYS.get(usize::from(event)).copied()
}

fn event(key: char) -> Option<u8> {
    KEYS.iter().position(|known| *known == key).and_then(|event| event.try_into().ok())
}

fn frames(voice: &[u8]) -> impl Iterator<Item = &[u8]> {
    voice.chunks(usize::from(FRAME_BYTES))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::in_mu_law as mu;

    #[test]
    fn a_key_is_read_behind_whatever_may_stand_in_front() {
        let key = [11, 0x0a, 0, 160];
        let header = |first: u8| [first, 0x80 | 101, 0, 1, 0, 0, 0, 7, 1, 2, 3, 4];
        let packet = |first, between: &[u8]| [&header(first)[..], between, &key].concat();
        for (first, between) in
            [(0x80, &[][..]), (0x81, &[0; 4]), (0x90, &[0, 0, 0, 1, 9, 9, 9, 9])]
        {
            let read = RtpPacket { kind: 101, at: 7, source: 0x0102_0304, payload: &key[..] };
            assert_eq!(content(&packet(first, between)), Some(read));
        }
        assert_eq!(content(&packet(0x00, &[])), None);
        assert_eq!((char_of(11), event('#'), char_of(12)), (Some('#'), Some(11), None));
    }

    fn dtmf(kinds: [u8; 2]) -> DtmfDetector {
        let peer = SocketAddr::from(([127, 0, 0, 1], 4_000));
        let (heard, speech) = ([None; 4], Duration::ZERO);
        let (coding, speaker) = (Codec::Mu, None);
        DtmfDetector {
            peer,
            coding,
            kinds,
            speaker,
            listens: true,
            speech,
            heard,
            has_warned: false,
        }
    }

    #[test]
    fn a_key_counts_once_and_from_the_other_side_alone() {
        let mut dtmf = dtmf([101, 101]);
        let peer = dtmf.peer;
        let packet =
            |at: u8, key: u8| [0x80, 101, 0, 1, 0, 0, 0, at, 1, 2, 3, 4, key, 0x0a, 0, 160];
        let now = Duration::from_secs(1);
        for (host, port) in [(1, 4_001), (2, 4_000)] {
            let other = SocketAddr::from(([127, 0, 0, host], port));
            assert_eq!(dtmf.hear(&packet(1, 11), other, now), None);
        }
        // The end of the first key arrives after the second key.
        let told = [(1, 4), (1, 4), (9, 7), (1, 4), (9, 7), (17, 7)];
        let heard: String =
            told.iter().filter_map(|&(at, key)| dtmf.hear(&packet(at, key), peer, now)).collect();
        assert_eq!(heard, "477");
        // An attacker forges the address, but does not know the source; or the call was
        // transferred.
        let other = [0x80, 101, 0, 1, 0, 0, 0, 25, 4, 3, 2, 1, 11, 0x0a, 0, 160];
        assert_eq!(dtmf.hear(&other, peer, now + SUCCESSION / 2), None);
        assert_eq!(dtmf.hear(&other, peer, now + SUCCESSION), Some('#'));
    }

    #[test]
    fn speech_is_told_from_silence_in_both_codings() {
        let packet = |kind: u8, sample: u8| {
            let header = [0x80, kind, 0, 1, 0, 0, 0, 1, 1, 2, 3, 4];
            [&header[..], &[sample; 160]].concat()
        };
        // A tenth of the maximum, and a hundredth.
        for (coding, loud, soft) in
            [(Codec::Mu, mu(3_200), mu(320)), (Codec::A, alaw(-3_200), alaw(-320))]
        {
            let mut dtmf = DtmfDetector { coding, ..dtmf([101, 101]) };
            let peer = dtmf.peer;
            for sample in [loud, soft] {
                dtmf.hear(&packet(coding.payload(), sample), peer, Duration::ZERO);
            }
            dtmf.listens = false;
            dtmf.hear(&packet(coding.payload(), loud), peer, Duration::ZERO);
            assert_eq!(dtmf.speech, FRAME, "{coding:?}");
        }
    }

    proptest! {
        #[test]
        fn no_packet_makes_it_panic(packet in any::<Vec<u8>>(), kinds in any::<[u8; 2]>()) {
            let mut dtmf = dtmf(kinds);
            let peer = dtmf.peer;
            let _ = dtmf.hear(&packet, peer, Duration::ZERO);
        }
    }
}
