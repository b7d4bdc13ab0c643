package files_test

import (
	"slices"
	"strings"
	"testing"

	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/fsys"
)

// Two users without rights, and a group that alice is in.
const (
	alice, bob = 1000, 1001
	team       = 50
)

func (w *world) owned(p, kind string, uid, mode uint32) {
	w.add(p, fsys.Info{Kind: kind, Mode: mode, UID: uid, GID: uid}, "text")
}

// places adds the folders in which the tests below plant something.
func (w *world) places() {
	w.owned("/etc", fsys.KindDirectory, 0, 0o755)
	w.owned("/tmp", fsys.KindDirectory, 0, 0o1777)
	w.owned("/tmp/d", fsys.KindDirectory, 0, 0o755)
	w.add("/team", fsys.Info{Kind: fsys.KindDirectory, Mode: 0o2775, GID: team}, "")
	w.owned("/team/d", fsys.KindDirectory, 0, 0o755)
	w.owned("/home", fsys.KindDirectory, 0, 0o755)
	w.owned("/home/alice", fsys.KindDirectory, alice, 0o755)
}

// stat returns what is at a path.
func (w *world) stat(t *testing.T, p string) files.Stat {
	t.Helper()
	s, err := w.Stat(p)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// If another user could have a file open, or could have put it there, its owner and mode must not change. Replace makes
// a new file.
func TestAFileThatAnotherUserCouldHaveOpen(t *testing.T) {
	for _, c := range []struct {
		path      string
		uid, mode uint32 // of the file
		to        uint32 // its new owner
		keeps     bool
	}{
		{"/etc/f", 0, 0o600, 0, true},
		{"/etc/f", 0, 0o644, alice, true},
		{"/etc/f", 0, 0o666, 0, false},
		{"/etc/f", 0, 0o664, 0, false}, // an ACL could be behind the group's bit
		{"/etc/f", alice, 0o600, alice, true},
		{"/etc/f", alice, 0o600, 0, false},
		{"/etc/f", alice, 0o600, bob, false},
		{"/tmp/f", alice, 0o644, 0, false},
		{"/tmp/f", 0, 0o644, 0, false}, // a user could have made it, and gave it away
		{"/tmp/f", alice, 0o644, alice, false},
		{"/tmp/d/f", 0, 0o644, 0, false},
		{"/team/f", 0, 0o600, 0, false},
		{"/team/d/f", 0, 0o600, 0, false},
		{"/home/alice/f", alice, 0o600, alice, true},
		{"/home/alice/f", alice, 0o666, alice, false},
		{"/home/alice/f", alice, 0o600, 0, false},
		{"/home/alice/f", 0, 0o600, 0, false},
		{"/home/alice/f", 0, 0o600, alice, false},
		{"/home/alice/f", bob, 0o600, alice, false},
	} {
		for _, w := range worlds(t, true) {
			w.places()
			w.owned(c.path, fsys.KindFile, c.uid, c.mode)
			before := w.stat(t, c.path)
			if foreign, err := w.Foreign(c.path, c.to); err != nil || foreign == c.keeps {
				t.Errorf("%s: %+v: foreign %v, %v", w.name, c, foreign, err)
			}
			err := w.Chown(c.path, files.Owner{Mode: 0o640, UID: c.to, GID: c.to}, fsys.KindFile)
			if (err == nil) != c.keeps || err != nil && fault.Of(err).Code != fault.UnsafePath {
				t.Errorf("%s: %+v: %v", w.name, c, err)
			}
			if after := w.stat(t, c.path); after.Ino != before.Ino || !c.keeps && after.Info != before.Info {
				t.Errorf("%s: %+v: %+v became %+v", w.name, c, before, after)
			}
			if err := w.Replace(c.path, nil, files.Owner{Mode: 0o640, UID: c.to}); err != nil || w.stat(t, c.path).Ino == before.Ino {
				t.Errorf("%s: %+v was not replaced: %v", w.name, c, err)
			}
		}
	}
}

// In his own folder, a user could have made a hard link to his file anywhere, and somebody else could use that.
func TestALinkedFileOfAUser(t *testing.T) {
	for _, w := range worlds(t, true) {
		w.places()
		w.owned("/home/alice/f", fsys.KindFile, alice, 0o600)
		w.twin("/home/alice/f", "/home/alice/twin")
		if err := w.Chmod("/home/alice/f", 0o644, fsys.KindFile); err == nil || fault.Of(err).Code != fault.UnsafePath {
			t.Errorf("%s: %v", w.name, err)
		}
	}
}

// A directory cannot be copied. It keeps its place if nobody gains by that. Otherwise an empty one is replaced, and any
// other is refused.
//
// Security claim: If a user could have moved a directory that is not world-readable to a managed
// path, gyrum does not change its owner or widen its mode. It deletes the contents only if that
// user could have deleted them too.
func TestADirectoryThatAnotherUserPutThere(t *testing.T) {
	const keeps, remade, refused = "keeps", "remade", "refused"
	for _, c := range []struct {
		path      string
		uid, mode uint32
		to        files.Owner
		full      string // what becomes of it if there is something in it
		empty     string
	}{
		{"/etc/x", 0, 0o700, files.Owner{Mode: 0o755}, keeps, keeps},
		{"/etc/x", alice, 0o700, files.Owner{Mode: 0o755}, keeps, keeps}, // only root can have put it there
		{"/tmp/x", 0, 0o700, files.Owner{Mode: 0o755, UID: alice}, keeps, keeps},
		{"/tmp/x", alice, 0o700, files.Owner{Mode: 0o755, UID: alice, GID: alice}, keeps, keeps},
		{"/tmp/x", alice, 0o755, files.Owner{Mode: 0o755}, refused, remade},
		{"/tmp/x", alice, 0o755, files.Owner{Mode: 0o700, UID: bob}, refused, remade},
		{"/team/x", 0, 0o700, files.Owner{Mode: 0o755}, refused, remade},
		{"/team/x", 0, 0o700, files.Owner{Mode: 0o700, UID: alice}, refused, remade},
		{"/team/x", 0, 0o755, files.Owner{Mode: 0o700}, keeps, keeps},              // nobody gets more
		{"/team/x", 0, 0o755, files.Owner{Mode: 0o2775, UID: alice}, keeps, keeps}, // there is nothing private in it
		{"/team/x", alice, 0o755, files.Owner{Mode: 0o755}, refused, remade},
		{"/team/d/x", 0, 0o700, files.Owner{Mode: 0o755}, refused, remade},
		{"/home/alice/x", alice, 0o700, files.Owner{Mode: 0o755, UID: alice, GID: alice}, keeps, keeps},
		{"/home/alice/x", 0, 0o700, files.Owner{Mode: 0o755}, refused, remade},
		{"/home/alice/x", 0, 0o700, files.Owner{Mode: 0o700, UID: alice, GID: alice}, refused, remade},
		{"/home/alice/x", alice, 0o755, files.Owner{Mode: 0o755}, refused, remade},
	} {
		for _, w := range worlds(t, true) {
			for i, want := range []string{c.full, c.empty} {
				p := c.path + []string{"full", "empty"}[i]
				if i == 0 {
					w.places()
				}
				w.owned(p, fsys.KindDirectory, c.uid, c.mode)
				if i == 0 {
					w.owned(p+"/inside", fsys.KindFile, 0, 0o644)
				}
				before, old := w.stat(t, p), w.pin(t, p) // while it is open, no other directory gets its number
				if err := w.Refused(p, c.to); (err != nil) != (want == refused) {
					t.Errorf("%s: %s of %d, mode %04o, to %+v: a check says %v, want %s", w.name, p, c.uid, c.mode, c.to, err, want)
				}
				err := w.Chown(p, c.to, fsys.KindDirectory)
				after, got := w.stat(t, p), remade
				switch {
				case err != nil && fault.Of(err).Code == fault.UnsafePath && after.Info == before.Info:
					got = refused
				case after.Same(before.Info):
					got = keeps
				}
				if got != want || got != refused && (err != nil || after.Mode != c.to.Mode || after.UID != c.to.UID) {
					t.Errorf("%s: %s of %d, mode %04o, to %+v: %s, %+v, %v; want %s", w.name, p, c.uid, c.mode, c.to, got, after, err, want)
				}
				old.Close()
			}
		}
	}
}

// acl returns an ACL that gives alice these permissions. The file's group has none.
func acl(perm byte) []byte {
	b := []byte{2, 0, 0, 0}
	for _, e := range [][2]byte{{1, 6}, {2, perm}, {4, 0}, {16, 7}, {32, 0}} {
		id := []byte{0xff, 0xff, 0xff, 0xff}
		if e[0] == 2 {
			id = []byte{alice & 0xff, alice >> 8, 0, 0}
		}
		b = append(append(b, e[0], 0, e[1], 0), id...)
	}
	return b
}

// pin opens the inode at a path.
func (w *world) pin(t *testing.T, p string) fsys.Node {
	t.Helper()
	dir, err := w.FS.WritableRoot()
	names := splitPath(p)
	for _, name := range names[:len(names)-1] {
		if err == nil {
			dir, err = dir.OpenWritable(name)
		}
	}
	if err != nil {
		t.Fatal(err)
	}
	node, err := dir.Pin(names[len(names)-1])
	if err != nil {
		t.Fatal(err)
	}
	return node
}

// has lists the names of the extended attributes at a path, except the labels of the kernel.
func (w *world) has(t *testing.T, p string) string {
	t.Helper()
	node := w.pin(t, p)
	defer node.Close()
	attrs, err := node.Attributes()
	if err != nil {
		t.Fatal(err)
	}
	var out []string
	for name := range attrs {
		if !strings.HasPrefix(name, "security.") {
			out = append(out, name)
		}
	}
	slices.Sort(out)
	return strings.Join(out, " ")
}

func TestAttributesComeOnlyFromRoot(t *testing.T) {
	const both = "system.posix_acl_access user.note"
	for _, w := range worlds(t, true) {
		w.places()
		for _, c := range []struct {
			path string
			uid  uint32
			want string
		}{
			{"/etc/f", 0, both},
			{"/etc/alices", alice, ""},
			{"/tmp/f", 0, ""},
			{"/tmp/d/f", 0, ""},
			{"/team/f", 0, ""},
			{"/home/alice/f", alice, ""},
			{"/home/alice/roots", 0, ""},
		} {
			w.owned(c.path, fsys.KindFile, c.uid, 0o600)
			w.attributes(c.path, map[string][]byte{fsys.ACLName: acl(6), "user.note": []byte("x")})
			if err := w.Replace(c.path, []byte("new"), files.Owner{Mode: 0o640, UID: c.uid}); err != nil {
				t.Fatal(err)
			}
			if got := w.has(t, c.path); got != c.want {
				t.Errorf("%s: %s has %q, want %q", w.name, c.path, got, c.want)
			}
			if s := w.stat(t, c.path); s.Mode != 0o640 {
				t.Errorf("%s: %s has mode %04o", w.name, c.path, s.Mode)
			}
		}
	}
}

// What gyrum makes has exactly the declared access, whatever ACL a folder has for what is made in it.
func TestADefaultACLGivesNothing(t *testing.T) {
	for _, w := range worlds(t, true) {
		w.places()
		w.attributes("/etc", map[string][]byte{fsys.DefaultACLName: acl(7)})
		if err := w.Replace("/etc/f", []byte("new"), files.Owner{Mode: 0o660}); err != nil {
			t.Fatal(err)
		}
		if err := w.MakeDirectory("/etc/d", files.Owner{Mode: 0o775}); err != nil {
			t.Fatal(err)
		}
		for _, p := range []string{"/etc/f", "/etc/d"} {
			if got := w.has(t, p); got != "" {
				t.Errorf("%s: %s has %s", w.name, p, got)
			}
		}
	}
}

// A user gives himself access to his folder before root takes it.
func TestAnACLOfTheOldOwner(t *testing.T) {
	for _, w := range worlds(t, true) {
		w.places()
		w.owned("/etc/d", fsys.KindDirectory, alice, 0o700)
		w.attributes("/etc/d", map[string][]byte{fsys.ACLName: acl(7), fsys.DefaultACLName: acl(7)})
		if err := w.Chown("/etc/d", files.Owner{Mode: 0o775}, fsys.KindDirectory); err != nil {
			t.Fatal(err)
		}
		if got, s := w.has(t, "/etc/d"), w.stat(t, "/etc/d"); got != "" || s.Mode != 0o775 || s.UID != 0 {
			t.Errorf("%s: it has %q and %+v", w.name, got, s)
		}
	}
}

// An edited file gives nobody more than the old one with its ACL, and a file that was moved in is not edited.
func TestPermissionsOfAnEditedFile(t *testing.T) {
	for _, w := range worlds(t, true) {
		w.places()
		for _, c := range []struct {
			path      string
			uid, want uint32
		}{
			{"/etc/f", 0, 0o670}, // the ACL stays
			{"/home/alice/f", alice, 0o600},
			{"/tmp/f", alice, 0o600},
			{"/home/alice/roots", 0, 0},
		} {
			w.owned(c.path, fsys.KindFile, c.uid, 0o670)
			w.attributes(c.path, map[string][]byte{fsys.ACLName: acl(6)})
			text, o, err := w.ReadToEdit(c.path, 100)
			if c.want == 0 {
				if err == nil || fault.Of(err).Code != fault.UnsafePath {
					t.Errorf("%s: %s: %v", w.name, c.path, err)
				}
				continue
			}
			if err != nil || string(text) != "text" || o != (files.Owner{Mode: c.want, UID: c.uid, GID: c.uid}) {
				t.Errorf("%s: %s: %q, %04o %+v, %v", w.name, c.path, text, o.Mode, o, err)
			}
		}
		if _, _, err := w.ReadToEdit("/etc/f", 3); err == nil {
			t.Errorf("%s: more than the limit was read", w.name)
		}
	}
}

// Root often writes authorized_keys into a user's directory without giving it away. An undo must be able to bring that file back.
func TestAFileInAnotherUsersDirectoryCanBeRestored(t *testing.T) {
	for _, w := range worlds(t, true) {
		w.places()
		w.owned("/home/alice/roots", fsys.KindFile, 0, 0o644)
		var text strings.Builder
		o, err := w.CopyToRestore("/home/alice/roots", &text, 100)
		if err != nil || text.String() != "text" || o != (files.Owner{Mode: 0o644}) {
			t.Errorf("%s: %q, %+v, %v", w.name, text.String(), o, err)
		}
		w.owned("/home/alice/program", fsys.KindFile, 0, 0o4755)
		if _, err := w.CopyToRestore("/home/alice/program", &text, 100); err == nil || fault.Of(err).Code != fault.UnsafePath {
			t.Errorf("%s: a set-id program: %v", w.name, err)
		}
	}
}
