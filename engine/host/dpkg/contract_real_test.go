//go:build realhost

package dpkg_test

import (
	"os/exec"
	"slices"
	"strings"
	"testing"

	"gyrum.ai/engine/host/dpkg"
	"gyrum.ai/internal/system/pkgdb"
)

func TestRealContract(t *testing.T) {
	dpkg.Clean(t)
	contract(t, &dpkg.Manager{})
}

func TestRealInventoryAgreesWithDpkg(t *testing.T) {
	dpkg.Clean(t)
	run := func(argv ...string) string {
		out, err := exec.Command(argv[0], argv[1:]...).Output()
		if err != nil {
			t.Fatalf("%q: %v", argv, err)
		}
		return string(out)
	}
	run("apt-get", "-y", "install", "tiny-b", "tiny-conf")
	db := pkgdb.Open("/")
	all, err := db.Installed()
	if versions := db.Versions(run); err != nil || len(all) != len(versions) || versions["tiny-b"] != "1:0.5" {
		t.Errorf("%d packages, %v; dpkg-query has %v", len(all), err, versions)
	}
	automatic := strings.Fields(run("apt-mark", "showauto"))
	for _, p := range all {
		if p.Automatic != slices.Contains(automatic, p.Name) || p.Name == "tiny-b" && !slices.Equal(p.Depends, []string{"tiny-a"}) ||
			p.Name == "tiny-conf" && p.Conffiles["/etc/tiny-conf.conf"] != run("md5sum", "/etc/tiny-conf.conf")[:32] {
			t.Errorf("%+v", p)
		}
	}
	if !slices.ContainsFunc(db.FileLists(), func(r pkgdb.Record) bool {
		return r.Package == "tiny-conf" && slices.Contains(db.InstallMarkers(r.Package, "all"), r.Path) && run("cat", r.Path) == strings.Join(db.Files(run, r.Package), "\n")
	}) {
		t.Error("no file list of tiny-conf matches dpkg-query")
	}
	for _, action := range []string{"install", "configure", "installed"} {
		if !slices.ContainsFunc(db.History(), func(e pkgdb.Event) bool { return e.Action == action && e.Package == "tiny-b" }) {
			t.Errorf("the history lacks %s", action)
		}
	}
	if names, _ := db.Unfinished(run); names != nil || db.Busy() {
		t.Errorf("unfinished %q, busy %v", names, db.Busy())
	}
}
