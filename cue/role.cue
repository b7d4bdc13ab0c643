// Package gyrum defines the files of a gyrum catalog: host records, role manifests, their resources, and the rules for links
// between them. It has only definitions. The file catalog.cue in a catalog applies them to the catalog's files, so that
// `cue vet -c .` finds some errors without gyrum.
//
// This file and types.cue are the source. tools/schemagen generates from them judged.cue (the definitions in the form that cue vet
// validates fast), the JSON schemas, and the table with which gyrum validates.
package gyrum

// A role manifest defines a role as a flat, ordered list of typed resources. It is the file
// host-roles/<role>.yaml.
#RoleFields: {
	// The role's name; the same as the file's name without .yaml.
	role!: #Name
	// The role's version. gyrum lint --fix raises it when the resources have changed.
	version!: int & >=1 & <=2147483647 | error("an integer from 1")
	// The role's purpose.
	description?: string
	// Roles that must be on the same host; they are applied before this one.
	requires?: [...#Name]
	// Roles that must not be on the same host.
	mutually_exclusive?: [...#Name]
	// The values that hosts and groups can set, with their defaults; ~ means required. Enables placeholders, template, for_each and when.
	values?: {...}
	// What the values may be, by their paths, such as port or sites.*.root. The * stands for every entry of a mapping or a list.
	constraints?: [string]: #ConstraintFields
	// Other hosts that the role reads, by a name for each selection. for_each takes selection:NAME, and a template .selections.NAME.
	selections?: [string]: #SelectionFields
	// What the role backs up. Adopt and `rehearse --compare` list only the data that no backup covers.
	backups?: [...#BackupFields]
	// The role's resources, in apply order.
	resources!: [...#ResourceFields]
}

// Something that a role backs up. It describes the role, and changes nothing on the host. The texts can have placeholders.
#BackupFields: {
	// The absolute paths of the files and directories, in which * matches a part of one name. A symlink also stands for its target.
	paths!: [...string]
	// Patterns for what is left out, with *, ? and **. One that does not begin with / matches at any depth.
	exclude?: [...string]
	// The directory on this host to which the paths are dumped. They count only if another backup covers that directory.
	dumped_to?: string
}

// A host record lists the roles of a host. It is the file hosts/<name>.yaml and has only what differs from the catalog's
// defaults.
#HostFields: {
	// The host's name, a short or a full DNS name; the same as the file's name without .yaml.
	name!: =~"^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?([.][a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?)*$" | error("a DNS name: lower-case letters, digits and inner hyphens, at most 63 between dots")
	// The roles of this host, in addition to the base role and the catalog's defaults.
	roles!: [...#Name]
	// The host's purpose.
	description?: string
	// The IP address or DNS name at which other hosts reach this one. Roles can read it.
	address?: =~"^[A-Za-z0-9:]([A-Za-z0-9.:-]{0,251}[A-Za-z0-9:])?$" | error("an IP address or a DNS name, without a port, brackets or a prefix length")
	// Where `gyrum ssh` logs in: an alias of your ssh_config, [USER@]HOST or ssh://[USER@]HOST[:PORT]. The default is the host's name.
	ssh?: =~"^(ssh://)?[A-Za-z0-9_]([A-Za-z0-9_.:-]|@[A-Za-z0-9_:])*$" | error("an SSH destination such as admin@192.0.2.7 or ssh://admin@web.example.org:2222; put options into ssh_config")
	// How often the host checks itself, in place of the catalog's check_schedule.
	check_schedule?: "hourly" | "daily" | "weekly" | "never" | error("hourly, daily, weekly or never")
	// The program that gets the host's alerts, in place of the catalog's notify.
	notify?: =~"^(never|(/[A-Za-z0-9_][A-Za-z0-9_.+@-]*)+)$" | error("never, or the absolute path of a declared program, without spaces and arguments")
	// The problems and the entries of `gyrum rehearse --compare` that you intend: the reason for each, by its id.
	accepted_differences?: [string]: =~"[^ \t\n]" | error("the reason why the host may differ")
	// Free-form labels. The groups in catalog.yaml select hosts by them, and roles can read them.
	labels?: [string]: string
	// The values that the host sets, by role and name.
	values?: [string]: {...}
	// Entries that the host's groups set and the host does not want, by role and name, such as web: {sites: [test.example]}.
	drop_values?: [string]: {...}
	// Host facts for roles, written by `gyrum adopt --machine`.
	machine?: #MachineFields
	// Roles to add to the effective list.
	activate?: [...#Name]
	// Roles to remove from the effective list; never the base role.
	deactivate?: [...#Name]
	// Makes the record the template for any number of machines that join a hub.
	pool?: #PoolFields
	// Keys that begin with x- belong to other tools; gyrum does not read them.
	[=~"^x-"]: _
}

// The settings of a catalog, in catalog.yaml.
#CatalogFields: {
	@restricts(strict, approvals, undo_on)
	// The format version of this file, the host records and the role manifests; 1 if left out.
	format?: int & >=1 & <=1 | error("1; a later format needs a newer gyrum")
	// Tells this catalog from others that manage the same host. Only the catalog that last declared a thing removes it.
	id?: =~"^[a-z][a-z0-9-]{0,62}$" | error("a lower-case letter, then lower-case letters, digits and hyphens, at most 63 in all")
	// Whether an unexpanded `${secret:NAME}`, a misspelled reference in a value, a pattern of inputs that
	// matches nothing, and a secret in a unit file are errors instead of warnings, and whether a local apply
	// fails if it breaks a service that the catalog does not declare; true if left out.
	strict?: bool | error("true or false, without quotes")
	// Which changes gyrum undoes automatically: none, those that lock you out, also those that bring a running
	// service down, also those after which it answers its health probe wrongly, or all that fail; unhealthy if left out.
	undo_on?: "never" | "lockout" | "outage" | "unhealthy" | "failure" | error("never, lockout, outage, unhealthy or failure")
	// Whether an apply removes what gyrum created and the catalog no longer declares, unless it holds data. Otherwise only a cleanup does.
	prune?: bool | error("true or false, without quotes")
	// How often hosts that are managed with `gyrum ssh` compare themselves with the last applied catalog; never if left out.
	check_schedule?: "hourly" | "daily" | "weekly" | "never" | error("hourly, daily, weekly or never")
	// Whether `gyrum ssh status` exits with 1 while the scheduled check has a finding of `gyrum doctor`, such as a
	// failed unit; true if left out.
	fail_on_problems?: bool | error("true or false, without quotes")
	// A declared program that gets a summary on its standard input when the scheduled check finds drift or a problem, and when that ends.
	notify?: =~"^(never|(/[A-Za-z0-9_][A-Za-z0-9_.+@-]*)+)$" | error("never, or the absolute path of a declared program, without spaces and arguments")
	// The closed list of role names: each has a manifest, and no other manifest exists.
	roles?: [...#Name]
	// Roles that every host carries.
	defaults?: [...#Name]
	// Roles that `gyrum agent` applies automatically when they drift.
	enforce?: [...#Name]
	// Settings for hosts that have certain labels. A host's own record takes precedence.
	groups?: [...#GroupFields]
	// Resources to ignore temporarily.
	ignore?: [...#IgnoreFields]
	// Who has to approve changes that a hub rolls out.
	approvals?: #ApprovalFields
	// Change freezes: periods in which neither enforced roles nor approved changes are applied.
	freeze?: [...#FreezeFields]
	// Keys that begin with x- belong to other tools; gyrum does not read them.
	[=~"^x-"]: _
}

// A selection of the catalog's hosts, in a top-level field of a role in CUE.
#Hosts: {
	// A role that the hosts carry.
	role?: #Name
	// Labels that the hosts have.
	labels?: [string]: string
	// Whether the selection may be empty.
	optional?: bool
	// The name, labels, address and shared values of each selected host, sorted by name. gyrum fills it in.
	hosts: _
}

// A selection of the catalog's hosts, in a YAML role. role and the labels can have placeholders.
#SelectionFields: {
	@restricts(role, labels)
	// A role that the hosts carry.
	role?: string
	// Labels that the hosts have.
	labels?: [string]: string
	// Whether the selection may be empty.
	optional?: bool
}

// Host facts. gyrum check warns if they are out of date.
#MachineFields: {
	// The Debian architecture, such as amd64 or arm64.
	arch?: string
	// The number of CPUs.
	cpus?: int & >=1 & <=1048576 | error("an integer from 1")
	// The main memory in MiB.
	memory_mb?: int & >=1 & <=1073741824 | error("an integer from 1")
	// The release of the operating system.
	os?: #ReleaseFields
}

// A release, as /etc/os-release describes it.
#ReleaseFields: {
	// The distribution, such as debian.
	id?: string
	// The version, such as "12".
	version?: string
	// The codename, such as bookworm.
	codename?: string
}

// Settings for the hosts that have all labels in `where`.
#GroupFields: {
	// The labels that select the hosts.
	where!: [string]: string
	// The settings, by role and name.
	values!: [string]: {...}
}

// A resource that gyrum neither checks nor changes until a given date. Every report counts it.
#IgnoreFields: {
	@restricts(where)
	// The id of the resource, or a pattern such as file:/etc/nginx/**.
	resource!: string
	// The reason, shown in reports.
	reason!: string
	// The last day of the rule, such as 2027-01-31. Days begin and end at midnight UTC.
	until!: =~"^[0-9]{4}-[0-9]{2}-[0-9]{2}$" | error("a date such as 2027-01-31")
	// The labels that select hosts. Without labels, the rule is for all hosts.
	where?: [string]: string
}

// Who has to approve changes that a hub rolls out.
#ApprovalFields: {
	// The number of required approvers.
	people!: int & >=1 & <=9 | error("an integer from 1 to 9")
}

// A pool of identical machines, such as an autoscaling group.
#PoolFields: {
	// How long a member may be silent before the hub removes it.
	expire_after!: =~"^[1-9][0-9]{0,4}[smh]$" | error("a number of seconds, minutes or hours, such as 30m")
}

// A period without automatic or approved changes. gyrum apply still works.
#FreezeFields: {
	// The reason, shown in reports.
	reason!: string
	// The first day, such as 2026-12-24. Days begin and end at midnight UTC.
	from!: =~"^[0-9]{4}-[0-9]{2}-[0-9]{2}$" | error("a date such as 2026-12-24")
	// The last day.
	until!: =~"^[0-9]{4}-[0-9]{2}-[0-9]{2}$" | error("a date such as 2026-12-24")
	// The labels that select hosts. Without labels, all hosts are meant.
	where?: [string]: string
}

// A role's name.
#Name: =~"^[a-z0-9]([a-z0-9_-]{0,61}[a-z0-9])?$" | error("a role name: lower-case letters, digits, inner hyphens and underscores, at most 63")

// A resource. Its field `type` determines which other fields it has.
#ResourceFields: {
	// The resource type, one of a closed set.
	type!: #Type
	#types[type]
}
