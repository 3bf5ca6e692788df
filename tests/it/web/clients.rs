//! `client` for web applications, and `signing-key`.

use serde_json::json;

use crate::harness::{Certificates, Node, fetch};

const TENANT: &str = "aaaabbbb-0000-cccc-1111-dddd2222eeee";

#[test]
fn each_kind_of_web_application_is_added_and_changed_and_a_key_is_replaced() {
    let certificates = Certificates::new();
    certificates.issue("server", &["127.0.0.1", "mfa.example.org"]);
    let [node, other, _third] = Node::three_by(|directory| directory.with_https(&certificates));
    let run = |line: &str| node.cli(&line.split(' ').collect::<Vec<_>>());
    let data = |line: &str| run(&format!("{line} --format json")).json();
    run("settings set app.url https://mfa.example.org").done();

    run("group add staff").done();
    run("application add oidc wiki").misused();
    let added =
        run("application add oidc wiki --redirect-uri https://wiki.example.org/back --group staff");
    assert_eq!(added.stderr.lines().count(), 1, "{added}");
    assert!(added.stderr.contains(r#"no users found in group "staff""#), "{added}");
    let added = added.done();
    assert!(added.contains("the secret of wiki, shown only now: "), "{added}");
    assert!(added.contains("https://mfa.example.org/sso") && !added.contains("SECRET"), "{added}");
    let wiki = data("application edit wiki --client-id Wiki --second-factor-age 10m --new-secret");
    assert_eq!((&wiki["known_by"], &wiki["groups"]), (&json!(["Wiki"]), &json!(["staff"])));
    assert!(wiki["oidc"]["secret"].is_string() && wiki["second_factor_seconds"] == 600, "{wiki}");
    let shown = run("application edit wiki --second-factor-age session").done();
    assert!(shown.contains("entire session") && !shown.contains("only now"), "{shown}");
    assert!(
        run("application edit wiki --tenant x --site y")
            .refused()
            .contains("cannot be combined with options for")
    );

    // The command makes sure that this node knows the client.
    other.cli(&["application", "show", "wiki"]).done();
    let address = other.https.expect("a port");
    let link = "/sso/oidc/authorize?client_id=Wiki&redirect_uri=https://wiki.example.org/back/";
    let page = fetch(&format!("https://{address}{link}"), &["--cacert", &certificates.authority()]);
    assert_eq!(page.status, 400, "{}", page.body);
    let told = run("application requests wiki").done();
    assert!(told.contains("node 2: A request from 127.0.0.1 was rejected."), "{told}");
    assert!(told.contains("https://wiki.example.org/back/"), "{told}");

    let added =
        run(&format!("application add entra microsoft --app-id {TENANT} --tenant {TENANT}"));
    assert!(added.stderr.contains("is from a private CA"), "{added}");
    assert!(added.done().contains("Discovery Endpoint"));
    assert_eq!(data("application edit microsoft --client-id mfa")["entra"]["client_id"], "mfa");

    let shop = data("application add forward-auth shop --site shop.example.org --passwordless yes");
    assert_eq!(shop["known_by"], json!(["https://shop.example.org"]));
    assert_eq!(shop["passkey_alone"], true);
    assert!(run("application edit shop --address 192.0.2.1").refused().contains("forward-auth"));

    let metadata = node.directory().write_file(
        "vpn.xml",
        r#"<EntityDescriptor xmlns="urn:oasis:names:tc:SAML:2.0:metadata" entityID="urn:vpn"><SPSSODescriptor>
        <AssertionConsumerService Binding="urn:oasis:names:tc:SAML:2.0:bindings:HTTP-POST" index="1"
        Location="https://vpn.example.org/acs"/></SPSSODescriptor></EntityDescriptor>"#,
    );
    run(&format!("application add saml vpn --metadata-file {} --name-id mail", metadata.display()))
        .done();
    let shown = run("application show vpn").done();
    assert!(shown.contains("1=https://vpn.example.org/acs"), "{shown}");

    let git = run("application add from gitea git --host git.example.org --group staff").done();
    assert!(git.contains("--key git --secret ") && !git.contains("SECRET"), "{git}");
    let asa = "application add from cisco-asa-saml asa --host asa.example.org";
    assert!(run(asa).refused().contains("connection profile"));
    let asa = data(&format!("{asa} --connection-profile Staff"));
    let entity_id = &asa["application"]["saml"]["entity_id"];
    assert_eq!(entity_id, "https://asa.example.org/saml/sp/metadata/Staff");
    run("application remove asa --yes").done();

    let (keys, new) = (data("signing-key list"), data("signing-key add saml"));
    let [old, id] = [&keys[1], &new].map(|key| key["id"].as_str().expect("an id"));
    let certificate = run(&format!("signing-key certificate {id}")).done();
    assert_eq!(Some(certificate.trim()), new["certificate"].as_str().map(str::trim));
    assert!(run(&format!("signing-key remove {old}")).refused().contains("in use"));
    let activated = run(&format!("signing-key activate {id}"));
    assert!(activated.stderr.contains("check vpn"), "{activated}");
    activated.done();
    run(&format!("signing-key remove {old}")).done();
    let listed = run("signing-key list").done();
    assert!(listed.contains(id) && !listed.contains(old), "{listed}");

    let same = run("settings set app.url https://mfa.example.org/");
    assert_eq!(same.stderr, "", "{same}");
    let moved = run("settings set app.url https://login.example.org");
    assert!(moved.stderr.contains("the URL https://mfa.example.org will stop working"), "{moved}");
    assert!(moved.stderr.contains("git"), "{moved}");
    moved.done();
}

#[test]
fn oauth_clients_find_the_metadata_and_get_errors_in_json() {
    let certificates = Certificates::new();
    let directory = crate::harness::Directory::new().with_https(&certificates);
    directory.cli(&["init"]).done();
    let node = directory.serve();
    node.cli(&["settings", "set", "app.url", "https://mfa.example.org"]).done();
    let get = |path: &str, more: &[&str]| {
        let url = format!("https://{}{path}", node.https.expect("a port"));
        fetch(&url, &[&["--cacert", &certificates.authority()], more].concat())
    };
    let expected = get("/sso/.well-known/openid-configuration", &[]).body;
    let name = "/.well-known/oauth-authorization-server";
    for path in [format!("{name}/sso"), format!("/sso{name}"), name.to_owned()] {
        let found = get(&path, &[]);
        assert_eq!((found.status, &found.body), (200, &expected), "{path}");
    }
    assert_eq!(get("/sso/saml/metadata", &[]).status, 200);

    // That of Java's HttpURLConnection, and of a browser.
    for accept in
        ["text/html, image/gif, image/jpeg, */*; q=0.2", "text/html,application/xhtml+xml"]
    {
        for endpoint in ["token", "revoke", "introspect"] {
            let header = format!("Accept: {accept}");
            let refused =
                get(&format!("/sso/oidc/{endpoint}"), &["-H", &header, "-d", "grant_type=x"]);
            assert!(
                refused.kind.starts_with("application/json") && refused.status >= 400,
                "{}",
                refused.body
            );
        }
    }
}
