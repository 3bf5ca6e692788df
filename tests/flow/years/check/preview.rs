//! The preview of a policy change lists the users whose verdict then changes.

use anyhow::{Result, ensure};
use watchword_api::{self as api, ClientEdit, ImpactEffect, ImpactQuery, ImpactStatus};
use watchword_base::clock;

use crate::years::calendar::DAY_MS;
use crate::years::company::Company;
use crate::years::model::{App, Place, Policy, Visit};

/// The preview replays 30 days. Sign-ins of the last of them may or may not count.
const REPLAYED_MS: u64 = 29 * DAY_MS;

/// Call this before `edit`, which sets the `new` policy of `app`, is saved.
pub(crate) async fn check(
    company: &mut Company,
    app: App,
    new: &Policy,
    edit: &ClientEdit,
) -> Result<()> {
    let name = app.name().to_owned();
    let ask =
        api::PreviewApplicationEdit { name, query: ImpactQuery::default(), body: edit.clone() };
    let report = company.at.perform(ask).await?;
    ensure!(report.status == ImpactStatus::Complete, "the preview is {:?}", report.status);
    company.totals.previews += 1;
    company.sign_in_log.retain(|&(time, _)| clock::now().ms_since(time) < REPLAYED_MS);

    let model = &company.model;
    let has_effect = |effect: ImpactEffect, visit: Visit| {
        let before = model.verdict_under(&model.policies[&app], visit);
        let after = model.verdict_under(new, visit);
        match effect {
            ImpactEffect::LosesAccess => before.is_allowed() && !after.is_allowed(),
            ImpactEffect::GainsAccess => !before.is_allowed() && after.is_allowed(),
            _ => before.is_allowed() && !before.is_password_only() && after.is_password_only(),
        }
    };
    for user in company.users(|it| !it.is_deleted && !it.may_be_inactive()) {
        for effect in [ImpactEffect::LosesAccess, ImpactEffect::GainsAccess, ImpactEffect::SkipsMfa]
        {
            let groups = report.effects.iter().filter(|group| group.effect == effect);
            let is_listed =
                groups.flat_map(|it| &it.users).any(|it| it.username == model.people[user].name);
            // Denied sign-ins count too, so a listed user need not be in the model's log.
            let visits = Place::ALL.map(|place| Visit { user, app, place });
            let mut affected = visits.into_iter().filter(|&visit| has_effect(effect, visit));
            let problem = if is_listed {
                affected.next().is_none().then_some("lists")
            } else {
                let is_logged =
                    |visit: Visit| company.sign_in_log.iter().any(|&(_, it)| it == visit);
                affected.any(is_logged).then_some("omits")
            };
            if let Some(problem) = problem {
                let policy = new.to_json(app);
                let problem =
                    format!("the preview of {app:?} {policy} wrongly {problem} the user: {effect}");
                return Err(company.failure(user, &problem));
            }
        }
    }
    Ok(())
}
