//! The attributes in an Access-Accept: those from a directory that pass the client's filter, and
//! those that the client's rules add.

use watchword_auth::Grant;
use watchword_core::client::reply_rule::ReplyFilter;
use watchword_radius::attribute::AttributeType;
use watchword_radius::relay;
use watchword_radius::reply_filter::filtered;
use zeroize::Zeroizing;

/// The length of Acct-Interim-Interval (RFC 2869 section 5.16).
const INTERIM_BYTES: u8 = 6;

/// The attributes that tell a client what the user gets; see [`watchword_radius::relay`].
pub(super) fn attributes(grant: &Grant) -> Zeroizing<Vec<u8>> {
    let Grant { policy, groups, reply_attributes, interim_seconds } = grant;
    let reply_attributes = reply_attributes
        .as_ref()
        .map(|reply_attributes| reply_attributes.as_bytes())
        .unwrap_or_default();
    let some;
    let passed = match &policy.filter {
        ReplyFilter::All => reply_attributes,
        filter => {
            some = filtered(reply_attributes, filter);
            some.as_slice()
        }
    };
    let added = policy.rules.iter().map(|rule| rule.attributes.len()).sum::<usize>();
    let room = passed.len() + added + interim_seconds.map_or(0, |_| INTERIM_BYTES.into());
    // All the memory is allocated at once. If the vector grew, a copy of a key could stay in memory
    // that was freed.
    let mut whole = Zeroizing::new(Vec::with_capacity(room));
    whole.extend_from_slice(passed);
    policy.append_rules(groups, &mut whole);
    if let Some(seconds) = interim_seconds
        && relay::first(&whole, AttributeType::ACCT_INTERIM_INTERVAL).is_none()
    {
        whole.extend([AttributeType::ACCT_INTERIM_INTERVAL.0, INTERIM_BYTES]);
        whole.extend(seconds.to_be_bytes());
    }
    whole
}

#[cfg(test)]
mod tests {
    use watchword_auth::RelayedReply;
    use watchword_core::client::reply_rule::{AttributeId, ReplyPolicy, ReplyRule};

    use super::*;

    #[test]
    fn rules_of_everybody_and_of_the_groups_follow_what_passes_of_the_target() {
        let rule = |group: Option<&str>, value| ReplyRule {
            group: group.map(Into::into),
            attributes: [11, 3, value].into(),
        };
        let sent = |policy: &ReplyPolicy, groups: &[&str], reply_attributes: &[u8]| {
            let groups = groups.iter().map(|&group| group.into()).collect();
            let reply_attributes = (!reply_attributes.is_empty())
                .then(|| RelayedReply::new(Zeroizing::new(reply_attributes.to_vec())));
            let policy = policy.clone();
            attributes(&Grant { policy, groups, reply_attributes, interim_seconds: None }).to_vec()
        };
        let mut policy = ReplyPolicy::default();
        let target = [11, 3, b't', 25, 3, b't'];
        assert!(sent(&policy, &[], &[]).is_empty());
        assert_eq!(sent(&policy, &[], &target), target);
        policy.filter = ReplyFilter::AllBut([AttributeId::Standard(11)].into());
        assert_eq!(sent(&policy, &[], &target), target[3..]);
        assert!(sent(&policy, &[], &target[..3]).is_empty());
        policy.rules =
            [rule(Some("staff"), b's'), rule(None, b'e'), rule(Some("vpn"), b'v')].into();
        let expected = [25, 3, b't', 11, 3, b's', 11, 3, b'e'];
        assert_eq!(sent(&policy, &["staff", "other"], &target), expected);
        assert_eq!(sent(&policy, &[], &[]), expected[6..]);
    }
}
