//! Applications log people in through the front. The scripts in `peers/` have the long journeys.

use std::process::Command;

use crate::harness::{
    Certificates, Directory, Domain, KEY, PEOPLE, READER, Slapd, free_port, go_through,
    in_namespaces, run,
};

#[test]
fn openldaps_tools_search_as_the_lookup_account_and_bind_once_with_a_passcode() {
    let certificates = Certificates::new();
    let authority = certificates.authority();
    let slapd = Slapd::start(&certificates, &["alice"]);
    let [plain, tls] = [free_port(), free_port()];
    let directory = Directory::new().with_ldap(&certificates, plain, tls);
    directory.cli(&["init"]).done();
    let node = directory.serve();
    node.import(&format!("username,hotp_key\nalice,{}\n", KEY.0));
    let connect = ["directory", "connect", "example.org", "--server", &slapd.ldaps];
    let account = ["--ca-file", &authority, "--account", READER.0];
    node.cli_with(&[&connect[..], &account].concat(), READER.1).done();
    let add = ["application", "add", "ldap", "wiki", "--address", "127.0.0.1"];
    node.cli(&[&add[..], &["--lookup-account", READER.0]].concat()).done();

    let tool = |name: &str, url: &str, (dn, password): (&str, &str), more: &[&str]| {
        let mut command = Command::new(name);
        command.args(["-x", "-H", url, "-D", dn, "-w", password]).args(more);
        run(command.env("LDAPTLS_CACERT", &authority), "")
    };
    let (plain, tls) = (format!("ldap://{plain}"), format!("ldaps://{tls}"));
    let search =
        |url: &str| tool("ldapsearch", url, READER, &["-b", PEOPLE, "-E", "pr=1/noprompt"]);
    let (alice, password) = (format!("uid=alice,{PEOPLE}"), Slapd::password("alice"));
    let direct = search(&slapd.ldaps).done();
    assert!(direct.contains(&alice), "{direct}");
    assert_eq!(search(&tls).done(), direct);

    let who_am_i = |typed: &str| tool("ldapwhoami", &plain, (&alice, typed), &["-ZZ"]);
    let typed = format!("{password},{}", KEY.passcode(0));
    assert_eq!(who_am_i(&typed).done(), format!("dn:{alice}"));
    for refused in [who_am_i(&password), who_am_i(&typed)] {
        assert_eq!(refused.status, Some(49), "{refused}");
    }
    assert_eq!(node.last_reason(), "passcode used already");
}

#[test]
fn bind_tries_both_readings_of_a_password_that_ends_in_digits() {
    // The password ends with the name.
    const NAME: &str = "jo202612";
    let certificates = Certificates::new();
    let authority = certificates.authority();
    let slapd = Slapd::start(&certificates, &[NAME]);
    let [plain, tls] = [free_port(), free_port()];
    let directory = Directory::new().with_ldap(&certificates, plain, tls);
    directory.cli(&["init"]).done();
    let node = directory.serve();
    node.import(&format!("username,hotp_key\n{NAME},{}\n", KEY.0));
    let connect = ["directory", "connect", "example.org", "--server", &slapd.ldaps];
    let account = ["--ca-file", &authority, "--account", READER.0];
    node.cli_with(&[&connect[..], &account].concat(), READER.1).done();
    node.cli(&["application", "add", "ldap", "wiki", "--address", "127.0.0.1"]).done();
    node.cli(&["settings", "set", "lockout.guess_budget", "10"]).done();
    let url = format!("ldap://{plain}");
    let dn = format!("uid={NAME},{PEOPLE}");
    let bind = |typed: &str| {
        run(Command::new("ldapwhoami").args(["-x", "-H", &url, "-D", &dn, "-w", typed]), "")
    };

    bind("typo202612");
    bind("mistake202612");
    assert_eq!(node.user(NAME)["password_checked_twice"], true);
    let password = Slapd::password(NAME);
    bind(&password);
    assert_eq!(node.last_reason(), "no passcode given", "the password is right");
    assert_eq!(bind(&format!("{password}{}", KEY.passcode(0))).done(), format!("dn:{dn}"));

    bind("old password,111111");
    bind("old password,222222");
    assert_eq!(node.user(NAME)["password_failures"], 1, "the directory sees one password");
}

#[test]
#[ignore = "slow"]
fn the_recipes_work_with_openldap() {
    in_namespaces(|| go_through("ldap", "openldap"));
}

#[test]
#[ignore = "slow"]
fn the_recipes_work_with_active_directory() {
    in_namespaces(|| {
        // The first test provisions the domain, and prints nothing for minutes.
        drop(Domain::lab());
        go_through("ldap", "active-directory");
    });
}

#[test]
#[ignore = "slow"]
fn apache_allows_only_enabled_members_of_a_built_in_group() {
    in_namespaces(|| go_through("ldap", "apache-built-in"));
}

#[test]
#[ignore = "slow"]
fn the_gitea_recipe_works() {
    in_namespaces(|| go_through("ldap", "gitea"));
}

#[test]
#[ignore = "slow"]
fn the_dovecot_recipe_works() {
    in_namespaces(|| go_through("ldap", "dovecot"));
}

#[test]
#[ignore = "slow"]
fn the_dokuwiki_recipe_works() {
    in_namespaces(|| go_through("ldap", "dokuwiki"));
}

#[test]
#[ignore = "slow"]
fn the_postgresql_recipe_works() {
    in_namespaces(|| go_through("ldap", "postgresql"));
}

#[test]
#[ignore = "slow"]
fn the_jupyterhub_recipe_works() {
    in_namespaces(|| go_through("ldap", "jupyterhub"));
}

#[test]
#[ignore = "slow"]
fn the_django_allauth_recipe_works() {
    in_namespaces(|| go_through("ldap", "django-allauth"));
}

#[test]
#[ignore = "slow"]
fn the_ocserv_recipe_works() {
    in_namespaces(|| go_through("ldap", "ocserv"));
}
