package overrides

import (
	"maps"
	"path"
	"regexp"
	"slices"

	"gyrum.ai/internal/format/ini"
	"gyrum.ai/internal/format/unitfile"
	"gyrum.ai/internal/util/lazy"
)

// stack is the files of one configuration, in the order in which the program reads them.
type stack struct {
	paths []string
	// certain is set if a key in a later file always defeats that in an earlier one.
	certain bool
}

var (
	phpLayer      = lazy.Regexp(`^(/etc/php/[^/]+/[^/]+|/usr/local/etc/php)/(php\.ini|conf\.d/[^/]+\.ini)$`)
	phpModule     = lazy.Regexp(`^(/etc/php/[^/]+)/mods-available/[^/]+\.ini$`)
	fail2banLayer = lazy.Regexp(`^(/etc/fail2ban/(?:(?:filter|action)\.d/)?[^/]+?)(\.d/[^/]+)?\.(conf|local)$`)
	mysqlLayer    = lazy.Regexp(`^/etc/(mysql/[^/]+|my\.cnf\.d)/[^/]+\.cnf$`)
	daemonLayer   = lazy.Regexp(`^/(?:etc|run|usr/local/lib|usr/lib)(/systemd/[^/]+\.conf)(\.d/[^/]+\.conf)?$`)
	postgresLayer = lazy.Regexp(`^/etc/postgresql/([^/]+/[^/]+)/(postgresql\.conf|conf\.d/[^/]+\.conf)$`)
)

// layout finds the configurations that a file is a part of. It keeps the first error and goes on.
type layout struct {
	LayerFiles
	err error
}

func (l *layout) glob(patterns ...string) (paths []string) {
	for _, pattern := range patterns {
		found, err := l.Glob(pattern)
		l.fail(err)
		paths = append(paths, found...)
	}
	return paths
}

func (l *layout) fail(err error) {
	if l.err == nil {
		l.err = err
	}
}

// of returns the configurations of a file, as Debian lays them out.
func (l *layout) of(file string, own ini.Layer) (all []stack) {
	var m []string
	in := func(pattern func() *regexp.Regexp) bool {
		m = pattern().FindStringSubmatch(file)
		return m != nil
	}
	switch d := own.Dialect(); {
	case d == "php" && in(phpModule): // it may be meant for only one of the SAPIs
		for _, dir := range l.glob(m[1] + "/*/conf.d") {
			all = append(all, stack{paths: l.glob(dir + "/*.ini")})
		}
	case d == "php" && in(phpLayer):
		return []stack{{l.glob(m[1]+"/php.ini", m[1]+"/conf.d/*.ini"), true}}
	case in(fail2banLayer):
		return []stack{{l.glob(m[1]+".conf", m[1]+".d/*.conf", m[1]+".local", m[1]+".d/*.local"), true}}
	case d == "mysql" && in(mysqlLayer):
		return []stack{{l.mysqlIncludes(), true}}
	case in(postgresLayer):
		dir := "/etc/postgresql/" + m[1]
		paths := []string{dir + "/postgresql.conf"}
		if m[2] != "postgresql.conf" || own.Precedes("include_dir") {
			paths = append(paths, l.glob(dir+"/conf.d/*.conf")...)
		}
		return []stack{{append(paths, "/var/lib/postgresql/"+m[1]+"/postgresql.auto.conf"), true}}
	case d == "systemd" && in(daemonLayer):
		dirs := []string{"/etc" + m[1] + ".d", "/run" + m[1] + ".d", "/usr/local/lib" + m[1] + ".d", "/usr/lib" + m[1] + ".d"}
		return []stack{{append([]string{"/etc" + m[1]}, l.dropIns(dirs)...), true}}
	case d == "systemd":
		return l.unit(file)
	}
	return all
}

// mysqlIncludes returns the files that the global option files include.
func (l *layout) mysqlIncludes() (paths []string) {
	for _, root := range []string{"/etc/my.cnf", "/etc/mysql/my.cnf"} {
		text, err := l.Text(root)
		if l.fail(err); err != nil {
			continue
		}
		paths = append(paths, l.glob(ini.Included(text)...)...)
	}
	return paths
}

// dropIns returns the drop-ins in some directories, sorted by name. Of two with the same name, the one in the earlier directory counts.
func (l *layout) dropIns(dirs []string) (paths []string) {
	byName := map[string]string{}
	for _, dir := range slices.Backward(dirs) {
		for _, p := range l.glob(dir + "/*.conf") {
			byName[path.Base(p)] = p
		}
	}
	for _, name := range slices.Sorted(maps.Keys(byName)) {
		paths = append(paths, byName[name])
	}
	return paths
}

// unit returns the definition of the unit that a file belongs to. It is not certain, because the key may be a list that gyrum does not know.
func (l *layout) unit(file string) []stack {
	own, defines := unitfile.DefinitionAt(file)
	if !defines || !unitfile.IsUnit(own.Name) {
		return nil
	}
	var paths []string
	if !own.DropIn {
		paths = []string{file}
	}
	return []stack{{paths: append(paths, l.dropIns(unitfile.DropInDirectories(own.Name))...)}}
}
