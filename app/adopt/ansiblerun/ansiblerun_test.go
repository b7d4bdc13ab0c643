package ansiblerun

import (
	"encoding/base64"
	"errors"
	"html"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"gyrum.ai/app/rehearse/hostscan"
	"gyrum.ai/internal/system/inventory"
	"gyrum.ai/internal/util/tool"
)

// emptyMachine has only /etc and /var.
func emptyMachine(path string) hostscan.Entry {
	if oneOf(path, "/etc /var /var/lib") {
		return hostscan.Entry{Kind: hostscan.Directory, Mode: "0755"}
	}
	return hostscan.Entry{}
}

var aFile = hostscan.Entry{Kind: hostscan.Regular, Mode: "0644", Digest: "a"}

// deriveFile derives roles from a template task that wrote a file, and from more steps.
func deriveFile(t *testing.T, path, content string, v vault, more ...*step) *deriver {
	t.Helper()
	steps := append(more, &step{task: task{Name: "render", Module: "template"}, Named: []string{path}, Files: map[string]hostscan.Entry{path: aFile}})
	r := &recording{Vault: v, Steps: steps, Contents: map[string][]byte{path: []byte(content)}, State: hostscan.State{Files: map[string]hostscan.Entry{}}}
	for _, s := range steps {
		for name, e := range s.Files {
			r.State.Files[name] = e
		}
	}
	return mustDerive(t, r)
}

func mustDerive(t *testing.T, r *recording) *deriver {
	t.Helper()
	d, err := derive(r, Options{Path: "site.yml", Taken: func(string) bool { return false }}, emptyMachine)
	if err != nil {
		t.Fatal(err)
	}
	return d
}

func TestVaultValuesStayOutOfRoles(t *testing.T) {
	const value = `Tr0ub4'dor"&3`
	for form, want := range map[string]string{
		value:                    "${secret:test_value}",
		`Tr0ub4'dor\"&3`:         "${secret:test_value|json}",
		"Tr0ub4%27dor%22%263":    "${secret:test_value|url}",
		"$" + value:              "content: {secret_ref",
		tool.ShellQuote(value):   "content: {secret_ref",
		html.EscapeString(value): "content: {secret_ref",
		strings.ToUpper(value):   "content: {secret_ref",
		base64.StdEncoding.EncodeToString([]byte("user:" + value)): "content: {secret_ref",
	} {
		v := vault{{Name: "test_value", Value: value}}
		role := string(deriveFile(t, "/etc/a", "x "+form+"\n", v).roles[0].YAML())
		if !strings.Contains(role, want) || strings.Contains(role, form) {
			t.Errorf("%s: want %s in\n%s", form, want, role)
		}
		if got := v.Redact(form); !strings.Contains(got, "[secret]") {
			t.Errorf("%s is redacted to %s", form, got)
		}
	}
}

func TestEveryAttributeOfAManagedFileIsCompared(t *testing.T) {
	for _, path := range []string{"/etc/a", "/var/lib/app/a", "/var/log/a", "/etc/ssh/ssh_host_rsa_key"} {
		for want, change := range map[string]func(*hostscan.Entry){
			"absent with gyrum": func(e *hostscan.Entry) { *e = hostscan.Entry{} },
			"mode 0644":         func(e *hostscan.Entry) { e.Mode = "0666" },
			"owner root":        func(e *hostscan.Entry) { e.UID = 1 },
			"group root":        func(e *hostscan.Entry) { e.GID = 1 },
			"content":           func(e *hostscan.Entry) { e.Digest = "b" },
			"ACLs":              func(e *hostscan.Entry) { e.Xattrs = "x" },
		} {
			e := aFile
			change(&e)
			got := deriveFile(t, path, "a", nil).compare(&recording{State: hostscan.State{Files: map[string]hostscan.Entry{path: e}}}, &recording{}).differences
			if len(got) != 1 || !strings.Contains(got[0].Detail, want) || got[0].Task != "render" {
				t.Errorf("%s, %s: %+v", path, want, got)
			}
		}
	}
}

func TestGeneratedContentDiffersUnlessItIsRandom(t *testing.T) {
	install := &step{task: task{Module: "apt"}, Files: map[string]hostscan.Entry{"/etc/b": aFile}, Foreign: map[string]bool{"/etc/b": true}}
	d := deriveFile(t, "/etc/a", "a", nil, install)
	with := func(digest string) *recording {
		return &recording{State: hostscan.State{Files: map[string]hostscan.Entry{"/etc/a": aFile, "/etc/b": {Kind: hostscan.Regular, Mode: "0644", Digest: digest}}}}
	}
	for control, want := range map[string]int{"b": 1, "c": 0} {
		if got := d.compare(with("b"), with(control)).differences; len(got) != want {
			t.Errorf("control %s: %+v", control, got)
		}
	}
}

// active returns the facts of a system with one active unit.
func active(unit string) inventory.Facts {
	return inventory.Facts{Units: map[string]inventory.Unit{unit: {Name: unit, State: "active"}}}
}

func TestWhatACopyCannotReadIsReported(t *testing.T) {
	var readable, unreadable inventory.Facts
	readable.SetClusters([]inventory.Cluster{{Name: "15/main", Roles: []inventory.PostgresRole{{Name: "app"}}}})
	unreadable.SetClusters([]inventory.Cluster{{Name: "15/main", Err: errors.New("no login")}})
	compare := func(first, second inventory.Facts) *comparison {
		d := deriveFile(t, "/etc/a", "a", nil)
		d.State.Facts = first
		d.Unknown = first.Unknown
		return d.compare(&recording{State: hostscan.State{Files: d.State.Files, Facts: second}, Unknown: second.Unknown}, nil)
	}
	want := Finding{Subject: "what could not be read (database)", Detail: "PostgreSQL cluster 15/main: no login"}
	if c := compare(unreadable, unreadable); len(c.differences) > 0 || !slices.Contains(c.notCompared, want) {
		t.Errorf("neither copy can read it: %+v", c)
	}
	want.Detail = "only with gyrum: " + want.Detail
	if c := compare(readable, unreadable); !slices.Equal(c.differences, []Finding{want}) {
		t.Errorf("one copy can read it: %+v", c)
	}
}

func TestFactsAreCompared(t *testing.T) {
	d := deriveFile(t, "/etc/a", "a", nil)
	d.State.Facts = inventory.Facts{Packages: map[string]inventory.Package{"a": {Version: "1"}}, Units: active("a.service").Units,
		Users: map[string]inventory.User{"a": {Hash: "hash"}}}
	other := hostscan.State{Files: d.State.Files, Facts: inventory.Facts{Packages: map[string]inventory.Package{"a": {Version: "2"}},
		Users: map[string]inventory.User{"a": {Hash: "other"}}, Groups: map[string]inventory.Group{"b": {GID: 5}}}}
	got := d.compare(&recording{State: other}, nil).differences
	if len(got) != 4 || got[3].Detail != "different password" {
		t.Errorf("%+v", got)
	}
}

func TestCommandsWithoutVisibleEffectsAreReported(t *testing.T) {
	for line, want := range map[string]int{
		"cat /etc/a | grep b": 0, "nginx --version": 0,
		"redis-cli config set a b": 1, "echo 1 >/proc/a": 1, "cat a | mysql": 1, "echo $(mysql)": 1, "a2enmod ssl": 1,
	} {
		s := &step{task: task{Module: "shell", Args: map[string]any{"cmd": line}}}
		if got := deriveFile(t, "/etc/a", "a", nil, s).notConverted; len(got) != want {
			t.Errorf("%s: %+v", line, got)
		}
	}
}

func TestChangedWhenFalseDoesNotHideAChange(t *testing.T) {
	for line, want := range map[string]int{"set -e; mysql -e 'SELECT 1'": 0, "mysql -e 'DELETE FROM a'": 1, "redis-cli config set a b": 1, "sysctl -w a=1": 1} {
		s := &step{task: task{Module: "shell", Query: true, Args: map[string]any{"cmd": line}}}
		if d := deriveFile(t, "/etc/a", "a", nil, s); len(d.notConverted) != want || len(d.notCompared) != 1-want {
			t.Errorf("%s: %+v, %+v", line, d.notConverted, d.notCompared)
		}
	}
}

func TestTheCommandModuleHasNoShellSyntax(t *testing.T) {
	command := task{Module: "command", Args: map[string]any{"cmd": "printf [%s] a|b\n'c d' * \"$(e)\" #f"}}
	if out, err := exec.Command("sh", "-c", command.script()).Output(); string(out) != "[a|b][c d][*][$(e)][#f]" {
		t.Errorf("%s: %s, %v", command.script(), out, err)
	}
}

func TestLinesAreUsedOnlyIfTheyReproduceTheFile(t *testing.T) {
	edits := []edit{{line: "a=2", match: regexp.MustCompile("^a=")}}
	for texts, want := range map[[2]string]bool{
		{"a=1\nb\n", "a=2\nb\n"}: true, {"b\n", "b\na=2\n"}: true, {"b\n", "a=2\nb\n"}: false, {"a=0\na=1\n", "a=0\na=2\n"}: false,
	} {
		if reproduces(edits, texts[0], texts[1]) != want {
			t.Errorf("%q: want %v", texts, want)
		}
	}
}

// No command line makes the parser panic.
func FuzzTexts(f *testing.F) {
	f.Add("cat /etc/a | grep 'b c'")
	f.Fuzz(func(t *testing.T, text string) {
		(&task{Module: "command", Args: map[string]any{"cmd": text}}).usesOnly(queryPrograms)
	})
}
