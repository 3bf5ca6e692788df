---
- name: Wait until the node is ready
  block:
    - name: Check that the node is ready
      ansible.builtin.command: watchword status --ready
      register: watchword_ready
      changed_when: false
      until: watchword_ready.rc == 0
      retries: "{{ watchword_ready_retries }}"
      delay: 2
  rescue:
    - name: Read the node's log
      ansible.builtin.command: journalctl --unit watchword --lines 20 --output cat --no-pager
      register: watchword_log
      changed_when: false

    - name: Report why the node is not ready
      ansible.builtin.fail:
        msg: "{{ watchword_ready.stderr_lines | default([]) + watchword_log.stdout_lines }}"
