//! The rules that depend on the feature level, in one table.
//!
//! While a cluster is upgraded, nodes of two releases apply the same entries. So a rule that changes
//! what an entry does, or what a node proposes, holds only from a certain level on. An administrator
//! enables the level when every member knows it. Code asks for a rule by its name, never for a level.
//!
//! Only the newest level's rules are public. No node serves below the level before it, so the others concern only
//! the replay of old logs.

use super::Format;
use crate::command::Refusal;
use crate::state::State;

macro_rules! rules {
    ($($visibility:vis $since:ident { $($(#[$doc:meta])* $rule:ident,)* })*) => {
        /// Which rules hold at a feature level.
        #[derive(Clone, Copy, Debug)]
        pub struct Rules {
            $($($(#[$doc])* $visibility $rule: bool,)*)*
        }

        impl Rules {
            /// The rules of a feature level.
            #[inline]
            pub const fn at(level: u32) -> Self {
                Self { $($($rule: level >= const { Format::$since.level() },)*)* }
            }
        }
    };
}

rules! {
    pub(crate) V2 {
        /// Names are folded as directories fold them, and users may have several, with domains.
        has_full_names,
        /// There is a history of all logins and changes, which the nodes sign.
        keeps_history,
        /// The clients `console` and `portal` exist, and people can sign in there.
        has_sessions,
        /// The state's time can be put back after clocks ran ahead.
        corrects_time,
        /// Two nodes can swap their addresses.
        swaps_node_addresses,
        /// Each address of a RADIUS client has its own capabilities.
        learns_by_address,
        /// A request still counts after a change of its client that keeps its secret and address.
        survives_client_edits,
        /// `apply` checks that the presented name is still the user's.
        rechecks_names,
        /// Nothing replaces the second factor if anybody on the path could have changed the name.
        distrusts_unsigned_names,
        /// A login is refused for a missing password, although there is one by now, if the client does
        /// not ask for it.
        ignores_unasked_passwords,
        /// The attempts of one login are linked. One that goes on must have shown what still counts.
        links_attempts,
        /// A refusal of a copy of a request does not end the challenge of that request.
        protects_open_challenges,
        /// The log says which of two requests came later, and not the clocks of their nodes.
        orders_requests_by_log,
        /// An approval that comes after the client has given up is kept for its next request.
        keeps_late_approvals,
        /// The passcode of an earlier SMS of the same login counts, too.
        accepts_earlier_sms,
        /// An SMS that did not arrive is no failure of the user.
        forgives_lost_sms,
        /// A login is remembered for each device, and later logins do not prolong it.
        remembers_by_device,
    }
    pub(crate) V3 {
        /// People also hear of what others change about their accounts, and can object.
        announces_all_changes,
        /// Notices are limited for each person, so that those of others never end a link early.
        limits_notices_by_user,
        /// `apply` checks the PIN that follows a passkey, and names a counter that went back.
        knows_security_keys,
        /// People can change their passwords: an expired one in the sign-in, a local one in the portal.
        renews_passwords,
        /// No change and no report of a fraud leaves the cluster without an owner who can sign in.
        keeps_owner,
        /// The history has only the server of a URL that may hold a secret.
        hides_secret_urls,
        /// A setting that is a secret URL may be longer than other texts.
        takes_long_urls,
        /// A mail server can be trusted by the fingerprint of its certificate.
        pins_mail_servers,
        /// Sessions, invitations, bypasses and the like end early: see [`crate::access::revocation`].
        revokes_early,
        /// Gateways that share an address have their own capabilities, if they name themselves.
        learns_by_gateway,
        /// The digest of the history covers the tombstone of each record about a person, so an erasure
        /// changes no digest. An erasure ends its segment.
        proves_erasures,
        /// Age and erasure reach all that the state knows of logins and changes, also while it is idle.
        expires_all_copies,
        /// A login that asks its user for something else is not refused, unless the user never answers.
        awaits_follow_ups,
        /// People can come from directories and SCIM clients.
        has_sources,
        /// A phone says whether its user has proved the number.
        marks_proved_phones,
        /// Each notice has a number of its own, so one entry can notify several people.
        numbers_notices,
        /// A notice says who has made the change, and what was removed or replaced.
        describes_notices,
        /// Invitations last up to 30 days, lead to the portal, and count until the first method is
        /// there. Reminders follow them.
        invites_to_portal,
        /// A RADIUS directory may be an old server: it may wait for a push, and names that users give up are noted.
        has_old_servers,
        /// A node keeps new entries in a write-ahead log, and snapshots in files. Earlier releases look
        /// only in the database.
        has_store_files,
        /// The history does not list the empty failure counters of a user who is added or deleted.
        omits_clear_lockouts,
    }
    pub(crate) V4 {
        /// An approval decides a sign-in to a web application, however long the user has taken.
        awaits_web_approvals,
        /// `apply` takes a synced email address for its user's name only as a whole.
        matches_whole_mail,
        /// `apply` denies leavers at clients that exempt disabled users.
        denies_leavers,
        /// A user matches only under the known names of the user's domain, and an account name wins
        /// over the first part of a UPN.
        matches_issued_names,
        /// The name that applications get for a user does not depend on other users.
        stores_application_names,
        /// More events end more of a user's temporary grants: see [`crate::access::revocation`].
        revokes_all_grants,
        /// Only binds from one address share an answer.
        ties_bursts_to_addresses,
        /// A session that only a directory and a provider have opened lacks the greatest permissions.
        needs_own_factor,
        /// A leaver whose entry was created again waits, and can get the new entry.
        relinks_entries,
        /// The state keeps the latest passcodes that a client may have stored with the password.
        knows_stored_passcodes,
        /// A RADIUS client keeps its capabilities if a new secret replaces one that it has never used.
        skips_unused_secrets,
        /// Groups have records. Sources mirror their groups, and their users can also be in local ones.
        has_groups,
        /// Any client can be limited to groups, and `apply` asks no outsider for a second factor. Policies
        /// can be shared, deny networks and expire, and users can be exempt or have an end date.
        has_access_policies,
        /// Wrong passcodes use up a budget, locks tell familiar origins apart, and inactive users are refused.
        has_smart_lockout,
        /// Methods keep how they were enrolled, passkeys their model, and policies can ask for both.
        grades_passkeys,
        /// Users have further attributes, and web applications can map them and choose their tokens.
        has_attributes,
        /// The audit log lists a changed binary field, such as reply attributes, even if its length is the same.
        audits_binary_fields,
        /// The audit log has each recovery from a lost quorum, and each restore.
        audits_cluster_recovery,
    }
    pub(crate) V5 {
        /// Grants keep their evidence, and end with its reason. Using a grant counts as activity.
        keeps_evidence,
        /// A group that replaces another, or takes over its name, weakens no policy without approval.
        guards_group_policies,
        /// The time steps around the true time are always valid, drift needs two passcodes, and a guess
        /// costs as much as the steps that it is compared with.
        heals_drift,
        /// An identical second factor is charged once.
        charges_inputs_once,
        /// The guessing alarm depends on the rate of guesses, and on whether the user corrects them.
        forgives_mistakes,
        /// A temporary access pass works in the portal during a password lockout.
        admits_pass_in_lockout,
        /// A change that ends or shortens any restriction of a user may need a verified caller.
        verifies_all_restrictions,
        /// A configuration file is applied in one entry, and its names stay bound to their records.
        has_transactions,
        /// The audit log has its own retention and digest. Neither a clock nor one account can shorten a
        /// log's life at once, and sensitive changes are announced.
        protects_logs,
        /// A deleted user can be restored for a while.
        keeps_deleted_users,
        /// An audit record has what it takes to revert its change.
        traces_changes,
        /// The state has daily totals, and the register of roles and exemptions.
        has_totals,
        /// Each user can have an invitation, and the pages can have larger pictures.
        has_campaigns,
        /// A session knows whether its password was a local one.
        knows_password_source,
        /// A user's apps and passkeys get distinct names.
        numbers_labels,
        /// There can be more attestation roots, and a passkey keeps why its attestation failed.
        explains_attestation,
    }
    pub V6 {
        // Sources.
        /// A source's leavers and removed members lose their access at once. Only users who vanish wait.
        narrows_at_once,
        /// An account passes to a source's record only by a permanent ID, a whole username or a confirmation.
        links_by_identity,
        /// A user who is linked to a source keeps the local groups.
        keeps_local_groups,
        /// A new password in a directory ends its user's sessions.
        follows_directory_passwords,
        /// A node that cannot reach a directory has another node ask it.
        shares_directories,

        // Secrets and configuration files.
        /// The state has the fingerprints of secrets, and refuses one that was revoked.
        fingerprints_secrets,
        /// The state knows what configuration files have applied, and a transaction fails after any other change.
        remembers_applied_files,
        /// The state remembers what was taken from a user, and no import gives it back.
        remembers_restrictions,

        // Enrolment.
        /// By default, a first method needs the password and an invitation. Users can request one.
        guards_first_method,
        /// A user who has lost a phone can end all sessions but the current one.
        ends_other_sessions,

        // Gateways and protocols.
        /// LDAP binds that wait for an answer share it, also without a window. The upgrade moves the LDAP
        /// applications that had the defaults: see [`State::ldap_default_changes`].
        has_safe_ldap_defaults,
        /// Accounting finds its session in any spelling, repeats a failed disconnect, and reports restarts.
        /// A full table forgets ended sessions first.
        keeps_live_sessions,
        /// A sign-in names the gateway or server that has sent it.
        names_gateways,
        /// Nodes report the name, the secret and the load balancer of each gateway.
        describes_gateways,
        /// A SAML application can have certificates with which it signs its requests.
        verifies_saml_requests,

        // Blocks, keys and reviews.
        /// No stored block has the former default end, and `block.days` can say that there is none.
        keeps_blocks,
        /// An API key has an owner, and is held when that administrator loses access.
        holds_keys,
        /// Deleting a role also takes it from deleted users.
        removes_roles_of_deleted,
        /// Adding a member again, removing a non-member or setting the same end date is recorded as a decision.
        records_confirmations,

        // Erasure.
        /// An erasure reaches a person's earlier records, sign-ins that found no user, and each node's store.
        erases_everywhere,

        // Time.
        /// A correction of the time also reaches expired API keys and secrets, evidence and other stored times.
        /// It keeps reminders, and frees no sign-in or challenge that was used before the clock jumped.
        corrects_all_times,

        // Backups.
        /// Backups are on by default, hold the exact state, and have a journal.
        backs_up_continuously,
        // Gaps.
        /// Only a long gap stops a legacy MFA server, and only until its review: see [`crate::gap`].
        reviews_gaps,

        // Messages.
        /// The state records how far each message is. An invitation keeps its seed, and stays that of a guest.
        has_outbox,
        /// The state keeps the former names of applications. An audit record names its job, and a test
        /// sign-in its application.
        keeps_record_context,
        /// An audit record can have a reason or ticket.
        keeps_tickets,
        /// A change that turns MFA off is always announced.
        announces_mfa_off,
        /// A user without a method has longer to add one.
        extends_first_enrolment,
        /// A sign-in to a web application that the portal would have accepted opens the portal.
        continues_in_portal,
        /// What ends a user's sessions also ends the tickets that stand for the password.
        revokes_tickets,
        /// A group can be removed on condition that it has no members.
        removes_empty_groups,
        /// A web application can have a launch URL.
        has_launch_urls,

        // Upgrades.
        /// The owners get the notices of sensitive changes until somebody names recipients.
        notifies_owners,
        /// Console sessions have an idle timeout unless an administrator turns it off.
        times_out_by_default,
    }
}

impl State {
    /// The rules of the enabled feature level.
    #[inline]
    pub fn rules(&self) -> Rules {
        Rules::at(self.feature_level.0)
    }

    /// Checks that a rule holds.
    ///
    /// # Errors
    /// Names the feature level from which on it does.
    pub fn require(&self, rule: fn(Rules) -> bool) -> Result<(), Refusal> {
        if rule(self.rules()) {
            return Ok(());
        }
        let first = Format::all().find(|format| rule(Rules::at(format.level())));
        Err(Refusal::FeatureDisabled(first.unwrap_or(Format::NEWEST).level()))
    }
}
