package discover

import (
	"fmt"
	"os"
	"testing"
	"time"
)

// allocationsOfSurvey surveys a host with n further packages. Each has a file and a dependency.
func allocationsOfSurvey(t *testing.T, n int) float64 {
	const stanza = "Package: %s\nStatus: install ok installed\nDepends: %s\nDescription: a package\n\n"
	files := map[string]string{}
	for i := range n {
		name := fmt.Sprint("tool", i)
		files["/var/lib/dpkg/status"] += fmt.Sprintf(stanza, name, "lib"+name) + fmt.Sprintf(stanza, "lib"+name, "libc6")
		files["/var/lib/apt/extended_states"] += "Package: lib" + name + "\nAuto-Installed: 1\n\n"
		files["/etc/"+name+"/main.conf"] = "a = 1\n"
	}
	m, err := Read(t.Context(), machine(t, files))
	if err != nil {
		t.Fatal(err)
	}

	return testing.AllocsPerRun(1, func() {
		if roles := m.Survey(Declared{}).InApplyOrder(); len(roles) < n {
			t.Errorf("got %d roles for %d packages", len(roles), n)
		}
	})
}

func TestASurveyGrowsNoFasterThanTheHost(t *testing.T) {
	if small, large := allocationsOfSurvey(t, 10), allocationsOfSurvey(t, 100); large > 10*small {
		t.Errorf("got %.0f allocations for 10 packages, and %.0f for 100", small, large)
	}
}

func TestStoringAFileDoesNotListTheOthers(t *testing.T) {
	r := &Role{}
	for i := range 1000 {
		r.store(fmt.Sprint("/etc/app/", i), nil)
	}

	if got := testing.AllocsPerRun(1, func() { r.isTaken("new") }); got > 0 {
		t.Errorf("got %.0f allocations", got)
	}
	for _, c := range [][2]string{{"/srv/x/1", "x/1"}, {"/etc/x", "etc/x"}, {"/srv/2/3", "srv/2/3"}, {"/srv", "_srv"}} {
		if got := r.store(c[0], nil); got != c[1] {
			t.Errorf("%s: got %s, want %s", c[0], got, c[1])
		}
	}
}

func TestExtendingARoleLintsNoOtherRole(t *testing.T) {
	root, err := os.OpenRoot(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	defer root.Close()
	if err := root.Mkdir("hosts", 0o755); err != nil {
		t.Fatal(err)
	}
	for i := range 100 {
		r := &Role{Name: fmt.Sprint("app", i), Resources: []Resource{NewResource("package", "name", "app")}}
		if err := Write(root, r); err != nil {
			t.Fatal(err)
		}
	}
	added := &Role{Name: "app0", Resources: []Resource{NewResource("package", "name", "tree")}}
	if err := Extend(root, added); err != nil {
		t.Fatal(err)
	}

	got := testing.AllocsPerRun(1, func() { _, err = Excuse(root, []*Role{added}) })

	if err != nil || got > 2000 {
		t.Errorf("got %.0f allocations, and %v", got, err)
	}
}

func TestARoleFindsItsResourcesAfterEachChange(t *testing.T) {
	p := (&Machine{}).newProposal(Declared{})
	later, first := p.role("b", ""), p.role("a", "")
	file, tool := NewResource("file", "path", "/etc/x"), NewResource("package", "name", "tool")
	want := func(step string, ofFile, ofTool *Role) {
		t.Helper()
		if p.owner("/etc/x") != ofFile || p.declarer(tool.ID()) != ofTool {
			t.Errorf("%s: got %v and %v", step, p.owner("/etc/x"), p.declarer(tool.ID()))
		}
	}

	want("without resources", nil, nil)
	later.Resources = append(later.Resources, file, tool)
	want("after an addition", later, later)
	p.repeatPackage(first, "tool")
	first.Resources = append(first.Resources, file)
	want("after a repetition", first, later)
	later.sort()
	first.remove(Resource.isFile)
	want("after a removal", later, later)

	if got := later.resource(tool.ID()); got.Type != "package" {
		t.Errorf("after sorting: got %v", got)
	}
}

func TestMergedSpansHaveTheSameTimes(t *testing.T) {
	at := func(second int64) time.Time { return time.Unix(second, 0) }
	spans := []span{{at(8), at(9)}, {at(1), at(4)}, {at(2), at(3)}, {at(4), at(5)}, {at(6), at(6)}, {at(7), at(0)}}

	got := merged(spans)

	for second := range int64(10) {
		if len(got) != 2 || anyHas(got, at(second)) != anyHas(spans, at(second)) {
			t.Errorf("second %d: got %v", second, got)
		}
	}
}
