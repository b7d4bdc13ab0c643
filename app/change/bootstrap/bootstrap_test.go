package bootstrap

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"gyrum.ai/engine/host/hosttest"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/files"
)

// machine is a new machine whose power can be cut. Its state folder is in memory, so that a cut loses what was not synced. The catalog
// is in a folder of the disk.
type machine struct {
	*hosttest.Host
	dir     string
	fetched int
	catalog string // what the source has
	applied string // the catalog that was applied
	refused error  // what Validate returns
}

func (m *machine) run() error {
	step := func(f func() error) error {
		if err := m.Power.Effect(); err != nil {
			return err
		}
		return f()
	}
	name := func(folder string) (drift.Catalog, error) {
		raw, err := os.ReadFile(filepath.Join(folder, "text"))
		return drift.Catalog{Digest: string(raw)}, err
	}
	b := Bootstrap{
		Source: Source{Kind: Repository, Place: "https://x.example/c.git"}, Folder: filepath.Join(m.dir, "etc", "catalog"),
		Host: "web", Version: "1.0", StateDir: hosttest.StateDir, System: m.FS, Now: time.Now, Say: func(string, ...any) {},
		Fetch: func(_ context.Context, folder string) (drift.Catalog, error) {
			m.fetched++
			err := step(func() error { return os.MkdirAll(folder, 0o700) })
			if err == nil {
				err = step(func() error { return os.WriteFile(filepath.Join(folder, "text"), []byte(m.catalog), 0o600) })
			}
			return drift.Catalog{}, err
		},
		Validate: func(folder string) (drift.Catalog, error) {
			c, err := name(folder)
			return c, errors.Join(err, m.refused, m.Power.On())
		},
		Apply: func(folder string) error {
			return step(func() error {
				c, err := name(folder)
				m.applied = c.Digest
				return err
			})
		},
		Sync: func(context.Context, string) error { return step(func() error { return nil }) },
	}
	return b.Run(context.Background())
}

// marker returns the marker of a stage, or nil.
func (m *machine) marker(t *testing.T, stage string) *Marker {
	t.Helper()
	b := Bootstrap{StateDir: hosttest.StateDir, System: m.FS, Say: t.Errorf}
	return b.marker(stage)
}

func newMachine(t *testing.T) *machine {
	return &machine{Host: hosttest.NewHost(), dir: t.TempDir(), catalog: "one"}
}

// The power goes after every effect in turn. The markers then claim only what was done, and the next run ends in sync.
func TestAnyPowerCut(t *testing.T) {
	for cut := 0; ; cut++ {
		m := newMachine(t)
		m.Power.Cut(cut)
		err := m.run()
		m.FS.Crash(nil)
		if done := m.marker(t, Fetch); done != nil && readText(m) != "one" {
			t.Fatalf("cut %d: the catalog is not there, but the marker says: %+v", cut, done)
		}
		if done := m.marker(t, Apply); done != nil && m.applied != "one" {
			t.Fatalf("cut %d: nothing was applied, but the marker says: %+v", cut, done)
		}
		if again := m.run(); again != nil || m.applied != "one" {
			t.Fatalf("cut %d: the next run: %v, applied %q", cut, again, m.applied)
		}
		for _, stage := range stages {
			if done := m.marker(t, stage); done == nil || done.Version != "1.0" || done.Host != "web" || done.Source != "https://x.example/c.git" {
				t.Fatalf("cut %d: the marker of %s: %+v", cut, stage, done)
			}
		}
		if err == nil {
			if cut < 20 {
				t.Errorf("a bootstrap has only %d effects", cut)
			}
			return
		}
	}
}

func readText(m *machine) string {
	raw, _ := os.ReadFile(filepath.Join(m.dir, "etc", "catalog", "text"))
	return string(raw)
}

func TestWhenACatalogIsFetchedAgain(t *testing.T) {
	m := newMachine(t)
	if err := errors.Join(m.run(), m.run()); err != nil || m.fetched != 1 {
		t.Fatalf("the catalog was fetched %d times: %v", m.fetched, err)
	}
	m.refused = errors.New("an error")
	if err := m.run(); !errors.Is(err, m.refused) {
		t.Fatal(err)
	}
	m.refused, m.catalog = nil, "two"
	if err := m.run(); err != nil || m.applied != "two" || m.marker(t, Apply).Catalog.Digest != "two" {
		t.Errorf("the corrected catalog was not applied: %v, %q", err, m.applied)
	}
}

// A folder that somebody else has filled stays as it is.
func TestFoldersOfOthersStay(t *testing.T) {
	m := newMachine(t)
	mine := filepath.Join(m.dir, "etc", "catalog", "mine")
	if err := errors.Join(os.MkdirAll(filepath.Dir(mine), 0o755), os.WriteFile(mine, nil, 0o600)); err != nil {
		t.Fatal(err)
	}
	if err := m.run(); err == nil || !strings.Contains(err.Error(), "--catalog") {
		t.Errorf("%v", err)
	}
	if _, err := os.Stat(mine); err != nil {
		t.Error(err)
	}
}

// Security claim: gyrum bootstrap requires HTTPS, SSH or a pinned digest, and keeps the git
// password out of arguments.
func TestSources(t *testing.T) {
	sum := strings.Repeat("a", 64)
	dir := t.TempDir()
	for text, want := range map[string]Source{
		dir:                                     {Folder, dir, ""},
		"https://x.example/c.git#main":          {Repository, "https://x.example/c.git", "main"},
		"https://x.example/c":                   {Repository, "https://x.example/c", ""},
		"git@x.example:c":                       {Repository, "git@x.example:c", ""},
		"/srv/c.git":                            {Repository, "/srv/c.git", ""},
		"/srv/c.tar.gz":                         {Archive, "/srv/c.tar.gz", ""},
		"http://x.example/c.tgz#" + sum:         {Archive, "http://x.example/c.tgz", sum},
		"https://x.example/c.tar#sha256:" + sum: {Archive, "https://x.example/c.tar", sum},
	} {
		if got, err := ParseSource(text); err != nil || got != want {
			t.Errorf("%s: %+v, %v", text, got, err)
		}
	}
	for _, text := range []string{"", "/nowhere", "http://x.example/c.git", "http://x.example/c.tar", "https://x.example/c.tar#short"} {
		if got, err := ParseSource(text); err == nil || strings.Contains(err.Error(), "secret") {
			t.Errorf("%q: %+v, %v", text, got, err)
		}
	}
}

func TestUserData(t *testing.T) {
	key := []byte("-----BEGIN PGP PUBLIC KEY BLOCK-----\n\nmDME\n-----END PGP PUBLIC KEY BLOCK-----\n")
	const from = "https://x.example/c.git"
	text, err := Seed{Host: "web", Catalog: "https://me:p%40ss@x.example/c.git", Repository: "https://x.example/apt", Key: key}.UserData()
	for _, want := range []string{"#cloud-config\n", "hostname: web\n", "Signed-By:\n", "BOOTSTRAP_HOST_NAME=web\n", `CATALOG="https://x.example/c.git"`,
		"machine x.example login me password p@ss\n", "install -y -q git gyrum\n", "systemctl start --no-block gyrum-install.service\n"} {
		if err != nil || !strings.Contains(text, want) {
			t.Errorf("%v, no %q in %s", err, want, text)
		}
	}
	for _, wrong := range []Seed{
		{Catalog: from, Repository: "https://x.example/apt", Key: []byte("secret")},
		{Catalog: from, Repository: "x.example/apt", Key: key},
		{Catalog: from, Repository: "https://me:secret@x.example/apt", Key: key},
		{Catalog: from, Package: "http://x.example/gyrum.deb"},
		{Catalog: from, Package: "https://x.example/gyrum.deb", Repository: "https://x.example/apt", Key: key},
		{Catalog: "https://secret@x.example/c.git"},
		{Catalog: "https://me:secret@x.example/c.tar"},
	} {
		if text, err := wrong.UserData(); err == nil || strings.Contains(err.Error(), "secret") {
			t.Errorf("%+v: %v, %s", wrong, err, text)
		}
	}
}

// A damaged marker does not count, and stops nobody.
func TestADamagedMarker(t *testing.T) {
	m := newMachine(t)
	b := Bootstrap{StateDir: hosttest.StateDir}
	if err := m.run(); err != nil {
		t.Fatal(err)
	}
	for _, stage := range stages {
		if err := fileOf(stage).Write(files.WritableOwn(m.FS), b.StateDir, "not a marker"); err != nil {
			t.Fatal(err)
		}
	}
	if err := m.run(); err != nil || m.fetched != 2 || m.marker(t, Apply) == nil {
		t.Errorf("fetched %d times: %v", m.fetched, err)
	}
}
