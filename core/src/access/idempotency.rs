//! Changes that were made lately, by their requests.
//!
//! If nobody knows whether a change was made, it is proposed again under the same request, perhaps
//! by another node. It must happen once.

use crate::id::RequestId;
use crate::limits::CHANGES_MAX;
use crate::persistent_map::OrdMap;

/// The requests of the latest changes.
#[derive(Clone, Default)]
pub(crate) struct Requests {
    /// The log index of each change.
    made: OrdMap<RequestId, u64>,
    by_index: OrdMap<u64, RequestId>,
    /// The log index up to which changes may be forgotten.
    forgotten: u64,
}

/// What is known about a request.
pub(crate) enum RequestStatus {
    /// Its change was made.
    Made,
    /// Its change was not made.
    New,
    /// Nobody remembers.
    Forgotten,
}

impl Requests {
    /// What has become of `request`, whose node knew the log up to `since` when the request came.
    pub(crate) fn status(&self, request: RequestId, since: u64) -> RequestStatus {
        match self.made.get(&request) {
            Some(_) => RequestStatus::Made,
            None if since < self.forgotten => RequestStatus::Forgotten,
            None => RequestStatus::New,
        }
    }

    /// Whether the change of `request` was made.
    pub(crate) fn has(&self, request: RequestId) -> bool {
        self.made.contains_key(&request)
    }

    /// Notes that the entry at `index` has made the change of `request`.
    pub(crate) fn note(&mut self, request: RequestId, index: u64) {
        self.made.insert(request, index);
        self.by_index.insert(index, request);
        while self.by_index.len() > CHANGES_MAX
            && let Some(&(oldest, request)) = self.by_index.get_min()
        {
            self.by_index.remove(&oldest);
            self.made.remove(&request);
            self.forgotten = oldest;
        }
    }

    /// The latest requests by the log index of their changes, and how far earlier ones are
    /// forgotten.
    pub(crate) fn to_parts(&self) -> (u64, Vec<(u64, RequestId)>) {
        (self.forgotten, self.by_index.iter().map(|(index, request)| (*index, *request)).collect())
    }

    pub(crate) fn from_parts((forgotten, all): (u64, Vec<(u64, RequestId)>)) -> Self {
        let mut requests = Self { forgotten, ..Self::default() };
        for (index, request) in all {
            requests.made.insert(request, index);
            requests.by_index.insert(index, request);
        }
        requests
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_request_is_known_until_it_is_forgotten_and_that_is_known_too() {
        let request = |n: u64| RequestId(u128::from(n).to_be_bytes());
        let mut requests = Requests::default();
        let last = CHANGES_MAX as u64 + 10;
        (1..=last).for_each(|index| requests.note(request(index), index));
        assert!(matches!(requests.status(request(last), 0), RequestStatus::Made));
        assert!(matches!(requests.status(request(11), 0), RequestStatus::Made));
        assert!(matches!(requests.status(request(10), 0), RequestStatus::Forgotten));
        assert!(matches!(requests.status(request(last + 1), 9), RequestStatus::Forgotten));
        assert!(matches!(requests.status(request(last + 1), 10), RequestStatus::New));
        let copy = Requests::from_parts(requests.to_parts());
        assert_eq!(copy.to_parts(), requests.to_parts());
        assert!(matches!(copy.status(request(10), 0), RequestStatus::Forgotten));
    }
}
