package catalog

import (
	"cmp"
	"slices"

	"gyrum.ai/engine/catalog/internal/document"
	"gyrum.ai/engine/catalog/internal/schema"
	"gyrum.ai/engine/drift"
)

// The severities of a finding.
const (
	SeverityError = document.SeverityError
	SeverityWarn  = document.SeverityWarn
)

// The rules besides R1 to R13 that a finding can name.
const (
	RuleRead    = document.RuleRead    // the file cannot be read, or is not a regular file
	RuleSyntax  = document.RuleSyntax  // the file is not valid YAML
	RuleUnknown = document.RuleUnknown // the field is not defined
	RuleMissing = document.RuleMissing // a required field is missing
	RuleType    = document.RuleType    // the value has the wrong kind
	RuleValue   = document.RuleValue   // the value is not allowed
	RuleFields  = document.RuleFields  // the fields cannot be used together
	RuleLock    = document.RuleLock    // gyrum.lock does not accept a plugin, or cannot be read
	RuleRole    = document.RuleRole    // a role in CUE cannot be evaluated
	RuleMachine = document.RuleMachine // a machine is no longer what its host record says
	RuleOwnType = document.RuleOwnType // one of the catalog's own types cannot be used
)

// Finding is one mistake in a catalog, with its position and a hint how to correct it.
type Finding struct {
	// Pos is the position of the mistake. Its file is relative to the catalog's root.
	Pos drift.Position
	// Rule is R1 to R13 or one of the constants above.
	Rule string
	// Severity is error or warn. A host has no plan while one of its findings is an error.
	Severity string
	// Message describes the mistake and names the resource and the field. It never contains the value of a variable, a
	// content, or a text that looks like a secret (R11).
	Message string
	// Hint describes how to correct the mistake. It may be empty.
	Hint string
	// Path is the path of the field in the file, such as resources[3].mode.
	Path string
}

// exported converts the findings of the internal packages. An alias would change the identity of Finding for importers.
func exported(found []document.Finding) (out []Finding) {
	for _, f := range found {
		out = append(out, Finding(f))
	}
	return out
}

// String returns the finding in the form file:line:column: rule: message; hint.
func (f Finding) String() string {
	text := f.Rule + ": " + f.Message
	if f.Severity == SeverityWarn {
		text = "warning: " + text
	}
	if f.Hint != "" {
		text += "; " + f.Hint
	}
	return f.Pos.String() + ": " + text
}

// HasErrors reports whether at least one of the findings is an error.
func HasErrors(fs []Finding) bool {
	return slices.ContainsFunc(fs, func(f Finding) bool { return f.Severity != SeverityWarn })
}

// Sort sorts findings by file, line and column.
func Sort(fs []Finding) {
	slices.SortStableFunc(fs, func(a, b Finding) int {
		return cmp.Or(cmp.Compare(a.Pos.File, b.Pos.File), cmp.Compare(a.Pos.Line, b.Pos.Line),
			cmp.Compare(a.Pos.Column, b.Pos.Column), cmp.Compare(a.Rule, b.Rule), cmp.Compare(a.Message, b.Message))
	})
}

// Rule describes a rule that a finding can name, for `gyrum explain` and for reports.
type Rule struct {
	ID string
	// Title is the rule in a few words. Doc explains the rule and how to correct a mistake.
	Title string
	Doc   string
}

// Rules returns every rule that a finding can name.
func Rules() []Rule {
	return []Rule{
		{"R1", "a host names only roles that exist",
			"Every name in a host's roles, and in the field defaults of catalog.yaml, needs a manifest. For the role web, create " +
				"host-roles/web.yaml or host-roles/web.cue, or correct the name."},
		{"R2", "the list of roles is closed",
			"If catalog.yaml has the field roles, that list must name exactly the manifests in host-roles/. Add a new role to the list, " +
				"and remove the name of a role that you have deleted."},
		{"R3", "file names match their contents",
			"The role web must be in host-roles/web.yaml, and the host web-1 in hosts/web-1.yaml. The extension .yml works too. Two files " +
				"for one name are an error, and so is a manifest in a subdirectory such as hosts/prod/."},
		{"R4", "required roles are on the host",
			"If the role app has requires: [db], the role db must exist, and every host with app must have db too. gyrum does not add it " +
				"for you. The base role, host, cannot require other roles."},
		{"R5", "no host has mutually exclusive roles",
			"If the role nginx has mutually_exclusive: [caddy], the role caddy must exist, and no host may have both. It is enough that " +
				"one of the two roles says so."},
		{"R6", "requires has no cycle",
			"A role is applied after the roles that it requires, so two roles cannot require each other. The message prints the cycle. " +
				"Remove one of its links, or move what both roles need into a third one."},
		{"R7", "everything has one owner on a host",
			"Two resources of a host cannot manage the same path, package, unit, uid or gid. Paths are compared in their clean form, so " +
				"/etc//motd is /etc/motd. Several roles can declare the same resource if the declarations are equal, including their defaults;" +
				" the host then applies it once, with the first of those roles. A line cannot be in a file whose whole content another " +
				"resource declares. Two lines of one file cannot have the same text, and the match of one cannot find the other or a line of a" +
				" block. A user cannot have one SSH key under two names. If a resource declares an account named keep, owner: keep and group: " +
				"keep are ambiguous, so write the numeric ID. A resource cannot belong to a user or a group that is declared absent, or be in " +
				"a directory that is removed with force. Finally, no resource can name a path in gyrum's own directories, which are " +
				"/etc/gyrum, the state directory and the cache. The exceptions are /etc/gyrum itself, /etc/gyrum/signers and " +
				"/etc/gyrum/prober.*."},
		{"R8", "unit_file is declared or packaged",
			"The path in a unit's unit_file must come from somewhere. Declare it as a file in the same role, or in a role that this one " +
				"requires. If a package installs it in /lib/systemd/system or /usr/lib/systemd/system, declare that package before the unit."},
		{"R9", "restart_on, reload_on and run_on name resources of the host",
			"Every id in these lists must name a resource in one of the host's roles, of the type " +
				schema.RestartOn() +
				". A pattern such as file:/etc/nginx/** stands for all resources that it matches. In a pattern, * matches any text without a " +
				"slash, and ** any text. A pattern for files also matches symlinks and lines. If you declare only lines or settings of a file," +
				" file:PATH stands for all of them."},
		{"R10", "a source is in the role's files",
			"In the role web, source: site.conf names host-roles/web/files/site.conf. That must be a regular file of at most 64 MiB, or a " +
				"directory of at most 50,000 entries. The path cannot have . or .. elements, or pass a symlink that leads out of files/. For " +
				"anything larger, use a resource of type download or a Debian package."},
		{"R11", "no secrets in manifests",
			"gyrum refuses a literal value for a variable whose name means a secret, such as PASSWORD, TOKEN or API_KEY. Names such as " +
				"PASSWORD_FILE and TOKEN_TTL are fine, and so is a value that is a switch or a system path. It also refuses any string that " +
				"looks like a secret, such as a private key, the token of a cloud or a forge, or a URL with a password. Store the value with " +
				"gyrum secret set db, and write {secret_ref: \"age:secrets/db.age\"} in its place. For a secret on the host, the reference can " +
				"also be file:/absolute/path, credential:NAME or exec:NAME."},
		{"R12", "YAML is unambiguous", "A file has one document, in UTF-8 or UTF-16, without duplicate keys, custom tags or tabs as indentation. Its aliases expand to at most 400,000 values and 8 MiB."},
		{"R13", "activate and deactivate name roles",
			"Every name in a host's activate and deactivate must be a role that exists. You cannot name the base role, host, because it " +
				"applies to every host."},
		{RuleRead, "a manifest can be read",
			"gyrum cannot read a file in hosts/ or host-roles/ whose name ends in .yaml. It must be a regular file, or a link to one " +
				"inside the catalog. Replace or delete it if it is a directory, a named pipe, a dangling link or a link that leads out of the " +
				"catalog. If permission is denied, check the modes of the file and of its parent directories. Until then, gyrum does not " +
				"validate the references to that manifest."},
		{RuleRole, "a role in CUE gives a manifest", "A role in host-roles/<role>.cue is evaluated for each host, with the values of that host. The result depends on nothing else: it imports only pure CUE packages and packages below host-roles/, and it embeds only files of its own directory. A role may take four seconds of CPU time and 512 MiB of memory."},
		{RuleMachine, "host facts are up to date",
			"The field machine of a host record has facts that roles can use, such as the number of CPUs. A check warns if the real " +
				"machine differs from them, for example after you have given it more memory. To update the record, run gyrum ssh adopt HOST " +
				"--machine, or gyrum adopt --machine on the host."},
		{RuleSyntax, "the file is YAML",
			"The file is not valid YAML, or it is too large. Correct it at the position that the message names. A file can have at most 8 " +
				"MiB, 400,000 separators (commas, colons, brackets, dashes and line breaks) and 50 levels of nesting. Move a long content into " +
				"a file that you name in source."},
		{RuleUnknown, "no unknown fields",
			"The manifest has a field that gyrum does not know at this place, usually because of a typo or a wrong indentation. gyrum " +
				"explain TYPE lists the fields of a resource type."},
		{RuleMissing, "required fields are there",
			"A field that has no default is missing, such as the path of a file. gyrum explain TYPE shows which fields of a resource type " +
				"are required."},
		{RuleType, "values have the right type", "A value is read by the type of its field: 1.10 stays text where a string is wanted, and yes is true where a boolean is. A value with two meanings, such as mode: 640 or an empty content, is an error."},
		{RuleValue, "values are valid",
			"The value has the right type, but is not one that the field or the role's constraints allow, such as the port 99999. The " +
				"message says what is allowed."},
		{RuleFields, "fields go together",
			"Some fields exclude each other, and some need another one. For example, a file cannot have both content and source, and a " +
				"package with state: absent cannot have a version. The message says which field to add or remove."},
		{RuleLock, "plugins are those that were locked", "gyrum.lock names for each resource type the modules that the catalog accepts and their capabilities. A plugin with another digest, or one that requests an additional capability, is not used. Unless the lock is exact, a built-in type may replace its released predecessor, with the capabilities in the lock. gyrum plugin inspect TYPE shows what a plugin can reach; gyrum lock accepts it."},
		{RuleOwnType, "custom types are complete",
			"The directory plugins/x_NAME/ of a custom type must have plugin.cue, type.cue, and four files that its script build writes: " +
				"observe.wasm, apply.wasm, plugin.json and type.json. The type's decision record in docs/adr/ must name the type and have the " +
				"status Accepted. gyrum.lock must pin the modules, so run gyrum lock after each build. If the lock has keys, one of them must " +
				"have signed the modules. gyrum plugin verify x_NAME lists what is missing."},
	}
}
