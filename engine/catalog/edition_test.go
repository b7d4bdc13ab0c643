package catalog_test

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"gyrum.ai/engine/catalog/testdata/fixture"
	"gyrum.ai/engine/internal/manifest/schema"
	"gyrum.ai/internal/compat"
)

const forwarding = "{type: sysctl, name: net.ipv4.ip_forward, value: 1"

// roleOf returns a catalog whose host t has one role with these keys and resources.
func roleOf(t *testing.T, keys string, resources ...string) string {
	return fixture.NewCatalog(t, map[string]string{
		"hosts/t.yaml":                "name: t\nroles: [r]\n",
		"host-roles/r/files/tree/key": "key",
		"host-roles/r.yaml":           "role: r\nversion: 1\n" + keys + "resources:\n  - " + strings.Join(resources, "\n  - ") + "\n",
	})
}

func TestTheVersionThatAResourceNeeds(t *testing.T) {
	const ini, unit = "{type: setting, path: /a, format: ini, section: s, key: k, ", "{type: systemd_unit, name: a.service, state: started, "
	const source = "{type: directory, path: /srv/a, source: tree, file_mode: '0600'"
	for _, c := range []struct {
		resources     string
		since, reason string
		misread       bool
	}{
		{resources: "{type: package, names: [aa, bb], hold: }", since: "0.2.0"},
		{resources: source + "}", since: "0.2.0"},
		{resources: source + "}; {type: file, path: /srv/a/key, mode: '0400'}", since: "0.3.0", reason: "amending"},
		{resources: "{type: file, path: /a, content: a, owner: keep}", since: "0.3.0", reason: "the word keep in file:/a"},
		{resources: "{type: sysctl, name: vm.swappiness, value: 1}", since: "0.3.0", reason: "the type sysctl"},
		{resources: source + ", recursive: true}", since: "0.3.0", reason: "the field recursive"},
		{resources: "{type: directory, path: /srv/a, recursive: true, file_mode: keep}", since: "0.3.0"},
		{resources: ini + "state: absent}", since: "0.3.0"},
		{resources: "{type: setting, path: /a, format: json, key: k, value: [1.5, null]}", since: "0.3.0"},
		{resources: "{type: timezone, name: UTC}", since: "0.4.0", reason: "the type timezone in timezone:UTC"},
		{resources: "{type: file, path: /a/b, content: a, parents: true}", since: "0.4.0", reason: "the field parents"},
		{resources: unit + "health: {http: 'http://localhost/', status: 401}}", since: "0.4.0", reason: "this value of health"},
		{resources: "{type: symlink, path: /a, state: absent}", since: "0.4.0", reason: "leaving out target"},
		{resources: `{type: cron_job, name: a, schedule: "@daily", command: "a\n"}`, since: "0.4.0", reason: "this value of command"},
		{resources: ini + "value: [a, b]}", since: "0.4.0", reason: "a list or null"},
		{resources: ini + "value: a}; " + unit + "restart_on: ['file:/a']}", since: "0.4.0", reason: "a file as an input"},
		{resources: ini + "value: ftp, state: absent}", since: "0.4.0", reason: "a value with state: absent", misread: true},
		{resources: "{type: directory, path: /srv/a, recursive: True, file_mode: '0600'}", since: "0.4.0", reason: "file_mode", misread: true},
		{resources: "{type: setting, path: /a, format: json, key: k, value: {a: 1.0}}", since: "0.4.0", reason: "a whole number"},
		{resources: "{type: file, path: /a, mode: '0600', content: '${secret:a|raw}', " +
			"secrets: {a: {secret_ref: 'file:/b'}}}", since: "0.10.0", reason: "the filter raw"},
		{resources: "{type: user, name: a, home: /home/a, create_home: true}", since: "0.4.0"},
		{resources: "{type: user, name: a, create_home: true}", since: "0.11.0", reason: "this combination of fields"},
	} {
		p := fixture.Plan(t, roleOf(t, "", strings.Split(c.resources, "; ")...))
		editions := p.Editions(time.Now())
		if got := editions[len(editions)-1]; got.Since != c.since || !strings.Contains(got.Reason, c.reason) {
			t.Errorf("%s: %+v", c.resources, editions)
		}
		files, err := p.Alone(time.Now())
		if err != nil {
			t.Fatal(err)
		}
		if record := string(files["hosts/t.yaml"]); strings.Contains(record, "\naccepted_differences") != c.misread {
			t.Errorf("%s: the record is\n%s", c.resources, record)
		}
	}
}

func TestNoDerivedFieldIsPublished(t *testing.T) {
	want := fixture.Plan(t, roleOf(t, "", forwarding+"}")).Digest
	for _, keys := range []string{"", "values: {}\n"} {
		for _, file := range []string{"", ", file: /etc/sysctl.d/zz-gyrum-net.ipv4.ip_forward.conf", ", file: /etc/sysctl.d/zz-gyrum-0-net.ipv4.ip_forward.conf"} {
			p := fixture.Plan(t, roleOf(t, keys, forwarding+file+"}"))
			files, err := p.Alone(time.Now())
			if manifest := string(files["host-roles/r.yaml"]); err != nil || p.Digest != want || strings.Contains(manifest, "zz-gyrum") {
				t.Errorf("%q, %q: %v\n%s", keys, file, err, manifest)
			}
		}
	}
	found := fixture.Open(t, roleOf(t, "", forwarding+", file: /etc/sysctl.d/other.conf}")).Validate()
	if len(found) != 1 || !strings.Contains(found[0].Message, "derived from other fields") {
		t.Errorf("a value that no version derives: %v", found)
	}
}

func TestAnInstalledReleaseKeepsItsSignedDigest(t *testing.T) {
	dir := roleOf(t, "", forwarding+"}")
	own := fixture.Plan(t, dir)
	editions := own.Editions(time.Now())
	if len(editions) != 2 || editions[0].Since != "0.4.0" || editions[1].Since != "0.3.0" || editions[0].Digest == editions[1].Digest {
		t.Fatalf("%+v", editions)
	}
	other := fixture.Plan(t, roleOf(t, "", "{type: sysctl, name: net.ipv4.ip_forward, value: 0}")).Digest
	for signed, want := range map[string]string{editions[0].Digest: editions[0].Digest, editions[1].Digest: editions[1].Digest, other: own.Digest} {
		fixture.Write(t, filepath.Join(dir, compat.DigestFile), signed+"\n")
		p := fixture.Plan(t, dir)
		if p.Digest != want || string(p.Resources[0].Declared) != string(own.Resources[0].Declared) {
			t.Errorf("signed with %s: %s, %s", signed, p.Digest, p.Resources[0].Declared)
		}
	}
}

// A changed default would give the catalogs of a release another meaning.
func TestRecordedDefinitions(t *testing.T) {
	for _, release := range schema.Releases() {
		types := 0
		for _, today := range schema.Definitions.Types {
			then := release.Type(today.Name)
			if then == nil {
				continue
			}
			types++
			for i := range then.Def.Fields {
				was := &then.Def.Fields[i]
				is := today.Def.Field(was.Name)
				if is == nil || is.Fallback() != was.Fallback() {
					t.Errorf("%s.%s of %s is gone or has another default", today.Name, was.Name, release.Version)
				}
			}
		}
		if types < 14 || release.Host().Field("roles") == nil || release.Catalog().Field("enforce") == nil || release.Role().Field("requires") == nil {
			t.Errorf("the definitions of %s are incomplete", release.Version)
		}
	}
}
