package discover

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestRegionalSettingsAreProposedOnce(t *testing.T) {
	root := t.TempDir()
	if err := os.MkdirAll(root+"/etc/default", 0o755); err != nil {
		t.Fatal(err)
	}
	for name, text := range map[string]string{
		"hostname": "# ours\nweb-1\n", "locale.gen": "# fr_FR.UTF-8 UTF-8\nde_DE.UTF-8 UTF-8\nen_US.UTF-8 UTF-8\n", "default/locale": "LANG=\"en_US.utf8\"\n",
	} {
		if err := os.WriteFile(filepath.Join(root, "etc", name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.Symlink("../usr/share/zoneinfo/Europe/Berlin", root+"/etc/localtime"); err != nil {
		t.Fatal(err)
	}
	proposed := func(known Declared) string {
		p := (&Machine{host: Host{Root: root}}).newProposal(known)
		p.regional()
		var ids []string
		of := func(role string) []Resource { return p.role(role, "").Resources }
		for _, x := range slices.Concat(of(roleHostname), of(roleSystem), of(roleLocales)) {
			if ids = append(ids, x.ID()); x.Value("default") == true {
				ids = append(ids, "(default)")
			}
		}
		return strings.Join(ids, " ")
	}
	if got := proposed(Declared{Host: "web-1"}); got != "hostname:${host:name} timezone:Europe/Berlin locale:en_US.utf8 (default) locale:de_DE.UTF-8" {
		t.Errorf("proposed %s", got)
	}
	if got := proposed(Declared{Host: "web-1", Paths: []string{"/etc/hostname", "/etc/localtime", "/etc/locale.gen"}}); got != "" {
		t.Errorf("proposed %s beside declared files", got)
	}
}
