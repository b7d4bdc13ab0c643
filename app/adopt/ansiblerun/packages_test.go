package ansiblerun

import (
	"slices"
	"testing"

	"gyrum.ai/app/rehearse/hostscan"
	"gyrum.ai/internal/system/inventory"
)

// installing returns the recording of an apt task that names the first package and installs all.
func installing(names ...string) *recording {
	s := &step{task: task{Module: "apt", Args: map[string]any{"name": names[0]}}}
	final := inventory.Facts{Packages: map[string]inventory.Package{}}
	for _, name := range names {
		final.Packages[name] = inventory.Package{Name: name, Status: "installed", Manual: name == names[0] || name == aptBindings}
	}
	s.Changes.Add(inventory.Facts{}, final)
	return &recording{Steps: []*step{s}, State: hostscan.State{Facts: final}}
}

func TestAptBindingsAreInstalledAsAnsibleDid(t *testing.T) {
	for _, c := range []struct {
		installed  []string
		recommends any
	}{
		{[]string{"nginx", aptBindings}, false},
		{[]string{"nginx", aptBindings, "iso-codes"}, true},
		{[]string{aptBindings}, nil},
	} {
		it := mustDerive(t, installing(c.installed...)).byID["package:"+aptBindings]
		if got := it.Value("recommends"); got != c.recommends {
			t.Errorf("%v: recommends is %v, want %v", c.installed, got, c.recommends)
		}
	}
}

func TestTheFilesOfAnExtraPackageAreCounted(t *testing.T) {
	files := map[string]hostscan.Entry{"/etc/extra": aFile, "/usr/local/extra": aFile, "/usr/one": aFile, "/usr/two": aFile}
	for want, second := range map[string]*recording{
		"/usr":     installing("nginx", "extra"),
		"/usr/one": installing("nginx"),
	} {
		second.State.Files = files
		var got []string
		for _, f := range mustDerive(t, installing("nginx")).compare(second, nil).differences {
			got = append(got, f.Subject)
		}
		if len(got) != 4 || !slices.Contains(got, want) || !slices.Contains(got, "/etc/extra") || !slices.Contains(got, "/usr/local/extra") {
			t.Errorf("differences: %q, want four with %s", got, want)
		}
	}
}
