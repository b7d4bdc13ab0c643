package mount

plugin: {
	type:     "mount"
	version:  1
	abi:      1
	verbs:    ["write", "stop", "remove"]
	decision: "0188-type-mount"
	render:  "none"
	batch:   "none"
	undo:    "redeclare"
	cleanup: "redeclare"
	restores: ["device", "fstype", "mounted", "options", "pass", "running", "state"]
	makes: [{kind: "mount", field: "path"}]
	uses: ["device"]
	states: [
		{word: "mounted", when: observed: mounted: true},
		{word: "unmounted", when: observed: state: "present"},
		{word: "absent"},
	]
	observe: {
		mount_state: scope: ["id"]
	}
	apply: {
		mount_remove: scope: ["id"]
		mount_write: scope: ["id"]
	}
}
