//! What format 6 adds on the topic "gateway".

use std::sync::Arc;

use crate::client::{LdapClient, SamlClient};
use crate::format::layout::additions;
use crate::gateway::{AccountingEvent, GatewaySession};

additions! { V6:
    struct LdapClient {
        prompts_each_bind: bool,
    }

    struct SamlClient {
        signing_certificates: Arc<[Arc<[u8]>]>,
    }

    struct GatewaySession {
        predates_restart: bool,
    }

    enum AccountingEvent {
        360 => Restart,
    }
}
