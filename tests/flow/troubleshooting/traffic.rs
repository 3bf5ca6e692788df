//! Users who sign in and sometimes mistype, gateways that fail over, and a stranger.

use std::cell::Cell;
use std::rc::Rc;
use std::time::Duration;

use fastrand::Rng;
use tokio::task::spawn_local;
use tokio::time::sleep;
use watchword_radius::attribute::AttributeType;
use watchword_sim::peer::provider::ProviderRequest;

use super::site::{Application, BUSY_GATEWAYS, Gateway, NODES, Site, USERS, phone_number};
use crate::harness::{Accepted, Answer, Asked, Nas, Question, ldap_password};

/// How long a gateway waits before it asks the next node.
const TIMEOUT: Duration = Duration::from_secs(5);
/// The average time between two requests, in milliseconds.
const BUSY_PAUSE_MS: u64 = 6_000;
const QUIET_PAUSE_MS: u64 = 15_000;
/// How long a user takes to read an SMS.
const READING: Duration = Duration::from_secs(2);

/// What became of the sign-ins without a typing error.
#[derive(Default)]
pub(super) struct Results {
    pub(super) allowed: Cell<u32>,
    pub(super) failed: Cell<u32>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Typo {
    None,
    Password,
    Passcode,
}

/// Starts traffic that lasts until the test ends.
pub(super) async fn start(site: &Rc<Site>, random: &mut Rng) -> Rc<Results> {
    let results = Rc::new(Results::default());
    for gateway in 0..site.gateways.len() {
        spawn_local(use_gateway(site.clone(), gateway, results.clone(), random.fork()));
    }
    spawn_local(probe(Nas::start(&site.at, "stranger").await, random.fork()));
    results
}

async fn pause(average_ms: u64, random: &mut Rng) {
    sleep(Duration::from_millis(average_ms / 2 + random.u64(0..average_ms))).await;
}

async fn use_gateway(site: Rc<Site>, gateway: usize, results: Rc<Results>, mut random: Rng) {
    let pause_ms = if gateway < BUSY_GATEWAYS { BUSY_PAUSE_MS } else { QUIET_PAUSE_MS };
    // Each user keeps to one of the two VPN gateways, so that no token is used twice at once.
    let is_vpn = site.gateways[gateway].application == Application::Vpn;
    let users = (0..USERS).filter(move |user| !is_vpn || usize::from(*user) % 2 == gateway);
    for user in users.cycle() {
        pause(pause_ms, &mut random).await;
        let typo = match random.u8(0..16) {
            0 => Typo::Password,
            1 => Typo::Passcode,
            _ => Typo::None,
        };
        let site = site.clone();
        let results = results.clone();
        spawn_local(async move {
            let answer = sign_in(&site, &site.gateways[gateway], user, typo).await;
            if typo == Typo::None {
                let is_allowed = answer.is_some_and(|answer| answer.code == Accepted);
                let count = if is_allowed { &results.allowed } else { &results.failed };
                count.set(count.get() + 1);
            }
        });
    }
}

async fn sign_in(site: &Site, gateway: &Gateway, user: u16, typo: Typo) -> Option<Answer> {
    let name = gateway.application.username(user);
    let password = mistyped(ldap_password(&name), typo == Typo::Password);
    match gateway.application {
        Application::Wifi => ask(gateway, Question::login(&name, &password)).await,
        Application::Vpn => {
            let (token, counter) = &site.tokens[usize::from(user)];
            let passcode = token.passcode(counter.replace(counter.get() + 1));
            let passcode = mistyped(passcode, typo == Typo::Passcode);
            ask(gateway, Question::login(&name, &format!("{password},{passcode}"))).await
        }
        Application::Desktops => {
            let answer = ask(gateway, Question::login(&name, &password)).await?;
            if answer.code != Asked {
                return Some(answer);
            }
            sleep(READING).await;
            let passcode = mistyped(latest_sms(site, user)?, typo == Typo::Passcode);
            ask(gateway, Question::login(&name, &passcode).answering(&answer)).await
        }
    }
}

fn mistyped(mut text: String, has_typo: bool) -> String {
    if has_typo {
        let last = text.pop();
        text.push(if last == Some('9') { '8' } else { '9' });
    }
    text
}

fn latest_sms(site: &Site, user: u16) -> Option<String> {
    site.carrier.requests().into_iter().rev().find_map(|request| match request {
        ProviderRequest::Text { number, text } if number == phone_number(user) => Some(text),
        _ => None,
    })
}

/// Asks one node after the other, and stays with the one that answers.
pub(super) async fn ask(gateway: &Gateway, question: Question) -> Option<Answer> {
    let question = question.with(AttributeType::NAS_IDENTIFIER, gateway.name.as_bytes());
    let question = if gateway.signs.get() { question } else { question.unsigned() };
    let first = gateway.node.get();
    for node in (first..first + NODES).map(|node| node % NODES) {
        let nas = gateway.nas.borrow().at(node);
        if let Some(answer) = nas.receive_within(TIMEOUT, &nas.send(&question)).await {
            gateway.node.set(node);
            return Some(answer);
        }
    }
    None
}

/// The stranger knows the names of users and gateways, but no secret.
async fn probe(stranger: Nas, mut random: Rng) {
    loop {
        pause(BUSY_PAUSE_MS, &mut random).await;
        let stranger = stranger.at(random.usize(0..NODES));
        let question = Question::login(&Application::Vpn.username(random.u16(0..USERS)), "guess")
            .with(AttributeType::NAS_IDENTIFIER, b"vpn-1");
        match random.u8(0..3) {
            0 => drop(stranger.send(&question)),
            1 => drop(stranger.send(&question.unsigned())),
            _ => stranger.send_bytes(b"no RADIUS packet at all"),
        }
    }
}
