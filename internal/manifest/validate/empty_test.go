package validate_test

import (
	"slices"
	"strings"
	"testing"

	"gyrum.ai/engine/catalog/testdata/fixture"
	"gyrum.ai/internal/manifest/document"
	"gyrum.ai/internal/manifest/schema"
	"gyrum.ai/internal/manifest/validate"
)

// omissionAllows lists the fields that must not be empty, by what leaving them out would allow.
var omissionAllows = map[string]string{
	"wider permission bits":                 "file.mode directory.mode directory.file_mode directory.directory_mode env.mode download.mode apt_source.mode cron_job.mode git.mode",
	"running as root":                       "command.user cron_job.user git.owner",
	"running in another directory":          "command.cwd",
	"installing a file that was not tested": "file.validate env.validate line.validate setting.validate systemd_unit.validate",
	"overwriting an existing file":          "file.once",
	"another version or origin":             "package.version package.url package.deb",
	"a line that another one overrides":     "line.match line.after line.before",
	"keeping groups, where [] may be meant": "user.groups postgres_role.member_of mysql_user.grants",
	"logins":                                "user.shell user.locked user.expires postgres_role.login postgres_role.expires postgres_database.allow_connections",
	"more connections or privileges":        "postgres_role.connection_limit postgres_role.inherit postgres_database.connection_limit postgres_grant.future",
	"changing another server":               "postgres_role.port postgres_database.port postgres_grant.port",
	"granting what was to be revoked": "user.state membership.state ssh_key.state apt_source.state ufw_rule.state mount.state " +
		"postgres_role.state postgres_grant.state mysql_user.state",
	"more traffic": "ufw_rule.action ufw_rule.direction ufw_rule.port ufw_rule.proto ufw_rule.from ufw_rule.to ufw_rule.interface " +
		"ufw_rule.policy ufw_rule.outgoing",
	"deleting firewall rules":                  "ufw_rule.only_declared ufw_rule.keep_bans",
	"mounting more, or with wider options":     "mount.device mount.options mount.mounted",
	"changes with fewer checks or approvers":   "catalog.strict catalog.approvals",
	"keeping a change that has failed":         "catalog.undo_on",
	"ignoring the resource on all other hosts": "catalog.ignore.where",
}

func mustNotBeEmpty(name string) bool {
	for _, fields := range omissionAllows {
		if slices.Contains(strings.Fields(fields), name) {
			return true
		}
	}
	return false
}

// emptyFindings returns the findings about a field that is the only one of its mapping, and empty.
func emptyFindings(t *testing.T, def *schema.Alt, field string) []document.Finding {
	r := &document.Report{}
	file := document.Read(r, []byte(field+":\n"))
	if file == nil {
		t.Fatal(r.Findings)
	}
	validate.Normalizer{File: file}.Structure(file.Root, def, "")
	(&validate.Checker{Report: r}).Structure(file.Root, def, "")
	return slices.DeleteFunc(r.Findings, func(f document.Finding) bool { return strings.TrimPrefix(f.Path, ".") != field })
}

// Each optional field of each definition may be empty, unless leaving it out allows more or the empty text could be meant.
func TestEveryEmptyField(t *testing.T) {
	visited := map[string]bool{}
	var visit func(def *schema.Alt, name string)
	visit = func(def *schema.Alt, name string) {
		for i := range def.Fields {
			f := &def.Fields[i]
			at := name + "." + f.Name
			visited[at] = true
			if inner := mappingOf(f); inner != nil {
				visit(inner, at)
			}
			if f.Required || f.Derived() {
				continue
			}

			found := emptyFindings(t, def, f.Name)
			allowsMore := len(found) == 1 && strings.Contains(found[0].Message, "leaving it out would allow more")
			couldBeText := f.Accepts("") && f.Name != "description" && f.Name != "id"
			switch {
			case mustNotBeEmpty(at):
				if !allowsMore {
					t.Errorf("%s may be empty: %v", at, found)
				}
			case allowsMore:
				t.Errorf("%s is refused, and omissionAllows has no reason", at)
			case len(found) > 0 && !couldBeText:
				t.Errorf("%s: %s", at, found[0].Message)
			}
		}
	}

	all := &schema.Definitions
	visit(all.Role, "role")
	visit(all.Host, "host")
	visit(all.Catalog, "catalog")
	for _, typ := range all.Types {
		visit(typ.Def, typ.Name)
	}
	for _, fields := range omissionAllows {
		for _, name := range strings.Fields(fields) {
			if !visited[name] {
				t.Errorf("%s does not exist", name)
			}
		}
	}
}

// mappingOf returns the definition of the mapping that a field or its items can be, or nil.
func mappingOf(f *schema.FieldValue) *schema.Alt {
	if list := f.Of(schema.List); list != nil && list.Items != nil {
		return list.Items.Of(schema.Map)
	}
	return f.Of(schema.Map)
}

func TestAnEmptyFieldIsLeftOut(t *testing.T) {
	for resource, fields := range map[string]string{
		"type: package, name: aa":                                               "hold sha256",
		"type: systemd_unit, name: a.service, state: started":                   "enabled masked health",
		"type: systemd_unit, name: a.service, enabled: true":                    "state",
		"type: user, name: a":                                                   "group password system",
		"type: file, path: /a, content: a":                                      "source secrets",
		"type: directory, path: /srv/a":                                         "source only_declared",
		"type: line, path: /a, key: a, line: a":                                 "secrets",
		"type: postgres_role, name: a":                                          "password",
		"type: setting, path: /a, format: json, key: a, value: 1, create: 0600": "secrets",
	} {
		want := fixture.Plan(t, withRole(t, head+"  - {"+resource+"}\n")).Digest
		for _, field := range strings.Fields(fields) {
			text := head + "  - {" + resource + ", " + field + ": }\n"
			if fixture.Plan(t, withRole(t, text)).Digest != want {
				t.Errorf("another plan for %s", text)
			}
		}
	}
}
