//go:build linux

package starter

import (
	"os"
	"os/exec"
	"strings"
	"testing"
)

func TestDumpsDoNotFillTheDisk(t *testing.T) {
	const before = "1.gone 1.shop 2.shop 3.shop 4.shop"
	for _, server := range []struct{ role, script, suffix, client, dumper string }{
		{"postgresql", "postgresql-backup", ".dump", "psql", "pg_dump"},
		{"mariadb", "mariadb-dump-all", ".sql.gz", "mariadb", "mariadb-dump"},
	} {
		// Each dump has 100 bytes, so the newest ones need 600.
		for name, c := range map[string]struct {
			free   string
			isHeld bool
			want   string
		}{
			"room":        {free: "600", want: before + " new.shop"},
			"little room": {free: "450", want: "1.gone 3.shop 4.shop new.shop"},
			"no room":     {free: "0", want: "1.gone 4.shop new.shop"},
			"a restore":   {free: "0", isHeld: true, want: before + " new.shop"},
		} {
			t.Run(server.role+"/"+name, func(t *testing.T) {
				h := backupHost{t: t, dir: t.TempDir()}
				h.install("library/host-roles/" + server.role + "/files")
				h.put(server.script, strings.Replace(h.read(server.script), "! -user root -o", "", 1))
				h.put(server.client, "#!/bin/sh\necho shop")
				h.put("stat", "#!/bin/sh\necho "+c.free)
				for _, program := range []string{server.dumper, "pg_dumpall", "sync"} {
					h.put(program, "#!/bin/sh")
				}
				if c.isHeld {
					h.put("var/lib/restic-backup.keep-dumps", "")
				}
				for _, dump := range strings.Fields(before) {
					file := "dumps/20200101T00000" + strings.Replace(dump, ".", "Z.", 1) + server.suffix
					h.put(file, strings.Repeat("x", 100))
				}

				cmd := exec.Command(h.dir+"/"+server.script, h.dir+"/dumps", "14")
				cmd.Env = []string{"PATH=" + h.dir + ":" + os.Getenv("PATH")}
				output, err := cmd.CombinedOutput()
				left := dumpsIn(h.dir+"/dumps", server.suffix)
				if left != c.want || err != nil {
					t.Errorf("%q are left: %v: %s", left, err, output)
				}
			})
		}
	}
}
