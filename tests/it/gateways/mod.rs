//! Failover drills, disconnects and challenges with real gateways. The scripts in `peers/` run them.

use crate::harness::{go_through, in_namespaces};

#[test]
#[ignore = "slow"]
fn a_drill_reports_what_the_users_of_eight_gateways_saw() {
    in_namespaces(|| go_through("gateways", "drill"));
}

#[test]
#[ignore = "slow"]
fn strongswan_and_hostapd_disconnect_only_blocked_users() {
    in_namespaces(|| go_through("gateways", "disconnect"));
}

#[test]
#[ignore = "slow"]
fn ocserv_accepts_every_passcode_at_its_prompt() {
    in_namespaces(|| go_through("gateways", "ocserv-passcodes"));
}

#[test]
#[ignore = "slow"]
fn ocserv_accepts_an_empty_answer_after_number_matching() {
    in_namespaces(|| go_through("gateways", "ocserv-number-matching"));
}
