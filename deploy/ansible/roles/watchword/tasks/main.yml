---
- name: Check the variables
  ansible.builtin.assert:
    that:
      - watchword_package is search('[.](deb|rpm)$')
      - watchword_bootstrap_secret | string | trim | length >= 32
      - watchword_group in group_names
    fail_msg: >-
      Set watchword_package to a .deb or .rpm file and watchword_bootstrap_secret to at least 32 random characters,
      and add this host to the group {{ watchword_group }}.
    quiet: true

- name: Check the recovery key
  ansible.builtin.assert:
    that: watchword_recovery_key | string | trim | length >= 32
    fail_msg: Set watchword_recovery_key to at least 32 random characters.
    quiet: true
  when: watchword_recovery_key | string | length > 0

- name: Copy the package
  ansible.builtin.copy:
    src: "{{ watchword_package }}"
    dest: "{{ watchword_package_copy }}"
    mode: "0644"
  register: watchword_copy

# A node that waits for its peers is `activating`.
- name: Check whether the node is running
  ansible.builtin.command: systemctl is-active watchword  # noqa: command-instead-of-module
  register: watchword_unit
  check_mode: false
  changed_when: false
  failed_when: false

# Running nodes only report what would change. They change in their turn, below.
- name: Install and configure stopped nodes
  ansible.builtin.import_tasks: install.yml
  check_mode: "{{ ansible_check_mode or watchword_was_running }}"

- name: Check whether the cluster was created earlier
  ansible.builtin.stat:
    path: "{{ watchword_join_only_file }}"
  register: watchword_created

# A rebuilt host must not create a cluster together with hosts whose volumes are missing.
- name: Let stopped nodes only join, if the cluster exists
  ansible.builtin.import_tasks: join_only.yml
  when: >-
    not watchword_was_running and
    ansible_play_hosts | map('extract', hostvars, ['watchword_created', 'stat', 'exists']) is any

- name: Start stopped nodes, all at once
  ansible.builtin.systemd:
    name: watchword
    state: "{{ 'restarted' if watchword_changed else 'started' }}"
    enabled: true
    no_block: true
  when: not watchword_was_running and not ansible_check_mode

- name: Record which nodes need a restart
  ansible.builtin.set_fact:
    watchword_needs_restart: "{{ watchword_was_running and watchword_changed and not ansible_check_mode }}"
    watchword_hosts_before: "{{ ansible_play_hosts }}"

# Each host includes the file for a different item, so Ansible runs them in sequence.
- name: Update running nodes, one at a time
  ansible.builtin.include_tasks: update.yml
  loop: "{{ watchword_hosts_before }}"
  loop_control:
    loop_var: watchword_turn
  when: watchword_turn == inventory_hostname and watchword_needs_restart

- name: Wait for all nodes
  ansible.builtin.import_tasks: wait.yml
  when: not ansible_check_mode

- name: Let all nodes only join from now on
  ansible.builtin.import_tasks: join_only.yml
  when: watchword_was_running or not ansible_check_mode

- name: Encrypt the backups with the chosen key
  ansible.builtin.import_tasks: recovery_key.yml
  run_once: true  # noqa: run-once[task]
  when: watchword_recovery_key | string | length > 0 and not ansible_check_mode

- name: Configure the cluster
  ansible.builtin.import_tasks: cluster_config.yml
  run_once: true  # noqa: run-once[task]
  when: watchword_cluster_config | length > 0 and (watchword_was_running or not ansible_check_mode)
