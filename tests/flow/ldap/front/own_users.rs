//! Searches and compares of an application without a directory, as real applications send them.

use watchword_auth::own_directory::{BASE, GROUPS, PEOPLE};

use super::{JO, PASSWORD, SVC, add_wiki, looking_up};
use crate::harness::ldap_message::{
    and, compare, control, equal, extensible, not, or, paged, present, search, starts_with,
};
use crate::harness::*;

const STAFF: &str = "cn=Staff,ou=groups,dc=watchword";

async fn add_jo(at: &Scene) -> User {
    add_wiki(at).await;
    let jo = at.user("jo").with_password(PASSWORD).with_hotp().in_groups(&["staff"]).await;
    at.edit_user("jo", |it| it.mail = text("j.doe@example.org")).await.done();
    jo
}

/// The result code of a search, and whether it has found jo.
async fn finds_jo(connection: &mut LdapConnection, base: &str, filter: &[u8]) -> (u32, bool) {
    let (code, text) = connection.ask(&search(base, 2, filter, &["1.1"])).await;
    (code, text.contains(JO))
}

#[test]
fn a_lookup_account_finds_one_user() {
    flow(async |at| {
        add_jo(&at).await;
        let mut connection = looking_up(&at).await;
        let (jo, anything, mail) =
            (equal("UID", "Jo"), present("objectclass"), "J.Doe@example.org");
        let nested = extensible("1.2.840.113556.1.4.1941", "memberOf", STAFF);
        for (filter, expected) in [
            (and(&[anything.clone(), jo.clone()]), (0, true)),
            (and(&[equal("objectClass", "user"), equal("sAMAccountName", "jo")]), (0, true)),
            (or(&[equal("uid", mail), equal("mail", mail), equal("pager", mail)]), (0, true)),
            (and(&[jo.clone(), equal("memberOf", STAFF), starts_with("mail", "J.")]), (0, true)),
            (and(&[jo.clone(), nested]), (0, true)),
            (equal("entryDN", JO), (0, true)),
            (and(&[jo.clone(), not(&equal("memberOf", STAFF))]), (0, false)),
            (and(&[jo.clone(), equal("memberOf", &format!("cn=admins,{GROUPS}"))]), (0, false)),
            (equal("uid", "nobody"), (0, false)),
            (or(&[jo.clone(), equal("sn", "jo")]), (0, true)),
            (and(&[jo.clone(), equal("userPassword", PASSWORD)]), (53, false)),
        ] {
            let found = finds_jo(&mut connection, BASE, &filter).await;
            assert_eq!(found, expected, "{}", filter.escape_ascii());
        }
        for (base, expected) in
            [(PEOPLE, (0, true)), (JO, (0, true)), (GROUPS, (0, false)), ("dc=other", (32, false))]
        {
            assert_eq!(finds_jo(&mut connection, base, &jo).await, expected, "{base}");
        }

        let (_, entry) = connection.ask(&search(JO, 0, &anything, &["MAIL"])).await;
        assert!(entry.contains("j.doe@example.org") && !entry.contains("staff"), "{entry}");
        let in_pages = [search(JO, 0, &anything, &[]), paged(10, &[])];
        let (code, entry) = connection.ask(&in_pages.concat()).await;
        assert!(code == 0 && entry.contains("cn=staff,ou=groups,dc=watchword"), "{entry}");
        let unknown = [search(JO, 0, &anything, &[]), control("1.2.3", b"")];
        assert_eq!(connection.ask(&unknown.concat()).await.0, 12);

        for (request, code) in [
            (compare(JO, "uid", "JO"), 6),
            (compare(STAFF, "member", JO), 6),
            (compare(STAFF, "memberUid", "jo"), 6),
            (compare(STAFF, "uniqueMember", SVC), 5),
            (compare(JO, "userPassword", PASSWORD), 53),
        ] {
            assert_eq!(connection.ask(&request).await.0, code, "{}", request.escape_ascii());
        }
    });
}

#[test]
fn an_address_that_only_looks_like_the_wanted_one_is_not_found() {
    flow(async |at| {
        add_jo(&at).await;
        at.edit_user("jo", |it| it.mail = text("\u{212a}im@example.org")).await.done();
        let (mut connection, kim) = (looking_up(&at).await, equal("mail", "kim@example.org"));
        assert_eq!(finds_jo(&mut connection, BASE, &kim).await, (0, false));
    });
}

#[test]
fn a_person_sees_only_their_own_entry_and_nobody_else_sees_any() {
    flow(async |at| {
        let jo = add_jo(&at).await;
        let mut connection = at.connect_ldap().await;
        let anything = present("objectClass");
        let (code, root) = connection.ask(&search("", 0, &anything, &["namingContexts"])).await;
        assert!(code == 0 && root.contains(BASE), "{root}");
        assert_eq!(finds_jo(&mut connection, BASE, &equal("uid", "jo")).await, (50, false));
        for dn in [JO, "uid=nobody,ou=people,dc=watchword"] {
            assert_eq!(finds_jo(&mut connection, dn, &anything).await, (50, false));
            assert_eq!(connection.ask(&compare(STAFF, "member", dn)).await.0, 50);
        }

        assert_eq!(connection.bind("jo", &jo.both(0)).await, 0);
        assert_eq!(finds_jo(&mut connection, JO, &anything).await, (0, true));
        assert_eq!(finds_jo(&mut connection, SVC, &anything).await, (32, false));
        let (code, other) = connection.ask(&search(BASE, 2, &equal("uid", "svc"), &[])).await;
        assert!(code == 0 && !other.contains("svc"), "{other}");
    });
}
