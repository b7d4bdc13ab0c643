package catalog_test

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/catalog/internal/manifest"
	"gyrum.ai/engine/catalog/testdata/fixture"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/envfile"
)

// The worked example is valid in a catalog that contains only one host and one role.
func TestWorkedExample(t *testing.T) {
	prober, err := os.ReadFile("../../host-roles/gyrum-prober.yaml")
	if err != nil {
		t.Fatal(err)
	}
	p := fixture.Plan(t, fixture.NewCatalog(t, map[string]string{"hosts/t.yaml": "name: t\nroles: [gyrum-prober]\n", "host-roles/gyrum-prober.yaml": string(prober)}))
	want := []struct{ id, declared, view string }{
		{"package:gyrum-prober", `{"id":"package:gyrum-prober","name":"gyrum-prober","state":"present","type":"package","version":"present"}`, ""},
		{"directory:/etc/gyrum", `{"group":"root","id":"directory:/etc/gyrum","mode":"0755","owner":"root","path":"/etc/gyrum","state":"present","type":"directory"}`, ""},
		{"file:/etc/gyrum/prober.yaml",
			`{"content":"heartbeat_interval_seconds: 60\nwarp_endpoint: https://warp.gyrum.ai/api/v1/heartbeat\nhost_name_source: /etc/hostname\n","group":"gyrum","id":"file:/etc/gyrum/prober.yaml","mode":"0640","owner":"root","path":"/etc/gyrum/prober.yaml","state":"present","type":"file"}`,
			`{"content":{"sha256":"adb52ef2b9359acc8e5cead133915dc6eb1c5f3623cac34ee1d2dba869fa226f","size":117},"group":"gyrum","id":"file:/etc/gyrum/prober.yaml","mode":"0640","owner":"root","path":"/etc/gyrum/prober.yaml","state":"present","type":"file"}`},
		{"systemd_unit:gyrum-prober.service", `{"enabled":true,"id":"systemd_unit:gyrum-prober.service","name":"gyrum-prober.service","state":"started","type":"systemd_unit","unit_file":"/lib/systemd/system/gyrum-prober.service"}`, ""},
	}
	if len(p.Resources) != len(want) {
		t.Fatalf("%d resources, want %d", len(p.Resources), len(want))
	}
	for i, w := range want {
		r := p.Resources[i]
		if w.view == "" {
			w.view = w.declared
		}
		if r.ID != w.id || string(r.Declared) != w.declared || string(r.View) != w.view || r.Role != "gyrum-prober" {
			t.Errorf("resource %d:\n%s %s\n%s\nwant\n%s\n%s", i, r.Role, r.Declared, r.View, w.declared, w.view)
		}
	}
	if got := p.Resources[2].Pos.String(); got != "host-roles/gyrum-prober.yaml:25:5" {
		t.Errorf("position %s", got)
	}
}

// A long manifest is decoded with all processors.
func TestALongManifestDeclaresWhatItsPartsDo(t *testing.T) {
	const n = 230
	list := func(first, last int) string {
		var b strings.Builder
		for i := first; i < last; i++ {
			fmt.Fprintf(&b, "  - {type: file, path: /srv/%03d, content: \"%d\", mode: \"0640\"}\n", i, i)
			if i == 115 {
				b.WriteString("  - {type: directory, path: /srv/tree, source: tree, file_mode: \"0600\"}\n")
			}
		}
		return b.String()
	}
	role := func(name, resources string) string { return "role: " + name + "\nversion: 1\nresources:\n" + resources }
	whole := fixture.Plan(t, fixture.NewCatalog(t, map[string]string{
		"hosts/t.yaml": "name: t\nroles: [a]\n", "host-roles/a.yaml": role("a", list(0, n)), "host-roles/a/files/tree/in": "x",
	}))
	files := map[string]string{"hosts/t.yaml": "name: t\nroles: [a, b, c]\n", "host-roles/b/files/tree/in": "x"}
	for i, name := range []string{"a", "b", "c"} {
		files["host-roles/"+name+".yaml"] = role(name, list(i*n/3, (i+1)*n/3))
	}
	parts := fixture.Plan(t, fixture.NewCatalog(t, files))
	if len(whole.Resources) != n+2 || len(parts.Resources) != n+2 {
		t.Fatalf("%d and %d resources, want %d", len(whole.Resources), len(parts.Resources), n+2)
	}
	for i, r := range whole.Resources {
		if p := parts.Resources[i]; r.ID != p.ID || string(r.Declared) != string(p.Declared) || string(r.View) != string(p.View) {
			t.Errorf("resource %d: %s, and in parts %s", i, r.Declared, p.Declared)
		}
	}
	_, found := fixture.Open(t, fixture.One(t, strings.Replace(list(0, n), `"0640"`, `"0968"`, 1)+"  - {type: nothing}\n")).Host("t")
	var lines []int
	for _, f := range found {
		lines = append(lines, f.Pos.Line)
	}
	if !slices.Equal(lines, []int{4, 120, n + 5}) {
		t.Errorf("findings in the lines %v: %v", lines, found)
	}
}

func TestDefaultsAndForms(t *testing.T) {
	for _, c := range []struct{ name, in, id, declared, view string }{
		{"three digits", `{type: file, path: /a, content: "", mode: "644"}`, "file:/a",
			`{"content":"","group":"root","id":"file:/a","mode":"0644","owner":"root","path":"/a","state":"present","type":"file"}`,
			`{"content":{"sha256":"e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855","size":0},"group":"root","id":"file:/a","mode":"0644","owner":"root","path":"/a","state":"present","type":"file"}`},
		{"five digits", `{type: directory, path: /a, mode: "02775"}`, "directory:/a",
			`{"group":"root","id":"directory:/a","mode":"2775","owner":"root","path":"/a","state":"present","type":"directory"}`, ""},
		{"a path is cleaned", `{type: directory, path: //a/./b///}`, "directory:/a/b",
			`{"group":"root","id":"directory:/a/b","mode":"0755","owner":"root","path":"/a/b","state":"present","type":"directory"}`, ""},
		{"an absent file has no content", `{type: file, path: /a, state: absent}`, "file:/a",
			`{"group":"root","id":"file:/a","mode":"0644","owner":"root","path":"/a","state":"absent","type":"file"}`, ""},
		{"the string no", `{type: file, path: /a, content: no}`, "file:/a",
			`{"content":"no","group":"root","id":"file:/a","mode":"0644","owner":"root","path":"/a","state":"present","type":"file"}`,
			`{"content":{"sha256":"9390298f3fb0c5b160498935d79cb139aef28e1c47358b4bbba61862b9c26e59","size":2},"group":"root","id":"file:/a","mode":"0644","owner":"root","path":"/a","state":"present","type":"file"}`},
		{"a secret content", `{type: file, path: /a, content: {secret_ref: "file:/s"}}`, "file:/a",
			`{"content":{"secret_ref":"file:/s"},"group":"root","id":"file:/a","mode":"0644","owner":"root","path":"/a","state":"present","type":"file"}`, ""},
		{"variables are sorted", `{type: env, path: /a, vars: {Z: "1", A: "é\n", M_TOKEN: {secret_ref: "exec:x"}}}`, "env:/a",
			`{"group":"root","id":"env:/a","mode":"0640","owner":"root","path":"/a","state":"present","type":"env","vars":{"A":"é\n","M_TOKEN":{"secret_ref":"exec:x"},"Z":"1"}}`, ""},
		{"a command as a list", `{type: command, id: "command:c", run: [a, "b c"], creates: /x/}`, "command:c",
			`{"creates":"/x/","id":"command:c","idempotent":true,"run":["a","b c"],"timeout":"10m","type":"command"}`, ""},
		{"a command that is not idempotent", `{type: command, id: "command:c", run: a, idempotent: FALSE}`, "command:c",
			`{"id":"command:c","idempotent":false,"run":"a","timeout":"10m","type":"command"}`, ""},
		{"references are cleaned", `{type: systemd_unit, name: a.timer, enabled: True, restart_on: ["package:p", "systemd"]}`, "", "", ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := fixture.One(t, "  - "+c.in+"\n")
			if c.id == "" {
				if p, _ := fixture.Open(t, dir).Host("t"); p != nil {
					t.Error("accepted")
				}
				return
			}
			r := fixture.Plan(t, dir).Resources[0]
			if c.view == "" {
				c.view = c.declared
			}
			if r.ID != c.id || string(r.Declared) != c.declared || string(r.View) != c.view {
				t.Errorf("got\n%s\n%s\n%s\nwant\n%s\n%s\n%s", r.ID, r.Declared, r.View, c.id, c.declared, c.view)
			}
		})
	}
}

// Reports show the whole reason of a command that every apply runs. Without a reason they show one line of the role's
// description.
func TestWhyEveryApplyRunsIt(t *testing.T) {
	long := strings.TrimSpace(strings.Repeat("long words ", 20))
	for name, c := range map[string]struct{ description, fields, want string }{
		"a reason":                  {"Keys.", "idempotent: false, reason: \"" + long + "\"", long},
		"a reason over lines":       {"Keys.", "idempotent: false, reason: \" Others\\n\\n push keys. \"", "Others push keys."},
		"a description":             {"\"Keys of\\n  the fleet.\\n\"", "idempotent: false", "Keys of the fleet."},
		"a long description":        {long, "idempotent: FALSE", long[:79] + "…"},
		"one long word":             {strings.Repeat("ä", 200), "idempotent: false", strings.Repeat("ä", 79) + "…"},
		"as long as a line":         {strings.Repeat("ä", 80), "idempotent: false", strings.Repeat("ä", 80)},
		"neither":                   {"\"\"", "idempotent: false", ""},
		"a command that runs once":  {"Keys.", "creates: /a", ""},
		"the same, said explicitly": {"Keys.", "creates: /a, idempotent: true", ""},
	} {
		t.Run(name, func(t *testing.T) {
			p := fixture.Plan(t, fixture.NewCatalog(t, map[string]string{"hosts/t.yaml": "name: t\nroles: [r]\n",
				"host-roles/r.yaml": "role: r\nversion: 1\ndescription: " + c.description + "\nresources:\n  - {type: command, id: \"command:c\", run: a, " + c.fields + "}\n"}))
			if got := p.Resources[0].Why; got != c.want {
				t.Errorf("%q, want %q", got, c.want)
			}
		})
	}
}

func TestSecrets(t *testing.T) {
	p := fixture.Plan(t, fixture.One(t, `
  - {type: file, path: /a, content: {secret_ref: "credential:tls"}}
  - {type: env, path: /b, vars: {A: "1", B_TOKEN: {secret_ref: "age:secrets/b.age"}}}
`))
	for i, want := range []map[string]drift.SecretRef{
		{"content": {Provider: "credential", Name: "tls"}},
		{"vars.B_TOKEN": {Provider: "age", Name: "secrets/b.age"}},
	} {
		if r := p.Resources[i]; !maps.Equal(r.Secrets, want) || r.Content != nil {
			t.Errorf("%s: secrets %v, content %v; want %v", r.ID, r.Secrets, r.Content, want)
		}
	}
}

// A manifest may use exactly those characters in a variable that the writer of environment files accepts.
func TestVariablesHoldWhatSystemdReads(t *testing.T) {
	var b strings.Builder
	var want []string
	for _, r := range "\x00\x01\x08\t\n\r\x1b\x7f\u0085\u2028\ue000\ufdcf\ufdd0\ufdef\ufdf0\ufeff\ufffd\ufffe\uffff😀\U0001fffd\U0001fffe\U0001ffff\U00020000\U000ffffe\U0010fffd\U0010fffe\U0010ffff" {
		fmt.Fprintf(&b, "  - {type: env, path: /etc/%x, vars: {A: \"a\\U%08X\"}}\n", r, r)
		if !envfile.ValidText(string(r)) {
			want = append(want, fmt.Sprintf("env:/etc/%x:", r))
		}
	}
	_, fs := fixture.Open(t, fixture.One(t, b.String())).Host("t")
	var got []string
	for _, f := range fs {
		got = append(got, regexp.MustCompile("env:/etc/[0-9a-f]+:").FindString(f.String()))
	}
	if !slices.Equal(got, want) {
		t.Errorf("refused %q, want %q", got, want)
	}
}

func TestLargeContentIsShownByDigest(t *testing.T) {
	text := strings.Repeat("0123456789abcdef", manifest.MaxInline/16)
	p := fixture.Plan(t, fixture.One(t, fmt.Sprintf("  - {type: file, path: /a, content: %q}\n  - {type: file, path: /b, content: %q}\n", text, text+"x")))
	if !strings.Contains(string(p.Resources[0].Declared), text) {
		t.Error("a content of 64 KiB is not shown")
	}
	r := p.Resources[1]
	if strings.Contains(string(r.Declared), text) || !strings.Contains(string(r.Declared), `"size":65537`) {
		t.Error("a content over 64 KiB is shown")
	}
	if raw, err := r.Content.Open(); err != nil || string(raw) != text+"x" {
		t.Errorf("the content cannot be opened: %v", err)
	}
}

func TestOrderOfRoles(t *testing.T) {
	role := func(name, requires string) string {
		return "role: " + name + "\nversion: 1\nrequires: [" + requires + "]\nresources: []\n"
	}
	for _, c := range []struct{ name, host, catalog, want string }{
		{"requires before, ties as listed", "roles: [z, a, b, m]", "", "host base, a roles, b roles, z roles, m roles"},
		{"defaults first", "roles: [a]", "defaults: [m, a]", "host base, m defaults, a defaults"},
		{"duplicates keep the first place", "roles: [m, a, m]\nactivate: [a]", "", "host base, m roles, a roles"},
		{"activate", "roles: [a]\nactivate: [m]", "", "host base, a roles, m activate"},
		{"deactivate a default", "roles: [a]\ndeactivate: [m]", "defaults: [m]", "host base, a roles"},
		{"deactivate wins over activate", "roles: [a]\nactivate: [m]\ndeactivate: [m]", "", "host base, a roles"},
		{"what is not active", "roles: [a]\ndeactivate: [m]", "", "host base, a roles"},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := fixture.NewCatalog(t, map[string]string{
				"catalog.yaml": "roles: [a, b, m, z, host]\n" + c.catalog + "\n", "hosts/t.yaml": "name: t\n" + c.host + "\n",
				"host-roles/a.yaml": role("a", ""), "host-roles/b.yaml": role("b", ""), "host-roles/m.yaml": role("m", ""),
				"host-roles/z.yaml": role("z", "b"), "host-roles/host.yaml": role("host", ""),
			})
			var got []string
			for _, u := range fixture.Plan(t, dir).Roles {
				got = append(got, u.Name+" "+u.From)
			}
			if strings.Join(got, ", ") != c.want {
				t.Errorf("got %s, want %s", strings.Join(got, ", "), c.want)
			}
		})
	}
}

// The digest changes only when the desired state of the host or the version of a role changes.
func TestDigest(t *testing.T) {
	base := map[string]string{
		"catalog.yaml":            "roles: [r, other]\n",
		"hosts/t.yaml":            "name: t\nroles: [r]\n",
		"hosts/u.yaml":            "name: u\nroles: [other]\n",
		"host-roles/r.yaml":       "role: r\nversion: 1\ndescription: d\nresources:\n  - {type: file, path: /a, content: a}\n  - {type: file, path: /b, source: b}\n  - {type: file, path: /c, content: {secret_ref: \"age:secrets/c.age\"}}\n",
		"secrets/c.age":           "sealed",
		"secrets/free.age":        "x",
		"host-roles/r/files/b":    "b",
		"host-roles/other.yaml":   "role: other\nversion: 1\nresources: []\n",
		"host-roles/r/files/free": "x",
	}
	digest := func(name, text string) string {
		files := maps.Clone(base)
		if name != "" {
			files[name] = text
		}
		return fixture.Plan(t, fixture.NewCatalog(t, files)).Digest
	}
	want := digest("", "")
	for _, c := range []struct{ name, text string }{
		{"hosts/t.yaml", "# a comment\nname: t\ndescription: new\nroles:\n- r\nlabels: {a: b}\nx-any: 1\n"},
		{"hosts/u.yaml", "name: u\nroles: []\n"},
		{"host-roles/other.yaml", "role: other\nversion: 2\nresources:\n  - {type: package, name: curl}\n"},
		{"host-roles/r/files/free", "y"},
		{"secrets/free.age", "y"},
		{"host-roles/r.yaml", "role: r\nversion: 1\ndescription: other words\nresources:\n- type: file\n  path: //a\n  content: 'a'\n  mode: \"644\"\n- {type: file, path: /b, source: b, owner: root}\n- {type: file, path: /c, content: {secret_ref: \"age:secrets/c.age\"}}\n"},
	} {
		if got := digest(c.name, c.text); got != want {
			t.Errorf("%s changed the digest with\n%s", c.name, c.text)
		}
	}
	for _, c := range []struct{ name, text string }{
		{"host-roles/r/files/b", "c"},
		{"secrets/c.age", "sealed anew"},
		{"host-roles/r.yaml", strings.Replace(base["host-roles/r.yaml"], "content: a", "content: b", 1)},
		{"host-roles/r.yaml", strings.Replace(base["host-roles/r.yaml"], "version: 1", "version: 2", 1)},
		{"hosts/t.yaml", "name: t\nroles: [other, r]\n"},
	} {
		if got := digest(c.name, c.text); got == want {
			t.Errorf("%s did not change the digest with\n%s", c.name, c.text)
		}
	}
}

// A broken file of another host or role does not stop a host's plan, but Validate reports it.
func TestOnlyWhatTheHostUses(t *testing.T) {
	files := map[string]string{
		"catalog.yaml": "roles: [r, broken, gone]\n", "hosts/t.yaml": "name: t\nroles: [r]\n", "hosts/u.yaml": "name: [\n", "hosts/w.yaml": "name: w\nroles: [broken, r]\n",
		"host-roles/r.yaml": "role: r\nversion: 1\nresources: []\n", "host-roles/broken.yaml": "role: broken\nversion: 1\nrequires: [none]\nresources: [{}]\n",
	}
	dir := fixture.NewCatalog(t, files)
	fixture.Plan(t, dir)
	c := fixture.Open(t, dir)
	for _, name := range []string{"u", "w", "none", "../t", ""} {
		if p, fs := c.Host(name); p != nil || !catalog.HasErrors(fs) {
			t.Errorf("host %q is accepted", name)
		}
	}
	got := strings.Join(fixture.Lines(c.Validate()), "\n")
	for _, want := range []string{"catalog.yaml:1:20: R2", "host-roles/broken.yaml:3:12: R4", "host-roles/broken.yaml:4:13: missing-field", "hosts/u.yaml:"} {
		if !strings.Contains(got, want) {
			t.Errorf("validate does not say %s:\n%s", want, got)
		}
	}
}

func TestOpenRefuses(t *testing.T) {
	for _, dir := range []string{filepath.Join(t.TempDir(), "none"), t.TempDir()} {
		if _, err := catalog.Open(dir); err == nil || !strings.Contains(err.Error(), dir) {
			t.Errorf("%s: %v", dir, err)
		}
	}
}

// A secret is decrypted from the bytes that the digest covers, also if the file is changed after the plan was made.
func TestASealedFileIsReadOnce(t *testing.T) {
	dir := fixture.NewCatalog(t, map[string]string{
		"hosts/t.yaml": "name: t\nroles: [r]\n", "secrets/c.age": "sealed",
		"host-roles/r.yaml": "role: r\nversion: 1\nresources:\n  - {type: file, path: /c, content: {secret_ref: \"age:secrets/c.age\"}}\n",
	})
	c := fixture.Open(t, dir)
	if p, fs := c.Host("t"); p == nil {
		t.Fatal(fixture.Lines(fs))
	}
	if err := os.WriteFile(filepath.Join(dir, "secrets/c.age"), []byte("exchanged"), 0o600); err != nil {
		t.Fatal(err)
	}
	if raw, err := c.ReadFile("secrets/c.age"); string(raw) != "sealed" || err != nil {
		t.Errorf("%q, %v", raw, err)
	}
}

// No field of any type may name a path in gyrum's own folders. What gyrum-prober has in /etc/gyrum is not gyrum's own.
func TestNoResourceReachesGyrumsFolders(t *testing.T) {
	for _, resource := range []string{
		`{type: file, path: /etc/gyrum/secrets.d/x, content: x}`, `{type: file, path: //etc/./gyrum//age.key, state: absent}`,
		`{type: directory, path: /var/lib/gyrum}`, `{type: env, path: /var/cache/gyrum/x, vars: {}}`,
		`{type: directory, path: /etc/gyrum, owner: bob}`, `{type: directory, path: /etc/gyrum, mode: "0775"}`, `{type: directory, path: /etc/gyrum, state: absent}`,
		`{type: line, path: /etc/gyrum/age.key, key: k, line: x}`, `{type: symlink, path: /etc/gyrum/secrets, target: /srv}`,
		`{type: symlink, path: /srv/l, target: /var/lib/gyrum/runs}`, `{type: symlink, path: /etc/l, target: ../var/lib/gyrum}`,
		`{type: user, name: u, home: /var/lib/gyrum/}`, `{type: user, name: u, shell: /etc/gyrum/secrets.d/x}`,
		`{type: command, id: "command:c", run: x, creates: /var/lib/gyrum/x}`, `{type: command, id: "command:c", run: x, creates: /x, cwd: /etc/gyrum/secrets}`,
	} {
		if p, fs := fixture.Open(t, fixture.One(t, "  - "+resource+"\n")).Host("t"); p != nil || len(fs) != 1 || fs[0].Rule != "R7" {
			t.Errorf("%s: %v", resource, fixture.Lines(fs))
		}
	}
	fixture.Plan(t, fixture.One(t, "  - {type: directory, path: /etc/gyrum}\n  - {type: file, path: /etc/gyrum/prober.yaml, content: x}\n"))
}

func TestReservedFolders(t *testing.T) {
	dir := fixture.One(t, "  - {type: directory, path: /srv/state/x}\n  - {type: directory, path: /srv/statement}\n  - {type: directory, path: /srv}\n")
	fixture.Plan(t, dir)
	c := fixture.Open(t, dir)
	c.Reserve("/srv/state", "")
	p, fs := c.Host("t")
	if p != nil || len(fs) != 1 || fs[0].Rule != "R7" {
		t.Errorf("got %v", fixture.Lines(fs))
	}
}

func TestWarnings(t *testing.T) {
	dir := fixture.NewCatalog(t, map[string]string{
		"hosts/t.yaml":      "name: t\nroles: [r, r]\nactivate: [r]\ndeactivate: [s]\n",
		"host-roles/r.yaml": "role: r\nversion: 1\nresources: []\n", "host-roles/s.yaml": "role: s\nversion: 1\nresources: []\n",
	})
	fixture.Plan(t, dir)
	c := fixture.Open(t, dir)
	if fs := c.Validate(); len(fs) > 0 {
		t.Errorf("validate: %v", fixture.Lines(fs))
	}
	var rules []string
	for _, f := range c.Warnings() {
		rules = append(rules, f.Rule)
	}
	if !slices.Equal(rules, []string{"wrong-value", "R13", "R13"}) {
		t.Errorf("warnings %v", fixture.Lines(c.Warnings()))
	}
}

// A folder with the name of a manifest is listed as a manifest. Reading it fails later with a finding.
func TestNames(t *testing.T) {
	c := fixture.Open(t, fixture.NewCatalog(t, map[string]string{"hosts/b.yaml": "", "hosts/a.yaml": "", "hosts/.x.yaml": "", "hosts/d.yaml/x": "", "host-roles/r.yaml": "", "host-roles/r/files/x": ""}))
	if got := c.HostNames(); !slices.Equal(got, []string{"a", "b", "d"}) {
		t.Errorf("hosts %v", got)
	}
	if got := c.RoleNames(); !slices.Equal(got, []string{"r"}) {
		t.Errorf("roles %v", got)
	}
}

// The same declaration in several roles is one resource, in the place of the first role.
func TestOneResourceInSeveralRoles(t *testing.T) {
	p := fixture.Plan(t, fixture.NewCatalog(t, map[string]string{
		"hosts/t.yaml":      "name: t\nroles: [a, b, c]\n",
		"host-roles/a.yaml": "role: a\nversion: 1\nrequires: [b]\nresources:\n- {type: package, name: curl}\n- {type: directory, path: /a}\n",
		"host-roles/b.yaml": "role: b\nversion: 1\nresources:\n- {type: directory, path: /b}\n- {type: package, name: curl, state: present}\n",
		"host-roles/c.yaml": "role: c\nversion: 1\nresources:\n- {type: package, name: curl}\n",
	}))
	var got []string
	for _, r := range p.Resources {
		got = append(got, fmt.Sprint(r.ID, " ", r.Roles()))
	}
	if want := []string{"directory:/b [b]", "package:curl [b a c]", "directory:/a [a]"}; !slices.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
}

// A pattern stands for all resources of the host that it matches, whichever role declares them.
func TestPatternsOfInputs(t *testing.T) {
	for list, want := range map[string]string{
		`"file:/etc/n/**"`:                     `["file:/etc/n/a","file:/etc/n/d/b","file:/etc/n/c"]`,
		`"file:/etc/n/*"`:                      `["file:/etc/n/a","file:/etc/n/c"]`,
		`"file:/etc/n/**/b", "file:/etc/**/a"`: `["file:/etc/n/d/b","file:/etc/n/a"]`,
		`"file:/etc/n/c", "file:/etc/n/*"`:     `["file:/etc/n/c","file:/etc/n/a"]`,
		`"package:nginx*", "symlink:/none/**"`: `["package:nginx-common"]`,
		`"file:/etc/n.x/*", "env:/etc/n/*"`:    `[]`,
		`"file:/srv/o/*.conf"`:                 `["directory:/srv/o"]`, // it can remove such a file
		`"file:/srv/*"`:                        `[]`,
		`"file:/var/l/**"`:                     `["symlink:/var/l/a","line:/var/l/b#k","env:/var/l/c"]`,
		// What is in the source of a directory counts, and not what else is declared there: the unit may write it.
		`"directory:/srv/s"`: `["directory:/srv/s","directory:/srv/s/d","file:/srv/s/z","file:/srv/s/d/b"]`,
	} {
		p := fixture.Plan(t, fixture.NewCatalog(t, map[string]string{
			"catalog.yaml": "strict: false\n",
			"hosts/t.yaml": "name: t\nroles: [a, b]\n",
			"host-roles/a.yaml": "role: a\nversion: 1\nresources:\n- {type: package, name: nginx-common}\n- {type: file, path: /etc/n/a, content: ''}\n" +
				"- {type: file, path: /etc/n/d/b, content: ''}\n- {type: systemd_unit, name: n.service, state: started, reload_on: [" + list + "]}\n",
			"host-roles/b.yaml": "role: b\nversion: 1\nresources:\n- {type: file, path: /etc/n/c, content: ''}\n- {type: directory, path: /srv/o, only_declared: true}\n" +
				"- {type: directory, path: /srv/s, source: conf}\n- {type: file, path: /srv/s/state, mode: '0600'}\n" +
				"- {type: directory, path: /var/l}\n- {type: symlink, path: /var/l/a, target: b}\n- {type: line, path: /var/l/b, key: k, line: x}\n- {type: env, path: /var/l/c, vars: {}}\n",
			"host-roles/b/files/conf/d/b": "", "host-roles/b/files/conf/z": "",
		}))
		unit := p.Resources[3]
		if declared := string(unit.Declared); !strings.Contains(declared, `"reload_on":`+want+`,`) || string(unit.View) != declared {
			t.Errorf("%s: %s, want %s", list, declared, want)
		}
	}
}
