//! Nested security and distribution groups in a domain on Samba. The oracle is the domain's `tokenGroups`.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use data_encoding::BASE64;
use watchword_core::group::GroupOrigin;
use watchword_core::id::{ObjectId, SourceId};
use watchword_core::sync::SyncRule;
use watchword_directory::{FullRead, Nesting};

use super::active_directory::{lab, mirror};
use super::{Mirror, group};
use crate::harness::{Domain, in_namespaces};

const NESTINGS: usize = 200;
const GROUPS: usize = 6;
const USERS: [&str; 3] = ["n0", "n1", "n2"];
/// Universal groups, which may contain each other.
const SECURITY: &str = "-2147483640";
const DISTRIBUTION: &str = "8";

fn group_dn(number: usize) -> String {
    format!("CN=g{number},OU=Groups,DC=lab,DC=test")
}

fn user_dn(name: &str) -> String {
    format!("CN={name},OU=Nested,DC=lab,DC=test")
}

fn add_entries(lab: &Domain) {
    let mut ldif = "dn: OU=Nested,DC=lab,DC=test\nobjectClass: organizationalUnit\n\n".to_owned();
    for name in USERS {
        // PASSWD_NOTREQD lets the account be enabled.
        let fields = format!("objectClass: user\nsAMAccountName: {name}\nuserAccountControl: 544");
        ldif += &format!("dn: {}\n{fields}\n\n", user_dn(name));
    }
    for number in 0..GROUPS {
        ldif += &format!("dn: {}\nobjectClass: group\ngroupType: {SECURITY}\n\n", group_dn(number));
    }
    lab.admin.apply(&ldif);
}

/// The values of a binary attribute, in Base64.
fn binary_values(lab: &Domain, dn: &str, attribute: &str) -> Vec<String> {
    let found = lab.admin.search(&["-b", dn, "-s", "base", attribute]);
    let values = found.lines().filter_map(|line| line.strip_prefix(attribute));
    let encoded = |value: &str| match value.strip_prefix(":: ") {
        Some(base64) => base64.to_owned(),
        None => BASE64.encode(&value.as_bytes()[2..]),
    };
    values.map(encoded).collect()
}

/// Picks all groups, and returns their numbers by id.
fn pick(mirror: &mut Mirror, lab: &Domain) -> BTreeMap<ObjectId, usize> {
    let ids: BTreeMap<_, _> =
        (0..GROUPS).map(|number| (object_id(lab, &group_dn(number)), number)).collect();
    for &object in ids.keys() {
        let origin = GroupOrigin {
            source: SourceId([1; 16]),
            object,
            name: Arc::default(),
            dn: Arc::default(),
            is_missing: false,
        };
        mirror.groups.insert(object, origin);
    }
    ids
}

/// The first three fields of a GUID are little-endian.
fn object_id(lab: &Domain, dn: &str) -> ObjectId {
    let mut bytes =
        BASE64.decode(binary_values(lab, dn, "objectGUID")[0].as_bytes()).expect("Base64");
    [0..4, 4..6, 6..8].into_iter().for_each(|field| bytes[field].reverse());
    ObjectId(bytes.try_into().expect("16 bytes"))
}

fn nested_users() -> SyncRule {
    super::filter("(sAMAccountName=n*)")
}

#[test]
#[ignore = "slow"]
fn memberships_equal_token_groups_for_random_nestings() {
    in_namespaces(|| {
        let lab = lab();
        add_entries(&lab);
        let sids: Vec<_> = (0..GROUPS)
            .map(|it| binary_values(&lab, &group_dn(it), "objectSid").concat())
            .collect();
        // By update sequence numbers and by DirSync, which both follow the changes; and always in full.
        let mut mirrors = ["reader", "dirsync", "reader"].map(|account| mirror(&lab, account));
        let mut numbers = BTreeMap::new();
        for mirror in &mut mirrors {
            numbers = pick(mirror, &lab);
            mirror.set_rules(&[nested_users()]);
        }
        let mut by_rule = mirror(&lab, "dirsync");
        by_rule.set_rules(&[group(&group_dn(0))]);

        let mut random = fastrand::Rng::with_seed(61);
        let mut is_security = [true; GROUPS];
        let mut differing = 0;
        for nesting in 0..NESTINGS {
            let mut ldif = String::new();
            // Sometimes only a type changes, which touches no member.
            for _ in 0..random.usize(1..=3) {
                let number = random.usize(..GROUPS);
                ldif += &format!("dn: {}\nchangetype: modify\n", group_dn(number));
                if number > 0 && random.bool() {
                    is_security[number] ^= true;
                    let kind = if is_security[number] { SECURITY } else { DISTRIBUTION };
                    ldif += &format!("replace: groupType\ngroupType: {kind}\n\n");
                    continue;
                }
                let others = (0..GROUPS).filter(|it| *it != number).map(group_dn);
                let members = others.chain(USERS.map(user_dn)).filter(|_| random.u8(..4) == 0);
                ldif += "replace: member\n";
                ldif.extend(members.map(|dn| format!("member: {dn}\n")));
                ldif += "\n";
            }
            lab.admin.apply(&ldif);
            mirrors[2].cursor = None;
            mirrors.iter_mut().chain([&mut by_rule]).for_each(|mirror| drop(mirror.read()));

            let mut has_difference = false;
            for user in USERS {
                let token = binary_values(&lab, &user_dn(user), "tokenGroups");
                let expected: BTreeSet<_> =
                    (0..GROUPS).filter(|it| token.contains(&sids[*it])).collect();
                let security_groups = |ids: &[ObjectId]| -> BTreeSet<usize> {
                    ids.iter().map(|id| numbers[id]).filter(|it| is_security[*it]).collect()
                };
                for (place, mirror) in mirrors.iter().enumerate() {
                    let ours = security_groups(&mirror.person(user).member_of);
                    assert_eq!(
                        ours, expected,
                        "nesting {nesting}, mirror {place}, {user}:\n{ldif}"
                    );
                }
                let is_synced = by_rule.people.values().any(|it| it.names[0] == user);
                assert_eq!(
                    is_synced,
                    expected.contains(&0),
                    "nesting {nesting}, rule, {user}:\n{ldif}"
                );

                mirrors[2].nesting = Nesting::AllGroups;
                has_difference |=
                    security_groups(&mirrors[2].find(user).expect(user).member_of) != expected;
                mirrors[2].nesting = Nesting::SecurityGroups;
            }
            differing += usize::from(has_difference);
        }
        assert!(
            differing > NESTINGS / 10,
            "distribution groups mattered in only {differing} nestings"
        );
        println!("{NESTINGS} nestings equal tokenGroups; the rule of 1.0 differs in {differing}");
    });
}

#[test]
#[ignore = "slow"]
fn distribution_group_counts_by_itself_and_in_an_exclusion_and_foreign_members_get_a_note() {
    in_namespaces(|| {
        let lab = lab();
        add_entries(&lab);
        lab.admin.modify(&group_dn(1), "replace", "groupType", DISTRIBUTION);
        lab.admin.modify(&group_dn(0), "add", "member", &group_dn(1));
        lab.admin.modify(&group_dn(1), "add", "member", &user_dn("n0"));
        // A domain local group can have Authenticated Users as a member.
        lab.admin.modify(&group_dn(2), "replace", "groupType", "-2147483644");
        lab.admin.modify(
            &group_dn(2),
            "add",
            "member",
            "CN=S-1-5-11,CN=ForeignSecurityPrincipals,DC=lab,DC=test",
        );
        let mut mirror = mirror(&lab, "reader");
        let numbers = pick(&mut mirror, &lab);
        let groups = |mirror: &Mirror| {
            BTreeSet::from_iter(mirror.person("n0").member_of.iter().map(|id| numbers[id]))
        };

        mirror.nesting = Nesting::AllGroups;
        let notes = mirror.set_rules(&[nested_users()]).summary.notes.concat();
        assert!(
            notes.contains("Members of synced groups skipped") && notes.contains("S-1-5-11"),
            "{notes}"
        );
        assert_eq!(groups(&mirror), [0, 1].into());
        mirror.nesting = Nesting::SecurityGroups;
        assert_eq!(mirror.read().summary.full, Some(FullRead::NoCursor), "after the upgrade");
        assert_eq!(groups(&mirror), [1].into());

        let exclusion = SyncRule { excludes: true, ..group(&group_dn(0)) };
        assert_eq!(mirror.set_rules(&[exclusion, nested_users()]).left, ["n0"]);
    });
}
