//! What the state keeps of the gateways' requests, and for how long.

use watchword_core::client::{ClientPolicy, FirstFactor};
use watchword_core::command::{EditClient, NoteGateways};
use watchword_core::limits::GATEWAYS_MAX;
use watchword_core::time::{DAY_MS, Timestamp};

use super::{cluster, done, gateway, restart};
use crate::common::{Replica, put_client};

fn see(replica: &mut Replica, node: u64, numbers: impl IntoIterator<Item = u32>) {
    done(replica, NoteGateways { node, gateways: numbers.into_iter().map(gateway).collect() });
}

fn stranded(replica: &Replica, lost: &[u64]) -> usize {
    replica.state.stranded_gateways(lost, &[], Timestamp(replica.now)).count()
}

#[test]
fn subnet_is_recorded_once_a_day_and_up_to_the_limit() {
    let mut replica = cluster(|_| {});
    see(&mut replica, 1, 0..10_000);
    see(&mut replica, 2, 0..4_000);
    restart(&mut replica);
    assert_eq!(
        [stranded(&replica, &[1]), stranded(&replica, &[2]), stranded(&replica, &[1, 2])],
        [6_000, 0, 10_000]
    );
    let is_news = |replica: &Replica, number, after_ms| {
        replica.state.gateways().coverage.is_news(
            gateway(number),
            1,
            Timestamp(replica.now + after_ms),
        )
    };
    assert_eq!([is_news(&replica, 0, DAY_MS - 1), is_news(&replica, 0, DAY_MS)], [false, true]);

    let most = u32::try_from(GATEWAYS_MAX).expect("fits");
    see(&mut replica, 1, 10_000..most + 5);
    assert_eq!(stranded(&replica, &[1, 2]), GATEWAYS_MAX);
    assert!(!is_news(&replica, most + 1, 0), "a full table causes no entries");
}

#[test]
fn retired_gateway_drops_out_after_a_month_and_an_unused_server_after_400_days() {
    let mut replica = cluster(|_| {});
    see(&mut replica, 1, [1, 2]);
    see(&mut replica, 2, [1]);
    for (days, expected) in [(29, 1), (2, 0), (368, 0), (2, 1)] {
        replica.now += days * DAY_MS;
        see(&mut replica, 1, [1]);
        assert_eq!(stranded(&replica, &[1]), expected, "after {days} more days");
    }
    assert!(!replica.state.gateways().coverage.has(gateway(2)));
}

#[test]
fn gateway_outside_the_ranges_of_its_application_is_forgotten() {
    let mut replica = cluster(|_| {});
    see(&mut replica, 1, [1, 256]);
    done(
        &mut replica,
        EditClient(put_client(1, "vpn", "10.0.0.0/24", ClientPolicy::new(FirstFactor::None))),
    );
    see(&mut replica, 1, [257]);
    assert_eq!(
        replica.state.active_gateways(Timestamp(replica.now)).collect::<Vec<_>>(),
        [gateway(1)]
    );
}
