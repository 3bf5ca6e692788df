//! Real proxies with the lines of docs/web/forward-auth.md. `requests.js` has the steps.

use crate::portal::journeys::go_by;

#[test]
#[ignore = "slow"]
fn each_proxy_guards_a_site_with_the_lines_of_the_manual() {
    go_by("../web/proxies/requests.js", "node");
}
