//! The user's address in another attribute than Calling-Station-Id.

use watchword_radius::attribute::AttributeType;

use crate::harness::{
    Accepted, Asked, Outcome as _, Question, Rejected, flow, flow_at_both_levels, text, texts,
};

const PALO_ALTO: u32 = 25_461;

/// A login with the name of the user's computer, and then attribute 7, in one Vendor-Specific.
fn from(vendor: u32, address: &str) -> Question {
    let head = [7, 2 + address.len() as u8];
    let value = [&vendor.to_be_bytes()[..], b"\x09\x04pc", &head, address.as_bytes()].concat();
    Question::login("alice", "horse").with(AttributeType::VENDOR_SPECIFIC, &value)
}

#[test]
fn a_trusted_network_is_found_only_in_the_attribute_that_the_client_names() {
    flow(async |at| {
        let vpn = at.client_with("vpn", |it| it.trusted_networks = texts(&["192.0.2.0/24"])).await;
        at.user("alice").with_password("horse").with_hotp().await;
        let plain = || Question::login("alice", "horse");
        let station = || plain().with(AttributeType::CALLING_STATION_ID, b"192.0.2.9");
        assert_eq!(vpn.ask(&from(PALO_ALTO, "192.0.2.9")).await.code, Asked);

        let read =
            async |name: &str| at.edit_client("vpn", |it| it.address_attribute = text(name)).await;
        let shown = read("paloalto-client-source-ip").await.done().address_attribute;
        assert_eq!(shown, text("PaloAlto-Client-Source-IP"));
        assert_eq!(vpn.ask(&from(PALO_ALTO, "192.0.2.9").unsigned()).await.code, Asked);
        assert_eq!(vpn.ask(&from(PALO_ALTO, "192.0.2.9")).await.code, Accepted);
        assert_eq!(at.attempts().await[0].remote, "192.0.2.9");
        for other in [from(PALO_ALTO, "198.51.100.9"), from(9, "192.0.2.9"), station()] {
            assert_eq!(vpn.ask(&other).await.code, Asked);
        }

        read("Framed-IP-Address").await.done();
        let binary = |bytes: &[u8]| plain().with(AttributeType(8), bytes);
        assert_eq!(vpn.ask(&binary(&[192, 0, 2, 9])).await.code, Accepted);
        assert_eq!(vpn.ask(&binary(b"192.0.2.9")).await.code, Asked);

        assert!(read("Source-IP").await.refused().contains("not found in any dictionary"));
        for unfit in ["NAS-Port", "User-Password"] {
            assert!(read(unfit).await.refused().contains("an IP address or an unencrypted string"));
        }
        assert_eq!(read("Calling-Station-Id").await.done().address_attribute, None);
        assert_eq!(vpn.ask(&station()).await.code, Accepted);
    });
}

#[test]
fn application_warns_if_mfa_is_remembered_by_an_address_that_never_arrives() {
    flow(async |at| {
        let database = at.client_with("database", |it| it.remember_seconds = Some(600)).await;
        let jo = at.user("jo").with_password("correct horse").with_hotp().await;
        let warnings = async || {
            let shown = at.perform(watchword_api::ShowApplication { name: "database".to_owned() });
            shown.await.done().record.warnings().concat()
        };
        assert_eq!(warnings().await, "");
        assert_eq!(database.login("jo", &jo.both(0)).await, Accepted);
        assert!(warnings().await.contains("does not send the user's IP address"));
        let located = Question::login("jo", &jo.both(1))
            .with(AttributeType::CALLING_STATION_ID, b"192.0.2.9");
        assert_eq!(database.ask(&located).await.code, Accepted);
        assert_eq!(warnings().await, "");
    });
}

#[test]
fn gateway_address_is_denied_whatever_it_reports_in_place_of_an_ip_address() {
    flow_at_both_levels(async |at| {
        let vpn = at.client_with("vpn", |it| it.second_factor = text("none")).await;
        at.user("alice").with_password("horse").await;
        let from = async |station: &str| {
            let login = Question::login("alice", "horse");
            vpn.ask(&login.with(AttributeType::CALLING_STATION_ID, station.as_bytes())).await.code
        };
        let deny = async |network: &str| {
            at.edit_client("vpn", |it| it.denied_networks = texts(&[network])).await.done();
        };
        deny(vpn.address()).await;
        for station in
            ["00-10-A4-23-19-C0", "pc7.example.org", "+49 30 227", "0.0.0.0", "::", "::1"]
        {
            assert_eq!(from(station).await, Rejected, "{station}");
            assert!(at.last_reason().await.contains("network"), "{station}");
        }
        assert_eq!(from("198.51.100.7").await, Accepted, "the user's address wins");

        deny("203.0.113.0/24").await;
        assert_eq!(from("198.51.100.7, 203.0.113.9:443").await, Rejected);
        assert_eq!(from("00-10-A4-23-19-C0").await, Accepted);
    });
}
