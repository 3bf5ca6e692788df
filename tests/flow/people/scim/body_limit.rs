//! Bodies that are within the size limit, but would take too much memory.

use serde_json::json;

use super::client::ScimClient;
use crate::harness::flow;

#[test]
fn a_scim_body_with_too_many_objects_is_refused_before_it_is_parsed() {
    flow(async |at| {
        let client = ScimClient::connect(&at, "idp").await;
        let user = json!({ "userName": "jo", "emails": vec![json!({}); 250_000] });
        let refused = client.expect(413, "POST /Users", user).await;
        assert_eq!(
            refused["detail"],
            "the request body exceeds the limit of 250000 objects and arrays"
        );
    });
}
