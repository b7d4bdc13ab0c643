package alternative

// Prints a line for each link of the group whose alternative exists: its name, its path, its target, and the target in /etc/alternatives.
// update-alternatives reports only the last of these, and only for the main link.
let readLinks = #"""
	update-alternatives --query "$1" | while read -r name path; do
		case $name in Link:) name=$1 ;; Status:) break ;; *:) continue ;; esac
		if [ -e "/etc/alternatives/$name" ]; then
			printf '%s\t%s\t%s\t%s\n' "$name" "$path" "$(readlink "$path")" "$(readlink "/etc/alternatives/$name")"
		fi
	done
	"""#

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
	states: [
		{word: "absent", when: observed: null},
		{word: "present", when: observed: exists: true},
	]
	observe: program_query: scope: ["id"]
	apply: program_change: scope: ["id"]
	programs: {
		queries: groups: run: ["/usr/bin/update-alternatives", "--get-selections"]
		queries: group: run: ["/usr/bin/update-alternatives", "--query", "${name|word}"]
		queries: links: run: ["/bin/sh", "-c", readLinks, "links", "${name|word}"]
		changes: set: run: ["/usr/bin/update-alternatives", "--set", "${name|word}", "${choice|path}"]
		changes: auto: run: ["/usr/bin/update-alternatives", "--auto", "${name|word}"]
		list: {query: "groups", pattern: #"(?P<name>\S+) +manual +(?P<choice>/.*)"#, name: "${name|word}"}
	}
}
