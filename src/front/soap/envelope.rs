//! The envelope of SOAP 1.1 around requests, responses and faults.

use watchword_base::xml::Document;

use crate::contract::{self, NAMESPACE, SoapOperation};
use crate::error::Fault;
use crate::xml::{Element, escaped};

const SOAP_1_1: &str = "http://schemas.xmlsoap.org/soap/envelope/";

/// Returns the operation of a request, and the element with its arguments. `action` is the header
/// `SOAPAction`; it may be empty.
pub(crate) fn read<'a>(
    document: &'a Document<'a>,
    action: &str,
) -> Result<(&'static SoapOperation, Element<'a>), Fault> {
    let element = content(Element::root_of(document))?;
    let name = element.name();
    if element.namespace() != NAMESPACE {
        return Err(Fault::client(format!("{name} must be in the namespace {NAMESPACE}")));
    }
    // A gateway may allow or forbid operations by this header.
    let (action, expected) = (action.trim().trim_matches('"'), format!("{NAMESPACE}/{name}"));
    if !action.is_empty() && action != expected {
        return Err(Fault::client(format!(
            "the header SOAPAction is {action:?}, but the body needs {expected:?}"
        )));
    }
    Ok((contract::find(name)?, element))
}

/// The one element in the body of `envelope`.
fn content(envelope: Element<'_>) -> Result<Element<'_>, Fault> {
    if envelope.name() != "Envelope" {
        return Err(Fault::client("the request is not a SOAP envelope"));
    }
    if envelope.namespace() != SOAP_1_1 {
        let text = format!("this service speaks SOAP 1.1, whose namespace is {SOAP_1_1}");
        return Err(Fault { code: "VersionMismatch", text });
    }
    envelope.check_fields(&["Header", "Body"])?;
    let mut headers = envelope.child("Header").into_iter().flat_map(Element::children);
    if let Some(header) = headers.find(|it| it.has_flag("mustUnderstand")) {
        let text = format!("this service does not know the header {}", header.name());
        return Err(Fault { code: "MustUnderstand", text });
    }
    let body: Vec<_> = envelope.child("Body").into_iter().flat_map(Element::children).collect();
    match body[..] {
        [element] => Ok(element),
        _ => Err(Fault::client("the Body must hold exactly one operation")),
    }
}

/// An envelope around the element of a response.
pub(crate) fn wrap(element: &str) -> String {
    format!(
        "<soap:Envelope xmlns:soap=\"{SOAP_1_1}\"><soap:Body>{element}</soap:Body></soap:Envelope>"
    )
}

pub(crate) fn wrap_fault(fault: &Fault) -> String {
    let (code, text) = (fault.code, escaped(&fault.text));
    wrap(&format!(
        "<soap:Fault><faultcode>soap:{code}</faultcode><faultstring>{text}</faultstring></soap:Fault>"
    ))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::contract::OPERATIONS;
    use crate::contract::arguments::{Bypass, UserQuery};
    use crate::read_request;
    use crate::xml::{FromXml, Record, Writer, parse};

    fn request(name: &str, arguments: &str) -> String {
        wrap(&format!("<{name} xmlns=\"{NAMESPACE}\">{arguments}</{name}>"))
    }

    fn arguments<T: FromXml>(text: &str) -> T {
        let document = parse(text).expect("a document");
        T::read(read(&document, "").expect("an operation").1).expect("arguments")
    }

    #[track_caller]
    fn assert_fault(text: &str, code: &str, words: &str) {
        let fault = read_request(text).expect_err("a fault");
        assert!(fault.code == code && fault.text.contains(words), "{fault:?}");
        parse(&wrap_fault(&fault)).expect("the fault is well-formed");
    }

    #[test]
    fn requests_are_read_as_toolkits_and_people_write_them() {
        let text = format!(
            "<?xml version='1.0'?>\r\n<e:Envelope xmlns:e='{SOAP_1_1}' xmlns:p='{NAMESPACE}' \
             xmlns:i='http://www.w3.org/2001/XMLSchema-instance'>\r\n<e:Header><Trace/></e:Header>\
             <e:Body> <!-- by hand --> <p:OneTimeBypass2>\r\n<p:bypassSeconds> 15 </p:bypassSeconds>\
             <username>M&#252;ller &amp; <![CDATA[<Co>]]></username><p:reason i:nil='true'/>\
             </p:OneTimeBypass2></e:Body></e:Envelope>\r\n"
        );
        let bypass: Bypass = arguments(&text);
        assert_eq!((bypass.username.as_str(), bypass.bypass_seconds), ("Müller & <Co>", 15));
        assert_eq!(bypass.reason + &bypass.modify_username, "");
        for operation in OPERATIONS {
            assert_eq!(read_request(&request(operation.name, "")).ok(), Some(operation.name));
        }
    }

    #[test]
    fn a_dtd_is_refused_and_no_entity_is_expanded() {
        let named = request("UserExists", "<username>&name;</username>");
        assert_fault(&format!("<!DOCTYPE a [<!ENTITY name 'jo'>]>{named}"), "Client", "no DTD");
        assert_fault(&named, "Client", "an entity is unknown");
    }

    #[test]
    fn deep_wide_and_broken_documents_are_refused() {
        let whole = request("UserExists", "<username>jo</username>");
        let long = format!("<a xmlns='{}'/>", "x".repeat(300));
        for (text, words) in [
            ("<a>".repeat(100_000), "nested 16 deep"),
            (request("UserExists", &"<a/>".repeat(600)), "at most 512 elements"),
            (long, "namespace is too long"),
            (String::new(), "one root element"),
            ("{\"username\": \"jo\"}".to_owned(), "one root element"),
            (whole.repeat(2), "one root element"),
            (whole.replace("</soap:Envelope>", ""), "not well-formed"),
            (whole.replace("</username>", "</user>"), "not well-formed"),
            (whole.replace("xmlns:soap", "xmlns:other"), "prefix soap is not declared"),
            ("<html/>".to_owned(), "not a SOAP envelope"),
            (wrap(""), "exactly one operation"),
            (wrap("<Disable/><Enable/>"), "exactly one operation"),
            (wrap("<Disable/>"), "must be in the namespace"),
        ] {
            assert_fault(&text, "Client", words);
        }
        let version_1_2 = whole.replace(SOAP_1_1, "http://www.w3.org/2003/05/soap-envelope");
        assert_fault(&version_1_2, "VersionMismatch", "SOAP 1.1");
        let header = "<soap:Header><Security soap:mustUnderstand='1'/></soap:Header><soap:Body>";
        assert_fault(&whole.replace("<soap:Body>", header), "MustUnderstand", "Security");
    }

    #[test]
    fn an_argument_that_is_misspelt_doubled_or_malformed_is_refused() {
        for (name, arguments, words) in [
            ("FindUsers", "<usernamefilter>jo</usernamefilter>", "elements are: usernameFilter,"),
            ("Disable", "<username>jo</username><username>mo</username>", "twice"),
            ("Disable", "jo", "Disable takes elements, not text"),
            ("Disable", "<username><b>jo</b></username>", "username takes a text"),
            ("Enable", "<sendEmail>yes</sendEmail>", "sendEmail takes true or false"),
            ("OneTimeBypass2", "<bypassSeconds>-1</bypassSeconds>", "a whole number from 0"),
            ("ChangeMode_2", "<mode>sms</mode>", "mode takes one of oathToken, phoneApp,"),
        ] {
            assert_fault(&request(name, arguments), "Client", words);
        }
    }

    #[test]
    fn the_action_must_name_the_operation_in_the_body() {
        let text = request("OneTimeBypass2", "");
        let document = parse(&text).expect("a document");
        let with = |name: &str| read(&document, &format!("\"{NAMESPACE}/{name}\"")).is_ok();
        assert!(with("OneTimeBypass2") && !with("OneTimeBypass_2") && !with("TestSecurity"));
    }

    #[test]
    fn other_operations_get_a_fault_that_names_their_successor() {
        for (name, words) in [
            ("PfAuthUser_3", "use PfAuthUser_4, or POST /MultiFactorAuthWebServiceSdk/v1/authent"),
            ("OneTimeBypass", "use OneTimeBypass_2, or POST"),
            ("GetUserGdpr", "use GET /MultiFactorAuthWebServiceSdk/v1/users/{user}/data"),
            ("GenerateActivationCode", "/users/{user}/enrolments"),
            ("ResetVoiceprint", "no successor"),
        ] {
            assert_fault(&request(name, ""), "Client", words);
        }
    }

    proptest! {
        #[test]
        fn no_damaged_request_causes_a_panic(at in 0..220_usize, cut in 0..8_usize, new in "[<>&;:/'!?=a#0 \\[\\]-]{0,8}") {
            let mut text = request("Enable", "<username>jo</username><sendEmail>1</sendEmail>");
            let at = at.min(text.len());
            text.replace_range(at..(at + cut).min(text.len()), &new);
            if let Err(fault) = read_request(&text) {
                prop_assert!(parse(&wrap_fault(&fault)).is_ok(), "{fault:?}");
            }
        }

        #[test]
        fn any_text_comes_back_as_text(username in "[<>&\"'\\]\r\n\t a-cü;#😀]{0,20}") {
            let mut out = Writer::default();
            UserQuery { username: username.clone() }.fields(&mut out);
            let read: UserQuery = arguments(&request("UserExists", &out.finish()));
            prop_assert_eq!(read.username, username);
        }
    }

    #[test]
    fn characters_that_xml_cannot_hold_are_replaced() {
        assert_eq!(escaped("a\u{1}b\u{ffff}"), "a\u{fffd}b\u{fffd}");
    }
}
