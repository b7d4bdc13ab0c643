package machine

import (
	"testing"
	"testing/fstest"
)

func TestFacts(t *testing.T) {
	files := fstest.MapFS{
		"proc/meminfo":                  {Data: []byte("MemTotal:        4030812 kB\nMemFree:  1 kB\n")},
		"sys/devices/system/cpu/online": {Data: []byte("0-2,5\n")},
		"etc/os-release":                {Data: []byte("PRETTY_NAME=\"Debian\"\nVERSION_ID=\"12\"\nVERSION_CODENAME=bookworm\nID=debian\n")},
	}
	f := Read(files)
	f.Arch = "amd64"
	want := "machine:\n  arch: amd64\n  cpus: 4\n  memory_mb: 3936\n  os: {id: debian, version: \"12\", codename: bookworm}\n"
	if got := f.YAML(); got != want {
		t.Errorf("got:\n%swant:\n%s", got, want)
	}
	for _, c := range []struct {
		name, recorded string
		fits           bool
	}{{"memory_mb", "3900", true}, {"memory_mb", "2048", false}, {"cpus", "4", true}, {"cpus", "8", false}, {"os.version", "13", false}} {
		for _, fact := range f.List() {
			if fact.Name == c.name && fact.Fits(c.recorded) != c.fits {
				t.Errorf("%s: %s fits: %v", c.name, c.recorded, !c.fits)
			}
		}
	}
}

func TestNothingCanBeRead(t *testing.T) {
	if f := Read(fstest.MapFS{}); f.CPUs < 1 || f.MemoryMB != 0 || f.OS != (Release{}) {
		t.Errorf("%+v", f)
	}
}
