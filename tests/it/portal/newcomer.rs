//! A new colleague of Active Directory gets from the invitation to the VPN. `newcomer.js` has the steps.

use super::journeys::go_with;
use crate::harness::{Certificates, Samba, in_namespaces};

const NAME: &str = "neuling";

fn from_the_invitation_to_the_vpn() {
    let certificates = Certificates::new();
    let (samba, given) = (Samba::start(&certificates), Samba::password("the-first-day"));
    samba.add(&["reader"]);
    samba.tool(&format!(
        "user create {NAME} {given} --must-change-at-next-login --mail-address={NAME}@example.org"
    ));
    samba.tool("group add VPN");
    samba.tool(&format!("group addmembers VPN {NAME}"));
    let domain = [
        ("CA_FILE", certificates.authority()),
        ("READER_PASSWORD", Samba::password("reader")),
        ("NEWCOMER", NAME.to_owned()),
        ("GIVEN_PASSWORD", given),
    ];
    go_with("../portal/newcomer.js", "chromium", &domain);
}

#[test]
#[ignore = "slow"]
fn a_new_colleague_gets_from_the_invitation_to_the_vpn_on_a_phone_in_german() {
    in_namespaces(from_the_invitation_to_the_vpn);
}
