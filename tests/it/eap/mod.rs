//! EAP that ends at the nodes, with real supplicants. The scripts in `peers/` have the long journeys.

use crate::harness::{
    Certificates, Domain, KEY, Node, SECRET, eapol_test, go_through, in_namespaces,
};

#[test]
fn wpa_supplicant_gets_the_keys_for_a_password_with_a_new_passcode() {
    let (certificates, node) = (Certificates::new(), Node::start());
    let [certificate, key] =
        ["server.pem", "server.key"].map(|name| certificates.path(name).display().to_string());
    node.cli(&["settings", "set", "app.url", "https://localhost"]).done();
    node.cli(&["certificate", "upload", &certificate, "--key-file", &key]).done();
    node.add_client("wifi", "127.0.0.1", &["--eap", "peap-gtc,ttls-pap"]);
    node.import(&format!("username,password,hotp_key\nalice,correct horse,{}\n", KEY.0));

    let log_in = |method: &str, counter: u64| {
        let network = format!(
            "key_mgmt=WPA-EAP\n{method}\nanonymous_identity=\"anonymous\"\nidentity=\"alice\"\n\
             password=\"correct horse,{}\"\nca_cert=\"{}\"\ndomain_match=\"localhost\"",
            KEY.passcode(counter),
            certificates.authority(),
        );
        eapol_test(&node.directory().path("."), node.radius, SECRET, &network)
    };
    let peap = "eap=PEAP\nphase1=\"tls_disable_tlsv1_3=1\"\nphase2=\"auth=GTC\"";
    let ttls = "eap=TTLS\nphase1=\"tls_disable_tlsv1_3=0\"\nphase2=\"auth=PAP\"";
    for (counter, method, tls) in [(0, peap, "TLSv1.2"), (1, ttls, "TLSv1.3")] {
        let said = log_in(method, counter).done();
        assert!(said.contains(&format!("Using TLS version {tls}")), "{said}");
        assert!(said.contains("MPPE keys OK: 1  mismatch: 0"), "{said}");
    }
    let again = log_in(peap, 1);
    assert!(again.stdout.contains("(Access-Reject)"), "{again}");
    assert_eq!(node.last_reason(), "passcode used already");
}

#[test]
fn wpa_supplicant_gets_the_dedicated_certificate_and_follows_the_tls_setting() {
    let (certificates, node) = (Certificates::new(), Node::start());
    let [certificate, key] =
        ["server.pem", "server.key"].map(|name| certificates.path(name).display().to_string());
    node.cli(&["certificate", "eap", "upload", &certificate, "--key-file", &key]).done();
    node.add_client("wifi", "127.0.0.1", &["--eap", "peap-gtc"]);
    node.import(&format!("username,password,hotp_key\nalice,correct horse,{}\n", KEY.0));

    for (counter, setting, tls) in [(0, "1", "TLSv1.3"), (1, "0", "TLSv1.2")] {
        node.cli(&["settings", "set", "eap.tls13", setting]).done();
        let network = format!(
            "key_mgmt=WPA-EAP\neap=PEAP\nphase1=\"tls_disable_tlsv1_3=0\"\nphase2=\"auth=GTC\"\n\
             identity=\"alice\"\npassword=\"correct horse,{}\"\nca_cert=\"{}\"\n\
             domain_match=\"localhost\"",
            KEY.passcode(counter),
            certificates.authority(),
        );
        let said = eapol_test(&node.directory().path("."), node.radius, SECRET, &network).done();
        // It first prints the version that it proposes.
        let agreed = said.rsplit("Using TLS version ").next().expect("a text");
        assert!(agreed.starts_with(tls), "{said}");
        assert!(said.contains("MPPE keys OK: 1  mismatch: 0"), "{said}");
    }
}

#[test]
#[ignore = "slow"]
fn supplicants_and_strongswan_log_local_users_in() {
    in_namespaces(|| go_through("eap", "local"));
}

#[test]
#[ignore = "slow"]
fn supplicants_and_strongswan_log_users_of_openldap_in() {
    in_namespaces(|| go_through("eap", "openldap"));
}

#[test]
#[ignore = "slow"]
fn supplicants_and_strongswan_log_users_of_active_directory_in() {
    in_namespaces(|| {
        // The first test provisions the domain, and prints nothing for minutes.
        drop(Domain::lab());
        go_through("eap", "active-directory");
    });
}
