//! The rules of a diagnosis, each with what it must not mistake for its cause.

mod changes;
mod dependencies;
mod gateways;
mod speed;
mod users;

use std::net::IpAddr;
use std::time::Duration;

use watchword_api::{self as api, DiagnosisQuery, DiagnosisView};
use watchword_auth::DroppedRequest;

use crate::harness::{Nas, Outcome as _, Question, Scene, text};

const PASSWORD: &str = "correct horse";
const NOTHING: [&str; 0] = [];

fn request(user: Option<&str>) -> api::Diagnose {
    api::Diagnose { query: DiagnosisQuery { user: user.map(str::to_owned), minutes: None } }
}

async fn diagnose(at: &Scene) -> DiagnosisView {
    at.perform_on_host(request(None)).await.done()
}

async fn diagnose_user(at: &Scene, name: &str) -> DiagnosisView {
    at.perform_on_host(request(Some(name))).await.done()
}

fn codes(view: &DiagnosisView) -> Vec<&'static str> {
    view.causes.iter().map(|cause| cause.code.as_str()).collect()
}

/// All sentences of the first cause.
fn story(view: &DiagnosisView) -> String {
    format!("{} {}", view.causes[0].text, view.causes[0].details.join(" "))
}

#[track_caller]
fn assert_tells(view: &DiagnosisView, words: &str) {
    assert!(story(view).contains(words), "{words:?} is not in: {}", story(view));
}

/// Adds so many users, from `user0` on.
async fn staff(at: &Scene, count: usize) -> Vec<String> {
    let names: Vec<_> = (0..count).map(|number| format!("user{number}")).collect();
    for name in &names {
        at.user(name).with_password(PASSWORD).await;
    }
    names
}

/// An application with one gateway, which requires only the password.
async fn application(at: &Scene, name: &str) -> Nas {
    at.client_with(name, |policy| policy.second_factor = text("none")).await
}

/// Records a dropped request of `user`, as the RADIUS server would.
async fn note_drop(at: &Scene, address: IpAddr, cause: &'static str, user: &'static str) {
    let request = DroppedRequest {
        address,
        is_of_gateway: false,
        cause,
        misconfiguration: None,
        proof: None,
    };
    at.run(async move |node| node.logins.observations.gateways.traffic.note_drop(request, user))
        .await;
}

async fn send_in_vain(gateway: &Nas, user: &str) {
    let sent = gateway.send(&Question::login(user, PASSWORD));
    assert!(gateway.receive_within(Duration::from_millis(100), &sent).await.is_none());
}
