//! Whatever sources report, in whatever order: names stay unambiguous, a repeated report changes
//! nothing, and the indexes are those that a snapshot builds.

use proptest::prelude::*;
use watchword_core::command::{DeleteUser, UnlinkUser};
use watchword_core::format::Format;
use watchword_core::{Entry, State};

use super::*;

/// Few names, so that people often want the same.
const NAMES: [&str; 3] = ["ann", "bob", "cy"];

#[derive(Clone, Debug)]
enum Step {
    Run(SourceId, Vec<SourcePerson>),
    Approve(SourceId),
    AddLocal(u8, &'static str),
    Unlink(usize),
    Delete(usize),
    LinkAgain,
    Confirm,
    Wait,
}

fn name() -> impl Strategy<Value = &'static str> {
    prop::sample::select(NAMES.to_vec())
}

fn report() -> impl Strategy<Value = SourcePerson> {
    let presence = prop_oneof![
        4 => Just(Presence::Active),
        1 => Just(Presence::Disabled),
        1 => Just(Presence::Gone),
        1 => Just(Presence::Vanished),
    ];
    let domain = || prop::sample::select(vec!["corp", "lab"]);
    let mail = (name(), domain()).prop_map(|(name, domain)| format!("{name}@{domain}.example"));
    (0..5u16, presence, domain(), name(), 1..=3usize, mail, 0..3u8).prop_map(
        |(n, presence, domain, name, names, mail, phone)| {
            let person = with_mail(person_of(domain, n, name), &mail);
            let mut person = with_phones(person, &[&format!("+491510000000{phone}")]);
            person.names.truncate(names);
            SourcePerson { presence, invites: true, ..person }
        },
    )
}

fn step() -> impl Strategy<Value = Step> {
    let source = || prop::sample::select(vec![CORP, LAB]);
    prop_oneof![
        8 => (source(), prop::collection::vec(report(), 1..4)).prop_map(|(id, all)| Step::Run(id, all)),
        1 => source().prop_map(Step::Approve),
        1 => (0..3u8, name()).prop_map(|(n, name)| Step::AddLocal(n, name)),
        1 => (0..5usize).prop_map(Step::Unlink),
        1 => (0..5usize).prop_map(Step::Delete),
        1 => Just(Step::LinkAgain),
        1 => Just(Step::Confirm),
        1 => Just(Step::Wait),
    ]
}

fn take(replica: &mut Replica, step: Step) {
    let nth = |n| replica.state.users_after(None).nth(n).map_or(user_id(0), |(id, _)| id);
    let command: Command = match step {
        Step::Run(source, people) => return drop(replica.run_source(source, people)),
        Step::Approve(source) => {
            return replica.approve(source, replica.state.waiting_version(source));
        }
        Step::Confirm => return replica.confirm_links(CORP),
        Step::Wait => {
            replica.now += 50 * DAY_MS;
            return;
        }
        Step::AddLocal(n, name) => new_user(n, name, Vec::new()),
        Step::Unlink(n) => UnlinkUser { user: nth(n) }.into(),
        Step::Delete(n) => DeleteUser { user: nth(n) }.into(),
        Step::LinkAgain => replica.edited(CORP, |source| source.linking = Linking::Users),
    };
    replica.apply(command);
}

/// What the indexes say.
fn lookups(state: &State) -> impl PartialEq + std::fmt::Debug + use<> {
    let names = NAMES.map(|name| {
        ["", "@corp.example", "@lab.example", "@corp", "@lab"]
            .map(|domain| state.find_user(&format!("{name}{domain}")))
    });
    let sources = [CORP, LAB].map(|id| {
        let linked: Vec<_> = state.linked_users(id).map(|(id, _)| id).collect();
        let waiting: Vec<_> = state.waiting_leavers(id).map(|(id, _)| id).collect();
        (linked, waiting, state.leaver_count(id), state.invitations_due(id).count())
    });
    (names, sources)
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(64))]

    #[test]
    #[ignore = "slow"]
    fn any_reports_leave_a_state_that_replicas_and_snapshots_share(
        steps in prop::collection::vec(step(), 0..20),
        last in report(),
    ) {
        let mut replica = with_sources();
        replica.edit_source(|source| source.leaver_limit = 1);
        for step in steps {
            take(&mut replica, step);
            let state = &replica.state;
            let restored = State::decode(&state.encode().expect("encodes")).expect("decodes");
            prop_assert_eq!(lookups(state), lookups(&restored));
            prop_assert_eq!(state.users_after(None).count(), state.user_count());
            for (id, user) in state.users_after(None) {
                for name in user.names.iter().filter(|name| name.has_domain()) {
                    prop_assert_eq!(state.find_user(&name.to_string()), Ok(Some(id)), "{}", name);
                }
            }
        }
        replica.run(vec![last.clone()]);
        let again = replica.state.forecast(CORP, replica.state.source(CORP).expect("a source"), &last);
        let is_settled = matches!(again.effect, SyncEffect::Unchanged | SyncEffect::PassedOver);
        prop_assert!(is_settled, "{:?}", again);

        let mut follower = State::default();
        for (index, entry) in (1..).zip(&replica.log) {
            let bytes = entry.encode(Format::NEWEST).expect("encodes");
            follower.apply(index, &Entry::decode(&bytes).expect("decodes"));
        }
        prop_assert_eq!(follower.digest().expect("digest"), replica.state.digest().expect("digest"));
    }
}
