package pkgdb

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

const signedRelease = `-----BEGIN PGP SIGNED MESSAGE-----
Hash: SHA256

Origin: Ubuntu
Codename: noble-security
Valid-Until: Sat, 02 Jan 2021 10:00:00 UTC
SHA256:
 00 1 main/binary-amd64/Packages
-----BEGIN PGP SIGNATURE-----

iQ
`

func TestTheOldestSecurityListDatesAll(t *testing.T) {
	d := Dpkg{Root: t.TempDir()}
	day := func(n int) time.Time { return time.Date(2021, 1, n, 0, 0, 0, 0, time.UTC) }
	for _, c := range []struct {
		file, text    string
		written, want int
	}{
		{"lists/a_dists_noble_InRelease", "Suite: noble\n", 3, 0},
		{"lists/a_dists_noble_main_binary-amd64_Packages.lz4", "", 1, 3},
		{"lists/flat_._Packages", "", 2, 2},
		{"lists/b_dists_x_Release", "Label: Debian-Security\n", 9, 9},
		{"lists/c_dists_noble-security_InRelease", signedRelease, 5, 5},
		{"periodic/update-success-stamp", "", 20, 5},
		{"periodic/gyrum-update-stamp", "", 4, 5},
		{"periodic/gyrum-update-stamp", "", 10, 10},
	} {
		file := filepath.Join(d.Root, "var/lib/apt", c.file)
		if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o755), os.WriteFile(file, []byte(c.text), 0o644), os.Chtimes(file, time.Time{}, day(c.written))); err != nil {
			t.Fatal(err)
		}
		if got := d.ListsTime(); got.IsZero() != (c.want == 0) || c.want != 0 && !got.Equal(day(c.want)) {
			t.Errorf("with %s: got %v, want day %d", c.file, got, c.want)
		}
	}
	if got := fmt.Sprint(d.Caveats(day(1))); strings.Contains(got, "expired") || !strings.Contains(got, "Ubuntu Pro") {
		t.Error(got)
	}
	if got := fmt.Sprint(d.Caveats(day(3))); !strings.Contains(got, "noble-security expired on 2021-01-02") {
		t.Error(got)
	}
}

func TestKernelRelease(t *testing.T) {
	for name, want := range map[string]string{
		"linux-image-6.1.0-18-cloud-amd64":      "6.1.0-18 cloud-amd64",
		"linux-image-6.1.0-18-amd64-unsigned":   "6.1.0-18 amd64",
		"linux-image-unsigned-6.8.0-31-generic": "6.8.0-31 generic",
		"linux-image-6.12.43+deb13-amd64:amd64": "6.12.43+deb13 amd64",
		"linux-image-6.1.0-18-amd64-dbg":        " ",
		"linux-image-686":                       " ",
		"linux-image-generic-hwe-24.04":         " ",
	} {
		if version, flavour := SplitKernelRelease(KernelRelease(name)); version+" "+flavour != want {
			t.Errorf("%s: got %q and %q", name, version, flavour)
		}
	}
}

func FuzzParseRelease(f *testing.F) {
	f.Add(signedRelease)
	f.Fuzz(func(t *testing.T, text string) {
		if ParseRelease(text).Security() && !strings.Contains(strings.ToUpper(text), "SECURITY") {
			t.Error("invented a security repository")
		}
		if !strings.Contains(text, KernelRelease(text)) {
			t.Error("invented a kernel release")
		}
	})
}
