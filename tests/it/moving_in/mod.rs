//! Tokens move here from real servers of others. The scripts in `peers/` have the journeys.

use crate::harness::{go_through, in_namespaces};

#[test]
#[ignore = "slow"]
fn tokens_of_privacyidea_go_on_after_each_kind_of_export() {
    in_namespaces(|| go_through("moving_in", "privacyidea"));
}

#[test]
#[ignore = "slow"]
fn tokens_and_scratch_codes_of_google_authenticator_go_on() {
    in_namespaces(|| go_through("moving_in", "google-authenticator"));
}
