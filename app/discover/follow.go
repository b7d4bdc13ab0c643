package discover

import (
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"gyrum.ai/app/discover/sieve"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/util/lazy"
	"gyrum.ai/internal/util/subpath"
)

// maxTree is the largest number of files that are adopted from a web root or an application's directory.
const maxTree = 200

var (
	// namedPath matches an absolute path, and the directive before it if that names a web root or an application's directory.
	namedPath = lazy.Regexp(`(?:((?:\broot(?:\s+\*)?|\balias|\bDocumentRoot|\bAlias\s+\S+)\s+"?|\bWorkingDirectory=-?)|^|[\s="'(:<>,]-?)(/[\w.@+/-]+)`)
	// volatile paths do not survive a reboot.
	volatile = lazy.Regexp(`^/(proc|sys|dev|run|tmp|var/(run|lock|tmp))(/|$)`)
	// stateDirectory matches the places where programs keep data.
	stateDirectory = lazy.Regexp(`^/var/(lib|log|cache|spool|mail|backups)(/|$)`)
	// dataName matches the directories of an application that it writes to, or that a build creates.
	dataName = lazy.Regexp(`(?i)^(\..*|uploads?|files|cache|te?mp|logs?|data|db|state|var|storage|sessions?|media|backups?|node_modules|vendor|v?env|__pycache__)$`)
	// Only files with these names are adopted outside /etc and /usr/local. An apply would overwrite data with an old copy.
	configurationName = sieve.Regexp(`(?i)(\.(conf|cfg|cnf|ini|ya?ml|toml|env|properties|pem|crt|cer|key|pub|gpg|asc|sh|py|pl|rb|php|lua|[mc]?js|html?|css|tmpl|j2)|htpasswd|htaccess|pgpass|(config|settings|package)\.json|requirements\.txt)$`)
	webName           = lazy.Regexp(`(?i)\.(txt|xml|json|webmanifest|map|ico|svg|png|jpe?g|gif|webp|avif|woff2?|ttf|pdf|wasm)$`)
	// script matches a program that may load modules from its own directory.
	script = lazy.Regexp(`^/(opt|srv)/.+/[^/]+\.(py|pl|rb|php|[mc]?js)$`)
	// unattached matches files that belong to whichever application names them.
	unattached = lazy.Regexp(`^/etc/(ssl|pki)/|/keyrings/`)
)

// files puts each file into the role that it belongs to, and then adds what the files name. A file without an application goes to the
// first role that names it.
func (p *proposal) files(files []*file) {
	for _, f := range files {
		switch {
		case p.skipsPath(f.path), len(p.composed) > 0 && p.owner(f.path) != nil:
		case unattached().MatchString(f.path) || p.roleOf(f).Name == roleSystem:
			p.loose[f.path] = f
		default:
			p.roleOf(f).addFile(p.m, f)
		}
	}
	p.followAll()
	if of := p.m.ownerOf("/var/www/html"); of != nil && !of.base { // the packages' default site serves it
		p.follow(p.ofPackage(of), &file{raw: []byte("root /var/www/html")})
	}
	for _, last := range []bool{false, true} { // first those that may name others
		for _, path := range slices.Sorted(maps.Keys(p.loose)) {
			if f := p.loose[path]; f != nil && last == (unattached().MatchString(path) || subpath.Within(path, "/usr/local")) {
				delete(p.loose, path)
				p.roleOf(f).addFile(p.m, f)
				p.followAll()
			}
		}
	}
}

// followAll follows the files that were added since the last call, first those of roles with their own units.
func (p *proposal) followAll() {
	hasNewFile := func(r *Role) bool { return r.followed < len(r.added) }
	lacksUnits := func(r *Role) bool { return p.units[r.Name] == nil }
	for slices.ContainsFunc(p.sortedRoles(), hasNewFile) { // a file can join a role that has had its turn
		withUnits := slices.DeleteFunc(slices.Clone(p.sortedRoles()), lacksUnits)
		for _, r := range append(withUnits, p.sortedRoles()...) {
			for hasNewFile(r) {
				r.followed++
				p.follow(r, r.added[r.followed-1])
			}
		}
	}
}

// follow adds what a file names: certificates, programs, directories and checkouts.
func (p *proposal) follow(r *Role, from *file) {
	if from.target != "" {
		target := from.target
		if !filepath.IsAbs(target) {
			target = filepath.Join(filepath.Dir(from.path), target)
		}
		p.followPath(r, from, filepath.Clean(target), "")
	}
	if from.content || from.use != notOfProject || slices.Contains(from.raw, 0) {
		return
	}

	text, denied := splitDenials(from.path, string(from.raw))
	for _, found := range namedPath().FindAllStringSubmatch(denied, -1) { // the unit does not start without them
		p.followPath(r, &file{path: from.path, unread: true, denies: true}, filepath.Clean(found[2]), "")
	}
	for line := range strings.Lines(text) {
		if line = strings.TrimSpace(line); line == "" || line[0] == ';' || line[0] == '#' && !strings.HasPrefix(line, "#!") {
			continue
		}
		if strings.Contains(line, "snakeoil") {
			r.needs = append(r.needs, "ssl-cert")
		}
		line = strings.ReplaceAll(line, "${APACHE_LOG_DIR}", "/var/log/apache2")
		for _, found := range namedPath().FindAllStringSubmatch(strings.TrimPrefix(line, "#!"), -1) {
			path := filepath.Clean(found[2])
			p.followPath(p.programRole(r, from, path), from, path, found[1])
		}
	}
}

func (p *proposal) followPath(r *Role, from *file, path, directive string) {
	if volatile().MatchString(path) || p.m.host.isForeign(path) || slices.Contains(p.m.host.Skip, path) {
		return
	}
	if p.m.host.isReserved(path) { // this reads the path, which could block in a foreign file system
		return
	}
	// A service does not read what only its cron job or its logrotate file names.
	unread := from.unread || notRead().MatchString(from.path) && !strings.HasPrefix(from.path, "/etc/systemd/")
	p.followLeftovers(r, path, unread)
	if f := p.loose[path]; f != nil && !from.denies {
		delete(p.loose, path)
		f.unread = unread
		r.addFile(p.m, f)
		return
	}
	if real := p.m.resolved(path); real != path && !subpath.Within(path, "/etc") && !subpath.Within(path, "/usr") && !inUsr().MatchString(path) {
		p.addLinksTo(r, path, unread)
		p.followPath(r, from, real, directive)
		return
	}
	if dir := p.m.checkoutOf(path); dir != "" {
		if from.denies { // the checkout belongs to another role
			r.directories = append(r.directories, dir)
			return
		}
		repo := p.checkout(r, dir)
		if r.after = append(r.after, repo.role); repo.State == nil || p.tracked(path) != nil {
			return
		}
	}
	if p.owner(path) != nil || from.denies {
		r.named = append(r.named, path)
	}
	writer := p.m.ownerOf(path)
	isLogOfPackage := subpath.Within(path, "/var/log") && writer != nil && !writer.base
	if isLogOfPackage && !unread { // it may exist only once that service has been configured
		r.after = append(r.after, p.ofPackage(writer))
	}
	if subpath.Within(path, "/etc") || subpath.Within(path, "/usr/local") { // changedFiles has seen their edited files
		p.followInstalled(r, path)
		if info, err := p.m.stat(path); err == nil && info.IsDir() && !generated(path+"/x") {
			r.directories = append(r.directories, path)
			if inside := p.looseWithin(path); len(inside) > 0 && !from.denies && !p.m.brought(path) {
				for _, name := range inside {
					p.followPath(r, from, name, "")
				}
			}
		}
		return
	}
	info, err := p.m.stat(path)
	if err == nil && info.IsDir() {
		r.directories = append(r.directories, path)
		if directive != "" && !standard().MatchString(path) && !stateDirectory().MatchString(path) && !p.m.isHome(path) && !dataName().MatchString(filepath.Base(path)) {
			p.addTree(r, path, !strings.HasPrefix(directive, "Working"))
		}
		return
	}
	r.directories = append(r.directories, filepath.Dir(path))
	if f := p.adoptable(path, false); f != nil && (!stateDirectory().MatchString(path) || f.target != "") {
		f.unread = unread
		r.addFile(p.m, f)
		if dir := filepath.Dir(path); subpath.Within(from.path, "/etc/systemd/system") && script().MatchString(path) && !p.m.isHome(dir) && !dataName().MatchString(filepath.Base(dir)) {
			p.addTree(r, dir, false)
		}
	}
}

// looseWithin returns the sorted paths of the files in a directory that have no role yet.
func (p *proposal) looseWithin(dir string) (paths []string) {
	for path := range p.loose {
		if subpath.Within(path, dir) {
			paths = append(paths, path)
		}
	}
	slices.Sort(paths)
	return paths
}

// addLinksTo adds the links on the way to a path, such as current, which points to a release.
func (p *proposal) addLinksTo(r *Role, path string, unread bool) {
	for link := path; link != "/"; link = filepath.Dir(link) {
		if f := p.adoptable(link, false); f != nil && f.target != "" && p.m.resolved(filepath.Dir(link)) == filepath.Dir(link) {
			f.unread = unread
			r.addFile(p.m, f)
		}
	}
}

// resolved returns a path without links, or the path itself if it does not exist.
func (h Host) resolved(path string) string {
	real, err := filepath.EvalSymlinks(h.path(path))
	if root := filepath.Clean(h.Root); err != nil || !subpath.Within(real, root) {
		return path
	}
	return h.name(real)
}

// isReserved reports whether a path is in one of gyrum's directories, or leads there.
func (h Host) isReserved(path string) bool {
	return files.ReservedBy(path, h.reserved) != "" || files.ReservedBy(h.resolved(path), h.reserved) != ""
}

// withReserved returns the host with gyrum's directories, and the places to which they lead.
func (h Host) withReserved() Host {
	for _, dir := range files.ReservedFolders(h.StateDir) {
		h.reserved = append(h.reserved, dir, h.resolved(dir))
	}
	return h
}

func (m *Machine) resolved(path string) string { return m.host.resolved(path) }

// adoptable returns the file at a path if somebody put it there, it is not data, and nothing declares it.
func (p *proposal) adoptable(path string, web bool) *file {
	if len(p.m.ownersOf(path)) > 0 || IsGenerated(path) || p.isPlaced(path) || p.tracked(path) != nil || p.m.isWrittenByContainer(path) {
		return nil
	}

	hasKnownName := configurationName().MatchString(path) || web && webName().MatchString(path)
	if !hasKnownName && !p.m.isLinkOrExecutable(path) { // data is not worth reading
		return nil
	}

	f := p.m.look(path)
	if f == nil || f.tooLarge || p.m.installed.came(f.info) || p.m.madeByPackage(f.info) && !p.m.writtenByGyrum(f) {
		return nil
	}
	isProgram := f.info.Mode()&0o100 != 0 && (strings.HasPrefix(string(f.raw), "#!") || strings.HasPrefix(string(f.raw), "\x7fELF"))
	if f.target != "" || isProgram || hasKnownName {
		return f
	}
	return nil
}

// isLinkOrExecutable reports false in a FUSE or network file system, without touching it.
func (m *Machine) isLinkOrExecutable(path string) bool {
	if m.host.isForeign(path) {
		return false
	}
	info, err := m.stat(path)
	return err == nil && info.Mode()&(fs.ModeSymlink|0o100) != 0
}

// addTree adds the code and the static files of a web root or an application's directory, unless there are too many.
func (p *proposal) addTree(r *Role, top string, web bool) {
	var found []*file
	var dirs []string
	_ = filepath.WalkDir(p.m.host.path(top), func(name string, e fs.DirEntry, err error) error {
		path := p.m.host.name(name)
		switch {
		case err != nil: // it stays undeclared, and is listed as such
		case len(found)+len(dirs) > maxTree:
			return fs.SkipAll
		case e.IsDir() && (p.m.host.isForeign(path) || p.m.host.isReserved(path)):
			return fs.SkipDir
		case e.IsDir() && path != top && (p.m.isCheckout(path) || IsGenerated(path+"/x") || p.m.isWrittenByContainer(path)):
			return fs.SkipDir
		case e.IsDir():
			if dirs = append(dirs, path); path != top && e.Name() != ".well-known" && dataName().MatchString(e.Name()) {
				return fs.SkipDir
			}
		default:
			if f := p.adoptable(path, web); f != nil {
				f.content, f.unread = true, web
				found = append(found, f)
			}
		}
		return nil
	})
	if len(found)+len(dirs) > maxTree {
		return
	}
	r.directories = append(r.directories, dirs...)
	for _, f := range found {
		r.addFile(p.m, f)
	}
	// On a new host, the package's default page would come back, and hide an index.php.
	for _, page := range sortedSet(p.m.defaultPages) {
		_, err := os.Lstat(p.m.host.path(page))
		isDeleted := errors.Is(err, fs.ErrNotExist) && filepath.Dir(page) == top
		if isDeleted && len(found) > 0 && !p.isPlaced(page) {
			r.addFile(p.m, &file{path: page, unread: true})
		}
	}
	// The package's web root is often given to a deploying user.
	if info, err := p.m.stat(top); err == nil && len(p.m.ownersOf(top)) > 0 && !p.declares(top) {
		if d := p.m.folder(top, info); len(d.Given) > 1 {
			r.Resources = append(r.Resources, d)
		}
	}
}
