//! What help desks and administrators do in the console, in real browsers and by the keyboard.
//! `journeys.js` has the steps.

use crate::portal::journeys::go_by;

const JOURNEYS: &str = "../console/journeys.js";

/// Here each page is also checked by axe, weighed, and shown on a screen of 320 pixels.
#[test]
fn help_desks_and_administrators_do_their_work_in_chromium() {
    go_by(JOURNEYS, "chromium");
}

mod slow {
    use super::*;

    #[test]
    fn the_console_works_without_script() {
        go_by(JOURNEYS, "plain");
    }
}
