//! The site to which passkeys belong: its domain, and the origins of our pages.
//!
//! A browser lets every page of the domain and of its subdomains, on any port, ask for our passkeys.
//! Most of these pages are not ours. So we accept only origins that we know (Web Authentication level
//! 3, section 13.4.9).

use watchword_core::login::access::front::passkey_origin as parse;
use watchword_core::settings::Settings;

use crate::Factors;

/// The ports on which a node serves pages.
#[derive(Clone, Debug, Default)]
pub struct PagePorts {
    /// Those with TLS.
    pub https: Vec<u16>,
    /// The one for `http://localhost`.
    pub local: Option<u16>,
}

/// Where passkeys work.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PasskeySite {
    /// The host of `app.url`. Web Authentication calls it the RP ID.
    pub domain: String,
    /// The origins of our pages, as browsers write them.
    pub origins: Vec<String>,
    /// The origin of `app.previous_url`. The passkeys of its host still sign in there.
    pub previous_origin: Option<String>,
}

impl PasskeySite {
    /// The site with the settings `app.url` and `passkey.origins`, at a node that serves `ports`.
    /// `None`: `app.url` has no name to which passkeys could belong.
    pub fn new(app_url: &str, further: &str, ports: &PagePorts) -> Option<Self> {
        let (domain, origin) = parse(app_url)?;
        let https = ports.https.iter().map(|port| format!("https://{domain}:{port}"));
        let local = ports.local.map(|port| format!("http://localhost:{port}"));
        let others = listed(further).map(str::to_owned).chain(https).chain(local);
        let mut origins = vec![origin];
        for (host, origin) in others.filter_map(|url| parse(&url)) {
            if is_within(&host, &domain) && !origins.contains(&origin) {
                origins.push(origin);
            }
        }
        Some(Self { domain, origins, previous_origin: None })
    }

    /// Why passkeys cannot work at one of the addresses in `further`, and what to do. `None`: they work
    /// at all of them.
    pub fn flaw(&self, further: &str) -> Option<String> {
        let domain = &self.domain;
        let works = |url: &&str| parse(url).is_some_and(|(host, _)| is_within(&host, domain));
        let url = listed(further).find(|url| !works(url))?;
        Some(format!(
            "passkeys do not work at {url} because they are registered for {domain}, the \
             hostname in app.url; use that hostname with a different port, or a subdomain such \
             as https://admin.{domain}"
        ))
    }

    /// The domain of the passkeys that work at `origin`. `None`: it is none of our pages.
    pub(super) fn domain_at(&self, origin: &str) -> Option<String> {
        if self.previous_origin.as_deref() == Some(origin) {
            return parse(origin).map(|(host, _)| host);
        }
        self.origins.iter().any(|ours| ours == origin).then(|| self.domain.clone())
    }
}

impl Factors {
    /// Tells on which ports this node serves pages. Only the first call has an effect.
    pub fn set_page_ports(&self, ports: PagePorts) {
        self.page_ports.get_or_init(|| ports);
    }

    /// Where passkeys work with these settings, as far as this node knows.
    pub fn passkey_site(&self, settings: &Settings) -> Option<PasskeySite> {
        let ports = self.page_ports.get().cloned().unwrap_or_default();
        let site = PasskeySite::new(&settings.app_url(), &settings.passkey_origins(), &ports)?;
        let previous = settings.previous_url().and_then(|url| parse(&url));
        Some(PasskeySite { previous_origin: previous.map(|(_, origin)| origin), ..site })
    }
}

fn listed(urls: &str) -> impl Iterator<Item = &str> {
    urls.split(',').map(str::trim).filter(|url| !url.is_empty())
}

fn is_within(host: &str, domain: &str) -> bool {
    host.strip_suffix(domain).is_some_and(|rest| rest.is_empty() || rest.ends_with('.'))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_site_has_the_origins_that_we_serve_as_browsers_write_them() {
        let ports = PagePorts { https: vec![443, 9443], local: Some(8080) };
        let further = "https://Admin.mfa.example.org/, https://console.example.org";
        let site = PasskeySite::new("https://MFA.example.org:443/", further, &ports).expect("one");
        assert_eq!(site.domain, "mfa.example.org");
        assert_eq!(
            site.origins,
            [
                "https://mfa.example.org",
                "https://admin.mfa.example.org",
                "https://mfa.example.org:9443"
            ]
        );
        let flaw = site.flaw(further).expect("a flaw");
        assert!(flaw.contains("do not work at https://console.example.org because"), "{flaw}");
        assert_eq!(site.flaw("https://admin.mfa.example.org:444"), None);
        assert!(site.flaw("https://evilmfa.example.org").is_some());
    }

    #[test]
    fn passkeys_need_a_name_and_tls() {
        let site = |url| PasskeySite::new(url, "", &PagePorts::default());
        for url in ["", "https://192.0.2.1:8443", "https://[2001:db8::1]", "http://a.example"] {
            assert_eq!(site(url), None, "{url}");
        }
        assert_eq!(site("http://localhost:8080").expect("one").origins, ["http://localhost:8080"]);
    }
}
