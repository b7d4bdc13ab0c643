// Package lint finds mistakes that validation allows in a catalog: files that nothing uses, resources in an order that
// needs a second apply, words that YAML readers interpret differently, and changed roles whose version was not raised.
// Fix corrects some of them without changing the meaning of the catalog. The layout of the files is the job of a
// formatter such as yamlfmt.
//
//	found, err := lint.Catalog(c, lint.Options{})
//
// This package must not depend on hosts, plugins or CUE. The checks of gyrum's own repository are in tools/gate.
package lint

import (
	"cmp"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/catalog/internal/inert"
	"gyrum.ai/engine/catalog/internal/manifest"
	"gyrum.ai/engine/catalog/internal/tree"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/manifest/document"
)

// The rules that this package adds to those of the manifest reader.
const (
	RuleAmbiguous = "ambiguous-word"
	RuleStray     = "stray-file"
	RuleUnused    = "unused-source"
	RuleLink      = "dangling-link"
	RuleMode      = inert.RuleMode
	RuleSpelling  = "spelling"
	RuleOrder     = "order"
	RuleReason    = "no-reason"
	RuleVersion   = "version"
	RuleInputs    = "unlisted-input"
	RulePattern   = manifest.RulePattern
	RuleFilled    = manifest.RulePlaceholder
	RuleExpired   = "expired-rule"
	RuleSkipped   = inert.RuleSkipped
	RuleLiteral   = "literal-secret"
	RuleMissing   = "missing-secret"
	RuleSigners   = "signers-file"
	RuleConverted = "not-converted"
	// RuleSlip is advice: its findings change no exit code.
	RuleSlip = manifest.RuleSlip
)

// Rules returns the descriptions of all rules that Catalog can report, including those of validation.
func Rules() []catalog.Rule {
	return append(catalog.Rules(),
		catalog.Rule{ID: catalog.RuleForm, Title: "cue vet accepts the files",
			Doc: "gyrum accepts some spellings that cue vet and the schemas for editors refuse, such as the extension .yml, enabled: yes, " +
				"mode: 0640 and one item in place of a list. Run gyrum lint --fix, which rewrites them and keeps comments."},
		catalog.Rule{ID: RuleSigners, Title: "the signers file is valid", Doc: "The catalog's file signers lists the keys that may publish and approve through a hub. " +
			"Each line has a name, options if there are any, and an SSH public key. " +
			"For example, a line without options is the name alice followed by the content of that person's id_ed25519.pub. " +
			"gyrum fleet publish refuses the catalog if a line has another form."},
		catalog.Rule{ID: RuleAmbiguous, Title: "ambiguous YAML scalars are quoted",
			Doc: "Values such as yes, no, on, off, 1:30 and 2026-01-31 are strings in YAML 1.2, but programs that use YAML 1.1 read them as " +
				"booleans, numbers or dates. Put such a value in quotes if you mean the text, as in \"no\"."},
		catalog.Rule{ID: RuleStray, Title: "no stray files",
			Doc: "gyrum does not read this file, so move or delete it. The directories hosts/ and host-roles/ are only for manifests, and the " +
				"other files of the role web belong in host-roles/web/files/. Files whose names begin with a dot or end in .md can be " +
				"anywhere."},
		catalog.Rule{ID: RuleUnused, Title: "every file in files/ is a source",
			Doc: "No source or template of the role names this file in the role's files/ directory, so it never reaches a host. Delete the " +
				"file, or use it in a resource. For host-roles/web/files/site.conf, write source: site.conf in the role web."},
		catalog.Rule{ID: catalog.RuleIgnored, Title: "git does not ignore what the catalog needs",
			Doc: "A clone would lack this file. Add it with git add --force. If it has secrets, use gyrum secret set."},
		catalog.Rule{ID: catalog.RuleUntracked, Title: "the commit has the files that the catalog uses",
			Doc: "In git's hook, lint judges what the commit will contain, and that lacks this file. Add it with " +
				"git add. This warning changes no exit code, but the errors that the missing file causes do."},
		catalog.Rule{ID: catalog.RulePin, Title: "a pin belongs to its url and ref",
			Doc: "pins.lock records that this commit or digest was resolved from another url or ref, so hosts " +
				"still get the old version. Run gyrum pin, and commit the result. To keep a checkout at its " +
				"commit, remove its ref. For a mirror that gyrum pin cannot reach, write the comment " +
				"# lint:allow outdated-pin directly above the resource. " +
				"validate, check and apply refuse the role too, unless catalog.yaml has strict: false."},
		catalog.Rule{ID: catalog.RuleUnrecorded, Title: "a commit with a ref was resolved from it",
			Doc: "pins.lock has no record of this commit, so it may not belong to its ref, and a change of the ref " +
				"has no effect. Run gyrum pin --update with the role's name. To keep the commit, remove its ref. " +
				"This warning changes no exit code."},
		catalog.Rule{ID: catalog.RuleEarlier, Title: "types of earlier versions match their source and record",
			Doc: "This finding of own-type changes no exit code until you run the type's script build again."},
		catalog.Rule{ID: RuleLink, Title: "symlinks stay inside files/",
			Doc: "A symlink in a role's files/ directory must point to an existing file inside that directory. Give the link a relative " +
				"target there, replace it with a copy of the file, or delete it."},
		catalog.Rule{ID: RuleMode, Title: "modes in the catalog",
			Doc: "Files in the catalog must not be world-writable, and manifests must not be executable. Run gyrum lint --fix to correct " +
				"their modes. gyrum does not copy the mode of a source to the host. lint therefore also warns if a resource has no execute " +
				"bits although its source is executable, or its path is in a directory named bin or sbin. Write mode: \"0755\" in that " +
				"resource."},
		catalog.Rule{ID: RuleSpelling, Title: "one way to write a name",
			Doc: "Write the name in a command's id in lower-case letters and digits, with hyphens between the words, " +
				"as in command:compile-assets."},
		catalog.Rule{ID: RuleOrder, Title: "resources are ordered so that one apply converges",
			Doc: "A role's resources are applied in the order in which you list them, so a wrong order may need a second apply. List a file " +
				"after its directory. List a unit after its package, and after the resources in its restart_on and reload_on. If a unit " +
				"needs resources of another role, such as db, add requires: [db] to the unit's role, so that db is applied first on every " +
				"host."},
		catalog.Rule{ID: RuleInputs, Title: "files beside a unit's inputs are inputs too",
			Doc: "A unit's inputs are the resources in its restart_on and reload_on. This file is in the same directory as an input, so the " +
				"service probably reads it too. A unit with such a list is restarted only for what it lists, " +
				"and is not known to reload this file. Add the file to one of the two lists, " +
				"or list a pattern such as file:/etc/nginx/**, which covers a " +
				"whole directory, including future files."},
		catalog.Rule{ID: RulePattern, Title: "patterns match something",
			Doc: "A pattern in restart_on, reload_on or run_on must match a resource on at least one host. A pattern with a typo, such " +
				"as file:/etc/ngnix/**, triggers nothing, so correct or delete it. " +
				"validate, check and apply refuse it too, unless catalog.yaml has strict: false. " +
				"lint also reports an entry under ignore in catalog.yaml that matches no resource, if a " +
				"resource has a similar name."},
		catalog.Rule{ID: RuleFilled, Title: "no unexpanded placeholders",
			Doc: "The text has a placeholder that gyrum would not replace, so it would reach the host literally. In place of Ansible's {{ " +
				"name }}, declare name under the role's values, and write ${value:name}. Such placeholders work only in a role that has the " +
				"field values, which can be values: {}, or a condition. They do not work in a file that is named in source; name that file in template " +
				"instead. {{.values.name}} works only in a template. In a unit file, write ${value:name|systemd} if the value has " +
				"characters that systemd would interpret, such as %. In the field validate, write the file's path instead of %s, because " +
				"the command sees the new file at that path. ${secret:db} needs the field secrets in its resource, as in secrets: {db: " +
				"{secret_ref: \"age:secrets/db.age\"}}. Without that field, " +
				"validate, check and apply refuse the role too, unless " +
				"catalog.yaml has strict: false. The same holds for a misspelled reference to the host in a value. " +
				"Plans and checks warn of the other placeholders. The comment # lint:allow placeholder " +
				"directly above a resource permits a literal {{ name }} in it and, in a role without values, any placeholder of a value in it or its source."},
		catalog.Rule{ID: RuleSlip, Title: "conditions and templates mean what they seem to",
			Doc: "The role is valid, but probably does not do what you meant: index names a key that the role does not declare, when " +
				"compares with a text such as \"!prod\" or with one that the value's constraints exclude, a template takes the label \"false\" " +
				"as true, no host has the labels or the name in a condition, a reference such as {{.host.name}} or " +
				"${selection:web} stays literal text, or a grant or client names no declared database. The message " +
				"says what to write instead. " +
				"validate, check and apply warn too. These warnings change no exit code."},
		catalog.Rule{ID: manifest.RuleUnitSecret, Title: "units hold no secrets",
			Doc: "Every user can read the settings of a unit, such as Environment= and ExecStart=, with systemctl show, whatever the mode of " +
				"its file. systemd also expands each % in them. Put the secret into a resource of the type env, which writes an environment " +
				"file, and name that file in EnvironmentFile=. validate, check and apply refuse the role too, unless " +
				"catalog.yaml has strict: false. If the whole content of the unit file is one secret, " +
				"they only warn. The comment " +
				"# lint:allow secret-in-unit directly above the resource allows it."},
		catalog.Rule{ID: ruleUnconfigured, Title: "a package comes with the role that configures it",
			Doc: "gyrum adopt repeats the packages of all roles in the role packages or packages-HOST. A host that " +
				"has this role but lacks memcached still gets that package, and runs it with Debian's defaults. " +
				"Add the missing role to the host, or delete the package from packages. The hosts that have the " +
				"role memcached keep the package. This warning changes no exit code."},
		catalog.Rule{ID: catalog.RuleNoAlerts, Title: "a host with the role notify sends alerts",
			Doc: "The role only installs a program. A host runs it if catalog.yaml or its record has check_schedule, " +
				"and notify: " + catalog.NotifyProgram + ". If the host is meant to send no alerts, or starts the " +
				"program in another way, write notify: never. This warning changes no exit code."},
		catalog.Rule{ID: RuleConverted, Title: "no unconverted Ansible tasks remain",
			Doc: "gyrum adopt --from-ansible leaves a comment that starts with \"Not converted\" for each task that it cannot translate. A " +
				"host can be in sync with such a role and still differ from what the playbook sets up. Write resources that do what the " +
				"task did, and delete the comment. If you converted without --run, try that flag, which runs the playbook in a copy of the " +
				"machine and converts more."},
		catalog.Rule{ID: RuleExpired, Title: "no expired ignore rules",
			Doc: "The date in the field until of an ignore rule in catalog.yaml has passed, so checks and applies cover its resources again. " +
				"Remove the rule, or give it a later date."},
		catalog.Rule{ID: RuleSkipped, Title: "files have names that their programs read",
			Doc: "Some programs silently skip files, so the resource would have no effect. Change its path, mode or content. In " +
				"/etc/sudoers.d, a name cannot have a dot or end in ~. In /etc/cron.d, and in /etc/cron.daily and the directories like it, " +
				"a name can have only letters, digits, hyphens and underscores, so write backup instead of backup.sh. A file in /etc/cron.d " +
				"must end with a line break, and one in /etc/cron.daily needs a mode such as \"0755\". A name must end in .conf in " +
				"/etc/sysctl.d, /etc/modules-load.d, /etc/modprobe.d, /etc/sysusers.d, /etc/tmpfiles.d and /etc/systemd/*.conf.d, " +
				"and in .sh in /etc/profile.d. Plans and checks warn too. If the " +
				"file is meant to be skipped, write the comment # lint:allow skipped-file directly above the resource."},
		catalog.Rule{ID: inert.RuleStep, Title: "a step in a schedule fits its field",
			Doc: "cron counts steps within one field and starts again each hour, day, month or week. A step above the field's range, such as " +
				"*/45 for days, matches only the first value, and Debian 13's cron logs a warning. Write that value in place of the step, " +
				"or use a systemd timer for a longer interval. A step that is the job's real interval, such as */60 for minutes, is not a finding."},
		catalog.Rule{ID: inert.RuleJob, Title: "cron runs a job as it is written",
			Doc: "cron accepts some jobs that never run, or that run another command. A range such as mon-sun or 22-9 matches nothing, so write " +
				"1-7 or 22-23,0-9. A date such as 30 February never comes. An unescaped % ends the command, so write date +\\%F. With CRLF line " +
				"endings, the carriage return becomes a part of the command. Plans and checks warn too. If the job is meant that way, write the " +
				"comment # lint:allow job-ignored directly above the resource."},
		catalog.Rule{ID: RuleLiteral, Title: "settings hold no literal secrets",
			Doc: "A resource of the type setting has a literal value for a key that means a secret, such as password. The value would appear " +
				"in the catalog, in plans and in gyrum's journal. Store it with gyrum secret set db, and write value: ${secret:db} and " +
				"secrets: {db: {secret_ref: \"age:secrets/db.age\"}} in the resource. If the value is not a secret, use a resource of the " +
				"type line instead."},
		catalog.Rule{ID: RuleMissing, Title: "encrypted secrets exist",
			Doc: "The catalog lacks the encrypted file that an age: reference names, so no host can apply the resource. For " +
				"age:secrets/db.age, run gyrum secret set db, and commit the file."},
		catalog.Rule{ID: RuleReason, Title: "a command that runs at every apply has a reason",
			Doc: "A command with idempotent: false needs a reason, because every apply runs it. Add a sentence for the reports, as in " +
				"reason: The cache must be rebuilt at each deployment. Without a reason, reports show the start of the role's description."},
		catalog.Rule{ID: RuleVersion, Title: "a changed role has a higher version",
			Doc: "If you change the resources of a role, run gyrum lint --fix, which raises its version. " +
				"gyrum lint compares the role with the one in " +
				"git's HEAD or, if nothing has changed since, with the one in the commit before. With --since REVISION, it compares with the " +
				"merge base of that revision."},
	)
}

// Options configure Catalog.
type Options struct {
	// Since is a git revision. Roles are compared with the merge base of Since and HEAD. If Since is empty, they are
	// compared with HEAD, or with the commit before HEAD if host-roles/ has not changed since HEAD.
	Since string
	// Checkout is the directory in which git finds the revisions, if the catalog is a copy of it.
	Checkout string
}

// Catalog returns all findings for a catalog, sorted. These are the errors and warnings of validation, and the warnings
// of the rules in this package. Catalog returns an error if it cannot compare the catalog with Since.
func Catalog(c *catalog.Catalog, o Options) ([]catalog.Finding, error) {
	l := newLinter(c)
	err := l.versions(cmp.Or(o.Checkout, c.Root()), o.Since)
	return l.findings(), err
}

func newLinter(c *catalog.Catalog) *linter {
	l := &linter{catalog: c, files: c.Files(), declaring: map[string][]declaration{}, undecided: map[string]bool{},
		wanted: map[string]int64{}, roles: map[string]*role{}}

	names := c.RoleNames()
	roles := make([]*role, len(names))
	manifest.Parallel(len(names), func(i int) {
		if record := c.Role(names[i]); record != nil {
			resources := make([]*drift.Resource, len(record.Resources))
			for j := range resources {
				resources[j] = &record.Resources[j]
			}
			roles[i] = newRole(record, resources)
		}
	})
	for i, name := range names {
		l.roles[name] = roles[i]
	}
	return l
}

// findings applies the rules that need no earlier version, and returns all findings.
func (l *linter) findings() []catalog.Finding {
	c := l.catalog
	for _, name := range c.RoleNames() {
		if r := l.roles[name]; r != nil {
			l.resources(r)
			l.gather(r)
		}
	}

	hosts := l.newHosts()
	ofValidation := c.Inspect(hosts.note)
	l.rendered(hosts)
	l.acrossRoles(hosts.orders)
	l.found = slices.AppendSeq(l.found, maps.Values(hosts.unconfigured))

	expired := c.Expired(time.Now())
	for at, until := range expired {
		l.warn(at, RuleExpired, "this rule has no effect since "+until, "remove it, or write a later date")
	}
	for at, resource := range hosts.idle.Found() {
		if expired[at] == "" {
			l.warn(at, RulePattern, "no resource of any host matches "+resource, "correct it, or remove the rule")
		}
	}

	l.eachFile()
	l.yieldTo(ofValidation)
	found := slices.Concat(ofValidation, l.found)
	catalog.Sort(found)
	return found
}

// eachFile applies the rules about the names, modes and spelling of files.
func (l *linter) eachFile() {
	for _, name := range l.manifests() {
		if raw, err := readManifest(l.files, name); err == nil { // validation reports the others
			l.words(name, raw)
			l.unconverted(name, raw)
		}
	}
	l.folders()
	for _, name := range l.catalog.RoleNames() {
		if r := l.roles[name]; r != nil {
			l.sources(r)
		}
	}
}

// yieldTo drops the warnings that would mislead beside an error of validation.
func (l *linter) yieldTo(found []catalog.Finding) {
	wrong, refused := map[drift.Position]bool{}, map[drift.Position]bool{}
	for _, f := range found {
		if f.Severity == catalog.SeverityWarn {
			continue
		}
		wrong[f.Pos] = true
		if f.Rule == document.RuleType || f.Rule == document.RuleValue {
			refused[f.Pos] = true
		}
	}
	// The error about such a word names both meanings, so the advice to quote it would mislead.
	isUndecided := func(f catalog.Finding) bool { return f.Rule == RuleAmbiguous && refused[f.Pos] }
	for _, f := range l.found {
		if isUndecided(f) {
			l.undecided[f.Pos.File] = true
		}
	}
	l.found = slices.DeleteFunc(l.found, isUndecided)
	// The hint of a form would not correct a value that is wrong in any form.
	l.found = slices.DeleteFunc(l.found, func(f catalog.Finding) bool {
		return (f.Rule == catalog.RuleForm || f.Rule == RuleStray) && wrong[f.Pos]
	})
}

// linter collects the findings for one catalog.
type linter struct {
	catalog *catalog.Catalog
	// roles has each role as far as it does not depend on a host, or nil if it cannot be used.
	roles map[string]*role
	// wanted has the version that each manifest with a wrong one should have.
	wanted map[string]int64
	files  fs.FS
	found  []catalog.Finding
	// declaring maps the key of each resource to its declarations in all roles.
	declaring map[string][]declaration
	needs     []need
	// undecided is as in faults.
	undecided map[string]bool
}

func (l *linter) warn(at drift.Position, rule, message, hint string) {
	l.found = append(l.found, warning(at, rule, message, hint))
}

func warning(at drift.Position, rule, message, hint string) catalog.Finding {
	return catalog.Finding{Pos: at, Rule: rule, Severity: catalog.SeverityWarn,
		Message: catalog.Conceal(message), Hint: catalog.Conceal(hint)}
}

// manifests returns the names of the catalog's YAML files and roles in CUE. They may be missing or not regular.
func (l *linter) manifests() []string {
	out := []string{tree.Locate(l.files, tree.CatalogFile)}
	for _, dir := range []string{"hosts", "host-roles"} {
		entries, err := fs.ReadDir(l.files, dir)
		if err != nil {
			continue // a catalog may have only one of the two; validation reports a folder that cannot be read
		}
		for _, e := range entries {
			if (tree.IsYAML(e.Name()) || dir == tree.RolesDir && path.Ext(e.Name()) == tree.CueExtension) && !strings.HasPrefix(e.Name(), ".") {
				out = append(out, path.Join(dir, e.Name()))
			}
		}
	}
	return out
}
