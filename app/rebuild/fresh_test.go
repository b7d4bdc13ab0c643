package rebuild

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"gyrum.ai/internal/system/machine"
)

var bookworm = machine.Release{ID: "debian", Version: "12", Codename: "bookworm"}

func TestChooseRelease(t *testing.T) {
	for _, c := range []struct {
		recorded, local machine.Release
		want            string
	}{
		{machine.Release{}, bookworm, "debian 12 bookworm"},
		{machine.Release{Version: "12"}, bookworm, "debian 12 bookworm"},
		{machine.Release{ID: "debian", Codename: "trixie"}, bookworm, "debian trixie"},
		{machine.Release{ID: "debian", Version: "13"}, bookworm, "machine.os.codename"},
		{machine.Release{ID: "debian", Codename: "--help"}, bookworm, "incomplete"},
		{machine.Release{}, machine.Release{ID: "fedora", Version: "42"}, "--base"},
	} {
		if r, err := chooseRelease(c.recorded, c.local); err == nil && describe(r) != c.want || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%v on %v: got %v, %v; want %s", c.recorded, c.local, r, err, c.want)
		}
	}
}

func TestOnlyTheDistributionsSourcesAreTaken(t *testing.T) {
	dir, targets := t.TempDir(), ""
	put := func(name, text string) {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	put("mirrors", "# comment\nhttps://cloud.example/debian/\tpriority:1\n")
	for i, s := range [][5]string{
		{"http://u:pw@mirror.example/debian/", "stable", "main", "Debian", "bookworm"},
		{"http://u:pw@mirror.example/debian/", "stable", "contrib", "Debian", "bookworm"},
		{"mirror+file:" + dir + "/mirrors/", "bookworm-security", "main", "Debian", "bookworm-security"},
		{"https://docker.example/debian/", "bookworm", "stable", "Docker", "bookworm"},
		{"http://mirror.example/debian/", "bookworm-backports", "main", "Debian", "bookworm-backports"},
		{"http://mirror.example/debian/", "testing", "main", "Debian", "forky"},
		{"cdrom:disc/", "bookworm", "main", "Debian", "bookworm"},
	} {
		put(fmt.Sprint(i, "_InRelease"), fmt.Sprintf("Hash: SHA256\n\nOrigin: %s\nCodename: %s\n", s[3], s[4]))
		targets += fmt.Sprintf("%s %s %s %[3]s/binary-amd64/Packages %s/%d_%[3]s_binary-amd64_Packages.lz4\n", s[0], s[1], s[2], dir, i)
	}
	const want = "[{http://u:pw@mirror.example/debian  [main contrib]} {https://cloud.example/debian -security [main]}]"
	if got := fmt.Sprint(distributionSources(targets, bookworm)); got != want {
		t.Errorf("got %s\nwant %s", got, want)
	}
	if got := withoutLogins([]string{"deb http://u:pw@mirror.example/debian bookworm main"}); got[0] != "deb http://mirror.example/debian bookworm main" {
		t.Errorf("the report has %q", got)
	}
}

func TestCache(t *testing.T) {
	c := cache{filepath.Join(t.TempDir(), "bases"), func() {}}
	get := func(key string, built bool) *entry {
		t.Helper()
		e, err := c.get(t.Context(), key, func(root string, _ *os.File) error { return os.Mkdir(root, 0o755) })
		if err != nil || e.built != built {
			t.Fatalf("%s: %+v, %v; want built %t", key, e, err, built)
		}
		t.Cleanup(func() { e.lock.Close() })
		return e
	}
	exists := func(e *entry) bool { _, err := os.Stat(e.root); return err == nil }

	broken := errors.New("broken")
	if _, err := c.get(t.Context(), "a", func(string, *os.File) error { return broken }); !errors.Is(err, broken) {
		t.Fatal(err)
	}
	old := get("a", true)
	get("a", false).lock.Close()
	then := time.Now().Add(-maxAge - time.Hour)
	if err := os.Chtimes(filepath.Dir(old.root)+"/done", then, then); err != nil {
		t.Fatal(err)
	}
	if get("a", true); !exists(old) {
		t.Error("a base was deleted while in use")
	}
	old.lock.Close()
	if get("b", true); exists(old) {
		t.Error("an old base stays")
	}

	ctx, stop := context.WithCancel(t.Context())
	_, err := c.get(ctx, "c", func(string, *os.File) error {
		_, err := cache{c.dir, stop}.get(ctx, "c", nil)
		return err
	})
	if !errors.Is(err, context.Canceled) {
		t.Errorf("waiting for a build ends with %v", err)
	}
}

func TestOnlyTheLimitsOfAContainerExcuseAGap(t *testing.T) {
	r := &run{report: &Report{}}
	r.leaveOut("mount:/a", "no disks")
	r.skipped("mount:/a", "ignored")
	if r.report.conclude(); r.report.Result != Partial || r.report.Exit != 0 {
		t.Errorf("with a mount: %+v", r.report)
	}
	r.skipped("file:/a", "ignored")
	if r.report.conclude(); r.report.Result != Partial || r.report.Exit != 2 {
		t.Errorf("with an ignored file: %+v", r.report)
	}
}

func FuzzParsers(f *testing.F) {
	f.Add("a.service: ConditionVirtualization=!container failed.\nOrigin: Debian")
	f.Add("-----BEGIN CERTIFICATE-----\nMAA=\n-----END CERTIFICATE-----\n")
	f.Fuzz(func(t *testing.T, text string) {
		if !strings.Contains(text, field(text, "Origin")) {
			t.Error("a value is not from the text")
		}
		fittingKey([]byte(text))
	})
}
