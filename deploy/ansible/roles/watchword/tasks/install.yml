---
# With --check, a new package has not been copied, so there is nothing to examine.
- name: Install the package
  when: not (ansible_check_mode and watchword_copy is changed)
  block:
    - name: Install the Debian package
      ansible.builtin.apt:
        deb: "{{ watchword_package_copy }}"
        # The package's scripts may restart a running node, because it is this node's turn. They must not start a stopped one:
        # that blocks while the node waits for its peers.
        policy_rc_d: "{{ omit if watchword_was_running else 101 }}"
      register: watchword_deb
      when: watchword_package is search('[.]deb$')

    - name: Install the RPM package
      ansible.builtin.dnf:
        name: "{{ watchword_package_copy }}"
        # The package is not signed.
        disable_gpg_check: true
      register: watchword_rpm
      when: watchword_package is search('[.]rpm$')

# The service cannot write to /etc, so it cannot create the key itself.
- name: Generate the node's key, unless it exists
  ansible.builtin.copy:
    content: "{{ lookup('ansible.builtin.password', '/dev/null', chars=['0123456789abcdef'], length=64) }}\n"
    dest: /etc/watchword/data.key
    force: false
    owner: watchword
    group: watchword
    mode: "0600"
  no_log: true
  diff: false
  when: not watchword_was_running and watchword_config.key is not defined

- name: Write the configuration file
  ansible.builtin.template:
    src: watchword.toml.j2
    dest: /etc/watchword/watchword.toml
    owner: root
    group: root
    mode: "0644"
    # Rejects an invalid file, and one that names another data directory than the running node's.
    validate: "{{ 'watchword status --config %s' if watchword_was_running else omit }}"
  register: watchword_file

- name: Write the bootstrap secret
  ansible.builtin.copy:
    content: "{{ watchword_bootstrap_secret }}\n"
    dest: /etc/watchword/bootstrap.secret
    owner: watchword
    group: watchword
    mode: "0600"
  register: watchword_secret
  no_log: true
  diff: false
