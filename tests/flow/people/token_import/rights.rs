//! Who may import for whom.

use watchword_api::{self as api, DryRun, GrantView, SignIn, TokenImport};

use super::{Token, export, import, outcomes};
use crate::harness::{Outcome as _, flow, text};

#[test]
fn a_role_for_one_group_imports_for_nobody_else_and_for_no_administrator() {
    flow(async |at| {
        let desk = at.user("desk").with_password("horse").with_hotp().await;
        at.user("ann").in_groups(&["sales"]).await;
        at.user("boss").in_groups(&["sales"]).await;
        at.user("ben").await;
        let grants =
            [("desk", "administrator", vec!["sales".to_owned()]), ("boss", "auditor", vec![])];
        for (user, role, groups) in grants {
            let body = GrantView { role: role.to_owned(), groups };
            at.perform(api::AddAdministrator { user: user.to_owned(), body }).await.done();
        }
        let (username, passcode) = ("desk".to_owned(), Some(desk.passcode(0)));
        let session = at
            .sign_in(SignIn { username, password: text("horse"), passcode, ..SignIn::default() })
            .await;

        let owners = ["ann", "boss", "ben", "nobody"];
        let mut tokens: Vec<_> =
            (0..).zip(owners).map(|(n, owner)| Token::hotp(n, owner, 0)).collect();
        tokens.push(Token { owner: "n/a".to_owned(), ..Token::hotp(4, "", 0) });
        let body = TokenImport { skip_bad: true, ..export(&tokens) };
        let operation = api::ImportTokenFiles { query: DryRun::default(), body };
        let report = at.perform_as(&session, operation).await.done();
        assert_eq!(outcomes(&report), ["added", "bad", "bad", "bad", "bad"]);
        assert_eq!(report.entries[2].remarks, report.entries[3].remarks, "who exists is not told");

        let report = import(&at, export(&tokens[1..2])).await;
        assert!(report.warnings.concat().contains("to the console: boss"), "{report:?}");
    });
}
