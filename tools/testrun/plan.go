package main

import (
	"cmp"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"gyrum.ai/internal/util/seed"
)

// plan turns groups into jobs.
type plan struct {
	// The tier quick runs tests under -short, and boots only the first Debian release.
	selection
	// seed chooses the Debian release of each host test in the tier all.
	seed uint64
	// uncached keeps Go's test cache from answering.
	uncached bool
	// fuzzTime is the value of -fuzztime.
	fuzzTime string
	// work is a temporary directory for test programs and their fixtures.
	work string
	// cache is the user's cache directory.
	cache string
	// noHosts is the reason why this machine cannot boot hosts, and noRace why it has no race detector.
	noHosts, noRace string

	jobs []*job
}

func goProgram() string { return cmp.Or(os.Getenv("GO"), "go") }

// add returns the job with this name, which it creates if necessary.
func (p *plan) add(name string, g *group, c command, after ...*job) *job {
	if i := slices.IndexFunc(p.jobs, func(j *job) bool { return j.name == name }); i >= 0 {
		return p.jobs[i]
	}
	j := &job{name: name, group: g, command: c, after: after}
	p.jobs = append(p.jobs, j)
	return j
}

// preparation is the group of the jobs that others wait for.
var preparation = &group{name: "preparation"}

// build adds the jobs of the selection, each after those that it needs.
func (p *plan) build(packages []testPackage) error {
	err := p.addGroups(packages)
	if err != nil {
		return err
	}
	if p.tier == all || p.tier == deep {
		err = p.chooseReleases(packages)
	}
	p.jobs = withPreparations(p.jobs, p.includes)
	return err
}

func (p *plan) addGroups(packages []testPackage) error {
	for _, pkg := range packages {
		names, err := pkg.testNames()
		if err != nil {
			return err
		}
		taken := map[*group][]string{}
		for _, name := range names {
			g := groupOf(pkg.dir, name)
			taken[g] = append(taken[g], name)
		}
		if slices.Contains(p.groups, full) {
			err = p.addFullTests(pkg)
			if err != nil {
				return err
			}
		}
		for _, g := range p.groups {
			switch {
			case len(names) > 0 && within(pkg.dir, g.raced):
				p.addRace(g, pkg.dir)
			case g == fuzz:
				p.addFuzzTargets(pkg.dir, names)
			case taken[g] == nil:
			case within(pkg.dir, hostPackages):
				p.addHostTests(g, pkg.dir, taken[g])
			case len(taken) > 1 && g.tests != nil:
				p.addPackage(g, pkg.dir+" "+g.name, pkg, taken[g], "-run="+exactly(taken[g]))
			case len(taken) > 1:
				others := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return groupOf(pkg.dir, name) == g })
				p.addPackage(g, pkg.dir, pkg, taken[g], "-skip="+exactly(others))
			default:
				p.addPackage(g, pkg.dir, pkg, names)
			}
		}
	}
	for _, g := range p.groups {
		for _, target := range g.targets {
			p.add("make "+target, g, command{args: []string{"make", "--no-print-directory", target}, background: true}, p.compiled())
		}
	}
	return nil
}

// exactly returns the pattern that selects these tests.
func exactly(names []string) string { return "^(" + strings.Join(names, "|") + ")$" }

// compile returns a command that fills the build cache, so that concurrent jobs do not compile the same packages.
func compile(flags, dirs []string) command {
	args := slices.Concat([]string{goProgram(), "list", "-export", "-f={{if false}}{{end}}"}, flags)
	for _, dir := range dirs {
		args = append(args, "./"+dir+"/...")
	}
	return command{args: args, background: true}
}

// compiled returns the job that compiles the product and what its tests import.
func (p *plan) compiled() *job {
	c := compile([]string{"-test"}, slices.Concat(product, hub))
	if p.tier == quick {
		c = compile([]string{"-test"}, nil) // addPackage adds those that the tier tests
	}
	return p.add("compile", preparation, c, p.primed())
}

// primed returns the job that compiles the plugins into the cache that tests share. Without it, tests that start together would each
// compile the same modules, and replace them while others load them.
func (p *plan) primed() *job {
	args := []string{"bin/gyrum", "plugin", "prime", "--cache-dir", filepath.Join(p.cache, "gyrum-tests")}
	return p.add("compile plugins", preparation, command{args: args, background: true})
}

// goTest returns the command that tests a package. make vet runs vet.
func goTest(dir string, flags ...string) command {
	return command{args: slices.Concat([]string{goProgram(), "test", "-json", "-vet=off", "-timeout=" + usualTimeout.String()}, flags, []string{"./" + dir})}
}

// usualTimeout only ends a job that hangs.
const usualTimeout = 40 * time.Minute

func (p *plan) addPackage(g *group, name string, pkg testPackage, tests []string, flags ...string) *job {
	if p.tier == quick {
		flags = append(flags, "-short")
		compiling := &p.compiled().command
		compiling.args = append(compiling.args, "./"+pkg.dir)
	}
	if g.timeout != 0 {
		flags = append(flags, "-timeout="+g.timeout.String())
	}
	// Go's test cache notices changed sources, files and variables, but not a change in a program that a test starts.
	mayBeCached := p.tier == quick || (p.tier == ci && !pkg.startsPrograms)
	if p.uncached || !mayBeCached {
		flags = append(flags, "-count=1")
	}
	c := goTest(pkg.dir, flags...)
	c.background = pkg.dir == sweep
	j := p.add(name, g, c, p.compiled())
	j.runs(pkg.dir, tests...)
	return j
}

// addFullTests adds the jobs that run the sampled tests of a package with all of their cases.
func (p *plan) addFullTests(pkg testPackage) error {
	sampled, err := pkg.callersOf(fullFunction)
	if err != nil {
		return err
	}
	for _, name := range sampled {
		var jobs []*job
		switch {
		case !within(pkg.dir, hostPackages):
			jobs = append(jobs, p.addPackage(full, pkg.dir+" "+name+" "+full.name, pkg, []string{name}, "-run=^"+name+"$"))
		case p.noHosts != "":
			p.addUnableGroup(full)
		default:
			for _, release := range groupOf(pkg.dir, name).releasesOf(pkg.dir) {
				jobs = append(jobs, p.addHostTest(full, pkg.dir, name, release))
			}
		}
		for _, j := range jobs {
			j.command.env = append(j.command.env, seed.FullEnv+"=1")
		}
	}
	return nil
}

// runs notes which tests the job runs.
func (j *job) runs(dir string, tests ...string) {
	j.dir = dir
	j.tests = tests
}

// addFuzzTargets adds a job for each fuzz target among the tests of a package.
func (p *plan) addFuzzTargets(dir string, names []string) {
	for _, name := range names {
		if !strings.HasPrefix(name, "Fuzz") {
			continue
		}
		c := goTest(dir, "-run=^$", "-fuzz=^"+name+"$", "-fuzztime="+p.fuzzTime, "-parallel=1")
		p.add(dir+" "+name, fuzz, c, p.compiled())
	}
}

func (p *plan) addRace(g *group, dir string) {
	if p.noRace != "" {
		p.add("race detector", g, command{}).unable = p.noRace
		return
	}
	build, run := compile([]string{"-test", "-race"}, g.raced), goTest(dir, "-race", "-short", "-count=1")
	build.env, run.env = []string{"CGO_ENABLED=1"}, []string{"CGO_ENABLED=1"}
	p.add(dir+" race", g, run, p.add("compile "+g.name, preparation, build))
}

func (p *plan) addHostTests(g *group, dir string, names []string) {
	if p.noHosts != "" {
		p.addUnableGroup(g)
		return
	}
	for i, release := range g.releasesOf(dir) {
		if p.tier == quick && i > 0 {
			return
		}
		if !slices.Contains(splitPackages, dir) {
			name := path.Base(dir) + " " + release
			if g.tests != nil { // another group has the package's other tests
				name += " " + g.name
			}
			j := p.add(name, g, p.asRoot(g, dir, release, exactly(names)), p.program(dir), p.root(release))
			j.runs(dir, names...)
			j.release = release
			continue
		}
		for _, name := range names {
			whole := p.addHostTest(g, dir, name, release)
			if p.tier == ci {
				p.addCoreSubtests(whole)
			}
		}
	}
}

// addUnableGroup adds one job that stands for the host tests of a group, on a machine that cannot boot hosts.
func (p *plan) addUnableGroup(g *group) {
	p.add("group "+g.name, g, command{}).unable = p.noHosts
}

// addHostTest adds the job that runs one test on one release.
func (p *plan) addHostTest(g *group, dir, test, release string) *job {
	prepared := p.program(dir)
	if slices.Contains(splitPackages, dir) {
		prepared = p.add("fixtures of "+path.Base(dir), preparation, p.asRoot(preparation, dir, firstRelease[0], "^$"), prepared)
	}
	name := path.Base(dir) + " " + test + " " + release
	if g == full {
		name += " " + full.name
	}
	j := p.add(name, g, p.asRoot(g, dir, release, "^"+test+"$"), prepared, p.root(release))
	j.runs(dir, test)
	j.release = release
	return j
}

// addCoreSubtests adds a job for the cases of a long test that belong to the core, if it has any.
func (p *plan) addCoreSubtests(whole *job) {
	test := whole.tests[0]
	var patterns, names []string
	for _, c := range coreCases {
		if c.job == whole.name && c.subtest != "" {
			subtest := strings.ReplaceAll(c.subtest, " ", "_")
			patterns = append(patterns, regexp.QuoteMeta(subtest))
			names = append(names, test+"/"+subtest)
		}
	}
	if len(names) == 0 {
		return
	}
	c := p.asRoot(whole.group, whole.dir, whole.release, "^"+test+"$/"+exactly(patterns))
	p.add(whole.name+coreSuffix, whole.group, c, whole.after...).subtests = names
}

// root returns the job that builds the root file system of a release, unless it is cached.
func (p *plan) root(release string) *job {
	c := p.asRoot(preparation, harness, release, "^$")
	c.args = append(c.args, "-build-root")
	return p.add("root file system "+release, preparation, c, p.program(harness))
}

// program returns the job that compiles the tests of a package. It does so as the caller, not as root. These tests only drive hosts,
// so they need neither inlining nor debug information, which take half of the time.
func (p *plan) program(dir string) *job {
	args := []string{goProgram(), "test", "-c", "-vet=off", "-gcflags=-l -dwarf=false", "-ldflags=-w", "-o", p.programPath(dir), "./" + dir}
	c := command{args: args, background: true}
	return p.add("compile "+path.Base(dir), preparation, c, p.primed(), p.converter())
}

// converter returns the job that builds test2json. go tool would ignore GOFLAGS, and so compile the
// standard library a second time.
func (p *plan) converter() *job {
	args := []string{goProgram(), "build", "-o", p.converterPath(), "cmd/test2json"}
	return p.add("compile test2json", preparation, command{args: args, background: true})
}

func (p *plan) converterPath() string { return filepath.Join(p.work, "test2json") }

func (p *plan) programPath(dir string) string { return filepath.Join(p.work, path.Base(dir)+".test") }

// asRoot returns the command that runs compiled tests on hosts of a Debian release.
func (p *plan) asRoot(g *group, dir, release, pattern string) command {
	timeout := cmp.Or(g.timeout, usualTimeout).String()
	return command{dir: dir, env: []string{"GYRUM_DEBIAN=" + release, "GYRUM_FIXTURES=" + p.work}, args: []string{
		p.converterPath(), "-t", strings.Repeat("../", strings.Count(dir, "/")+1) + "scripts/as-root",
		p.programPath(dir), "-test.v=test2json", "-test.timeout=" + timeout, "-test.run=" + pattern}}
}
