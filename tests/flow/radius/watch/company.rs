//! Generated RADIUS traffic at two nodes' tables, without any node.

use std::net::IpAddr;

use fastrand::Rng;
use watchword_auth::{
    ClusterTraffic, DroppedRequest, Judgement, KnownGateway, Misconfiguration, TrafficEvent,
    TrafficTable, judge_gateways, learnt_levels,
};
use watchword_core::gateway::{GatewayHabits, RadiusGateway};
use watchword_core::id::{ClientId, UserId};
use watchword_core::time::Timestamp;

pub(super) const HOUR: u64 = 60;
pub(super) const DAY: u64 = 24 * HOUR;
pub(super) const WEEK: u64 = 7 * DAY;
/// Monday, 4 January 2027, in minutes since 1970.
const START: u64 = 20_822 * DAY;

/// How a gateway is used. The numbers are sign-ins a minute.
#[derive(Clone, Copy)]
pub(super) enum Usage {
    /// From morning to evening on working days, and a little at other times.
    Office(f64),
    /// Only on working days, from nine to five sharp.
    Shop(f64),
    /// The same at all times.
    Constant(f64),
    /// A monitoring system, once a minute.
    Probe,
    /// A job that runs for the first minutes of each hour.
    Job,
    /// A class that signs in at ten on some working days.
    Classroom,
}

pub(super) struct Company {
    pub(super) gateways: Vec<KnownGateway>,
    usages: Vec<Usage>,
    /// The gateways whose requests do not arrive.
    pub(super) cut_off: Vec<usize>,
    pub(super) is_holiday: bool,
    pub(super) is_summer: bool,
    /// Minutes since the start.
    pub(super) minute: u64,
    pub(super) random: Rng,
    nodes: [(TrafficTable, Timestamp); 2],
}

impl Company {
    pub(super) fn new(seed: u64, usages: &[Usage]) -> Self {
        let since = Timestamp(START * 60_000);
        let known = |number: u32| KnownGateway {
            gateway: RadiusGateway {
                client: ClientId([1; 16]),
                address: IpAddr::from((0x0a00_0001 + number).to_be_bytes()),
            },
            name: format!("gateway-{number}").into(),
            since,
            nodes: vec![1, 2],
            habits: GatewayHabits::default(),
            fault: None,
        };
        Self {
            gateways: (0..).take(usages.len()).map(known).collect(),
            usages: usages.to_vec(),
            cut_off: Vec::new(),
            is_holiday: false,
            is_summer: false,
            minute: 0,
            random: Rng::with_seed(seed),
            nodes: [(); 2].map(|()| (TrafficTable::default(), since)),
        }
    }

    pub(super) fn now(&self) -> Timestamp {
        Timestamp((START + self.minute) * 60_000)
    }

    pub(super) fn run_until(&mut self, minute: u64) {
        while self.minute < minute {
            self.run_a_minute();
        }
    }

    pub(super) fn run_a_minute(&mut self) {
        for number in 0..self.gateways.len() {
            if !self.cut_off.contains(&number) {
                self.send(number);
            }
        }
        self.minute += 1;
        if self.minute.is_multiple_of(HOUR) {
            let hour = self.now().minus_ms(HOUR * 60_000);
            let traffic = self.traffic();
            for (gateway, level) in learnt_levels(&self.gateways, &traffic, hour) {
                let known = self.gateways.iter_mut().find(|it| it.gateway == gateway);
                known.expect("a known gateway").habits.set(hour, level);
            }
        }
    }

    fn send(&mut self, number: usize) {
        // Each gateway changes its node from day to day, and the first uses both.
        let home = number + usize::from((self.minute / DAY).is_multiple_of(2));
        for _ in 0..self.sign_ins(self.usages[number]) {
            let node = if number == 0 { self.random.usize(..2) } else { home % 2 };
            let time = self.now().plus_ms(self.random.u64(..60_000));
            let tries = if self.random.f64() < 0.15 { 3 } else { 1 };
            for _ in 0..tries {
                self.nodes[node].0.note(self.gateways[number].gateway, TrafficEvent::Heard, time);
            }
        }
    }

    fn sign_ins(&mut self, usage: Usage) -> u32 {
        let local = self.minute + if self.is_summer { HOUR } else { 0 };
        let is_workday = !self.is_holiday && local % WEEK < 5 * DAY;
        let hour = (local % DAY) as f64 / 60.0;
        let rate = match usage {
            Usage::Office(peak) => {
                let day = ((hour - 6.0) / 2.0).min((19.0 - hour) / 3.0).clamp(0.0, 1.0);
                peak * (0.01 + day * if is_workday { 1.0 } else { 0.04 })
            }
            Usage::Shop(rate) if is_workday && (9.0..17.0).contains(&hour) => rate,
            Usage::Classroom if is_workday && (10.0..10.2).contains(&hour) => {
                3.0 * f64::from(u8::from(!(local / DAY).is_multiple_of(3)))
            }
            Usage::Shop(_) | Usage::Classroom => 0.0,
            Usage::Constant(rate) => rate,
            Usage::Probe => return 1,
            Usage::Job => return if local % HOUR < 5 { 8 } else { 0 },
        };
        self.poisson(rate)
    }

    fn poisson(&mut self, rate: f64) -> u32 {
        let mut count = 0;
        let mut product = self.random.f64();
        while product > (-rate).exp() {
            count += 1;
            product *= self.random.f64();
        }
        count
    }

    /// A request with a wrong secret arrives from `address`, with the name of one of 200 users.
    pub(super) fn drop_from(&mut self, address: IpAddr) {
        let request = DroppedRequest {
            address,
            is_of_gateway: self.gateways.iter().any(|it| it.gateway.address == address),
            cause: "bad_message_authenticator",
            misconfiguration: Some(Misconfiguration::WrongSecret),
            proof: None,
        };
        let user = self.random.u8(..200);
        let time = self.now().plus_ms(self.random.u64(..60_000));
        let name = format!("user-{user}").into();
        self.nodes[0].0.note_drop(request, name, Some(UserId([user; 16])), time);
    }

    /// For `minutes`, such requests arrive from the addresses of these gateways. Returns the first pages.
    pub(super) fn run_with_drops(&mut self, numbers: &[usize], minutes: u64) -> Vec<Judgement> {
        for _ in 0..minutes {
            for &number in numbers.iter().cycle().take(4 * numbers.len()) {
                self.drop_from(self.gateways[number].gateway.address);
            }
            self.run_a_minute();
            let pages = self.pages();
            if !pages.is_empty() {
                return pages;
            }
        }
        Vec::new()
    }

    pub(super) fn restart(&mut self, node: usize) {
        self.nodes[node] = (TrafficTable::default(), self.now());
    }

    /// The sum of the first `nodes`.
    pub(super) fn traffic_of(&mut self, nodes: usize) -> ClusterTraffic {
        let now = self.now();
        let answering = (1..).zip(&mut self.nodes).take(nodes);
        let reports = answering.map(|(id, (table, since))| table.report(id, *since, now));
        ClusterTraffic::merge(&reports.collect::<Vec<_>>(), now)
    }

    pub(super) fn traffic(&mut self) -> ClusterTraffic {
        self.traffic_of(2)
    }

    /// The judgements that `diagnose` names.
    pub(super) fn findings(&mut self) -> Vec<Judgement> {
        let traffic = self.traffic();
        judge_gateways(&self.gateways, &traffic)
    }

    /// The judgements that page somebody.
    pub(super) fn pages(&mut self) -> Vec<Judgement> {
        let mut all = self.findings();
        all.retain(|it| it.is_certain);
        all
    }

    /// Runs until something pages, for `minutes` at most. Returns how long that took.
    pub(super) fn run_to_page(&mut self, minutes: u64) -> Option<(u64, Vec<Judgement>)> {
        (1..=minutes).find_map(|passed| {
            self.run_a_minute();
            let pages = self.pages();
            (!pages.is_empty()).then_some((passed, pages))
        })
    }
}
