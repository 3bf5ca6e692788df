//! Reads the files that `openssl` writes, with the algorithms that old and new Windows use.

use proptest::prelude::*;
use proptest::sample::Index;
use proptest::test_runner::TestRunner;

use super::*;
use crate::certificate::openssl::Openssl;

const PASSPHRASE: &str = "Grüße aus Köln, and more than thirty-two letters";
const EXPORT: &str = "pkcs12 -export -in server.pem -inkey server.key -certfile ca.pem -out file";

fn chain(openssl: &Openssl) -> Vec<CertificateDer<'static>> {
    certificates_in(&[openssl.read("server.pem"), openssl.read("ca.pem")].concat()).expect("PEM")
}

fn said(files: &CertificateFiles) -> String {
    watchword_base::error_chain::chain(&files.read(&[]).expect_err("it is refused"))
}

/// Checks that `files` open with the passphrase, and say what is wrong without it.
fn assert_opens(openssl: &Openssl, files: CertificateFiles, line: &str) -> CertifiedKey {
    assert!(said(&files).contains("passphrase_file"), "{line}: {}", said(&files));
    let files = CertificateFiles { passphrase: Some(openssl.path("typed")), ..files };
    openssl.write("typed", b"another");
    assert!(said(&files).contains("passphrase is incorrect"), "{line}: {}", said(&files));
    // As Notepad saves it.
    openssl.write("typed", format!("\u{feff}{PASSPHRASE}\r\n").as_bytes());
    files.read(&[]).expect(line)
}

#[test]
#[ignore = "slow"]
fn a_pfx_file_is_read_with_its_passphrase() {
    let openssl = Openssl::new();
    openssl.write("passphrase", PASSPHRASE.as_bytes());
    for options in [
        "-keypbe AES-256-CBC -certpbe AES-256-CBC -macalg sha256",
        "-keypbe PBE-SHA1-3DES -certpbe PBE-SHA1-3DES -macalg sha1 -LMK -CSP Microsoft -keyex",
        "-legacy",
        "-certpbe NONE -nomac",
    ] {
        openssl.run(&format!("{EXPORT} -passout file:passphrase {options}"));
        let read = assert_opens(&openssl, openssl.files("file", None), options);
        assert_eq!(read.cert, chain(&openssl), "{options}");
    }
    // Azure Key Vault exports without a passphrase.
    for options in ["-passout pass:", "-passout pass: -legacy"] {
        openssl.run(&format!("{EXPORT} {options}"));
        assert_eq!(openssl.files("file", Some("file")).read(&[]).expect(options).cert.len(), 2);
    }
}

#[test]
#[ignore = "slow"]
fn a_key_is_read_with_its_passphrase() {
    let openssl = Openssl::new();
    openssl.write("passphrase", PASSPHRASE.as_bytes());
    for line in [
        "pkcs8 -topk8",
        "pkcs8 -topk8 -outform DER",
        "pkcs8 -topk8 -v2 des3 -v2prf hmacWithSHA1",
        "pkcs8 -topk8 -v2 aes128 -v2prf hmacWithSHA512",
        "pkcs8 -topk8 -v1 PBE-SHA1-3DES",
        "ec -aes256",
        "ec -des3",
    ] {
        openssl.run(&format!("{line} -in server.key -out key -passout file:passphrase"));
        assert_opens(&openssl, openssl.files("server.pem", Some("key")), line);
    }
    openssl.run("pkcs8 -topk8 -scrypt -in server.key -out key -passout file:passphrase");
    assert!(said(&openssl.files("server.pem", Some("key"))).contains("export it again"));
}

#[test]
#[ignore = "slow"]
fn certificates_are_found_in_any_format_and_order() {
    let openssl = Openssl::new();
    let [own, authority, key] = ["server.pem", "ca.pem", "server.key"].map(|it| openssl.read(it));
    let text = String::from_utf8([authority, key, own].concat()).expect("PEM");
    let wide = format!("\u{feff}{}", text.replace('\n', "\r\n"));
    let wide: Vec<u8> = wide.encode_utf16().flat_map(u16::to_le_bytes).collect();
    for content in [text.as_bytes(), wide.as_slice()] {
        openssl.write("file", content);
        assert_eq!(openssl.files("file", None).read(&[]).expect("read").cert, chain(&openssl));
    }
    for form in ["PEM", "DER"] {
        let bundle = "crl2pkcs7 -nocrl -certfile server.pem -certfile ca.pem";
        openssl.run(&format!("{bundle} -outform {form} -out bundle"));
        assert_eq!(certificates_in(&openssl.read("bundle")), Ok(chain(&openssl)), "{form}");
    }
    assert_eq!(certificates_in(&chain(&openssl)[0]).expect("DER"), chain(&openssl)[..1]);
    assert_eq!(certificates_in(b"half a file"), Err(FormatError::Damaged));
}

#[test]
#[ignore = "slow"]
fn files_that_do_not_fit_are_named() {
    let openssl = Openssl::new();
    openssl.set_mode("ca.key", 0o600);
    for (certificate, key, reason) in [
        ("server.pem", Some("ca.key"), "does not match the private key"),
        ("server.pem", None, "no private key found"),
        ("ca.key", Some("ca.key"), "no certificate found"),
        ("none", None, "cannot read"),
    ] {
        let said = said(&openssl.files(certificate, key));
        assert!(said.contains(reason), "{said}");
    }
}

#[test]
#[ignore = "slow"]
fn our_group_may_read_a_key_and_nobody_else() {
    let openssl = Openssl::new();
    let (files, key) =
        (openssl.files("server.pem", Some("server.key")), openssl.path("server.key"));
    if rustix::process::geteuid().is_root() {
        std::os::unix::fs::chown(&key, None, Some(4_711)).expect("root may do that");
    }
    let group = std::fs::metadata(&key).expect("a file").gid();
    for (mode, groups, is_taken) in [
        (0o600, &[][..], true),
        (0o640, &[group][..], true),
        (0o640, &[][..], false),
        (0o660, &[group][..], true),
        (0o660, &[][..], false),
        (0o644, &[group][..], false),
    ] {
        openssl.set_mode("server.key", mode);
        assert_eq!(files.read(groups).is_ok(), is_taken, "{mode:o} for {groups:?}");
    }
}

#[test]
#[ignore = "slow"]
fn no_damage_to_a_file_makes_the_reader_panic() {
    let openssl = Openssl::new();
    let pfx = format!("{EXPORT} -passout pass:typed -iter 2");
    let lines = [
        format!("{pfx} -legacy"),
        format!("{pfx} -certpbe NONE"),
        "ec -aes256 -in server.key -out file -passout pass:typed".to_owned(),
        "crl2pkcs7 -nocrl -certfile server.pem -outform DER -out file".to_owned(),
    ];
    let files = lines.map(|line| {
        openssl.run(&line);
        openssl.read("file")
    });
    let changes = prop::collection::vec(any::<(Index, u8)>(), 0..8);
    let inputs = (0..files.len(), changes, any::<Index>(), any::<Vec<u8>>());
    let done = TestRunner::deterministic().run(&inputs, |(which, changes, end, noise)| {
        let mut file = files[which].clone();
        let length = file.len();
        changes.iter().for_each(|(place, byte)| file[place.index(length)] = *byte);
        for bytes in [&file[..], &file[..end.index(length)], &noise[..]] {
            if let Ok(contents) = Contents::read(bytes, Some("typed")) {
                crate::certificate::end(&contents.certificates);
            }
        }
        Ok(())
    });
    done.expect("no panic");
}

#[test]
#[ignore = "slow"]
fn a_file_cannot_demand_endless_work() {
    let openssl = Openssl::new();
    openssl.run("pkcs8 -topk8 -iter 2 -in server.key -out key -passout pass:typed");
    let read = |file: &[u8]| Contents::read(file, Some("typed")).err();
    assert_eq!(read(&openssl.read("key").repeat(2)), None);
    assert_eq!(read(&openssl.read("key").repeat(100)), Some(FormatError::Damaged));
    let endless = yasna::construct_der(|key| {
        key.write_sequence(|key| {
            key.next().write_sequence(|algorithm| {
                let triple_des = [1, 2, 840, 113_549, 1, 12, 1, 3];
                algorithm
                    .next()
                    .write_oid(&yasna::models::ObjectIdentifier::from_slice(&triple_des));
                algorithm.next().write_sequence(|parameters| {
                    parameters.next().write_bytes(b"salt");
                    parameters.next().write_u32(u32::MAX);
                });
            });
            key.next().write_bytes(&[0; 8]);
        });
    });
    assert_eq!(read(&endless), Some(FormatError::Damaged));
}

#[test]
fn certificates_in_bare_base64_are_read() {
    let chain = chain(&Openssl::new());
    let encoded: Vec<_> = chain.iter().map(|it| data_encoding::BASE64.encode(it)).collect();
    let wrapped = |text: &String| text.as_bytes().chunks(64).collect::<Vec<_>>().join(&b"\r\n"[..]);
    let lines = encoded.iter().map(wrapped).collect::<Vec<_>>().join(&b"\r\n"[..]);
    for file in [encoded.join("\n").into_bytes(), format!("{encoded:?}").into_bytes(), lines] {
        assert_eq!(certificates_in(&file), Ok(chain.clone()));
        assert_eq!(certificates_in(&file[..file.len() - 9]), Err(FormatError::Damaged));
    }
}
