//! TLS inside EAP packets, and the keys that follow from it. Both sides work alike.

use std::io::{Read, Write};

use rustls::{AlertDescription, Connection, ProtocolVersion};
use zeroize::Zeroizing;

use crate::Cause;
use crate::fragment::Fragments;
use crate::packet::TTLS;

/// The MSK and the EMSK. In TLS 1.3 the length changes all bytes, so both must be exported.
pub(crate) type KeyMaterial = Zeroizing<[u8; 128]>;

pub(crate) struct Tunnel {
    /// The type of PEAP or of EAP-TTLS.
    kind: u8,
    tls: Connection,
    fragments: Fragments,
}

impl Tunnel {
    /// `incoming_max` is the longest message that the other side may send.
    pub(crate) fn new(kind: u8, tls: impl Into<Connection>, incoming_max: usize) -> Self {
        Self { kind, tls: tls.into(), fragments: Fragments::new(incoming_max) }
    }

    /// Takes the data of a packet. Returns what the other side has said in the open tunnel, which
    /// may be nothing. After `None`, the handshake or a message goes on with [`Self::next`].
    pub(crate) fn receive(&mut self, data: &[u8]) -> Result<Option<Zeroizing<Vec<u8>>>, Cause> {
        let Some(message) = self.fragments.receive(data)? else { return Ok(None) };
        let mut rest = message.as_slice();
        let mut clear_bytes = 0;
        while !rest.is_empty() {
            self.tls.read_tls(&mut rest).map_err(|error| Cause::Tls(error.to_string()))?;
            let state = self.tls.process_new_packets()?;
            if state.peer_has_closed() {
                return Err(Cause::BrokenOff);
            }
            clear_bytes = state.plaintext_bytes_to_read();
        }
        let mut clear = Zeroizing::new(vec![0; clear_bytes]);
        self.tls.reader().read_exact(&mut clear).map_err(|error| Cause::Tls(error.to_string()))?;
        if clear.is_empty() && self.tls.wants_write() {
            return Ok(None);
        }
        // Each message must bring the handshake forward. Otherwise the library would collect up to
        // 64 KiB from many messages.
        match (self.tls.is_handshaking(), message.is_empty()) {
            (false, _) => Ok(Some(clear)),
            (true, false) => Err(Cause::Malformed("TLS handshake (incomplete)")),
            (true, true) => Err(Cause::HandshakeBrokenOff),
        }
    }

    /// Encrypts `clear`, and returns the body of the next packet. With nothing to add to the
    /// handshake or to a message that has begun, `clear` is empty.
    pub(crate) fn next(&mut self, clear: &[u8], mtu: usize) -> Result<Vec<u8>, Cause> {
        let failed = |error: std::io::Error| Cause::Tls(error.to_string());
        self.tls.writer().write_all(clear).map_err(failed)?;
        let mut records = Vec::new();
        while self.tls.wants_write() {
            self.tls.write_tls(&mut records).map_err(failed)?;
        }
        self.fragments.send(&records);
        Ok(self.fragments.next(self.kind, mtu))
    }

    pub(crate) fn is_tls_1_3(&self) -> bool {
        self.tls.protocol_version() == Some(ProtocolVersion::TLSv1_3)
    }

    /// RFC 9427 section 2.1 for TLS 1.3. Before it, RFC 5281 section 8 and RFC 5216 section 2.3.
    pub(crate) fn key_material(&self) -> Result<KeyMaterial, Cause> {
        match (self.is_tls_1_3(), self.kind) {
            (true, kind) => self.export("EXPORTER_EAP_TLS_Key_Material", Some(&[kind])),
            (false, TTLS) => self.export("ttls keying material", None),
            (false, _) => self.export("client EAP encryption", None),
        }
    }

    pub(crate) fn export<const N: usize>(
        &self,
        label: &str,
        context: Option<&[u8]>,
    ) -> Result<Zeroizing<[u8; N]>, Cause> {
        let mut bytes = Zeroizing::new([0; N]);
        self.tls.export_keying_material(&mut bytes[..], label.as_bytes(), context)?;
        Ok(bytes)
    }
}

impl From<rustls::Error> for Cause {
    fn from(error: rustls::Error) -> Self {
        use AlertDescription as Alert;
        match error {
            // Windows says "access denied" if its profile names another server or authority.
            // wpa_supplicant says "internal error" if it names another server.
            rustls::Error::AlertReceived(
                alert @ (Alert::AccessDenied
                | Alert::BadCertificate
                | Alert::CertificateExpired
                | Alert::CertificateRevoked
                | Alert::CertificateUnknown
                | Alert::InternalError
                | Alert::UnknownCA
                | Alert::UnsupportedCertificate),
            ) => Self::CertificateRefused(format!("{alert:?}")),
            error => Self::Tls(error.to_string()),
        }
    }
}
