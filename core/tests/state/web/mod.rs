//! Web applications: sessions, what applications get from them, and the keys that sign.

mod client_session;
mod evidence;
mod logout;
mod session;
mod signing_key;

use watchword_core::client::{
    ClientPolicy, FirstFactor, OidcClient, SecondFactor, WebClient, WebProtocol,
};
use watchword_core::command::{
    AddClient, AddDevice, ClientFields, Finding, FirstProof, LoginClaim, OpenSession, Proof,
    PutClient,
};
use watchword_core::factor::Factor;
use watchword_core::id::{AccessId, DeviceId};
use watchword_core::login::attempt::{Asker, Verdict};
use watchword_core::{Applied, Command};

use crate::access::revocation::root;
use crate::common::*;
use crate::login::browser::passkey_device;

const HOUR: u64 = 3_600_000;
/// Clients that take any second factor, only passkeys, and need none.
const WIKI: u8 = 1;
const VAULT: u8 = 2;
const CANTEEN: u8 = 3;
/// Alice's token at its first counter, and her passkey, which counts nothing.
const TOKEN: Proof = Proof::Passcode { device: DeviceId([1; 16]), moving_factor: 0 };
const PASSKEY: Proof = Proof::Passkey { device: DeviceId([9; 16]), counter: 0 };
/// The first session of a test.
const SID: AccessId = AccessId([50; 16]);

/// A client that speaks OpenID Connect, and may have offline access for 100 hours.
pub(crate) fn put_web(n: u8, policy: ClientPolicy) -> PutClient {
    let oidc = OidcClient {
        client_id: format!("client-{n}").into(),
        redirect_uris: ["https://app.example.org/back".into()].into(),
        offline_ms: 100 * HOUR,
        ..OidcClient::default()
    };
    let web = WebClient::new(WebProtocol::Oidc(oidc));
    PutClient { policy, fields: ClientFields::Web(web), ..put_program(n) }
}

fn usual(client: u8) -> PutClient {
    let second_factor = match client {
        VAULT => SecondFactor::Only([Factor::Passkey].into()),
        CANTEEN => SecondFactor::None,
        _ => SecondFactor::Any,
    };
    put_web(client, ClientPolicy { second_factor, ..ClientPolicy::new(FirstFactor::local()) })
}

/// The wiki, after `change`.
fn wiki_with(change: impl FnOnce(&mut ClientPolicy, &mut WebClient)) -> PutClient {
    let mut put = usual(WIKI);
    let ClientFields::Web(web) = &mut put.fields else { panic!("another protocol") };
    change(&mut put.policy, web);
    put
}

fn oidc_of(web: &mut WebClient) -> &mut OidcClient {
    let WebProtocol::Oidc(oidc) = &mut web.protocol else { panic!("another protocol") };
    oidc
}

/// Alice and the three clients.
fn company() -> Replica {
    let mut replica = Replica::with_alice();
    replica.change(&root(), AddDevice { user: Some(user_id(1)), device: passkey_device(9) });
    for client in [WIKI, VAULT, CANTEEN] {
        replica.change(&root(), AddClient(usual(client)));
    }
    replica
}

/// The same after she has signed in to the wiki with her password and her token.
pub(crate) fn signed_in() -> Replica {
    let mut replica = company();
    assert_eq!(replica.open_web(WIKI, (replica.password(), TOKEN), 50, None), Applied::Done);
    replica
}

impl Replica {
    fn password(&self) -> FirstProof {
        let alice = self.state.user(user_id(1)).expect("alice");
        FirstProof::Password { revision: alice.password.as_ref().expect("a password").revision }
    }

    fn claim_at(&self, client: u8, (first, second): (FirstProof, Proof)) -> LoginClaim {
        let client_revision = self.state.client(client_id(client)).expect("a client").revision;
        let claim = conclude(self.index(), Finding::proven(first, second));
        LoginClaim { asker: Asker::Client(client_id(client)), client_revision, ..claim }
    }

    /// Logs Alice in, and opens session `n` in place of the one that her browser has.
    fn open_web(
        &mut self,
        client: u8,
        shown: (FirstProof, Proof),
        n: u8,
        replaces: Option<u8>,
    ) -> Applied {
        let decision = self.decide(self.claim_at(client, shown));
        assert!(matches!(decision.verdict, Verdict::Accepted(_)), "{decision:?}");
        self.apply(open(client, decision.attempt, n, replaces).into())
    }

    /// What becomes of a login that shows nothing but the session [`SID`].
    fn by_session(&mut self, client: u8) -> Option<Verdict> {
        let shown = (FirstProof::Session { sid: SID }, Proof::Session { sid: SID });
        match self.apply(Command::from(self.claim_at(client, shown))) {
            Applied::Concluded(decision) => Some(decision.verdict),
            Applied::Stale => None,
            other => panic!("no decision but {other:?}"),
        }
    }
}

fn open(client: u8, attempt: u64, n: u8, replaces: Option<u8>) -> OpenSession {
    OpenSession {
        id: access_id(n),
        digest: [n; 32],
        user: user_id(1),
        attempt,
        from: "".into(),
        for_ms: 0,
        client: client_id(client),
        replaces: replaces.map(access_id),
    }
}
