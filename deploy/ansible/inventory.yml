---
# The nodes reach each other at these names. If they cannot, set watchword_address for each host.
watchword:
  hosts:
    node1.example.org:
    node2.example.org:
    node3.example.org:
