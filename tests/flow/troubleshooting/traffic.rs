//! Users who sign in and sometimes mistype, gateways that fail over, and a stranger.

use std::ops::Range;
use std::time::Duration;

use fastrand::Rng;
use futures::future::join_all;
use tokio::time::sleep;
use watchword_radius::attribute::AttributeType;
use watchword_sim::peer::provider::ProviderRequest;

use super::site::{Application, BUSY_GATEWAYS, Gateway, NODES, Site, USERS, phone_number};
use crate::harness::{Accepted, Answer, Asked, Nas, Question, ldap_password};

/// How long a gateway waits before it asks the next node.
const TIMEOUT: Duration = Duration::from_secs(3);
/// The time between two sign-ins at one gateway, and that in which a user reads an SMS.
const PAUSE: Duration = Duration::from_millis(400);
/// The sign-ins of a round at a gateway that is not busy.
const FEW: usize = 2;

/// The traffic comes in rounds, between which the clocks can jump: idle nodes are expensive.
pub(super) struct Traffic<'a> {
    site: &'a Site,
    stranger: Nas,
    random: Rng,
    /// The sign-ins of a round at each busy gateway.
    size: usize,
    rounds: usize,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Typo {
    None,
    Password,
    Passcode,
}

impl<'a> Traffic<'a> {
    pub(super) async fn new(site: &'a Site, size: usize, seed: u64) -> Self {
        let stranger = Nas::start(&site.at, "stranger").await;
        Self { site, stranger, random: Rng::with_seed(seed), size, rounds: 0 }
    }

    /// Has users sign in at all gateways. Returns those who failed without a typing error.
    pub(super) async fn round(&mut self) -> Vec<String> {
        self.probe();
        let site = self.site;
        let mut sign_ins = Vec::new();
        for (number, gateway) in site.gateways.iter().enumerate() {
            let count = if number < BUSY_GATEWAYS { self.size } else { FEW };
            let turns = self.rounds * count..(self.rounds + 1) * count;
            for (user, place) in users(gateway, number, turns).zip(0..) {
                let typo = match self.random.u8(0..16) {
                    0 => Typo::Password,
                    1 => Typo::Passcode,
                    _ => Typo::None,
                };
                sign_ins.push(async move {
                    sleep(PAUSE * place).await;
                    let answer = sign_in(site, gateway, user, typo).await;
                    let is_allowed = answer.is_some_and(|answer| answer.code == Accepted);
                    (typo == Typo::None && !is_allowed).then(|| gateway.application.username(user))
                });
            }
        }
        self.rounds += 1;
        join_all(sign_ins).await.into_iter().flatten().collect()
    }

    /// The stranger knows the names of users and gateways, but no secret.
    fn probe(&mut self) {
        for _ in 0..self.size {
            let stranger = self.stranger.at(self.random.usize(0..NODES));
            let user = Application::Vpn.username(self.random.u16(0..USERS));
            let question =
                Question::login(&user, "guess").with(AttributeType::NAS_IDENTIFIER, b"vpn-1");
            match self.random.u8(0..3) {
                0 => drop(stranger.send(&question)),
                1 => drop(stranger.send(&question.unsigned())),
                _ => stranger.send_bytes(b"no RADIUS packet at all"),
            }
        }
    }
}

/// Users take turns. Each keeps to one of the two VPN gateways, so no token is used twice at once.
fn users(gateway: &Gateway, number: usize, turns: Range<usize>) -> impl Iterator<Item = u16> {
    let is_vpn = gateway.application == Application::Vpn;
    let own = (0..USERS).filter(move |user| !is_vpn || usize::from(*user) % 2 == number);
    own.cycle().skip(turns.start).take(turns.len())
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
            sleep(PAUSE).await;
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
