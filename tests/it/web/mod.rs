//! Web sign-in, with real applications, libraries and proxies. `support.js` has what the scripts share.

mod catalogue;
mod clients;
mod libraries;
mod proxies;
mod saml_verifiers;

use crate::harness::in_namespaces;
use crate::portal::journeys::go_by;

#[test]
#[ignore = "slow"]
fn people_sign_in_to_real_applications_by_app_and_by_passkey_while_a_node_dies() {
    in_namespaces(|| go_by("../web/applications/journey.js", "chromium"));
}
