//! What help desks and administrators do in the console, in real browsers and by the keyboard. In
//! Chromium with script, each page is also checked by axe, weighed, and shown on a screen of 320 pixels.

use crate::harness::{Domain, in_namespaces};
use crate::portal::journeys::go_by;

#[test]
fn a_help_desk_does_its_work_in_chromium() {
    go_by("../console/help_desk.js", "chromium");
}

fn with_domain(script: &str, browser: &str) {
    in_namespaces(|| {
        let _lab = Domain::lab();
        go_by(script, browser);
    });
}

#[test]
#[ignore = "slow"]
fn a_vpn_is_limited_to_a_group_of_active_directory() {
    with_domain("../console/sync/groups.js", "chromium");
}

#[test]
#[ignore = "slow"]
fn an_empty_cluster_takes_its_people_from_active_directory() {
    with_domain("../console/sync/journeys.js", "chromium");
}

#[test]
#[ignore = "slow"]
fn the_pages_of_sources_work_without_script() {
    with_domain("../console/sync/journeys.js", "plain");
}

#[test]
#[ignore = "slow"]
fn administrators_do_their_work_in_chromium() {
    go_by("../console/journeys.js", "chromium");
}

#[test]
#[ignore = "slow"]
fn each_kind_of_page_passes_axe_and_fits_a_phone() {
    go_by("../console/every_page.js", "chromium");
}

#[test]
#[ignore = "slow"]
fn an_owner_protects_a_vpn_from_the_catalogue() {
    go_by("../console/catalogue.js", "chromium");
}

#[test]
#[ignore = "slow"]
fn the_catalogue_works_without_script() {
    go_by("../console/catalogue.js", "plain");
}

#[test]
#[ignore = "slow"]
fn an_owner_needs_no_command_for_tokens_backups_and_roles() {
    go_by("../console/data.js", "chromium");
}

#[test]
#[ignore = "slow"]
fn owner_reports_reverts_and_restores_in_chromium() {
    go_by("../console/evidence.js", "chromium");
}

#[test]
#[ignore = "slow"]
fn the_page_of_sites_follows_votes_and_losses() {
    go_by("../console/sites.js", "chromium");
}

#[test]
#[ignore = "slow"]
fn help_opens_a_manual_that_can_be_searched() {
    go_by("../console/manual.js", "chromium");
}

#[test]
#[ignore = "slow"]
fn live_views_say_when_they_are_old_and_recover() {
    go_by("../console/live.js", "chromium");
}

#[test]
#[ignore = "slow"]
fn a_certificate_is_uploaded_and_each_mistake_stands_beside_its_field() {
    go_by("../console/certificate.js", "chromium");
}

#[test]
#[ignore = "slow"]
fn the_console_works_behind_nginx() {
    go_by("../console/journeys.js", "nginx");
}

#[test]
#[ignore = "slow"]
fn the_console_works_behind_haproxy() {
    go_by("../console/journeys.js", "haproxy");
}

#[test]
#[ignore = "slow"]
fn the_console_works_without_script() {
    go_by("../console/journeys.js", "plain");
}
