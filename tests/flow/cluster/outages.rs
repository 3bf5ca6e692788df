//! Random outages of a cluster of three. Each must reach the receiver of alerts, and be resolved there.

use std::ops::Range;
use std::time::Duration;

use fastrand::Rng;
use tempfile::TempDir;
use watchword_admin::{BackgroundTask, Host};

use crate::harness::{Outcome as _, Scene, flow_of_three};

/// The threshold of ten seconds, and the time to notice the cause and to elect a leader.
const REPORTED_SECONDS_MIN: u64 = 40;
/// A flapping alert is grouped for ten minutes.
const DELAY_SECONDS_MAX: u64 = 11 * 60;

struct Run {
    at: Scene,
    data_dirs: [TempDir; 3],
    second: u64,
    /// The subject of each email, with the second of its arrival.
    received: Vec<(u64, String)>,
}

impl Run {
    async fn send_alerts(&self, node: usize) {
        let data_dir = self.data_dirs[node].path().to_owned();
        self.at
            .node(node)
            .run(async move |node| {
                let admin = node.admin_on(Host { data_dir: Some(data_dir), ..Host::default() });
                drop(tokio::spawn(admin.run(BackgroundTask::Alerts)))
            })
            .await;
    }

    async fn pass(&mut self, seconds: u64, mails: impl Fn() -> Vec<String>) {
        for _ in 0..seconds.div_ceil(5) {
            self.at.wait(Duration::from_secs(5)).await;
            self.second += 5;
            for mail in mails().iter().skip(self.received.len()) {
                let subject =
                    mail.lines().find(|line| line.starts_with("Subject:")).expect("a subject");
                self.received.push((self.second, subject.to_owned()));
            }
        }
    }

    fn check(&self, alert: &str, outage: &Range<u64>) {
        let of_alert = || self.received.iter().filter(|(_, subject)| subject.contains(alert));
        let in_time = outage.start + 1..=outage.end + DELAY_SECONDS_MAX;
        let has_fired = of_alert().any(|(at, it)| in_time.contains(at) && !it.contains("Resolved"));
        assert!(
            has_fired,
            "an outage was never reported: {alert} in {outage:?}: {:#?}",
            self.received
        );
        let is_resolved = of_alert().next_back().is_some_and(|(_, it)| it.contains("Resolved"));
        assert!(is_resolved, "an outage was never resolved: {alert}: {:#?}", self.received);
    }
}

#[test]
#[ignore = "slow"]
fn every_outage_reaches_the_receiver_and_is_resolved() {
    let seed = std::env::var("WATCHWORD_OUTAGE_SEED").map_or(1, |it| it.parse().expect("a number"));
    flow_of_three(async move |at| {
        let mut random = Rng::with_seed(seed);
        let server = at.mail_server().await;
        at.set("alert.mail", "ann@example.org").await;
        let data_dirs = [(); 3].map(|()| TempDir::new().done());
        let mut run = Run { at, data_dirs, second: 0, received: Vec::new() };
        for node in 0..3 {
            run.send_alerts(node).await;
        }
        let mut outages = Vec::new();
        for number in 0..4 {
            // The quorum is lost twice at the same survivor, so that one alert returns.
            let node = if number < 2 { 0 } else { random.usize(..3) };
            let (victims, alert) = if number < 2 || random.bool() {
                (
                    (0..3).filter(|it| *it != node).collect(),
                    format!("Node disconnected ({})", node + 1),
                )
            } else {
                (vec![node], format!("Node down ({})", node + 1))
            };
            let seconds = if number < 2 { REPORTED_SECONDS_MIN } else { random.u64(5..120) };
            let start = run.second;
            for &victim in &victims {
                run.at.node(victim).kill().await;
            }
            run.pass(seconds, || server.mails()).await;
            outages.extend((seconds >= REPORTED_SECONDS_MIN).then_some((alert, start..run.second)));
            for &victim in &victims {
                run.at.node(victim).power_on().await;
                run.send_alerts(victim).await;
            }
            run.pass(random.u64(40..90), || server.mails()).await;
        }
        run.pass(DELAY_SECONDS_MAX, || server.mails()).await;
        outages.iter().for_each(|(alert, outage)| run.check(alert, outage));
        println!(
            "outages: seed {seed}: {} reported and resolved, in {} emails",
            outages.len(),
            run.received.len()
        );
    });
}
