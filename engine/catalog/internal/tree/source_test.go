package tree_test

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/catalog/testdata/fixture"
	"gyrum.ai/internal/drift"
)

func withSource(t *testing.T, source string) string {
	t.Helper()
	return fixture.One(t, "  - {type: file, path: /a, source: '"+source+"'}\n")
}

func TestSource(t *testing.T) {
	raw := []byte("\xff\x00\r\nno newline at the end")
	for _, name := range []string{"a.conf", "a..b.conf", "sub/a.conf", "..conf", "a b"} {
		dir := withSource(t, name)
		path := filepath.Join(dir, "host-roles/r/files", name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, raw, 0o644); err != nil {
			t.Fatal(err)
		}
		r := fixture.Plan(t, dir).Resources[0]
		if !strings.Contains(string(r.Declared), `"sha256":"`+r.Content.SHA256+`","source":"`+name+`"`) || strings.Contains(string(r.View), "source") {
			t.Errorf("%s: declared %s, view %s", name, r.Declared, r.View)
		}
		if got, err := r.Content.Open(); err != nil || !bytes.Equal(got, raw) || r.Content.Size != int64(len(raw)) {
			t.Errorf("%s: %q, %v", name, got, err)
		}
		if err := os.WriteFile(path, append(raw, '!'), 0o644); err != nil {
			t.Fatal(err)
		}
		if _, err := r.Content.Open(); err == nil || !strings.Contains(err.Error(), "changed") {
			t.Errorf("%s: opened although it changed: %v", name, err)
		}
	}
}

// What git and editors leave in a folder does not reach a host.
func TestSourceFolderWithLeftovers(t *testing.T) {
	files := map[string]string{
		"hosts/t.yaml":      "name: t\nroles: [r]\n",
		"host-roles/r.yaml": "role: r\nversion: 1\nresources: [{type: directory, path: /a, source: d}]\n",
	}
	for _, name := range []string{"x.conf", ".hidden", "x#1", ".gitkeep", ".DS_Store", "x.conf~", ".x.conf.swp", "#x.conf#"} {
		files["host-roles/r/files/d/"+name] = name
	}
	dir := fixture.NewCatalog(t, files)
	if err := os.Symlink("me@host.1234", filepath.Join(dir, "host-roles/r/files/d/.#x.conf")); err != nil {
		t.Fatal(err)
	}
	var ids []string
	for _, r := range fixture.Plan(t, dir).Resources {
		ids = append(ids, r.ID)
	}
	if got := strings.Join(ids, " "); got != "directory:/a file:/a/.hidden file:/a/x#1 file:/a/x.conf" {
		t.Errorf("the host gets %s", got)
	}
}

// The message for a refused source describes the actual problem. The hint never asks for something that is already
// done.
func TestSourceRefused(t *testing.T) {
	const put = "put the file into host-roles/r/files/"
	const regular = "put a regular file in its place"
	for _, c := range []struct {
		name, source string
		make         func(t *testing.T, dir, files string)
		want         string // the end of the message, and the hint
	}{
		{"missing", "x", nil, "host-roles/r/files/x does not exist; " + put},
		{"no folder", "x", func(t *testing.T, _, files string) { fixture.Remove(t, files) }, "there is no directory host-roles/r/files; " + put},
		{"parent", "../x", nil, "is not allowed; write a path relative to the role's files directory, without . or .. elements"},
		{"absolute", "/etc/hostname", nil, "is not allowed; write a path relative to the role's files directory, without . or .. elements"},
		{"a detour that stays inside", "a/../x", func(t *testing.T, _, files string) { fixture.Write(t, files+"/x", "x") }, "without . or .. elements"},
		{"a dot", "./x", func(t *testing.T, _, files string) { fixture.Write(t, files+"/x", "x") }, "without . or .. elements"},
		{"a link out", "leak", func(t *testing.T, _, files string) { fixture.Link(t, "/etc/hostname", files+"/leak") },
			"host-roles/r/files/leak is a link that points outside host-roles/r/files; " + regular},
		{"a relative link out", "leak", func(t *testing.T, dir, files string) {
			fixture.Write(t, dir+"/host-roles/r/x", "x")
			fixture.Link(t, "../x", files+"/leak")
		}, "points outside host-roles/r/files; " + regular},
		{"a directory that is a link out", "d/hostname", func(t *testing.T, _, files string) { fixture.Link(t, "/etc", files+"/d") },
			"host-roles/r/files/d/hostname is behind a link that points outside host-roles/r/files; put a directory in place of the link"},
		{"files is a link", "hostname", func(t *testing.T, _, files string) {
			fixture.Remove(t, files)
			fixture.Link(t, "/etc", files)
		}, "host-roles/r/files is a link; put a directory in its place"},
		{"files is a file", "x", func(t *testing.T, _, files string) {
			fixture.Remove(t, files)
			fixture.Write(t, files, "x")
		}, "host-roles/r/files is not a directory; put a directory in its place"},
		{"a link to itself", "l", func(t *testing.T, _, files string) { fixture.Link(t, "l", files+"/l") },
			"host-roles/r/files/l is a link that points to itself; " + regular},
		{"a link to nothing", "l", func(t *testing.T, _, files string) { fixture.Link(t, "gone", files+"/l") },
			"host-roles/r/files/l is a dangling link; " + regular},
		{"a sibling folder", "../files-evil/x", func(t *testing.T, dir, _ string) { fixture.Write(t, dir+"/host-roles/r/files-evil/x", "x") }, "without . or .. elements"},
		{"a directory", "d", func(t *testing.T, _, files string) { fixture.Write(t, files+"/d/x", "x") },
			"host-roles/r/files/d is a directory; name a file in it"},
		{"below a file", "x/y", func(t *testing.T, _, files string) { fixture.Write(t, files+"/x", "x") },
			"host-roles/r/files/x/y does not exist, because a part of its path is not a directory; " + put},
		{"a fifo", "p", func(t *testing.T, _, files string) {
			if err := syscall.Mkfifo(files+"/p", 0o644); err != nil {
				t.Fatal(err)
			}
		}, "host-roles/r/files/p is not a regular file; " + regular},
		{"a socket", "s", func(t *testing.T, _, files string) {
			if err := syscall.Mknod(files+"/s", syscall.S_IFSOCK|0o644, 0); err != nil {
				t.Fatal(err)
			}
		}, "host-roles/r/files/s is not a regular file; " + regular},
		{"for somebody else", "x", func(t *testing.T, _, files string) {
			fixture.Write(t, files+"/x", "x")
			if err := os.Chmod(files+"/x", 0); err != nil {
				t.Fatal(err)
			}
		}, "this user may not read host-roles/r/files/x (permission denied); let the user read it and search the directories above it, or run gyrum as one who may"},
		{"too large", "big", func(t *testing.T, _, files string) {
			fixture.Write(t, files+"/big", "")
			if err := os.Truncate(files+"/big", drift.MaxContentSize+1); err != nil {
				t.Fatal(err)
			}
		},
			"host-roles/r/files/big has 67108865 bytes, and a source has at most 67108864 (64 MiB); fetch the file with a resource of type download, or ship it in a Debian package"},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := withSource(t, c.source)
			files := filepath.Join(dir, "host-roles/r/files")
			if err := os.MkdirAll(files, 0o755); err != nil {
				t.Fatal(err)
			}
			if c.make != nil {
				c.make(t, dir, files)
			}
			var p *catalog.HostPlan
			var fs []catalog.Finding
			opened := fixture.Open(t, dir)
			withoutRoot(func() { p, fs = opened.Host("t") })
			if p != nil || len(fs) != 1 || fs[0].Rule != "R10" || !strings.HasSuffix(fs[0].String(), c.want) {
				t.Errorf("got %v, want %s", fixture.Lines(fs), c.want)
			}
		})
	}
}

// A link inside the folder is allowed. It gives one file two names.
func TestSourceLinkInside(t *testing.T) {
	dir := withSource(t, "b")
	fixture.Write(t, filepath.Join(dir, "host-roles/r/files/a"), "text")
	fixture.Link(t, "a", filepath.Join(dir, "host-roles/r/files/b"))
	if got := fixture.Plan(t, dir).Resources[0].Content.Size; got != 4 {
		t.Errorf("size %d", got)
	}
}

// A manifest is read through the catalog's root. So no link can make gyrum read a file outside the catalog with the
// rights of root.
func TestManifestLinkOut(t *testing.T) {
	secret := filepath.Join(t.TempDir(), "secret.yaml")
	fixture.Write(t, secret, "name: t\nroles: []\n")
	dir := fixture.NewCatalog(t, map[string]string{"host-roles/r.yaml": "role: r\nversion: 1\nresources: []\n", "hosts/a.yaml": "name: a\nroles: []\n"})
	fixture.Link(t, secret, filepath.Join(dir, "hosts/t.yaml"))
	if p, fs := fixture.Open(t, dir).Host("t"); p != nil {
		t.Errorf("read: %v", fixture.Lines(fs))
	}
}

// apt reads no source at all if one has a suite without components, or a folder with some.
func TestComponentsOfAnAptSource(t *testing.T) {
	for fields, want := range map[string]string{
		"suites: [bookworm]":                      "the suite bookworm has no components",
		"suites: [bookworm, ./], components: [a]": "./ is a directory, and a directory has no components",
		"suites: [bookworm], components: [main]":  "",
		"suites: [./]":                            "",
	} {
		dir := fixture.One(t, "  - {type: apt_source, path: /etc/apt/sources.list.d/a.sources, uris: ['http://h/a'], key: k.asc, "+fields+"}\n")
		fixture.Write(t, filepath.Join(dir, "host-roles/r/files/k.asc"), "-----BEGIN PGP PUBLIC KEY BLOCK-----\n\nAAAA\n-----END PGP PUBLIC KEY BLOCK-----\n")
		var said string
		for _, f := range fixture.Open(t, dir).Validate() {
			said += f.Message
		}
		if (want == "") != (said == "") || !strings.Contains(said, want) {
			t.Errorf("%s: %q", fields, said)
		}
	}
}
