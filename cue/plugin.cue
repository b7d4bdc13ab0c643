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
	// Leave out those that can change without affecting the action.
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
	// It may then supply what later resources lack. If it fails, the rest of its role is skipped.
	wide?: bool
	// What produces the content at the resource's path. The default follows from the capabilities.
	// Each value reads certain fields of the resource:
	//   - content, the default with file_replace, reads content, mode, owner and group.
	//   - env, with env_replace, reads vars, mode, owner and group.
	//   - lines, with line_write, reads the fields of the type line.
	//   - entry, with entry_write, reads format, section, key and value, as the type setting does.
	//   - symlink, with symlink_make, reads target, force, owner and group.
	//   - directory, with directory_make, reads only_declared, force, mode, owner and group.
	//   - download, with download, and git, with git_checkout, read the fields of those types.
	//   - apt_source reads the fields of that type. It needs file_replace, and is never the
	//     default.
	// Without this field, gyrum also interprets content, source, once, validate, idempotent, mode,
	// owner, user and group. If one of them means something else in your type, write "none".
	render?: "none" | "content" | "env" | "lines" | "entry" | "symlink" | "directory" | "download" | "apt_source" | "git"
	// Fields besides the renderer's that have the meaning they have in the built-in types, such as validate.
	// The list can name these fields:
	//   - source, once, validate, secrets, mode, owner and group are those of file.
	//   - recursive is that of directory, and password that of postgres_role.
	//   - unit_file, health, restart_on and reload_on are those of systemd_unit.
	//   - run_on, idempotent and user are those of command.
	//   - dialect is that of setting, and needs render: "entry". entry_remove then removes only the
	//     declared value, if the resource has one.
	interprets?: [...#field]
	// Checks against other resources and the host.
	//   - accounts rejects an owner, user, group or groups that another resource declares absent.
	//   - account_id rejects two resources with the same uid or gid.
	//   - membership rejects the removal of user from group if the user's resource lists the group.
	//   - ssh_key rejects a key that a user gets twice, or whose whole file another resource owns.
	//     It is the default for a type with ssh_key_write.
	//   - apt_repository rejects two sources with different keys for one repository.
	//   - nftables and ufw reject fields that are invalid for nftables_table and ufw_rule, and ufw
	//     also rules that contradict each other.
	//   - sysctl rejects a kernel parameter that another one would reset at boot.
	conflicts?: [..."accounts" | "account_id" | "membership" | "ssh_key" | "apt_repository" | "sysctl" | "nftables" | "ufw"]
	// The actions with which this type's may be performed together. It must fit owns, which also gives the default.
	batch?: "none" | "files" | "packages" | "units"
	// How undo and cleanup take a change back. restore: the engine reverts what the journal recorded. redeclare: the plugin applies the
	// resource with its earlier state. alter: the same, but nothing is created or removed. never: the resource is listed and left alone.
	// The default of undo is "restore". That is also the default of cleanup for a type that owns a
	// file, a directory, a package or a unit; for others, it is "never". To restore a package or a
	// unit, the observation must have the fields of the built-in type. A type with shared cannot
	// undo with "redeclare", because an undo restores a shared file as a whole.
	undo?:    "restore" | "redeclare" | "alter" | "never"
	cleanup?: "restore" | "redeclare" | "never"
	// The observed fields that undo: "redeclare" declares again.
	// Without them, an undo reverts only a creation or a removal. If the thing has values even
	// while it is absent, list state too, and observe state: "absent" with those values instead of
	// null.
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
			// Put # between several slots.
			name!: string
			// The fields that collect the values of several lines, and those that are true or false.
			lists?: [...#field]
			booleans?: [...#field]
			// The fields that are integers.
			integers?: [...#field]
			// Whether comparisons and dry runs skip the list, because they see the same state in files.
			adopt_only?: bool
			// A file without which the host has no instances, such as the program of a server.
			// The default is the query's program. Adopt uses the role of this file's package.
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
// In makes, the kinds of live state have these effects:
//   - kernel is a setting of the kernel. An apply expects that its earlier actions on files, units
//     and other settings may have changed it. The conflicts sysctl and ufw imply this kind.
//   - ruleset is an nftables table, which actions on units may change, and whose change may affect
//     nftables.service. The conflict nftables implies this kind.
//   - mount is a mount point. Resources at or below that path wait for this one.
//   - package_input is a package that reads the resource while it is installed, as with debconf.
//     The action runs before any installation, and its failure holds that package back.
//   - permissions is a path whose access the resource extends, as with acl. Another resource can
//     own the path, and a check does not warn about its ACL.
//   - compose_project is the directory of a project. gyrum reads the fields of the type compose,
//     lets Compose validate the files, and stops the project when it prunes the resource.
//   - database_grant is the role that has the privileges. They are revoked before it is dropped.
//   - database_role and database make an undo or a cleanup keep a role that is the owner of a
//     database that stays.
// If makes names a file, give the pattern of list a group for that field, so that adopt does not
// also declare the file.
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
