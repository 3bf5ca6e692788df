//! Logins to computers: privacyIDEA's plug-ins, SSH and sudo. The scripts in `peers/` have the journeys.

use crate::harness::{go_through, in_namespaces};

#[test]
#[ignore = "slow"]
fn plug_ins_get_the_same_answers_as_from_privacyidea() {
    in_namespaces(|| go_through("logon", "privacyidea"));
}

#[test]
#[ignore = "slow"]
fn sshd_and_sudo_log_people_in_by_the_lines_of_the_guide() {
    in_namespaces(|| go_through("logon", "ssh"));
}
