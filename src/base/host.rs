//! What this host is called, as far as it knows without DNS.

/// This host's name, with or without its domain.
pub fn name() -> String {
    let name = std::fs::read_to_string("/proc/sys/kernel/hostname");
    name.as_deref().map_or("localhost", str::trim).to_owned()
}

/// The addresses and names that `/etc/hosts` has for this host. Debian's installer writes the full
/// name there.
pub fn aliases() -> Vec<String> {
    // A container may have no such file.
    aliases_in(&std::fs::read_to_string("/etc/hosts").unwrap_or_default(), &name())
}

fn aliases_in(hosts: &str, name: &str) -> Vec<String> {
    let entries = hosts.lines().filter_map(|line| line.split('#').next());
    let own = entries.filter(|entry| entry.split_whitespace().any(|one| one == name));
    own.flat_map(str::split_whitespace).map(str::to_owned).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_host_has_the_names_of_its_own_lines_without_their_comments() {
        let hosts = "127.0.0.1 localhost\n\
                     127.0.1.1 node1.example.org node1 # node2\n";
        assert_eq!(aliases_in(hosts, "node1"), ["127.0.1.1", "node1.example.org", "node1"]);
        assert_eq!(aliases_in(hosts, "node2"), [""; 0]);
    }
}
