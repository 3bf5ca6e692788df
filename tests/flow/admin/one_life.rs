//! A secret has one life, by every way of adding it.

use data_encoding::{BASE32_NOPAD, BASE64, HEXLOWER};
use watchword_admin::AdminError;
use watchword_api::{
    self as api, ClientEdit, ClientProtocol, ClientSpec, DeviceKind, DeviceSpec, DryRun, ImportRow,
    KeySpec, RadiusChange, RowOutcome, TokenImport, TokenRow, UploadedFile, UserSpec,
};
use watchword_core::command::{AddDevice, NewDevice};
use watchword_core::factor::{Algorithm, Generator};
use watchword_core::id::DeviceId;
use watchword_core::sha256::sha256;
use watchword_core::user::device::Kind;
use watchword_keys::Owner;

use crate::harness::{
    Accepted, Nas, Outcome as _, Rejected, SECRET, Scene, flow, flow_at_both_levels, flow_at_level,
    minutes, text,
};

const KEY: &[u8] = b"one key with one life";

fn token(kind: DeviceKind, key: String) -> DeviceSpec {
    DeviceSpec { key: Some(key), serial: "T1".to_owned(), ..DeviceSpec::new(kind) }
}

fn hotp() -> DeviceSpec {
    token(DeviceKind::Hotp, BASE32_NOPAD.encode(KEY))
}

/// The same key in other spellings and with other parameters.
fn variants() -> Vec<DeviceSpec> {
    let base32 = BASE32_NOPAD.encode(KEY);
    let all = [
        hotp(),
        DeviceSpec { digits: 8, ..hotp() },
        DeviceSpec { algorithm: Algorithm::Sha256, ..hotp() },
        token(DeviceKind::Totp, base32.to_lowercase()),
        token(DeviceKind::Hotp, HEXLOWER.encode(KEY)),
        token(DeviceKind::Hotp, BASE32_NOPAD.encode(&[KEY, &[0; 4]].concat())),
        token(DeviceKind::Totp, format!("otpauth://totp/x?secret={base32}&period=60")),
    ];
    all.map(|spec| DeviceSpec { serial: "T2".to_owned(), ..spec }).into()
}

fn passcode(counter: u64) -> String {
    Generator::new(KEY, Algorithm::Sha1, 6).passcode(counter)
}

async fn add(at: &Scene, user: &str, body: DeviceSpec) -> Result<api::Enrolled, AdminError> {
    at.perform(api::AddToken { user: user.to_owned(), body }).await
}

/// Jo has the token, and has used its first passcode. Ann has none.
async fn company(at: &Scene, token: DeviceSpec) -> Nas {
    at.user("jo").await;
    at.user("ann").await;
    add(at, "jo", token).await.done();
    let vpn = at.client_with("vpn", |policy| policy.first_factor = text("none")).await;
    assert_eq!(vpn.login("jo", &passcode(0)).await, Accepted);
    vpn
}

fn seed_file(revive: &[&str]) -> api::ImportTokenFiles {
    let table = format!("serial,username,hotp_key\nT3,ann,{}\n", BASE32_NOPAD.encode(KEY));
    let content = BASE64.encode(table.as_bytes()).into();
    let files = vec![UploadedFile { path: "seeds.csv".to_owned(), content }];
    let revive = revive.iter().map(|&name| name.to_owned()).collect();
    let body = TokenImport { files, revive, ..TokenImport::default() };
    api::ImportTokenFiles { query: DryRun::default(), body }
}

async fn assert_key_stays_out(at: &Scene, reason: &str) {
    let devices = at.look(|state| state.device_count());
    for spec in variants() {
        let refused = add(at, "ann", spec.clone()).await.refused();
        assert!(refused.contains(reason), "{refused}");
        let body = vec![TokenRow { username: None, device: spec.clone() }];
        let stock = at.perform(api::ImportTokens { query: DryRun::default(), body }).await.done();
        let user = UserSpec { username: "new".to_owned(), ..UserSpec::default() };
        let body = vec![ImportRow { user, device: Some(spec), phone: None }];
        let users = at.perform(api::ImportUsers { query: Default::default(), body }).await.done();
        for outcome in stock.iter().chain(&users) {
            assert!(
                matches!(outcome, RowOutcome::Refused(why) if why.contains(reason)),
                "{outcome:?}"
            );
        }
    }
    at.perform(seed_file(&[])).await.done();
    assert_eq!(at.look(|state| state.device_count()), devices);
}

async fn finish_upgrade(at: &Scene) {
    if !at.is_upgraded() {
        at.perform(api::FinishUpgrade { body: api::UpgradeEnd::default() }).await.done();
    }
}

#[test]
fn a_token_key_is_neither_shared_nor_added_again_after_its_revocation() {
    flow_at_both_levels(async |at| {
        company(&at, hotp()).await;
        assert_key_stays_out(&at, "another token already has").await;
        at.revoke_first_device("jo").await;
        assert_key_stays_out(&at, "was revoked").await;
    });
}

#[test]
fn a_token_key_stays_revoked_through_an_upgrade_two_rotations_and_a_restore() {
    flow_at_both_levels(async |at| {
        let vpn = company(&at, hotp()).await;
        finish_upgrade(&at).await;
        at.rekey().await;
        at.revoke_first_device("jo").await;
        at.rekey().await;
        at.restore(at.backup().await).await;
        assert_key_stays_out(&at, "was revoked").await;

        at.perform(seed_file(&["T3"])).await.done();
        assert_eq!(vpn.login("ann", &passcode(0)).await, Rejected);
        assert_eq!(vpn.login("ann", &passcode(1)).await, Accepted);
    });
}

#[test]
fn the_leader_fingerprints_old_secrets_by_itself_and_they_keep_working() {
    flow_at_both_levels(async |at| {
        let vpn = company(&at, hotp()).await;
        finish_upgrade(&at).await;
        at.wait(minutes(1)).await;
        assert_eq!(at.look(|state| state.missing_fingerprints()), None);
        assert!(at.look(|state| state.devices().all(|(_, it)| it.kind.fingerprint().is_some())));
        assert_eq!(vpn.login("jo", &passcode(1)).await, Accepted);
    });
}

#[test]
fn a_long_key_and_its_hash_are_one_key() {
    flow(async |at| {
        at.user("jo").await;
        at.user("ann").await;
        let spec = |key: &[u8]| DeviceSpec {
            algorithm: Algorithm::Sha256,
            serial: String::new(),
            ..token(DeviceKind::Hotp, BASE32_NOPAD.encode(key))
        };
        let long = KEY.repeat(4);
        add(&at, "jo", spec(&long)).await.done();
        assert!(add(&at, "ann", spec(&sha256(&long))).await.refused().contains("another token"));
    });
}

#[test]
fn a_hardware_token_keeps_its_counter_when_it_moves_or_is_revived() {
    flow_at_both_levels(async |at| {
        let vpn = company(&at, hotp()).await;
        for username in [None, text("ann")] {
            let body = api::Assignment { username };
            at.perform(api::AssignToken { id: "T1".to_owned(), body }).await.done();
        }
        assert_eq!(vpn.login("ann", &passcode(0)).await, Rejected);
        assert_eq!(vpn.login("ann", &passcode(1)).await, Accepted);
        at.revoke_first_device("ann").await;
        add(&at, "jo", DeviceSpec { revive: true, ..hotp() }).await.done();
        assert_eq!(vpn.login("jo", &passcode(1)).await, Rejected);
        assert_eq!(vpn.login("jo", &passcode(2)).await, Accepted);
    });
}

#[test]
fn a_restored_user_does_not_get_a_key_back_that_has_moved_on() {
    for is_revoked in [false, true] {
        flow(async move |at| {
            let app = || DeviceSpec { serial: String::new(), ..hotp() };
            let vpn = company(&at, app()).await;
            let user = || "jo".to_owned();
            at.perform(api::DeleteUser { user: user(), query: Default::default() }).await.done();
            assert!(add(&at, "ann", app()).await.refused().contains("its user was deleted"));
            add(&at, "ann", DeviceSpec { revive: true, ..app() }).await.done();
            assert_eq!(vpn.login("ann", &passcode(0)).await, Rejected);
            assert_eq!(vpn.login("ann", &passcode(1)).await, Accepted);
            if is_revoked {
                at.revoke_first_device("ann").await;
            }
            let body = api::RestoreSpec { username: None };
            at.perform(api::RestoreUser { user: user(), body }).await.done();
            assert!(at.view("jo").await.devices.is_empty());
        });
    }
}

#[test]
fn a_revoked_api_key_is_refused_at_any_application() {
    flow_at_both_levels(async |at| {
        for name in ["one", "other"] {
            let protocol = ClientProtocol::Sdk(api::SdkChange {});
            let body = ClientSpec { name: name.to_owned(), protocol, policy: Default::default() };
            at.perform(api::AddApplication { body }).await.done();
        }
        let made = at.perform(api::AddKey { name: "one".to_owned(), body: KeySpec::default() });
        let made = made.await.done();
        finish_upgrade(&at).await;
        at.perform(api::RemoveKey { id: made.key.id }).await.done();
        for name in ["one", "other"] {
            let body = KeySpec { secret: made.secret.clone(), ..KeySpec::default() };
            let refused = at.perform(api::AddKey { name: name.to_owned(), body }).await.refused();
            assert!(refused.contains("was revoked"), "{refused}");
        }
    });
}

async fn set_secret(at: &Scene, name: &str, secret: &str, overlap: u64) -> Result<(), AdminError> {
    let secret = text(secret);
    let change = RadiusChange { secret, keep_old_secret_seconds: overlap, ..Default::default() };
    let body = ClientEdit { protocol: Some(ClientProtocol::Radius(change)), ..Default::default() };
    at.perform(api::EditApplication { name: name.to_owned(), body }).await.map(drop)
}

#[test]
fn a_replaced_shared_secret_stays_out_while_a_live_one_can_be_shared() {
    flow_at_both_levels(async |at| {
        at.client("a").await;
        finish_upgrade(&at).await;
        at.client("b").await;
        set_secret(&at, "a", "the second secret", 0).await.done();
        at.rekey().await;
        assert!(set_secret(&at, "a", SECRET, 0).await.refused().contains("was replaced"));
        at.client("c").await;

        for name in ["b", "c"] {
            set_secret(&at, name, "the second secret", 0).await.done();
        }
        let body =
            ClientSpec::radius("d".to_owned(), vec!["192.0.2.4".to_owned()], SECRET.to_owned());
        assert!(at.perform(api::AddApplication { body }).await.refused().contains("was replaced"));
    });
}

#[test]
fn a_rotation_can_be_taken_back_only_while_the_previous_secret_works() {
    flow(async |at| {
        at.client("a").await;
        set_secret(&at, "a", "the second secret", 60).await.done();
        set_secret(&at, "a", SECRET, 0).await.done();
        set_secret(&at, "a", "the third secret", 60).await.done();
        at.wait(minutes(2)).await;
        for secret in [SECRET, "the second secret"] {
            assert!(set_secret(&at, "a", secret, 0).await.refused().contains("was replaced"));
        }
    });
}

#[test]
fn security_check_names_the_users_whom_an_earlier_release_has_given_one_key() {
    flow_at_level(5, async |at| {
        company(&at, hotp()).await;
        let id = DeviceId([7; 16]);
        let key = at.keys().seal(Owner::DeviceKey(id), KEY).expect("a seal");
        let kind = Kind::hotp(key, Algorithm::Sha1, 6, 0);
        let device = NewDevice { id, serial: "".into(), label: "".into(), kind };
        let user = at.look(|state| state.find_user("ann")).expect("a name");
        at.propose(AddDevice { user, device }).await;
        finish_upgrade(&at).await;
        at.wait(minutes(1)).await;
        let report = super::security::check(&at).await;
        let mut findings = report.recommendations.iter().map(|it| &it.finding);
        assert!(findings.any(|it| it.ends_with("another token's key: ann and jo")), "{report:?}");
    });
}
