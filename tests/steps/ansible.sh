# The Ansible role: its linter, and real runs against three hosts.
# shellcheck shell=bash

step_ansible() {
  install_debian "ansible-core ansible-playbook" "ansible-lint ansible-lint" "openssh-client ssh"
  # It includes yamllint.
  (cd deploy/ansible && XDG_CACHE_HOME=$OLDPWD/target/lint ansible-lint --offline --strict --profile production </dev/null)
  build_packages
  as_root tests/deploy/ansible.sh target/package-{1,2}.deb
}
