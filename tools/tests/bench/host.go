package main

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"gyrum.ai/tools/tests/realhost"
)

// bench is the host that everything is measured on.
type bench struct {
	*realhost.Host
	session *session
	rounds  int
	peers   bool
}

func boot(s *session, binary string, rounds int, peers bool) *bench {
	recipe := realhost.Base()
	recipe.Packages = append(recipe.Packages, packagesOfWorkloads()...)
	recipe.Include = append(recipe.Include, "cfengine3")
	if peers {
		recipe.Include = append(recipe.Include, "puppet-agent", "ansible-core", "python3-apt", "python3-cffi-backend") // debootstrap finds no virtual packages
	}
	program := s.TempDir()
	for name, from := range map[string]string{"gyrum": binary, "bench": "/proc/self/exe"} {
		raw, err := os.ReadFile(from)
		if err == nil {
			err = os.WriteFile(filepath.Join(program, name), raw, 0o755)
		}
		if err != nil {
			s.Fatal(err)
		}
	}
	b := &bench{session: s, rounds: rounds, peers: peers}
	b.Host = realhost.Boot(s, realhost.Options{Durable: true, Recipe: &recipe, Hostname: "t", Binds: []realhost.Bind{
		{Outside: program, Inside: "/opt/gyrum"}, {Outside: plainFolder(s), Inside: "/etc/many", Writable: true},
	}})
	b.Shell("systemctl disable -q --now cfengine3 puppet 2>/dev/null || true; mkdir -p /c/hosts /c/host-roles /etc/many; " +
		"printf 'name: t\\nroles: [t]\\n' >/c/hosts/t.yaml; " + unitsOfWorkloads)
	return b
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

// row is one line of the results: what the tools do with a workload.
type row struct {
	Workload, Task string
	Figures        []figure // of the tools, in their order
	// Syncs counts how often gyrum waits for the disk.
	Syncs int
}

// task is a check or an apply of a host in one state.
type task struct {
	name  string
	apply bool
	state state
	// slow is set for the two tasks that slow tools have too.
	slow bool
}

var tasks = []task{
	{"check, in sync", false, states[0], true},
	{"check, 1 % differs", false, states[1], false},
	{"apply, nothing to do", true, states[0], false},
	{"apply, 1 % differs", true, states[1], false},
	{"apply, all new", true, states[2], true},
}

// compare has all tools do all tasks of a workload.
func (b *bench) compare(w workload) []row {
	for _, t := range tools {
		b.Write(t.file, t.policy(w))
	}
	b.Shell("chmod 600 /etc/bench.cf")
	b.must(tools[1].apply)
	var rows []row
	for _, task := range tasks {
		r := row{Workload: w.name, Task: task.name}
		var fast, slow jobs
		for _, t := range tools {
			j := job{Name: t.name, Command: t.check, Prepare: task.state.prepare(w)}
			if task.apply {
				j.Command = t.apply
			} else if t.name == "gyrum" && j.Prepare != "" {
				j.Exit = 2 // the host differs
			}
			switch {
			case !t.slow && (t.name != "necessary calls" || !w.example):
				fast.Jobs = append(fast.Jobs, j)
			case t.slow && b.peers && task.slow && w.files <= t.files:
				slow.Jobs = append(slow.Jobs, j)
			}
		}
		fast.Rounds, slow.Rounds = b.rounds, 1
		r.Figures = b.measure(fast)
		for _, f := range b.measure(slow) {
			f.WallTimes = float64(f.Wall) / float64(r.Figures[0].Wall)
			r.Figures = append(r.Figures, f)
		}
		if task.apply {
			r.Syncs = b.syncs(task.state.prepare(w))
		}
		b.must(tools[1].apply)
		rows = append(rows, r)
		fmt.Print(r)
	}
	b.Shell("rm -f /etc/many/*; " + w.undo(w.size()))
	return rows
}

func (b *bench) must(command []string) {
	if r := b.Run(command...); r.Code != 0 {
		b.session.Fatalf("%s does not reach the policy: %s", command[0], r)
	}
}

// syncs counts how often an apply of gyrum waits for the disk.
func (b *bench) syncs(prepare string) int {
	if prepare != "" {
		b.Shell(prepare)
	}
	b.Run(append([]string{"strace", "-f", "-qq", "-e", "trace=fsync,fdatasync,syncfs", "-e", "signal=none", "-o", "/run/syncs"}, tools[1].apply...)...)
	var n int
	_, _ = fmt.Sscan(b.Shell("grep -c 'sync' /run/syncs || true"), &n) // without a sync there is no line
	return n
}

// String returns the row for the terminal.
func (r row) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s: %s\n", r.Workload, r.Task)
	for _, f := range r.Figures {
		fmt.Fprintf(&b, "  %-16s %9.3f s %7.2f times  %9.3f s of computing  %7.1f MiB\n", f.Name, f.Wall.Seconds(), f.WallTimes, f.Computing.Seconds(),
			float64(f.Peak)/(1<<20))
	}
	return b.String()
}

// measure runs the jobs inside the host, with the copy of this program there.
func (b *bench) measure(j jobs) []figure {
	if len(j.Jobs) == 0 {
		return nil
	}
	raw, err := json.Marshal(j)
	if err != nil {
		b.session.Fatal(err)
	}
	begun := time.Now()
	r := b.RunWith(nil, string(raw), "bench", "-measure")
	var figures []figure
	if err := json.Unmarshal([]byte(r.Stdout), &figures); err != nil || r.Code != 0 {
		b.session.Fatalf("after %v: %v\n%s", time.Since(begun), err, r)
	}
	return figures
}
