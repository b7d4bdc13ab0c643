package mount

import (
	"os/exec"
	"path"
	"slices"
	"strings"
	"testing"

	"gyrum.ai/internal/format/unitfile"
	"gyrum.ai/internal/util/subpath"
)

const fstab = "# comment\r\nUUID=1\t/  ext4  errors=remount-ro 0 1\n/dev/b /srv/my\\040data/ xfs defaults 1 2 # disk\n\n#/dev/c /old ext4 defaults\nx /srv/a/b tmpfs"

func TestOnlyTheOwnLineChanges(t *testing.T) {
	for _, c := range []struct {
		at     string
		remove bool
		old    string
		new    string
	}{
		{"/srv/my data", false, "/dev/b /srv/my\\040data/ xfs defaults 1 2 #", "\\043a\\134b /srv/my\\040data t o 0 0 #"},
		{"/srv/my data", true, "/dev/b /srv/my\\040data/ xfs defaults 1 2 # disk\n", ""},
		{"/old", true, "", ""},
		{"/old", false, "b tmpfs", "b tmpfs\n\\043a\\134b /old t o 0 0\n"},
		{"/srv/a", false, "x /srv/a/b", "\\043a\\134b /srv/a t o 0 0\nx /srv/a/b"},
	} {
		e := &Entry{Device: `#a\b`, Path: c.at, Type: "t", Options: "o"}
		if c.remove {
			e = nil
		}
		if got, want := withEntry(fstab, c.at, e), strings.Replace(fstab, c.old, c.new, 1); got != want {
			t.Errorf("%s: got %q, want %q", c.at, got, want)
		}
	}
}

func FuzzFstab(f *testing.F) {
	f.Add(fstab, "srv/my data", "LABEL=a b")
	f.Add("a /b\\", "b\\040", "#\n")
	f.Fuzz(func(t *testing.T, text, at, device string) {
		e := Entry{Device: device, Path: path.Clean("/" + at), Type: "ext4", Options: "ro", Pass: 2}
		others := func(text string) (lines []string, own []Entry) {
			for _, found := range Entries(text) {
				if found.Path == e.Path {
					own = append(own, found)
				} else {
					lines = append(lines, found.String())
				}
			}
			return lines, own
		}
		before, own := others(text)
		if device == "" || len(own) > 1 {
			return
		}
		written := withEntry(text, e.Path, &e)
		after, own := others(written)
		if !slices.Equal(before, after) || len(own) != 1 || own[0].String() != e.String() || withEntry(written, e.Path, &e) != written {
			t.Fatalf("%q became %q", text, written)
		}
		if after, own = others(withEntry(written, e.Path, nil)); !slices.Equal(before, after) || len(own) != 0 {
			t.Fatalf("the removal from %q", written)
		}
	})
}

const mountinfo = `30 25 0:30 / /srv/hidden rw,relatime - tmpfs tmpfs rw
25 1 8:1 / / rw,relatime shared:1 - ext4 /dev/root rw,errors=remount-ro
31 25 8:2 / /srv rw,noatime - ext4 /dev/sda2 ro
32 31 0:32 / /srv/my\040data rw - tmpfs  rw
33 32 8:1 /var/a /srv/my\040data ro,nosuid master:1 - ext4 /dev/root rw
`

func TestTheVisibleMountCounts(t *testing.T) {
	all, err := parseTable(mountinfo)
	if err != nil {
		t.Fatal(err)
	}
	for at, want := range map[string]string{"/srv/hidden": "31", "/srv/my data/x": "33", "/srv2": "25", "/srv": "31"} {
		if got := all.holding(at); got == nil || got.id != want {
			t.Errorf("%s lies in %v, want %s", at, got, want)
		}
	}
	if all.at("/srv/hidden") != nil || !all.at("/srv").frozen() || all.at("/srv/my data").frozen() {
		t.Error("a hidden mount counts, or a read-only file system does not")
	}
}

func FuzzMountinfo(f *testing.F) {
	f.Add(mountinfo, "/srv/my data", "size=1%,ro,mode=0700")
	f.Add("1 2 0 / / r - a b c\n2 1 0 / / r - a b c\n", "/", `context="a,b",size=`)
	f.Fuzz(func(t *testing.T, text, at, list string) {
		all, _ := parseTable(text)
		m := all.holding(at)
		if m == nil {
			return
		}
		if !subpath.Within(at, m.path) {
			t.Fatalf("%q is not in %q", at, m.path)
		}
		o := parseOptions(list)
		o.differingFlags(m, options{})
		memory{1 << 30, 4096}.compareData(o.data, m)
		if lacks := parseOptions(strings.Join(m.options().everyFlag(options{}), ",")).differingFlags(m, options{}); lacks != nil {
			t.Fatalf("a mount differs from its own flags: %v", lacks)
		}
	})
}

// Users of Ansible and Salt reported most of these, as a remount on every run or as a change that went unnoticed.
func TestOptionsAreComparedAsTheKernelReportsThem(t *testing.T) {
	for _, c := range []struct{ declared, fstype, flags, super, lacks, unreported string }{
		{"defaults,nofail,_netdev,x-systemd.device-timeout=5,comment=cloudconfig", "ext4", "rw,relatime", "rw", "", ""},
		{"noatime,data=writeback,barrier=0,errors=remount-ro,acl", "ext4", "rw,noatime", "rw,nobarrier,errors=remount-ro,data=writeback", "", ""},
		{"auto,soft,retrans=10,nfsvers=3,tcp,nointr,bg", "nfs", "rw,relatime", "rw,vers=3,soft,proto=tcp,retrans=10,addr=10.0.0.1", "", ""},
		{"vers=4", "nfs4", "rw,relatime", "rw,vers=4.2", "", ""},
		{"nfsvers=3", "nfs4", "rw,relatime", "rw,vers=4.2", "nfsvers=3", ""},
		{"credentials=/etc/a,file_mode=644", "cifs", "rw,relatime", "rw,username=a,file_mode=0644", "", ""},
		{"port=2222,reconnect,allow_other", "fuse.sshfs", "rw,relatime", "rw,user_id=0,allow_other", "", "port=2222,reconnect"},
		{"subvol=@home,compress=zstd,discard", "btrfs", "rw,relatime", "rw,compress=zstd:3,discard=async,subvol=/@home", "", ""},
		{"size=1G,mode=0755,nr_inodes=1k", "tmpfs", "rw,relatime", "rw,size=1048576k,nr_inodes=1024,mode=755", "", ""},
		{"size=50%,mode=1777,uid=0", "tmpfs", "rw,relatime", "rw", "", ""},
		{"size=50%,size=1000", "tmpfs", "rw,relatime", "rw,size=4k", "", ""},
		{"size=25%,mode=700", "tmpfs", "rw,relatime", "rw", "size=25%,mode=700", ""},
		{"users,exec", "vfat", "rw,nosuid,nodev,relatime", "rw", "", ""},
		{"defaults,nodev,nosuid", "xfs", "rw,nosuid,nodev,noexec,relatime", "rw,attr2", "exec", ""},
		{"nodev,noexec", "xfs", "rw,nodev,relatime", "rw", "noexec", ""},
		{"defaults", "ext4", "rw,noatime", "ro,sync", "rw,async,relatime", ""},
		{"strictatime,rshared", "ext4", "rw", "rw", "rshared", ""},
		{"discard,data=ordered", "ext4", "rw,relatime", "rw,data=journal", "data=ordered", "discard"},
		{`context="a:b:s0:c1,c2"`, "ext4", "rw,relatime", `rw,context="a:b:s0:c1,c2"`, "", ""},
	} {
		m, o := &mounted{fstype: c.fstype, flags: c.flags, super: c.super}, parseOptions(c.declared)
		other, unreported := memory{1 << 32, 4096}.compareData(o.data, m)
		if lacks := strings.Join(append(o.differingFlags(m, options{}), other...), ","); lacks != c.lacks || strings.Join(unreported, ",") != c.unreported {
			t.Errorf("%s on %s: lacks %q, unreported %q", c.declared, c.fstype, lacks, unreported)
		}
	}
}

func TestEntriesThatDifferOnlyInSpelling(t *testing.T) {
	for pair, want := range map[string]bool{
		`UUID="1" /a ext4 nofail,noatime,rw|/dev/disk/by-uuid/1 /a/ ext4 defaults,noatime,nofail 0 0`: true,
		"h:/a/ /a nfs|h:/a /a nfs defaults":                       true,
		"a /a ext4 ro,rw|a /a ext4 rw,ro":                         false,
		"a /a ext4 discard,nodiscard|a /a ext4 nodiscard,discard": false,
		"a /a ext4 nofail|a /a ext4 defaults":                     false,
	} {
		if e := Entries(strings.Replace(pair, "|", "\n", 1)); e[0].same(e[1]) != want {
			t.Errorf("%s: want %t", pair, want)
		}
	}
}

func TestUnitNamesAreThoseOfSystemd(t *testing.T) {
	if _, err := exec.LookPath("systemd-escape"); err != nil {
		t.Skip("needs systemd-escape")
	}
	for _, p := range []string{"/srv/my data-1", "/.a/.b:c_ü"} {
		if out, err := exec.Command("systemd-escape", "--path", "--suffix=mount", p).Output(); err != nil || string(out) != unitName(p)+"\n" {
			t.Errorf("%s: %s, but systemd has %s (%v)", p, unitName(p), out, err)
		}
	}
}

func TestThePathsThatAServiceNames(t *testing.T) {
	const unit = "[Service]\n# ExecStart=/a\nDescription=/b\nExecStart=-/bin/app --data=/srv/d \\\n '/srv/e/'\nStateDirectory=app\nWorkingDirectory=-/srv/my data\n"
	var paths []string
	for _, s := range unitfile.Parse("app.service", []byte(unit)) {
		paths = append(paths, pathsIn(s)...)
	}
	for p, want := range map[string]bool{"/srv/d": true, "/srv/e": true, "/var/lib/app": true, "/srv/my data": true, "/a": false, "/b": false} {
		if slices.Contains(paths, p) != want {
			t.Errorf("%s in %q: want %t", p, paths, want)
		}
	}
}

func FuzzUnitSettings(f *testing.F) {
	f.Add("[Mount]\nOptions = a,\\\n b\n;What=c\n=\n")
	f.Fuzz(func(t *testing.T, text string) {
		for _, s := range unitfile.Parse("", []byte(text)) {
			if strings.Contains(s.Key+s.Value, "\n") || strings.HasPrefix(s.Key, "#") {
				t.Fatalf("%q has the setting %q", text, s)
			}
			pathsIn(s)
		}
	})
}
