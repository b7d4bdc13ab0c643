package patch

import (
	"fmt"
	"os"
	"strings"
	"testing"
)

const someMaps = `1-2 r-xp 0 08:01 11   /opt/my app/bin
2-3 r-xp 0 08:01 12   /usr/lib/libssl.so.3 (deleted)
3-4 r--p 0 08:01 13   /usr/lib/locale/locale-archive (deleted)
4-5 r-xs 0 00:01 14   /memfd:jit (deleted)
5-6 r-xp 0 08:01 15   /tmp/jni.so (deleted)
6-7 r-xp 0 00:00 0    [vdso]`

func TestOnlyPackagedCodeCounts(t *testing.T) {
	if got := fmt.Sprint(parseMaps(someMaps)); got != "[/opt/my app/bin] [/usr/lib/libssl.so.3]" {
		t.Error(got)
	}
}

func TestAProgramMayDeleteItsOwnLibrary(t *testing.T) {
	root := t.TempDir()
	if err := os.MkdirAll(root+"/opt/app/replaced.so", 0o755); err != nil {
		t.Fatal(err)
	}
	for file, want := range map[string]bool{
		"/opt/app/replaced.so": true, "/usr/lib/libssl.so.3.0.1": true,
		"/opt/app/jna123.so": false, "/srv/app/x.so": false, "/usr/local/app/x.so": false, "/usr/share/tomcat/temp/x.so": false,
	} {
		if wasReplaced(root, file) != want {
			t.Errorf("%s: want %v", file, want)
		}
	}
}

func TestARestartEndsOnlyItsOwnProcesses(t *testing.T) {
	for _, c := range []struct {
		mode, pid, cgroup string
		want              bool
	}{
		{"mixed", "8", "/a.service/worker", true},
		{"mixed", "8", "/a.service2.service", false},
		{"process", "7", "/a.service", true},
		{"process", "8", "/a.service", false},
	} {
		s := service{"KillMode": c.mode, "MainPID": "7", "ControlGroup": "/a.service"}
		if s.restarts(user{pid: c.pid, cgroup: c.cgroup}) != c.want {
			t.Errorf("%+v", c)
		}
	}
}

func FuzzParseMaps(f *testing.F) {
	f.Add(someMaps)
	f.Fuzz(func(t *testing.T, maps string) {
		_, deleted := parseMaps(maps)
		for _, file := range deleted {
			if !strings.Contains(maps, file+" (deleted)") {
				t.Errorf("invented %q", file)
			}
		}
	})
}
