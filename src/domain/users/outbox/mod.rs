//! The messages to users that the outbox sends.

mod campaign;
mod forecast;
mod invitation;
mod notice;
mod reminder;

use std::sync::Arc;

use watchword_admin_kit::Replica;
use watchword_admin_kit::outbox::MessageSource;

pub(crate) use self::forecast::MessageCounts;

pub fn sources(replica: &Replica) -> [Arc<dyn MessageSource>; 4] {
    [
        Arc::new(notice::Notices { replica: replica.clone() }),
        Arc::new(invitation::Invitations { replica: replica.clone() }),
        Arc::new(reminder::Reminders { replica: replica.clone() }),
        Arc::new(campaign::CampaignEmails { replica: replica.clone() }),
    ]
}
