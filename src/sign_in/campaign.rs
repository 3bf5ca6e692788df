//! What a campaign asks of a user, for the portal and for the prompt at a web sign-in.

use askama::Template;
use watchword_api::{CampaignGoal, CampaignTask, MethodType};
use watchword_base::language::english;

use crate::page::Page;
use crate::step::need::method_name;

/// A few paragraphs, in the language of a page.
#[derive(Template)]
#[template(path = "campaign.html")]
pub struct CampaignNotice<'a> {
    page: &'a Page,
    task: &'a CampaignTask,
}

impl<'a> CampaignNotice<'a> {
    /// The notice about `task` on `page`.
    pub fn new(page: &'a Page, task: &'a CampaignTask) -> Self {
        Self { page, task }
    }

    fn request(&self) -> &'static str {
        match self.task.goal {
            CampaignGoal::Enrol => {
                english("Your organisation asks you to set up a sign-in method.")
            }
            CampaignGoal::Add => english("Your organisation asks you to add a sign-in method."),
            CampaignGoal::Replace => english(
                "Your organisation asks you to set up your new device. The old one stops working at the deadline.",
            ),
            CampaignGoal::Retire => english(
                "Your organisation is changing how you sign in. Set up a new method before the deadline.",
            ),
        }
    }

    fn wanted(&self) -> String {
        let names = self.task.methods.iter().filter_map(|method| self.name(*method));
        names.collect::<Vec<_>>().join(", ")
    }

    fn retired(&self) -> Option<String> {
        self.name(self.task.old_method.filter(|_| self.task.goal == CampaignGoal::Retire)?)
    }

    fn name(&self, method: MethodType) -> Option<String> {
        method_name(method.as_str()).map(|name| self.page.say(name))
    }
}
