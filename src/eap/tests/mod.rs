//! Whole conversations between the server and the test device.

mod bad_input;
mod logins;
mod properties;

use std::sync::{Arc, LazyLock};

use proptest::test_runner::{Config, RngSeed};
use rustls::crypto::aws_lc_rs::default_provider;
use rustls::pki_types::PrivateKeyDer;
use rustls::sign::{CertifiedKey, SingleCertAndKey};
use rustls::version::{TLS12, TLS13};
use rustls::{ClientConfig, RootCertStore, SupportedProtocolVersion};
use watchword_radius::mschap::NtHash;

use crate::peer::{Peer, Profile};
use crate::{
    Cause, Claim, Credential, InnerMethod, Keys, MTU_DEFAULT, Method, Offer, RANDOM_BYTES, Server,
    Step, Tls, TlsVersions, Verdict,
};

const PASSWORD: &str = "clientPass";
const HOST: &str = "radius.example.org";

pub(crate) fn hex(text: &str) -> Vec<u8> {
    data_encoding::HEXLOWER.decode(text.as_bytes()).expect("hexadecimal")
}

pub(crate) fn seeded(cases: u32) -> Config {
    Config { cases, rng_seed: RngSeed::Fixed(1), ..Config::default() }
}

/// With its many names, it needs several fragments.
static CERTIFICATE: LazyLock<Arc<CertifiedKey>> = LazyLock::new(|| {
    let names = (0..80).map(|number| format!("{number}.{HOST}")).chain([HOST.to_owned()]);
    let made = rcgen::generate_simple_self_signed(names.collect::<Vec<_>>()).expect("made");
    let key = PrivateKeyDer::Pkcs8(made.signing_key.serialize_der().into());
    let key = CertifiedKey::from_der(vec![made.cert.der().clone()], key, &default_provider());
    Arc::new(key.expect("a key"))
});

fn everything() -> Offer {
    let certificate = Arc::new(SingleCertAndKey::from(CERTIFICATE.clone()));
    let tls = Tls::new(Arc::new(default_provider()), certificate, TlsVersions::Tls12And13);
    Offer { methods: Offer::ALL_METHODS.into(), tls: Some(tls.expect("TLS")) }
}

fn only_ttls() -> Offer {
    let mut offer = everything();
    offer.methods.retain(|(method, _)| *method == Method::Ttls);
    offer
}

fn server(offer: Offer) -> Server {
    Server::new(offer, std::array::from_fn::<_, RANDOM_BYTES, _>(|at| at as u8))
}

/// One way to set a device up.
#[derive(Clone, Copy, Debug)]
struct Setup {
    method: Method,
    inner_method: InnerMethod,
    is_without_inner_eap: bool,
    version: &'static SupportedProtocolVersion,
}

impl Setup {
    fn of(method: Method, inner_method: InnerMethod) -> Self {
        Self { method, inner_method, is_without_inner_eap: false, version: &TLS13 }
    }

    fn all() -> Vec<Self> {
        let ttls_mschapv2 = Self::of(Method::Ttls, InnerMethod::Mschapv2);
        let tunnels = [
            Self::of(Method::Peap, InnerMethod::Mschapv2),
            Self::of(Method::Peap, InnerMethod::Gtc),
            Self::of(Method::Ttls, InnerMethod::Pap),
            Self::of(Method::Ttls, InnerMethod::Gtc),
            ttls_mschapv2,
            Self { is_without_inner_eap: true, ..ttls_mschapv2 },
        ];
        let older = tunnels.map(|setup| Self { version: &TLS12, ..setup });
        [&tunnels[..], &older, &[Self::of(Method::Mschapv2, InnerMethod::Mschapv2)]].concat()
    }

    fn profile(self) -> Profile {
        let mut trusted = RootCertStore::empty();
        trusted.add(CERTIFICATE.cert[0].clone()).expect("a certificate");
        let config = ClientConfig::builder_with_provider(Arc::new(default_provider()))
            .with_protocol_versions(&[self.version])
            .expect("a version")
            .with_root_certificates(trusted)
            .with_no_client_auth();
        Profile {
            method: self.method,
            inner_method: self.inner_method,
            outer_name: if self.method == Method::Mschapv2 { "Alice" } else { "bob" }.into(),
            name: "alice".into(),
            answers: vec![PASSWORD.into()],
            tls: Some((Arc::new(config), HOST.try_into().expect("a name"))),
            mtu: MTU_DEFAULT,
        }
    }

    fn peer_with(self, profile: Profile) -> Peer {
        let peer = Peer::new(profile);
        if self.is_without_inner_eap { peer.without_inner_eap() } else { peer }
    }

    fn peer(self) -> Peer {
        self.peer_with(self.profile())
    }
}

/// A server and a device, with a gateway between them.
struct Talk {
    server: Server,
    peer: Peer,
    mtu: usize,
    /// What the server has said last.
    step: Step,
}

impl Talk {
    fn new(peer: Peer) -> Self {
        Self::with(everything(), peer)
    }

    fn with(offer: Offer, peer: Peer) -> Self {
        let mut server = server(offer);
        let step = server.receive(&peer.start(), MTU_DEFAULT);
        Self { server, peer, mtu: MTU_DEFAULT, step }
    }

    /// The device's answer to the last request. `None` if the server has sent none.
    fn response(&mut self) -> Option<Vec<u8>> {
        let Step::Request(request) = &self.step else { return None };
        Some(self.peer.respond(request).expect("the device answers"))
    }

    fn send(&mut self, packet: &[u8]) -> &mut Self {
        self.step = self.server.receive(packet, self.mtu);
        self
    }

    /// Goes on until the server asks for a verdict, or ends.
    fn run(&mut self) -> &mut Self {
        while let Some(response) = self.response() {
            self.send(&response);
        }
        self
    }

    fn claim(&self) -> &Claim {
        let Step::Decide(claim) = &self.step else { panic!("no claim: {:?}", self.step) };
        claim
    }

    fn decide(&mut self, verdict: Verdict<'_>) -> &mut Self {
        self.step = self.server.decide(verdict);
        self
    }

    /// Decides as a caller does who knows the password.
    fn check(&mut self) -> &mut Self {
        let (Claim { sent_name: name, credential, .. }, hash) =
            (self.claim(), NtHash::of(PASSWORD));
        let said = match credential {
            Credential::Text(text) => (**text == PASSWORD.as_bytes()).then(Default::default),
            Credential::Mschapv2(login) => {
                login.answers(name, &hash).then(|| login.success(name, &hash.session_key()))
            }
        };
        self.decide(said.as_ref().map_or(Verdict::Refuse(&[]), |said| Verdict::Accept(said)))
    }

    fn end(&self) -> Result<Keys, Cause> {
        match &self.step {
            Step::Success { keys, .. } => Ok(keys.clone()),
            Step::Failure { cause, .. } => Err(cause.clone()),
            step => panic!("no end: {step:?}"),
        }
    }
}

/// For [`Peer::tampering`]: replaces the first `from` in each message, from message `first` on.
fn replace(
    first: usize,
    from: &'static [u8],
    to: &'static [u8],
) -> impl FnMut(Vec<u8>) -> Vec<u8> + Send + Sync {
    let mut count = 0;
    move |mut message| {
        count += 1;
        let found = message.windows(from.len()).position(|window| window == from);
        if let Some(at) = found.filter(|_| count > first) {
            message.splice(at..at + from.len(), to.iter().copied());
        }
        message
    }
}
