//! Campaigns, bulk actions, a guest and a merger, with real directories and a real mail server.

use crate::harness::{Certificates, GROUPS, PEOPLE, READER, Slapd};
use crate::portal::journeys::go_with;

/// Each department has one employee. The warehouse has no email.
fn first_directory() -> String {
    let mut entries = format!("dn: {GROUPS}\nobjectClass: organizationalUnit\nou: groups\n\n");
    for (name, full_name, group) in [
        ("ana", "Ana Alves", "sales"),
        ("cem", "Cem Demir", "field"),
        ("dora", "Dora Kis", "warehouse"),
    ] {
        let mail = if group == "warehouse" {
            String::new()
        } else {
            format!("mail: {name}@example.org\n")
        };
        entries += &Slapd::person(name, &mail)
            .replace(&format!("cn: {name}"), &format!("cn: {full_name}"));
        entries += &format!(
            "dn: cn={group},{GROUPS}\nobjectClass: groupOfNames\ncn: {group}\nmember: uid={name},{PEOPLE}\n\n"
        );
    }
    entries
}

#[test]
#[ignore = "slow"]
fn three_waves_enrol_and_move_from_sms_to_passkeys_in_chromium() {
    let certificates = Certificates::new();
    let first = Slapd::load(&certificates, "", &first_directory());
    let namesake = Slapd::person("ana", "").replace(&Slapd::password("ana"), "her own password");
    let second = Slapd::load(&certificates, "", &namesake);
    let variables = [
        ("FIRST_DIRECTORY", first.ldaps.clone()),
        ("SECOND_DIRECTORY", second.ldaps.clone()),
        ("AUTHORITY", certificates.authority()),
        ("READER", READER.0.to_owned()),
        ("READER_PASSWORD", READER.1.to_owned()),
    ];
    go_with("../console/rollout.js", "chromium", &variables);
}
