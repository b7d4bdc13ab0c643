package docker

import (
	"encoding/json"
	gyrum "gyrum.ai/cue:gyrum"
)

gyrum.#Role & {
	role:    "docker"
	version: 3
	description: """
		Docker from its own repository. The key in the role's files has the fingerprint
		9DC8 5822 9FC7 DD38 854A  E2D8 8D81 803C 0EBF CD88.
		"""
	resources: [
		// Debian's own packages have the same programs.
		for name in ["docker.io", "docker-compose", "podman-docker", "containerd", "runc"] {type: "package", "name": name, state: "absent"},
		{type: "package", name: "ca-certificates"},
		{
			type: "apt_source"
			path: "/etc/apt/sources.list.d/docker.sources"
			uris: [values.repository]
			suites: [values.suite]
			components: ["stable"]
			key: "docker.asc"
		},
		for name in ["docker-ce", "docker-ce-cli", "containerd.io", "docker-buildx-plugin", "docker-compose-plugin"] {type: "package", "name": name},
		{type: "directory", path: "/etc/docker"},
		{type: "file", path: "/etc/docker/daemon.json", content: json.Indent(json.Marshal(values.daemon), "", "  ") + "\n"},
		{
			type:     "systemd_unit"
			name:     "docker.service"
			state:    "started"
			enabled:  true
			validate: "dockerd --validate --config-file /etc/docker/daemon.json"
			restart_on: ["file:/etc/docker/daemon.json", "package:docker-ce"]
		},
		// A member of this group can become root.
		for name in values.users {type: "membership", user: name, group: "docker"},
	]
}

values: {
	// These have no default, because each distribution and release has its own: .../linux/ubuntu and noble for Ubuntu 24.04.
	repository: string
	suite:      string
	users: [...string]
	daemon: {
		"log-driver":   string | *"local"
		"live-restore": bool | *true
		...
	}
}
