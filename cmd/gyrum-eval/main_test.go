package main

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/catalog/evaluate"
)

// The test binary is gyrum-eval when it is called so. With the variable GYRUM_EVAL_TEST it limits itself and tries what it may not do.
func TestMain(m *testing.M) {
	switch {
	case os.Getenv("GYRUM_EVAL_TEST") != "":
		breakOut()
	case os.Args[0] == "gyrum-eval":
		main()
	default:
		os.Exit(m.Run())
	}
}

func breakOut() {
	if err := limit(); err != nil {
		fmt.Println("limit:", err)
		return
	}
	_, err := os.ReadFile("/etc/hostname")
	fmt.Println("read a file:", err != nil)
	_, err = net.Dial("tcp", "127.0.0.1:1")
	fmt.Println("connect:", strings.Contains(fmt.Sprint(err), "too many open files"))
	_, err = net.Listen("tcp", "127.0.0.1:0")
	fmt.Println("listen:", err != nil)
	fmt.Println("start a program:", exec.Command("/bin/true").Run() != nil)
}

func program(t testing.TB) *evaluate.Program {
	t.Helper()
	own, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	return &evaluate.Program{Path: own}
}

// Security claim: A CUE role runs with time and memory limits and no network. It reads only its
// directory and packages under host-roles/. A value that looks like a secret is rejected.
func TestNothingCanBeOpened(t *testing.T) {
	cmd := exec.Command(os.Args[0])
	cmd.Env = []string{"GYRUM_EVAL_TEST=1"}
	out, err := cmd.CombinedOutput()
	if want := "read a file: true\nconnect: true\nlisten: true\nstart a program: true\n"; err != nil || string(out) != want {
		t.Errorf("%v\n%s", err, out)
	}
}

const role = `package ROLE

import (
	gyrum "gyrum.ai/cue:gyrum"
	"list"
	"strings"
)

gyrum.#Role & {
	role:    "ROLE"
	version: 1
	resources: [
		{type: "package", name: "nginx-ROLE"},
		{type: "directory", path: "/etc/ROLE"},
		{type: "directory", path: "/etc/ROLE/a", mode: "0750"},
		{type: "file", path: "/etc/ROLE/a/x", content: "port=\(values.port)"},
		if values.port > 8000 {type: "file", path: "/etc/ROLE/a/y", content: "high"},
		for name in list.SortStrings([for name, _ in values.sites {name}]) {
			type: "file"
			path: "/etc/ROLE/\(name).conf"
			content: """
				server { listen \(values.port); server_name \(name); root \(values.sites[name].root); }

				"""
		},
		{type: "systemd_unit", name: "ROLE.service", state: "started", enabled: true, restart_on: ["file:/etc/ROLE/a/x"]},
	]
}

values: {
	port: int & >0 & <65536 | *8080
	sites: [string]: root: string
	_trim: strings.TrimSpace(" ")
}
`

// fleet writes a catalog with ten roles for some hosts. Each host has values of its own.
func fleet(t testing.TB, hosts int) string {
	t.Helper()
	dir := t.TempDir()
	files := map[string]string{}
	var names, values []string
	for i := range 10 {
		name := fmt.Sprintf("role%d", i)
		names = append(names, name)
		files["host-roles/"+name+".cue"] = strings.ReplaceAll(role, "ROLE", name)
		values = append(values, fmt.Sprintf("  %s:\n    port: PORT%d\n    sites: {HOST.example: {root: /srv/a}, b.example: {root: /srv/b}}\n", name, i))
	}
	for h := range hosts {
		host := fmt.Sprintf("h%d", h)
		text := fmt.Sprintf("name: %s\nroles: [%s]\nvalues:\n%s", host, strings.Join(names, ", "), strings.Join(values, ""))
		files["hosts/"+host+".yaml"] = strings.ReplaceAll(strings.ReplaceAll(text, "PORT", fmt.Sprint(80+h%90)), "HOST", host)
	}
	write(t, dir, files)
	return dir
}

func write(t testing.TB, dir string, files map[string]string) {
	t.Helper()
	for name, text := range files {
		file := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

// digests returns the digest of what each host gets.
func digests(t testing.TB, dir string, with evaluate.Evaluator) map[string]string {
	t.Helper()
	c, err := catalog.Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	c.SetEvaluator(with)
	out := map[string]string{}
	c.Plans(func(name string, p *catalog.HostPlan, found []catalog.Finding) {
		if p == nil {
			t.Fatalf("%s: %v", name, found)
		}
		out[name] = p.Digest
	})
	return out
}

// The same catalog gives the same plans in any folder, with any number of workers, one host at a time or together, from the cache or not.
func TestSamePlansEverywhere(t *testing.T) {
	const hosts = 120
	want := digests(t, fleet(t, hosts), program(t))
	if len(want) != hosts {
		t.Fatalf("%d hosts", len(want))
	}
	cache := t.TempDir()
	other := fleet(t, hosts)
	for _, workers := range []int{1, 2, 5} {
		old := runtime.GOMAXPROCS(workers)
		got := digests(t, other, evaluate.Cached(cache, program(t))) // the first time without, then with what is cached
		runtime.GOMAXPROCS(old)
		for name, digest := range want {
			if got[name] != digest {
				t.Fatalf("%d workers: host %s has the digest %s, and %s elsewhere", workers, name, got[name], digest)
			}
		}
	}
	c, err := catalog.Open(other)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	c.SetEvaluator(program(t))
	if p, found := c.Host("h7"); p == nil || p.Digest != want["h7"] {
		t.Errorf("h7 alone: %v", found)
	}
}

// forbidden fails the test if anything is evaluated.
type forbidden struct {
	*evaluate.Program
	t *testing.T
}

func (f forbidden) Evaluate(hosts []evaluate.Host) [][]evaluate.Result {
	f.t.Errorf("%d hosts are evaluated again", len(hosts))
	return f.Program.Evaluate(hosts)
}

func TestAWarmCheckEvaluatesNothing(t *testing.T) {
	dir, cache := fleet(t, 2), t.TempDir()
	want := digests(t, dir, evaluate.Cached(cache, program(t)))
	if got := digests(t, dir, evaluate.Cached(cache, forbidden{program(t), t})); got["h1"] != want["h1"] {
		t.Error("the cache returns something else")
	}
}

// When the memory is full, Go's garbage collector can end with a segmentation fault before anything reports a lack of memory.
func TestFaultOfTheCollector(t *testing.T) {
	script := filepath.Join(t.TempDir(), "gyrum-eval")
	if err := os.WriteFile(script, []byte("#!/bin/sh\necho 'SIGSEGV: segmentation violation' >&2\nexit 2\n"), 0o755); err != nil {
		t.Fatal(err)
	}
	c, err := catalog.Open(fleet(t, 1))
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	c.SetEvaluator(&evaluate.Program{Path: script})
	if _, found := c.Host("h0"); !strings.Contains(fmt.Sprint(found), "needs more than 512 MiB of memory") {
		t.Error(found)
	}
}

// Roles that would run for hours or fill the memory end soon, and the message names them. Other hosts are not affected.
func TestExpensiveRoles(t *testing.T) {
	if testing.Short() {
		t.Skip("it computes until the limits end it")
	}
	dir := fleet(t, 1)
	costly := func(name, value string) string {
		return "package " + name + "\n\nimport (\n\tgyrum \"gyrum.ai/cue:gyrum\"\n\t\"list\"\n\t\"strings\"\n)\n\n" +
			"gyrum.#Role & {role: \"" + name + "\", version: 1, resources: [{type: \"package\", name: \"a\\(" + value + ")\"}]}\n_l: list.Range(0, 1, 1)\n_s: strings.ToLower(\"\")\n"
	}
	write(t, dir, map[string]string{
		"host-roles/slow.cue":  costly("slow", "len([for a in list.Range(0, 3000, 1) for b in list.Range(0, 3000, 1) {a*b}])"),
		"host-roles/large.cue": costly("large", `len(strings.Repeat(strings.Repeat("x", 100000), 20000))`),
		"hosts/costly.yaml":    "name: costly\nroles: [slow, large]\n",
	})
	c, err := catalog.Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	c.SetEvaluator(program(t))
	_, found := c.Host("costly")
	text := fmt.Sprint(found)
	for _, want := range []string{"host-roles/slow.cue:1:1: cue-role: the role slow takes longer than 4s", "host-roles/large.cue:1:1: cue-role: the role large needs more than 512 MiB of memory"} {
		if !strings.Contains(text, want) {
			t.Errorf("%q is not in %s", want, text)
		}
	}
	if p, found := c.Host("h0"); p == nil {
		t.Errorf("another host: %v", found)
	}
}

func BenchmarkOneHost(b *testing.B) {
	dir, cache := fleet(b, 1), b.TempDir()
	run := func(b *testing.B, with evaluate.Evaluator) {
		for b.Loop() {
			digests(b, dir, with)
		}
	}
	b.Run("cold", func(b *testing.B) { run(b, program(b)) })
	b.Run("cached", func(b *testing.B) { run(b, evaluate.Cached(cache, program(b))) })
}

func BenchmarkThousandHosts(b *testing.B) {
	dir, cache := fleet(b, 1000), b.TempDir()
	b.Run("cold", func(b *testing.B) {
		for b.Loop() {
			digests(b, dir, program(b))
		}
	})
	with := evaluate.Cached(cache, program(b))
	digests(b, dir, with)
	b.Run("cached", func(b *testing.B) {
		for b.Loop() {
			digests(b, dir, with)
		}
	})
	b.Run("one role edited", func(b *testing.B) {
		for i := 0; b.Loop(); i++ {
			write(b, dir, map[string]string{"host-roles/role3.cue": strings.ReplaceAll(role, "ROLE", "role3") + strings.Repeat("\n", i+1)})
			digests(b, dir, with)
		}
	})
}
