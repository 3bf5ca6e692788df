//! The AD FS adapter as one zip file: its sources, its script, and the configuration for one farm.
//!
//! The file has no key, so it is safe in a download folder.

use std::collections::BTreeSet;

use serde_json::json;
use watchword_admin_kit::find::find_client;
use watchword_admin_kit::{AdminError, Caller, Handler, Result};
use watchword_api::{self as api, StatusView};
use watchword_base::compiled_here;
use watchword_core::state::State;

use super::zip;
use crate::Applications;

pub(super) const NO_HTTPS: &str = "the REST API is not enabled on any node; add an [https] section to each node's \
     configuration file and restart the node";

macro_rules! files {
    ($($name:literal,)*) => {
        &[$(($name, include_str!(concat!("../../../../../adapters/adfs/", $name))),)*]
    };
}

const FILES: &[(&str, &str)] = files![
    "README.txt",
    "WatchwordAdfs.ps1",
    "src/Adapter.cs",
    "src/Api.cs",
    "src/Browser.cs",
    "src/Configuration.cs",
    "src/Credential.cs",
    "src/Diagnosis.cs",
    "src/Form.cs",
    "src/Json.cs",
    "src/Log.cs",
    "src/Messages.cs",
    "src/Metadata.cs",
    "src/Nodes.cs",
    "src/Page.cs",
    "src/PostedForm.cs",
    "src/SignIn.cs",
    "src/SignInState.cs",
    "src/Texts.cs",
];

#[compiled_here]
impl Handler<api::DownloadAdapter> for Applications {
    async fn handle(&self, caller: &Caller, op: api::DownloadAdapter) -> Result<Vec<u8>> {
        let state = caller.state_for(api::DownloadAdapter::NEEDS).await?;
        let (_, client) = find_client(&state, &op.name)?;
        let Some(farm) = client.adfs() else {
            return Err(AdminError::invalid(format!(
                "application {} is not an AD FS farm; specify an AD FS application",
                client.name
            )));
        };
        let nodes = caller.statuses(&state).await;
        let urls = urls(&state, &nodes);
        if urls.is_empty() {
            return Err(AdminError::Conflict(NO_HTTPS.to_owned()));
        }
        let listeners = nodes.iter().filter_map(|node| node.api.as_ref());
        let fingerprints: BTreeSet<_> = listeners.map(|it| &it.fingerprint).collect();
        let configuration = json!({
            "application": &*client.name,
            "federation_service": &*farm.host,
            "nodes": urls,
            "fingerprints": fingerprints,
        });
        let configuration = format!("{configuration:#}\n");
        let mut files = vec![("watchword.json", configuration.as_str())];
        files.extend_from_slice(FILES);
        zip::archive(&files).map_err(|_| AdminError::UnexpectedResult)
    }
}

/// The addresses at which the adapter asks. Nodes that listen only on loopback are behind a proxy,
/// if the cluster has a public address.
pub(super) fn urls(state: &State, nodes: &[StatusView]) -> Vec<String> {
    let listeners = || nodes.iter().filter_map(|node| node.api.as_ref());
    let reachable: Vec<_> =
        listeners().filter(|it| !it.is_local).map(|it| it.url.clone()).collect();
    let public = state.settings().app_url();
    let is_public =
        |rest: &str| !["localhost", "127.", "[::1]"].iter().any(|it| rest.starts_with(it));
    if !reachable.is_empty() {
        reachable
    } else if public.strip_prefix("https://").is_some_and(is_public) {
        vec![public.trim_end_matches('/').to_owned()]
    } else {
        listeners().map(|it| it.url.clone()).collect()
    }
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::*;

    #[test]
    fn the_zip_file_has_every_source_of_the_adapter() {
        let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../adapters/adfs/src");
        for entry in std::fs::read_dir(folder).expect("the folder") {
            let name = format!("src/{}", entry.expect("an entry").file_name().to_string_lossy());
            assert!(FILES.iter().any(|(listed, _)| *listed == name), "{name} is not listed");
        }
    }
}
