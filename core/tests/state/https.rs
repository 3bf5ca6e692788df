//! The cluster's certificate, and the steps of its order.

use std::sync::Arc;

use watchword_core::command::{AdvanceOrder, OrderStep, PutCertificate, SetAcme};
use watchword_core::directory::Trust;
use watchword_core::https::{Acme, AcmeChallenge, HttpsCertificate, OpenOrder};
use watchword_core::sealed::Sealed;
use watchword_core::time::Timestamp;
use watchword_core::{Applied, Command, Refusal, State};

use crate::change::refuses;
use crate::common::*;

fn order() -> Command {
    let acme = Acme {
        directory: "https://ca.example.org/dir".into(),
        trust: Trust::System,
        names: [Arc::from("mfa.example.org")].into(),
        contact: "".into(),
        challenge: AcmeChallenge::TlsAlpn,
        external_account: "".into(),
        account: "https://ca.example.org/account/1".into(),
        account_key: Sealed::new(b"account"),
        certificate_key: Sealed::new(b"ordered"),
        key_type: Default::default(),
    };
    SetAcme { acme: Some(Box::new(acme)) }.into()
}

fn chain(n: u8) -> Arc<[Arc<[u8]>]> {
    [Arc::from(vec![n; 40])].into()
}

fn upload(chain: Arc<[Arc<[u8]>]>) -> Command {
    PutCertificate { certificate: HttpsCertificate { chain, key: Sealed::new(b"uploaded") } }.into()
}

fn opened(revision: u64, url: &str) -> Command {
    let step = OrderStep::Opened(OpenOrder { url: url.into(), answers: [].into() });
    AdvanceOrder { node: 1, revision, step }.into()
}

fn issued(revision: u64, n: u8) -> Command {
    let step = OrderStep::Issued { chain: chain(n), renew: Timestamp(START) };
    AdvanceOrder { node: 1, revision, step }.into()
}

#[test]
fn a_late_step_of_an_order_changes_nothing() {
    let mut replica = Replica::default();
    for command in [order(), opened(1, "of the new leader")] {
        assert_eq!(replica.apply(command), Applied::Done);
    }
    let before = replica.state.https().clone();
    replica.state = State::decode(&replica.state.encode().expect("bytes")).expect("a state");
    assert_eq!(*replica.state.https(), before);
    refuses(&mut replica, opened(1, "of the old leader"), Refusal::OrderSuperseded);
    refuses(&mut replica, issued(1, 1), Refusal::OrderSuperseded);
    assert_eq!(replica.apply(issued(2, 2)), Applied::Done);
    let expected = HttpsCertificate { chain: chain(2), key: Sealed::new(b"ordered") };
    assert_eq!(replica.state.https().certificate, Some(expected));
    // An administrator was quicker than the next renewal.
    assert_eq!(replica.apply(upload(chain(3))), Applied::Done);
    refuses(&mut replica, issued(3, 4), Refusal::OrderSuperseded);
    refuses(&mut replica, issued(4, 4), Refusal::OrderSuperseded);
}

#[test]
fn no_command_removes_the_certificate() {
    let mut replica = Replica::default();
    for command in [upload(chain(1)), order(), SetAcme { acme: None }.into()] {
        assert_eq!(replica.apply(command), Applied::Done);
    }
    assert!(matches!(replica.apply(upload([].into())), Applied::Refused(_)));
    assert_eq!(replica.state.https().certificate.as_ref().map(|it| &it.chain), Some(&chain(1)));
}

#[test]
fn a_certificate_waits_for_the_end_of_an_upgrade() {
    for command in [upload(chain(1)), order()] {
        refuses(&mut Replica::at_level(2), command, Refusal::FeatureDisabled(3));
    }
}
