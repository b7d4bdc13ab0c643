package pkg

plugin: {
	type:     "package"
	version:  3
	abi:      1
	verbs:    ["install", "upgrade", "remove"]
	decision: "0010-package"
	binds: ["automatic", "installed", "version"]
	owns: {kind: "package", field: "name"}
	uses: ["deb"]
	wide: true
	render:  "none"
	batch:   "packages"
	undo:    "restore"
	cleanup: "restore"
	states: [
		{word: "absent", when: observed: null},
		{word: "installed", version: "version", when: observed: installed: true},
		{word: "broken", version: "version"},
	]
	observe: {
		package: scope: ["name"]
		package_compare: scope: []
		package_simulate: scope: ["name"]
	}
	apply: {
		package_install: scope: ["name"]
		package_remove: scope: ["name"]
	}
}
