//! What people do in the portal, in real browsers, by the keyboard and the names that a screen reader
//! speaks. The first of three nodes dies in the middle of a sign-in. `journeys.js` has the steps.

use crate::harness::{Process, in_namespaces, script, watchword};

/// Makes all journeys in this browser.
fn go_through(browser: &str) {
    go_by("../portal/journeys.js", browser);
}

/// The same with the journeys of this script.
pub(crate) fn go_by(journeys: &str, browser: &str) {
    go_with(journeys, browser, &[]);
}

/// The same with these variables in the script's environment.
pub(crate) fn go_with(journeys: &str, browser: &str, variables: &[(&str, String)]) {
    let mut command = script(journeys);
    command.envs(variables.iter().cloned());
    command.arg(watchword().get_program()).arg(browser);
    let mut process = Process::spawn(browser, &mut command);
    // The script prints each step.
    assert!(process.wait_while_it_prints().success(), "{process}");
    let output = process.output();
    let count = output.lines().find_map(|line| line.strip_prefix("journeys: ")?.parse().ok());
    let done = output.lines().filter(|line| line.starts_with("done "));
    assert_eq!(Some(done.count()), count, "{process}");
    output.lines().filter(|line| !line.starts_with(' ')).for_each(|line| println!("{line}"));
}

/// Here each page is also checked by axe, weighed, and shown on a screen of 320 pixels.
#[test]
fn people_look_after_their_methods_in_chromium() {
    go_through("chromium");
}

#[test]
#[ignore = "slow"]
fn people_look_after_their_methods_in_firefox() {
    go_through("firefox");
}

#[test]
#[ignore = "slow"]
fn a_mistake_costs_one_step() {
    go_by("../portal/mistakes.js", "chromium");
}

#[test]
#[ignore = "slow"]
fn a_mistake_costs_one_step_without_script() {
    go_by("../portal/mistakes.js", "plain");
}

#[test]
#[ignore = "slow"]
fn passkeys_and_security_keys_work_as_they_come() {
    go_by("../portal/passkeys.js", "chromium");
}

#[test]
#[ignore = "slow"]
fn a_required_passkey_holds_against_an_sms_and_a_lockout() {
    go_by("../portal/required_passkey.js", "chromium");
}

#[test]
#[ignore = "slow"]
fn a_lost_phone_is_replaced_after_a_call_to_the_help_desk() {
    go_by("../portal/lost_phone.js", "chromium");
}

#[test]
#[ignore = "slow"]
fn nobody_who_is_signed_in_gets_stuck_or_meets_another_language() {
    go_by("../portal/own_methods.js", "chromium");
}

#[test]
#[ignore = "slow"]
fn local_passwords_are_changed_in_the_sign_in_and_in_the_portal() {
    go_by("../portal/passwords.js", "chromium");
}

#[test]
#[ignore = "slow"]
fn mails_can_be_read_and_lead_somewhere() {
    go_by("../portal/mails.js", "chromium");
}

#[test]
#[ignore = "slow"]
fn the_app_loses_no_key_and_says_when_it_cannot_be_woken() {
    go_by("../portal/app-keys.js", "chromium");
}

#[test]
#[ignore = "slow"]
fn people_sign_in_with_a_passkey_first_or_in_a_remembered_browser() {
    go_by("../portal/quick_sign_in.js", "chromium");
}

#[test]
#[ignore = "slow"]
fn a_double_click_on_a_slow_line_does_nothing_twice() {
    go_by("../portal/forms.js", "chromium");
    go_by("../portal/forms.js", "plain");
}

#[test]
#[ignore = "slow"]
fn a_host_in_the_dmz_serves_the_same_and_learns_nothing_else() {
    in_namespaces(|| go_through("remote"));
}

#[test]
#[ignore = "slow"]
fn portal_and_app_work_behind_nginx() {
    go_through("nginx");
}

#[test]
#[ignore = "slow"]
fn portal_and_app_work_behind_haproxy() {
    go_through("haproxy");
}

#[test]
#[ignore = "slow"]
fn everything_but_passkeys_works_without_script() {
    go_through("plain");
}
