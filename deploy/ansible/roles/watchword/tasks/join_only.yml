---
# This is not in watchword.toml, because it must not restart a node.
- name: Create the folder for the unit's drop-in files
  ansible.builtin.file:
    path: "{{ watchword_join_only_file | dirname }}"
    state: directory
    mode: "0755"

- name: Keep the node from creating another cluster
  ansible.builtin.copy:
    content: |
      # A node with an empty data directory joins the existing cluster, and never creates a new one.
      [Service]
      Environment=WATCHWORD_BOOTSTRAP__JOIN_ONLY=true
    dest: "{{ watchword_join_only_file }}"
    mode: "0644"
  register: watchword_join_only

- name: Reload systemd  # noqa: no-handler
  ansible.builtin.systemd:
    daemon_reload: true
  when: watchword_join_only is changed
