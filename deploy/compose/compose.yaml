# Three nodes on one host. docs/deployment/containers.md shows how to build the image and create the secrets.
name: watchword

x-node: &node
  image: localhost/watchword:latest
  pull_policy: never
  restart: unless-stopped
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  stop_grace_period: 35s
  secrets: [bootstrap.secret, data.key]
  # Compose mounts a secret with the owner and mode of its file, so the node reads it through the file's group.
  group_add: ["${SECRETS_GID:?set it to the numeric group of the files in secrets/}"]
  healthcheck:
    test: [CMD, watchword, status, --ready]
    interval: 10s
    start_period: 60s

x-environment: &environment
  WATCHWORD_KEY__KEY_FILE: /run/secrets/data.key
  WATCHWORD_BOOTSTRAP__PEERS: '["node1", "node2", "node3"]'
  WATCHWORD_BOOTSTRAP__SECRET_FILE: /run/secrets/bootstrap.secret

services:
  node1:
    <<: *node
    hostname: node1
    environment:
      <<: *environment
      WATCHWORD_PEERS__ADVERTISE: node1
    ports: ["1812:1812/udp", "1813:1813/udp", "8443:8443"]
    volumes: ["node1:/var/lib/watchword", "backups1:/var/backups/watchword"]

  node2:
    <<: *node
    hostname: node2
    environment:
      <<: *environment
      WATCHWORD_PEERS__ADVERTISE: node2
    ports: ["1822:1812/udp", "1823:1813/udp", "8444:8443"]
    volumes: ["node2:/var/lib/watchword", "backups2:/var/backups/watchword"]

  node3:
    <<: *node
    hostname: node3
    environment:
      <<: *environment
      WATCHWORD_PEERS__ADVERTISE: node3
    ports: ["1832:1812/udp", "1833:1813/udp", "8445:8443"]
    volumes: ["node3:/var/lib/watchword", "backups3:/var/backups/watchword"]

volumes:
  node1:
  node2:
  node3:
  backups1:
  backups2:
  backups3:

secrets:
  bootstrap.secret:
    file: secrets/bootstrap.secret
  data.key:
    file: secrets/data.key
