//! The data key is replaced while a witness holds entries under it.

use std::time::Duration;

use watchword_api::{self as api, RekeySpec};
use watchword_sim::environment::host::Handles;

use super::{TwoSites, flow_with_witness};
use crate::harness::{Accepted, Outcome, Rejected};

#[test]
#[ignore = "slow"]
fn the_old_data_key_stays_until_the_witness_holds_nothing_under_it() {
    flow_with_witness(async |sites| {
        let TwoSites { frankfurt, dublin, witness, .. } = &sites;
        assert_eq!(sites.login(frankfurt, 0).await, Accepted);
        let under_old_key = witness.replica_status().last_log;
        witness.kill().await;

        let refused = dublin.run(Handles::rekey).await.refused();
        assert!(refused.contains("is retained until node 3 responds"), "{refused}");
        assert!(dublin.perform(api::ShowStatus {}).await.done().rekey_unfinished);
        assert_eq!(sites.login(dublin, 1).await, Accepted);

        witness.power_on().await;
        witness.wait(Duration::from_secs(2)).await;
        dublin.run(Handles::rekey).await.done();
        let status = witness.replica_status();
        assert!(status.purged >= under_old_key, "{under_old_key:?}: {status:?}");
    });
}

#[test]
#[ignore = "slow"]
fn a_site_that_has_missed_a_rekey_gets_the_state_from_the_witness() {
    flow_with_witness(async |sites| {
        let TwoSites { frankfurt, dublin, witness, .. } = &sites;
        frankfurt.perform(api::ReplaceDataKey { body: RekeySpec::step(true) }).await.done();
        let known = dublin.replica_status().last_log;
        dublin.kill().await;
        assert_eq!(sites.login(frankfurt, 0).await, Accepted);
        let refused = frankfurt.run(Handles::rekey).await.refused();
        assert!(refused.contains("is retained until node 2 responds"), "{refused}");
        frankfurt.wait(Duration::from_secs(10)).await;
        assert_eq!(sites.login(frankfurt, 1).await, Accepted);
        assert!(witness.replica_status().snapshot >= known, "{:?}", witness.replica_status());
        frankfurt.kill().await;

        dublin.power_on().await;
        assert_eq!(sites.login(dublin, 1).await, Rejected);
        assert_eq!(sites.login(dublin, 2).await, Accepted);
        frankfurt.power_on().await;
        dublin.settle().await;
        dublin.run(Handles::rekey).await.done();
        dublin.run(Handles::retire_keys).await.done();
        dublin.restart().await;
        assert_eq!(sites.login(dublin, 3).await, Accepted);
    });
}
