//! The searches with which applications find Watchword's own users and groups, and list them.

use std::collections::{BTreeMap, BTreeSet};

use watchword_api::{self as api, ImportRow, UserSpec};
use watchword_auth::own_directory::{BASE, GROUPS, PEOPLE};

use super::{JO, PASSWORD, add_wiki, looking_up};
use crate::harness::ldap_message::{compare, filter, limited_search, message, paged, search};
use crate::harness::*;

const STAFF: &str = "cn=staff,ou=groups,dc=watchword";
const SALES: &str = "cn=Süd\\2c R\\2bD,ou=groups,dc=watchword";
const ADMINS: &str = "cn=admins,ou=groups,dc=watchword";
const ANN: &str = "uid=ann,ou=people,dc=watchword";
const GONE: &str = "uid=gone,ou=people,dc=watchword";
const SUBTREE: u8 = 2;

/// Who sends it, its base, its filter, and the entries that it finds.
#[rustfmt::skip]
const SEARCHES: &[(&str, &str, &str, &[&str])] = &[
    ("Vault", PEOPLE, "(cn=jo)", &[JO]),
    ("Vault", GROUPS, "(|(memberUid=jo)(member=$JO)(uniqueMember=$JO))", &[STAFF, SALES]),
    ("Jenkins", BASE, "(|(member=$JO)(uniqueMember=$JO)(memberUid=jo))", &[STAFF, SALES]),
    ("Jenkins", BASE, "(&(cn=Staff)(|(objectclass=groupOfNames)(objectclass=posixGroup)))", &[STAFF]),
    ("Gitea", PEOPLE, "(&(objectClass=posixAccount)(|(uid=jo)(mail=jo)))", &[JO]),
    ("Grafana", GROUPS, "(&(objectClass=posixGroup)(memberUid=ann))", &[STAFF, ADMINS]),
    ("Grafana", BASE, "(|(cn=jo)(cn=ann))", &[JO, ANN]),
    ("GitLab", BASE, "(&(uid=jo)(memberOf=CN=Staff, OU=Groups, DC=watchword))", &[JO]),
    ("Nextcloud", BASE, "(&(|(objectclass=inetOrgPerson))(|(memberof=$STAFF)))", &[JO, ANN]),
    ("Nextcloud", BASE, "(&(objectclass=person)(displayName=*)(|(givenName=J*)(sn=J*)))", &[JO]),
    ("Nextcloud", BASE, "(&(objectclass=groupOfNames)(cn=*)(cn=s*a*f))", &[STAFF]),
    ("Proxmox", BASE, "(|(objectclass=group)(objectclass=ipausergroup))", &[STAFF, SALES, ADMINS]),
    ("Atlassian", BASE, "(&(objectclass=groupOfUniqueNames)(uniqueMember=$JO))", &[STAFF, SALES]),
    ("Keycloak", PEOPLE, "(&(mail=J.Doe@example.org)(objectclass=organizationalPerson))", &[JO]),
    ("Dex, Django", GROUPS, "(&(objectClass=groupOfNames)(member=$JO))", &[STAFF, SALES]),
    ("Django, nested", GROUPS, "(&(objectClass=groupOfNames)(|(member=$STAFF)))", &[]),
    ("Portainer", BASE, "(&(member=$JO)(objectClass=groupOfUniqueNames))", &[STAFF, SALES]),
    ("Spring", BASE, "(uniqueMember=CN=Jo, ou=People,dc=watchword)", &[STAFF, SALES]),
    ("pfSense", BASE, "(|(ou=*)(cn=Users))", &[PEOPLE, GROUPS]),
    ("Apache", PEOPLE, "(&(objectclass=*)(uid=jo))", &[JO]),
    ("sssd", BASE, "(&(uid=jo)(objectclass=posixAccount)(uidNumber=*)(!(uidNumber=0)))", &[]),
    ("for AD", BASE, "(&(objectCategory=group)(member:1.2.840.113556.1.4.1941:=$JO))", &[STAFF, SALES]),
    ("escapes", BASE, "(memberOf=cn=SÜD\\, r\\+d,ou=groups,dc=watchword)", &[JO]),
    ("escapes", BASE, "(cn=süd, r+d)", &[SALES]),
    ("negation", PEOPLE, "(&(memberOf=$STAFF)(!(sn=doe)))", &[ANN]),
    ("for AD", BASE, "(&(objectClass=group)(sAMAccountName=staff))", &[STAFF]),
    ("for AD", BASE, "(&(|(uid=jo)(uid=gone))(!(userAccountControl:1.2.840.113556.1.4.803:=2)))", &[JO]),
    ("for 389", BASE, "(&(uid=gone)(nsAccountLock=TRUE))", &[GONE]),
    ("Gitea", BASE, "(&(ou:dn:=people)(uid=jo))", &[JO]),
    ("a disabled member", BASE, "(&(uid=gone)(memberOf=$STAFF))", &[]),
    ("a disabled member", BASE, "(&(uid=gone)(!(memberOf=$STAFF)))", &[]),
    ("for 389", BASE, "(&(uid=jo)(!(nsAccountLock=*)))", &[JO]),
    ("a disabled member", GROUPS, "(memberUid=gone)", &[]),
    ("a disabled user", PEOPLE, "(uid=gone)", &[GONE]),
    ("disabled users", PEOPLE, "(uid=go*)", &[]),
];

/// The responses to a search.
pub(super) struct Found {
    pub(super) code: u32,
    /// The entries, as LDIF.
    pub(super) lines: Vec<String>,
    cookie: Vec<u8>,
}

impl Found {
    /// The values of `attribute` in all entries, sorted.
    pub(super) fn values(&self, attribute: &str) -> Vec<&str> {
        let start = format!("{attribute}: ");
        let values: Vec<_> = self.lines.iter().filter_map(|it| it.strip_prefix(&start)).collect();
        sorted(&values)
    }
}

fn sorted<'a>(texts: &[&'a str]) -> Vec<&'a str> {
    let mut texts = texts.to_vec();
    texts.sort_unstable();
    texts
}

pub(super) async fn ask(connection: &mut LdapConnection, request: &[u8]) -> Found {
    connection.send(&message(1, request)).await;
    let mut lines = Vec::new();
    loop {
        let response = connection.receive().await.expect("a response");
        match response.code {
            Some(code) => return Found { code, lines, cookie: response.cookie() },
            None => lines.extend(response.lines()),
        }
    }
}

async fn find(connection: &mut LdapConnection, base: &str, written: &str) -> Found {
    let written = written.replace("$JO", JO).replace("$STAFF", STAFF);
    ask(connection, &search(base, SUBTREE, &filter(&written), &[])).await
}

/// Returns jo.
pub(super) async fn add_company(at: &Scene) -> User {
    add_wiki(at).await;
    let jo = at.user("jo").with_password(PASSWORD).with_hotp();
    let jo = jo.in_groups(&["staff", "Süd, R+D"]).await;
    let names = [("given_name", "Joanna"), ("surname", "Doe")];
    let names = BTreeMap::from(names.map(|(name, it)| (name.to_owned(), vec![it.to_owned()])));
    let edited = at.edit_user("jo", |it| {
        (it.full_name, it.mail) = (text("Jo Doe"), text("j.doe@example.org"));
        it.attributes = Some(names);
    });
    edited.await.done();
    at.user("ann").in_groups(&["admins", "staff"]).await;
    at.user("gone").in_groups(&["staff"]).await;
    at.edit_user("gone", |it| it.enabled = Some(false)).await.done();
    jo
}

#[test]
fn common_applications_find_users_and_groups() {
    flow(async |at| {
        add_company(&at).await;
        let mut svc = at.connect_ldap().await;
        assert_eq!(svc.bind("cn=svc,ou=people,dc=watchword", PASSWORD).await, 0);
        assert_eq!(svc.identity().await.as_deref(), Some("uid=svc,ou=people,dc=watchword"));
        for &(who, base, written, expected) in SEARCHES {
            let found = find(&mut svc, base, written).await;
            assert_eq!((found.code, found.values("dn")), (0, sorted(expected)), "{who}: {written}");
        }

        let staff = find(&mut svc, STAFF, "(objectClass=*)").await;
        assert_eq!([staff.values("member"), staff.values("uniqueMember")], [[ANN, JO]; 2]);
        assert_eq!(staff.values("memberUid"), ["ann", "jo"]);
        let jo = find(&mut svc, JO, "(objectClass=*)").await;
        assert_eq!([jo.values("givenName"), jo.values("sn")], [["Joanna"], ["Doe"]]);
        assert_eq!(jo.values("memberOf"), [SALES, STAFF]);
        assert!(jo.values("objectClass").contains(&"posixAccount"));
        for entry in [&staff, &jo] {
            let by_id = format!("(entryUUID={})", entry.values("entryUUID")[0].to_uppercase());
            assert_eq!(find(&mut svc, BASE, &by_id).await.lines, entry.lines);
        }
        assert_eq!(svc.ask(&compare(SALES, "cn", "SÜD, R+D")).await.0, 6);
        assert_eq!(find(&mut svc, "cn=none,ou=groups,dc=watchword", "(cn=*)").await.code, 32);

        let anything = filter("(objectClass=*)");
        let root = ask(&mut svc, &search("", 0, &anything, &["subschemaSubentry"])).await;
        assert_eq!(root.lines, ["dn: ", "subschemaSubentry: cn=Subschema"]);
        let schema = search("cn=Subschema", 0, &filter("(objectClass=subschema)"), &["cn"]);
        assert_eq!(ask(&mut svc, &schema).await.values("cn"), ["Subschema"]);
        let children = ask(&mut svc, &search(BASE, 1, &anything, &["1.1"])).await;
        assert_eq!(children.values("dn"), [GROUPS, PEOPLE]);

        // An address moves to another user, and a group gets the name of a user.
        at.edit_user("jo", |it| it.mail = text("jo@example.org")).await.done();
        at.edit_user("ann", |it| it.mail = text("j.doe@example.org")).await.done();
        assert_eq!(find(&mut svc, BASE, "(mail=j.doe@example.org)").await.values("dn"), [ANN]);
        at.user("bob").in_groups(&["jo"]).await;
        assert_eq!(find(&mut svc, BASE, "(cn=jo)").await.values("dn"), [JO]);
        assert_eq!(find(&mut svc, GROUPS, "(cn=jo)").await.values("memberUid"), ["bob"]);
        at.user("cy").in_groups(&["gone"]).await;
        let enabled = "(&(sAMAccountName=gone)(!(userAccountControl:1.2.840.113556.1.4.803:=2)))";
        assert!(find(&mut svc, BASE, enabled).await.lines.is_empty());
        let group = find(&mut svc, BASE, "(&(objectClass=group)(sAMAccountName=gone))").await;
        assert_eq!(group.values("memberUid"), ["cy"]);
    });
}

#[test]
fn only_a_lookup_account_lists_users_and_only_those_of_its_application() {
    flow(async |at| {
        let jo = add_company(&at).await;
        let mut own = at.connect_ldap().await;
        assert!(find(&mut own, GROUPS, "(cn=*)").await.lines.is_empty());
        assert_eq!(own.bind(JO, &jo.both(0)).await, 0);
        for written in ["(objectClass=*)", "(uid=a*)", "(memberOf=$STAFF)", "(!(uid=jo))"] {
            let found = find(&mut own, BASE, written).await;
            assert_eq!((found.code, found.lines.len()), (53, 0), "{written}");
        }
        let groups = find(&mut own, GROUPS, "(cn=*)").await;
        assert_eq!([groups.values("dn"), groups.values("member")], [[SALES, STAFF], [JO, JO]]);
        for written in ["(memberUid=ann)", "(memberUid=a*)", "(cn=admins)"] {
            assert!(find(&mut own, GROUPS, written).await.lines.is_empty(), "{written}");
        }
        assert_eq!(find(&mut own, ADMINS, "(cn=*)").await.code, 32);
        assert_eq!(own.ask(&compare(STAFF, "member", ANN)).await.0, 5);

        at.edit_client("wiki", |it| it.allowed_groups = texts(&["admins"])).await.done();
        let mut svc = looking_up(&at).await;
        assert_eq!(find(&mut svc, PEOPLE, "(uid=*)").await.values("dn"), [ANN]);
        assert_eq!(find(&mut svc, STAFF, "(cn=*)").await.values("member"), [ANN]);
        assert_eq!(find(&mut svc, PEOPLE, "(uid=jo)").await.values("dn"), [JO]);
    });
}

#[test]
fn a_long_list_comes_whole_or_in_pages_or_with_an_error() {
    const USERS: usize = 300;
    flow(async |at| {
        add_wiki(&at).await;
        let row = |number: usize| {
            let (username, groups) = (format!("user{number}"), vec!["staff".to_owned()]);
            let user = UserSpec { username, groups, ..UserSpec::default() };
            ImportRow { user, device: None, phone: None }
        };
        let body = (0..USERS).map(row).collect();
        at.perform(api::ImportUsers { query: Default::default(), body }).await.done();
        let mut svc = looking_up(&at).await;
        assert_eq!(find(&mut svc, STAFF, "(cn=*)").await.values("member").len(), USERS);

        for written in [format!("(memberOf={STAFF})"), "(uid=user*)".to_owned()] {
            assert_eq!(find(&mut svc, BASE, &written).await.values("dn").len(), USERS);
            let request = search(BASE, SUBTREE, &filter(&written), &["1.1"]);
            let (mut all, mut cookie) = (BTreeSet::new(), Vec::new());
            for is_last in [false, false, true] {
                let page = ask(&mut svc, &[request.clone(), paged(100, &cookie)].concat()).await;
                assert_eq!(
                    (page.code, page.lines.len(), page.cookie.is_empty()),
                    (0, 100, is_last)
                );
                all.extend(page.lines);
                cookie = page.cookie;
            }
            assert_eq!(all.len(), USERS);
        }

        let limited = limited_search(PEOPLE, 1, 3, &filter("(uid=*)"), &["1.1"]);
        let cut = ask(&mut svc, &limited).await;
        assert_eq!((cut.code, cut.lines.len()), (4, 3));
        let page = |size, cookie: &[u8]| [limited.clone(), paged(size, cookie)].concat();
        let cookie = ask(&mut svc, &page(2, &[])).await.cookie;
        for (request, expected) in
            [(page(2, &cookie), (4, 1)), (page(0, &cookie), (0, 0)), (page(2, &[1]), (2, 0))]
        {
            let found = ask(&mut svc, &request).await;
            assert_eq!((found.code, found.lines.len()), expected);
        }
        let huge = format!("(|{})", "(uid=a)".repeat(10_000));
        assert_eq!(find(&mut svc, BASE, &huge).await.code, 11);
    });
}
