package pkgdb

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func FuzzRequests(f *testing.F) {
	f.Add("Commandline: apt install b a\nInstall: a:amd64 (1), b:amd64 (1)\n\nInstall: c:amd64 (1)\n")
	f.Fuzz(func(t *testing.T, text string) {
		root := t.TempDir()
		log := filepath.Join(root, "var/log/apt/history.log")
		err := os.MkdirAll(filepath.Dir(log), 0o755)
		if err == nil {
			err = os.WriteFile(log, []byte("\n"+text), 0o644)
		}
		if err != nil {
			t.Fatal(err)
		}

		for _, names := range Open(root).Requests() {
			for _, name := range names {
				if !strings.Contains(text, name+":") {
					t.Errorf("%q was not installed", name)
				}
			}
		}
	})
}
