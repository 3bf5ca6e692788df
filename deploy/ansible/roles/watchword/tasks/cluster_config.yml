---
- name: Apply the cluster configuration from a temporary file
  vars:
    watchword_arguments: >-
      {{ ['config', 'plan' if ansible_check_mode else 'apply', watchword_temporary.path, '--format', 'json']
         + (['--delete'] if watchword_cluster_config_delete | bool else []) }}
  block:
    - name: Create a temporary file
      ansible.builtin.tempfile:
        suffix: .toml
      register: watchword_temporary
      check_mode: false
      changed_when: false

    - name: Copy the cluster configuration
      ansible.builtin.copy:
        src: "{{ watchword_cluster_config }}"
        dest: "{{ watchword_temporary.path }}"
        mode: "0600"
      check_mode: false
      diff: false
      changed_when: false

    # Ansible's `environment` would put the secrets on a command line, which ps shows and sudo logs.
    - name: Run watchword config
      ansible.builtin.command:
        argv: "{{ ['sh', '-ec', 'eval \"$(cat)\"; exec watchword \"$@\"', 'sh'] + watchword_arguments }}"
        stdin: |
          {% for name, value in watchword_cluster_config_env.items() %}
          export {{ (name ~ '=' ~ value) | quote }}
          {% endfor %}
      register: watchword_applied
      no_log: true
      check_mode: false
      changed_when: false
      failed_when: false

    # `plan` exits with 3 if there are changes.
    - name: Report an error in the cluster configuration
      ansible.builtin.fail:
        msg: "{{ watchword_applied.stderr | default('watchword config did not run') }}"
      when: watchword_applied.rc | default(1) not in ([0, 3] if ansible_check_mode else [0])

    - name: Report the changes to the cluster configuration
      ansible.builtin.debug:
        msg: "{{ watchword_applied.stdout | from_json }}"
      changed_when: (watchword_applied.stdout | from_json).changes | length > 0
  always:
    - name: Delete the temporary file
      ansible.builtin.file:
        path: "{{ watchword_temporary.path }}"
        state: absent
      check_mode: false
      changed_when: false
      when: watchword_temporary.path is defined
