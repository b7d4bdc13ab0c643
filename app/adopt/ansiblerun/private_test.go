package ansiblerun

import (
	"slices"
	"strings"
	"testing"

	"gyrum.ai/app/rehearse/hostscan"
)

// deriveWritten derives roles from one task that has written a file with a mode.
func deriveWritten(t *testing.T, by task, path, mode, content string) *deriver {
	t.Helper()
	files := map[string]hostscan.Entry{path: {Kind: hostscan.Regular, Mode: mode, Digest: "a"}}
	s := &step{task: by, Named: []string{path}, Files: files}
	s.Changed = true

	return mustDerive(t, &recording{
		Steps:       []*step{s},
		State:       hostscan.State{Files: files},
		Contents:    map[string][]byte{path: []byte(content)},
		Vault:       vault{{Name: "db", Value: "Tr0ub4dor"}},
		PublicWords: map[string]bool{"workers": true, "four": true},
	})
}

func TestAPrivateFileIsASecretWithItsPlaceholders(t *testing.T) {
	role := deriveWritten(t, task{Module: "template"}, "/etc/app.conf", "0640", "db Tr0ub4dor\nwalrus tundra\n").roles[0]

	manifest := string(role.YAML())
	if strings.Contains(manifest, "walrus") || !strings.Contains(manifest, "secrets:") {
		t.Errorf("the role is\n%s", manifest)
	}
	if got := string(role.Secrets["/etc/gyrum/secrets/app_conf"]); got != "db ${secret:db}\nwalrus tundra\n" {
		t.Errorf("the secret is %q", got)
	}
}

func TestWhichTextOfAFileEntersARole(t *testing.T) {
	line := func(text string) task {
		return task{Module: "lineinfile", Args: map[string]any{"line": text, "create": true}}
	}
	for _, c := range []struct {
		by               task
		path, mode, text string
		isReadable       bool
	}{
		{task{Module: "template"}, "/etc/app.conf", "0644", "walrus tundra", true},
		{task{Module: "copy"}, "/etc/app.conf", "0600", "walrus tundra", false},
		{task{Module: "copy"}, "/etc/sudoers", "0440", "walrus ALL=(ALL) ALL", true},
		{line("workers four"), "/etc/app.conf", "0600", "workers four", true},
		{line("workers walrus"), "/etc/app.conf", "0600", "workers walrus", false},
		{line("workers walrus"), "/etc/app.conf", "0644", "workers walrus", true},
	} {
		manifest := string(deriveWritten(t, c.by, c.path, c.mode, c.text+"\n").roles[0].YAML())
		if strings.Contains(manifest, c.text) != c.isReadable {
			t.Errorf("%s writes %s with the mode %s, and the role is\n%s", c.by.Module, c.path, c.mode, manifest)
		}
	}
}

func TestAPublicSecretKeepsThePlaybooksMode(t *testing.T) {
	d := deriveWritten(t, task{Module: "template"}, "/etc/app.conf", "0644", "db Tr0ub4dor\n")

	isListed := slices.ContainsFunc(d.notCompared, func(f Finding) bool { return f.Subject == "/etc/app.conf" })
	if manifest := string(d.roles[0].YAML()); !strings.Contains(manifest, `mode: "0644"`) || !isListed {
		t.Errorf("not compared are %+v, and the role is\n%s", d.notCompared, manifest)
	}
}
