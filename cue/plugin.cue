package gyrum

// The manifest of a plugin, plugins/<type>/plugin.cue. It lists the capabilities that the plugin may use, and for each capability
// the fields of a resource that limit it.
#Plugin: {
	// The resource type, the name of the plugin's directory.
	type!: =~"^[a-z][a-z0-9_]*$"
	// The plugin's version. Raise it by one when the plugin makes other decisions than before.
	version!: int & >=1
	// The version of the interface between gyrum and the modules.
	abi!: 1
	// The verbs that the plugin may use in its decisions.
	verbs!: [...#Verb] & [_, ...]
	// The accepted decision record for the type: the name of its file in docs/adr/ without .md.
	decision!: =~"^[0-9]{4}-[a-z0-9-]+$"
	// The observed fields that enter the plan hash. Without this list all of them do.
	binds?: [...#field]
	// What a resource manages. Without this field it manages nothing that has a name on the host.
	owns?: #Thing & {kind!: #ownable}
	// Whether a resource owns only a part of a file, beside others that own other parts.
	shared?: bool
	// What comes into being with the resource besides what it owns.
	makes?: [...#Thing]
	// The declared fields that hold the path of a file without which the resource cannot work.
	uses?: [...#field]
	// Whether an action may change anything on the host, as a package's scripts may.
	wide?: bool
	// What produces the content at the resource's path. The default follows from the capabilities.
	render?: "none" | "content" | "env" | "lines" | "entry" | "symlink" | "directory" | "download" | "apt_source" | "git"
	// Fields besides the renderer's that have the meaning they have in the built-in types, such as validate.
	interprets?: [...#field]
	// Checks against other resources and the host.
	conflicts?: [..."accounts" | "account_id" | "membership" | "ssh_key" | "apt_repository" | "sysctl" | "nftables" | "ufw"]
	// The actions with which this type's may be performed together. It must fit owns, which also gives the default.
	batch?: "none" | "files" | "packages" | "units"
	// How undo and cleanup take a change back. restore: the engine reverts what the journal recorded. redeclare: the plugin applies the
	// resource with its earlier state. alter: the same, but nothing is created or removed. never: the resource is listed and left alone.
	undo?:    "restore" | "redeclare" | "alter" | "never"
	cleanup?: "restore" | "redeclare" | "never"
	// The observed fields that undo: "redeclare" declares again.
	restores?: [...#field]
	// How a hub names what a check has found. The first rule that matches counts; without one, the state is unknown.
	states?: [...{
		// The state. Without a word, it is unknown.
		word?: =~"^[a-z][a-z0-9-]{0,31}$"
		// The observed field that holds the version.
		version?: #field
		// What the observation must have. Without this field the rule always matches.
		when?: {observed?: #pattern, facts?: #pattern}
	}]
	// The commands that the capabilities program_query and program_change run.
	programs?: {
		// Commands that the kernel keeps from writing, by name.
		queries?: [#field]: {
			#Command

			// The one Unix socket to which the program may connect.
			socket?: =~"^/"
			// Input that is appended for each resource with a credential. The program prints 1 or 0 for each, and the plugin learns only that.
			match?: string
			// Input that takes the place of match in a scheduled check without the secret. The program prints one word that changes with the stored credential.
			verifier?: string
		}
		// Commands among which Diff chooses, by name.
		changes?: [#field]: {
			#Command

			// The slots that Diff fills, each with a regular expression for the whole value.
			chosen?: [#field]: string
			// The values that the resource must declare for the change to run.
			requires?: [#field]: string | bool
		}
		// How adopt, comparisons and dry runs find the instances of the type.
		list?: {
			// A query without slots.
			query!: #field
			// A regular expression for the lines of its output that describe an instance. Its named groups are fields.
			pattern!: string
			// The id without the type, with slots for these fields.
			name!: string
			// The fields that collect the values of several lines, and those that are true or false.
			lists?: [...#field]
			booleans?: [...#field]
			// The fields that are integers.
			integers?: [...#field]
			// Whether comparisons and dry runs skip the list, because they see the same state in files.
			adopt_only?: bool
			// A file without which the host has no instances, such as the program of a server.
			server?: =~"^/"
			// A query without slots. Each line of its output names something that the type cannot declare, which adopt lists.
			omitted?: #field
			// A comment for each adopted resource.
			note?: string
		}
	}
	// What observe.wasm may import from gyrum:read.
	observe!: #Capabilities
	// What apply.wasm may import from gyrum:read and gyrum:write.
	apply!: #Capabilities
}

// Capabilities by name. scope lists fields of the resource. A call may name only the values of these fields, such as the declared
// path.
#Capabilities: [=~"^[a-z][a-z0-9_]*$"]: scope!: [...#field]

// A program with its arguments and its standard input. Both can have slots, ${FIELD|KIND}.
#Command: {
	run!: [=~"^/", ...string]
	input?: string
}

// Something on a host that a declared field names.
#Thing: {
	kind!:  #ownable | "kernel" | "ruleset" | "database_role" | "database" | "database_grant" | "mount" | "package_input" | "permissions" | "compose_project"
	field!: #field
	// A declared field that, when it has a value, says that another thing takes this one's place.
	unless?: #field
}

// A record matches one that has at least its members. null, false and "" also match a missing member.
#pattern: null | bool | string | {[#field]: #pattern}

#ownable: "file" | "directory" | "unit" | "package" | "user" | "group"

#field: =~"^[a-z][a-z0-9_]*$"
