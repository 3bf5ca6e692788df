//! Tests of what a node's configuration file may say.

use watchword_keys::config::Pkcs11Config;

use super::*;

fn parse(text: &str) -> Result<Config, ConfigError> {
    Config::parse(Path::new("watchword.toml"), text, &Overrides::default())
}

#[test]
fn the_shortest_file_gets_the_defaults() {
    let config = parse("data_dir = 'd'\n[key]\nkey_file = 'k'\n").expect("parses");
    assert_eq!(config.radius.listen, ["0.0.0.0:1812".parse().expect("address")]);
    assert_eq!(config.metrics.listen.port(), 7480);
    assert_eq!(config.key_source(), Some(KeySource::File("k".into())));
}

#[test]
fn a_misspelt_key_is_named_with_its_line() {
    let error = parse("data_dir = 'd'\n[key]\nkey_fil = 'k'\n").expect_err("refused");
    let text = error.to_string();
    assert!(text.contains("line 3") && text.contains("key_fil"), "{text}");
    assert!(!text.contains('\n'), "{text}");
}

#[test]
fn the_data_key_is_wrapped_in_exactly_one_way() {
    let pkcs11 = Pkcs11Config {
        module: "m".into(),
        token: "t".to_owned(),
        key: "k".to_owned(),
        pin_file: "p".into(),
    };
    let ways = [
        ("key_file = 'f'", KeySource::File("f".into())),
        ("passphrase_file = 'f'", KeySource::Passphrase("f".into())),
        ("systemd_credential = 'c'", KeySource::SystemdCredential("c".to_owned())),
        (
            "pkcs11 = { module = 'm', token = 't', key = 'k', pin_file = 'p' }",
            KeySource::Pkcs11(pkcs11),
        ),
    ];
    let with = |key: &str| parse(&format!("data_dir = 'd'\n[key]\n{key}\n"));
    assert_eq!(with("").expect("the file of a witness").key_source(), None);
    for (number, (way, source)) in ways.iter().enumerate() {
        let config = with(way).expect("one way");
        assert_eq!(config.key_source().as_ref(), Some(source));
        for (other, _) in ways.iter().skip(number + 1) {
            let error = with(&format!("{way}\n{other}"));
            assert!(matches!(error, Err(ConfigError::KeySource(_))), "{way} {other}");
        }
    }
}

#[test]
fn the_sections_about_clients_are_known_even_if_they_are_empty() {
    let fronts = |rest: &str| parse(&format!("data_dir = 'd'\n{rest}")).expect("a file").fronts();
    assert!(fronts("[peers]\n[metrics]\n").is_empty());
    assert_eq!(fronts("[radius]\n[ldap]\n"), ["[radius]", "[ldap]"]);
}

#[test]
fn node_and_bootstrap_sections_must_fit_each_other() {
    let witness = "[node]\nwitness = true\n[bootstrap]\npeers = ['b']\n";
    let full = "[bootstrap]\npeers = ['a']\nsecret_file = 's'\n";
    for (sections, expected) in [
        (format!("{witness}witness_secret_file = 'w'"), ""),
        (format!("{witness}witness_secret_file = 'w'\nsecret_file = 's'"), "must not have"),
        (format!("{full}witness = 'w'\nwitness_secret_file = 'w'"), ""),
        (format!("{full}witness = 'w'"), "set together"),
        (format!("{full}witness = 'a'\nwitness_secret_file = 'w'"), "not include the witness"),
        ("[bootstrap]\npeers = ['a']".to_owned(), "secret_file is required"),
        ("[node]\ncluster = 'abc'".to_owned(), "line 5: invalid cluster ID"),
        ("[node]\nvote = 'no'".to_owned(), "`never`"),
        ("[node]\nname = 'two words'".to_owned(), "[node] name"),
    ] {
        let parsed = parse(&format!("data_dir = 'd'\n[peers]\nadvertise = 'a'\n{sections}"));
        let error = parsed.err().map(|error| error.to_string()).unwrap_or_default();
        assert!(error.contains(expected) && error.is_empty() == expected.is_empty(), "{error}");
    }
}

#[test]
fn a_credential_is_named_not_pointed_at() {
    for name in ["", ".", "..", "a/b", "/etc/key"] {
        let text = format!("data_dir = 'd'\n[key]\nsystemd_credential = '{name}'\n");
        assert!(matches!(parse(&text), Err(ConfigError::OutOfRange { .. })), "{name}");
    }
}

#[test]
fn relative_paths_are_taken_from_the_directory_of_the_file() {
    let dir = tempfile::tempdir().expect("temporary directory");
    let path = dir.path().join("watchword.toml");
    let text = "data_dir = 'd'\n[key.pkcs11]\nmodule = 'm.so'\ntoken = 't'\nkey = 'k'\n\
                pin_file = '/etc/pin'\n";
    std::fs::write(&path, text).expect("writes");
    let config = Config::read(&path).expect("parses");
    assert_eq!(config.data_dir, dir.path().join("d"));
    let pkcs11 = config.key.pkcs11.expect("it is there");
    assert_eq!(pkcs11.module, dir.path().join("m.so"));
    assert_eq!(pkcs11.pin_file, Path::new("/etc/pin"));
}

#[test]
fn values_that_would_switch_something_off_without_a_word_are_refused() {
    let https = "[https]\ncertificate_file = 'c'\nkey_file = 'k'\nconnections_per_address";
    for (good, bad) in [
        ("[peers]\nsearch = ['node1:7400']".to_owned(), "[peers]\nsearch = ['node1']".to_owned()),
        (
            "[peers]\nadvertise = 'node1:7400'".to_owned(),
            "[peers]\nadvertise = 'https://node1:7400'".to_owned(),
        ),
        ("[balancer]\nstop_delay = '1m'".to_owned(), "[balancer]\nstop_delay = '2m'".to_owned()),
        (format!("{https} = 1"), format!("{https} = 0")),
    ] {
        let read =
            |section: &str| parse(&format!("data_dir = 'd'\n[key]\nkey_file = 'k'\n{section}\n"));
        read(&good).expect("a file");
        assert!(matches!(read(&bad), Err(ConfigError::OutOfRange { .. })), "{bad}");
    }
}

#[test]
fn ldap_has_tls_if_the_node_has_a_certificate() {
    let ldap = |rest: &str| {
        let config = parse(&format!("data_dir = 'd'\n[key]\nkey_file = 'k'\n[ldap]\n{rest}"));
        config.map(|config| config.ldap.expect("the section"))
    };
    let tls = |rest: &str| {
        let ldap = ldap(rest).expect("valid");
        let file = ldap.certificate().map(|files| files.certificate);
        format!("{file:?} {:?}", ldap.tls_addresses())
    };
    let https = "[https]\ncertificate_file = 'h'";
    assert_eq!(tls(""), "None []");
    assert_eq!(tls(https), "Some(\"h\") [0.0.0.0:636]");
    assert_eq!(tls(&format!("certificate_file = 'c'\n{https}")), "Some(\"c\") [0.0.0.0:636]");
    assert_eq!(tls(&format!("listen = ['[::1]:389']\n{https}")), "Some(\"h\") [[::1]:636]");
    assert_eq!(tls(&format!("listen = ['[::1]:3389']\n{https}")), "Some(\"h\") []");
    assert_eq!(tls(&format!("listen = []\n{https}")), "Some(\"h\") [0.0.0.0:636]");
    assert_eq!(tls("[https]"), "None [0.0.0.0:636]");
    let lone_key = format!("key_file = 'k'\n{https}");
    for bad in ["tls_listen = ['[::]:636']", "listen = []", "connections_max = 0", &lone_key] {
        assert!(matches!(ldap(bad), Err(ConfigError::OutOfRange { .. })), "{bad}");
    }
}

#[test]
fn an_advertised_host_without_a_port_has_that_of_the_node() {
    for (written, advertised) in [
        ("node1", Some("node1:7411")),
        ("node1:7400", Some("node1:7400")),
        ("192.0.2.7", Some("192.0.2.7:7411")),
        ("2001:db8::7", Some("[2001:db8::7]:7411")),
        ("[2001:db8::7]:7400", Some("[2001:db8::7]:7400")),
        ("node1:0", None),
        ("node1:http", None),
        ("", None),
    ] {
        let peers = format!("[peers]\nlisten = '0.0.0.0:7411'\nadvertise = '{written}'\n");
        let config = parse(&format!("data_dir = 'd'\n[key]\nkey_file = 'k'\n{peers}"));
        let found = config.ok().map(|config| config.peers.advertised());
        assert_eq!(found.as_deref(), advertised, "{written}");
    }
}

#[test]
fn what_raft_cannot_work_with_is_refused() {
    for raft in [
        "heartbeat = '200ms'",
        "snapshot_after = 99",
        "snapshot_after = 100000001",
        "compare_every = '999ms'",
        "compare_every = '25h'",
    ] {
        let text = format!("data_dir = 'd'\n[key]\nkey_file = 'k'\n[raft]\n{raft}\n");
        assert!(matches!(parse(&text), Err(ConfigError::OutOfRange { .. })), "{raft}");
    }
}
