package app

import gyrum "gyrum.ai/cue:gyrum"

database: gyrum.#Hosts & {role: "db"}

values: {
	url:    string
	commit: =~"^[0-9a-f]{40}$"
}

gyrum.#Role & {
	role:        "app"
	version:     1
	description: "An application from git that uses the catalog's database host."
	resources: [
		for p in ["git", "ca-certificates", "python3-psycopg2"] {type: "package", name: p, recommends: false},
		{type: "group", name: "app", system: true},
		{type: "user", name: "app", group: "app", system: true},
		{type: "git", path: "/srv/app", url: values.url, commit: values.commit, force: true},
		{type: "directory", path: "/etc/app"},
		{
			type:    "file"
			path:    "/etc/app/app.ini"
			mode:    "0640"
			group:   "app"
			content: """
				[database]
				url = postgresql://app:${secret:db|url}@\(database.hosts[0].address):6432/app

				"""
			secrets: db: secret_ref: "file:/etc/gyrum/secrets/db-app-password"
		},
		{type: "directory", path: "/var/lib/app", owner: "app", group: "app", recursive: true},
		// The other keys of this file belong to the application.
		{type: "setting", path: "/var/lib/app/preferences.json", format: "json", section: "site", key: "language", value: "en", create: "0640"},
		{type: "file", path: "/etc/systemd/system/app.service", source: "app.service"},
		{
			type:    "systemd_unit"
			name:    "app.service"
			state:   "started"
			enabled: true
			restart_on: ["git:/srv/app", "file:/etc/app/app.ini", "file:/var/lib/app/*"]
			health: http: "http://127.0.0.1:8080/healthz"
		},
	]
}
