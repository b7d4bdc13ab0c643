package systemdunit

plugin: {
	type:     "systemd_unit"
	version:  1
	abi:      1
	verbs:    ["start", "stop", "enable", "disable", "noop"]
	decision: "0013-systemd-unit"
	binds: ["active", "enabled", "unit_file_present"]
	owns: {kind: "unit", field: "name"}
	uses: ["unit_file"]
	render:  "none"
	batch:   "units"
	undo:    "restore"
	cleanup: "restore"
	interprets: ["health", "reload_on", "restart_on", "unit_file", "validate"]
	states: [
		{word: "template", when: facts: null},
		{word: "absent", when: observed: null},
		{word: "failed", when: observed: active_state: "failed"},
		// Such a service starts and ends at each run of its timer.
		{word: "oneshot", when: facts: {service_type: "oneshot", remain_after_exit: false}},
		{word: "running", when: observed: active: true},
		{word: "restarting", when: observed: sub_state: "auto-restart"},
		{word: "restarting", when: observed: sub_state: "auto-restart-queued"},
		{word: "starting", when: observed: active_state: "activating"},
		{word: "stopping", when: observed: active_state: "deactivating"},
		{word: "stopped"},
	]
	observe: {
		unit: scope: ["name"]
	}
	apply: {
		unit_disable: scope: ["name"]
		unit_enable: scope: ["name"]
		unit_mask: scope: ["name"]
		unit_refresh: scope: ["name"]
		unit_reload: scope: ["name"]
		unit_restart: scope: ["name"]
		unit_start: scope: ["name"]
		unit_stop: scope: ["name"]
		unit_unmask: scope: ["name"]
	}
}
