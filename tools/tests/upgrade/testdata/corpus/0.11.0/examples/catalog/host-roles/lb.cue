@extern(embed)

package lb

import (
	gyrum "gyrum.ai/cue:gyrum"
	"text/template"
)

_config: string @embed(file="lb/files/haproxy.cfg.tmpl",type=text)

backends: gyrum.#Hosts & {role: "app"}

gyrum.#Role & {
	role:        "lb"
	version:     1
	description: "HAProxy in front of every host with the role app. Only SSH and HTTP are open."
	resources: [
		{type: "package", name: "haproxy"},
		{type: "package", name: "nftables"},
		{type: "sysctl", name: "net.ipv4.ip_local_port_range", value: "20000 65000"},
		{
			type:   "nftables_table"
			family: "inet"
			name:   "lb"
			rules: """
				chain input {
				  type filter hook input priority filter; policy drop;
				  ct state established,related accept
				  iifname "lo" accept
				  meta l4proto { icmp, ipv6-icmp } accept
				  tcp dport { 22, 80 } counter accept
				}

				"""
		},
		{type: "file", path: "/etc/haproxy/haproxy.cfg", content: template.Execute(_config, backends)},
		{
			type:     "systemd_unit"
			name:     "haproxy.service"
			state:    "started"
			enabled:  true
			validate: "haproxy -c -f /etc/haproxy/haproxy.cfg"
			reload_on: ["file:/etc/haproxy/haproxy.cfg"]
			health: http: "http://127.0.0.1/healthz"
		},
	]
}
