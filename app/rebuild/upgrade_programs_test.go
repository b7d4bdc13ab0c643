package rebuild

import (
	"crypto/md5"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func decisionTexts(u *upgrade) (texts []string) {
	for _, d := range u.result.Decisions {
		texts = append(texts, d.Text)
	}
	return texts
}

func TestProgramsThatAnUpgradeBreaks(t *testing.T) {
	j := jobsIn(t, map[string]string{
		"/usr/bin/sh": "", "/usr/bin/last": "", "/usr/bin/python3.11": "", "/usr/bin/flock": "", "/var/log/old": "",
		"/usr/local/bin/compiled":      "\x7fELF",
		"/usr/local/bin/report":        "#!/usr/bin/python3.11\n",
		"/usr/local/bin/broken":        "#!/usr/bin/python2\n",
		"/opt/venv/pyvenv.cfg":         "",
		"/opt/venv/bin/pip":            "#!/usr/bin/python3.11\n",
		"/srv/bin/logins":              "#!/usr/bin/sh\nif LANG=C last -n 1; then :; fi\n",
		"/etc/crontab":                 "@daily root echo last >> /var/log/old # ; last\n@daily root /never/there\n",
		"/etc/cron.d/script":           "@daily root cd / && /srv/bin/logins\n",
		"/etc/cron.d/report":           "@daily root /usr/local/bin/report\n",
		"/etc/cron.d/ignored.dpkg-old": "@daily root last\n",
		"/etc/cron.daily/stats":        "#!/usr/bin/python3.11\n",
		"/etc/cron.daily/disabled":     "#!/usr/bin/python3.11\n",
		"/var/spool/cron/crontabs/app": "@daily flock /run/a /usr/bin/python3.11 -V\n",
	})
	if err := os.Chmod(j.root+"/etc/cron.daily/stats", 0o755); err != nil {
		t.Fatal(err)
	}
	before := j.programUses(nil)
	if err := errors.Join(os.Remove(j.root+"/usr/bin/last"), os.Remove(j.root+"/usr/bin/python3.11"), os.Remove(j.root+"/var/log/old")); err != nil {
		t.Fatal(err)
	}
	j.ask = func(...string) string { return "\tlibicuuc.so.72 => not found\n" }

	u := &upgrade{migration: toTrixie, result: &UpgradeReport{}}
	u.judgePrograms(before, j.programUses(nil))
	want := []string{
		"/etc/cron.d/report would fail: /usr/local/bin/report needs /usr/bin/python3.11, which does not exist",
		"/etc/cron.d/script would fail: the program last does not exist",
		"/etc/cron.daily/stats would fail: /etc/cron.daily/stats needs /usr/bin/python3.11, which does not exist",
		"/var/spool/cron/crontabs/app would fail: /usr/bin/python3.11 does not exist",
		"/usr/local/bin/compiled needs libicuuc.so.72, which is not installed",
	}
	if got := decisionTexts(u); !slices.Equal(got, want) {
		t.Errorf("got:\n%s", strings.Join(got, "\n"))
	}
}

func TestTheJobOfAPackageCountsOnlyIfItIsEdited(t *testing.T) {
	name := filepath.Join(t.TempDir(), "job")
	if err := os.WriteFile(name, []byte("text"), 0o644); err != nil {
		t.Fatal(err)
	}
	for shipped, want := range map[string]int{"text": 0, "other": 1} {
		u := &upgrade{result: &UpgradeReport{}}
		u.old.shipped = map[string]shippedFile{name: {md5: fmt.Sprintf("%x", md5.Sum([]byte(shipped)))}}
		u.judgePrograms([]programUse{{By: name, Program: "a"}}, []programUse{{By: name, Program: "a", Lacks: "gone"}})
		if got := decisionTexts(u); len(got) != want {
			t.Errorf("shipped as %q: got %q", shipped, got)
		}
	}
}

func FuzzProgramsOfAShellText(f *testing.F) {
	f.Add("A=1 flock /run/a '/usr/bin/b' | c $(d e) # f\n")
	f.Fuzz(func(t *testing.T, text string) {
		for _, program := range programsIn(text) {
			if !strings.Contains(text, program) || strings.HasPrefix(program, "-") {
				t.Errorf("%q has no program %q", text, program)
			}
		}
	})
}
