//! The AD FS adapter under mono, against three nodes. `host/` plays AD FS, and the scripts have the steps.

use crate::portal::journeys::go_by;

#[test]
#[ignore = "slow"]
fn people_sign_in_at_ad_fs_by_each_method_while_a_node_dies() {
    go_by("../adfs/journeys.js", "chromium");
}

#[test]
#[ignore = "slow"]
fn no_old_form_missing_part_or_other_person_gets_anybody_in_at_ad_fs() {
    go_by("../adfs/forms.js", "no browser");
}

#[test]
#[ignore = "slow"]
fn the_script_installs_checks_upgrades_and_removes_the_adapter() {
    go_by("../adfs/script.js", "no browser");
}
