package lint_test

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/catalog/lint"
)

// tree writes files into a folder.
func tree(t testing.TB, dir string, files map[string]string) string {
	t.Helper()
	for name, text := range files {
		full := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(full), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(full, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// judge returns a catalog's findings as "file:line rule", sorted.
func judge(t testing.TB, dir, since string) []string {
	t.Helper()
	c, err := catalog.Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	found, err := lint.Catalog(c, lint.Options{Since: since})
	if err != nil {
		t.Fatal(err)
	}
	var out []string
	for _, f := range found {
		if f.Message == "" || f.Hint == "" && f.Severity == catalog.SeverityWarn || strings.ContainsAny(f.String(), "\n\x1b") {
			t.Errorf("a finding that does not say all: %q", f.String())
		}
		if !slices.ContainsFunc(lint.Rules(), func(r catalog.Rule) bool { return r.ID == f.Rule }) {
			t.Errorf("the rule %s is described nowhere", f.Rule)
		}
		out = append(out, f.Pos.String()+" "+f.Rule)
	}
	return out
}

func want(t *testing.T, got []string, want ...string) {
	t.Helper()
	if !slices.Equal(got, want) {
		t.Errorf("findings\n  %s\nwant\n  %s", strings.Join(got, "\n  "), strings.Join(want, "\n  "))
	}
}

// role returns a manifest with these resources, which begin in line 5.
func role(description, resources string) string {
	return "role: r\nversion: 1\ndescription: " + description + "\nresources:\n" + resources
}

// one returns the findings for a catalog whose host t has one role with these resources.
func one(t *testing.T, description, resources string) []string {
	t.Helper()
	dir := tree(t, t.TempDir(), map[string]string{"hosts/t.yaml": "name: t\nroles: [r]\n", "host-roles/r.yaml": role(description, resources)})
	return judge(t, dir, "")
}

func TestCleanCatalog(t *testing.T) {
	want(t, one(t, "about r", "  - {type: package, name: curl}\n"))
}

func TestOrder(t *testing.T) {
	const unit = "  - {type: systemd_unit, name: dd.service, state: started, enabled: true}\n"
	const started = "host-roles/r.yaml:5:5 order"
	for name, c := range map[string]struct {
		resources string
		want      []string
	}{
		"a unit before its package":         {unit + "  - {type: package, name: dd}\n", []string{started}},
		"a unit before any package":         {unit + "  - {type: package, name: other}\n", []string{started}},
		"a unit between packages":           {"  - {type: package, name: dd}\n" + unit + "  - {type: package, name: other}\n", nil},
		"a file before an implied parent":   {"  - {type: file, path: /etc/a, content: a}\n  - {type: file, path: /etc/b/c, content: c, parents: true}\n", nil},
		"a unit after another package":      {"  - {type: package, name: other}\n" + unit + "  - {type: package, name: \"dd:amd64\"}\n", []string{"host-roles/r.yaml:6:5 order"}},
		"a stopped unit before a package":   {"  - {type: systemd_unit, name: dd.service, state: stopped}\n  - {type: package, name: dd}\n", nil},
		"a unit before its file":            {unit + "  - {type: file, path: /etc/systemd/system/dd.service, content: \"\"}\n", []string{started}},
		"a unit before its drop-in":         {unit + "  - {type: file, path: /etc/systemd/system/dd.service.d/x.conf, content: \"\"}\n", []string{started}},
		"an instance before its template":   {"  - {type: systemd_unit, name: d@1.service, state: started}\n  - {type: file, path: /etc/systemd/system/d@.service, content: \"\"}\n", []string{started}},
		"a unit before what restarts it":    {"  - {type: systemd_unit, name: dd.service, state: started, restart_on: [\"file:/etc/d\"]}\n  - {type: file, path: /etc/d, content: \"\"}\n", []string{started}},
		"a unit after what restarts it":     {"  - {type: file, path: /etc/d, content: \"\"}\n  - {type: systemd_unit, name: dd.service, state: started, restart_on: [\"file:/etc/d\"]}\n", nil},
		"a unit before its unit_file":       {"  - {type: systemd_unit, name: dd.service, enabled: true, unit_file: /srv/dd.service}\n  - {type: file, path: /srv/dd.service, content: \"\"}\n", []string{started}},
		"a unit before its environment":     {"  - {type: file, path: /etc/systemd/system/dd.service, content: \"[Service]\\nEnvironmentFile=-/etc/default/d\\n\"}\n" + unit + "  - {type: env, path: /etc/default/d, vars: {}}\n", []string{"host-roles/r.yaml:6:5 order"}},
		"a file before its directory":       {"  - {type: file, path: /srv/a/b, content: \"\"}\n  - {type: directory, path: /srv/a}\n", []string{started}},
		"a file beside a directory":         {"  - {type: file, path: /srv/ab, content: \"\"}\n  - {type: directory, path: /srv/a}\n", nil},
		"a directory before what is in it":  {"  - {type: directory, path: /srv/a, state: absent}\n  - {type: file, path: /srv/a/b, state: absent}\n", nil},
		"a command before where it is run":  {"  - {type: command, id: \"command:a\", run: make, creates: /a, cwd: /srv/a}\n  - {type: directory, path: /srv/a}\n", []string{started}},
		"a package that goes after a unit":  {unit + "  - {type: package, name: other, state: absent}\n", nil},
		"a unit whose role brings nothing":  {unit, nil},
		"a command that may bring the unit": {"  - {type: command, id: \"command:a\", run: make, creates: /a}\n" + unit + "  - {type: package, name: other}\n", nil},
	} {
		t.Run(name, func(t *testing.T) { want(t, one(t, "about r", c.resources), c.want...) })
	}
}

// A required role may install the package.
func TestOrderAcrossRoles(t *testing.T) {
	files := map[string]string{
		"hosts/t.yaml":      "name: t\nroles: [b, r]\n",
		"host-roles/b.yaml": "role: b\nversion: 1\nresources:\n  - {type: package, name: base}\n",
		"host-roles/r.yaml": "role: r\nversion: 1\nrequires: [b]\nresources:\n  - {type: systemd_unit, name: dd.service, state: started}\n  - {type: package, name: other}\n",
	}
	want(t, judge(t, tree(t, t.TempDir(), files), ""))
	files["host-roles/r.yaml"] = strings.Replace(files["host-roles/r.yaml"], "[b]", "[]", 1)
	want(t, judge(t, tree(t, t.TempDir(), files), ""), "host-roles/r.yaml:5:5 order")
}

// A unit may need a resource of another role. That role must come first on every host.
func TestUnitsNeedRolesThatComeFirst(t *testing.T) {
	const env = "role: e\nversion: 1\nresources:\n  - {type: env, path: /etc/dd.env, vars: {}}\n"
	const pkg = "role: e\nversion: 1\nresources:\n  - {type: package, name: dd}\n"
	const restarts = "  - {type: systemd_unit, name: dd.service, enabled: true, restart_on: [\"env:/etc/dd.env\"]}\n"
	const reads = "  - {type: file, path: /etc/systemd/system/dd.service, content: \"[Service]\\nEnvironmentFile=/etc/dd.env\\n\"}\n  - {type: systemd_unit, name: dd.service, enabled: true}\n"
	const starts = "  - {type: systemd_unit, name: dd.service, state: started}\n"
	for name, c := range map[string]struct {
		roles, requires, unit, other string
		want                         []string
	}{
		"restart_on of a later role":          {"r, e", "", restarts, env, []string{"host-roles/r.yaml:5:5 order"}},
		"restart_on of an earlier role":       {"e, r", "", restarts, env, nil},
		"restart_on of a required role":       {"r, e", "e", restarts, env, nil},
		"restart_on of a role that requires":  {"r, e", "", restarts, strings.Replace(env, "resources", "requires: [r]\nresources", 1), []string{"host-roles/r.yaml:5:5 order"}},
		"EnvironmentFile= of a later role":    {"r, e", "", reads, env, []string{"host-roles/r.yaml:6:5 order"}},
		"EnvironmentFile= of a required role": {"r, e", "e", reads, env, nil},
		"the package of a later role":         {"r, e", "", starts, pkg, []string{"host-roles/r.yaml:5:5 order"}},
		"a role that the host does not carry": {"r", "", starts, pkg, nil},
	} {
		t.Run(name, func(t *testing.T) {
			want(t, judge(t, tree(t, t.TempDir(), map[string]string{
				"hosts/t.yaml":      "name: t\nroles: [" + c.roles + "]\n",
				"host-roles/r.yaml": "role: r\nversion: 1\nrequires: [" + c.requires + "]\nresources:\n" + c.unit,
				"host-roles/e.yaml": c.other,
			}), ""), c.want...)
		})
	}
}

// A command that runs at every apply needs a reason of its own. The role's description does not count as a reason.
func TestReason(t *testing.T) {
	const command = "  - {type: command, id: \"command:sync-keys\", run: sync, "
	want(t, one(t, "command:sync-keys runs always, because others push keys", command+"idempotent: false}\n"), "host-roles/r.yaml:5:5 no-reason")
	want(t, one(t, "Keys", command+"idempotent: false, reason: others push keys}\n"))
	want(t, one(t, "Keys", command+"creates: /a}\n"))
}

func TestSpelling(t *testing.T) {
	want(t, one(t, "a", "  - {type: command, id: \"command:Make_It\", run: a, creates: /a}\n"), "host-roles/r.yaml:5:5 spelling")
}

// Activating an active role and deactivating an inactive role are warnings. So are names that are listed twice.
func TestRedundantRoles(t *testing.T) {
	dir := tree(t, t.TempDir(), map[string]string{
		"hosts/t.yaml":      "name: t\nroles: [r, r]\nactivate: [r]\ndeactivate: [s]\n",
		"host-roles/r.yaml": "role: r\nversion: 1\nresources: []\n",
		"host-roles/s.yaml": "role: s\nversion: 1\nresources: []\n",
	})
	want(t, judge(t, dir, ""), "hosts/t.yaml:2:12 wrong-value", "hosts/t.yaml:3:12 R13", "hosts/t.yaml:4:14 R13")
}

// Programs skip files with some names and say nothing.
func TestCronSteps(t *testing.T) {
	for schedule, warns := range map[string]bool{
		"0-9/30 * * * *": true, "0 */48 * * *": true, "0 0 */45 * *": true, "0 0 1 */18 *": true, "0 1,9-17/10 * * *": true,
		"*/60 * * * *": false, "0 */24 * * *": false, "0 0 1 */12 *": false,
		"*/59 */23 */30 */11 */7": false, "0 9-17/8 * * mon-fri/2": false, "@daily": false,
	} {
		var rules []string
		if warns {
			rules = []string{"host-roles/r.yaml:5:5 cron-step"}
		}
		want(t, one(t, "r", fmt.Sprintf("  - {type: cron_job, name: a, command: b, schedule: %q}\n", schedule)), rules...)
	}
}

func TestSkippedFiles(t *testing.T) {
	for path, skipped := range map[string]bool{
		"/etc/sudoers.d/web.team": true, "/etc/sudoers.d/web~": true, "/etc/sudoers.d/90_web+team": false, "/etc/sudoers.d/x/a.b": false,
		"/etc/cron.d/a.b": true, "/etc/cron.d/a+b": true, "/etc/cron.d/a-b_C": false, "/etc/sysctl.d/99-web": true, "/etc/sysctl.d/99-web.conf": false,
		"/etc/cron.daily/run.sh": true, "/etc/cron.daily/run": true, "/etc/profile.d/web.sh": false,
		"/etc/profile.d/web.csh": false, "/etc/cron.d/.placeholder": false, "/etc/sudoers.d/README.txt": false, "/etc/cron.daily/plain": true,
	} {
		var rules []string
		if skipped {
			rules = []string{"host-roles/r.yaml:5:5 skipped-file"}
		}
		want(t, one(t, "r", "  - {type: file, path: "+path+", content: \"a\\n\"}\n"), rules...)
	}
	want(t, one(t, "r", "  - {type: file, path: /etc/cron.daily/run, content: a, mode: \"0755\"}\n"))
	want(t, one(t, "r", "  - {type: file, path: /usr/local/bin/run, content: a, mode: \"0755\"}\n"))
	want(t, one(t, "r", "  - {type: file, path: /usr/local/bin/run, content: a}\n"), "host-roles/r.yaml:5:5 file-mode")
	want(t, one(t, "r", "  - {type: file, path: /etc/cron.d/a.b, state: absent}\n"))
	want(t, one(t, "r", "  - {type: file, path: /etc/cron.d/a, content: \"* * * * * root true\"}\n"), "host-roles/r.yaml:5:5 skipped-file")
	want(t, one(t, "r", "  - {type: file, path: /etc/cron.daily/theirs, mode: \"0644\"}\n")) // turns it off
	want(t, one(t, "r", "  - {type: directory, path: /etc/sysctl.d/old}\n"))
}

// A check finds open secrets, because only the host knows its directories.
func TestTheCommentThatAllowedAnOpenSecretStaysValid(t *testing.T) {
	const file = `  - {type: file, path: /a, content: {secret_ref: "file:/etc/gyrum/secrets/a"}}`
	want(t, one(t, "r", "  # lint:allow open-secret\n"+file+"\n"))
}

func TestSecretPlaceholderWithoutSecrets(t *testing.T) {
	const file = `  - {type: file, path: /a, mode: "0600", content: `
	want(t, one(t, "r", file+`"${secret:db|url}"}`+"\n"), "host-roles/r.yaml:5:5 placeholder")
	want(t, one(t, "r", file+`"${secret:db}", secrets: {db: {secret_ref: "file:/b"}}}`+"\n"))
	want(t, one(t, "r", file+`"echo ${secret:-none}"}`+"\n"))
}

func TestLiteralSecretInASetting(t *testing.T) {
	const setting = "  - {type: setting, path: /a, format: ini, "
	want(t, one(t, "r", setting+"key: db.admin-password, value: hunter2}\n"), "host-roles/r.yaml:5:5 literal-secret")
	want(t, one(t, "r", setting+`key: password, value: "${secret:db}", secrets: {db: {secret_ref: "file:/b"}}}`+"\n"))
	want(t, one(t, "r", setting+"key: password_encryption, value: scram-sha-256}\n"))
	want(t, one(t, "r", setting+"key: password, state: absent}\n"))
}

func TestMissingAgeFile(t *testing.T) {
	const file = `  - {type: file, path: /a, mode: "0600", content: "${secret:db}", secrets: {db: {secret_ref: "age:`
	want(t, one(t, "r", file+`secrets/db.age"}}}`+"\n"), "host-roles/r.yaml:5:5 missing-secret")
}

func TestExpiredRules(t *testing.T) {
	dir := tree(t, t.TempDir(), map[string]string{
		"catalog.yaml": "ignore:\n  - {resource: file:/a, reason: r, until: \"2020-01-01\"}\n  - {resource: file:/b, reason: r, until: \"2999-01-01\"}\n",
		"hosts/t.yaml": "name: t\nroles: []\n",
	})
	want(t, judge(t, dir, ""), "catalog.yaml:2:5 expired-rule")
}

func TestFiles(t *testing.T) {
	dir := tree(t, t.TempDir(), map[string]string{
		"hosts/t.yaml":                     "name: t\nroles: [r]\n",
		"hosts/t.yaml~":                    "",
		"hosts/README.md":                  "",
		"hosts/.gitkeep":                   "",
		"hosts/web/u.yaml":                 "",
		"host-roles/r.yaml":                "role: r\nversion: 1\nresources:\n  - {type: file, path: /a, source: a}\n  - {type: file, path: /b, source: sub/b, mode: \"0755\"}\n  - {type: file, path: /c, source: link}\n",
		"host-roles/gone/files/a":          "",
		"host-roles/r/notes.txt":           "",
		"host-roles/r/files/a":             "a",
		"host-roles/r/files/sub/b":         "b",
		"host-roles/r/files/sub/by-a-link": "c",
		"host-roles/r/files/left-over":     "",
	})
	for name, to := range map[string]string{"link": "sub/by-a-link", "dangling": "nowhere", "out": "../../../hosts/t.yaml"} {
		if err := os.Symlink(to, filepath.Join(dir, "host-roles/r/files", name)); err != nil {
			t.Fatal(err)
		}
	}
	for name, mode := range map[string]os.FileMode{"host-roles/r/files/a": 0o755, "host-roles/r/files/sub/b": 0o777, "hosts/t.yaml": 0o755, "host-roles/r.yaml": 0o666} {
		if err := os.Chmod(filepath.Join(dir, name), mode); err != nil {
			t.Fatal(err)
		}
	}
	always := []string{
		"host-roles/gone stray-file",
		"host-roles/r/files/dangling dangling-link",
		"host-roles/r/files/left-over unused-source",
		"host-roles/r/files/out dangling-link",
	}
	got := judge(t, dir, "")
	all := slices.Concat(always, []string{
		"host-roles/r.yaml file-mode",
		"host-roles/r.yaml:4:5 file-mode",
		"host-roles/r/files/sub/b file-mode",
		"host-roles/r/notes.txt stray-file",
		"hosts/t.yaml file-mode",
		"hosts/t.yaml~ stray-file",
		"hosts/web stray-file",
		"hosts/web/u.yaml R3",
	})
	slices.Sort(all)
	sorted := slices.Sorted(slices.Values(got))
	want(t, sorted, all...)

	c, err := catalog.Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	changed, err := lint.Fix(c, "")
	if err != nil || !slices.Equal(changed, []string{"hosts/t.yaml", "host-roles/r.yaml", "host-roles/r/files/sub/b"}) {
		t.Fatalf("changed %v, %v", changed, err)
	}
	left := judge(t, dir, "")
	if n := len(all) - 3; len(left) != n {
		t.Errorf("left after the fix: %v", left)
	}
}

// A fix keeps the file's mode, does not rewrite a correct file, and does not follow a link out of the catalog.
func TestFixWrites(t *testing.T) {
	dir := tree(t, t.TempDir(), map[string]string{
		"hosts/t.yaml":      "# the host\nname: t\ndescription: no   # yet\nroles: [r]\n",
		"host-roles/r.yaml": "role: r\nversion: 1\nresources: []\n",
		"outside":           "role: s\nversion: 1\ndescription: no\nresources: []\n",
	})
	if err := os.Chmod(filepath.Join(dir, "hosts/t.yaml"), 0o640); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink("../outside", filepath.Join(dir, "host-roles/s.yaml")); err != nil {
		t.Fatal(err)
	}
	if changed := fix(t, dir); !slices.Equal(changed, []string{"hosts/t.yaml"}) {
		t.Fatalf("changed %v", changed)
	}
	raw, err := os.ReadFile(filepath.Join(dir, "hosts/t.yaml"))
	info, _ := os.Stat(filepath.Join(dir, "hosts/t.yaml"))
	if err != nil || string(raw) != "# the host\nname: t\ndescription: \"no\"   # yet\nroles: [r]\n" || info.Mode().Perm() != 0o640 {
		t.Errorf("%q, %v, %v", raw, info.Mode(), err)
	}
	if raw, _ := os.ReadFile(filepath.Join(dir, "outside")); !strings.Contains(string(raw), "description: no\n") {
		t.Errorf("a file behind a link was changed: %q", raw)
	}
	if entries, _ := os.ReadDir(filepath.Join(dir, "hosts")); len(entries) != 1 {
		t.Errorf("something is left beside the file: %v", entries)
	}
}

// checkout is a catalog in a git repository.
type checkout struct {
	t   *testing.T
	dir string // of the repository
	sub string // of the catalog in it
}

func (c *checkout) git(args ...string) {
	c.t.Helper()
	cmd := exec.Command("git", append([]string{"-c", "user.name=a", "-c", "user.email=a@example.org", "-c", "commit.gpgsign=false"}, args...)...)
	cmd.Dir = c.dir
	cmd.Env = append(os.Environ(), "GIT_CONFIG_GLOBAL=/dev/null", "GIT_CONFIG_SYSTEM=/dev/null")
	if out, err := cmd.CombinedOutput(); err != nil {
		c.t.Fatalf("git %v: %v\n%s", args, err, out)
	}
}

func (c *checkout) write(name, text string) {
	c.t.Helper()
	tree(c.t, filepath.Join(c.dir, c.sub), map[string]string{name: text})
}

func (c *checkout) judge(since string) []string {
	c.t.Helper()
	return judge(c.t, filepath.Join(c.dir, c.sub), since)
}

func TestVersion(t *testing.T) {
	for _, sub := range []string{"", "deploy/catalog"} {
		t.Run("in "+sub, func(t *testing.T) {
			c := &checkout{t: t, dir: t.TempDir(), sub: sub}
			manifest := func(version, mode string) string {
				return "role: r\nversion: " + version + "\nresources:\n  - {type: file, path: /a, source: a, mode: \"" + mode + "\"}\n"
			}
			c.write("hosts/t.yaml", "name: t\nroles: [r]\n")
			c.write("host-roles/r.yaml", manifest("1", "0644"))
			c.write("host-roles/r/files/a", "one\n")
			want(t, c.judge("")) // no repository
			c.git("init", "-q", "-b", "main")
			want(t, c.judge("")) // no commit
			c.git("add", "-A")
			c.git("commit", "-qm", "one")
			want(t, c.judge(""))

			c.write("host-roles/r.yaml", "# a comment\n"+manifest("1", "644"))
			want(t, c.judge("")) // another text, the same resources

			const changed = "host-roles/r.yaml:2:10 version"
			c.write("host-roles/r.yaml", manifest("1", "0600"))
			want(t, c.judge(""), changed)
			c.write("host-roles/r.yaml", manifest("2", "0600"))
			want(t, c.judge(""))
			c.write("host-roles/r.yaml", manifest("0x0", "0600"))
			want(t, c.judge(""), "host-roles/r.yaml:2:10 wrong-value")

			c.write("host-roles/r.yaml", manifest("1", "0644"))
			c.write("host-roles/r/files/a", "two\n")
			want(t, c.judge(""), changed) // its source

			c.git("checkout", "-qb", "topic")
			c.git("commit", "-qam", "two")
			want(t, c.judge(""), changed) // the commit itself
			c.git("commit", "-qm", "three", "--allow-empty")
			want(t, c.judge(""))
			want(t, c.judge("main"), changed) // the branch
			c.write("host-roles/r.yaml", manifest("2", "0644"))
			want(t, c.judge("main"))

			c.git("commit", "-qam", "four")
			c.write("host-roles/r.yaml", manifest("1", "0600"))
			want(t, c.judge(""), changed) // back
		})
	}
}

func TestOnlyRolesWithoutANewVersionAreExtracted(t *testing.T) {
	c := &checkout{t: t, dir: t.TempDir()}
	manifest := func(name string, version int, text string) string {
		const format = "role: %s\nversion: %d\nvalues: {}\nresources: [{type: file, path: /a, content: '%s'}]\n"
		return fmt.Sprintf(format, name, version, text+"${host:values.domain}")
	}
	c.write("host-roles/host.yaml", "role: host\nversion: 1\nvalues: {domain: a}\nresources: []\n")
	for _, name := range []string{"changed", "raised", "same"} {
		c.write("host-roles/"+name+".yaml", manifest(name, 1, "old"))
	}
	c.write("host-roles/.target", manifest("linked", 1, "old"))
	if err := os.Symlink(".target", filepath.Join(c.dir, "host-roles/linked.yaml")); err != nil {
		t.Fatal(err)
	}
	c.write(".gitattributes", "* filter=log\n")
	c.git("init", "-q")
	c.git("add", "-A")
	c.git("commit", "-qm", "one")
	log := filepath.Join(t.TempDir(), "log")
	c.git("config", "filter.log.smudge", "echo %f >>'"+log+"'; cat")

	c.write("host-roles/changed.yaml", manifest("changed", 1, "new"))
	c.write("host-roles/raised.yaml", manifest("raised", 2, "new"))
	want(t, c.judge(""), "host-roles/changed.yaml:2:10 version")
	extracted, _ := os.ReadFile(log)
	want(t, strings.Fields(string(extracted)), "host-roles/changed.yaml", "host-roles/host.yaml")

	// The earlier manifest is a link, so its target is needed too.
	c.git("rm", "-q", "host-roles/linked.yaml")
	c.write("host-roles/linked.yaml", manifest("linked", 1, "new"))
	want(t, c.judge(""), "host-roles/changed.yaml:2:10 version", "host-roles/linked.yaml:2:10 version")
}

// TestARepositoryThatGitRefuses wants an error, as in a container whose user does not own the checkout: nobody would notice that a rule is off.
func TestARepositoryThatGitRefuses(t *testing.T) {
	if os.Getuid() != 0 {
		t.Skip("only root can give a folder away")
	}
	checkout := &checkout{t: t, dir: tree(t, t.TempDir(), map[string]string{"hosts/t.yaml": "name: t\nroles: []\n"})}
	checkout.git("init", "-q")
	for _, name := range []string{"", ".git"} {
		if err := os.Chown(filepath.Join(checkout.dir, name), 12345, 12345); err != nil {
			t.Fatal(err)
		}
	}
	c, err := catalog.Open(checkout.dir)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	for _, since := range []string{"", "HEAD"} {
		if _, err := lint.Catalog(c, lint.Options{Since: since}); err == nil || !strings.Contains(err.Error(), "safe.directory") {
			t.Errorf("since %q: %v", since, err)
		}
	}
}

func TestUnknownRevision(t *testing.T) {
	dir := tree(t, t.TempDir(), map[string]string{"hosts/t.yaml": "name: t\nroles: []\n"})
	for _, git := range []bool{false, true} {
		if git {
			(&checkout{t: t, dir: dir}).git("init", "-q")
		}
		c, err := catalog.Open(dir)
		if err != nil {
			t.Fatal(err)
		}
		for _, since := range []string{"nowhere", "--all", "HEAD"} {
			if _, err := lint.Catalog(c, lint.Options{Since: since}); !errors.Is(err, lint.ErrRevision) {
				t.Errorf("%s: %v", since, err)
			}
		}
		c.Close()
	}
}

// For any manifest, the linter must not panic, every finding must be one line with a described rule, and a fix must not
// change what validation reports.
func FuzzCatalog(f *testing.F) {
	for _, pattern := range []string{"../../cue/testdata/*/*.yaml", "../../host-roles/*.yaml", "../../examples/host-roles/*.yaml"} {
		files, _ := filepath.Glob(pattern)
		for _, name := range files {
			raw, err := os.ReadFile(name)
			if err != nil {
				f.Fatal(err)
			}
			f.Add(raw)
		}
	}
	f.Setenv("PATH", "") // without git there is nothing to compare with, and no process starts in each run
	dir := tree(f, f.TempDir(), map[string]string{"hosts/t.yaml": "name: t\nroles: [t]\n"})
	f.Fuzz(func(t *testing.T, raw []byte) {
		tree(t, dir, map[string]string{"host-roles/t.yaml": string(raw)})
		before := judge(t, dir, "")
		c, err := catalog.Open(dir)
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		p, _ := c.Host("t")
		if _, err := lint.Fix(c, ""); err != nil {
			t.Fatal(err)
		}
		after := judge(t, dir, "")
		if len(after) > len(before) {
			t.Fatalf("more findings after the fix: %v, %v", before, after)
		}
		again, err := catalog.Open(dir)
		if err != nil {
			t.Fatal(err)
		}
		defer again.Close()
		q, _ := again.Host("t")
		if (p == nil) != (q == nil) || p != nil && p.Digest != q.Digest {
			t.Fatal("the fix changed what the host is to be")
		}
	})
}

// A role that another one requires has only one place: the host's record.
func TestFixAddsRequiredRoles(t *testing.T) {
	role := func(name, requires string) string {
		return "role: " + name + "\nversion: 1\nrequires: [" + requires + "]\nresources: []\n"
	}
	for was, want := range map[string]string{
		"name: t\nroles: [web] # two\n":                             "name: t\nroles: [web, base, users] # two\n",
		"name: t\nroles: [\n  web,\n]\n":                            "name: t\nroles: [\n  web,\n  base,\n  users,\n]\n",
		"roles:\n  # one\n  - web\n\n# the name\nname: t\n":         "roles:\n  # one\n  - web\n  - base\n  - users\n\n# the name\nname: t\n",
		"name: t\nroles: []\nactivate: [web]\n":                     "name: t\nroles: [base, users]\nactivate: [web]\n",
		"\ufeffroles:\r\n- 'web'\r\nname: t":                        "\ufeffroles:\r\n- 'web'\r\n- 'base'\r\n- 'users'\r\nname: t",
		"\ufeffname: t\nroles: web\n":                               "\ufeffname: t\nroles: [web, base, users]\n",
		`{"name": "t", "roles": "web", "ssh": null,"labels": null}`: `{"name": "t", "roles": ["web", "base", "users"] }`,
		"name: t\nroles: [web, base, users]\n":                      "name: t\nroles: [web, base, users]\n",
		"name: t\nroles: [web]\ndeactivate: [base]\n":               "name: t\nroles: [web]\ndeactivate: [base]\n",
		"name: t\nroles: [ web # a list, with [ in it\n  ]\n":       "name: t\nroles: [ web, base, users # a list, with [ in it\n  ]\n",
	} {
		dir := tree(t, t.TempDir(), map[string]string{"hosts/t.yaml": was,
			"host-roles/web.yaml": role("web", "base"), "host-roles/base.yaml": role("base", "users"), "host-roles/users.yaml": role("users", "")})
		c, err := catalog.Open(dir)
		if err != nil {
			t.Fatal(err)
		}
		_, err = lint.Fix(c, "")
		got, _ := os.ReadFile(filepath.Join(dir, "hosts/t.yaml"))
		if err != nil || string(got) != want {
			t.Errorf("%v, got\n%s\nwant\n%s", err, got, want)
		}
		if want != was && catalog.HasErrors(c.Validate()) {
			t.Errorf("%q is still wrong", got)
		}
		c.Close()
	}
}

// Scripts write host records with jq, and may read them again.
func TestAddRolesKeepsJSON(t *testing.T) {
	for was, want := range map[string]string{
		`{"name":"t","roles":[]}`:                  `{"name":"t","roles":["base", "users"]}`,
		"{\n  \"roles\": [\n    \"web\"\n  ]\n}\n": "{\n  \"roles\": [\n    \"web\",\n    \"base\",\n    \"users\"\n  ]\n}\n",
	} {
		got, ok := lint.AddRoles([]byte(was), []string{"base", "users"})
		if !ok || string(got) != want {
			t.Errorf("%q became %q, %v; want %q", was, got, ok, want)
		}
	}
}

// A virtual host that nobody listed would never be loaded.
func TestFilesBesideInputs(t *testing.T) {
	const unit = "  - {type: systemd_unit, name: nginx.service, state: started, %s}\n"
	for inputs, want := range map[string][]string{
		`reload_on: ["file:/etc/app/a"]`:                                  {"host-roles/r.yaml:6:5 unlisted-input"},
		`reload_on: ["file:/etc/app/**"]`:                                 nil,
		`restart_on: ["file:/etc/app/a", "file:/etc/app/b"]`:              nil,
		`restart_on: ["file:/etc/default/nginx"]`:                         nil,
		`restart_on: ["file:/etc/app/a"], reload_on: ["file:/etc/app/*"]`: nil,
		`restart_on: ["file:/etc/app/a"]}
  - {type: systemd_unit, name: other.service, state: started, reload_on: ["file:/etc/app/a"]`: {
			"host-roles/r.yaml:6:5 unlisted-input", // once
		},
		`restart_on: ["file:/etc/app/a"]}
  - {type: command, id: command:b, run: b, run_on: ["file:/etc/app/b"]`: nil,
	} {
		dir := tree(t, t.TempDir(), map[string]string{"hosts/t.yaml": "name: t\nroles: [r]\n", "host-roles/r.yaml": "role: r\nversion: 1\nresources:\n" +
			"  - {type: package, name: nginx}\n  - {type: file, path: /etc/app/a, content: a}\n" +
			"  - {type: file, path: /etc/app/b, content: b}\n" +
			"  - {type: file, path: /etc/default/nginx, content: c}\n  - {type: file, path: /etc/default/other, content: d}\n" + fmt.Sprintf(unit, inputs)})
		if got := judge(t, dir, ""); !slices.Equal(got, want) {
			t.Errorf("%s: %q, want %q", inputs, got, want)
		}
	}
}

func TestIgnoreRulesThatConcernNothing(t *testing.T) {
	for rule, idle := range map[string]bool{
		"resource: file:/srv/a": false, "resource: 'file:/srv/*'": false, "resource: file:/srv/d/by-hand": false, "resource: 'file:/srv/d/**'": false,
		"resource: file:/srv/A": true, "resource: /srv/a": true, "resource: package:a": false, // a cleanup leaves it alone
		"where: {site: fra}, resource: file:/srv/a": true,
	} {
		dir := tree(t, t.TempDir(), map[string]string{"hosts/t.yaml": "name: t\nroles: [r]\n", "catalog.yaml": "ignore:\n  - {reason: r, until: \"9999-01-31\", " + rule + "}\n",
			"host-roles/r.yaml": "role: r\nversion: 1\nresources:\n  - {type: file, path: /srv/a, content: x}\n  - {type: directory, path: /srv/d}\n"})
		if found := judge(t, dir, ""); slices.Contains(found, "catalog.yaml:2:5 unmatched-pattern") != idle {
			t.Errorf("%s: %q", rule, found)
		}
	}
}

func TestAFreezeForNobody(t *testing.T) {
	dir := tree(t, t.TempDir(), map[string]string{"hosts/t.yaml": "name: t\nroles: []\nlabels: {site: fra}\n",
		"catalog.yaml": "freeze:\n  - {from: \"2026-12-24\", until: \"2027-01-03\", reason: r, where: {site: fra}}\n  - {from: \"2026-12-24\", until: \"2027-01-03\", reason: r, where: {site: far}}\n"})
	want(t, judge(t, dir, ""), "catalog.yaml:3:65 wrong-value")
}

// After a typing error in a pattern, nothing would ever reload the unit.
func TestPatternsThatMatchNothing(t *testing.T) {
	const text = "role: r\nversion: 1\nresources:\n  - {type: package, name: nginx}\n  - {type: file, path: /etc/nginx/a, content: a}\n" +
		"  - {type: systemd_unit, name: nginx.service, state: started, reload_on: [%q]}\n  - {type: command, id: command:c, run: c, run_on: [%q]}\n"
	dir := tree(t, t.TempDir(), map[string]string{"hosts/t.yaml": "name: t\nroles: [r]\n", "host-roles/other.yaml": "role: other\nversion: 1\nresources: [{type: env, path: /etc/other, vars: {}}]\n",
		"host-roles/r.yaml": fmt.Sprintf(text, "file:/etc/ngnix/**", "env:/etc/*")})
	if got, want := judge(t, dir, ""), []string{"host-roles/r.yaml:6:5 unmatched-pattern"}; !slices.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
}

// Who copies a task from Ansible may forget that nothing fills in its texts.
func TestPlaceholdersOfAnsible(t *testing.T) {
	for resource, want := range map[string][]string{
		`{type: file, path: /srv/a, content: "port {{ port }}\n"}`:                               {"host-roles/r.yaml:4:5 placeholder"},
		`{type: line, path: /srv/a, key: a, line: "a {{ a.b | default('x') }}", create: "0644"}`: {"host-roles/r.yaml:4:5 placeholder"},
		`{type: file, path: /srv/a, content: a, validate: visudo -cf %s}`:                        {"host-roles/r.yaml:4:5 placeholder"},
		`{type: file, path: /srv/a, content: a, validate: [visudo, -cf, "%s"]}`:                  {"host-roles/r.yaml:4:5 placeholder"},
		`{type: file, path: /srv/a, content: "port {{ .values.port }}"}`:                         {"host-roles/r.yaml:4:5 placeholder"},
		`{type: file, path: /srv/a, content: a, validate: "date +%s"}`:                           nil,
		`{type: file, path: /srv/a, content: "{{ $labels.a }} {{instance}} {{ end }}"}`:          nil,
	} {
		dir := tree(t, t.TempDir(), map[string]string{"hosts/t.yaml": "name: t\nroles: [r]\n", "host-roles/r.yaml": "role: r\nversion: 1\nresources:\n  - " + resource + "\n"})
		if got := judge(t, dir, ""); !slices.Equal(got, want) {
			t.Errorf("%s: %q, want %q", resource, got, want)
		}
	}
}

func TestOnlyAWrittenIDHasASpelling(t *testing.T) {
	const role = `role: r
version: 1
values: {maps: {virtual_alias: 1}}
resources:
  - {type: command, for_each: maps, id: "command:map-${each:key}", run: "true", creates: /a}
  - {type: command, id: "command:by_hand", run: "true", creates: /b}
`
	dir := tree(t, t.TempDir(), map[string]string{"hosts/t.yaml": "name: t\nroles: [r]\n", "host-roles/r.yaml": role})
	if got, want := judge(t, dir, ""), []string{"host-roles/r.yaml:6:5 spelling"}; !slices.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
}

func TestAPlaceholderInASourceWithoutValues(t *testing.T) {
	dir := tree(t, t.TempDir(), map[string]string{"hosts/t.yaml": "name: t\nroles: [r]\n", "host-roles/r/files/a": "${value:port}\n",
		"host-roles/r.yaml": "role: r\nversion: 1\nresources:\n  - {type: file, path: /srv/a, source: a}\n"})
	if got, want := judge(t, dir, ""), []string{"host-roles/r.yaml:4:5 placeholder"}; !slices.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
}

func TestAFileThatItsUnitReloadsNeedsNoListing(t *testing.T) {
	dir := tree(t, t.TempDir(), map[string]string{"hosts/t.yaml": "name: t\nroles: [r]\n", "host-roles/r.yaml": `role: r
version: 1
resources:
  - {type: package, name: nginx}
  - {type: file, path: /etc/nginx/conf.d/a.conf, content: a}
  - {type: file, path: /etc/nginx/conf.d/b.conf, content: b}
  - {type: systemd_unit, name: nginx.service, state: started, reload_on: ["file:/etc/nginx/conf.d/a.conf"]}
`})

	got := judge(t, dir, "")
	if len(got) > 0 {
		t.Errorf("lint demands the listing: %q", got)
	}
}
