---
# The key is on no command line, and in no file. A new key restarts the schedule, and the same key changes nothing.
- name: Read the backup schedule
  ansible.builtin.command: watchword backup-schedule show --format json
  register: watchword_schedule_before
  changed_when: false

- name: Set the recovery key
  ansible.builtin.command:
    cmd: watchword backup-schedule set --passphrase-file /dev/stdin
    stdin: "{{ watchword_recovery_key }}"
  register: watchword_recovery_key_set
  no_log: true
  changed_when: false
  failed_when: false

- name: Report why the recovery key was not set
  ansible.builtin.fail:
    msg: "{{ watchword_recovery_key_set.stderr | default('watchword backup-schedule did not run') }}"
  when: watchword_recovery_key_set.rc | default(1) != 0

- name: Report whether the recovery key has changed
  ansible.builtin.command: watchword backup-schedule show --format json
  register: watchword_schedule
  changed_when: (watchword_schedule.stdout | from_json).schedule != (watchword_schedule_before.stdout | from_json).schedule
