//! Real applications, set up by their recipes in the catalogue. Each prints the name and the groups
//! that it got.

use crate::web::libraries::run_at_node;

#[test]
#[ignore = "slow"]
fn kube_apiserver_gets_name_and_groups() {
    run_at_node("catalogue/kubernetes.js");
}

#[test]
#[ignore = "slow"]
fn vault_gets_name_and_groups() {
    run_at_node("catalogue/vault.js");
}

#[test]
#[ignore = "slow"]
fn pysaml2_gets_name_and_groups() {
    run_at_node("catalogue/pysaml2.js");
}

#[test]
#[ignore = "slow"]
fn msal_two_tabs_of_oidc_client_ts_and_an_api_with_jose_get_name_and_groups() {
    run_at_node("catalogue/single_page.js");
}
