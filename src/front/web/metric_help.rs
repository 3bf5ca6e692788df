//! The HELP text of each metric that is read at a scrape. Metrics that count events are described
//! by the crate that counts them, and must not be listed here.

const HELP: &[(&str, &str)] = &[
    ("process_cpu_seconds_total", "User and system CPU time."),
    ("process_max_fds", "Limit on open file descriptors."),
    ("process_open_fds", "Open file descriptors."),
    ("process_resident_memory_bytes", "Resident memory size."),
    ("process_start_time_seconds", "Start time of the process, in seconds since 1970."),
    ("watchword_alerts", "Active alerts with this code. Only the leader reports all codes."),
    ("watchword_backup_failed", "1 if the latest scheduled backup failed."),
    ("watchword_backup_last_success_timestamp_seconds", "Time of the last scheduled backup, or 0."),
    ("watchword_backup_last_verified_timestamp_seconds", "Time of the last test restore, or 0."),
    ("watchword_backup_loss_seconds", "Changes that a restore from this node's folder would lose."),
    ("watchword_backup_overdue", "1 if a scheduled backup is more than an hour late."),
    ("watchword_build_info", "Always 1. The label is the version of this node."),
    ("watchword_certificate_expires_soon", "1 if the certificate is due for renewal."),
    ("watchword_certificate_expiry_timestamp_seconds", "Expiry time of the certificate."),
    ("watchword_clients", "Configured applications."),
    ("watchword_clock_error_seconds", "How far this node's clock is ahead of the voters' median."),
    ("watchword_cluster_info", "Always 1. The label is the ID of this node's cluster."),
    ("watchword_deputy_silent", "1 if this deputy node should be in offline mode but cannot."),
    ("watchword_deputy_waiting_logins", "Offline sign-ins that are not yet reconciled."),
    ("watchword_devices", "Enrolled methods."),
    ("watchword_disk_free_bytes", "Available space on the data directory's file system."),
    ("watchword_disk_latency_seconds", "Median duration of the last three log writes."),
    ("watchword_disk_size_bytes", "Total size of the data directory's file system."),
    (
        "watchword_failure_tolerance",
        "Voters that can fail without loss of quorum; 0 without a leader.",
    ),
    ("watchword_is_leader", "1 if this node is the leader."),
    ("watchword_is_witness", "1 if this node is a witness."),
    ("watchword_lease_end_timestamp_seconds", "Expiry time of the deputy node's lease, or 0."),
    (
        "watchword_lease_objection_timestamp_seconds",
        "Time of the last offline sign-in conflict, or 0.",
    ),
    ("watchword_members_down", "Cluster members that do not respond."),
    ("watchword_node_info", "Always 1. The labels are this node's ID, name and site."),
    ("watchword_odd_steps_closed_seconds", "Time left in which some time-based codes are denied."),
    ("watchword_peer_round_trip_seconds", "Round-trip time to another member."),
    ("watchword_raft_applied_index", "Index of the last applied log entry."),
    ("watchword_raft_last_log_index", "Index of the last log entry."),
    ("watchword_raft_snapshot_index", "Index of the last log entry in the snapshot."),
    ("watchword_raft_term", "Current Raft term."),
    ("watchword_ready", "1 if this node is ready."),
    (
        "watchword_site_alone",
        "1 if the site is in offline mode, or its deputy node is unreachable.",
    ),
    ("watchword_site_alone_since_timestamp_seconds", "Time when offline mode began, or 0."),
    ("watchword_site_loss_survived", "1 if sign-ins continue without this site."),
    ("watchword_site_up", "1 if a node at the site responds."),
    ("watchword_site_votes", "Voters at the site."),
    ("watchword_source_failed_runs", "Consecutive failed syncs of the source."),
    ("watchword_source_last_success_timestamp_seconds", "Time of the last successful sync, or 0."),
    ("watchword_source_leavers", "Users who have left the source."),
    ("watchword_source_passed_over", "Entries of the source that sync skipped."),
    ("watchword_source_people", "Users synced from the source."),
    ("watchword_source_waiting_leavers", "Users whose deprovisioning awaits approval."),
    ("watchword_source_waiting_memberships", "Group membership removals that await approval."),
    ("watchword_state_age_seconds", "Age of the state of a node that is cut off, or 0."),
    ("watchword_states_differ", "1 if another node's state differs from this node's."),
    ("watchword_states_equal_index", "Log index at which all states were last equal."),
    ("watchword_survives_any_site", "1 if sign-ins continue without any one site."),
    ("watchword_tasks", "Asynchronous tasks that are alive in this node."),
    (
        "watchword_transfer_remaining_ratio",
        "Share of a transfer that this node has yet to receive.",
    ),
    ("watchword_users", "Users in the cluster."),
];

/// Adds a HELP line before the TYPE line of each family in the table.
pub(crate) fn with_help(metrics: &str) -> String {
    let mut text = String::new();
    for line in metrics.split_inclusive('\n') {
        let declared = line.strip_prefix("# TYPE ").and_then(|rest| rest.split(' ').next());
        if let Some((name, help)) = declared.and_then(entry) {
            text.push_str(&format!("# HELP {name} {help}\n"));
        }
        text.push_str(line);
    }
    text
}

fn entry(name: &str) -> Option<(&'static str, &'static str)> {
    HELP.iter().copied().find(|(known, _)| *known == name)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn help_precedes_the_type() {
        let text = "# TYPE watchword_users gauge\nwatchword_users 1\n";
        assert_eq!(
            with_help(text),
            format!("# HELP watchword_users Users in the cluster.\n{text}")
        );
    }

    /// Some gauges exist only with a sync source, a backup schedule or a deputy node, so a scrape
    /// of a plain node does not show them all.
    #[test]
    fn every_gauge_in_the_manual_has_help() {
        let manual = include_str!("../../../docs/reference/metrics.md");
        let described_by_their_crates =
            ["watchword_radius_", "watchword_eap_", "watchword_ldap_", "watchword_logouts_"];
        let missing: Vec<_> = manual
            .split(|letter: char| !letter.is_ascii_alphanumeric() && letter != '_')
            .filter(|word| word.starts_with("watchword_") && !word.ends_with("_total"))
            .filter(|name| !described_by_their_crates.iter().any(|start| name.starts_with(*start)))
            .filter(|name| entry(name).is_none())
            .collect();
        assert!(missing.is_empty(), "{missing:?}");
    }
}
