package discover

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// withOddPlaces returns a machine with gyrum's directories, links into them, and names that are not UTF-8.
func withOddPlaces(t *testing.T, files map[string]string) Host {
	for _, name := range []string{
		"/var/lib/gyrum/runs/last.yaml", "/var/cache/gyrum/a.conf",
		"/etc/gyrum/secrets/token.conf", "/etc/gyrum/signers",
		"/srv/state/runs/last.yaml", "/srv/caf\xe9/menu.conf", "/srv/site/caf\xe9.html",
		"/proc/1/a.conf", "/dev/shm/a.conf",
	} {
		files[name] = "text\n"
	}
	h := machine(t, files)
	h.StateDir = "/srv/state"

	for link, target := range map[string]string{
		"/srv/to-state": "../var/lib/gyrum", "/srv/to-parent": "../var/lib",
		"/srv/to-root": "..", "/srv/to-proc": "../proc/1",
		"/srv/to-latin": "caf\xe9", "/srv/loop": "loop",
		"/srv/site/runs": "/var/lib/gyrum/runs", "/srv/to-moved": "state",
		"/srv/secret.conf": "../etc/gyrum/secrets/token.conf", "/srv/below": "below/more",
	} {
		err := errors.Join(os.MkdirAll(filepath.Dir(h.path(link)), 0o755), os.Symlink(target, h.path(link)))
		if err != nil {
			t.Fatal(err)
		}
	}
	return h
}

func TestAdoptFinishesWhateverAFileNames(t *testing.T) {
	paths := strings.Fields("/ /var /var/lib /etc /var/lib/gyrum /var/lib/gyrum/ " +
		"/var/lib/gyrum/runs /var/lib/gyrum/runs/last.yaml " +
		"/var/lib/gyrum/missing/x /var/lib/../lib//gyrum /var/cache/gyrum " +
		"/etc/gyrum /etc/gyrum/secrets /etc/gyrum/secrets/token.conf " +
		"/etc/gyrum/signers /srv/state /srv/state/runs/last.yaml " +
		"/proc /proc/1/a.conf /dev /dev/shm/a.conf /srv/caf\xe9/menu.conf " +
		"/srv/site /srv/site/runs /srv/to-state /srv/to-state/runs/last.yaml /srv/to-parent/gyrum /srv/to-root " +
		"/srv/to-root/var/lib/gyrum /srv/to-proc/a.conf /srv/to-latin/menu.conf " +
		"/srv/to-moved/runs /srv/loop /srv/loop/x " +
		"/srv/below /srv/secret.conf /srv/" + strings.Repeat("x", 5000))
	for file, form := range map[string]string{
		"/usr/local/bin/app":              "#!/bin/sh\ntar -cf - %s\n",
		"/etc/cron.d/backup":              "1 2 * * * root tar -cf - %s\n",
		"/etc/nginx/sites-enabled/www":    "server { root %s; }\n",
		"/etc/systemd/system/app.service": "[Service]\nWorkingDirectory=%[1]s\nExecStart=/usr/local/bin/app %[1]s\n",
	} {
		t.Run(filepath.Base(file), func(t *testing.T) {
			var text strings.Builder
			for _, path := range paths {
				fmt.Fprintf(&text, form, path)
			}
			m := must(Read(t.Context(), withOddPlaces(t, map[string]string{file: text.String()})))
			roles := adoptAll(t, m, Declared{}).Roles

			var got string
			for _, r := range roles {
				for _, x := range r.Resources {
					got += x.path() + " " + x.Text("target") + "\n"
				}
			}
			hasOwn := strings.Contains(got, "gyrum") || strings.Contains(got, "state")
			if hasOwn || !strings.Contains(got, file) || !strings.Contains(got, "/srv/site") {
				t.Errorf("the roles declare\n%s", got)
			}
		})
	}
}

func TestALinkThatNoManifestCanDeclareIsListed(t *testing.T) {
	h := machine(t, nil)
	links := map[string]string{
		"/etc/token": "gyrum/secrets/token", "/usr/local/runs": "/var/lib/gyrum/runs", "/etc/loop": "loop",
	}
	for link, target := range links {
		if err := os.Symlink(target, h.path(link)); err != nil {
			t.Fatal(err)
		}
	}

	s := adoptAll(t, must(Read(t.Context(), h)), Declared{})
	for link := range links {
		if !slices.ContainsFunc(s.Omitted, func(o Omission) bool { return o.What == link && o.Reason == Unsupported }) {
			t.Errorf("%s is not among %+v", link, s.Omitted)
		}
	}
}

func TestAUserIsAdoptedWithAnyComment(t *testing.T) {
	for comment, isDeclared := range map[string]bool{
		"Owner of the binary cache": true, "!!binary x": true, "J\u00fcrgen, Room #1,,": true,
		"${host} {{ x }}": true, " 'a\" ": true,
		"J\xfcrgen": false, "a\tb": false, "\x1b[1mbold": false,
	} {
		t.Run(fmt.Sprintf("%q", comment), func(t *testing.T) {
			users := "root:x:0:0::/root:/bin/bash\ndeploy:x:1000:1000:" + comment + ":/home/deploy:/bin/bash\n"
			m := must(Read(t.Context(), machine(t, map[string]string{"/etc/passwd": users})))
			s := adoptAll(t, m, Declared{})

			hasComment := func(x Resource) bool { return x.Text("comment") == comment }
			if !s.Declares("user:deploy") || (s.p.find(hasComment) != nil) != isDeclared {
				t.Errorf("the role is\n%s", s.p.roles[roleUsers].YAML())
			}
		})
	}
}

func TestACronJobMayHaveTheWordBinary(t *testing.T) {
	files := map[string]string{"/etc/cron.d/purge": "1 2 * * * root echo purge binary logs\n"}
	got, _ := proposed(t, machine(t, files), Declared{})
	if !strings.Contains(got, "type: cron_job") {
		t.Errorf("the manifests are\n%s", got)
	}
}

func TestAUnitIsAdoptedWithAnyDescription(t *testing.T) {
	for description, want := range map[string]string{
		"\u00fcber app": "\u00dcber app.", "J\xfcrgen's app": "J?rgen's app.",
	} {
		unit := "[Unit]\nDescription=" + description + "\n[Service]\nExecStart=/usr/local/bin/app\n"
		got, _ := proposed(t, machine(t, map[string]string{"/etc/systemd/system/app.service": unit}), Declared{})
		if !strings.Contains(got, "description: "+want) {
			t.Errorf("the manifests are\n%s", got)
		}
	}
}

func TestTheKeysOfAptKeyAreAdopted(t *testing.T) {
	const keyring = "/etc/apt/trusted.gpg"
	for content, isAdopted := range map[string]bool{"\x98\x33\x04a key": true, "": false} {
		m := must(Read(t.Context(), machine(t, map[string]string{keyring: content, keyring + "~": content})))
		s := adoptAll(t, m, Declared{})
		if s.Declares("file:"+keyring) != isAdopted || s.Declares("file:"+keyring+"~") || !s.Covers(keyring) {
			t.Errorf("with %q, the roles declare %v", content, s.paths)
		}
	}
}
