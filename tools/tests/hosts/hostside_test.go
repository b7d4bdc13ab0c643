package hosts

import (
	"os/exec"
	"path/filepath"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// TestTheHostSide runs the tests of the packages that use systemd and dpkg. They run inside a host, where they may
// change everything.
func TestTheHostSide(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"systemd", "dpkg"} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			build := exec.Command("go", "test", "-c", "-tags", "realhost", "-o", filepath.Join(dir, "tests"), "./engine/host/"+name)
			build.Dir = repository()
			if out, err := build.CombinedOutput(); err != nil {
				t.Fatalf("%v\n%s", err, out)
			}
			h := realhost.Boot(t, realhost.Options{Binds: []realhost.Bind{{Outside: dir, Inside: "/t"}}})
			h.Publish(
				realhost.Deb{Name: "tiny-a", Version: "1.0"},
				realhost.Deb{Name: "tiny-b", Version: "1:0.5", Control: []string{"Depends: tiny-a"}},
				realhost.Deb{Name: "tiny-virtual-provider", Version: "1.0", Control: []string{"Provides: tiny-virtual"}},
				realhost.Deb{Name: "tiny-conf", Version: "1.0", Files: map[string]string{"/etc/tiny-conf.conf": "a=1\n"}, Conffiles: []string{"/etc/tiny-conf.conf"}},
			)
			if r := h.Run("/t/tests", "-test.run", "^TestReal"); r.Code != 0 {
				t.Errorf("%s", r)
			}
		})
	}
}
