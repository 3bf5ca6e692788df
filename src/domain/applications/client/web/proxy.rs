//! Sites behind a reverse proxy.

use watchword_admin_kit::Result;
use watchword_api::{ClientView, ForwardAuthChange, ForwardAuthView};
use watchword_core::client::{ProxyClient, WebClient};

use super::{address, changed_list, mapping, texts};

pub(super) fn changed(old: &ProxyClient, change: &ForwardAuthChange) -> Result<ProxyClient> {
    Ok(ProxyClient {
        origins: changed_list(&change.sites, &old.origins, address::site)?,
        attributes: mapping::changed(&change.attributes, &old.attributes)?,
    })
}

pub(super) fn view(web: &WebClient, proxy: &ProxyClient, shown: ClientView) -> ClientView {
    let sites = ForwardAuthView {
        sites: texts(&proxy.origins),
        attributes: texts(&proxy.attributes),
        group_filter: texts(&web.group_filter),
    };
    ClientView { known_by: sites.sites.clone(), forward_auth: Some(sites), ..shown }
}
