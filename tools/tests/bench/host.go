package main

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"gyrum.ai/tools/tests/realhost"
)

// bench is the host that everything is measured on.
type bench struct {
	*realhost.Host
	session *session
	rounds  int
	tools   []tool
	current workload
	// hasRelease is set if an earlier gyrum is measured too.
	hasRelease bool
}

func boot(s *session, binary, release string, rounds int, chosen []tool) *bench {
	recipe := realhost.Base()
	recipe.Packages = append(recipe.Packages, packagesOfWorkloads()...)
	for _, t := range chosen {
		recipe.Include = append(recipe.Include, t.packages...)
	}
	programs := map[string]string{"gyrum": binary}
	if release != "" {
		programs[releaseName] = release
	}
	program := s.copyPrograms(programs)
	b := &bench{session: s, rounds: rounds, tools: chosen, hasRelease: release != ""}
	b.Host = realhost.Boot(s, realhost.Options{Durable: true, Recipe: &recipe, Hostname: "t", Binds: []realhost.Bind{
		{Outside: program, Inside: "/opt/gyrum"}, {Outside: plainFolder(s), Inside: "/etc/many", Writable: true},
		{Outside: plainFolder(s), Inside: filepath.Dir(stateDir), Writable: true},
	}})
	b.Shell("systemctl disable -q --now cfengine3 puppet 2>/dev/null || true; mkdir -p /c/hosts /c/host-roles /etc/many; " +
		"printf 'name: t\\nroles: [t]\\n' >/c/hosts/t.yaml; " + unitsOfWorkloads)
	b.useNewSettings("gyrum", "/c")
	if b.hasRelease { // it may not know the newer settings
		b.useNewSettings(releaseName, releaseCatalog)
	}
	return b
}

// copyPrograms returns a new folder with this program, and with others under the names that are their keys.
func (s *session) copyPrograms(programs map[string]string) string {
	dir := s.TempDir()
	s.check(os.Chmod(dir, 0o755))

	programs["bench"] = "/proc/self/exe"
	for name, from := range programs {
		raw, err := os.ReadFile(from)
		s.check(err)
		s.check(os.WriteFile(filepath.Join(dir, name), raw, 0o755))
	}
	return dir
}

// useNewSettings writes the settings of a program's new catalogs into a catalog.
func (b *bench) useNewSettings(program, catalog string) {
	b.Shell(fmt.Sprintf("%[1]s init /new-%[1]s --host t; mkdir -p %[2]s; grep -v ^roles: /new-%[1]s/catalog.yaml >%[2]s/catalog.yaml", program, catalog))
}

// plainFolder returns a new folder for the files that the tools write. The root of a test host is an overlay, on which gyrum must sync
// each file alone. Most machines have a plain file system, where one call syncs all of them.
func plainFolder(s *session) string {
	cache, err := realhost.CacheDir()
	if err == nil {
		err = os.MkdirAll(cache, 0o755)
	}
	var dir string
	if err == nil {
		dir, err = os.MkdirTemp(cache, "bench-")
	}
	if err == nil {
		err = os.Chmod(dir, 0o755)
	}
	if err != nil {
		s.Fatal(err)
	}
	s.Cleanup(func() { _ = os.RemoveAll(dir) })
	return dir
}

// compare has the tools do the task of one row.
func (b *bench) compare(r row) []figure {
	w := r.workload
	b.setUp(w)
	j := jobs{Rounds: b.rounds}
	for _, t := range b.tools {
		if t.name != "gyrum" && (w.alone || t.name == "floor" && w.example || t.files > 0 && w.files > t.files) {
			continue
		}
		b.Write(t.file, t.policy(w))
		run := job{Name: t.name, Command: t.check, Verify: w.verify()}
		switch {
		case r.task.apply:
			run.Command = t.apply
			run.Prepare = w.undo(max(1, w.size()*r.task.missing/100)) + "\n"
		case r.task == priming:
			run.Command = b.primeCommand()
		}
		if t.name == "gyrum" && w.runs > 0 {
			run.Prepare = fillJournal(t, w.runs) + run.Prepare
		}
		if t.name == "gyrum" && r.task.forget != "" {
			run.Prepare += "rm -rf " + r.task.forget + "\n"
		}
		if r.task.undo {
			run.Prepare += strings.Join(t.apply, " ") + "\n"
			run.Command = []string{"gyrum", "undo", "last", "--auto-confirm", "--state-dir", stateDir, "-o", "json"}
			run.Verify = `test -z "$(find /etc/many -name '*.conf')"`
		}
		if r.task.apply {
			run.Prepare += "sync -f /etc/many" // no tool waits for the writes of another
		}
		j.Jobs = append(j.Jobs, run)
		if t.name == "gyrum" && b.hasRelease {
			b.Shell("cp -r /c/hosts /c/host-roles " + releaseCatalog)
			j.Jobs = append(j.Jobs, asRelease(run))
		}
	}
	b.measure(jobs{Rounds: 1, Jobs: j.Jobs}) // warms the caches of every tool
	return b.measure(j)
}

// fillJournal returns a shell command that repairs one file until the journal has some runs.
func fillJournal(gyrum tool, runs int) string {
	return fmt.Sprintf("while [ $(ls %s/runs | grep -c jsonl) -lt %d ]; do\nrm -f /etc/many/00000.conf\n%s >/dev/null\ndone\n",
		stateDir, runs, strings.Join(gyrum.apply, " "))
}

// setUp brings the host to the state that a workload declares.
func (b *bench) setUp(w workload) {
	if b.current == w {
		return
	}
	b.Shell(b.current.undo(b.current.size()))
	b.Shell("rm -rf " + stateDir + "*") // an apply would prune what the last workload has left
	b.current = w
	b.Write("/etc/bench.want", each(w.files, "./N.conf:value N\n"))
	b.Write("/etc/bench.floor", floorPolicy(w))
	b.Shell("bench -floor apply")
	if w.tutorial {
		b.Shell(tutorialUndo)
	}
	if w.example || w.mixed || w.tutorial {
		gyrum := tools[1]
		b.Write(gyrum.file, role(w))
		b.Shell(strings.Join(gyrum.apply, " "))
	}
}

// primeCommand returns the command with which the package fills the cache.
func (b *bench) primeCommand() []string {
	script, err := os.ReadFile("packaging/scripts/postinst")
	b.session.check(err)
	command := regexp.MustCompile(`gyrum plugin prime[\w -]*`).Find(script)
	if command == nil {
		b.session.Fatal("postinst does not run gyrum plugin prime")
	}
	return strings.Fields(string(command))
}

func (b *bench) measure(j jobs) []figure {
	figures, err := measureIn(b.Host, j)
	b.session.check(err)
	return figures
}

// measureIn runs the jobs inside a host, with the copy of this program there.
func measureIn(h *realhost.Host, j jobs) ([]figure, error) {
	raw, err := json.Marshal(j)
	if err != nil {
		return nil, err
	}

	r := h.RunWith(nil, string(raw), "bench", "-measure")
	if r.Code != 0 {
		return nil, errors.New(cmp.Or(strings.TrimPrefix(r.Stderr, "bench: "), r.String()))
	}

	var figures []figure
	err = json.Unmarshal([]byte(r.Stdout), &figures)
	return figures, err
}
