package backups

import (
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"gyrum.ai/internal/util/lazy"
)

// dumpLinks has a link NAME-backup.service to the dumps of each server, and the file accepted with
// the names of the servers that need none.
const dumpLinks = "/etc/backup-dumps/"

// Database is the data directory of a server.
type Database struct {
	Dir string
	// InUse is set if its server runs, or has crashed.
	InUse bool
	// IsSpare is set for a stopped one beside another of the same program. No dump can reach it.
	IsSpare bool
	// names are what the role restic may call its server.
	names []string
}

// server says where a program keeps its data.
type server struct {
	names []string
	// configs are patterns of files in which setting names a data directory.
	configs []string
	setting func() *regexp.Regexp
	// usual is the directory without such a setting.
	usual string
}

var servers = []server{
	{
		names:   []string{"postgresql"},
		configs: []string{"/etc/postgresql/*/*/postgresql.conf"},
		setting: lazy.Regexp(`(?m)^[ \t]*data_directory[ \t=]*'(/[^'\n]*)'`),
	},
	{
		names:   []string{"mariadb", "mysql"},
		configs: []string{"/etc/mysql/*.cnf", "/etc/mysql/*.d/*.cnf"},
		setting: lazy.Regexp(`(?m)^[ \t]*datadir[ \t]*=[ \t"']*(/[^"'#\n]*)`),
		usual:   "/var/lib/mysql",
	},
	{
		names:   []string{"mongod"},
		configs: []string{"/etc/mongod*.conf"},
		setting: lazy.Regexp(`(?mi)^[ \t]*dbPath[ \t]*[:=][ \t"']*(/[^"'#\n]*)`),
		usual:   "/var/lib/mongodb",
	},
}

// Missed returns the databases that some backups miss. It does not search the disk, but looks where
// the servers' configurations lead, and into Docker's named volumes. A host whose backups do not
// leave it has none.
func Missed(root string, declared []Declared) []Database {
	copies := slices.DeleteFunc(slices.Clone(declared), func(d Declared) bool { return d.DumpedTo != "" })
	b := Cover(root, copies)
	if b == nil {
		return nil
	}

	found := b.stoppedVolumes()
	for _, s := range servers {
		found = append(found, b.databasesOf(s)...)
	}

	accepted := strings.Split(b.read(dumpLinks+"accepted"), "\n")
	return slices.DeleteFunc(found, func(db Database) bool {
		isAccepted := slices.ContainsFunc(db.names, func(name string) bool { return slices.Contains(accepted, name) })
		isCopied := !db.InUse && anyHas(b.copies, db.Dir)
		return isAccepted || isCopied || b.isDumped(db, declared)
	})
}

// isDumped reports whether a database has dumps that the copies cover.
func (b *Coverage) isDumped(db Database, declared []Declared) bool {
	hasLink := func(name string) bool { return b.copiesAllOf(dumpLinks + name + "-backup.service") }
	dumps := func(d Declared) bool {
		return d.DumpedTo != "" && b.resolve(d).names(db.Dir) && anyHas([]backup{b.resolveDumped(d)}, db.Dir)
	}
	return !db.IsSpare && (slices.ContainsFunc(db.names, hasLink) || slices.ContainsFunc(declared, dumps))
}

// databasesOf returns the data directories of a program that exist.
func (b *Coverage) databasesOf(s server) (found []Database) {
	add := func(dir, config string) {
		real, err := filepath.EvalSymlinks(b.root + dir)
		dir = strings.TrimPrefix(real, b.root)
		isKnown := slices.ContainsFunc(found, func(db Database) bool { return db.Dir == dir })
		if err != nil || isKnown || !b.hasData(dir) {
			return
		}

		db := Database{Dir: dir, InUse: b.isInUse(dir), names: s.names}
		if b.exists(dir+"/PG_VERSION") && !b.isMainCluster(dir, s) {
			cluster := path.Dir(config)
			db.names = []string{"postgresql@" + path.Base(path.Dir(cluster)) + "-" + path.Base(cluster)}
		}
		found = append(found, db)
	}

	for _, config := range b.glob(s.configs...) {
		for _, match := range s.setting().FindAllStringSubmatch(b.read(config), -1) {
			add(strings.TrimSpace(match[1]), config)
		}
	}
	// After a move to another directory, the usual one may still have an old copy.
	if s.usual != "" && (len(found) == 0 || b.isInUse(s.usual)) {
		add(s.usual, "")
	}

	for i := range found {
		found[i].IsSpare = !found[i].InUse && len(found) > 1
	}
	return found
}

// isMainCluster reports whether PostgreSQL's clients reach a cluster by default.
func (b *Coverage) isMainCluster(dir string, s server) bool {
	const portLine = 3
	lines := strings.Split(b.read(dir+"/postmaster.pid"), "\n")
	hasUsualPort := len(lines) > portLine && lines[portLine] == "5432"
	return hasUsualPort || len(b.glob(s.configs...)) == 1
}

// stoppedVolumes returns the named volumes with a database whose container does not run. Only Docker
// knows the names of the others, so the backup itself examines those.
func (b *Coverage) stoppedVolumes() (found []Database) {
	const volumes = "/var/lib/docker/volumes/"
	entries, _ := os.ReadDir(b.root + volumes) // a host need not have Docker
	for _, entry := range entries {
		dir := volumes + entry.Name() + "/_data"
		if InAnonymousVolume(dir) || !b.hasData(dir) || b.isInUse(dir) {
			continue
		}

		real, err := filepath.EvalSymlinks(b.root + dir)
		if err == nil {
			found = append(found, Database{Dir: strings.TrimPrefix(real, b.root)})
		}
	}
	return found
}

// hasData reports whether a directory is the top of a server's data. A cluster that has never run
// has only its version.
func (b *Coverage) hasData(dir string) bool {
	has := func(mark string) bool { return b.exists(dir + "/" + mark) }
	return has("PG_VERSION") || slices.ContainsFunc(databaseMarks, has)
}

// isInUse reports whether a data directory has what its server removes or empties at a clean stop.
func (b *Coverage) isInUse(dir string) bool {
	return slices.ContainsFunc([]string{"postmaster.pid", "ibtmp1", "mongod.lock"}, func(name string) bool {
		info, err := os.Lstat(b.root + dir + "/" + name)
		return err == nil && info.Size() > 0
	})
}

func (b *Coverage) glob(patterns ...string) (names []string) {
	for _, pattern := range patterns {
		matches, _ := filepath.Glob(b.root + pattern) // the patterns are valid
		for _, match := range matches {
			names = append(names, strings.TrimPrefix(match, b.root))
		}
	}
	return names
}

// read returns the text of a regular file, or "" if there is none that this user may read.
func (b *Coverage) read(name string) string {
	info, err := os.Stat(b.root + name)
	if err != nil || !info.Mode().IsRegular() || info.Size() > 1<<20 {
		return ""
	}

	text, _ := os.ReadFile(b.root + name)
	return string(text)
}
