//! A partner's users, who come by SCIM, beside those of our own directory.

use super::source::Source;
use crate::delivery::app::{address, node};
use crate::harness::{Certificates, Slapd, fetch};

#[test]
fn the_password_of_our_employee_does_not_count_for_a_partners_namesake() {
    let certificates = Certificates::new();
    let slapd = Slapd::load(&certificates, "", &Slapd::person("sam", ""));
    let node = node(&certificates, &[]);
    node.cli(&["settings", "set", "app.url", &address(&node)]).done();
    let add = ["scim", "add", "partner", "--allow-domains", "partner.example", "--format", "json"];
    let partner = node.cli(&add).json();
    let [url, token] = ["url", "token"].map(|field| partner[field].as_str().expect("a text"));
    let (authority, token) = (certificates.authority(), format!("Authorization: Bearer {token}"));
    let user = r#"{"userName": "sam@partner.example"}"#;
    let arguments = ["--cacert", &authority, "--header", &token, "--json", user];
    assert_eq!(fetch(&format!("{url}/Users"), &arguments).status, 201);

    Source::openldap(&node, &slapd.ldaps, &certificates).add_rule(&["--everybody"]).run();
    let policy = ["--first-factor", "example.org", "--second-factor", "none"];
    node.add_client("wiki", "192.0.2.7", &policy);
    let test = ["test", "sam@partner.example", "--application", "wiki"];
    let tested = node.cli_with(&test, &Slapd::password("sam")).stdout;
    assert!(tested.contains("belongs to a different user in directory example.org"), "{tested}");
}
