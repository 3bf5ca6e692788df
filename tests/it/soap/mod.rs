//! The old SOAP service at a real node's ports. `tests/flow/soap` has what the operations do.

use std::fs;
use std::process::Command;

use crate::delivery::app::{address, node, nodes};
use crate::harness::{Certificates, Directory, Node, Process, fetch, free_port, program};

const PATH: &str = "/MultiFactorAuthWebServiceSdk/PfWsSdk.asmx";
const XML: &str = "Content-Type: text/xml; charset=utf-8";

fn request(operation: &str, arguments: &str) -> String {
    format!(
        "<Envelope xmlns='http://schemas.xmlsoap.org/soap/envelope/'><Body>\
         <{operation} xmlns='http://www.phonefactor.com/PfWsSdk'>{arguments}</{operation}>\
         </Body></Envelope>"
    )
}

/// Adds a program that may see users. Returns its name and password for HTTP Basic.
fn add_script(node: &Node) -> String {
    node.cli(&["application", "add", "sdk", "scripts"]).done();
    format!("any:{}", node.cli(&["key", "add", "scripts", "--permission", "users.see"]).done())
}

#[test]
fn the_soap_service_is_off_until_it_is_set_and_then_takes_keys_where_the_api_does() {
    let certificates = Certificates::new();
    let (directory, programs) = (Directory::new().with_https(&certificates), free_port());
    let file = fs::read_to_string(directory.config()).expect("its file");
    directory.write_file("watchword.toml", &format!("{file}sdk_listen = \"{programs}\"\n"));
    directory.cli(&["init"]).done();
    let node = directory.serve();
    let (basic, authority) = (add_script(&node), certificates.authority());
    let url = format!("https://{programs}{}", PATH.to_lowercase());
    let exists = request("UserExists", "<username>jo</username>");
    let post = |url: &str, body: &str, more: &[&str]| {
        fetch(url, &[&["--cacert", &authority, "--data-binary", body][..], more].concat())
    };
    let with_key = ["--header", XML, "--user", &basic];
    let wsdl = || fetch(&format!("{url}?WSDL"), &["--cacert", &authority]);
    for off in [post(&url, &exists, &with_key), wsdl()] {
        assert!(off.status == 404 && off.body.contains("soap.enabled 1"), "{off:?}");
    }

    node.cli(&["settings", "set", "soap.enabled", "1"]).done();
    let wsdl = wsdl();
    assert!(wsdl.body.contains(&format!("location=\"https://{programs}{PATH}\"")), "{wsdl:?}");
    // As .NET does it: without credentials first.
    let first = ["--http1.1", "--anyauth", "--header", "Expect: 100-continue"];
    let answer = post(&url, &exists, &[&first[..], &with_key[..]].concat());
    assert!(answer.body.contains("<UserExistsResult>false<"), "{answer:?}");
    assert_eq!(post(&format!("{}{PATH}", address(&node)), &exists, &with_key).status, 404);

    certificates.issue("script", &["script.example.org"]);
    let [shown, key] = ["pem", "key"]
        .map(|kind| certificates.path(&format!("script.{kind}")).display().to_string());
    let with_certificate = ["--header", XML, "--cert", &shown, "--key", &key];
    assert_eq!(post(&url, &exists, &with_certificate).status, 401);
    node.cli(&["key", "add", "scripts", "--permission", "users.see", "--certificate-file", &shown])
        .done();
    assert_eq!(post(&url, &exists, &with_certificate).status, 200);

    let (huge, dtd) = (request("UserExists", &" ".repeat(70_000)), format!("<!DOCTYPE a>{exists}"));
    for (refused, status) in [
        (post(&url, &exists, &["--header", XML, "--user", "any:wrong"]), 401),
        // A form on a page of another site.
        (post(&url, &exists, &["--header", "Content-Type: text/plain", "--user", &basic]), 415),
        (post(&url, &huge, &with_key), 413),
        (post(&url, &dtd, &with_key), 500),
    ] {
        assert!(refused.status == status && refused.body.contains("<soap:Fault>"), "{refused:?}");
    }
}

fn run_client(client: &str) {
    let certificates = Certificates::new();
    let node = node(&certificates, &[]);
    let mut python = Command::new("/usr/bin/python3");
    python.arg(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/it/soap/clients.py"));
    python.args([client, program()]);
    // Mono finds only names in a certificate, no addresses.
    python.args([address(&node).replace("127.0.0.1", "localhost"), certificates.authority()]);
    python.env("WATCHWORD_CONFIG", node.directory().config());
    let mut process = Process::spawn(client, &mut python);
    let is_success = process.wait_while_it_prints().success();
    assert!(is_success, "{}\n{}", process.output(), process.errors());
    println!("{}", process.output());
}

#[test]
#[ignore = "slow"]
fn zeep_calls_every_soap_operation() {
    run_client("zeep");
}

#[test]
#[ignore = "slow"]
fn a_client_that_mono_generates_calls_every_soap_operation() {
    run_client("mono");
}

#[test]
#[ignore = "slow"]
fn a_node_without_a_majority_tells_no_script_of_a_success() {
    let certificates = Certificates::new();
    let [first, second, third] = nodes(&certificates, &[]);
    let (basic, authority) = (add_script(&first), certificates.authority());
    first.cli(&["settings", "set", "soap.enabled", "1"]).done();
    let call = |operation: &str, arguments: &str| {
        let body = request(operation, arguments);
        let curl = ["--cacert", &authority, "--header", XML, "--user", &basic, "--data", &body];
        fetch(&format!("{}{PATH}", address(&first)), &curl).body
    };
    assert!(call("TestMasterConnection", "").contains("Result>true<"));
    let _killed = (second.kill(), third.kill());
    first.wait_for_status("the loss of the majority", |status| status["ready"] == false);
    let jo = "<username>jo</username>";
    for answer in [call("TestMasterConnection", ""), call("GetPhone", jo)] {
        assert!(answer.contains("Result>false<") && answer.contains("<Code>503<"), "{answer}");
    }
    for answer in [call("TestMasterConnection_2", ""), call("UserExists", jo)] {
        assert!(answer.contains("<faultcode>soap:Server<"), "{answer}");
    }
}
