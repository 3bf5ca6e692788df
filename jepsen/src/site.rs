//! The sites of a cluster, and the turns in which they fail.
//!
//! The nemesis takes the turns, and the checker demands that the history has each of them.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::branch;

/// The name of the nemesis that takes the turns.
pub const IN_TURN: &str = "sites-in-turn";
/// The names of the sites with full nodes, and of the witness's site.
const NAMES: [&str; 2] = ["Frankfurt", "Berlin"];
const WITNESS: &str = "Dublin";

/// A site.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Site {
    /// Its name.
    pub name: &'static str,
    /// Its hosts.
    pub hosts: Vec<usize>,
    /// Whether its only node is the witness.
    pub is_witness: bool,
}

impl Site {
    /// Returns two sites with these numbers of full nodes, and a third with the witness, which has
    /// the last host. Empty if there are no numbers.
    pub fn all(full_nodes: &[usize]) -> Vec<Self> {
        let mut hosts = 0..;
        let site = |(name, count): (&'static str, &usize)| Self {
            name,
            hosts: hosts.by_ref().take(*count).collect(),
            is_witness: false,
        };
        let mut sites: Vec<_> = NAMES.into_iter().zip(full_nodes).map(site).collect();
        if !sites.is_empty() {
            sites.push(Self { name: WITNESS, hosts: hosts.take(1).collect(), is_witness: true });
        }
        sites
    }

    /// Returns a head office, and a branch that has the last of so many hosts.
    pub fn with_branch(hosts: usize) -> Vec<Self> {
        let site = |name, hosts| Self { name, hosts, is_witness: false };
        let last = hosts.saturating_sub(1);
        vec![site(NAMES[0], (0..last).collect()), site(branch::SITE, vec![last])]
    }
}

/// How a site fails.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Failure {
    /// Its hosts lose their power, and its network goes dark.
    Lost,
    /// Its nodes run, and clients reach them, but the other sites do not.
    CutOff,
}

/// One failure of one site.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Turn {
    /// The name of the site.
    pub site: String,
    /// How it fails.
    pub failure: Failure,
    /// Whether it fails right after it has committed entries with the witness alone. Then the
    /// other site cannot win an election, and the witness must lead.
    pub is_ahead: bool,
}

impl Turn {
    /// Returns all turns, the hardest first.
    pub fn all() -> Vec<Self> {
        let mut turns = Vec::new();
        for is_ahead in [true, false] {
            for failure in [Failure::Lost, Failure::CutOff] {
                let sites = NAMES.into_iter().chain((!is_ahead).then_some(WITNESS));
                turns.extend(sites.map(|site| Self { site: site.to_owned(), failure, is_ahead }));
            }
        }
        turns
    }
}

impl fmt::Display for Turn {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let failure = match self.failure {
            Failure::Lost => "lost",
            Failure::CutOff => "cut off",
        };
        let ahead = if self.is_ahead { " while ahead" } else { "" };
        write!(f, "{} {failure}{ahead}", self.site)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_witness_has_the_last_host() {
        let hosts = |site: Site| (site.hosts, site.is_witness);
        let sites: Vec<_> = Site::all(&[2, 1]).into_iter().map(hosts).collect();
        assert_eq!(sites, [(vec![0, 1], false), (vec![2], false), (vec![3], true)]);
        assert!(Site::all(&[]).is_empty());
    }
}
