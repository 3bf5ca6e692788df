//! Runs a test in namespaces of its own: network, mounts and processes. Everything that it makes
//! there disappears when it ends.

use std::path::Path;
use std::process::Command;

/// Shows the test that it runs in the namespaces.
const INSIDE: &str = "WATCHWORD_TEST_NAMESPACE";

/// Runs `body` of the current test in new namespaces. The loopback device is up,
/// and `/run` and `/dev/shm` are empty: libfaketime refuses to start if an earlier process with the
/// same id has left its files there. Without root, or if the kernel makes no namespaces, this skips
/// the test and says so.
pub fn in_namespaces(body: impl FnOnce()) {
    if std::env::var_os(INSIDE).is_some() {
        for command in [
            "ip link set lo up",
            "mount -t tmpfs tmpfs /run",
            "mkdir /run/netns",
            "mount -t tmpfs tmpfs /dev/shm",
        ] {
            sh(command);
        }
        return body();
    }
    let name = test_name();
    let namespaces = ["--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc"];
    let can = Command::new("unshare").args(namespaces).arg("true").output();
    if !can.expect("unshare runs").status.success() {
        eprintln!("LEFT OUT: {name} needs root and namespaces");
        return;
    }
    let program = std::env::current_exe().expect("its own path");
    let mut test = Command::new("unshare");
    test.args(namespaces)
        .arg(program)
        .args(["--exact", &name, "--include-ignored", "--nocapture"])
        .env(INSIDE, "yes");
    let done = test.output().expect("unshare runs");
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
    let (stdout, stderr) = (text(&done.stdout), text(&done.stderr));
    assert!(done.status.success() && stdout.contains("1 passed"), "{stdout}\n{stderr}");
    print!("{stdout}");
}

/// The name of the current test, with its modules. The test runner gives it to the test's thread.
pub fn test_name() -> String {
    std::thread::current().name().expect("the thread of a test has a name").to_owned()
}

/// Whether tunnels can be made. Says so if not.
pub fn can_tunnel() -> bool {
    let can = Path::new("/dev/net/tun").exists();
    if !can {
        eprintln!("LEFT OUT: {} needs /dev/net/tun", test_name());
    }
    can
}

/// Runs a shell command, and expects success.
pub fn sh(command: &str) {
    let done = Command::new("sh").args(["-c", command]).output().expect("sh runs");
    assert!(done.status.success(), "{command}: {}", String::from_utf8_lossy(&done.stderr));
}
