//! The section `[node]`: which cluster this node belongs to, and what it is there.

use serde::de::Error;
use serde::{Deserialize, Deserializer};
use watchword_api::MemberVote;
use watchword_core::id::ClusterId;
use watchword_core::node::{check_node_name, site_name};

/// `[node]`
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct NodeConfig {
    /// The only cluster that it starts in or joins.
    #[serde(deserialize_with = "cluster_id")]
    pub cluster: Option<ClusterId>,
    /// Its name.
    pub name: Option<String>,
    /// Its site.
    pub site: Option<String>,
    /// Whether it votes.
    pub vote: Option<MemberVote>,
    /// Whether it is a witness.
    pub witness: bool,
}

impl NodeConfig {
    /// Whether it joins as a learner.
    pub fn is_learner(&self) -> bool {
        self.vote == Some(MemberVote::Never)
    }

    pub(super) fn check(&self) -> Result<(), String> {
        if let Some(name) = &self.name {
            check_node_name(name).map_err(|refusal| format!("[node] name: {refusal}"))?;
        }
        if let Some(site) = &self.site {
            site_name(site).map_err(|refusal| format!("[node] site: {refusal}"))?;
        }
        if self.witness && self.vote.is_some() {
            return Err("[node] vote cannot be set for a witness".to_owned());
        }
        Ok(())
    }
}

fn cluster_id<'de, D: Deserializer<'de>>(input: D) -> Result<Option<ClusterId>, D::Error> {
    let text = String::deserialize(input)?;
    let invalid = |_| {
        D::Error::custom(format!("invalid cluster ID {text:?}; copy it from `watchword status`"))
    };
    text.parse().map(Some).map_err(invalid)
}
