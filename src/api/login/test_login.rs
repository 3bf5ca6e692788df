//! Logins that an administrator tries.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::operation::operations;
use crate::state_word::state_words;
use crate::wire::Json;

operations! {
    tag: "Authentications";
    service: SignIns;

    /// Try a login, step by step.
    TryLogin: POST "/test" {
        id: "test_login",
        audience: Needs(HelpUsers),
        influence: NamedUsers,
        slow: true,
        body: Json<TestLogin>,
        answer: Json<TestReport>,
    }
}

/// A login to try. It is a real one: a right passcode is used up, a wrong one counts.
#[derive(Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct TestLogin {
    /// The user. For an LDAP application, the name in the bind.
    pub username: String,
    /// The input of the user.
    pub credential: String,
    /// The challenge that this answers, from the earlier report.
    #[serde(default)]
    pub challenge: Option<String>,
    /// The client whose policy applies; absent: password and passcode are both checked here.
    #[serde(default)]
    pub client: Option<String>,
}

/// The result.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct TestReport {
    /// The findings of the node, in order.
    pub steps: Vec<String>,
    /// `accept`, `reject` or `challenge`.
    pub outcome: TestOutcome,
    /// The reason, or the question for the user.
    pub detail: String,
    /// The challenge to answer.
    pub challenge: Option<String>,
}

state_words! {
    /// How a step of a test login ends.
    TestOutcome {
        /// The user is let in.
        Accept = "accept",
        /// The user is not let in.
        Reject = "reject",
        /// The user must answer a question.
        Challenge = "challenge",
    }
}
