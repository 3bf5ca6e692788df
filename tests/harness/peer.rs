//! Programs of others that talk to Watchword, or calculate the same as Watchword.

use std::net::SocketAddr;
use std::path::Path;
use std::process::Command;

use super::{Outcome, Process, ROOT, program, run, write_secret};

/// Returns the output of oathtool.
pub fn oathtool(arguments: &[&str]) -> String {
    run(Command::new("oathtool").args(arguments), "").done()
}

/// Sends one request with FreeRADIUS's client.
pub fn radclient(server: SocketAddr, command: &str, secret: &str, pairs: &str) -> Outcome {
    let mut radclient = Command::new("radclient");
    radclient.args(["-x", "-r", "1", "-t", "20", &server.to_string(), command, secret]);
    run(&mut radclient, pairs)
}

/// Logs in by EAP, like a Wi-Fi client behind an access point. `network` is a configuration of
/// wpa_supplicant.
pub fn eapol_test(dir: &Path, server: SocketAddr, secret: &str, network: &str) -> Outcome {
    let config = dir.join("eapol_test.conf");
    write_secret(&config, &format!("network={{\n{network}\n}}\n"));
    let (address, port) = (server.ip().to_string(), server.port().to_string());
    let mut eapol_test = Command::new("eapol_test");
    eapol_test.arg("-c").arg(&config).args(["-a", &address, "-p", &port, "-s", secret, "-t", "20"]);
    run(&mut eapol_test, "")
}

/// Logs `user` in through PAM's RADIUS module. `input` has the answers to its prompts, one on each
/// line.
pub fn pamtester(dir: &Path, server: SocketAddr, secret: &str, user: &str, input: &str) -> Outcome {
    let servers = dir.join("pam_radius.conf");
    write_secret(&servers, &format!("{server} {secret} 20\n"));
    let services = dir.join("pam.d");
    std::fs::create_dir_all(&services).expect("a directory");
    let rule = format!("auth required pam_radius_auth.so conf={}\n", servers.display());
    write_secret(&services.join("vpn"), &rule);
    write_secret(&services.join("other"), "auth required pam_deny.so\n");
    let mut pamtester = Command::new("pamtester");
    pamtester
        .env("LD_PRELOAD", "libpam_wrapper.so")
        .env("PAM_WRAPPER", "1")
        .env("PAM_WRAPPER_SERVICE_DIR", &services)
        .args(["vpn", user, "authenticate"]);
    run(&mut pamtester, input)
}

/// Runs a journey of the script `tests/it/FOLDER/peers/run`, and prints the steps that it reports.
pub fn go_through(folder: &str, journey: &str) {
    let script = format!("{ROOT}/tests/it/{folder}/peers/run");
    let mut process = Process::spawn(journey, Command::new(script).args([program(), journey]));
    assert!(process.wait_while_it_prints().success(), "{process}");
    println!("{}", process.output());
}

/// Runs a script by its path from `tests/it/harness`.
pub fn script(name: &str) -> Command {
    let mut command = Command::new("node");
    command
        .env("NODE_PATH", format!("{ROOT}/target/peers/node/node_modules"))
        .arg(format!("{ROOT}/tests/it/harness/{name}"));
    command
}
