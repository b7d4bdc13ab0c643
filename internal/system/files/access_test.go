package files_test

import (
	"testing"

	"gyrum.ai/engine/host/hosttest"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/fsys"
)

// A content is private if some user of the host cannot get at it, because of the file or of a directory on the way.
func TestPrivate(t *testing.T) {
	for _, w := range worlds(t, false) {
		w.dir("/open", 0o755)
		w.dir("/closed", 0o700)
		w.dir("/closed/open", 0o755)
		w.dir("/passable", 0o711)
		for _, dir := range []string{"/open", "/closed/open", "/passable"} {
			w.file(dir+"/f", "x", 0o644)
			w.file(dir+"/group", "x", 0o640)
			w.link(dir+"/l", "f")
		}
		w.link("/open/way", "../closed/open")
		for p, want := range map[string]bool{
			"/": false, "/open": false, "/closed": true, "/passable": true, // its names
			"/open/f": false, "/open/group": true, "/open/l": false,
			"/passable/f": false, "/passable/group": true,
			"/closed/open/f": true, "/closed/open/l": true, "/open/way/f": true, "/open/none": false, "/none/f": false,
		} {
			if s, err := w.Stat(p); s.Private != want || err != nil {
				t.Errorf("%s: %s: %v, %v", w.name, p, s.Private, err)
			}
		}
		for p, want := range map[string]bool{"/open/f": false, "/open/group": true, "/closed/open/f": true, "/open/way/f": true} {
			if raw, got, err := w.ReadWithAccess(p, 10); string(raw) != "x" || got != want || err != nil {
				t.Errorf("%s: reading %s: %q, %v, %v", w.name, p, raw, got, err)
			}
		}
	}
}

// An ACL can keep somebody out whom the mode lets in.
func TestPrivateByACL(t *testing.T) {
	fs := hosttest.NewFS(hosttest.NewPower())
	fs.AddFile("/d/f", "x", 0o644)
	fs.AddFile("/e/f", "x", 0o644)
	// Version 2; the owner may do everything, user 7 nothing, the group and others may read and pass.
	nobodyNamed7 := []byte("\x02\x00\x00\x00\x01\x00\x07\x00\xff\xff\xff\xff\x02\x00\x00\x00\x07\x00\x00\x00" +
		"\x04\x00\x05\x00\xff\xff\xff\xff\x10\x00\x05\x00\xff\xff\xff\xff\x20\x00\x05\x00\xff\xff\xff\xff")
	fs.SetAttributes("/d", map[string][]byte{fsys.ACLName: nobodyNamed7})
	fs.SetAttributes("/e/f", map[string][]byte{fsys.ACLName: nobodyNamed7})
	for _, p := range []string{"/d/f", "/e/f"} {
		_, private, err := files.Tree{FS: fs}.ReadWithAccess(p, 10)
		if s, serr := (files.Tree{FS: fs}).Stat(p); !private || !s.Private || err != nil || serr != nil {
			t.Errorf("%s: %v, %v, %v, %v", p, private, s.Private, err, serr)
		}
	}
}

// No link and no spelling leads over the fence, for reading or writing, also before the folder exists.
func TestFence(t *testing.T) {
	for _, w := range worlds(t, false) {
		w.dir("/srv/real", 0o700)
		w.file("/srv/real/key", "k", 0o600)
		w.dir("/var/lib", 0o755)
		w.dir("/etc/gyrum/secrets", 0o700)
		w.file("/etc/gyrum/prober.yaml", "", 0o644)
		w.link("/var/lib/gyrum", "/srv/real") // the state folder is elsewhere
		w.link("/home/l", "../var/lib")
		w.link("/home/c", "/var/cache")
		w.dir("/var/cache", 0o755)
		w.link("/home/e", "/etc")
		mounted := "/etc/gyrum/secrets"
		if w.root == "" { // as a bind mount would show it; real file systems have no second name for a folder
			mounted = "/srv/mounted"
			w.twin("/etc/gyrum/secrets", mounted)
		}
		w.Fence = w.NewFence("/srv/state")
		for _, p := range []string{
			mounted + "/x",
			"/var/lib/gyrum", "/var/lib/gyrum/key", "/srv/real", "/srv/real/key", "/srv/real/none/x", "/home/l/gyrum/key", "//home//l/./gyrum/key",
			"/home/c/gyrum", "/home/c/gyrum/x", "/home/e/gyrum/secrets", "/home/e/gyrum/secrets/x", "/home/e/gyrum/age.key", "/srv/state", "/srv/state/x",
		} {
			_, stat := w.Stat(p)
			_, _, exists := w.Exists(p)
			for what, err := range map[string]error{
				"check": w.CheckFence(p), "stat": stat, "exists": exists, "replace": w.Replace(p, nil, files.Owner{Mode: 0o644, UID: w.me, GID: w.group}),
				"chmod": w.Chmod(p, 0o777, fsys.KindDirectory), "make": w.MakeDirectory(p, files.Owner{Mode: 0o755, UID: w.me, GID: w.group}),
				"remove": w.Remove(p), "link": w.Link(p, "x", w.me, w.group, false),
			} {
				if err == nil || fault.Of(err).Code != fault.UnsafePath {
					t.Errorf("%s: %s %s: %v", w.name, what, p, err)
				}
			}
		}
		for _, p := range []string{"/home/e/gyrum", "/etc/gyrum/prober.yaml", "/srv/stately", "/var/lib/other"} {
			if _, err := w.Stat(p); err != nil || w.CheckFence(p) != nil {
				t.Errorf("%s: %s: %v", w.name, p, err)
			}
		}
	}
}
