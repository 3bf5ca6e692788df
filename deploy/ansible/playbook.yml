---
# docs/deployment/unattended.md shows how to run this. Do not add `serial`: a new cluster needs all nodes at once,
# and the role itself restarts running nodes one at a time.
- name: Deploy Watchword
  hosts: watchword
  become: true
  gather_facts: false
  roles:
    - watchword
