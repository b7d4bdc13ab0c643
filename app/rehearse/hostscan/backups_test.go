package hostscan

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"gyrum.ai/engine/catalog"
)

func TestOnlyDataWithoutABackupIsADifference(t *testing.T) {
	needRoot(t)
	files := debian()
	maps.Copy(files, map[string]string{
		"/srv/site/page": "1", "/srv/site/cache/x": "1", "/srv/site2/page": "1", "/srv/link": "->site2",
		"/var/lib/db/main/postmaster.opts": "1", "/var/lib/db/main/base/1": "1", "/var/dumps/a.gz": "1", "/srv/dumps.d/db.service": "->../../var/dumps",
		"/srv/wiki/wiki.db": "1", "/srv/wiki/wiki.db-wal": "1", "/etc/letsencrypt/cert.pem": "1",
		"/var/each/db/a.gz": "1",
	})
	copyOf := func(paths ...string) catalog.Backup { return catalog.Backup{Paths: paths} }
	dump := catalog.Backup{Paths: []string{"/var/lib/db"}, DumpedTo: "/var/dumps"}
	for name, test := range map[string]struct {
		backups []catalog.Backup
		// covered has the ids that leave the differences, and gap is a text in one that stays.
		covered, gap string
	}{
		"a directory":          {backups: []catalog.Backup{copyOf("/srv/site/")}, covered: "data:/srv/site"},
		"a part":               {backups: []catalog.Backup{copyOf("/srv/site/cache")}, gap: "in 1 file (the other files are backed up)"},
		"a symlink":            {backups: []catalog.Backup{copyOf("/srv/link")}, covered: "data:/srv/link data:/srv/site2"},
		"an excluded part":     {backups: []catalog.Backup{{Paths: []string{"/srv/site"}, Exclude: []string{"cache"}}}, gap: "the backup excludes files"},
		"excluded by a link":   {backups: []catalog.Backup{{Paths: []string{"/srv/link"}, Exclude: []string{"/srv/link/page"}}}, covered: "data:/srv/link", gap: "the backup excludes files"},
		"a second backup":      {backups: []catalog.Backup{{Paths: []string{"/srv/site"}, Exclude: []string{"cache"}}, copyOf("/srv/site/cache")}, covered: "data:/srv/site"},
		"a database's files":   {backups: []catalog.Backup{copyOf("/var/lib/db")}, gap: "only through a dump"},
		"an open SQLite":       {backups: []catalog.Backup{copyOf("/srv/wiki")}, covered: "data:/srv/wiki"},
		"a dump that stays":    {backups: []catalog.Backup{dump}},
		"a dump that is saved": {backups: []catalog.Backup{dump, copyOf("/srv/dumps.d/*.service")}, covered: "data:/srv/dumps.d data:/var/dumps data:/var/lib/db"},
		"an excluded dump":     {backups: []catalog.Backup{dump, {Paths: []string{"/var/dumps"}, Exclude: []string{"*.gz"}}}},
		"certificates":         {backups: []catalog.Backup{copyOf("/etc")}, covered: "file:/etc/letsencrypt/cert.pem"},
		"dumps in subdirectories": {
			backups: []catalog.Backup{{Paths: dump.Paths, DumpedTo: "/var/each"}, copyOf("/var/each/*")},
			covered: "data:/var/each data:/var/lib/db",
		},
	} {
		t.Run(name, func(t *testing.T) {
			nothing := Catalog{Declares: func(string) bool { return false }, Adopt: func(...string) string { return "" }}
			rebuilt := inventoryOf(t, debian(), nil)
			without := Compare(inventoryOf(t, files, nil), rebuilt, nothing)
			c := Compare(inventoryOf(t, files, nil, test.backups...), rebuilt, nothing)
			var gone []string
			for _, d := range without.Differences {
				if !slices.ContainsFunc(c.Differences, func(left Difference) bool { return left.ID == d.ID }) {
					gone = append(gone, d.ID)
				}
			}
			slices.Sort(gone)
			if strings.Join(gone, " ") != test.covered || !slices.Equal(gone, c.BackedUp) {
				t.Errorf("%q are no differences any more, and %q are backed up", gone, c.BackedUp)
			}
			if !slices.ContainsFunc(c.Differences, func(d Difference) bool { return strings.Contains(d.Detail, test.gap) }) {
				t.Errorf("no difference has %q: %+v", test.gap, c.Differences)
			}
		})
	}
}
