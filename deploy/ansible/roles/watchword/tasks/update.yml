---
- name: Stop if an earlier node has failed
  ansible.builtin.assert:
    that: ansible_play_hosts == watchword_hosts_before
    fail_msg: >-
      This node was not updated, because the update failed on
      {{ watchword_hosts_before | difference(ansible_play_hosts) | join(', ') }}. Fix that, and run the playbook again.
    quiet: true

# Fewer than three nodes never do. A node that is not ready does not wait, because it may need this change.
- name: Wait until the cluster tolerates the loss of a node
  ansible.builtin.command: watchword status --format json
  register: watchword_status
  changed_when: false
  until: >-
    watchword_status.rc == 0 and
    ((watchword_status.stdout | from_json).failure_tolerance > 0 or not (watchword_status.stdout | from_json).ready)
  retries: "{{ watchword_ready_retries }}"
  delay: 2
  when: watchword_peers | length >= 3

- name: Install and configure the node
  ansible.builtin.import_tasks: install.yml

# Also after a new package, because a host's policy-rc.d can keep the package's scripts from restarting it.
- name: Restart the node
  ansible.builtin.systemd:
    name: watchword
    state: restarted
    enabled: true
    daemon_reload: true

- name: Wait for the node
  ansible.builtin.import_tasks: wait.yml
