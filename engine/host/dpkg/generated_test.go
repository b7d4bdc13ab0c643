package dpkg

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"gyrum.ai/engine/host"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/seed"
)

// aptWorld is a temporary directory that apt uses as its root, with generated packages, repositories and preferences.
type aptWorld struct {
	*testing.T
	*rand.Rand
	root, status, marks, config, pins string
	suites                            map[string]string // the text of each Packages file
	installed, fixes                  map[string]string // versions by package; fixes has those of the security suite
	held, phased                      []string
	kept, running, newest             string
	conflicts                         bool
}

func (w *aptWorld) oneIn(n int) bool { return w.IntN(n) == 0 }

func (w *aptWorld) write(name, text string) {
	if err := os.MkdirAll(filepath.Dir(filepath.Join(w.root, name)), 0o755); err != nil {
		w.Fatal(err)
	}
	write(w.T, filepath.Join(w.root, name), text)
}

func (w *aptWorld) offer(suite, name, version string, fields ...string) {
	w.suites[suite] += fmt.Sprintf("Package: %s\nVersion: %s\nArchitecture: amd64\nFilename: %[1]s_%[2]s.deb\nSize: 1\n%[3]s\n", name, version,
		strings.Join(append(fields, ""), "\n"))
	if suite == "stable-security" {
		w.fixes[name] = version
	}
}

func (w *aptWorld) install(name, version string, automatic bool, fields ...string) {
	want := "install"
	if w.oneIn(12) {
		want, w.held = "hold", append(w.held, name)
	}
	w.installed[name] = version
	w.status += fmt.Sprintf("Package: %s\nStatus: %s ok installed\nVersion: %s\nArchitecture: amd64\n%s\n", name, want, version, strings.Join(append(fields, ""), "\n"))
	if automatic {
		w.marks += "Package: " + name + "\nArchitecture: amd64\nAuto-Installed: 1\n\n"
	}
	w.offer("stable", name, version, fields...)
}

func (w *aptWorld) addPackages() {
	const count = 12
	for i := range count {
		name, other := fmt.Sprint("p", i), fmt.Sprint("p", (i+1+w.IntN(count-1))%count)
		w.install(name, "1", false)
		suites := []string{"stable", "stable-updates", "stable-security", "backports"}
		w.Shuffle(len(suites), func(i, j int) { suites[i], suites[j] = suites[j], suites[i] })
		for n, suite := range suites[:w.IntN(3)] {
			var fields []string
			switch w.IntN(10) {
			case 0, 1, 2:
				fields = []string{"Depends: " + other + " (>= 2)"}
			case 3, 4:
				fields = []string{[]string{"Depends", "Recommends"}[w.IntN(2)] + ": new-" + name}
				w.offer("stable", "new-"+name, fmt.Sprint(n+1))
			case 5:
				if w.oneIn(3) {
					fields, w.conflicts = []string{"Conflicts: " + other + []string{"", " (>= 2)"}[w.IntN(2)]}, true
				}
			}
			if suite != "stable-security" && w.oneIn(3) {
				fields = append(fields, fmt.Sprint("Phased-Update-Percentage: ", 50*w.IntN(2)))
				w.phased = append(w.phased, aptArgument(name, fmt.Sprint(n+2)))
			}
			w.offer(suite, name, fmt.Sprint(n+2), fields...)
		}
		if w.oneIn(10) {
			w.pins += fmt.Sprintf("Package: %s\nPin: version %d\nPin-Priority: %d\n\n", name, 1+w.IntN(3), []int{-1, 50, 1001}[w.IntN(3)])
		}
	}
	w.install("needs-withdrawn", "1", false)
	w.install("withdrawn", "1", false)
	w.offer([]string{"stable", "stable-security"}[w.IntN(2)], "needs-withdrawn", "2", "Depends: withdrawn (>= 2)")
	w.offer("stable", "withdrawn", "2", "Phased-Update-Percentage: 0")
	w.phased = append(w.phased, "withdrawn=2")
	w.kept = fmt.Sprint("p", w.IntN(3*count)) // mostly none that exists
}

func (w *aptWorld) addKernels() {
	release := func(abi int) string { return fmt.Sprintf("1.0.0-%d-generic", abi) }
	const first, last = 7, 11
	for abi := first; abi <= last; abi++ {
		w.install("linux-modules-"+release(abi), fmt.Sprint(abi), true)
		w.install("linux-image-"+release(abi), fmt.Sprint(abi), !w.oneIn(6), "Depends: linux-modules-"+release(abi))
	}
	w.running, w.newest = release(first+w.IntN(last-first+1)), release(last)
	w.install("linux-image-generic", "1", false, "Depends: linux-image-"+w.newest)
	w.install("unneeded", "1", true)
	if w.oneIn(3) {
		w.install("driver", "1", w.oneIn(2), "Depends: linux-image-"+release(first))
	}
	w.offer("stable-security", "linux-image-generic", "2", "Depends: linux-image-"+release(last+1))
	w.offer("stable", "linux-image-"+release(last+1), fmt.Sprint(last+1))
}

// publish writes the repositories. The suite foreign has only another architecture.
func (w *aptWorld) publish(label string) {
	sources := ""
	for _, suite := range slices.Sorted(maps.Keys(w.suites)) {
		arch, extra, packages := "amd64", "", w.suites[suite]
		switch suite {
		case "foreign":
			arch = "s390x"
		case "backports":
			extra = "NotAutomatic: yes\n"
		}
		index := "main/binary-" + arch + "/Packages"
		w.write("repo/dists/"+suite+"/"+index, packages)
		w.write("repo/dists/"+suite+"/Release", fmt.Sprintf("Suite: %s\nLabel: %s\nDate: Fri, 01 Jan 2021 00:00:00 UTC\nComponents: main\nArchitectures: %s\n%sSHA256:\n %x %d %s\n",
			suite, label, arch, extra, sha256.Sum256([]byte(packages)), len(packages), index))
		sources += "deb [trusted=yes] copy:" + w.root + "/repo " + suite + " main\n"
	}
	w.write("etc/apt/sources.list", sources)
}

func newAptWorld(t *testing.T, seed uint64) *aptWorld {
	if _, err := exec.LookPath("apt-get"); err != nil {
		t.Skip("needs apt-get")
	}
	w := &aptWorld{T: t, Rand: rand.New(rand.NewPCG(seed, 0)), root: t.TempDir(),
		suites: map[string]string{"stable-security": ""}, installed: map[string]string{}, fixes: map[string]string{}}
	w.addPackages()
	if w.oneIn(2) {
		w.addKernels()
	}
	if w.oneIn(3) {
		w.offer("foreign", "elsewhere", "1")
	}
	if w.oneIn(4) {
		w.config += `APT::Default-Release "stable";`
	}
	if w.oneIn(3) {
		w.config += `APT::Get::` + []string{"Always", "Never"}[w.IntN(2)] + `-Include-Phased-Updates "true";`
	}
	w.publish("Test")
	for name, text := range map[string]string{
		"var/lib/dpkg/status": w.status, "var/lib/apt/extended_states": w.marks, "etc/apt/preferences.d/pins": w.pins, "etc/apt/apt.conf.d/own": w.config + "\n",
		"var/lib/dpkg/updates/.keep": "", "var/lib/apt/lists/partial/.keep": "", "var/cache/apt/archives/partial/.keep": "",
		"apt.conf": fmt.Sprintf(`Dir %q; Dir::State::status "%[1]s/var/lib/dpkg/status"; APT::Architecture "amd64"; APT::Architectures "amd64";
			APT::Sandbox::User "root"; APT::Machine-ID "%032x"; Acquire::Languages "none"; APT::VersionedKernelPackages { "linux-.*"; };`+"\n", w.root, seed),
	} {
		w.write(name, text)
	}
	t.Setenv("APT_CONFIG", w.root+"/apt.conf")
	t.Setenv(adminVariable, w.root+"/var/lib/dpkg")
	actual := runningKernel
	runningKernel = func() string { return w.running }
	t.Cleanup(func() { runningKernel = actual })
	w.apt("update")
	return w
}

// apt runs apt-get, and returns the new version of each package that it would change.
func (w *aptWorld) apt(args ...string) map[string]string {
	cmd := exec.Command("apt-get", args...)
	cmd.Env = append(os.Environ(), "LC_ALL=C")
	out, err := cmd.CombinedOutput()
	if err != nil {
		w.Fatalf("apt-get %v: %v\n%s", args, err, out)
	}
	to := map[string]string{}
	for line := range strings.Lines(string(out)) {
		if f := strings.Fields(line); strings.HasPrefix(line, "Remv ") {
			to[f[1]] = drift.NoVersion
		} else if _, rest, _ := strings.Cut(line, "("); strings.HasPrefix(line, "Inst ") {
			to[f[1]] = strings.Fields(rest)[0]
		}
	}
	return to
}

// plan returns the versions of a plan and its held-back updates, after apt has confirmed that they are a transaction.
func (w *aptWorld) plan(q host.UpgradeRequest) (map[string]string, []drift.Update) {
	q.Keep = func(name string) string { return map[string]string{w.kept: "kept"}[name] }
	q.Removable = func(string) bool { return true }
	plan, err := (&Manager{arch: "amd64"}).PlanUpgrade(w.Context(), q)
	if err != nil {
		w.Fatal(err)
	}
	changes, heldBack := plan.Changes, plan.HeldBack
	noted := strings.Contains(fmt.Sprint(plan.Notes), "apt skips")
	if q.Versions == nil && noted != (w.suites["foreign"] != "") {
		w.Errorf("notes: %q", plan.Notes)
	}
	to, args := map[string]string{}, []string{"-s", "--no-install-recommends", "install"}
	for _, u := range changes {
		to[u.Name], args = u.To, append(args, strings.Replace(u.Name+"="+u.To, "=none", "-", 1))
		if u.Name == w.kept || slices.Contains(w.held, u.Name) || u.To != drift.NoVersion && older(u.To, u.From) {
			w.Errorf("forbidden change: %+v", u)
		}
	}
	if got := w.apt(args...); !maps.Equal(got, to) {
		w.Errorf("the plan is %v, and apt would do %v", to, got)
	}
	return to, heldBack
}

func (w *aptWorld) judge(security bool) {
	to, heldBack := w.plan(host.UpgradeRequest{Security: security})
	w.Logf("security %v, plan %v, held back %+v", security, to, heldBack)
	listed := func(updates []drift.Update, name, version string, security bool) bool {
		return slices.ContainsFunc(updates, func(u drift.Update) bool { return u.Name == name && !older(u.To, version) && (u.Security || !security) })
	}
	pending, _, err := (&Manager{arch: "amd64"}).Updates(w.Context())
	if err != nil {
		w.Fatal(err)
	}
	for name, fix := range w.fixes {
		if !listed(pending, name, fix, true) || older(cmp.Or(to[name], "0"), fix) && !listed(heldBack, name, fix, true) {
			w.Errorf("the security update %s=%s is missing in the plan or in %+v", name, fix, pending)
		}
	}
	full := w.apt("-s", "dist-upgrade")
	for name, version := range full {
		if older(w.installed[name], version) && version != drift.NoVersion && !security && to[name] != version && !listed(heldBack, name, version, false) {
			w.Errorf("apt would install %s=%s, which the plan does not mention", name, version)
		}
	}
	if !security && !w.conflicts && w.installed[w.kept] == "" {
		for name, version := range w.apt("-s", "upgrade") {
			if older(w.installed[name], version) && to[name] != version {
				w.Errorf("apt-get upgrade would install %s=%s", name, version)
			}
		}
	}
	var unused map[string]string
	if w.running != "" {
		unused = w.apt("-s", "autoremove")
	}
	for name, version := range to {
		fixes := w.fixes[name] != "" && !older(version, w.fixes[name])
		if slices.Contains(w.phased, aptArgument(name, version)) && !fixes && full[name] != version {
			w.Errorf("apt would not install the phased update %s=%s", name, version)
		}
		if version == drift.NoVersion && (unused[name] == "" || !strings.HasPrefix(name, "linux-") || strings.HasSuffix(name, w.running) || strings.HasSuffix(name, w.newest)) {
			w.Errorf("%s must stay", name)
		}
	}
	for name := range unused {
		release, image := strings.CutPrefix(name, "linux-image-")
		if image && len(to) > 0 && release != w.running && w.installed["driver"] == "" && to[name] != drift.NoVersion {
			w.Errorf("the unused kernel %s stays", name)
		}
	}
	if again, _ := w.plan(host.UpgradeRequest{Versions: to}); !maps.Equal(again, to) {
		w.Errorf("the versions of the plan give %v", again)
	}
}

// TestGeneratedPatchPlans lets apt judge the plans for generated hosts. GYRUM_SOAK_ROUNDS adds ten hosts for each round.
func TestGeneratedPatchPlans(t *testing.T) {
	rounds, _ := strconv.Atoi(os.Getenv("GYRUM_SOAK_ROUNDS"))
	for seed := range seed.Cases(6 + 10*rounds) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			w := newAptWorld(t, seed)
			if w.judge(seed%3 == 2); t.Failed() {
				t.Logf("running %s, kept %s, %s\n%s%s%v", w.running, w.kept, w.config, w.pins, w.status, w.suites)
			}
			if status, _ := os.ReadFile(w.root + "/var/lib/dpkg/status"); string(status) != w.status {
				t.Error("planning has changed dpkg's database")
			}
		})
	}
}

func TestDoubtfulListsAreRefusedOrNoted(t *testing.T) {
	w, m := newAptWorld(t, 0), &Manager{arch: "amd64"}
	w.publish("Renamed")
	if m.refresh(t.Context()); !strings.Contains(fmt.Sprint(m.notFetched), "accept it with") {
		t.Errorf("a new label: %v", m.notFetched)
	}

	lists, _ := filepath.Glob(w.root + "/var/lib/apt/lists/*stable-security*Packages*")
	if len(lists) != 1 || os.Remove(lists[0]) != nil {
		t.Fatalf("cannot remove the security list among %q", lists)
	}
	if _, _, err := m.Updates(t.Context()); code(err) != ListsMissing {
		t.Errorf("a missing list: %v", err)
	}

	delete(w.suites, "stable-security")
	w.publish("Test")
	w.write("var/lib/dpkg/status", w.status+stanza("local", "install ok installed", "1", "amd64")+"\n")
	_, notes, err := (&Manager{arch: "amd64"}).Updates(t.Context())
	for _, want := range []string{"no package list is from a security repository", "a newer version of local,"} {
		if err != nil || !strings.Contains(fmt.Sprint(notes), want) {
			t.Errorf("%q is missing in %q: %v", want, notes, err)
		}
	}
}
