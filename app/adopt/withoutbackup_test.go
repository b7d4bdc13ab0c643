package adopt

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	"gyrum.ai/app/discover"
	"gyrum.ai/app/rehearse/hostscan"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/effect/backups"
)

func TestAFileThatIsWrittenOnceBecomesData(t *testing.T) {
	const once, withSecrets = `,"once":true`, `,"once":true,"secrets":{"db":{"secret_ref":"file:/db"}}`
	ref := drift.SecretRef{Provider: "file", Name: "/db"}
	for name, c := range map[string]struct {
		fields, declared, present string
		isListed                  bool
	}{
		"unchanged":          {once, "a", "a", false},
		"grown":              {once, "", "rows", true},
		"of the same size":   {once, "a", "b", true},
		"ordinary drift":     {"", "a", "b", false},
		"with its secret":    {withSecrets, "p=${secret:db}", "p=sesame", false},
		"with another value": {withSecrets, "p=${secret:db}", "p=others", true},
	} {
		root := t.TempDir()
		err := errors.Join(os.MkdirAll(root+"/var/lib/dpkg", 0o755),
			os.WriteFile(root+"/var/lib/dpkg/status", nil, 0o644),
			os.WriteFile(root+"/app.db", []byte(c.present), 0o644))
		if err != nil {
			t.Fatal(err)
		}
		host := discover.Host{Root: root, Run: runNothing}
		m, err := discover.Read(t.Context(), host)
		if err != nil {
			t.Fatal(err)
		}

		file := drift.Resource{Type: "file", ID: "file:/app.db", Secrets: map[string]drift.SecretRef{"secrets.db": ref}}
		file.Declared = fmt.Appendf(nil, `{"path":"/app.db"%s}`, c.fields)
		file.Content = &drift.Content{Open: func() ([]byte, error) { return []byte(c.declared), nil }}
		known := discover.Declared{Resources: []drift.Resource{file}, Paths: []string{"/app.db"}}
		known.Secrets = map[drift.SecretRef][]byte{ref: []byte("sesame\n")}
		mounted := hostscan.Item{ID: "data:/app.db", Use: "mounted", Entries: map[string]string{"/app.db": "file"}}

		var listed []string
		for _, o := range account(m.Survey(known), &hostscan.Inventory{Items: []hostscan.Item{mounted}}) {
			if lacksBackup(o, nil, nil) {
				listed = append(listed, o.What)
			}
		}
		if got := strings.Join(listed, " "); got != map[bool]string{true: "/app.db"}[c.isListed] {
			t.Errorf("%s: %q is listed", name, got)
		}
	}
}

func TestABackupCoversAListedFile(t *testing.T) {
	dir := t.TempDir()
	file := discover.Omission{What: dir + "/app.db", Reason: discover.Data, Directory: dir + "/app.db"}
	if lacksBackup(file, backups.Cover("", []backups.Declared{{Paths: []string{dir}}}), nil) {
		t.Error("it still lacks a backup")
	}
}
