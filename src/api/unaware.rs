//! The header by which a node says which sites do not know of a change yet.
//!
//! It is a header so that it fits every operation, also those that answer with no content.

use http::header::InvalidHeaderValue;
use http::{HeaderMap, HeaderName, HeaderValue};

/// The header of an answer to a change. It stands once for each [`UnawareSite`], in the form of a
/// query: `site=Lisbon&until=2027-01-31T18:00:00Z`.
pub const UNAWARE: HeaderName = HeaderName::from_static("watchword-unaware");

/// A site whose deputy has not confirmed a change, and may decide logins without it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UnawareSite {
    /// Its name. `None` stands for the deputies that `recover` or a restore has left behind.
    pub site: Option<String>,
    /// When its lease ends, as RFC 3339 writes it.
    pub until: String,
}

impl UnawareSite {
    /// The sites that the headers of an answer name.
    pub fn read(headers: &HeaderMap) -> Vec<Self> {
        let read = |value: &HeaderValue| {
            let field = |wanted: &str| {
                let mut fields = form_urlencoded::parse(value.as_bytes());
                fields.find(|(name, _)| name == wanted).map(|(_, text)| text.into_owned())
            };
            Some(Self { site: field("site"), until: field("until")? })
        };
        headers.get_all(UNAWARE).iter().filter_map(read).collect()
    }

    /// The value of [`UNAWARE`] for it.
    ///
    /// # Errors
    /// When `until` has control characters.
    pub fn header(&self) -> Result<HeaderValue, InvalidHeaderValue> {
        let site = self.site.as_ref().map(|site| {
            format!(
                "site={}&",
                form_urlencoded::byte_serialize(site.as_bytes()).collect::<String>()
            )
        });
        HeaderValue::try_from(format!("{}until={}", site.unwrap_or_default(), self.until))
    }

    /// What the administrator who has made the change is told.
    pub fn warning(&self) -> String {
        let until = &self.until;
        match &self.site {
            Some(site) => format!(
                "This change has not replicated to {site} yet. If the site is in offline mode, \
                 the change does not apply there until it reconnects or its lease expires at \
                 {until}."
            ),
            None => format!(
                "This change may not have replicated to a deputy node that is no longer in the \
                 cluster. If that node is still in offline mode, it can process sign-ins \
                 without the change until {until}."
            ),
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn any_name_of_a_site_survives_the_header(names in prop::collection::vec(any::<Option<String>>(), 0..3)) {
            let until = "2027-01-31T18:00:00Z".to_owned();
            let sites: Vec<_> =
                names.into_iter().map(|site| UnawareSite { site, until: until.clone() }).collect();
            let headers = sites.iter().map(|site| (UNAWARE, site.header().expect("a value")));
            prop_assert_eq!(UnawareSite::read(&headers.collect()), sites);
        }
    }
}
