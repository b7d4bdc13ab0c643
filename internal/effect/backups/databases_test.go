package backups

import (
	"maps"
	"os"
	"path"
	"strings"
	"testing"
)

type tree = map[string]string

// rootWith returns a directory with some files. A text that begins with -> makes a symlink.
func rootWith(t *testing.T, trees ...tree) string {
	root, files := t.TempDir(), tree{}
	for _, more := range trees {
		maps.Copy(files, more)
	}

	for name, text := range files {
		err := os.MkdirAll(root+path.Dir(name), 0o755)
		if err != nil {
			t.Fatal(err)
		}

		target, isLink := strings.CutPrefix(text, "->")
		if isLink {
			err = os.Symlink(root+target, root+name)
		} else {
			err = os.WriteFile(root+name, []byte(text), 0o644)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	return root
}

// cluster returns the files of a PostgreSQL cluster, which runs if it has a port.
func cluster(name, port string) tree {
	dir := "/pg/" + name
	files := tree{
		"/etc/postgresql/" + name + "/postgresql.conf": "#data_directory = '/x'\ndata_directory = '" + dir + "'\t# data\n",
		dir + "/PG_VERSION":                            "15",
	}
	if port != "" {
		files[dir+"/postmaster.pid"] = "7\n" + dir + "\n0\n" + port + "\n"
	}
	return files
}

func TestMissedDatabases(t *testing.T) {
	const volume = "/var/lib/docker/volumes/shop_db/_data"
	var (
		restic    = Declared{Paths: []string{"/etc/backup-dumps/*.service"}}
		everyMain = Declared{Paths: []string{"/pg/*/main"}, DumpedTo: "/dumps"}
		copyOfAll = Declared{Paths: []string{"/pg", "/var/lib", "/dumps"}}

		main, old = cluster("17/main", "5432"), cluster("15/main", "")
		dumps     = tree{"/dumps/a.dump": "", "/etc/backup-dumps/postgresql-backup.service": "->/dumps"}
		mariadb   = tree{"/var/lib/mysql/ibdata1": ""}
		moved     = tree{"/etc/mysql/conf.d/a.cnf": "datadir = /db/ # big\n", "/db/ibdata1": "", "/db/ibtmp1": "1"}
		mongo     = tree{"/etc/mongod.conf": "storage:\n  dbPath: /var/lib/m\n", "/var/lib/m/WiredTiger": ""}
		stopped   = tree{volume + "/PG_VERSION": ""}
	)
	for name, c := range map[string]struct {
		files    []tree
		declared []Declared
		want     string
	}{
		"no backup":              {[]tree{main}, nil, ""},
		"only dumps on the host": {[]tree{main, old, dumps}, []Declared{everyMain}, ""},
		"no dumps":               {[]tree{main}, []Declared{restic}, "/pg/17/main"},
		"dumps":                  {[]tree{main, dumps}, []Declared{restic, everyMain}, ""},
		"excluded dumps": {
			[]tree{main, dumps}, []Declared{{Paths: restic.Paths, Exclude: []string{"*.dump"}}, everyMain}, "/pg/17/main",
		},
		"an only cluster of any name":   {[]tree{cluster("17/shop", "5439"), dumps}, []Declared{restic, everyMain}, ""},
		"an only cluster that is down":  {[]tree{old, dumps}, []Declared{restic, everyMain}, ""},
		"the cluster before an upgrade": {[]tree{main, old, dumps}, []Declared{restic, everyMain}, "/pg/15/main"},
		"a second one that runs": {
			[]tree{main, cluster("17/b", "5433"), dumps}, []Declared{restic, everyMain}, "/pg/17/b",
		},
		"an accepted cluster": {
			[]tree{main, old, dumps, {"/etc/backup-dumps/accepted": "postgresql@15-main\n"}}, []Declared{restic}, "",
		},
		"a copy counts only if stopped": {[]tree{main, old}, []Declared{copyOfAll}, "/pg/17/main"},
		"a backup of one's own":         {[]tree{main, {"/dumps/a": ""}}, []Declared{copyOfAll, everyMain}, ""},
		"a disabled MariaDB":            {[]tree{mariadb}, []Declared{restic}, "/var/lib/mysql"},
		"an accepted MariaDB":           {[]tree{mariadb, {"/etc/backup-dumps/accepted": "mariadb"}}, []Declared{restic}, ""},
		"a moved MariaDB":               {[]tree{mariadb, moved}, []Declared{restic}, "/db"},
		"a stopped MongoDB":             {[]tree{mongo, {"/var/lib/m/mongod.lock": ""}}, []Declared{copyOfAll}, ""},
		"a running MongoDB":             {[]tree{mongo, {"/var/lib/m/mongod.lock": "7"}}, []Declared{copyOfAll}, "/var/lib/m"},
		"a stopped container":           {[]tree{stopped}, []Declared{restic}, volume},
		"a copied volume":               {[]tree{stopped}, []Declared{copyOfAll}, ""},
		"a running container":           {[]tree{stopped, {volume + "/postmaster.pid": "1"}}, []Declared{restic}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			var missed []string
			for _, db := range Missed(rootWith(t, c.files...), c.declared) {
				missed = append(missed, db.Dir)
			}
			if strings.Join(missed, " ") != c.want {
				t.Errorf("%q are missed, want %q", missed, c.want)
			}
		})
	}
}

func FuzzDataDirectory(f *testing.F) {
	f.Add("data_directory = '/a'\ndatadir=/b\n dbPath: \"/c\"")
	f.Fuzz(func(t *testing.T, config string) {
		for _, s := range servers {
			for _, match := range s.setting().FindAllStringSubmatch(config, -1) {
				if !path.IsAbs(match[1]) || strings.Contains(match[1], "\n") {
					t.Errorf("%q is no directory", match[1])
				}
			}
		}
	})
}
