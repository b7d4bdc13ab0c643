package mounttab

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
)

const mountinfo = `25 1 8:1 /srv/my\040image / rw shared:1 master:2 - ext4 /dev/sda1 rw,seclabel
26 25 0:5 / /mnt/a\011b\134012 rw,nosuid - tmpfs  ro
27 25 0:6 / /mnt/share rw - cifs //nas/a\040b rw,unc=\\nas\a b
`

func TestParseInfo(t *testing.T) {
	mounts, err := ParseInfo(mountinfo)
	if err != nil || len(mounts) != 3 {
		t.Fatalf("got %+v, %v", mounts, err)
	}
	want := Mount{ID: 25, Parent: 1, Number: "8:1", Root: "/srv/my image", Path: "/", Type: "ext4", Source: "/dev/sda1",
		Options: "rw", SuperOptions: "rw,seclabel", Tags: []string{"shared:1", "master:2"}}
	if !reflect.DeepEqual(mounts[0], want) {
		t.Errorf("got %+v", mounts[0])
	}
	if m := mounts[1]; m.Path != "/mnt/a\tb\\012" || m.Source != "" || !m.Has("ro") || !m.Has("nosuid") || m.Has("suid") {
		t.Errorf("a mount without a source: %+v", m)
	}
	if m := mounts[2]; m.Source != "//nas/a b" || m.SuperOptions != `rw,unc=\\nas\a b` {
		t.Errorf("options with a space: %+v", m)
	}
	if got := Roots(mounts); !slices.Equal(got, []Origin{{"8:1", "/srv/my image"}}) {
		t.Errorf("roots: %q", got)
	}
}

func TestAMalformedLineIsAnErrorAndHidesNoOther(t *testing.T) {
	for _, line := range []string{"/dev/a / ext4 rw 0 0", "x 1 8:1 / / rw - ext4 a rw", "2 1 8:1 / / rw - ext4 a"} {
		mounts, err := ParseInfo(line + "\n" + mountinfo)
		if err == nil || !strings.Contains(err.Error(), "line 1 ") || len(mounts) != 3 {
			t.Errorf("%q: %d mounts, %v", line, len(mounts), err)
		}
	}
}

func TestParseFstab(t *testing.T) {
	entries, err := ParseFstab("# a b c\n\nUUID=1\t/srv/a\\040b/  ext4 ro 1 2 # old  disk\r\nsecret\ntmpfs /tmp")
	want := []Entry{
		{Device: "UUID=1", Path: "/srv/a b", Type: "ext4", Options: "ro", Dump: 1, Pass: 2, Comment: "# old disk", Index: 2},
		{Device: "tmpfs", Path: "/tmp", Type: "auto", Options: "defaults", Index: 4},
	}
	if !slices.Equal(entries, want) {
		t.Errorf("got %#v", entries)
	}
	if err == nil || err.Error() != "line 4 of /etc/fstab has no mount point" {
		t.Errorf("got the error %v", err)
	}
}

// Any text yields a mount or an error for each line, and any names survive the kernel's encoding.
func FuzzInfo(f *testing.F) {
	f.Add(mountinfo, "")
	f.Add("a - b\\040", "-")
	f.Fuzz(func(t *testing.T, text, source string) {
		mounts, err := ParseInfo(text)
		if complete := len(mounts) == len(slices.Collect(strings.Lines(text))); complete != (err == nil) {
			t.Errorf("%d mounts, and the error %v", len(mounts), err)
		}
		mounts, err = ParseInfo(fmt.Sprintf("2 1 0:1 / /%s rw - tmpfs %s rw\n", Escape(text), Escape(source)))
		if err != nil || len(mounts) != 1 || mounts[0].Path != "/"+text || mounts[0].Source != source {
			t.Errorf("got %+v, %v", mounts, err)
		}
	})
}

// An entry that is written and parsed again is the same.
func FuzzFstab(f *testing.F) {
	f.Add("a /b\\040c ext4 ro 1 2 # d\n\\043e /f/ #g\nh")
	f.Fuzz(func(t *testing.T, text string) {
		entries, _ := ParseFstab(text)
		for _, e := range entries {
			again, err := ParseFstab(strings.Repeat("\n", e.Index) + e.String())
			e.Comment = ""
			if err != nil || !slices.Equal(again, []Entry{e}) {
				t.Errorf("%#v became %#v, %v", e, again, err)
			}
		}
	})
}
