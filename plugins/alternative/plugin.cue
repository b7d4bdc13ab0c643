package alternative

plugin: {
	type:     "alternative"
	version:  1
	abi:      1
	verbs:    ["write"]
	decision: "0204-type-alternative"
	render:  "none"
	batch:   "none"
	undo:    "alter"
	cleanup: "never"
	restores: ["choice"]
	observe: program_query: scope: ["id"]
	apply: program_change: scope: ["id"]
	programs: {
		queries: groups: run: ["/usr/bin/update-alternatives", "--get-selections"]
		queries: group: run: ["/usr/bin/update-alternatives", "--query", "${name|word}"]
		changes: set: run: ["/usr/bin/update-alternatives", "--set", "${name|word}", "${choice|path}"]
		changes: auto: run: ["/usr/bin/update-alternatives", "--auto", "${name|word}"]
		list: {query: "groups", pattern: #"(?P<name>\S+) +manual +(?P<choice>/.*)"#, name: "${name|word}"}
	}
}
