---
# Required. The .deb or .rpm file on the control node.
watchword_package: ""
# Required. At least 32 random characters, the same for all hosts. Keep it in Ansible Vault.
watchword_bootstrap_secret: ""
# The key that opens the backups: at least 32 random characters. Keep it in Ansible Vault. Without it, the cluster generates one.
watchword_recovery_key: ""

# The inventory group that lists all full nodes.
watchword_group: watchword
# Set watchword_address for a host if the other nodes do not reach it at its inventory name.

# Sections and keys of watchword.toml. They override those of the role.
watchword_config: {}

# A file on the control node for `watchword config apply`.
watchword_cluster_config: ""
# The environment variables that this file refers to. Keep them in Ansible Vault.
watchword_cluster_config_env: {}
# Whether to delete what the file does not list.
watchword_cluster_config_delete: false

# How often to check a node that is not ready, two seconds apart.
watchword_ready_retries: 150
