//go:build linux

package starter

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

func TestWhichDumpsExpire(t *testing.T) {
	const failsForBad = `case "$PGDATABASE $*" in *bad*) exit 1; esac`
	expired := time.Now().AddDate(0, 0, -15)
	const before = "1.bad 1.gone 1.shop 2.bad 2.shop"
	for _, server := range []struct{ role, script, suffix, client, dumper string }{
		{"postgresql", "postgresql-backup", ".dump", "psql", "pg_dump"},
		{"mariadb", "mariadb-dump-all", ".sql.gz", "mariadb", "mariadb-dump"},
	} {
		for name, c := range map[string]struct {
			client, dumper string
			isHeld         bool
			want           string
		}{
			"all succeed":        {want: "new.bad new.shop"},
			"one fails":          {dumper: failsForBad, want: "1.gone 2.bad new.shop"},
			"the server is down": {client: "exit 1", want: "1.gone 2.bad 2.shop"},
			"a restore":          {dumper: "exit 1", isHeld: true, want: before},
		} {
			t.Run(server.role+"/"+name, func(t *testing.T) {
				h := backupHost{t: t, dir: t.TempDir()}
				h.install("library/host-roles/" + server.role + "/files")
				h.put(server.script, strings.Replace(h.read(server.script), "! -user root -o", "", 1))
				h.put(server.client, "#!/bin/sh\n"+c.client+"\necho bad; echo shop")
				h.put(server.dumper, "#!/bin/sh\n"+c.dumper)
				h.put("pg_dumpall", "#!/bin/sh")
				h.put("sync", "#!/bin/sh")
				if c.isHeld {
					h.put("var/lib/restic-backup.keep-dumps", "")
				}
				for _, dump := range strings.Fields(before) {
					file := "dumps/20200101T00000" + strings.Replace(dump, ".", "Z.", 1) + server.suffix
					h.put(file, "old")
					if err := os.Chtimes(filepath.Join(h.dir, file), expired, expired); err != nil {
						t.Fatal(err)
					}
				}

				cmd := exec.Command(filepath.Join(h.dir, server.script), h.dir+"/dumps", "14")
				cmd.Env = []string{"PATH=" + h.dir + ":" + os.Getenv("PATH")}
				output, err := cmd.CombinedOutput()
				left := dumpsIn(h.dir+"/dumps", server.suffix)
				if left != c.want || (err == nil) != (c.client+c.dumper == "") {
					t.Errorf("%q are left: %v: %s", left, err, output)
				}
			})
		}
	}
}

// dumpsIn returns the short names of the dumps of databases, the oldest first.
func dumpsIn(dir, suffix string) string {
	files, _ := filepath.Glob(dir + "/*" + suffix) // the pattern is valid
	var names []string
	for _, file := range files {
		stamp, database, _ := strings.Cut(strings.TrimSuffix(filepath.Base(file), suffix), "Z.")
		number, isOld := strings.CutPrefix(stamp, "20200101T00000")
		if !isOld {
			number = "new"
		}
		names = append(names, number+"."+database)
	}
	return strings.Join(names, " ")
}
