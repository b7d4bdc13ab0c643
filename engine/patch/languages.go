package patch

import (
	"path"
	"regexp"
	"slices"
	"strings"

	"gyrum.ai/internal/util/lazy"
)

// language is one whose programs read their code from files, and do not keep those mapped.
type language struct {
	// runner matches the name of its interpreter, or of a server's module that runs applications.
	// The interpreter's library is none, since many programs link it and never use it.
	runner func() *regexp.Regexp
	// interpreter matches the packages on which its libraries depend.
	interpreter func() *regexp.Regexp
	// suffixes are those of its modules. Without any, only a process's own script counts.
	suffixes []string
	// shared are parts of the paths of modules that need no such dependency to count. Debian's
	// libraries for several languages have none.
	shared []string
}

var languages = []language{
	{
		runner:      lazy.Whole(`perl[\d.]*`, `mod_perl\.so`, `psgi_plugin\.so`),
		interpreter: lazy.Whole(`perl(-base)?`),
		suffixes:    []string{".pm", ".pl"},
		shared:      []string{".pm"},
	},
	{
		runner:      lazy.Whole(`python[\d.]*`, `pypy3?(-c)?`, `mod_(wsgi|python)\.so.*`, `python\d*_plugin\.so`),
		interpreter: lazy.Whole(`python[\d.]*(-minimal)?`, `pypy3?`),
		suffixes:    []string{".py", ".pyc", ".egg"},
		shared:      []string{"/dist-packages/"},
	},
	{
		runner:      lazy.Whole(`ruby[\d.]*`, `rack_ruby\d*_plugin\.so`),
		interpreter: lazy.Whole(`ruby[\d.]*`),
		suffixes:    []string{".rb"},
		shared:      []string{"/lib/ruby/", "/rubygems-integration/"},
	},
	{
		runner:      lazy.Whole(`php(-fpm|-cgi)?[\d.]*`, `libphp[\d.]*so`, `php_plugin\.so`),
		interpreter: lazy.Whole(`php[\d.]*(-cli|-common|-fpm|-cgi)?`),
		suffixes:    []string{".php", ".phar"},
		shared:      []string{"/share/php/"},
	},
	{
		runner:      lazy.Whole(`node(js)?`),
		interpreter: lazy.Whole(`nodejs`),
		suffixes:    []string{".js", ".cjs", ".mjs"},
		shared:      []string{"/nodejs/", "/lib/node_modules/"},
	},
	{
		runner:      lazy.Whole(`lua[\d.]*`, `luajit.*`),
		interpreter: lazy.Whole(`lua[\d.]*`, `luajit2?`),
		suffixes:    []string{".lua"},
		shared:      []string{"/share/lua/"},
	},
	{
		runner:      lazy.Whole(`tclsh[\d.]*`),
		interpreter: lazy.Whole(`tcl[\d.]*`),
		suffixes:    []string{".tcl", ".tm"},
		shared:      []string{"/tcltk/"},
	},
	{
		runner:      lazy.Whole(`guile[-\d.]*`),
		interpreter: lazy.Whole(`guile-[\d.]*(-libs)?`),
		suffixes:    []string{".scm"},
		shared:      []string{"/share/guile/"},
	},
	{
		runner:      lazy.Whole(`R`),
		interpreter: lazy.Whole(`r-base-core`),
		suffixes:    []string{".rdb", ".R"},
	},
	{runner: lazy.Whole(`(ba|da|k|z)sh`, `[gm]awk`)},
}

// notModule matches the directories of examples, settings and programs.
var notModule = lazy.Regexp(`^/etc/`, `^/usr/share/doc/`, `^(/usr)?/s?bin/`)

// runs reports whether a mapped file runs programs of the language.
func (l language) runs(file string) bool { return l.runner().MatchString(path.Base(file)) }

// moduleIn returns one of a package's files that programs of the language may load, or "". needed
// has all that the package depends on, directly or not.
func (l language) moduleIn(files, needed []string) string {
	for _, file := range files {
		if !slices.Contains(l.suffixes, path.Ext(file)) || notModule().MatchString(file) {
			continue
		}

		isShared := slices.ContainsFunc(l.shared, func(part string) bool { return strings.Contains(file, part) })
		if isShared || slices.ContainsFunc(needed, l.interpreter().MatchString) {
			return file
		}
	}
	return ""
}
