//! Imports tokens from files, and exports them into one.

use data_encoding::BASE32_NOPAD;
use watchword_api::{
    self as api, DeviceKind, DeviceSpec, DryRun, ExportSpec, PhoneSpec, RowOutcome, TokenRow,
};
use watchword_core::user::device::Contact;
use watchword_import::{PskcSecret, read_pskc, write_pskc};

use crate::harness::{Outcome as _, Scene, flow};

fn token(serial: &str, key: u8) -> TokenRow {
    let key = Some(BASE32_NOPAD.encode(&[key; 20]) + "=");
    let device = DeviceSpec { serial: serial.to_owned(), key, ..DeviceSpec::new(DeviceKind::Totp) };
    TokenRow { username: None, device }
}

async fn import(at: &Scene, rows: &[TokenRow]) -> Vec<String> {
    let rows = rows.to_vec();
    let outcomes =
        at.perform(api::ImportTokens { query: DryRun::default(), body: rows }).await.done();
    let told = outcomes.into_iter().map(|outcome| match outcome {
        RowOutcome::Refused(reason) => reason,
        RowOutcome::Added => "added".to_owned(),
        RowOutcome::Exists => "there already".to_owned(),
    });
    told.collect()
}

#[test]
fn two_keys_under_one_serial_number_are_refused_by_name() {
    flow(async |at| {
        let other = "serial number \"1\" conflicts with an existing token that has a different \
             secret key; use a unique serial number";
        // The same rows in one request, and again in the next.
        let rows = [token("1", 1), token("1", 2), token("1", 1), token("2", 3)];
        assert_eq!(import(&at, &rows).await, ["added", other, "there already", "added"]);
        assert_eq!(
            import(&at, &rows).await,
            ["there already", other, "there already", "there already"]
        );
        let mut longer = token("1", 1);
        longer.device.digits = 8;
        let said = import(&at, &[longer]).await;
        assert!(said[0].contains("but different parameters"), "{said:?}");
        at.user("jo").await;
        let owned = TokenRow { username: Some("jo".to_owned()), ..token("1", 1) };
        assert_eq!(
            import(&at, &[owned]).await,
            ["token \"1\" already exists but is not assigned to jo"]
        );
    });
}

#[test]
#[ignore = "slow"]
fn a_token_goes_out_and_comes_back_with_its_owner_and_all_that_was_learnt() {
    flow(async |at| {
        at.user("doe, jo").await;
        let mut row = TokenRow { username: Some("doe, jo".to_owned()), ..token("1", 1) };
        row.device.drift_steps = -5;
        row.device.last_step = Some(1_000);
        row.device.label = "blue".to_owned();
        assert_eq!(import(&at, &[row]).await, ["added"]);
        let export = async || {
            let spec = ExportSpec::default();
            at.perform(api::ExportTokens { body: spec }).await.done().tokens
        };
        let before = export().await;
        let text = write_pskc(&before, b"correct horse").expect("a file");
        at.perform(api::RemoveMethod { id: "1".to_owned() }).await.done();
        let rows = read_pskc(&text, Some(PskcSecret::Password(b"correct horse"))).expect("reads");
        let mut rows: Vec<_> = rows.into_iter().map(|(_, row)| row.expect("a token")).collect();
        rows[0].device.revive = true;
        assert_eq!(import(&at, &rows).await, ["added"]);
        let [before, after] = [&before[0], &export().await[0]].map(|token| {
            let about = (token.serial.clone(), token.label.clone(), token.username.clone());
            (about, token.key.clone(), token.drift_steps, token.last_step)
        });
        assert_eq!(after, before);
        assert_eq!((after.2, after.3), (-5, Some(1_000)));
    });
}

#[test]
fn a_key_is_not_lost_because_its_user_is_there() {
    flow(async |at| {
        let row = |key: Option<u8>| {
            let device = key.map(|key| token("", key).device);
            let phone = PhoneSpec {
                number: "+491712345678".to_owned(),
                extension: String::new(),
                contact: Contact::Text,
                label: String::new(),
            };
            let user = watchword_api::UserSpec { username: "jo".to_owned(), ..Default::default() };
            watchword_api::ImportRow { user, device, phone: Some(phone) }
        };
        let import = async |rows: Vec<_>| {
            at.perform(api::ImportUsers { query: Default::default(), body: rows }).await.done()
        };
        let lost = RowOutcome::Refused(
            "user \"jo\" already exists but has no token with this secret key; use the \
             token import to add it"
                .to_owned(),
        );
        let outcomes = import(vec![row(Some(1)), row(Some(2)), row(Some(1)), row(None)]).await;
        assert_eq!(
            outcomes,
            [RowOutcome::Added, lost.clone(), RowOutcome::Exists, RowOutcome::Exists]
        );
        let outcomes = import(vec![row(Some(1)), row(Some(2))]).await;
        assert_eq!(outcomes, [RowOutcome::Exists, lost]);
        let user = at.perform(api::ShowUser { user: "jo".to_owned() }).await.done().record;
        let kinds: Vec<_> = user.devices.iter().map(|device| device.kind.as_str()).collect();
        assert_eq!(kinds, ["totp", "text"]);
    });
}
