//! How fresh the state is that pages and programs see, and what that costs over distance.

mod cut_off;
mod round_trips;

use watchword_api as api;

use crate::harness::{Browser, Outcome as _, Pages, Scene, User};

const PASSWORD: &str = "correct-horse";
/// The first page of each section of the console, and that of a person.
const CONSOLE_PAGES: [&str; 12] = [
    "/",
    "/people",
    "/people/named/ann",
    "/sign-ins",
    "/reports/enrolment",
    "/applications",
    "/directories",
    "/providers",
    "/settings",
    "/nodes",
    "/administrators",
    "/audit",
];

/// Adds the owner Ann, who signs in to the console at this node with her first passcode.
async fn ann(at: &Scene) -> (User, Browser) {
    let ann = at.user("ann").with_password(PASSWORD).with_hotp().await;
    let body = api::GrantView { role: "owner".to_owned(), groups: Vec::new() };
    at.perform(api::AddAdministrator { user: "ann".to_owned(), body }).await.done();
    let mut console = at.browser(Pages::Console);
    console.sign_in("ann", PASSWORD, &ann.passcode(0)).await;
    (ann, console)
}
