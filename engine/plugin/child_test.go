package plugin

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"testing/fstest"
	"time"

	"golang.org/x/sys/unix"

	"gyrum.ai/engine/plugin/internal/codecache"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/canonical"
	"gyrum.ai/internal/util/poll"
	"gyrum.ai/internal/util/tinywasm"
)

// foreignStore returns a store whose modules are not part of the program, so they run in separate processes.
func foreignStore(t testing.TB, files fs.FS, limits Limits) *Store {
	t.Helper()
	s, err := NewStore(files, CacheConfig{}, func(line string) { t.Logf("store: %s", line) }, WithLimits(limits))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.Close)
	return s
}

func foreignProbe(t testing.TB, limits Limits) *Store {
	return foreignStore(t, probeModules(t), limits)
}

func foreignTiny(t testing.TB, observe []byte, limits Limits) *Store {
	return foreignStore(t, probeFS(probeManifest, observe), limits)
}

// bare returns an observe module with the given code for observe. The code may call random_get of WASI as function 0.
func bare(pages int, observe string, more func(m *tinywasm.Module)) []byte {
	m := tinywasm.New(pages)
	m.Import(moduleWASI, "random_get", "ii>i")
	run := m.Func("i>i", 2, observe)
	m.Export("observe", run).Export("diff", run)
	m.Export("_initialize", m.Func(">", 0, ""))
	m.Export("gyrum_abi", m.Func(">i", 0, "i32.const 1"))
	if more != nil {
		more(m) // the first function that more adds has the index 4
	}
	return m.ExportMemory("memory").Bytes()
}

// errStillRuns means that the engine did not end a call in time.
var errStillRuns = errors.New("the call still runs")

// runBare calls observe with a time limit of one second.
func runBare(ctx context.Context, s *Store) error {
	ended := make(chan error, 1)
	go func() {
		_, err := s.types["probe"].observe.run(ctx, request{export: "observe", body: []byte("x"), budget: s.limits.budget(1), limit: time.Second, accept: anyAnswer})
		ended <- err
	}()
	select {
	case err := <-ended:
		return err
	case <-time.After(poll.Limit):
		return errStillRuns
	}
}

const (
	allMemory = "i32.const 1023\nmemory.grow\ndrop\n"
	fill      = "i32.const 0\ni32.const 255\nmemory.size\ni32.const 16\ni32.shl\nmemory.fill\n"
	move      = "i32.const 0\ni32.const 1\nmemory.size\ni32.const 16\ni32.shl\ni32.const 1\ni32.sub\nmemory.copy\n"
)

// doubling returns a function that adds sixty functions to a module. Each of them calls the next one twice, so the code
// has no loop but would run for decades.
func doubling(work string) func(m *tinywasm.Module) {
	return func(m *tinywasm.Module) {
		const n = 60
		for i := range n - 1 {
			m.Func(">", 0, work+strings.Repeat(fmt.Sprintf("call %d\n", 4+i+1), 2))
		}
		m.Func(">", 0, work)
	}
}

// The runtime cannot interrupt WebAssembly code that has no loop. The engine must kill the process and start a new one
// for the next call.
//
// Security claim: A third-party module runs in a child process, which is killed on a timeout and
// exits with gyrum. gyrum never runs code that this process compiled.
func TestADeadlineStopsWhatHasNoLoop(t *testing.T) {
	for name, module := range map[string][]byte{
		"calls":       bare(1, "call 4\ni32.const 0", doubling("")),
		"memory.fill": bare(1, allMemory+"call 4\ni32.const 0", doubling(strings.Repeat(fill, 100))),
		"memory.copy": bare(1, allMemory+"call 4\ni32.const 0", doubling(strings.Repeat(move, 100))),
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := foreignTiny(t, module, testLimits())
			box := s.types["probe"].observe
			if err := box.ready(); err != nil {
				t.Fatal(err)
			}
			for range 2 {
				before := box.child.process
				if err := runBare(t.Context(), s); err == nil || !strings.Contains(err.Error(), "it computed longer than its 1s") {
					t.Fatal(err)
				}
				if !before.gone() && before == box.child.process {
					t.Error("its process is there still")
				}
			}
		})
	}
}

// The engine must kill the process at once when the context of the call ends.
func TestAContextStopsWhatHasNoLoop(t *testing.T) {
	s := foreignTiny(t, bare(1, "call 4\ni32.const 0", doubling("")), testLimits())
	if err := s.types["probe"].observe.ready(); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
	defer cancel()
	if err := runBare(ctx, s); !errors.Is(err, context.DeadlineExceeded) {
		t.Fatal(err)
	}
	if !s.types["probe"].observe.child.process.gone() {
		t.Error("its process is there still")
	}
}

// nested returns code with n nested blocks and a branch out of each block. The code changes the given number of local
// variables, which makes it slow to compile.
func nested(n, locals int) string {
	var s strings.Builder
	s.WriteString(strings.Repeat("block\n", n))
	for i := range n {
		fmt.Fprintf(&s, "local.get 0\nbr_if %d\nlocal.get %d\ni32.const 1\ni32.add\nlocal.set %d\n", i, 1+i%locals, 1+i*7%locals)
	}
	for i := range n {
		fmt.Fprintf(&s, "end\nlocal.get %d\nlocal.get 0\ni32.add\nlocal.set %d\n", 1+i%locals, 1+i*3%locals)
	}
	return s.String() + "i32.const 0"
}

// The engine must kill the process of a module that takes too long to compile. Closing the store must end such a
// process at once.
func TestACompileBombIsKilled(t *testing.T) {
	if testing.Short() {
		t.Skip("it compiles until the limit ends it")
	}
	bomb := bare(1, "i32.const 0", func(m *tinywasm.Module) { m.Func("i>i", 4000, nested(4000, 4000)) })
	l := testLimits()
	l.Load = 2 * time.Second
	s := foreignTiny(t, bomb, l)
	ctx, cancel := context.WithTimeout(t.Context(), poll.Limit)
	defer cancel()
	r := s.Reading(ctx, &fakeHost{}, AlwaysRun())
	observations, err := r.Observe(ctx, "probe", []drift.Resource{probeResource("/a"), probeResource("/b")})
	if r.Close(); err != nil {
		t.Fatal(err)
	}
	for _, o := range observations {
		if o.Unobservable == nil || !strings.Contains(o.Unobservable.Text, "it cannot be loaded: compiling it takes longer than 2s") || !strings.Contains(o.Unobservable.Text, canonical.Digest(bomb)) {
			t.Errorf("%+v", o.Unobservable)
		}
	}
	l.Load = time.Hour
	s = foreignTiny(t, bomb, l)
	s.Reading(t.Context(), &fakeHost{}, AlwaysRun()).Warm("probe")
	time.Sleep(100 * time.Millisecond)
	begun := time.Now()
	s.Close()
	if took := time.Since(begun); took > 10*time.Second {
		t.Errorf("closing took %v", took)
	}
}

// The kernel must limit the memory of the process, not only the memory of the module. This module uses a large table,
// whose entries have eight bytes each.
//
// Security claim: The process of a third-party module has resource limits, no privileges, no
// environment and, with Landlock, no files. The engine authorizes and counts its queries.
func TestTheKernelBoundsMemory(t *testing.T) {
	module := bare(1, "i32.const 0", nil)
	at := strings.Index(string(module), "\x05\x03\x01\x00\x01") // the table section must be before the memory section
	table := "\x04\x07\x01\x70\x00\x80\x80\x80\x40"             // 2^27 entries, 1 GiB
	module = []byte(string(module[:at]) + table + string(module[at:]))
	s := foreignTiny(t, module, testLimits())
	err := runBare(t.Context(), s)
	if err == nil || !strings.Contains(err.Error(), "its process exited, possibly at a memory") {
		t.Fatal(err)
	}
	state := s.types["probe"].observe.child.process.command.ProcessState
	if used := state.SysUsage().(*syscall.Rusage).Maxrss; used > 512<<10 {
		t.Errorf("it had %d KiB", used)
	}
}

// limitOf returns a kernel limit of a process.
func limitOf(t *testing.T, pid int, name string) string {
	t.Helper()
	raw, err := os.ReadFile(fmt.Sprintf("/proc/%d/limits", pid))
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(raw)) {
		if rest, ok := strings.CutPrefix(line, name); ok {
			return strings.Fields(rest)[1] // the hard limit
		}
	}
	t.Fatalf("no limit %s", name)
	return ""
}

// The process of a module must have limits, no environment, no inherited descriptors and no privileges.
func TestAProcessHasWhatItNeeds(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("needs root: has capabilities to give up")
	}
	secret, err := os.Open("/etc/passwd")
	if err != nil {
		t.Fatal(err)
	}
	defer secret.Close()
	inherited, err := unix.Dup(int(secret.Fd())) // a shell may leave such a descriptor open
	if err != nil {
		t.Fatal(err)
	}
	defer unix.Close(inherited)
	t.Setenv("GYRUM_TEST_SECRET", "x")
	s := foreignTiny(t, tiny(`{"results":[{"observed":null}]}`, nil), testLimits())
	observeOne(t, s, &fakeHost{}, probeResource("/a"))
	pid := s.types["probe"].observe.child.process.command.Process.Pid
	for name, want := range map[string]string{
		"Max data size": strconv.Itoa(512 << 20), "Max cpu time": "660", "Max open files": "16", "Max file size": "0", "Max core file size": "0",
	} {
		if got := limitOf(t, pid, name); got != want {
			t.Errorf("%s: %s, want %s", name, got, want)
		}
	}
	if env, err := os.ReadFile(fmt.Sprintf("/proc/%d/environ", pid)); err == nil && len(env) > 0 {
		t.Errorf("its environment is %q", env)
	}
	threads, err := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/status", pid))
	if err != nil || len(threads) < 2 {
		t.Fatal(threads, err)
	}
	for _, thread := range threads {
		status, err := os.ReadFile(thread)
		if err != nil {
			t.Fatal(err)
		}
		for _, want := range []string{"NoNewPrivs:\t1", "CapPrm:\t0000000000000000", "CapEff:\t0000000000000000"} {
			if !strings.Contains(string(status), want) {
				t.Errorf("%s lacks %q", thread, want)
			}
		}
		if os.Getuid() == 0 && !strings.Contains(string(status), "Uid:\t65534\t65534\t65534\t65534") {
			t.Errorf("as root it is not nobody:\n%s", status)
		}
	}
	if os.Getuid() != 0 {
		return // only root can read the descriptors of the process
	}
	list, err := os.ReadDir(fmt.Sprintf("/proc/%d/fd", pid))
	if err != nil || len(list) < 3 {
		t.Fatal(list, err)
	}
	for _, e := range list {
		if to, _ := os.Readlink(fmt.Sprintf("/proc/%d/fd/%s", pid, e.Name())); to == "/etc/passwd" {
			t.Errorf("it has the descriptor %s of %s", e.Name(), to)
		}
	}
}

// The test starts a second test process as the engine. The engine runs a module that never ends, and prints the ID of
// the module's process. Then the test kills the engine, and the module's process must end too.
func TestNoProcessSurvivesTheEngine(t *testing.T) {
	if os.Getenv("GYRUM_TEST_ENGINE") != "" {
		s := foreignTiny(t, bare(1, "call 4\ni32.const 0", doubling("")), testLimits())
		if err := s.types["probe"].observe.ready(); err != nil {
			t.Fatal(err)
		}
		fmt.Printf("child %d\n", s.types["probe"].observe.child.process.command.Process.Pid)
		_, err := s.types["probe"].observe.run(t.Context(), request{export: "observe", budget: s.limits.budget(1), limit: time.Hour, accept: anyAnswer})
		t.Fatal(err)
	}
	engine := exec.Command(os.Args[0], "-test.run=^TestNoProcessSurvivesTheEngine$")
	engine.Env = append(os.Environ(), "GYRUM_TEST_ENGINE=1")
	out, err := engine.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := engine.Start(); err != nil {
		t.Fatal(err)
	}
	line, err := bufio.NewReader(out).ReadString('\n')
	pid, ok := strings.CutPrefix(strings.TrimSpace(line), "child ")
	if !ok {
		t.Errorf("%q %v", line, err)
	}
	time.Sleep(200 * time.Millisecond) // give the module time to start computing
	running := func() bool {
		raw, err := os.ReadFile(filepath.Join("/proc", pid, "stat"))
		return err == nil && !strings.Contains(string(raw), ") Z ")
	}
	if !running() {
		t.Error("it does not run")
	}
	_ = engine.Process.Kill()
	_ = engine.Wait()
	if !poll.Until(func() bool { return !running() }) {
		t.Errorf("process %s has survived", pid)
	}
}

// One process must serve all calls of a module, and must end when the store is closed.
func TestOneProcessServesAllCalls(t *testing.T) {
	s := foreignProbe(t, testLimits())
	h := &fakeHost{stats: map[string]string{"/a": statReply("0644")}}
	observeOne(t, s, h, probeResource("/a"))
	first := s.types["probe"].observe.child.process
	observeOne(t, s, h, probeResource("/a", "do", "panic"), probeResource("/b"))
	for _, signal := range []syscall.Signal{syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP} {
		if err := first.command.Process.Signal(signal); err != nil {
			t.Error(err)
		}
	}
	if o := observeOne(t, s, h, probeResource("/a")); string(o[0].Observed) != statReply("0644") {
		t.Errorf("%+v", o[0])
	}
	if first != s.types["probe"].observe.child.process || first.gone() {
		t.Error("another process serves")
	}
	if apply := s.types["probe"].apply.child.process; apply != nil {
		t.Error("the apply module was loaded for a check")
	}
	s.Close()
	if !first.gone() {
		t.Error("it is there still")
	}
}

// If the program did not call ServeModule, the error must say so.
func TestAProgramThatServesNoModules(t *testing.T) {
	served.Store(false)
	defer served.Store(true)
	s := foreignTiny(t, tiny(`{"results":[{"observed":null}]}`, nil), testLimits())
	o := observeOne(t, s, &fakeHost{}, probeResource("/a"))
	if u := o[0].Unobservable; u == nil || !strings.Contains(u.Text, "its main function must call plugin.ServeModule first") {
		t.Errorf("%+v", o[0])
	}
}

// The cache must not contain code that was compiled in the separate process of a module.
func TestTheCacheHoldsNoCodeOfOthers(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "cache")
	log := func(line string) { t.Error(line) }
	s, err := NewStore(emptyFS{}, CacheConfig{Dir: dir}, log, ProgramsOwn(), WithLimits(testLimits()))
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	m, err := ParseManifest([]byte(probeManifest))
	if err != nil {
		t.Fatal(err)
	}
	module := tiny(`{"results":[{"observed":{"tiny":true}}]}`, nil)
	if err := s.Add(m, fstest.MapFS{"probe.observe.wasm": {Data: module}}); err != nil {
		t.Fatal(err)
	}
	if o := observeOne(t, s, &fakeHost{}, probeResource("/a")); string(o[0].Observed) != `{"tiny":true}` {
		t.Errorf("%+v", o[0].Unobservable)
	}
	if list, err := os.ReadDir(filepath.Join(dir, codecache.CompiledDir)); err == nil && len(list) > 0 {
		t.Errorf("the cache has %v", list)
	}
}

// The engine must check the budget itself and not rely on the process of the module.
func TestTheEngineCountsForItself(t *testing.T) {
	s := foreignProbe(t, testLimits())
	box := s.types["probe"].observe
	if err := box.ready(); err != nil {
		t.Fatal(err)
	}
	h := &fakeHost{}
	rs := []drift.Resource{probeResource("/a")}
	talk := &dialogue{asker: h, scope: newScope(box.manifest.Observe, views(rs))}
	k := &call{request: observeRequest(rs), talk: talk, budget: &budget{Calls: 0, Bytes: 1 << 20, Message: 1 << 20}, watch: startWatch(t.Context(), time.Minute)}
	if _, _, err := box.child.exchange(k, request{export: "observe", limit: time.Minute}); err == nil || !strings.Contains(err.Error(), "more capability calls than its budget") {
		t.Errorf("%v", err)
	}
	if len(h.asked) > 0 {
		t.Errorf("the host was asked %v", h.asked)
	}
}

func anyAnswer([]byte) error { return nil }
