//! Bounds on everything that can grow.
//!
//! If an administrator may move a bound within a range, it is a setting (see [`crate::settings`]).
//! The bounds here protect memory and the log. They are part of the replicated rules: changing one
//! changes what `apply` does, so it needs a new feature level.

use std::ops::RangeInclusive;

use crate::time::DAY_MS;

/// Longest user name as presented or stored, in bytes of UTF-8. RFC 2865 section 5.1 leaves 253.
pub const USER_NAME_BYTES_MAX: usize = 253;
/// Longest free text (full name, mail address, reason, application name), in bytes.
pub const TEXT_BYTES_MAX: usize = 256;
/// Longest message of a campaign, in bytes.
pub const LONG_TEXT_BYTES_MAX: usize = 2_000;
/// Notes on one user.
pub const USER_NOTES_MAX: usize = 100;
/// Campaigns. Each sign-in looks at all of them.
pub const CAMPAIGNS_MAX: usize = 100;
/// How far ahead a campaign's deadline may be, in milliseconds.
pub const CAMPAIGN_MS_MAX: u64 = 731 * DAY_MS;
/// How long after its deadline a campaign's progress is recorded, in milliseconds.
pub const CAMPAIGN_TAIL_MS: u64 = 90 * DAY_MS;
/// Days in the chart of one campaign.
pub const CAMPAIGN_PROGRESS_MAX: usize = 1_000;
/// Most days between the reminders of a campaign.
pub const CAMPAIGN_REMINDER_DAYS_MAX: u32 = 90;
/// Entries of one source that get a username of an administrator's choice.
pub const SOURCE_USERNAMES_MAX: usize = 1_000;
/// Longest URL of a webhook, in bytes. Sealed together with a routing key, it still fits into
/// [`SEALED_BYTES_MAX`].
pub const URL_BYTES_MAX: usize = 1_800;
/// Users in the cluster.
pub const USERS_MAX: usize = 2_000_000;
/// Names of one user besides the first.
pub const USER_NAMES_MAX: usize = 16;
/// Groups that one user may be in.
pub const USER_GROUPS_MAX: usize = 64;
/// Devices that one user may hold.
pub const USER_DEVICES_MAX: usize = 16;
/// Digits of a phone number with its country's code. E.164 allows 15, and no subscriber has
/// fewer than 7.
pub const PHONE_DIGITS: RangeInclusive<usize> = 7..=15;
/// Keys that are dialled when somebody has answered a call.
pub const EXTENSION_KEYS_MAX: usize = 32;
/// Earlier PINs of a user that are remembered.
pub const PINS_REMEMBERED: usize = 10;
/// Digits of a PIN.
pub const PIN_DIGITS: RangeInclusive<u8> = 4..=16;
/// Recovery codes of one sheet.
pub const RECOVERY_CODES_MAX: usize = 32;
/// Questions that one user may be asked.
pub const QUESTIONS_MAX: usize = 8;
/// Providers in the cluster.
pub const PROVIDERS_MAX: usize = 32;
/// How long a provider may take to accept a text or a call, in milliseconds.
pub const PROVIDER_TIMEOUT_MS: RangeInclusive<u64> = 100..=30_000;
/// Largest picture on the pages, in bytes. In base64 it must fit into [`ENTRY_BYTES_MAX`].
pub const PICTURE_BYTES_MAX: usize = 64 * 1024;
/// The same below feature level 5.
pub const EARLIER_PICTURE_BYTES_MAX: usize = 8 * 1024;
/// Longest address or body of a request to a provider, in bytes.
pub const PROVIDER_TEXT_BYTES_MAX: usize = 2_048;
/// Different answers by which one provider may say that it has accepted a text.
pub const PROVIDER_WORDS_MAX: usize = 16;
/// Push services that one provider may ask.
pub const PUSH_SERVICES_MAX: usize = 16;
/// How long a login that is sent again gets no new text, in milliseconds. A client repeats a
/// request sooner than that. A user who waits for a text that is lost takes longer.
pub const TEXT_AGAIN_MS: u64 = 30_000;
/// Texts of one login that are remembered besides the latest.
pub const TEXTS_MAX: usize = 8;
/// How long an answer by text is remembered, in milliseconds.
pub const SEEN_SMS_MS: u64 = DAY_MS;
/// Answers by text that are remembered; the oldest is dropped first.
pub const SEEN_SMS_MAX: usize = 16_384;
/// Clients in the cluster.
pub const CLIENTS_MAX: usize = 10_000;
/// Address ranges of one client.
pub const CLIENT_ADDRESSES_MAX: usize = 64;
/// NAS-Identifiers of one RADIUS client.
pub const NAS_IDENTIFIERS_MAX: usize = 64;
/// How long after its accept a login can be redeemed, in milliseconds.
pub const REDEEM_MS: u64 = 5 * 60 * 1000;
/// How long after its accept a login is known to be redeemed, in milliseconds. The forms of a
/// sign-in must expire before that.
pub const REDEEMED_MS: u64 = 30 * 60 * 1000;
/// Lookup accounts of one LDAP client.
pub const LOOKUP_ACCOUNTS_MAX: usize = 32;
/// The distinguished name of a lookup account, in bytes.
pub const LOOKUP_DN_BYTES_MAX: usize = 1_024;
/// How long after a user's answer further binds may share it, in milliseconds.
pub const BURST_MS_MAX: u64 = 60_000;
/// Binds that wait for the answer to another bind.
pub const BURST_BINDS_MAX: usize = 128;
/// Gateways of clients whose capabilities are remembered; the one that was learnt first is dropped
/// first.
pub const CAPABILITIES_MAX: usize = 65_536;
/// Networks whose users one client trusts.
pub const TRUSTED_NETWORKS_MAX: usize = 64;
/// How long a client may remember that both factors were shown, in milliseconds: up to a day.
pub const REMEMBERING_MS: RangeInclusive<u64> = 1_000..=DAY_MS;
/// Logins that are remembered for that; the one that expires first is dropped first.
pub const RECENT_LOGINS_MAX: usize = 262_144;
/// How long a client may remember a browser, in milliseconds: 90 days.
pub const BROWSER_MS_MAX: u64 = 90 * DAY_MS;
/// Remembered browsers of one user, at all clients; the one that was idle longest is dropped first.
pub const USER_BROWSERS_MAX: usize = 20;
/// How long a client may wait for an answer, in milliseconds.
pub const CLIENT_TIMEOUT_MS: RangeInclusive<u64> = 1_000..=120_000;
/// How long a shared secret stays valid after it was replaced, in milliseconds: up to 90 days.
pub const PREVIOUS_SECRET_MS_MAX: u64 = 90 * DAY_MS;
/// Sources of first factors of one client.
pub const CLIENT_SOURCES_MAX: usize = 8;
/// Groups for which one client demands other second factors.
pub const FACTOR_GROUPS_MAX: usize = 16;
/// Reply rules of one client.
pub const REPLY_RULES_MAX: usize = 64;
/// Octets of all reply rules of one client: half of a packet. The other half is for the attributes
/// of a RADIUS target.
pub const REPLY_RULES_BYTES_MAX: usize = 2_048;
/// Attributes that one client's reply filter names.
pub const REPLY_FILTER_MAX: usize = 128;
/// Directories in the cluster.
pub const DIRECTORIES_MAX: usize = 64;
/// Servers of one directory.
pub const DIRECTORY_SERVERS_MAX: usize = 16;
/// Certificates or digests by which nodes recognise the servers of one directory.
pub const TRUSTED_MAX: usize = 16;
/// Sources of people.
pub const SOURCES_MAX: usize = 64;
/// Rules of one source.
pub const SOURCE_RULES_MAX: usize = 64;
/// Phones that a source gives one user.
pub const SOURCE_PHONES_MAX: usize = 4;
/// People of one source who are listed with a problem.
pub const SOURCE_PROBLEMS_MAX: usize = 1_000;
/// Pairs of a token and a client whose latest passcodes are kept, because the client may send them again.
pub const STORED_PASSCODES_MAX: usize = 200_000;
/// Those passcodes, for one pair.
pub const TOKEN_STORED_PASSCODES_MAX: usize = 3;
/// Allowed domains of one source, and its allowed groups.
pub const SOURCE_LIMITS_MAX: usize = 256;

/// Seconds between the starts of two runs of a source: from a minute to a day.
pub const SYNC_INTERVAL_SECONDS: RangeInclusive<u32> = 60..=24 * 60 * 60;
/// The highest number of leavers that a source may let go without an approval.
pub const LEAVER_LIMIT_MAX: u32 = 999;
/// How long a leaver counts towards that number, in milliseconds: an hour.
pub const LEAVER_WINDOW_MS: u64 = 60 * 60 * 1000;
/// How long users who have vanished from a directory wait at most, in milliseconds: a day.
pub const VANISHED_WAIT_MS: u64 = 24 * 60 * 60 * 1000;
/// Days after which leavers are deleted at the latest, if they are deleted at all.
pub const DELETE_AFTER_DAYS_MAX: u32 = 3_650;
/// People in one batch of a source. The batch must also fit into [`ENTRY_BYTES_MAX`].
pub const BATCH_PEOPLE_MAX: usize = 1_000;
/// Leavers that one entry disables after an approval, and as many that it deletes.
pub const SWEPT_MAX: usize = 256;
/// Longest distinguished name, filter or remark of a source, in bytes.
pub const DN_BYTES_MAX: usize = 2_048;
/// Longest position in a directory, in bytes.
pub const CURSOR_BYTES_MAX: usize = 32 * 1024;
/// Notes in the result of one run.
pub const RUN_NOTES_MAX: usize = 16;
/// Groups of one SCIM client.
pub const SCIM_GROUPS_MAX: usize = 10_000;
/// SCIM groups that one user may be in.
pub const USER_SCIM_GROUPS_MAX: usize = 256;
/// Bytes of the attributes that a SCIM client keeps for one user.
pub const SCIM_ATTRIBUTES_BYTES_MAX: usize = 8 * 1024;
/// Dictionaries of RADIUS attributes in the cluster.
pub const DICTIONARIES_MAX: usize = 32;
/// Longest dictionary, in bytes.
pub const DICTIONARY_BYTES_MAX: usize = 63 * 1024;
/// Recordings in the cluster: all prompts of calls, in eight languages.
pub const RECORDINGS_MAX: usize = 80;
/// Longest recording, in bytes: twelve seconds.
pub const RECORDING_BYTES_MAX: usize = 12 * 8_000;
/// Helpers that a node may run for one Windows domain.
pub const WINBIND_HELPERS: RangeInclusive<u8> = 1..=64;
/// How long one operation on a directory may take, in milliseconds.
pub const DIRECTORY_TIMEOUT_MS: RangeInclusive<u64> = 100..=30_000;
/// The same for a RADIUS directory. An old MFA server waits for its user before it answers.
pub const RADIUS_DIRECTORY_TIMEOUT_MS: RangeInclusive<u64> = 100..=120_000;
/// Longest sealed secret, in bytes including nonce and tag.
pub const SEALED_BYTES_MAX: usize = 2_048;
/// The same for the key of the cluster's certificate. RSA with 8,192 bits fits.
pub const SEALED_HTTPS_KEY_BYTES_MAX: usize = 5_120;
/// Longest chain of the cluster's certificate, in bytes.
pub const HTTPS_CHAIN_BYTES_MAX: usize = 32 * 1024;
/// Host names in an ACME order.
pub const ACME_NAMES_MAX: usize = 32;
/// Former token keys whose fingerprints the state keeps. API keys and application secrets each have as many.
pub const FINGERPRINTS_MAX: usize = 2 * USERS_MAX;
/// Secrets that one command may seal again.
pub const RESEALED_MAX: usize = 1_024;
/// How long a decision is repeated to the same request, in milliseconds.
pub const DECISION_MS: u64 = 60_000;
/// Accepted logins for which clients may ask once more; the oldest is dropped first.
pub const ACCEPTED_LOGINS_MAX: usize = 131_072;
/// How long a challenge may live at most, in milliseconds; bounds the record of answered ones.
pub const CHALLENGE_MS_MAX: u64 = 600_000;
/// Answered challenges that are remembered; the one that expires first is dropped first.
pub const CHALLENGES_MAX: usize = 131_072;
/// Logins that wait for their users' answers.
pub const OPEN_CHALLENGES_MAX: usize = 65_536;
/// Waiting logins of one user. More of them come from somebody who hopes that the user approves one
/// by mistake.
pub const USER_OPEN_CHALLENGES_MAX: usize = 3;
/// Invitations below feature level 5. From then on, each user can have one.
pub const ACTIVATIONS_MAX: usize = 65_536;
/// How long such a code may be valid, in milliseconds: up to 30 days. See also
/// [`State::invitation_ms`](crate::state::State::invitation_ms).
pub const ACTIVATION_MS: RangeInclusive<u64> = 60_000..=30 * DAY_MS;
/// Methods that one user tries at once.
pub const USER_ENROLMENTS_MAX: usize = 4;
/// Methods that users are trying.
pub const ENROLMENTS_MAX: usize = 65_536;
/// How long a user may take to try a method, in milliseconds.
pub const ENROLMENT_MS: u64 = 15 * 60 * 1000;
/// How often a method may fail before it is forgotten.
pub const ENROLMENT_FAILURES_MAX: u32 = 10;
/// How long a second factor counts that somebody has shown to change their own methods, in
/// milliseconds.
pub const SECOND_FACTOR_MS: u64 = 5 * 60 * 1000;
/// The same for an invitation or a pass, until the first method is there.
pub const FIRST_METHOD_MS: u64 = 60 * 60 * 1000;
/// How long people can object to a change of their accounts, in milliseconds: a week.
pub const NOTICE_MS: u64 = 7 * DAY_MS;
/// Changes to which one person can object.
pub const USER_NOTICES_MAX: usize = 128;
/// Changes to which all people together can object at feature level 2.
pub const NOTICES_MAX: usize = 32_768;
/// Longest id and public key of a passkey, in bytes.
pub const PASSKEY_BYTES_MAX: usize = 1_024;
/// Longest reply of a directory that is stored with a verdict, in bytes: a RADIUS packet and its
/// seal.
pub const HELD_REPLY_BYTES_MAX: usize = 4_096 + 64;
/// Bytes of all stored replies; the one that expires first is dropped first.
pub const HELD_BYTES_MAX: usize = 64 * 1024 * 1024;
/// Blocks, bypasses and new apps that are remembered.
pub const EVENTS_MAX: usize = 32_768;
/// Records in one segment of the history.
pub const SEGMENT_RECORDS_MAX: u64 = 32_768;
/// Longest signature of the history, in bytes.
pub const SIGNATURE_BYTES_MAX: usize = 128;
/// Changes whose requests are remembered, so that none is made twice.
pub const CHANGES_MAX: usize = 65_536;
/// How long a request with an idempotency key gets the same answer, in milliseconds.
pub const REPETITION_MS: u64 = 10 * 60 * 1000;
/// Such requests that are remembered; the one that ends first is dropped first.
pub const RECEIPTS_MAX: usize = 262_144;
/// Bytes of the answers to all of them.
pub const KEPT_BYTES_MAX: usize = 64 * 1024 * 1024;
/// Roles besides those that every cluster has.
pub const ROLES_MAX: usize = 64;
/// Administrators of the cluster.
pub const ADMINISTRATORS_MAX: usize = 4_096;
/// Keys of programs.
pub const KEYS_MAX: usize = 4_096;
/// How long a key may count, in milliseconds: from a minute to ten years.
pub const KEY_MS: RangeInclusive<u64> = 60_000..=3_653 * DAY_MS;
/// People who are signed in; the session that ends first is dropped first.
pub const SESSIONS_MAX: usize = 65_536;
/// Sessions for web applications; the one that ends first is dropped first.
pub const WEB_SESSIONS_MAX: usize = 1 << 20;
/// Such sessions of one user; the oldest ends first.
pub const USER_WEB_SESSIONS_MAX: usize = 32;
/// Sign-ins to single web applications; the one that ends first is dropped first.
pub const CLIENT_SESSIONS_MAX: usize = 1 << 22;
/// Sign-ins of one user to one web application; the oldest ends first.
pub const USER_CLIENT_SESSIONS_MAX: usize = 32;
/// Accounts in Entra that are linked to one user.
pub const USER_ENTRA_LINKS_MAX: usize = 8;
/// How long a refresh token may outlast its session, in milliseconds: a year.
pub const OFFLINE_MS_MAX: u64 = 365 * DAY_MS;
/// Entries in each list of a web application, such as its groups or its addresses.
pub const WEB_LIST_MAX: usize = 64;
/// Bytes of one such address.
pub const WEB_URL_BYTES_MAX: usize = 1_024;
/// Signing keys for one purpose.
pub const SIGNING_KEYS_MAX: usize = 4;
/// How long a session may last, in milliseconds: a day.
pub const SESSION_MS_MAX: u64 = DAY_MS;
/// Longest single sign-on session for web applications.
pub const WEB_SESSION_MS_MAX: u64 = 7 * DAY_MS;
/// Roles that one administrator has.
pub const GRANTS_MAX: usize = 8;
/// Changes kept in the history of the settings.
pub const SETTING_HISTORY_MAX: usize = 256;
/// Settings changed by one command.
pub const SETTING_CHANGES_MAX: usize = 256;
/// How far the state's time may be ahead before it is corrected, in milliseconds. Clocks differ,
/// and entries overtake each other.
pub const TIME_AHEAD_MS: u64 = 60_000;
/// Nodes in the cluster at one time.
pub const NODES_MAX: u32 = 64;
/// Nodes that vote. More would make every decision slower, and nothing safer.
pub const VOTERS_MAX: usize = 7;
/// Longest name of a node, in bytes: that of a host.
pub const NODE_NAME_BYTES_MAX: usize = 63;
/// Longest name of a site, in characters.
pub const SITE_LETTERS_MAX: usize = 63;
/// Hours for which a site may go on alone: up to a week.
pub const ALONE_HOURS: RangeInclusive<u32> = 1..=168;
/// Wrong passwords, and wrong passcodes, after which a deputy locks a user at the latest.
pub const ALONE_FAILURES_MAX: u64 = 5;
/// Tokens that are remembered, open or not.
pub const TOKENS_MAX: usize = 256;
/// Hours between two scheduled backups: up to a week.
pub const BACKUP_HOURS: RangeInclusive<u32> = 1..=168;
/// Scheduled backups that a node keeps.
pub const BACKUPS_KEPT: RangeInclusive<u32> = 1..=1_000;
/// Hours between two backups, unless an administrator chooses.
pub const BACKUP_HOURS_DEFAULT: u32 = 6;
/// Backups that a node keeps by default: those of a week.
pub const BACKUPS_KEPT_DEFAULT: u32 = 28;
/// Shortest passphrase of a backup, in bytes.
pub const PASSPHRASE_BYTES_MIN: usize = 8;
/// How long a token may admit nodes, in milliseconds: a week.
pub const TOKEN_MS_MAX: u64 = 7 * DAY_MS;
/// Longest public key or certificate, in bytes of DER.
pub const KEY_BYTES_MAX: usize = 2_048;
/// Longest encoded log entry, in bytes.
pub const ENTRY_BYTES_MAX: usize = 100 * 1024;

/// Groups that administrators create or pick from directories.
pub const GROUPS_MAX: usize = 100_000;
/// Groups of one user, since groups have records. Active Directory allows 1,015.
pub const MEMBERSHIPS_MAX: usize = 1_500;
/// Members who leave one group within [`LEAVER_WINDOW_MS`] without an approval, unless the source allows
/// more leavers than that.
pub const DEPARTURES_MAX: u32 = 100;
/// Shared policies.
pub const POLICIES_MAX: usize = 1_000;
/// Groups that may use one client.
pub const ALLOWED_GROUPS_MAX: usize = 64;
/// Networks that one policy denies.
pub const DENIED_NETWORKS_MAX: usize = 1_000;
/// Exemptions of single users.
pub const USER_EXEMPTIONS_MAX: usize = 10_000;

/// Models of authenticators that one policy allows.
pub const PASSKEY_MODELS_MAX: usize = 64;
/// Certificates of makers whose attestations are trusted.
pub const ATTESTATION_ROOTS_MAX: usize = 64;
/// The same before feature level 5.
pub const ATTESTATION_ROOTS_V4_MAX: usize = 16;
/// Size of one of them. Most have about 1,000 bytes, and together they must fit into one entry.
pub const ATTESTATION_ROOT_BYTES_MAX: usize = 3_072;
/// How long a temporary access pass may last, in milliseconds.
pub const ACCESS_PASS_MS: RangeInclusive<u64> = 600_000..=7 * 24 * 3_600_000;
/// How often it may be used.
pub const ACCESS_PASS_USES: RangeInclusive<u32> = 1..=100;
/// How long a caller has to pass a verification, and how long that counts, in milliseconds.
pub const VERIFICATION_MS: u64 = 15 * 60_000;
/// How long a request for a recovery waits for its approval, and how long that counts, in milliseconds.
pub const APPROVAL_MS: u64 = 4 * 3_600_000;
/// Longest name of a user's attribute, in bytes.
pub const ATTRIBUTE_NAME_BYTES_MAX: usize = 32;
/// Longest value of a user's attribute, in bytes.
pub const ATTRIBUTE_VALUE_BYTES_MAX: usize = 512;
/// Values of all attributes of one user.
pub const ATTRIBUTE_VALUES_MAX: usize = 64;
/// Further attributes that one source reads.
pub const SOURCE_ATTRIBUTES_MAX: usize = 32;
/// How long an access token or an ID token may last, in seconds.
pub const TOKEN_SECONDS: std::ops::RangeInclusive<u32> = 60..=24 * 3_600;
/// For how long a refresh may be repeated at most, in seconds.
pub const REFRESH_REPEAT_SECONDS_MAX: u32 = 60;
/// For how long an application is told of a sign-out, in milliseconds.
pub const LOGOUT_RETRY_MS: u64 = DAY_MS;
/// Alerts whose progress the state records. A new leader repeats the others.
pub const INCIDENTS_MAX: usize = 1_000;
/// Log entries of one transaction.
pub const TRANSACTION_PARTS_MAX: u32 = 256;
/// How long the parts of a transaction wait for the next one, in milliseconds.
pub const TRANSACTION_MS: u64 = 10 * 60 * 1000;
/// Names of configuration files whose records the state remembers. Further names are looked up each time. It
/// also remembers the values of as many records.
pub const BINDINGS_MAX: usize = 100_000;
/// Gateways whose coverage is recorded.
pub const GATEWAYS_MAX: usize = 100_000;
/// Blocked gateways.
pub const GATEWAY_BLOCKS_MAX: usize = 10_000;
/// How long a gateway counts as active after its latest request, in milliseconds.
pub const GATEWAY_ACTIVE_MS: u64 = 30 * DAY_MS;
/// How long a request shows that a gateway knows a node, in milliseconds. That spans a yearly drill.
pub const SIGHTING_MS: u64 = 400 * DAY_MS;
/// How long a failover drill may last, in milliseconds.
pub const DRILL_MS: RangeInclusive<u64> = 10_000..=4 * 60 * 60 * 1000;
/// How long a drill waits for an ignored sign-in at most, in milliseconds: a little over the longest timeout.
pub const DRILL_WAIT_MS_MAX: u64 = *CLIENT_TIMEOUT_MS.end() + 30_000;
/// Drills whose results are kept.
pub const DRILLS_MAX: usize = 100;
/// Results of all these drills together. One drill has at most two for each of [`GATEWAYS_MAX`].
pub const DRILL_RESULTS_MAX: usize = 2 * GATEWAYS_MAX;
/// Sessions at gateways, of all users.
pub const GATEWAY_SESSIONS_MAX: usize = 250_000;
/// Those of one user.
pub const USER_GATEWAY_SESSIONS_MAX: usize = 32;
/// How long such a session is kept without news of it, in milliseconds.
pub const GATEWAY_SESSION_MS: u64 = 90 * DAY_MS;
/// How long a disconnected user counts towards an application's limit, in milliseconds.
pub const DISCONNECT_WINDOW_MS: u64 = 60 * 60 * 1000;
/// The highest such limit.
pub const DISCONNECT_LIMIT_MAX: u32 = 10_000;
/// For how long Disconnect-Requests are retried, in milliseconds.
pub const DISCONNECT_RETRY_MS: u64 = DAY_MS;

/// How long a shorter log retention waits before it takes effect.
pub const RETENTION_HOLD_MS: u64 = 7 * crate::time::DAY_MS;
/// How often the leader advances the measured time, which therefore lags by up to this.
pub const MEASURED_TIME_STEP_MS: u64 = 60 * 60 * 1000;
/// How far one entry can advance the measured time. A monotonic clock can jump, too.
pub const MEASURED_TIME_STEP_MS_MAX: u64 = crate::time::DAY_MS;
/// Notices of sensitive changes that wait to be sent.
pub const AUDIT_NOTICES_MAX: usize = 500;
/// How long a deleted user can be restored.
pub const RESTORABLE_MS: u64 = 30 * crate::time::DAY_MS;
/// Roles and exemptions that have ended, and are still kept for reports.
pub const ENDED_TENURES_MAX: usize = 100_000;
/// The longest value that an audit record keeps for a revert, in bytes.
pub const TRACED_BYTES_MAX: usize = 4_096;
/// Changes in one review.
pub const REVIEWED_CHANGES_MAX: usize = 10_000;
