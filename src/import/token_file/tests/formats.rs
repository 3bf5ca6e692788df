//! Each sample is recognised, and yields what its source had.

use super::*;

fn has_warning(file: &TokenFile, words: &str) -> bool {
    file.warnings.iter().any(|warning| warning.contains(words))
}

#[test]
fn the_full_exports_of_privacyidea_keep_counters_states_and_pins() {
    for (name, source) in [
        ("privacyidea/tokens.pi", Source::PrivacyIdea),
        ("privacyidea/tokens.yaml", Source::PrivacyIdeaYaml),
    ] {
        let file = read_samples(&[name]);
        assert_eq!((file.source, file.is_encrypted), (source, source == Source::PrivacyIdea));
        assert_eq!(
            summaries(&file),
            [
                "ann active #TOTP1 Sha1 6 30s +0 last 59950716",
                "ben active #HOTP2 Sha1 6 next 7 pin …NA6hi/RVndTD0WOk4B2DrZBt0TXpHSR+cTDpWEQcl2s",
                "cleo active #TOTP3 Sha256 8 60s +2 last 29975360",
                "dan disabled #TOTP4 Sha1 6 30s +0 last 0",
                "dan revoked #HOTP5 Sha1 6 next 0",
                "dan expired #TOTP6 Sha1 6 30s +0 last 0",
                "- active #TOTP7 Sha1 6 30s +0 last 0",
                "dan active +442079460124",
                "dan active unsupported: tokens of type \"email\" cannot be imported",
            ]
        );
        assert_eq!(file.entries[0].owner, Owner::new("ann", Some("corp")));
        assert!(matches!(&file.entries[0].item, Ok(Item::Token(it)) if it.label == "Ann's phone"));
        assert!(file.warnings.is_empty(), "{:?}", file.warnings);
    }
}

#[test]
fn the_csv_of_privacyidea_says_what_it_lacks() {
    for name in ["privacyidea/tokens.csv", "privacyidea/base32.csv"] {
        let file = read_samples(&[name]);
        let found = summaries(&file);
        assert_eq!((file.source, found.len()), (Source::PrivacyIdeaCsv, 7));
        assert_eq!(found[1], "ben active #HOTP2 Sha1 6 next 0");
        assert!(file.entries[1].losses[0].contains("no counter"));
        assert_eq!(found[2], "cleo active #TOTP3 Sha1 8 60s +0 last 0");
        assert_eq!(found[6], "- active #TOTP7 Sha1 6 30s +0 last 0");
        assert!(has_warning(&file, "(disabled or revoked); export with “--format pi”"));
    }
}

#[test]
fn the_pskc_of_privacyidea_is_read_in_its_dialect() {
    let file = read_samples(&["privacyidea/tokens.pskc"]);
    assert_eq!((file.source, file.is_encrypted), (Source::PrivacyIdeaPskc, true));
    assert_eq!(
        summaries(&file)[4..],
        [
            "- active #TOTP3 Sha256 8 60s +2 last 29975360",
            "- active #HOTP2 Sha1 6 next 7",
            "- active #TOTP1 Sha1 6 30s +0 last 59950716",
        ]
    );
    assert!(has_warning(&file, "does not include users"));
}

#[test]
fn the_exports_of_edumfa_are_read() {
    let file = read_samples(&["edumfa/tokens.yaml"]);
    assert_eq!(
        summaries(&file),
        [
            "ann active #TOTP1 Sha1 6 30s +0 last 59950733",
            "ben active #HOTP2 Sha1 6 next 7",
            "cleo active #TOTP3 Sha256 8 60s +2 last 29975368",
            "dan disabled #TOTP4 Sha1 6 30s +0 last 0",
        ]
    );
    assert!(has_warning(&file, "no PINs"));
    let file = read_samples(&["edumfa/tokens.pskc"]);
    assert_eq!(summaries(&file)[1], "- active #TOTP3 Sha256 8 60s +2 last 29975368");
    let file = read_samples(&["edumfa/tokens.csv"]);
    assert_eq!(summaries(&file)[2], "cleo active #TOTP3 Sha1 8 30s +0 last 0");
    assert!(file.entries[2].losses[0].contains("no time step"));
}

#[test]
fn a_folder_of_keycloak_is_read() {
    let file = read_samples(&[
        "keycloak/corp-realm.json",
        "keycloak/corp-users-0.json",
        "keycloak/corp-federated-users-0.json",
    ]);
    assert_eq!(
        summaries(&file),
        [
            "ann active IFBEGRCFIZDUQSKKJNGE2TSPKBIVEU2U= Sha1 6 30s +0 last 0",
            "ben active #ben Sha1 6 next 7",
            "ben active unsupported: passkeys cannot be imported because they are bound to the original site",
            "cleo disabled OE3UY5ZSLJZDSWDDGRLGENSONUYUWZBY= Sha256 8 60s +0 last 0",
            "dan active NAZUUZRVI5ZTAUDBGJKXSN2UMU2FO2JW= Sha1 6 30s +0 last 0",
        ]
    );
    assert_eq!(file.entries[0].place, "keycloak/corp-users-0.json, user ann, credential 2");
    assert_eq!(file.notes, ["passwords are not imported"]);
    let realm = sample("keycloak/corp-realm.json");
    assert!(refusal(read_as("realm.json", realm.as_bytes())).contains("kc.sh export"));
}

#[test]
fn the_exports_of_authelia_agree() {
    for (name, source, last) in [
        ("authelia/totp.yml", Source::AutheliaYaml, 59_950_716),
        ("authelia/totp.csv", Source::AutheliaCsv, 0),
        ("authelia/uris.txt", Source::Uris, 0),
    ] {
        let file = read_samples(&[name]);
        let ann = format!("ann active #ann Sha1 6 30s +0 last {last}");
        assert_eq!(summaries(&file), [ann.as_str(), "cleo active #cleo Sha256 8 60s +0 last 0"]);
        assert_eq!(file.source, source);
    }
}

#[test]
fn the_ldif_of_freeipa_is_read() {
    let mut expected = [
        "ann active #ann Sha1 6 30s -2 last 59950716",
        "ben active #ben Sha1 6 next 7",
        "cleo disabled #cleo Sha256 8 60s +0 last 0",
        "dan disabled #dan Sha1 6 30s +0 last 0",
        "eve expired #eve Sha1 6 30s +0 last 0",
        "- active unsupported: unsupported hash algorithm; only SHA-1, SHA-256 and SHA-512 are supported",
    ];
    let file = read_samples(&["freeipa/tokens.ldif"]);
    assert_eq!(summaries(&file), expected);
    assert!(matches!(&file.entries[0].item, Ok(Item::Token(it)) if it.label == "Ann's Gerät"));
    assert!(file.entries[1].losses[0].contains("expiry date (2099-12-31)"));
    assert_eq!((file.entries[1].place.as_str(), file.warnings.len()), ("line 26", 1));
    assert!(has_warning(&file, "must be resynchronised"));

    let file = read_samples(&["freeipa/plain.ldif"]);
    expected[3] = "dan active #dan Sha1 6 30s +0 last 0";
    // This search has returned ann's token last.
    expected.rotate_left(1);
    assert_eq!(summaries(&file), expected);
    assert!(has_warning(&file, "nsAccountLock"));
}

#[test]
fn the_users_of_multiotp_are_read() {
    let file =
        read_samples(&["multiotp/users/ann.db", "multiotp/users/ben.db", "multiotp/users/cleo.db"]);
    assert_eq!(
        summaries(&file),
        [
            "ann active #ann Sha1 6 30s +2 last 59950719",
            "ann active +442079460124",
            "ann active []",
            "ben active #ben Sha1 6 next 7 pin 1234",
            "ben active [760781 915083 157412 457601 289526 301299 758708 294052 440879 636784]",
            "cleo disabled #cleo Sha1 8 60s +0 last 0",
            "cleo disabled []",
        ]
    );
    assert!(file.entries[4].losses.is_empty());
    let file = read_samples(&["multiotp/uris.txt"]);
    assert_eq!(summaries(&file)[1], "ben active #ben Sha1 6 next 7");
    assert_eq!(file.entries[0].owner, Owner::new("Ann Example", None));
    assert!(has_warning(&file, "“users” folder"));
}

#[test]
fn the_files_of_google_authenticator_are_read() {
    let file = read_samples(&["google_authenticator/ann", "google_authenticator/ben"]);
    assert_eq!(
        summaries(&file),
        [
            "ann active HWEICNDSF6RLWYPNU7252NRJNA= Sha1 6 30s +0 last 59950733",
            "ann active [83459450 16994620 72815931 90543061]",
            "ben active LKKFP4DSNDKHBZK5ZODZLA5PHE= Sha1 6 next 3",
            "ben active [69012534 90722782]",
        ]
    );
    assert!(has_warning(&file, "must be resynchronised"));
    assert!(read_samples(&["google_authenticator/ben"]).warnings.is_empty());
}

#[test]
fn the_files_of_makers_are_read_too() {
    let pskc = include_str!("../../pskc/testdata/encrypted.pskc");
    let file = read_all(&[("a", pskc.as_bytes())], Some("qwerty")).expect("PSKC");
    assert_eq!((file.source, file.is_encrypted), (Source::Pskc, true));
    assert_eq!(file.entries[1].serial, "ZZ80002");

    let table =
        b"serial;totp_key;username;colour\n1;ORGLTKP3HVKYG5COUPWOTNGYDHMQXXXC;ann;red\n2;;;";
    let file = read_as("a", table).expect("a table");
    assert_eq!(summaries(&file)[0], "ann active #ann Sha1 6 30s +0 last 0");
    assert!(matches!(file.entries[1].item, Err(Omission::Invalid(_))));
    assert_eq!(file.notes, ["ignored columns: colour"]);
    assert!(has_warning(&file, "the last line has no line break"));
}
