//! Files that are cut, changed, recoded or made to do harm.

use data_encoding::BASE64URL;
use proptest::prelude::*;
use proptest::sample::{Index, select};
use proptest::test_runner::RngSeed;

use super::*;

const PI: &str = "privacyidea/tokens.pi";
const SAMPLES: [&str; 18] = [
    PI,
    "privacyidea/tokens.yaml",
    "privacyidea/tokens.csv",
    "privacyidea/tokens.pskc",
    "edumfa/tokens.yaml",
    "edumfa/tokens.csv",
    "edumfa/tokens.pskc",
    "keycloak/corp-users-0.json",
    "keycloak/corp-federated-users-0.json",
    "authelia/totp.yml",
    "authelia/totp.csv",
    "authelia/uris.txt",
    "freeipa/tokens.ldif",
    "freeipa/plain.ldif",
    "multiotp/uris.txt",
    "multiotp/users/ben.db",
    "google_authenticator/ann",
    "google_authenticator/ben",
];

/// Checks the sample `name` cut to `length`. Between two records, most formats cannot show a cut; but
/// what is read must be what the whole file begins with.
fn check_cut(name: &str, text: &str, whole: &[String], length: usize) {
    let Ok(file) = read_as(name, &text.as_bytes()[..length]) else { return };
    let cut = summaries(&file);
    let is_at_line_end = text[..length].ends_with('\n') || text[length..].starts_with('\n');
    assert!(is_at_line_end, "{name} at {length}: {cut:?}");
    assert!(cut.len() <= whole.len(), "{name} at {length}: {cut:?}");
    for (cut, whole) in cut.iter().zip(whole) {
        // A list of scratch codes may be shorter.
        let is_start = cut.strip_suffix(']').is_some_and(|codes| whole.starts_with(codes));
        assert!(cut == whole || is_start, "{name} at {length}: {cut}");
    }
}

#[test]
fn a_file_that_is_cut_short_yields_no_wrong_token() {
    for name in SAMPLES {
        let (text, whole) = (sample(name), summaries(&read_samples(&[name])));
        // Every length of a short file. Of a long one, some lengths and the ends of its last lines.
        let stride = 1 + text.len() / 400 * 16;
        let is_late_end = |at: usize| at + 600 > text.len() && text[..at].ends_with('\n');
        let is_tried = |at: &usize| at.is_multiple_of(stride) || is_late_end(*at);
        (0..text.len()).filter(is_tried).for_each(|at| check_cut(name, &text, &whole, at));
    }
}

#[test]
fn a_cut_is_called_a_cut() {
    for name in SAMPLES {
        let text = sample(name);
        let error =
            refusal(read_as(name, &text.trim_end().as_bytes()[..text.trim_end().len() - 5]));
        assert!(error.contains("truncated"), "{name}: {error}");
    }
    let error = refusal(read_changed("freeipa/tokens.ldif", "0 Success", "4 Size limit exceeded"));
    assert!(error.contains("Size limit exceeded"), "{error}");
    let error = refusal(read_changed("authelia/uris.txt", "exported 2", "exported 3"));
    assert!(error.contains("does not match the number of tokens"), "{error}");
}

#[test]
fn a_wrong_key_opens_nothing() {
    for name in [PI, "privacyidea/tokens.pskc"] {
        let text = sample(name);
        let error = |secret| read_all(&[(name, text.as_bytes())], secret).err();
        assert_eq!(error(None), Some(TokenFileError::Encrypted), "{name}");
        for wrong in ["", "password", EDUMFA_KEY, "AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA="] {
            assert_eq!(error(Some(wrong)), Some(TokenFileError::WrongKey), "{name} {wrong}");
        }
    }
}

#[test]
fn an_encrypted_export_that_was_changed_is_refused() {
    let bytes = BASE64URL.decode(sample(PI).as_bytes()).expect("base64url");
    // In the time, the initialisation vector, the text and the tag.
    for at in [8, 12, 500, bytes.len() - 1] {
        let mut changed = bytes.clone();
        changed[at] ^= 1;
        let error = read_as(PI, BASE64URL.encode(&changed).as_bytes()).err();
        assert_eq!(error, Some(TokenFileError::WrongKey), "{at}");
    }
}

#[test]
fn encodings_and_line_ends_change_nothing() {
    for name in SAMPLES {
        let (text, whole) = (sample(name), summaries(&read_samples(&[name])));
        let marked = format!("\u{feff}{}", text.replace('\n', "\r\n"));
        let utf_16: Vec<u8> = marked.encode_utf16().flat_map(u16::to_le_bytes).collect();
        for bytes in [marked.as_bytes(), &utf_16[..], text.replace('\n', "\r").as_bytes()] {
            assert_eq!(summaries(&read_as(name, bytes).expect(name)), whole, "{name}");
        }
    }
    let error = refusal(read_changed("authelia/totp.csv", "ann", "a\u{fffd}n"));
    assert!(error.starts_with("line 2 contains an invalid character"), "{error}");
}

#[test]
fn a_bad_file_in_a_folder_is_named() {
    let (ann, users) = (sample("google_authenticator/ann"), sample("keycloak/corp-users-0.json"));
    let files = [("notes", &b"hello\n"[..]), ("ann", ann.as_bytes()), ("ben", &b""[..])];
    let file = read_all(&files, None).expect("a folder");
    let bad = file.entries.iter().filter(|entry| matches!(entry.item, Err(Omission::Invalid(_))));
    assert_eq!(bad.map(|entry| entry.place.as_str()).collect::<Vec<_>>(), ["notes", "ben"]);

    let error = refusal(read_all(&[("users", users.as_bytes()), ("ann", ann.as_bytes())], None));
    assert_eq!(error, "ann: the format does not match the other files (Keycloak export)");
    assert!(refusal(read_as("a", b"hello\n")).starts_with("not a PSKC file or an export"));
    assert_eq!(refusal(read_all(&[], None)), "no tokens found");
}

#[test]
#[ignore = "slow"]
fn xml_and_json_take_bounded_memory() {
    let pskc = |content: String| format!("<KeyContainer>{content}</KeyContainer>");
    let package = |content: String| pskc(format!("<KeyPackage>{content}</KeyPackage>"));
    let info = format!("<DeviceInfo><Model>{}</Model></DeviceInfo>", "x".repeat(1_000));
    for (text, limit) in [
        (pskc("<a/>".repeat(1_500_000)), "1500000 XML elements and attributes"),
        (pskc("<KeyPackage/>".repeat(120_001)), "120000 tokens"),
        (pskc(String::new()).repeat(101), "100 KeyContainer elements"),
        (package("<Key/>".repeat(101)), "100 keys in one KeyPackage"),
        (package(info + "<Key/><Key/>"), "512 bytes in a DeviceInfo with several keys"),
        (format!(r#"{{"realm": "a", "b": [{}0]}}"#, "{},".repeat(1_000_000)), "1000000 objects"),
    ] {
        let error = refusal(read_as("a", text.as_bytes()));
        assert!(error.contains(&format!("exceeds the limit of {limit}")), "{error}");
    }
}

#[test]
fn all_keys_of_an_import_share_one_limit_on_iterations() {
    let cheap = include_str!("../../pskc/testdata/encrypted.pskc");
    let costly = cheap.replace(">1000<", ">10000000<");
    let joined = format!("{cheap}{costly}");
    let folder = [("a", cheap.as_bytes()), ("b", costly.as_bytes())];
    for files in [&folder[..], &[("a", joined.as_bytes())][..]] {
        let error = refusal(read_all(files, Some("qwerty")));
        assert!(error.contains("limit of 10000000 PBKDF2 iterations"), "{error}");
    }
}

#[test]
fn small_parts_are_not_multiplied() {
    let keys = b"<keycontainer><keypackage><key/><key/></keypackage></keycontainer>";
    assert!(refusal(read_as("a", keys)).contains("keys in one KeyPackage"));

    let user = sample("multiotp/users/ann.db");
    let others = user.lines().filter(|line| !line.starts_with("scratch_passwords"));
    let others = others.collect::<Vec<_>>().join("\n");
    let text = format!("{others}\nscratch_passwords={}\n", "123456,".repeat(1_001));
    let file = read_as("ann.db", text.as_bytes()).expect("a user");
    assert_eq!(summaries(&file)[2], "ann active invalid: more than 1000 scratch codes");

    let tables: Vec<_> = (0..200).map(|n| format!("serial,totp_key,c{n}\n{n},K,x\n")).collect();
    let files: Vec<_> = tables.iter().map(|table| ("a", table.as_bytes())).collect();
    assert_eq!(read_all(&files, None).expect("a folder").notes.len(), 101);
}

#[test]
fn yaml_takes_bounded_memory() {
    for (text, reason) in [
        ("- otpkey: &a [x, x]\n  b: [*a, *a]\n".to_owned(), "aliases"),
        (format!("- otpkey: {}{}\n", "[".repeat(100), "]".repeat(100)), "nesting is too deep"),
        (format!("- otpkey:\n  {}x\n", "- ".repeat(10_000)), "nesting is too deep"),
        (format!("- otpkey: [{}x]\n", "x,".repeat(40_000)), "too long"),
        ("- otpkey: a\n  otpkey: b\n".to_owned(), "duplicate field"),
    ] {
        let error = refusal(read_as("a", text.as_bytes()));
        assert!(error.contains(reason), "{error}");
    }
    // The limit is for one record, not for the file.
    let long = sample("privacyidea/tokens.yaml").repeat(20);
    assert_eq!(read_as("a", long.as_bytes()).expect("an export").entries.len(), 180);
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() })]

    /// Only the encrypted formats can show that a key was changed.
    #[test]
    fn no_change_causes_a_panic_or_another_encrypted_key(
        name in select(SAMPLES.to_vec()),
        changes in prop::collection::vec((any::<Index>(), 0..4_usize, "[ -~\n\t]{0,3}|\\PC"), 1..4),
    ) {
        let mut bytes = sample(name).into_bytes();
        for (at, length, new) in changes {
            let at = at.index(bytes.len());
            let end = bytes.len().min(at + length);
            bytes.splice(at..end, new.into_bytes());
        }
        let keys = |file: TokenFile| -> Vec<_> {
            let items = file.entries.into_iter().filter_map(|entry| entry.item.ok());
            items.filter_map(|item| if let Item::Token(it) = item { it.key } else { None }).collect()
        };
        if let Ok(file) = read_as(name, &bytes) && file.is_encrypted {
            let known = keys(read_samples(&[name]));
            prop_assert!(keys(file).iter().all(|key| known.contains(key)));
        }
    }
}
