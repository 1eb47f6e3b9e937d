# The plan of a cluster: two nodes that hold the mail and let people in, and a third machine that votes. Change the names,
# domains and addresses, then form it on any one machine:
#   holdfast form-cluster --plan /etc/holdfast/plan.yaml --to FOLDER
# It says what to carry where. /usr/share/doc/holdfast/docs/guide/cluster-plan.md has the steps and every field.
cluster: corp
server: mbx01
acceptedDomains: [example.org]
# One free address for people, which moves to the node where they reach the mail. docs/guide/floating-address.md says what it takes.
# address: 192.0.2.20
hosts:
  - { name: mbx01-node1, roles: [mailbox, hub, access], address: 192.0.2.11 }
  - { name: mbx01-node2, roles: [mailbox, hub, access], address: 192.0.2.12 }
  - { name: witness1, roles: [witness], address: 192.0.2.10 }
witness: { host: witness1 }
