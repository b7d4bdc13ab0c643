package readers

import (
	"slices"
	"strings"
	"testing"
)

func TestPathsInACommandLine(t *testing.T) {
	for line, want := range map[string]string{
		`/usr/bin/app --config=/etc/a.toml`:                    "/usr/bin/app /etc/a.toml",
		`/bin/sh -c 'exec app --config "/etc/a.toml"'`:         "/bin/sh /etc/a.toml",
		`/bin/sh -c '. /etc/a.env; app </etc/b >/run/written'`: "/bin/sh /etc/a.env /etc/b",
	} {
		got := strings.Join(pathsInUnit([]byte("[Service]\nExecStart="+line+"\n")), " ")
		if got != want {
			t.Errorf("%s names %q, want %q", line, got, want)
		}
	}
}

// packageLists is a host whose package app owns /etc/app and a service. It counts its listings.
type packageLists struct {
	Host
	listings int
}

func (h *packageLists) Glob(string) ([]string, error) {
	h.listings++
	return []string{"/var/lib/dpkg/info/app-server:amd64.list", "/var/lib/dpkg/info/other.list"}, nil
}

func (*packageLists) ReadSettings(string) ([]byte, error) {
	return []byte("/etc/app\n/lib/systemd/system/app.service\n"), nil
}

func TestThePackagesAreListedOnceForAllDirectories(t *testing.T) {
	h := &packageLists{}
	s := &Survey{host: h}

	units := slices.Concat(s.unitsOfDirectory("/etc/a/x"), s.unitsOfDirectory("/etc/app/x"),
		s.unitsOfDirectory("/etc/other/x"))

	if !slices.Equal(units, []string{"app.service"}) || h.listings != 1 {
		t.Errorf("got %q after %d listings", units, h.listings)
	}
}
