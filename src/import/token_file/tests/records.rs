//! Variants of the samples: what else a record may say, and who owns it.

use super::*;

const YAML: &str = "privacyidea/tokens.yaml";

fn first(name: &str, old: &str, new: &str) -> Entry {
    read_changed(name, old, new).expect("an export").entries.remove(0)
}

#[test]
fn a_token_that_the_old_server_refuses_is_not_active() {
    let info = |line: &str| format!("    {line}\n    hashlib:");
    for (old, new, state) in [
        ("failcount: 0", "failcount: 10".to_owned(), TokenState::Locked),
        ("locked: false", "locked: true".to_owned(), TokenState::Locked),
        ("state: enrolled", "state: verify".to_owned(), TokenState::Pending),
        ("    hashlib:", info("validity_period_start: 2030-01-01T00:00+0000"), TokenState::Pending),
        ("    hashlib:", info("validity_period_end: 31/01/17 12:00"), TokenState::Expired),
        ("    hashlib:", info("count_auth_success_max: '1'"), TokenState::Expired),
        ("    hashlib:", info("count_auth_max: '2'"), TokenState::Active),
    ] {
        assert_eq!(first(YAML, old, &new).state, state, "{new}");
    }
    assert_eq!(first("multiotp/users/ann.db", "locked=0", "locked=1").state, TokenState::Locked);
    let unclear = first(YAML, "    hashlib:", &info("validity_period_end: soon"));
    assert!(matches!(unclear.item, Err(Omission::Invalid(_))));
}

#[test]
fn a_pin_that_cannot_come_along_is_reported() {
    for (pin, reason) in [("'@@00:11'", "encrypted"), ("a665a459", "salt")] {
        let entry = first(YAML, "pin: ''", &format!("pin: {pin}"));
        assert!(matches!(entry.pin, Some(Pin::Unusable(why)) if why.contains(reason)), "{pin}");
    }
}

#[test]
fn one_name_in_two_realms_is_pointed_out() {
    let file = read_changed(YAML, "ben@corp", "ann@lab").expect("an export");
    assert!(file.warnings[0].starts_with("\"ann\" exists in realms \"corp\" and \"lab\""));
    let owner = first(YAML, "ann@corp", "ann@example.org@corp").owner;
    assert_eq!(owner, Owner::new("ann@example.org", Some("corp")));
}

#[test]
fn tokens_for_the_stock_have_no_owner() {
    let text = sample(YAML);
    let options = TokenFileOptions { into_stock: true, ..Default::default() };
    let file = read_token_files(&[NamedFile { name: "a", bytes: text.as_bytes() }], &options);
    assert!(file.expect("an export").entries.iter().all(|entry| entry.owner.is_none()));
}

#[test]
fn the_path_names_the_owner() {
    let text = sample("google_authenticator/ben");
    for name in ["/home/jo/.google_authenticator", "jo.google_authenticator", "a\\jo", "./jo"] {
        let file = read_as(name, text.as_bytes()).expect("a file");
        assert_eq!(file.entries[0].owner, Owner::new("jo", None), "{name}");
    }
    assert!(
        refusal(read_as("./.google_authenticator", text.as_bytes()))
            .contains("cannot determine the user")
    );
    let file = read_as("id0x6a6f.db", sample("multiotp/users/ann.db").as_bytes()).expect("a file");
    assert_eq!(file.entries[0].owner, Owner::new("jo", None));
}

#[test]
fn old_and_handmade_files_of_google_authenticator_are_read() {
    for (text, token) in [
        ("JBSWY3DPEHPK3PXP\n\" TOTP_AUTH", "JBSWY3DPEHPK3PXP= Sha1 6 30s +0 last 0"),
        (
            "jbswy3dpehpk3pxpa7\n\" TIME_SKEW -3\n\" STEP_SIZE 60\n\" TOTP_AUTH\n",
            "JBSWY3DPEHPK3PXPA4= Sha1 6 60s -3 last 0",
        ),
        ("JBSWY3DPEHPK3PXP\n\" TOTP_AUTH\n\" HOTP_COUNTER 9\n", "JBSWY3DPEHPK3PXP= Sha1 6 next 9"),
    ] {
        let file = read_as("jo", text.as_bytes()).expect("a file");
        assert_eq!(summaries(&file)[0], format!("jo active {token}"));
    }
}

#[test]
fn an_owner_is_not_guessed() {
    let entry = first("authelia/totp.csv", ",ann,", ",doe,ann,");
    assert!(entry.owner.is_none() && entry.item.is_err());
    let uri = b"otpauth://totp/host:8443:jo?issuer=host%3A8443&secret=JBSWY3DPEHPK3PXP\n";
    assert_eq!(read_as("a", uri).expect("a list").entries[0].owner, Owner::new("jo", None));
}

#[test]
fn the_public_default_key_of_multiotp_is_left_out() {
    let public = "GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ";
    let entry = first("multiotp/uris.txt", "ORGLTKP3HVKYG5COUPWOTNGYDHMQXXXC", public);
    assert!(summary(&entry).ends_with("multiOTP's default secret key, which is publicly known"));
}

#[test]
fn multiotp_may_have_a_key_of_its_own() {
    let text = b"multiotp-database-format-v3\nalgorithm=hotp\ndesactivated=0\nlast_event=-1\nlocked=0\n\
        number_of_digits=6\nrequest_prefix_pin=0\ntoken_seed:=LC4tdWMTYC9sczV4MSUkHyskI3J6KXx1ZBNjIm4pNyVgKSxOeHVyJQ==\n\
        encryption_hash=CA95EFA60A0A4E61F54BFBB386E6EAAF\n";
    let read = |secret| read_all(&[("ann.db", &text[..])], secret);
    assert_eq!(read(None).err(), Some(TokenFileError::Encrypted));
    assert_eq!(read(Some("other")).err(), Some(TokenFileError::WrongKey));
    assert_eq!(summaries(&read(Some("ours")).expect("a file"))[0], "ann active #ann Sha1 6 next 0");
}
