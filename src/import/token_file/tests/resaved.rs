//! Exports that a spreadsheet has saved again, or that have fewer or more fields.

use super::*;

const AUTHELIA: &str = "authelia/totp.csv";
const PRIVACYIDEA: &str = "privacyidea/tokens.csv";

fn read_text(text: &str) -> TokenFile {
    read_as("a", text.as_bytes()).unwrap_or_else(|error| panic!("{error}: {text}"))
}

/// The sample with each cell changed, and `separator` between them.
fn saved(name: &str, separator: &str, change: fn(&str) -> String) -> String {
    let row = |line: &str| line.split(',').map(change).collect::<Vec<_>>().join(separator) + "\r\n";
    sample(name).lines().map(row).collect()
}

#[test]
fn a_table_is_read_however_it_was_saved() {
    for name in [AUTHELIA, PRIVACYIDEA, "privacyidea/base32.csv", "edumfa/tokens.csv"] {
        let original = read_samples(&[name]);
        for separator in [",", ";", "\t", "|"] {
            let plain = saved(name, separator, |cell| cell.trim().to_owned());
            for text in [
                saved(name, separator, |cell| format!("\"{cell}\"")),
                format!("sep={separator}\r\n{plain}"),
                plain.replace("\r\n", &format!("{separator}{separator}\r\n")),
                plain.trim_end().to_owned(),
            ] {
                let marked = format!("\u{feff}{text}");
                let utf_16: Vec<u8> = marked.encode_utf16().flat_map(u16::to_le_bytes).collect();
                for bytes in [text.as_bytes(), marked.as_bytes(), &utf_16[..]] {
                    let file = read_as(name, bytes).expect(&text);
                    assert_eq!(file.source, original.source, "{text}");
                    assert_eq!(summaries(&file), summaries(&original), "{text}");
                }
            }
        }
    }
}

#[test]
fn a_line_may_have_become_one_cell() {
    for name in [PRIVACYIDEA, "authelia/uris.txt"] {
        let text: String = sample(name)
            .lines()
            .filter(|line| !line.is_empty())
            .map(|line| format!("\"{line}\";;\n"))
            .collect();
        assert_eq!(summaries(&read_text(&text)), summaries(&read_samples(&[name])), "{name}");
    }
}

#[test]
fn the_columns_of_authelia_are_known_by_their_names() {
    let file = read_text(
        "Secret;Notes;USERNAME;Issuer;Digits\norgltkp3hvkyg5coupwotngydhmqxxxc;new;ann;Acme, Inc.;8.0\n",
    );
    assert_eq!(summaries(&file), ["ann active #ann Sha1 8 30s +0 last 0"]);
    assert_eq!(
        file.entries[0].losses,
        [
            "the file has no hash algorithm; SHA-1 is assumed",
            "the file has no time step; 30 seconds is assumed"
        ]
    );
    assert!(file.notes.contains(&"ignored columns: Notes, Issuer".to_owned()), "{:?}", file.notes);
}

#[test]
fn the_rows_of_privacyidea_may_be_shorter_or_longer() {
    let file = read_text(
        "N/A;TOTP1;6m65jf6puhhl2losdiar4p2jxgahrdit;TOTP\n\
         cleo@corp;TOTP3;3D40C48099DFDB740658F6A007AB4F4A92908335;totp;8.0;60.0;lost\n\
         dan@corp;4711;0ac6c333f9698deeb3af1635fed2975ebe590bb2;totp;6;30\n",
    );
    assert_eq!(
        summaries(&file)[..2],
        ["- active #TOTP1 Sha1 6 30s +0 last 0", "cleo active #TOTP3 Sha1 8 60s +0 last 0"]
    );
    for (entry, loss) in
        file.entries.iter().zip(["no number of digits", "extra columns", "leading zeros"])
    {
        assert!(entry.losses[0].contains(loss), "{:?}", entry.losses);
    }
}

#[test]
fn what_a_spreadsheet_has_rounded_is_refused() {
    let key = "f33dd497cfa1cebd2dd21a011e3f49b980788d13";
    for (name, old, new) in [
        (PRIVACYIDEA, "TOTP1", "2.60022E+12"),
        (PRIVACYIDEA, key, "3.13233E+39"),
        (PRIVACYIDEA, key, "3132333435363730000000000000000000000000"),
        (AUTHELIA, "ann", "1.23457E+11"),
    ] {
        let first = summaries(&read_changed(name, old, new).expect("an export")).remove(0);
        assert!(first.contains("was rounded") && !first.contains("313"), "{first}");
    }
}

#[test]
fn optional_fields_may_be_missing() {
    let yaml = "privacyidea/tokens.yaml";
    for (name, old, new, loss) in [
        (yaml, "  window: 10\n", "", ""),
        (yaml, "  maxfail: 10\n", "", ""),
        (yaml, "timeStep: '30'", "timeStep: 30", ""),
        (yaml, "active: true", "active: True", ""),
        (yaml, "  otplen: 6\n", "", "the file has no number of digits; 6 is assumed"),
        (
            "authelia/totp.yml",
            "      period: 30\n",
            "",
            "the file has no time step; 30 seconds is assumed",
        ),
        ("keycloak/corp-users-0.json", r#"\"counter\":0,"#, "", ""),
    ] {
        let file = read_changed(name, old, new).expect(old);
        assert_eq!(summaries(&file), summaries(&read_samples(&[name])), "{old}");
        assert_eq!(file.entries[0].losses.concat(), loss, "{old}");
    }
    let file = read_changed(yaml, "  counter: 7\n", "").expect("an export");
    assert!(summaries(&file)[1].contains("invalid: the file has no counter"));
}
