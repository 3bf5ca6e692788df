//! What a device says to the server of EAP, outside a tunnel or inside: without an accept there is no
//! success, the name never changes, and the conversation ends.
//!
//! The first byte chooses the device's methods and TLS, the verdict, and whether the rest goes
//! inside the tunnel. The second says how many of its messages the device sends as it should. The
//! rest are the later ones, each with a length of one byte before it.

#![no_main]

use std::sync::{Arc, LazyLock};

use libfuzzer_sys::fuzz_target;
use rustls::crypto::aws_lc_rs::default_provider;
use rustls::pki_types::PrivateKeyDer;
use rustls::sign::{CertifiedKey, SingleCertAndKey};
use rustls::version::{TLS12, TLS13};
use rustls::{ClientConfig, RootCertStore};
use watchword_eap::peer::{Peer, Profile};
use watchword_eap::{
    Credential, InnerMethod, Method, Offer, RANDOM_BYTES, Server, Step, Tls, TlsVersions, Verdict,
};
use watchword_radius::mschap::NtHash;

const HOST: &str = "radius.example.org";
const METHODS: [Method; 3] = [Method::Peap, Method::Ttls, Method::Mschapv2];
const INNER_METHODS: [InnerMethod; 3] = [InnerMethod::Mschapv2, InnerMethod::Gtc, InnerMethod::Pap];
const MTU: usize = 400;

/// The server's TLS, and the device's for each version.
static TLS: LazyLock<(Tls, [Arc<ClientConfig>; 2])> = LazyLock::new(|| {
    let provider = Arc::new(default_provider());
    let made = rcgen::generate_simple_self_signed([HOST.to_owned()]).unwrap();
    let mut trusted = RootCertStore::empty();
    trusted.add(made.cert.der().clone()).unwrap();
    let clients = [&TLS12, &TLS13].map(|version| {
        let builder = ClientConfig::builder_with_provider(provider.clone());
        let builder = builder.with_protocol_versions(&[version]).unwrap();
        Arc::new(builder.with_root_certificates(trusted.clone()).with_no_client_auth())
    });
    let key = PrivateKeyDer::Pkcs8(made.signing_key.serialize_der().into());
    let key = CertifiedKey::from_der(vec![made.cert.der().clone()], key, &provider).unwrap();
    let shown = Arc::new(SingleCertAndKey::from(key));
    (Tls::new(provider, shown, TlsVersions::Tls12And13).unwrap(), clients)
});

/// Passes the first `kept` messages, and replaces the later ones by those in `rest`, while it lasts.
fn replacing(kept: u8, rest: &[u8]) -> impl FnMut(Vec<u8>) -> Vec<u8> + use<> {
    let (mut numbers, mut rest) = (0_usize.., Vec::from(rest).into_iter());
    move |own| {
        let length = if numbers.next() < Some(kept.into()) { None } else { rest.next() };
        length.map_or(own, |length| rest.by_ref().take(length.into()).collect())
    }
}

fuzz_target!(|bytes: &[u8]| {
    let [choice, kept, rest @ ..] = bytes else { return };
    let [is_tls_1_3, is_inside, is_without_eap, accepts] =
        [16, 32, 64, 128].map(|bit| choice & bit != 0);
    let (tls, clients) = &*TLS;
    let peer = Peer::new(Profile {
        method: METHODS[usize::from(choice & 3) % 3],
        inner_method: INNER_METHODS[usize::from(choice >> 2 & 3) % 3],
        outer_name: "Alice".into(),
        name: "alice".into(),
        answers: vec!["password".into(); 2],
        tls: Some((clients[usize::from(is_tls_1_3)].clone(), HOST.try_into().unwrap())),
        mtu: MTU,
    });
    let peer = if is_without_eap { peer.without_inner_eap() } else { peer };
    let (inside, outside) = if is_inside { (rest, &[][..]) } else { (&[][..], rest) };
    let (mut peer, mut outside) =
        (peer.tampering(replacing(kept % 8, inside)), replacing(kept % 16, outside));

    let offer = Offer { methods: Offer::ALL_METHODS.into(), tls: Some(tls.clone()) };
    let mut server = Server::new(offer, [0; RANDOM_BYTES]);
    let mut step = server.receive(&outside(peer.start()), MTU);
    let (mut name, mut is_accepted) = (None, false);
    for _ in 0..200 {
        step = match step {
            Step::Request(request) => {
                assert!(request.len() <= MTU);
                server.receive(&outside(peer.respond(&request).unwrap_or_default()), MTU)
            }
            Step::Decide(claim) => {
                assert!(!is_accepted);
                let earlier = name.replace(claim.name.clone());
                assert!(earlier.as_ref().is_none_or(|earlier| *earlier == claim.name));
                let said = match &claim.credential {
                    Credential::Text(_) if earlier.is_none() => None,
                    Credential::Text(_) => Some(Default::default()),
                    Credential::Mschapv2(login) => {
                        Some(login.success(&claim.sent_name, &NtHash::of("password").session_key()))
                    }
                };
                is_accepted = accepts && said.is_some();
                server.decide(match &said {
                    None => Verdict::Ask("Passcode:"),
                    Some(said) if accepts => Verdict::Accept(said),
                    Some(_) => Verdict::Refuse(&[]),
                })
            }
            Step::Success { .. } => return assert!(is_accepted),
            Step::Failure { .. } => return,
            Step::Discard => panic!("nothing was out of turn"),
        };
    }
    panic!("the conversation does not end");
});
