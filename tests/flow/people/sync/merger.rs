//! A second directory, with namesakes of the first.

use watchword_api::{self as api, EntryUsernames, PreviewSpec, RuleSpec, RunSpec};

use super::{add_source, with_people};
use crate::harness::{Outcome as _, flow};

#[test]
fn a_renamed_namesake_is_added_as_the_preview_says_and_the_first_user_keeps_the_name() {
    flow(async |at| {
        with_people(&at, 1).await;
        at.company().put(10, "p0@acme");
        at.company().put(11, "new@acme");
        add_source(&at, "acme", RuleSpec::default()).await;
        let name = || "acme".to_owned();
        let preview = async || {
            at.perform(api::PreviewSource { name: name(), body: PreviewSpec::default() })
                .await
                .done()
        };
        let before = preview().await;
        let [namesake] = &before.namesakes[..] else { panic!("{before:?}") };
        assert_eq!((&*namesake.username, &*namesake.new_username), ("p0", "p0.acme"));

        let usernames = [(namesake.entry.clone(), namesake.new_username.clone())].into();
        at.perform(api::RenameEntries { name: name(), body: EntryUsernames { usernames } })
            .await
            .done();
        let after = preview().await;
        assert_eq!((after.added.count, after.losing_names.count), (2, 0), "{after:?}");
        let run =
            at.perform(api::RunSource { name: name(), body: RunSpec::default() }).await.done();
        assert_eq!(run.last_run.expect("a run").added, 2);
        for (user, source) in [("p0", "corp"), ("p0.acme", "acme")] {
            assert_eq!(at.view(user).await.source.expect("a source").name, source);
        }
    });
}
