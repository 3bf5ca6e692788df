---
watchword_package_copy: /var/cache/watchword{{ watchword_package | splitext | last }}
watchword_join_only_file: /etc/systemd/system/watchword.service.d/join-only.conf

watchword_peers: >-
  {%- set peers = [] -%}
  {%- for host in groups[watchword_group] | sort -%}
  {%- set _ = peers.append(hostvars[host].watchword_address | default(host)) -%}
  {%- endfor -%}
  {{ peers }}

watchword_base_config:
  data_dir: /var/lib/watchword/data
  dual_stack: true
  key:
    key_file: /etc/watchword/data.key
  peers:
    advertise: "{{ watchword_address | default(inventory_hostname) }}"
  bootstrap:
    peers: "{{ watchword_peers }}"
    secret_file: /etc/watchword/bootstrap.secret
  https: {}

# Whether install.yml has changed anything, or would in check mode.
watchword_changed: >-
  {{ watchword_deb is changed or watchword_rpm is changed or watchword_secret is changed or watchword_file is changed
     or (ansible_check_mode and watchword_copy is changed) }}
watchword_was_running: "{{ watchword_unit.stdout == 'active' }}"
