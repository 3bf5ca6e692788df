//! `demo --sites`: two sites with two nodes each, and a witness at a third.

use std::collections::BTreeMap;
use std::path::Path;

use watchword_api::{DeviceKind, DryRun, EditSettings, SettingsEdit, ShowStatus};
use watchword_base::clock;
use watchword_cli::client::connection::Connection;
use watchword_cli::{Done, Failure};
use watchword_node::Naming;
use watchword_node::join::JoinOptions;

use super::{DemoNode, LOGIN_TOOL, TIMEOUT, add_user, pause, quoted};

/// The preferred site. The newcomer stops it, so that the leader is lost, too.
pub(super) const MAIN_SITE: &str = "Frankfurt";
pub(super) const OTHER_SITE: &str = "Dublin";
const WITNESS_SITE: &str = "Helsinki";
/// How many of the five nodes may fail, once all of them vote.
const TOLERANCE: usize = 2;

/// The nodes, in the order in which they start. The witness is the last.
pub(super) fn nodes() -> Vec<JoinOptions> {
    let nodes = [
        ("fra-1", MAIN_SITE),
        ("fra-2", MAIN_SITE),
        ("dub-1", OTHER_SITE),
        ("dub-2", OTHER_SITE),
        ("witness", WITNESS_SITE),
    ];
    let options = |(name, site): (&str, &str)| JoinOptions {
        naming: Naming { name: Some(name.to_owned()), site: Some(site.to_owned()) },
        is_witness: site == WITNESS_SITE,
        ..JoinOptions::default()
    };
    nodes.map(options).into()
}

/// Prefers the main site, and waits until each of the full `nodes` knows that all five vote.
pub(super) fn settle(first: &Connection, nodes: &[DemoNode]) -> Done {
    let changes =
        BTreeMap::from([("cluster.preferred_site".to_owned(), Some(MAIN_SITE.to_owned()))]);
    let body = SettingsEdit { changes, if_revision: None };
    first.call(EditSettings { query: DryRun::default(), body })?;
    for node in nodes {
        let connection = node.connect()?;
        wait_until("not all demo nodes became voters", || {
            Ok(connection.call(ShowStatus {})?.failure_tolerance >= TOLERANCE)
        })?;
    }
    Ok(())
}

/// Waits until `is_done`. If that takes too long, it fails with `complaint`.
pub(super) fn wait_until(complaint: &str, is_done: impl Fn() -> Result<bool, Failure>) -> Done {
    let begun = clock::monotonic();
    while !is_done()? {
        if clock::monotonic().saturating_sub(begun) > TIMEOUT {
            return Err(Failure::new(complaint));
        }
        pause();
    }
    Ok(())
}

/// Adds a user for the experiment, and says how to make it.
pub(super) fn explain(
    first: &Connection,
    nodes: &[DemoNode],
    (program, secret): (&Path, &str),
) -> Result<String, Failure> {
    let at = |site: &'static str| {
        nodes.iter().filter(move |node| node.naming.site.as_deref() == Some(site))
    };
    let processes =
        |site| at(site).map(|node| node.process.id().to_string()).collect::<Vec<_>>().join(" ");
    let row = |site| {
        let names: Vec<_> = at(site).filter_map(|node| node.naming.name.as_deref()).collect();
        format!("  {site:10} {:14} process IDs {}\n", names.join(", "), processes(site))
    };
    let rows = [MAIN_SITE, OTHER_SITE, WITNESS_SITE].map(row).concat();
    let survivor = at(OTHER_SITE).next().ok_or_else(|| Failure::new("a site has no nodes"))?;
    let (radius, console) = (survivor.radius_address()?, survivor.local_url()?);
    let [program, config] = [program, survivor.file.as_path()].map(quoted);
    let grace = add_user(first, "grace", Some(DeviceKind::Hotp))?;
    let (password, key) = (grace.password, grace.key.unwrap_or_default());
    let main = processes(MAIN_SITE);
    Ok(format!(
        "SITE FAILOVER\n\n\
         The cluster has nodes at two sites, and a witness at a third site that cannot read any data:\n\n{rows}\n\
         Stop {MAIN_SITE} (the leader's site) and sign in as grace at {OTHER_SITE}. For further sign-ins, use\n\
         -c 1, -c 2 and so on:\n\n\
         \x20 kill -STOP {main}\n\
         \x20 echo \"User-Name = grace, User-Password = '{password},$(oathtool --hotp -b -c 0 {key})'\" \
         | {LOGIN_TOOL} {radius} auth {secret}\n\
         \x20 {program} status --config {config}\n\n\
         After five seconds, {MAIN_SITE} is shown as down in the status output and at\n\
         {console}/admin/nodes. Resume {MAIN_SITE}. Leadership fails back automatically:\n\n\
         \x20 kill -CONT {main}\n\n"
    ))
}
