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
	"io/fs"
	"path"
	"slices"
	"strings"
	"time"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/catalog/internal/manifest"
	"gyrum.ai/engine/catalog/internal/tree"
	"gyrum.ai/engine/drift"
)

// The rules that this package adds to those of the manifest reader.
const (
	RuleAmbiguous = "ambiguous-word"
	RuleStray     = "stray-file"
	RuleUnused    = "unused-source"
	RuleLink      = "dangling-link"
	RuleMode      = "file-mode"
	RuleSpelling  = "spelling"
	RuleOrder     = "order"
	RuleReason    = "no-reason"
	RuleVersion   = "version"
	RuleInputs    = "unlisted-input"
	RulePattern   = manifest.RulePattern
	RuleFilled    = manifest.RulePlaceholder
	RuleExpired   = "expired-rule"
	RuleSkipped   = "skipped-file"
	RuleSecret    = "open-secret"
	RuleLiteral   = "literal-secret"
	RuleMissing   = "missing-secret"
	RuleSigners   = "signers-file"
	RuleConverted = "not-converted"
	ruleStep      = "cron-step"
)

// Rules returns the descriptions of all rules that Catalog can report, including those of validation.
func Rules() []catalog.Rule {
	return append(catalog.Rules(),
		catalog.Rule{ID: catalog.RuleForm, Title: "cue vet accepts the files", Doc: "gyrum reads forms that plain CUE does not, such as the extension .yml, enabled: yes, mode: 0640 and one item in place of a list. gyrum lint --fix rewrites them and keeps comments."},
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
			Doc: "No source or template of the role names this file in host-roles/<role>/files/, so it never reaches a host. Declare the resource that " +
				"should use it, or delete the file."},
		catalog.Rule{ID: RuleLink, Title: "symlinks stay inside files/", Doc: "A symlink in files/ must point to an existing file inside that directory."},
		catalog.Rule{ID: RuleMode, Title: "modes in the catalog", Doc: "Catalog files must not be world-writable, and manifests must not be executable. A source's mode is not copied to the host, so lint warns if an executable source, or a file in bin or sbin, is declared without execute bits."},
		catalog.Rule{ID: RuleSpelling, Title: "one way to write a name",
			Doc: "Write the name in a command's id in lower-case letters and digits, with hyphens between the words, " +
				"as in command:compile-assets."},
		catalog.Rule{ID: RuleOrder, Title: "resources are ordered so that one apply converges", Doc: "Declare a unit after its package and inputs, and a file after its directory. If a unit needs resources from another role, require that role so that it is applied first on every host."},
		catalog.Rule{ID: RuleInputs, Title: "files beside a unit's inputs are inputs too", Doc: "A file next to others that a unit lists in restart_on or reload_on is probably an input too. If it is not listed, the unit keeps its old configuration and no check notices. A pattern such as file:/etc/nginx/** covers a whole directory, including future files."},
		catalog.Rule{ID: RulePattern, Title: "patterns match something", Doc: "A pattern in restart_on, reload_on or run_on must match a resource on at least one host. Otherwise it probably has a typo and triggers nothing. validate, check and apply report it too, as an error with strict: true. Only lint flags an ignore rule in catalog.yaml, if it matches nothing but a resource has a similar name."},
		catalog.Rule{ID: RuleFilled, Title: "no unexpanded placeholders",
			Doc: "gyrum writes strings as they are, so a placeholder that it does not expand would reach the host literally. In place of " +
				"Ansible's {{ name }}, declare name under the role's values, and write ${value:name}. Such placeholders work only in a role " +
				"that has the field values. They do not work in a file that you name in source; name that file in template instead, and write " +
				"{{.values.name}} there. That form works only in a template. In a unit file, write ${value:name|systemd} if the value has " +
				"characters that are special to systemd, such as %. In the field validate, write the file's real path in place of Ansible's " +
				"%s, because the validator sees the new file there. For ${secret:NAME}, the resource needs the field secrets. gyrum validate, " +
				"check and apply also report that case, and it is an error with strict: true."},
		catalog.Rule{ID: manifest.RuleUnitSecret, Title: "units hold no secrets", Doc: "Every user can read the settings of a unit, such as Environment= and ExecStart=, with systemctl show, whatever the mode of its file. systemd also expands each % in them. Write the secret into an env, and name that file in EnvironmentFile=. validate, check and apply report this too, as an error with strict: true. A unit file whose whole content is a secret stays a warning."},
		catalog.Rule{ID: RuleConverted, Title: "no unconverted Ansible tasks remain", Doc: "gyrum adopt --from-ansible leaves a comment that starts with \"Not converted\" for each task that it cannot translate. A host can be in sync with such a role and still differ from what the playbook sets up. Declare what is missing and delete the comment, or convert with --run."},
		catalog.Rule{ID: RuleExpired, Title: "no expired ignore rules",
			Doc: "The date in the field until of an ignore rule in catalog.yaml has passed, so checks and applies cover its resources again. " +
				"Remove the rule, or give it a later date."},
		catalog.Rule{ID: RuleSkipped, Title: "files have names that their programs read",
			Doc: "Some programs silently skip a file because of its name, so the file would have no effect. sudo skips a file in /etc/sudoers.d " +
				"if its name has a dot or ends in ~. cron skips a file in /etc/cron.d unless its name has only letters, digits, hyphens and " +
				"underscores, so write /etc/cron.d/backup and not /etc/cron.d/backup.cron. The same holds for /etc/cron.daily and the " +
				"directories like it, where the file must also be executable. cron also skips a file whose last line has no line break. In " +
				"some other directories, the name must end in .conf or .sh."},
		catalog.Rule{ID: ruleStep, Title: "a step in a schedule fits its field", Doc: "cron counts steps within one field and starts again each hour, day, month or week. A step above the field's range, such as */45 for days, matches only the first value, and Debian 13's cron logs a warning."},
		catalog.Rule{ID: RuleSecret, Title: "secrets are not world-readable", Doc: "A file with a secret needs a mode without permissions for others, such as \"0600\". The default mode is world-readable. To accept that for one resource, write the comment # lint:allow open-secret directly above it."},
		catalog.Rule{ID: RuleLiteral, Title: "settings hold no literal secrets", Doc: "A setting whose key means a secret, as in R11, takes its value from ${secret:NAME}. A literal value appears in the catalog, in plans and in the journal. If it is not a secret, use a line."},
		catalog.Rule{ID: RuleMissing, Title: "encrypted secrets exist",
			Doc: "The catalog lacks the file that an age: reference names, so the resource is blocked on every host. For age:secrets/db.age, " +
				"run gyrum secret set db, and commit the file."},
		catalog.Rule{ID: RuleReason, Title: "a command that runs at every apply has a reason", Doc: "A command with idempotent: false needs a reason, which reports show. Without one, they show the start of the role's description."},
		catalog.Rule{ID: RuleVersion, Title: "a changed role has a higher version",
			Doc: "If you change the resources of a role, raise the number in its field version. gyrum lint compares the role with the one in " +
				"git's HEAD or, if nothing has changed since, with the one in the commit before. With --since REVISION, it compares with the " +
				"merge base of that revision."},
	)
}

// Options configure Catalog.
type Options struct {
	// Since is a git revision. Roles are compared with the merge base of Since and HEAD. If Since is empty, they are
	// compared with HEAD, or with the commit before HEAD if host-roles/ has not changed since HEAD.
	Since string
}

// Catalog returns all findings for a catalog, sorted. These are the errors and warnings of validation, and the warnings
// of the rules in this package. Catalog returns an error if it cannot compare the catalog with Since.
func Catalog(c *catalog.Catalog, o Options) ([]catalog.Finding, error) {
	l := &linter{catalog: c, files: c.Files(), declaring: map[string][]declaration{}}
	for _, name := range l.manifests() {
		l.words(name)
		l.unconverted(name)
	}
	l.folders()
	for _, name := range c.RoleNames() {
		if r := c.Role(name); r != nil {
			l.sources(r)
			l.gather(r, l.resources(r))
		}
	}
	l.rendered()
	l.acrossRoles()
	expired := c.Expired(time.Now())
	for at, until := range expired {
		l.warn(at, RuleExpired, "this rule has no effect since "+until, "remove it, or write a later date")
	}
	for at, resource := range c.Idle() {
		if expired[at] == "" {
			l.warn(at, RulePattern, "no resource of any host matches "+resource, "correct it, or remove the rule")
		}
	}
	err := l.versions(o.Since)
	found := c.Validate()
	wrong := map[drift.Position]bool{}
	for _, f := range found {
		wrong[f.Pos] = true
	}
	// The hint of a form would not correct a value that is wrong in any form.
	l.found = slices.DeleteFunc(l.found, func(f catalog.Finding) bool {
		return (f.Rule == catalog.RuleForm || f.Rule == RuleStray) && wrong[f.Pos]
	})
	found = slices.Concat(found, c.Warnings(), l.found)
	catalog.Sort(found)
	return found, err
}

// linter collects the findings for one catalog.
type linter struct {
	catalog *catalog.Catalog
	files   fs.FS
	found   []catalog.Finding
	// declaring maps the key of each resource to its declarations in all roles.
	declaring map[string][]declaration
	needs     []need
}

func (l *linter) warn(at drift.Position, rule, message, hint string) {
	l.found = append(l.found, catalog.Finding{Pos: at, Rule: rule, Severity: catalog.SeverityWarn, Message: catalog.Conceal(message), Hint: catalog.Conceal(hint)})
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

// words reports the forms that CUE does not accept and the disputed words of one manifest.
func (l *linter) words(name string) {
	raw, err := readManifest(l.files, name)
	if err != nil {
		return // validation reports this file
	}
	if path.Ext(name) == tree.ShortExtension {
		l.warn(drift.Position{File: name}, catalog.RuleForm, "the extension .yml (cue vet does not accept it)", "rename the file to "+tree.Stem(path.Base(name))+tree.Extension)
	}
	_, forms := l.catalog.Tidy(name, raw)
	if l.found = append(l.found, forms...); !tree.IsYAML(name) {
		return
	}
	for _, w := range disputedWords(catalog.UTF8(raw)) {
		if slices.ContainsFunc(forms, func(f catalog.Finding) bool { return f.Pos.Line == w.line && f.Pos.Column == w.column }) {
			continue
		}
		l.warn(drift.Position{File: name, Line: w.line, Column: w.column}, RuleAmbiguous, "an unquoted word that some YAML readers take for a boolean, a number or a date", "put it in quotes")
	}
}
