package host_test

import (
	"fmt"
	"strings"
	"testing"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/util/canonical"
)

// The user www-data owns the directory of an unpacked archive, and can replace the list of its contents and each file.
func TestAnUnpackedArchiveOfAUser(t *testing.T) {
	const archive = "6809dd0b3ec45fd6e992c19071d6b5253aed3ead7bf0686885a51d85c6643c66"
	line := func(mode, name, text string) string {
		return fmt.Sprintf("%s %d \"%s\" %q\n", mode, len(text), strings.TrimPrefix(canonical.Digest([]byte(text)), "sha256:"), name)
	}
	for name, c := range map[string]struct {
		uid     uint32 // of the list
		list    string
		found   string
		changed string
	}{
		"as it was":           {0, archive + "\n" + line("0644", "app", "old"), "match", ""},
		"another size":        {0, archive + "\n" + line("0644", "app", "older"), "differs", "app"},
		"another content":     {0, archive + "\n" + line("0644", "app", "new"), "differs", "app"},
		"a named pipe":        {0, archive + "\n" + line("0644", "pipe", ""), "differs", "pipe"},
		"the user's own list": {33, archive + "\n" + line("0644", "app", "old"), "differs", ".gyrum-download"},
		"a file elsewhere":    {0, archive + "\n" + line("0600", "../../etc/private", "secret"), "differs", ".gyrum-download"},
		"no name":             {0, archive + "\nx", "differs", ".gyrum-download"},
		"another archive":     {0, "x\n", "differs", ""},
	} {
		s := newStage(t, declare(`{"type":"download","id":"download:/opt/app","path":"/opt/app","url":"http://h/a","unpack":true,"sha256":"`+archive+`"}`))
		s.fs.AddDir("/opt", 0o755, 0, 0)
		s.fs.AddDir("/opt/app", 0o755, 33, 33)
		s.fs.Add("/opt/app/app", fsys.Info{Kind: fsys.KindFile, Mode: 0o644, UID: 33, GID: 33}, "old")
		s.fs.Add("/opt/app/pipe", fsys.Info{Kind: fsys.KindFIFO, Mode: 0o644, UID: 33, GID: 33}, "")
		s.fs.Add("/opt/app/.gyrum-download", fsys.Info{Kind: fsys.KindFile, Mode: 0o644, UID: c.uid, GID: c.uid}, c.list)
		s.fs.AddFile("/etc/private", "secret", 0o600)
		want := `{"found":"` + c.found + `"}`
		if c.changed != "" {
			want = `{"changed":"` + c.changed + `","found":"` + c.found + `"}`
		}
		if got := s.ask("download_state", `{"id":"download:/opt/app"}`); got != want {
			t.Errorf("%s: got %s, want %s", name, got, want)
		}
	}
}

// Without its list, nobody would know that gyrum has unpacked a directory, and could remove the rest.
func TestAnInterruptedRemovalGoesOn(t *testing.T) {
	absent := declare(`{"type":"download","id":"download:/opt/app","path":"/opt/app","state":"absent","unpack":true}`)
	for cut := range 30 {
		s := newStage(t, absent)
		for _, dir := range []string{"/opt", "/opt/app", "/opt/app/bin"} {
			s.fs.AddDir(dir, 0o755, 0, 0)
		}
		list := "digest for 0:0 serial=1 0755=\"bin\"\n"
		for _, name := range []string{".gitignore", "bin/app", "run"} {
			s.fs.AddFile("/opt/app/"+name, "", 0o644)
			list += fmt.Sprintf("0644 0 \"sum\" %q\n", name)
		}
		s.fs.AddFile("/opt/app/.gyrum-download", list, 0o644)

		s.power.Cut(cut)
		s.do("download_remove", `{"path":"/opt/app"}`)
		s.power.Restore()
		s.begin(absent)
		s.want(s.do("download_remove", `{"path":"/opt/app"}`), "{}")
	}
}

// A file can appear after the plan.
func TestTheRemovalOfAnArchiveSparesOtherFiles(t *testing.T) {
	s := newStage(t, declare(`{"type":"download","id":"download:/opt/app","path":"/opt/app","state":"absent"}`))
	s.fs.AddDir("/opt", 0o755, 0, 0)
	s.fs.AddDir("/opt/app", 0o755, 0, 0)
	s.fs.AddFile("/opt/app/.gyrum-download", "digest for 0:0 serial=1\n", 0o644)
	s.fs.AddFile("/opt/app/data", "rows", 0o644)

	got := s.do("download_remove", `{"path":"/opt/app"}`)
	if !strings.Contains(got, `"busy"`) {
		t.Errorf("got %s", got)
	}
}

// A user can put large files at every managed path in /tmp. Their copies must not fill the disk.
func TestKeptContentsHaveALimit(t *testing.T) {
	const files, size = 70, 4 << 20
	var all []drift.Resource
	for i := range files {
		all = append(all, declare(fmt.Sprintf(`{"type":"file","id":"file:/tmp/%[1]d","path":"/tmp/%[1]d","content":"x"}`, i)))
	}
	s := newStage(t, all...)
	s.fs.AddDir("/tmp", 0o1777, 0, 0)
	for i, r := range all {
		p := fmt.Sprint("/tmp/", i)
		s.fs.Add(p, fsys.Info{Kind: fsys.KindFile, Mode: 0o644, UID: 33, GID: 33}, strings.Repeat(string(rune('0'+i)), size))
		s.want(s.do("file_replace", replace(r.ID, p, "0644", "root", "root")), `{}`)
	}
	root, err := s.fs.Root()
	for _, name := range []string{"var", "lib", "gyrum", "contents"} {
		if err == nil {
			root, err = root.OpenDir(name)
		}
	}
	if err != nil {
		t.Fatal(err)
	}
	if kept, err := root.Names("", files); err != nil || len(kept) != 64 {
		t.Errorf("%d copies were kept, %v", len(kept), err)
	}
}

// What a resource manages is declared, whatever name it has in the manifest, and also if the resource declares no path.
func TestWhatIsDeclaredByAnotherName(t *testing.T) {
	const key = "AAAAC3NzaC1lZDI1NTE5AAAAIJlQ0b8dbOFPBmXAGbSsW2XK0UeTgxQoVvAmeGxGZ3rJ"
	s := newStage(t,
		declare(`{"type":"directory","id":"directory:/run/app","path":"/run/app","only_declared":true}`),
		declare(`{"type":"file","id":"file:/var/run/app/a","path":"/var/run/app/a","content":""}`),
		declare(`{"type":"directory","id":"directory:/root/.ssh","path":"/root/.ssh","only_declared":true}`),
		declare(`{"type":"ssh_key","id":"ssh_key:root#me","user":"root","name":"me","key":"ssh-ed25519 `+key+` me"}`))
	s.fs.AddFile("/etc/passwd", "root:x:0:0::/root:\n", 0o644)
	s.fs.AddDir("/run/app", 0o755, 0, 0)
	s.fs.AddDir("/var", 0o755, 0, 0)
	s.fs.AddLink("/var/run", "/run", 0)
	s.fs.AddDir("/root", 0o755, 0, 0)
	s.fs.AddDir("/root/.ssh", 0o755, 0, 0)
	for _, name := range []string{"/run/app/a", "/run/app/b", "/root/.ssh/authorized_keys", "/root/.ssh/id"} {
		s.fs.AddFile(name, "", 0o644)
	}
	s.want(s.ask("undeclared_entries", `{"path":"/run/app"}`), `{"names":["b"]}`)
	s.want(s.ask("undeclared_entries", `{"path":"/root/.ssh"}`), `{"names":["id"]}`)
}
