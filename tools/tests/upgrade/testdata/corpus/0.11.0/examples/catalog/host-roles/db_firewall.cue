package db_firewall

import (
	gyrum "gyrum.ai/cue:gyrum"
	"strings"
)

clients: gyrum.#Hosts & {role: "app"}

gyrum.#Role & {
	role:        "db_firewall"
	version:     1
	description: "Only hosts with the role app can reach the pooler."
	resources: [
		{type: "package", name: "nftables"},
		{
			type:   "nftables_table"
			family: "inet"
			name:   "db"
			rules:  """
				chain input {
				  type filter hook input priority filter;
				  iifname "lo" accept
				  ip saddr { \(strings.Join([for h in clients.hosts {h.address}], ", ")) } accept
				  tcp dport 6432 drop
				}

				"""
		},
	]
}
