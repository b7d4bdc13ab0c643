package gyrum

import (
	"list"
	"strings"
)

// What each resource type declares. @restricts lists the fields whose omission allows more than a value could; they must not be empty.
#types: {
	[string]: {
		type!: string
		// What has to hold between the fields; each rule by its name.
		#rules?: [string]: #Rule
	}

	// A Debian package, managed with apt and dpkg.
	package: {
		@synonyms(apt, pkg, packages, deb)
		@restricts(version, url, deb)
		type!: "package"
		// package:<name>; optional.
		id?: "package:\(name)" | error("the id of a package is package:<name>, exactly")
		// The package's exact name, no pattern; `name:arch` names one architecture.
		name?: #PackageName | error("a Debian package name: lower-case letters, digits, + - and ., at least two")
		// Several packages, in place of `name`. Each becomes a resource with the other fields.
		names?: [...#PackageName | error("a Debian package name: lower-case letters, digits, + - and ., at least two")]
		// `present` accepts any installed version; anything else is an exact Debian version.
		version: *"present" | =~"^([0-9]+:)?[0-9][A-Za-z0-9.+~:-]*$" | error("present, or an exact Debian version in quotes")
		// The URL of a .deb file to install, in place of the package from a repository. It is fetched only during an apply.
		url?: =~"^https?://[!-~]+$" & !~#passwordURLs | error("a URL without a password that begins with https:// or http://")
		// The path of a .deb file on the host, in place of `url`. It is read only during an apply.
		deb?: #Path | error("an absolute path, without .. elements or NUL")
		// The digest of the .deb file, as sha256sum prints it.
		sha256?: =~"^[0-9a-f]{64}$" | error("64 hexadecimal digits in lower case, as sha256sum prints them")
		// Whether the package is held back from system upgrades. gyrum still applies the declared version. Unmanaged if omitted.
		hold?: bool | error("true or false, without quotes")
		// Whether removal also deletes the configuration files.
		purge?: bool | error("true or false, without quotes")
		// Whether apt also installs recommended packages when it installs or upgrades this one. If omitted, apt's configuration decides.
		recommends?: bool | error("true or false, without quotes")
		// Other packages that serve as well. If the host has or declares one of them, this package is not installed.
		satisfied_by?: [...#PackageName | error("a Debian package name: lower-case letters, digits, + - and ., at least two")]
		// Another declared package, which takes the place of this one on a host where apt can install only that one.
		fallback?: #PackageName | error("a Debian package name: lower-case letters, digits, + - and ., at least two")
		// Whether the package should be installed.
		state: *"present" | "absent" | error("present or absent")

		#rules: {
			name: {need: ["name", "names"], message: "name or names is required", hint: "give name: a Debian package name, or names: a list of them"}
			both: {refuse: "names", beside: "name", message: "name and names together", hint: "keep one"}
			id: {refuse: "id", beside: "names", message: "an id together with names", hint: "leave the id out; each package has the id package:<name>"}
			version: {refuse: "version", when: state: "absent", message: "a version together with state: absent", hint: "leave the version out"}
			sha256: {need: ["sha256"], beside: "url", message: "url needs sha256", hint: "run gyrum pin, or give sha256: the digest that sha256sum prints for the file"}
			url: {need: ["url", "deb"], beside: "sha256", message: "sha256 needs url or deb", hint: "give url: the URL of the .deb file, or deb: its path on the host"}
			debDigest: {need: ["sha256"], beside: "deb", message: "deb needs sha256", hint: "give sha256: the digest that sha256sum prints for the file"}
			debAndURL: {refuse: "deb", beside: "url", message: "deb and url together", hint: "keep one"}
			debNames: {refuse: "deb", beside: "names", message: "deb together with names", hint: "give name: the package in the file"}
			debState: {refuse: "deb", when: state: "absent", message: "deb together with state: absent", hint: "leave deb and sha256 out"}
			names: {refuse: "url", beside: "names", message: "url together with names", hint: "give name: the package in the file"}
			state: {refuse: "url", when: state: "absent", message: "url together with state: absent", hint: "leave url and sha256 out"}
			hold: {refuse: "hold", when: state: "absent", message: "hold together with state: absent", hint: "leave hold out"}
			recommends: {refuse: "recommends", when: state: "absent", message: "recommends together with state: absent", hint: "leave recommends out"}
			satisfiedBy: {refuse: "satisfied_by", when: state: "absent", message: "satisfied_by together with state: absent", hint: "leave satisfied_by out"}
			fallback: {refuse: "fallback", when: state: "absent", message: "fallback together with state: absent", hint: "leave fallback out"}
			fallbackFile: {refuse: "fallback", beside: "sha256", message: "fallback together with a .deb file", hint: "leave fallback out"}
			purge: {refuse: "purge", when: state: "present", message: "purge without state: absent", hint: "write state: absent, or leave purge out"}
		}
	}

	// A regular file.
	file: {
		@synonyms(copy, template)
		@restricts(once, mode, validate)
		type!: "file"
		// file:<path>; optional.
		id?: "file:\(path)" | error("the id of a file is file:<path>, exactly")
		// The file's path.
		path!: #Path | error("an absolute path below /, without .. elements or NUL")
		// The content, byte for byte: a string, or {secret_ref: provider:name}.
		content?: #Text | #SecretRef | error("a string without a literal secret (R11), or {secret_ref: \"provider:name\"}; quote what looks like a number")
		// The file to copy from the role's files directory. Without content or source, the file must exist, and only the given mode, owner and group are managed.
		source?: #Source | error("R10: a path relative to the role's files directory, without . or .. elements")
		// Secrets by name, for `${secret:NAME}` in the content or source.
		secrets?: #Secrets | error("a mapping of secrets, NAME: {secret_ref: \"provider:name\"} each")
		// Write the content only if the file is missing. Mode and ownership are still managed.
		once?: bool | error("true or false, without quotes")
		// Permission bits, or `keep`.
		mode: *"0644" | #ModeOrKeep | error("a quoted octal string such as \"0644\"")
		// The owning user, or `keep`.
		owner: *"root" | #Account | error("a user or group name, or a numeric id below 4294967295, in quotes")
		// The owning group, or `keep`.
		group: *"root" | #Account | error("a user or group name, or a numeric id below 4294967295, in quotes")
		// A command that validates the new file before it is installed, such as `visudo -c`; written like `run`. If it fails, nothing changes.
		validate?: #Run | error("a string for /bin/sh -c, or a list of strings run without a shell; no literal secret (R11)")
		// Whether missing parent directories are created, with mode 0755 and the owner and group of the directory above. Existing ones are never changed.
		parents?: bool | error("true or false, without quotes")
		// With false, the services that read the path do not test a change of it. A declared validator still runs.
		test_readers?: bool | error("true or false, without quotes")
		// Whether the file should exist.
		state: *"present" | "absent" | error("present or absent")

		#rules: {
			content: {
				need: ["content", "source", "mode", "owner", "group"], when: state: "present"
				message: "nothing of the file is declared"
				hint:    "give content: \"...\" or source: a path in the role's files directory; an empty file is content: \"\". For an existing file, give mode, owner or group"
			}
			both: {refuse: "source", beside: "content", message: "content and source together", hint: "keep one"}
			validate: {program: "validate", message: "the program's name is empty", hint: "name the program first, its arguments after it", brief: "the list's first string is the program, and not empty"}
		}
	}

	// A directory and, optionally, its contents.
	directory: {
		@synonyms(dir, folder)
		@restricts(directory_mode, file_mode, mode)
		type!: "directory"
		// directory:<path>; optional.
		id?: "directory:\(path)" | error("the id of a directory is directory:<path>, exactly")
		// The directory's path.
		path!: #Directory | error("an absolute path, without .. elements or NUL")
		// A directory tree to copy from the role's files directory. Its entries become resources under the path.
		source?: #Source | error("R10: a path relative to the role's files directory, without . or .. elements")
		// Permission bits of the files that source declares or, without source, of the files that `recursive` covers; or `keep`.
		file_mode?: #ModeOrKeep | error("a quoted octal string such as \"0644\"")
		// Permission bits of those files that `recursive` covers and that are executable, in place of `file_mode`; like the X of chmod.
		executable_mode?: =~"^0[1357][0-7]{2}$" | error("a quoted octal string such as \"0750\" that lets the owner execute, without a set-id bit")
		// Permission bits of the subdirectories that `recursive` covers, or `keep`.
		directory_mode?: #ModeOrKeep | error("a quoted octal string such as \"0644\"")
		// Whether files and links in the directory are removed if no resource of the host declares them.
		only_declared?: bool | error("true or false, without quotes")
		// Allow recursive removal: of this directory if it is declared absent, and of subdirectories that only_declared finds.
		force?: bool | error("true or false, without quotes")
		// Permission bits, or `keep`.
		mode: *"0755" | #ModeOrKeep | error("a quoted octal string such as \"0644\"")
		// The owning user, or `keep`.
		owner: *"root" | #Account | error("a user or group name, or a numeric id below 4294967295, in quotes")
		// The owning group, or `keep`.
		group: *"root" | #Account | error("a user or group name, or a numeric id below 4294967295, in quotes")
		// Whether owner and group also apply to everything inside that no other resource manages. `mode` does not; see `file_mode` and `directory_mode`.
		recursive?: bool | error("true or false, without quotes")
		// Whether missing parent directories are created, with mode 0755 and the owner and group of the directory above. Existing ones are never changed.
		parents?: bool | error("true or false, without quotes")
		// With false, the services that read the path do not test a change of it. A declared validator still runs.
		test_readers?: bool | error("true or false, without quotes")
		// Whether the directory should exist; without force, only an empty one is removed.
		state: *"present" | "absent" | error("present or absent")

		#rules: {
			source: {refuse: "source", when: state: "absent", message: "a source together with state: absent", hint: "leave the source out"}
			mode: {
				refuse: "path", matching: "^/+(tmp|var/tmp|dev/shm)/*$", when: mode: "0755"
				message: "with the default mode, only root could write to this directory", hint: "write mode: \"1777\""
			}
			state: {
				refuse: "path", matching: "^/+((bin|boot|dev|etc|home|lib(32|64|x32)?|media|mnt|opt|proc|root|run|sbin|srv|sys|tmp|usr|var|usr/(bin|include|lib(32|64|x32|exec)?|local|sbin|share)|var/(cache|lib|log|mail|spool|tmp)|var/lib/(apt|dpkg|systemd)|etc/(alternatives|apt|default|init\\.d|pam\\.d|ssh|ssl|ssl/certs|systemd|systemd/system))/*)?$"
				when: state: "absent"
				message: "the system needs this directory, so gyrum does not remove it"
				hint:    "name a directory that belongs to the role"
			}
			recursive: {
				refuse: "path", matching: "^(/(\\.?/)*(bin|boot|dev|etc|home|lib(32|64|x32)?|proc|run|sbin|sys|tmp|usr|var|usr/(\\.?/)*(bin|include|lib(32|64|x32|exec)?|sbin|share)|var/(\\.?/)*(cache|lib|log|mail|spool|tmp)))?(/\\.?)*$"
				when: recursive: true
				message: "packages share this directory, so gyrum does not change the owner of everything in it"
				hint:    "name a directory that belongs to the role"
			}
			only_declared: {
				refuse: "path", matching: "^/+([^/]+|usr/[^/]+|var/[^/]+|etc/(alternatives|default|init\\.d|pam\\.d|ssl|ssl/certs|systemd|systemd/system))/*$"
				when: only_declared: true
				message: "packages share this directory, so gyrum does not remove what is not declared in it"
				hint:    "leave only_declared out, or name a directory that belongs to the role"
				brief:   "packages share this directory; leave only_declared out"
			}
		}
	}

	// A systemd unit: whether it runs, and whether it is started at boot.
	systemd_unit: {
		@synonyms(service, systemd, unit, timer, socket)
		@restricts(validate)
		type!: "systemd_unit"
		// systemd_unit:<name>; optional.
		id?: "systemd_unit:\(name)" | error("the id of a unit is systemd_unit:<name>, exactly")
		// The unit's name with its suffix.
		name!: =~"^[A-Za-z0-9:_.\\\\@-]{1,240}\\.(service|timer|socket|path|mount|automount|target|slice)$" | error("a unit name with its suffix: .service, .timer, .socket, .path, .mount, .automount, .target or .slice")
		// Whether the unit should be running; unmanaged if omitted.
		state?: "started" | "stopped" | error("started or stopped")
		// Whether the unit should start at boot; unmanaged if omitted.
		enabled?: bool | error("true or false, without quotes")
		// The path of the unit's file, which must exist. It must come from a package, or from a file resource in this role or a required one.
		unit_file?: #Path | error("an absolute path, without .. elements or NUL")
		// Ids of resources whose change restarts the unit, or patterns such as `file:/etc/nginx/**`.
		restart_on?: [...#RestartOn]
		// The same for resources whose change reloads the unit, as `systemctl reload` does.
		reload_on?: [...#RestartOn]
		// With true, nothing can start the unit, and it need not exist. With false, a mask is removed. Unmanaged if omitted.
		masked?: bool | error("true or false, without quotes")
		// A command that validates the unit's configuration before changed files are installed, such as `nginx -t`; written like `run`.
		// It runs when `unit_file` or a file that is an input of the unit changes. If it fails, none of them changes, and the unit keeps running.
		validate?: #Run | error("a string for /bin/sh -c, or a list of strings run without a shell; no literal secret (R11)")
		// A probe on this host that the running unit must pass. An apply waits for it, and a check reports a failure as drift.
		health?: #Health | error("{tcp: PORT}, {http: \"http://127.0.0.1:PORT/PATH\"} or {run: COMMAND}, optionally with address, status, user, timeout and listener")

		#rules: {
			state: {need: ["state", "enabled", "masked"], message: "state, enabled or masked is required", hint: "give state: started or stopped, enabled: true or false"}
			masked: {refuse: "state", matching: "^started$", when: masked: true, message: "a masked unit cannot be started", hint: "write stopped, or leave state out"}
			boot: {refuse: "enabled", when: masked: true, message: "enabled together with masked: true", hint: "leave enabled out; a masked unit is never started at boot"}
			validate: {program: "validate", message: "the program's name is empty", hint: "name the program first, its arguments after it", brief: "the list's first string is the program, and not empty"}
			health: {refuse: "health", when: state: "stopped", message: "health together with state: stopped", hint: "leave health out"}
			probed: {need: ["state"], beside: "health", message: "health needs state: started", hint: "give state: started"}
			probe: {need: ["health.tcp", "health.http", "health.run"], beside: "health", message: "health needs tcp, http or run", hint: "give tcp: a port, http: a URL, or run: a command"}
			run: {program: "health.run", message: "the program's name is empty", hint: "name the program first, its arguments after it", brief: "the list's first string is the program, and not empty"}
			user: {need: ["health.run"], beside: "health.user", message: "user needs run", hint: "give run: a command"}
			listener: {need: ["health.tcp", "health.http"], beside: "health.listener", message: "listener needs tcp or http", hint: "give tcp: a port, or http: a URL"}
			address: {need: ["health.tcp"], beside: "health.address", message: "address needs tcp", hint: "give tcp: a port; for http, write the address into the URL"}
			status: {need: ["health.http"], beside: "health.status", message: "status needs http", hint: "give http: a URL"}
			instance: {
				refuse: "name", matching: "^(.*@)(\\.[a-z]+)$", when: state: "started"
				message: "a template cannot be started"
				hint:    "name an instance, such as ${1}instance$2"
				brief:   "a template cannot be started; name an instance such as name@instance.service"
			}
		}
	}

	// An environment file for systemd's EnvironmentFile=.
	env: {
		@synonyms(environment, envfile)
		@restricts(mode, validate)
		type!: "env"
		// env:<path>; optional.
		id?: "env:\(path)" | error("the id of an env file is env:<path>, exactly")
		// The file's path.
		path!: #Path | error("an absolute path below /, without .. elements or NUL")
		// The variables: a string each, or {secret_ref: provider:name}.
		vars?: #Vars | error("a mapping of variables, NAME: \"value\" each")
		// Permission bits, or `keep`.
		mode: *"0640" | #ModeOrKeep | error("a quoted octal string such as \"0644\"")
		// The owning user, or `keep`.
		owner: *"root" | #Account | error("a user or group name, or a numeric id below 4294967295, in quotes")
		// The owning group, or `keep`.
		group: *"root" | #Account | error("a user or group name, or a numeric id below 4294967295, in quotes")
		// A command that validates the new file before it is installed, such as `visudo -c`; written like `run`. If it fails, nothing changes.
		validate?: #Run | error("a string for /bin/sh -c, or a list of strings run without a shell; no literal secret (R11)")
		// Whether missing parent directories are created, with mode 0755 and the owner and group of the directory above. Existing ones are never changed.
		parents?: bool | error("true or false, without quotes")
		// With false, the services that read the path do not test a change of it. A declared validator still runs.
		test_readers?: bool | error("true or false, without quotes")
		// Whether the file should exist.
		state: *"present" | "absent" | error("present or absent")

		#rules: {
			vars: {need: ["vars"], when: state: "present", message: "vars is required", hint: "give vars: {NAME: value}; a file without variables is vars: {}"}
			validate: {program: "validate", message: "the program's name is empty", hint: "name the program first, its arguments after it", brief: "the list's first string is the program, and not empty"}
		}
	}

	// A command, run when the path in `creates` is missing, the one in `removes` exists, or something in `run_on` has changed.
	command: {
		@synonyms(exec, shell, script)
		@restricts(user, cwd)
		type!: "command"
		// command:<slug>; a command has no natural key, so it is required.
		id!: =~"^command:[A-Za-z0-9][A-Za-z0-9._-]{0,99}$" | error("command:<slug> of letters, digits, dots, hyphens and underscores")
		// What to run: a string, by /bin/sh -c, or a list of program and arguments, without a shell.
		run!: #Run | error("a string for /bin/sh -c, or a list of strings run without a shell; no literal secret (R11)")
		// A path that the command creates. The command is run when it is missing.
		creates?: #Directory & !~"[*?\\[\\]]" | error("one absolute path, not a pattern, without .. elements")
		// A path that the command removes. The command is run when it exists.
		removes?: #Path & !~"[*?\\[\\]]" | error("one absolute path below /, not a pattern, without .. elements")
		// Ids of resources, or patterns such as `file:/etc/app/**`. The command is run when one of them, or the command itself, differs
		// from the last successful run.
		run_on?: [...#RestartOn]
		// The user who runs the command; by default, root.
		user?: #ExistingAccount | error("the name of a user")
		// With true, the command is run only if `creates`, `removes` or `run_on` asks for it. With false, every apply runs it.
		idempotent: *true | bool | error("true or false, without quotes")
		// Why every apply has to run the command; only with `idempotent: false`. Reports show it.
		reason?: #Sentence | error("a sentence, without a literal secret (R11)")
		// How long the command may take, such as 90s, 10m or 1h30m.
		timeout: *"10m" | (=~"^([1-9][0-9]{0,3}h)?([1-9][0-9]{0,4}m)?([1-9][0-9]{0,6}s)?([1-9][0-9]{0,8}ms)?$" & !="") | error("a duration such as \"90s\", \"10m\" or \"1h30m\"")
		// Environment variables in addition to PATH, HOME and LANG.
		env?: #Plain | error("a mapping of variables, NAME: \"value\" each")
		// The working directory.
		cwd?: #Directory | error("an absolute path, without .. elements or NUL")

		#rules: {
			creates: {need: ["creates", "removes", "run_on"], when: idempotent: true, message: "creates, removes or run_on is required, unless idempotent is false", hint: "name the path that exists once the command has run"}
			reason: {refuse: "reason", when: idempotent: true, message: "a reason without idempotent: false", hint: "write idempotent: false if every apply has to run the command; else leave the reason out", brief: "a reason without idempotent: false; keep both or neither"}
			run: {program: "run", message: "the program's name is empty", hint: "name the program first, its arguments after it", brief: "the list's first string is the program, and not empty"}
		}
	}

	// A symbolic link. Its target is not managed.
	symlink: {
		@synonyms(link)
		type!: "symlink"
		// symlink:<path>; optional.
		id?: "symlink:\(path)" | error("the id of a symlink is symlink:<path>, exactly")
		// The link's path.
		path!: #Path | error("an absolute path below /, without .. elements or NUL")
		// The path that the link points to, absolute or relative to the link's directory. It need not exist.
		target?: =~"^[^\\x00]+$" | error("the link target, not empty and without NUL")
		// Whether to replace a regular file at the path.
		force?: bool | error("true or false, without quotes")
		// The link's owning user.
		owner: *"root" | #Account | error("a user or group name, or a numeric id below 4294967295, in quotes")
		// The link's owning group.
		group: *"root" | #Account | error("a user or group name, or a numeric id below 4294967295, in quotes")
		// Whether missing parent directories are created, with mode 0755 and the owner and group of the directory above. Existing ones are never changed.
		parents?: bool | error("true or false, without quotes")
		// With false, the services that read the path do not test a change of it. A declared validator still runs.
		test_readers?: bool | error("true or false, without quotes")
		// Whether the link should exist; only the link is removed.
		state: *"present" | "absent" | error("present or absent")

		#rules: {
			target: {need: ["target"], when: state: "present", message: "target is required", hint: "give target, or state: absent to remove the link"}
		}
	}

	// A group, without its members.
	group: {
		type!: "group"
		// group:<name>; optional.
		id?: "group:\(name)" | error("the id of a group is group:<name>, exactly")
		// The group's name.
		name!: #AccountName | error("a lower-case letter or underscore, then lower-case letters, digits, dots, underscores and hyphens, at most 32")
		// The group's id; if omitted, the system chooses one.
		gid?: int & >=0 & <=4294967294 | error("an integer from 0 to 4294967294, without quotes")
		// Whether a new group's id is chosen from the range for system accounts; used only at creation.
		system: *false | bool | error("true or false, without quotes")
		// Whether the group should exist.
		state: *"present" | "absent" | error("present or absent")
	}

	// A user account.
	user: {
		@synonyms(account)
		@restricts(groups, shell, locked, expires, state)
		type!: "user"
		// user:<name>; optional.
		id?: "user:\(name)" | error("the id of a user is user:<name>, exactly")
		// The user's name.
		name!: #AccountName | error("a lower-case letter or underscore, then lower-case letters, digits, dots, underscores and hyphens, at most 32")
		// The user's id; if omitted, the system chooses one.
		uid?: int & >=0 & <=4294967294 | error("an integer from 0 to 4294967294, without quotes")
		// The primary group; if omitted, a new user gets a group with the same name.
		group?: #Account | error("a user or group name, or a numeric id below 4294967295, in quotes")
		// The supplementary groups, exactly these; unmanaged if omitted.
		groups?: [...#ExistingAccount | error("the name of a group")]
		// The path of the home directory. gyrum never moves a home directory.
		home?: #Directory & !~"[\\x00-\\x1f\\x7f:]" | error("an absolute path, without .. elements, colons or control characters")
		// Whether a missing home directory is created, empty and with mode 0700, along with its parents. An existing one is never changed. With `system: true`, it needs `home`.
		create_home?: bool | error("true or false, without quotes")
		// The login shell.
		shell?: #Path & !~"[\\x00-\\x1f\\x7f:]" | error("an absolute path, without .. elements, colons or control characters")
		// The GECOS field, such as the full name.
		comment?: #Text & !~"[:\\x00-\\x1f\\x7f]" | error("a string without colons, control characters and literal secrets (R11)")
		// A secret reference to the password hash, as printed by mkpasswd. Unmanaged if omitted.
		password?: {secret_ref!: #Reference | error("R11: file:/absolute/path, credential:NAME, age:path/in/catalog or exec:NAME")} | error("R11: {secret_ref: \"provider:name\"}, referring to the password hash")
		// Whether the password is locked; unmanaged if omitted. SSH keys still work, unless sshd has `UsePAM no`.
		locked?: bool | error("true or false, without quotes")
		// The account's expiry date, such as "2027-12-31", or never. Logins fail from that date. Unmanaged if omitted.
		expires?: =~"^([0-9]{4}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])|never)$" & !~#missingDays | error("a date in quotes, such as \"2027-12-31\", or never")
		// Whether a new user is a system account; used only at creation.
		system: *false | bool | error("true or false, without quotes")
		// Whether the user should exist; its home directory stays.
		state: *"present" | "absent" | error("present or absent")

		#rules: {
			home: {
				need: ["home"], when: create_home: true, beside: "system"
				message: "a system account needs home for create_home"
				hint:    "give home: the directory's path, such as /var/lib/NAME"
			}
			nonexistent: {
				refuse: "home", matching: "^/+nonexistent(/.*)?$", when: create_home: true
				message: "/nonexistent must not exist, because system accounts share it", hint: "name another home, or leave create_home out"
			}
		}
	}

	// A file or unpacked archive from a URL, pinned by its digest.
	download: {
		@synonyms(get_url, unarchive, archive, remote_file)
		@restricts(mode)
		type!: "download"
		// download:<path>; optional.
		id?: "download:\(path)" | error("the id of a download is download:<path>, exactly")
		// The path of the file, or the directory to unpack into.
		path!: #Path | error("an absolute path below /, without .. elements or NUL")
		// The URL. It is fetched only during an apply.
		url?: =~"^https?://[!-~]+$" & !~#passwordURLs | error("a URL without a password that begins with https:// or http://")
		// The digest of the file or the archive, as sha256sum prints it.
		sha256?: =~"^[0-9a-f]{64}$" | error("64 hexadecimal digits in lower case, as sha256sum prints them")
		// Whether the file is an archive (zip, or tar, also compressed) that is unpacked at the path. Resources declared inside it take precedence.
		unpack?: bool | error("true or false, without quotes")
		// The number of leading path components to strip from archive entries.
		strip?: int & >=0 & <=9 | error("an integer from 0 to 9, without quotes")
		// Permission bits of the file, or of the directory itself.
		mode: *"0755" | #Mode | error("a quoted octal string such as \"0644\"")
		// The owning user.
		owner: *"root" | #Account | error("a user or group name, or a numeric id below 4294967295, in quotes")
		// The owning group.
		group: *"root" | #Account | error("a user or group name, or a numeric id below 4294967295, in quotes")
		// Whether missing parent directories are created, with mode 0755 and the owner and group of the directory above. Existing ones are never changed.
		parents?: bool | error("true or false, without quotes")
		// With false, the services that read the path do not test a change of it. A declared validator still runs.
		test_readers?: bool | error("true or false, without quotes")
		// Whether the file or the directory should exist.
		state: *"present" | "absent" | error("present or absent")

		#rules: {
			url: {need: ["url"], when: state: "present", message: "url is required", hint: "give url: the file's URL"}
			sha256: {need: ["sha256"], when: state: "present", message: "sha256 is required", hint: "run gyrum pin, or give sha256: the digest that sha256sum prints for the file"}
		}
	}

	// The membership of one user in one group. Other memberships of both are left alone.
	membership: {
		@synonyms(group_member, user_group)
		@restricts(state)
		type!: "membership"
		// membership:<user>#<group>; optional.
		id?: "membership:\(user)#\(group)" | error("the id of a membership is membership:<user>#<group>, exactly")
		// The user.
		user!: #ExistingAccount | error("the name of a user")
		// The group.
		group!: #ExistingAccount | error("the name of a group")
		// Whether the user should be a member.
		state: *"present" | "absent" | error("present or absent")
	}

	// An authorized SSH key for a user.
	ssh_key: {
		@synonyms(authorized_key, ssh_authorized_key)
		@restricts(state)
		type!: "ssh_key"
		// ssh_key:<user>#<name>; optional.
		id?: "ssh_key:\(user)#\(name)" | error("the id of an SSH key is ssh_key:<user>#<name>, exactly")
		// The user who can log in.
		user!: #ExistingAccount | error("the name of a user")
		// A name for the key, unique for the user. gyrum does not write it into the file.
		name!: =~"^[A-Za-z0-9][A-Za-z0-9._@-]{0,99}$" | error("letters, digits, dots, hyphens, underscores and @")
		// The line for authorized_keys: options if there are any, the type of the key, the key, and a comment.
		key!: #Text & =~"^([!-~]([ -~]*[!-~])? )?(ssh-(rsa|ed25519)|ecdsa-sha2-nistp(256|384|521)|sk-(ssh-ed25519|ecdsa-sha2-nistp256)@openssh\\.com) [A-Za-z0-9+/]{40,}={0,3}( [^\\x00-\\x1f\\x7f]*)?$" | error("a public key on one line, without a line break at its end, such as ssh-ed25519 AAAA... name")
		// Whether the key should exist.
		state: *"present" | "absent" | error("present or absent")
	}

	// A line or block in an otherwise unmanaged file.
	line: {
		@synonyms(blockinfile, lineinfile)
		@restricts(match, after, before, validate)
		type!: "line"
		// line:<path>#<key>; optional.
		id?: "line:\(path)#\(key)" | error("the id of a line is line:<path>#<key>, exactly")
		// The file. A file resource can have the same path if it manages only mode and owner, or writes the content once.
		path!: #Path | error("an absolute path below /, without .. elements or NUL")
		// A name for the line, unique within the file. It appears in the file only in block markers.
		key!: =~"^[A-Za-z0-9][A-Za-z0-9._-]{0,99}$" | error("letters, digits, dots, hyphens and underscores")
		// The text of the line, without a line break. To remove lines, match is enough.
		line?: #Text & !~"[\\x00-\\x08\\x0a-\\x1f\\x7f]" | error("a string without line breaks, control characters and literal secrets (R11)")
		// Multiple lines, enclosed in marker comments.
		block?: #Text & !~"[\\x00-\\x08\\x0b-\\x1f\\x7f]" & !="" | error("a string without control characters and literal secrets (R11), not empty")
		// Secrets by name, for `${secret:NAME}` in the line or block.
		secrets?: #Secrets | error("a mapping of secrets, NAME: {secret_ref: \"provider:name\"} each")
		// The comment prefix for block markers; by default #.
		comment?: =~"^[!-~]{1,10}$" | error("the characters that begin a comment, such as # or //")
		// Permission bits of the file if it does not exist yet. Without this field, another resource has to create the file.
		create?: #Mode | error("a quoted octal string such as \"0644\"")
		// A regular expression (RE2) that selects the line to replace.
		match?: !="" | error("a regular expression (RE2)")
		// A regular expression that matches exactly one line. A new line is added after that line; by default, at the end of the file.
		after?: !="" | error("a regular expression (RE2)")
		// A regular expression that matches exactly one line. A new line is added before that line.
		before?: !="" | error("a regular expression (RE2)")
		// A command that validates the new file before it is installed, such as `visudo -c`; written like `run`. If it fails, nothing changes.
		validate?: #Run | error("a string for /bin/sh -c, or a list of strings run without a shell; no literal secret (R11)")
		// With false, the services that read the path do not test a change of it. A declared validator still runs.
		test_readers?: bool | error("true or false, without quotes")
		// Whether the line should exist.
		state: *"present" | "absent" | error("present or absent")

		#rules: {
			line: {need: ["line", "block"], when: state: "present", message: "line or block is required", hint: "give line: the text of one line, or block: several lines"}
			absent: {need: ["line", "match", "block"], when: state: "absent", message: "line, match or block is required", hint: "give match: an expression that finds the lines to remove, or line: their text"}
			block: {refuse: "block", beside: "line", message: "line and block together", hint: "keep one"}
			block_match: {refuse: "match", beside: "block", message: "match together with block", hint: "leave match out; gyrum finds the block by the comments around it", brief: "match together with block; leave match out"}
			both: {refuse: "after", beside: "before", message: "after and before together", hint: "keep one"}
			validate: {program: "validate", message: "the program's name is empty", hint: "name the program first, its arguments after it", brief: "the list's first string is the program, and not empty"}
			for field in ["match", "after", "before"] {
				(field): {
					expression: field
					message:    "\(field) is not a regular expression (RE2)"
					hint:       "see https://github.com/google/re2/wiki/Syntax; special characters are escaped by a backslash"
				}
			}
		}
	}

	// An apt repository and its signing key.
	apt_source: {
		@synonyms(apt_repository, repository, deb822_repository, apt_repo, repo)
		@restricts(mode, state)
		type!: "apt_source"
		// apt_source:<path>; optional.
		id?: "apt_source:\(path)" | error("the id of an apt source is apt_source:<path>, exactly")
		// The path of the .sources file.
		path!: =~"^/etc/apt/sources\\.list\\.d/[A-Za-z0-9_.-]+\\.sources$" | error("/etc/apt/sources.list.d/NAME.sources")
		// The repository URLs.
		uris?: list.MinItems(1) & [...(=~"^(https?|file|copy|mirror(\\+[a-z]+)?|tor(\\+[a-z]+)?):/[!-~]+$" & !~#passwordURLs) | error("a URL without a password, such as https://example.org/debian")]
		// The suites, such as bookworm; ./ for a repository without suites.
		suites?: list.MinItems(1) & [...=~"^[!-~]+$" | error("a suite, such as bookworm")]
		// The components, such as main; none for a repository without suites.
		components?: [...=~"^[!-~]+$" | error("a component, such as main")]
		// The architectures; if omitted, those of the host.
		architectures?: [...=~"^[a-z0-9-]+$" | error("an architecture, such as amd64")]
		// The public key of the repository, a file in the role's files directory. It is valid for this source alone.
		key?: #Source | error("R10: a path relative to the role's files directory, without . or .. elements")
		// The URL from which `gyrum pin` fetches the file `key`. Checks and applies do not use it.
		key_url?: =~"^https?://[!-~]+$" & !~#passwordURLs | error("a URL without a password that begins with https:// or http://")
		// The digest that the file `key` must have. `gyrum pin` writes it.
		key_sha256?: =~"^[0-9a-f]{64}$" | error("64 hexadecimal digits in lower case, as sha256sum prints them")
		// Permission bits.
		mode: *"0644" | #Mode | error("a quoted octal string such as \"0644\"")
		// The owning user.
		owner: *"root" | #Account | error("a user or group name, or a numeric id below 4294967295, in quotes")
		// The owning group.
		group: *"root" | #Account | error("a user or group name, or a numeric id below 4294967295, in quotes")
		// Whether the source should exist.
		state: *"present" | "absent" | error("present or absent")

		#rules: {
			uris: {need: ["uris"], when: state: "present", message: "uris is required", hint: "give uris: [the repository URL]"}
			suites: {need: ["suites"], when: state: "present", message: "suites is required", hint: "give suites: [the suite, such as bookworm]"}
			key: {need: ["key"], when: state: "present", message: "key is required", hint: "save the repository's public key in the role's files directory, and give key: its name; or give key_url and run gyrum pin"}
		}
	}

	// A scheduled command, in its own file in /etc/cron.d.
	cron_job: {
		@synonyms(cron, crontab)
		@restricts(user, mode)
		type!: "cron_job"
		// cron_job:<name>; optional.
		id?: "cron_job:\(name)" | error("the id of a cron job is cron_job:<name>, exactly")
		// The name of the file in /etc/cron.d.
		name!: =~"^[A-Za-z0-9][A-Za-z0-9_-]{0,99}$" | error("at most 100 letters, digits, hyphens and underscores; cron ignores a file with a dot in its name")
		// When the command runs, as in crontab(5), in the host's time zone.
		schedule?: #CronSchedule | error("a quoted schedule such as \"30 2 * * mon-fri\" or \"@daily\": minute 0-59, hour 0-23, day 1-31, month 1-12, weekday 0-7; ranges ascend")
		// The user who runs the command.
		user: *"root" | #ExistingAccount | error("the name of a user")
		// A command for /bin/sh. The shell gets it as written, so do not escape `%`.
		command?: #Text & =~"^[^ \\t\\x00-\\x1f\\x7f][^\\x00-\\x08\\x0a-\\x1f\\x7f]{0,997}\\n?$" | error("one line of at most 998 characters, without leading space or a literal secret (R11)")
		// The directories in which the shell looks for programs (PATH). If omitted, cron uses /usr/bin:/bin.
		search_path?: =~"^/[A-Za-z0-9_./@+-]*(:/[A-Za-z0-9_./@+-]*)*$" & =~"^.{1,900}$" | error("absolute directories with colons between them, such as /usr/local/bin:/usr/sbin:/usr/bin")
		// The comment lines at the top of the file, in place of "# Managed by gyrum."; empty for none.
		header?: #Text & =~"^((#[^\\x00-\\x08\\x0a-\\x1f\\x7f]*)?\\n)*$" | error("lines that begin with #, each with its line break, without a literal secret (R11)")
		// Permission bits of the file.
		mode: *"0644" | "0600" | error("\"0644\" or \"0600\"")
		// The owner of the file. cron requires root.
		owner: *"root" | error("root; user says who runs the command")
		// The group of the file.
		group: *"root" | error("root")
		// Whether the job exists.
		state: *"present" | "absent" | error("present or absent")
		// The file. It is derived, so omit it.
		path: "/etc/cron.d/\(name)"
		// The content of the file. It is derived, so omit it.
		content?: "\(*("" + header + "") | "# Managed by gyrum.\n")\(*("PATH=" + search_path + "\n") | "")\(schedule) \(user) \(strings.Replace(strings.Replace(strings.Replace(command, "\n", "", -1), "\\", "\\\\", -1), "%", "\\%", -1))\n"

		#rules: {
			schedule: {need: ["schedule"], when: state: "present", message: "schedule is required", hint: "give schedule: \"30 2 * * *\""}
			command: {need: ["command"], when: state: "present", message: "command is required", hint: "give command: what the job runs"}
		}
	}

	// One key in an otherwise unmanaged INI or JSON file.
	setting: {
		@synonyms(ini_file, ini, ini_setting, json)
		@restricts(validate)
		type!: "setting"
		// setting:<path>#<section>.<key>, or setting:<path>#<key> without a section; optional.
		id?: "setting:\(path)#\(section).\(key)" | error("the id of a setting is setting:<path>#<section>.<key>, exactly")
		// The file. A file resource can have the same path if it manages only mode and owner, or writes the content once.
		path!: #Path | error("an absolute path below /, without .. elements or NUL")
		// The format of the file.
		format!: "ini" | "json" | error("ini or json")
		// The INI section without brackets, or the enclosing JSON objects as `a.b` or as a list. Omit it for the top level.
		section?: !~"[\\x00-\\x1f\\x7f]" | [...=~"^[^\\x00-\\x1f\\x7f]+$" | error("a name without control characters")] | error("a name without control characters, or a list of names")
		// The key, case-sensitive. Dots are part of the name.
		key!: =~"^[^\\x00-\\x1f\\x7f]+$" | error("a name without control characters")
		// How the program reads an INI file. By default, the path or the section names decide.
		dialect?: "plain" | "python" | "php" | "php-fpm" | "mysql" | "systemd" | "git" | "samba" | error("plain, python, php, php-fpm, mysql, systemd, git or samba")
		// Any JSON value. In an INI file: a string, number or boolean, a list for a key that repeats, or null for a key without a value. With `state: absent`, only this value is removed.
		value?: _
		// Secrets by name, for `${secret:NAME}` in the value.
		secrets?: #Secrets | error("a mapping of secrets, NAME: {secret_ref: \"provider:name\"} each")
		// Permission bits of the file if it does not exist yet. Without this field, another resource has to create the file.
		create?: #Mode | error("a quoted octal string such as \"0644\"")
		// A command that validates the new file before it is installed, such as `visudo -c`; written like `run`. If it fails, nothing changes.
		validate?: #Run | error("a string for /bin/sh -c, or a list of strings run without a shell; no literal secret (R11)")
		// With false, the services that read the path do not test a change of it. A declared validator still runs.
		test_readers?: bool | error("true or false, without quotes")
		// Whether the key should exist.
		state: *"present" | "absent" | error("present or absent")

		#rules: {
			value: {need: ["value"], when: state: "present", message: "value is required", hint: "give value, or state: absent to remove the key"}
			validate: {program: "validate", message: "the program's name is empty", hint: "name the program first, its arguments after it", brief: "the list's first string is the program, and not empty"}
		}
	}

	// A kernel parameter: its running value and its value at boot.
	sysctl: {
		@synonyms(kernel_parameter)
		type!: "sysctl"
		// sysctl:<name>; optional.
		id?: "sysctl:\(name)" | error("the id of a kernel parameter is sysctl:<name>, exactly")
		// The parameter, as `sysctl -a` prints it. A dot in an interface name is written as a slash.
		name!: =~"^[a-z][a-z0-9_]{0,15}(\\.[A-Za-z0-9_][A-Za-z0-9_@:+/-]{0,63}){1,7}$" | error("a name with dots and without wildcards, such as net.ipv4.ip_forward or net.ipv4.conf.eth0/100.rp_filter")
		// The value. Separate several numbers with spaces.
		value?: #Text & =~"^[\\t -~]{0,1000}$" | int & >=-9007199254740991 & <=9007199254740991 | error("an integer, or one line in quotes without a literal secret (R11); write 1 or 0 for true or false, and quote numbers of 16 digits or more")
		// The running value, if it is to differ from the one at boot. Undo and cleanup use it.
		running?: #Text & =~"^[\\t -~]{0,1000}$" | error("one line in quotes, without a literal secret (R11)")
		// Whether gyrum sets the parameter at boot.
		state: *"present" | "absent" | error("present or absent")
		// The file that sets it; that of net.ipv4.ip_forward sorts first. It is derived, so omit it.
		file: "/etc/sysctl.d/zz-gyrum-\(strings.Replace(strings.Replace(strings.Replace(name, "/", "%", -1), "net.ipv4.ip_forward", "0-net.ipv4.ip_forward", -1), "0-net.ipv4.ip_forward_", "net.ipv4.ip_forward_", -1)).conf"

		#rules: {
			value: {need: ["value"], when: state: "present", message: "value is required", hint: "give value: what sysctl -n should print"}
			boolean: {refuse: "value", matching: "^([Tt]rue|TRUE|[Ff]alse|FALSE|[Yy]es|YES|[Nn]o|NO)$", message: "the kernel has no boolean values", hint: "write 1 or 0"}
		}
	}

	// The machine's hostname, now and at boot.
	hostname: {
		@synonyms(hostnamectl)
		type!: "hostname"
		// hostname:<name>; optional.
		id?: "hostname:\(name)" | error("the id of a hostname is hostname:<name>, exactly")
		// The name, with or without a domain. It does not select the host record.
		name!: #Hostname | error("at most 64 letters, digits, hyphens and dots, with a letter or digit at both ends of each label")
		// The running name, if it is to differ from the one at boot. An undo uses it.
		running?: #Hostname | error("at most 64 letters, digits, hyphens and dots, with a letter or digit at both ends of each label")
		// Whether /etc/hostname is removed, so that the name lasts only until the next boot. An undo uses it.
		transient?: bool | error("true or false, without quotes")
		// The file with the name at boot. It is derived, so omit it.
		path: "/etc/hostname"
	}

	// The system's time zone.
	timezone: {
		@synonyms(time_zone, tz, timedatectl)
		type!: "timezone"
		// timezone:<name>; optional.
		id?: "timezone:\(name)" | error("the id of a time zone is timezone:<name>, exactly")
		// The zone, as `timedatectl list-timezones` prints it.
		name!: =~"^[A-Z][A-Za-z0-9_+-]{0,31}(/[A-Za-z][A-Za-z0-9_+-]{0,31}){0,2}$" | error("a time zone such as Europe/Berlin, America/New_York or UTC")
		// The link to the zone. It is derived, so omit it.
		path: "/etc/localtime"
	}

	// A generated locale, and optionally the system's default.
	locale: {
		@synonyms(locale_gen, locales, localectl)
		type!: "locale"
		// locale:<name>; optional.
		id?: "locale:\(name)" | error("the id of a locale is locale:<name>, exactly")
		// The locale, as in the first column of /usr/share/i18n/SUPPORTED or as `locale -a` prints it.
		name!: #Locale | error("a locale such as en_US.UTF-8, de_DE@euro or C.UTF-8, without a second word")
		// With true, it is the system's LANG. Otherwise LANG is unmanaged.
		default?: bool | error("true or false, without quotes")
		// The LANG to set if this locale is the default, or `none`. Undo and cleanup use it.
		successor?: #Locale | error("a locale such as en_US.UTF-8, or none")
		// Whether the locale should exist.
		state: *"present" | "absent" | error("present or absent")

		#rules: {
			default: {refuse: "default", when: state: "absent", message: "default together with state: absent", hint: "leave default out"}
			successor: {refuse: "successor", when: default: true, message: "successor together with default: true", hint: "keep one"}
		}
	}

	// One whole nftables table, in the kernel and at boot.
	nftables_table: {
		@synonyms(nftables, nft, iptables, firewall)
		type!: "nftables_table"
		// nftables_table:<family>#<name>; optional.
		id?: "nftables_table:\(family)#\(name)" | error("the id of a table is nftables_table:<family>#<name>, exactly")
		// The address family. `inet` covers IPv4 and IPv6.
		family!: "inet" | "ip" | "ip6" | "arp" | "bridge" | "netdev" | error("inet, ip, ip6, arp, bridge or netdev")
		// The name of the table.
		name!: =~"^[A-Za-z][A-Za-z0-9_-]{0,63}$" | error("a letter, followed by at most 63 letters, digits, hyphens and underscores")
		// The chains, sets and other objects between the table's braces, in the syntax of nft(8).
		rules?: #Text | error("a string without a literal secret (R11)")
		// Whether the table exists.
		state: *"present" | "absent" | error("present or absent")
		// The script that loads it. It is derived, so omit it.
		path: "/etc/gyrum-nftables/\(family)-\(name).nft"

		#rules: rules: {need: ["rules"], when: state: "present", message: "rules is required", hint: "give rules: the chains and sets of the table"}
	}

	// A rule of the firewall ufw, or its default policy.
	ufw_rule: {
		@synonyms(ufw)
		@restricts(action, direction, port, proto, from, to, interface, policy, outgoing, only_declared, keep_bans, state)
		type!: "ufw_rule"
		// ufw_rule:<name>; optional.
		id?: "ufw_rule:\(name)" | error("the id of a ufw rule is ufw_rule:<name>, exactly")
		// A name, unique on the host. It appears in the rule's comment.
		name!: =~"^[A-Za-z0-9][A-Za-z0-9._-]{0,99}$" | error("at most 100 letters, digits, dots, hyphens and underscores")
		// What happens to matching traffic. `limit` rejects an address from its sixth connection in 30 seconds.
		action: *"allow" | "deny" | "reject" | "limit" | error("allow, deny, reject or limit")
		// Whether the rule matches incoming or outgoing traffic.
		direction: *"in" | "out" | error("in or out")
		// The destination port. A list or a range requires `proto`.
		port?: int & >=1 & <=65535 | =~"^[0-9]{1,5}(:[0-9]{1,5})?(,[0-9]{1,5}(:[0-9]{1,5})?)*$" | error("a port from 1 to 65535, or a string such as \"80,443\" or \"6000:6007\"")
		// The protocol.
		proto: *"any" | "tcp" | "udp" | error("any, tcp or udp")
		// The source address or network.
		from?: =~"^(any|[0-9A-Fa-f:.]+(/[0-9]{1,3})?)$" | error("an IP address, a network such as 10.0.0.0/8, or any")
		// The destination address or network.
		to?: =~"^(any|[0-9A-Fa-f:.]+(/[0-9]{1,3})?)$" | error("an IP address, a network such as 10.0.0.0/8, or any")
		// The network interface.
		interface?: =~"^[A-Za-z0-9][A-Za-z0-9_.-]{0,14}$" | error("the name of a network interface")
		// The default for incoming traffic. The resource with this field enables ufw.
		policy?: "deny" | "reject" | "allow" | error("deny, reject or allow")
		// With `policy`: the default for outgoing traffic; `allow` if omitted.
		outgoing?: "deny" | "reject" | "allow" | error("deny, reject or allow")
		// With `policy`: the default for forwarded traffic; `deny` if omitted.
		routed?: "deny" | "reject" | "allow" | error("deny, reject or allow")
		// With `policy`: whether undeclared ufw rules are deleted; `true` if omitted.
		only_declared?: bool | error("true or false, without quotes")
		// With `policy`: whether undeclared rules that deny or reject a source address stay, such as the bans of fail2ban.
		keep_bans?: bool | error("true or false, without quotes")
		// The earlier rules that an undo restores. Omit it.
		previous?: #Text | error("a string that gyrum undo wrote")
		// Whether the rule exists. With `policy`: whether ufw is enabled.
		state: *"present" | "absent" | error("present or absent")

		#rules: port: {
			need: ["port", "from", "to", "interface", "policy", "previous"], when: state: "present"
			message: "port, from, to, interface or policy is required", hint: "give port: 443, or policy: deny for the default"
		}
	}

	// A git checkout of one commit.
	git: {
		@synonyms(checkout, clone, vcsrepo)
		@restricts(owner, mode)
		type!: "git"
		// git:<path>; optional.
		id?: "git:\(path)" | error("the id of a checkout is git:<path>, exactly")
		// The directory of the checkout.
		path!: #Path | error("an absolute path below /, without .. elements or NUL")
		// The repository. It is contacted only during an apply that lacks the commit.
		url?: =~"^((https?|ssh|git|file)://|/|[A-Za-z0-9_][A-Za-z0-9_.@-]*:/?[A-Za-z0-9_.~])[!-~]+$" & !~#passwordURLs | error("an https, http, ssh, git or file URL without a password, user@host:path, or an absolute path")
		// The branch or tag that `gyrum pin` resolves to `commit`. Checks and applies do not use it.
		ref?: =~"^[A-Za-z0-9_][A-Za-z0-9_./+@=-]*$" | error("the name of a branch or tag")
		// The full id of the commit.
		commit?: =~"^[0-9a-f]{40}$" | error("40 hexadecimal digits in lower case, as git rev-parse prints them; gyrum pin resolves a branch or tag")
		// The user who owns the files and runs git.
		owner: *"root" | #ExistingAccount | error("the name of a user")
		// The group of the files, except those in .git; if omitted, new files get the owner's, and the group is not compared.
		group?: #ExistingAccount | error("the name of a group")
		// Permission bits of the directory itself.
		mode: *"0755" | #Mode | error("a quoted octal string such as \"0644\"")
		// Files and directories in the checkout that are neither compared nor changed.
		unmanaged?: [...=~"^[^/\\x00][^\\x00]*$" & !~"(^|/)\\.\\.?(/|$)" | error("a path relative to the checkout, without . or .. elements")]
		// Whether an apply discards local edits, untracked files and unpushed commits.
		force: *false | bool | error("true or false, without quotes")
		// Whether missing parent directories are created, with mode 0755 and the owner and group of the directory above. Existing ones are never changed.
		parents?: bool | error("true or false, without quotes")
		// With false, the services that read the path do not test a change of it. A declared validator still runs.
		test_readers?: bool | error("true or false, without quotes")
		// Whether the checkout should exist.
		state: *"present" | "absent" | error("present or absent")

		#rules: {
			url: {need: ["url"], when: state: "present", message: "url is required", hint: "give url: the repository's URL"}
			commit: {need: ["commit"], when: state: "present", message: "commit is required", hint: "run gyrum pin, or give commit: the id that git rev-parse prints"}
		}
	}

	// A file system that is mounted now and at boot.
	mount: {
		@synonyms(fstab, mounted, bind_mount, tmpfs)
		@restricts(device, options, mounted, state)
		type!: "mount"
		// mount:<path>; optional.
		id?: "mount:\(path)" | error("the id of a mount is mount:<path>, exactly")
		// The mount point. It is created if it is missing. Of `/`, only the options can change.
		path!: #Directory | error("an absolute path, without .. elements or NUL")
		// What to mount: `UUID=…`, `LABEL=…`, a device, an image file, `server:/export`, `tmpfs`, or the directory of a bind mount.
		device?: =~"^[^\\x00-\\x20\\x7f-][^\\x00-\\x1f\\x7f]*$" & !~#passwordURLs | error("a device such as UUID=… or /dev/sdb1, server:/export, tmpfs, or a directory")
		// The type of the file system, such as `ext4`; `none` for a bind mount.
		fstype?: =~"^[a-z0-9][a-z0-9_.,-]*$" & !~"^swap$" | error("a type such as ext4, nfs or tmpfs, or none for a bind mount; swap is not a mount")
		// The mount options, as a list or separated by commas; `defaults` if omitted.
		options?: #MountOptions | [...#MountOptions | error("a mount option without spaces, other than remount and move; give credentials=FILE in place of a password")] | error("mount options without spaces, other than remount and move; give credentials=FILE in place of a password")
		// The order of fsck at boot: 2 to check the file system, 0 not to. If omitted, an existing entry keeps its number and a new one gets 0.
		pass?: int & >=0 & <=9 | error("0, 1 or 2, without quotes")
		// Whether it is mounted now. If omitted, that follows `state`, and is unmanaged with the option `noauto`.
		mounted?: bool | error("true or false, without quotes")
		// With true, an apply changes only /etc/fstab, and the mount is pending until the next boot.
		next_boot?: bool | error("true or false, without quotes")
		// The options in effect, if they are to differ from those at boot. Undo and cleanup use it.
		running?: #MountOptions | error("mount options without spaces, separated by commas")
		// Whether the mount may hide existing files, or unmount a tmpfs that has files.
		force: *false | bool | error("true or false, without quotes")
		// Whether missing parent directories are created, with mode 0755 and the owner and group of the directory above. Existing ones are never changed.
		parents?: bool | error("true or false, without quotes")
		// Whether /etc/fstab has the entry, and the file system is mounted.
		state: *"present" | "absent" | error("present or absent; present also mounts it")

		#rules: {
			device: {need: ["device"], when: state: "present", message: "device is required", hint: "give device: what to mount, such as UUID=… or tmpfs"}
			fstype: {need: ["fstype"], when: state: "present", message: "fstype is required", hint: "give fstype: such as ext4, or none for a bind mount"}
		}
	}

	// A role of a local PostgreSQL server.
	postgres_role: {
		@synonyms(postgresql_user, postgres_user, postgresql_role)
		@restricts(login, inherit, connection_limit, expires, member_of, port, state)
		type!: "postgres_role"
		// postgres_role:<name>; optional.
		id?: "postgres_role:\(name)" | error("the id of a role is postgres_role:<name>, exactly")
		// The role's name. Case matters.
		name!: #PostgresName & !~"^(pg_|(public|none)$)" | error("1 to 63 printable ASCII characters, or up to 15 of any script; public, none and pg_… are reserved")
		// A secret reference to the password, or to its SCRAM verifier. Unmanaged if omitted.
		password?: {secret_ref!: #Reference | error("R11: file:/absolute/path, credential:NAME, age:path/in/catalog or exec:NAME")} | error("R11: {secret_ref: \"provider:name\"}, referring to the password")
		// Whether the role may log in.
		login: *true | bool | error("true or false, without quotes")
		// Whether the role is a superuser.
		superuser: *false | bool | error("true or false, without quotes")
		// Whether the role may create databases.
		createdb: *false | bool | error("true or false, without quotes")
		// Whether the role may create roles.
		createrole: *false | bool | error("true or false, without quotes")
		// Whether the role may use replication.
		replication: *false | bool | error("true or false, without quotes")
		// Whether the role bypasses row-level security.
		bypassrls: *false | bool | error("true or false, without quotes")
		// Whether the role inherits the privileges of the roles that it is a member of.
		inherit: *true | bool | error("true or false, without quotes")
		// The maximum number of concurrent connections; -1 is unlimited.
		connection_limit: *-1 | int & >=-1 & <=2147483647 | error("an integer from -1, without quotes")
		// When the password expires, in UTC.
		expires: *"never" | =~"^[0-9]{4}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])(T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9]Z)?$" & !~#missingDays | error("never, or an existing date in quotes, \"2027-12-31\" or \"2027-12-31T18:00:00Z\"")
		// The roles that it is a member of, exactly these; unmanaged if omitted.
		member_of?: [...#PostgresName | error("1 to 63 printable ASCII characters, or up to 15 of any script, without control characters")]
		// The server's port, which selects its socket in /run/postgresql.
		port: *5432 | int & >=1 & <=65535 | error("an integer from 1 to 65535, without quotes")
		// Whether the role should exist.
		state: *"present" | "absent" | error("present or absent")
	}

	// The privileges of a PostgreSQL role on a database, a schema, or its tables, sequences or functions.
	postgres_grant: {
		@synonyms(postgresql_privs, postgres_privs, postgresql_grant, grant)
		@restricts(future, port, state)
		type!: "postgres_grant"
		// postgres_grant:<role>#<database>.<schema>.<objects>, without the schema for a database; optional.
		id?: "postgres_grant:\(role)#\(database).\(schema).\(objects)" | error("the id of a grant is postgres_grant:<role>#<database>.<schema>.<objects>, exactly")
		// The role that has the privileges, or `PUBLIC` for every role.
		role!: #PostgresName & !~"^public$" | error("the name of a role, or PUBLIC in capitals")
		// The database.
		database!: #PostgresName | error("1 to 63 printable ASCII characters, or up to 15 of any script, without control characters")
		// The schema, such as `public`. It is required unless `objects` is `database`.
		schema?: #PostgresName | error("1 to 63 printable ASCII characters, or up to 15 of any script, without control characters")
		// What the privileges are for: the database, the schema, all its tables, sequences or functions, or one of them, as in `table:orders`.
		objects!: "database" | "schema" | "tables" | "sequences" | "functions" | =~"^(table|sequence|function):[ -~]{1,63}$" | error("database, schema, tables, sequences, functions, table:NAME, sequence:NAME or function:NAME")
		// The privileges, or `[ALL]`. An empty list revokes all of them.
		privileges?: [...=~"^(ALL|CONNECT|CREATE|TEMP|TEMPORARY|USAGE|SELECT|INSERT|UPDATE|DELETE|TRUNCATE|REFERENCES|TRIGGER|MAINTAIN|EXECUTE|all|connect|create|temp|temporary|usage|select|insert|update|delete|truncate|references|trigger|maintain|execute)$" | error("one privilege, such as SELECT, USAGE or CONNECT, or ALL")]
		// Whether tables, sequences or functions that are created later get the privileges too.
		future: *true | bool | error("true or false, without quotes")
		// The roles whose future objects get them. If omitted, the owners of the database, the schema and its objects.
		creators?: [...#PostgresName | error("1 to 63 printable ASCII characters, or up to 15 of any script, without control characters")]
		// Whether the role's other privileges on these objects are revoked.
		only_declared: *true | bool | error("true or false, without quotes")
		// The earlier privileges that an undo restores. Omit it.
		previous?: string | error("a string that gyrum undo wrote")
		// The server's port, which selects its socket in /run/postgresql.
		port: *5432 | int & >=1 & <=65535 | error("an integer from 1 to 65535, without quotes")
		// Whether the role has the privileges.
		state: *"present" | "absent" | error("present or absent")

		#rules: {
			privileges: {need: ["privileges", "previous"], when: state: "present", message: "privileges is required", hint: "give privileges: [SELECT], or [] for none"}
			schema: {need: ["schema"], when: objects: "schema", message: "schema is required", hint: "give schema: public, or another one"}
			tables: {need: ["schema"], when: objects: "tables", message: "schema is required for tables", hint: "give schema: public, or another one"}
			sequences: {need: ["schema"], when: objects: "sequences", message: "schema is required for sequences", hint: "give schema: public, or another one"}
			functions: {need: ["schema"], when: objects: "functions", message: "schema is required for functions", hint: "give schema: public, or another one"}
			database: {refuse: "schema", when: objects: "database", message: "a schema together with objects: database", hint: "leave the schema out, or write objects: schema"}
			creators: {refuse: "creators", when: future: false, message: "creators together with future: false", hint: "keep one"}
		}
	}

	// A database of a local PostgreSQL server, without its contents.
	postgres_database: {
		@synonyms(postgresql_db, postgres_db, postgresql_database, database)
		@restricts(allow_connections, connection_limit, port)
		type!: "postgres_database"
		// postgres_database:<name>; optional.
		id?: "postgres_database:\(name)" | error("the id of a database is postgres_database:<name>, exactly")
		// The database's name. Case matters.
		name!: #PostgresName | error("1 to 63 printable ASCII characters, or up to 15 of any script, without control characters")
		// The role that owns the database.
		owner: *"postgres" | #PostgresName | error("1 to 63 printable ASCII characters, or up to 15 of any script, without control characters")
		// The extensions that must exist, each after those that it requires. Others stay.
		extensions?: [...#PostgresName | error("1 to 63 printable ASCII characters, or up to 15 of any script, without control characters")]
		// The encoding, such as UTF8. It cannot change later. Unmanaged if omitted.
		encoding?: =~"^[A-Za-z0-9_-]{1,63}$" | error("the name of an encoding, such as UTF8")
		// LC_COLLATE and LC_CTYPE, such as C.UTF-8. They cannot change later. Unmanaged if omitted.
		locale?: =~"^[A-Za-z0-9_.@-]{1,63}$" | error("the name of a locale, such as C.UTF-8")
		// Whether the database accepts connections.
		allow_connections: *true | bool | error("true or false, without quotes")
		// The maximum number of concurrent connections; -1 is unlimited.
		connection_limit: *-1 | int & >=-1 & <=2147483647 | error("an integer from -1, without quotes")
		// The server's port, which selects its socket in /run/postgresql.
		port: *5432 | int & >=1 & <=65535 | error("an integer from 1 to 65535, without quotes")
		// Whether `state: absent` may drop the database with all its data.
		force: *false | bool | error("true or false, without quotes")
		// Whether the database should exist.
		state: *"present" | "absent" | error("present or absent")

		#rules: {
			force: {refuse: "force", when: state: "present", message: "force without state: absent", hint: "remove force; it only permits dropping the database"}
			extensions: {refuse: "extensions", when: allow_connections: false, message: "extensions in a database that refuses connections", hint: "remove extensions; they cannot be checked without a connection"}
		}
	}

	// The choice for a link group of update-alternatives.
	alternative: {
		@synonyms(alternatives)
		type!: "alternative"
		// alternative:<name>; optional.
		id?: "alternative:\(name)" | error("the id of a link group is alternative:<name>, exactly")
		// The link group, such as editor.
		name!: =~"^[A-Za-z0-9_][A-Za-z0-9_.+-]{0,199}$" | error("the name of a link group, such as editor")
		// The path of one of its alternatives, or `auto` for the one with the highest priority.
		choice!: =~"^(auto|(/[^/\\x00-\\x1f\\x7f]+)+)$" | error("an absolute path such as /usr/bin/vim.basic, or auto")
	}

	// A database of the local MariaDB server.
	mysql_database: {
		@synonyms(mysql_db, mariadb_database)
		type!: "mysql_database"
		// mysql_database:<name>; optional.
		id?: "mysql_database:\(name)" | error("the id of a database is mysql_database:<name>, exactly")
		// The database's name. Case matters.
		name!: =~"^[^\\x00-\\x1f\\x7f`\\\\]{0,63}[^\\x00-\\x20\\x7f`\\\\]$" | error("1 to 64 characters without backticks, backslashes and control characters, not ending with a space")
		// The default character set of new tables, such as utf8mb4. Unmanaged if omitted.
		character_set?: =~"^[a-z0-9]{1,32}$" & !~"^utf8$" | error("a character set in lower case, such as utf8mb4; for utf8, write utf8mb3")
		// The default collation of new tables, such as utf8mb4_unicode_ci. Unmanaged if omitted.
		collation?: =~"^[a-z0-9_]{1,64}$" & !~"^(utf8|uca1400)_" | error("a collation in lower case that begins with its character set, such as utf8mb4_unicode_ci; for utf8, write utf8mb3")
		// Whether `state: absent` may drop the database with all its data.
		force: *false | bool | error("true or false, without quotes")
		// Whether the database should exist.
		state: *"present" | "absent" | error("present or absent")

		#rules: {
			force: {refuse: "force", when: state: "present", message: "force without state: absent", hint: "remove force; it only permits dropping the database"}
		}
	}

	// An account of the local MariaDB server.
	mysql_user: {
		@synonyms(mariadb_user)
		@restricts(grants, state)
		type!: "mysql_user"
		// mysql_user:<name>#<host>; optional.
		id?: "mysql_user:\(name)#\(host)" | error("the id of an account is mysql_user:<name>#<host>, exactly")
		// The user's name. Case matters.
		name!: =~"^[^\\x00-\\x1f\\x7f`\\\\]{0,79}[^\\x00-\\x20\\x7f`\\\\]$" | error("1 to 80 characters without backticks, backslashes and control characters, not ending with a space")
		// Where the user connects from: localhost for the socket, a host name, an address, or a pattern with `%`.
		host!: =~"^[a-z0-9_.:%/-]{1,255}$" | error("a host name in lower case, an address, or a pattern such as \"10.0.%\"")
		// A secret reference to the password. Unmanaged if omitted.
		password?: {secret_ref!: #Reference | error("R11: file:/absolute/path, credential:NAME, age:path/in/catalog or exec:NAME")} | error("R11: {secret_ref: \"provider:name\"}, referring to the password")
		// Whether only the system user of the same name logs in, through the socket and without a password.
		socket: *false | bool | error("true or false, without quotes")
		// Whether the server refuses new logins. What runs with the account as its definer still works. Unmanaged if omitted.
		locked?: bool | error("true or false, without quotes")
		// The account's privileges, exactly these, such as `SELECT, INSERT ON shop.*`. Unmanaged if omitted.
		grants?: [...=~"^[A-Z_]+((, ?| )[A-Z_]+)* ON (\\*\\.\\*|[^\\x00-\\x1f\\x7f`'\"*]+\\.(\\*|[^\\x00-\\x1f\\x7f`'\"*. ]+))$" | error("privileges in capitals and an object without quotes, such as \"SELECT, INSERT ON shop.*\"")]
		// Whether the account should exist.
		state: *"present" | "absent" | error("present or absent")
	}

	// A swap file or partition, now and at boot.
	swap: {
		@synonyms(swapfile, swap_file)
		type!: "swap"
		// swap:<path>; optional.
		id?: "swap:\(path)" | error("the id of a swap area is swap:<path>, exactly")
		// The swap file, or a device such as /dev/disk/by-partlabel/swap.
		path!: =~"^(/[A-Za-z0-9_][A-Za-z0-9_.:+@=-]*|/\\.[A-Za-z0-9_][A-Za-z0-9_.-]*)+$" | error("an absolute path without spaces, such as /swapfile; for UUID=…, write /dev/disk/by-uuid/…")
		// The size of a file, in units of 1024. If omitted, the file or device must exist.
		size?: =~"^([1-9][0-9]{0,5}[MG]|[1-9][0-9]{3,9}K)$" | error("a whole number with M or G, such as 512M or 2G")
		// The kernel uses areas with a higher priority first. If omitted, the kernel chooses one below 0.
		priority?: int & >=0 & <=32767 | error("a number from 0 to 32767, without quotes")
		// Whether the kernel uses it now.
		active: *true | bool | error("true or false, without quotes")
		// Whether /etc/fstab activates it at boot.
		boot: *true | bool | error("true or false, without quotes")
		// With `absent`, it is deactivated and removed from /etc/fstab, and a swap file is deleted.
		state: *"present" | "absent" | error("present or absent")
	}

	// A kernel module that is loaded or blocked, now and at boot.
	kernel_module: {
		@synonyms(modprobe, kmod, kernel_blacklist)
		type!: "kernel_module"
		// kernel_module:<name>; optional.
		id?: "kernel_module:\(name)" | error("the id of a kernel module is kernel_module:<name>, exactly")
		// The module's name, not an alias. Dashes and underscores are equivalent.
		name!: =~"^[A-Za-z0-9][A-Za-z0-9_-]{0,54}$" | error("the name of a module without .ko, such as br_netfilter")
		// Its parameters, such as `nbds_max=4`.
		options?: [...=~"^[A-Za-z0-9_]+=[A-Za-z0-9_.,:/+@=-]+$" | error("one parameter with underscores and its value, without spaces, such as nbds_max=4")]
		// Whether the module is unloaded, and modprobe refuses to load it.
		blocked: *false | bool | error("true or false, without quotes")
		// Whether it is loaded now, if that is to differ from the next boot. Undo and cleanup use it.
		loaded?: bool | error("true or false, without quotes")
		// With `absent`, the module is unloaded, and gyrum neither loads nor blocks it at boot.
		state: *"present" | "absent" | error("present or absent; to block the module, write blocked: true")
		// The name as the kernel spells it. It is derived, so omit it.
		module: "\(strings.Replace(name, "-", "_", -1))"
		// The file with its options, or the lines that block it. It is derived, so omit it.
		config_file: "/etc/modprobe.d/zz-gyrum-\(strings.Replace(name, "-", "_", -1)).conf"
		// The file that loads it at boot. It is derived, so omit it.
		load_file: "/etc/modules-load.d/zz-gyrum-\(strings.Replace(name, "-", "_", -1)).conf"
	}

	// The POSIX ACL of a file or directory, and the default ACL of a directory.
	acl: {
		@synonyms(setfacl, posix_acl)
		type!: "acl"
		// acl:<path>; optional.
		id?: "acl:\(path)" | error("the id of an ACL is acl:<path>, exactly")
		// The file or directory, without symbolic links. Another resource or a package creates it.
		path!: #Path | error("an absolute path below /, without .. elements or NUL")
		// All entries for named users and groups, such as `user:www-data:r-x`. `group::` and `mask::` are managed only if they are listed.
		entries?: [...=~"^((user|group):[A-Za-z0-9_][A-Za-z0-9_.@$\\\\-]*|group:|mask:):([r-][w-][x-]|r?w?x|r?w|r)$" | error("an entry such as user:alice:rw- or group:adm:r-x; the mode has the permissions of the owner and of others")]
		// The entries that new files in a directory get, in the same form. `user::`, `group::`, `other::` and `mask::` are managed only if they are listed.
		default?: [...=~"^((user|group):[A-Za-z0-9_][A-Za-z0-9_.@$\\\\-]*|user:|group:|other:|mask:):([r-][w-][x-]|r?w?x|r?w|r)$" | error("an entry such as user:alice:rwx or group:adm:r-x, without default: before it")]
		// With `absent`, the path has neither ACL.
		state: *"present" | "absent" | error("present or absent")

		#rules: {
			entries: {need: ["entries", "default"], when: state: "present", message: "entries or default is required", hint: "give entries: a list such as [\"user:alice:r--\"], or write state: absent"}
		}
	}

	// The answer to a question that a package asks when it is installed.
	debconf: {
		@synonyms(preseed)
		type!: "debconf"
		// debconf:<question>; optional.
		id?: "debconf:\(question)" | error("the id of an answer is debconf:<question>, exactly")
		// The question, as `debconf-show PACKAGE` prints it.
		question!: =~"^[A-Za-z0-9][A-Za-z0-9_.+:@-]*(/[A-Za-z0-9_.+:@-]+)+$" | error("the name of a question, such as postfix/mailname")
		// The package that asks it.
		package!: #PackageName | error("a Debian package name: lower-case letters, digits, + - and ., at least two")
		// The answer. Separate the choices of a multiselect with commas.
		value?: #Text & =~"^[^\\x00-\\x1f\\x7f]*$" & !~"\\\\n" | bool | error("true, false, or one line without \\n and without a literal secret (R11); quote a number")
		// A secret reference to the answer to a password question, in place of `value`.
		password?: {secret_ref!: #Reference | error("R11: file:/absolute/path, credential:NAME, age:path/in/catalog or exec:NAME")} | error("R11: {secret_ref: \"provider:name\"}, referring to the password")
		// Whether an interactive installation skips the question. If omitted, it is set together with the answer, and not compared.
		seen?: bool | error("true or false, without quotes")
		// With `absent`, the question has its default.
		state: *"present" | "absent" | error("present or absent")

		#rules: {
			value: {need: ["value", "password"], when: state: "present", message: "value or password is required", hint: "give value: the answer"}
			both: {refuse: "value", beside: "password", message: "value and password together", hint: "keep one"}
			seen: {refuse: "seen", beside: "password", message: "seen together with password", hint: "leave seen out"}
		}
	}

	// A Docker Compose project: whether its containers are up, stopped or absent.
	compose: {
		@synonyms(docker_compose, docker_compose_v2, docker, container, stack)
		type!: "compose"
		// compose:<path>; optional.
		id?: "compose:\(path)" | error("the id of a project is compose:<path>, exactly")
		// The project's directory.
		path!: #Path | error("an absolute path below /, without .. elements or NUL")
		// The project's name, with which the names of its volumes begin. If omitted, an existing project keeps its name, and a new one gets Compose's default.
		name?: =~"^[a-z0-9][a-z0-9_-]{0,127}$" | error("lower-case letters, digits, - and _, beginning with a letter or digit")
		// The Compose files in their order, relative to `path` or absolute. If omitted, they are the default file and its override file.
		files?: [...=~"^[^\\x00-\\x1f,-][^\\x00-\\x1f,]*$" | error("the path of a Compose file without a comma, such as compose.yaml")]
		// The profiles to activate.
		profiles?: [...=~"^([A-Za-z0-9][A-Za-z0-9_.-]*|\\*)$" | error("the name of a profile")]
		// The file with the variables for the Compose files, in place of `.env`; relative to `path` or absolute.
		env_file?: =~"^[^\\x00-\\x1f,]+$" | error("the path of one file without a comma, such as production.env")
		// The path of an `env` resource, or of another file that a shell can read. Compose gets its variables in the environment, where they override those of `.env`.
		exports?: #Path | error("an absolute path below /, without .. elements or NUL")
		// Mounted directories with configuration, relative to `path` or absolute. When an apply changes something in one, the containers that mount it restart.
		config_dirs?: [...=~"^[^\\x00-\\x1f]+$" | error("the path of a directory, such as conf")]
		// A probe on this host that the project must pass. An apply waits for it, and a check reports a failure as drift.
		health?: #Health | error("{tcp: PORT}, {http: \"http://127.0.0.1:PORT/PATH\"} or {run: COMMAND}, optionally with address, status, user, timeout and listener")
		// With true, `undo_on` may restore the old version of a service that has a writable volume or mount.
		undo_with_data?: bool | error("true or false, without quotes")
		// With `stopped`, the containers stay but do not run. With `absent`, they are removed. Volumes and images always stay.
		state: *"up" | "stopped" | "absent" | error("up, stopped or absent")

		#rules: {
			probe: {need: ["health.tcp", "health.http", "health.run"], beside: "health", message: "health needs tcp, http or run", hint: "give tcp: a port, http: a URL, or run: a command"}
			run: {program: "health.run", message: "the program's name is empty", hint: "name the program first, its arguments after it", brief: "the list's first string is the program, and not empty"}
			user: {need: ["health.run"], beside: "health.user", message: "user needs run", hint: "give run: a command"}
			listener: {need: ["health.tcp", "health.http"], beside: "health.listener", message: "listener needs tcp or http", hint: "give tcp: a port, or http: a URL"}
			address: {need: ["health.tcp"], beside: "health.address", message: "address needs tcp", hint: "give tcp: a port; for http, write the address into the URL"}
			status: {need: ["health.http"], beside: "health.status", message: "status needs http", hint: "give http: a URL"}
		}
	}
}
