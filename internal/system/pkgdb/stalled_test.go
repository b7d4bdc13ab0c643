package pkgdb

import (
	"cmp"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

func TestStalledListsAreToldFromAQuietRepository(t *testing.T) {
	const (
		old      = "Codename: x-security\n"
		expiring = old + "Valid-Until: Sat, 02 Jan 2021 10:00:00 UTC\n"
		newer    = old + "Version: 2\n"
	)
	// The numbers are ages in days.
	for name, c := range map[string]struct {
		settings, local, remote   string
		list, attempt, remoteDate int
		want                      string
	}{
		"recent":              {local: old, list: 3},
		"unreachable":         {local: old, list: 5, want: "cannot be reached"},
		"not set to update":   {settings: "interval='0'", local: old, list: 40},
		"switched off":        {settings: "enable='0'\ninterval='1'", local: old, list: 40},
		"weekly":              {settings: "interval='7'", local: old, list: 9},
		"weekly and late":     {settings: "interval='168h'", local: old, list: 11, want: "cannot be reached"},
		"quiet":               {local: old, remote: old, list: 40},
		"news since the run":  {local: old, remote: newer, list: 40, attempt: 1},
		"refused by apt":      {local: old, remote: newer, list: 40, remoteDate: 1, want: "latest"},
		"refused and expired": {local: expiring, remote: newer, list: 40, attempt: 1, want: "latest"},
		"no runs":             {local: old, remote: newer, list: 40, attempt: 40, want: "latest"},
		"frozen mirror":       {local: expiring, remote: expiring, list: 40, want: "expired on 2021-01-02"},
		"never arrived":       {remote: old, want: "apt has none"},
	} {
		d := Dpkg{Root: t.TempDir()}
		now := time.Now()
		write := func(file, text string, age int) {
			err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o755), os.WriteFile(file, []byte(text), 0o644),
				os.Chtimes(file, time.Time{}, now.AddDate(0, 0, -age)))
			if err != nil {
				t.Fatal(err)
			}
		}
		write(d.Root+attemptStamp, "", c.attempt)
		write(d.Root+"/var/lib/apt/lists/a_dists_x_InRelease", "Codename: x\n", 60)
		write(d.Root+"/var/lib/apt/lists/a_dists_x_main_Packages", "", 60)
		if c.local != "" {
			write(d.Root+"/var/lib/apt/lists/a_dists_x-security_InRelease", c.local, c.list)
		}

		run := func(argv ...string) string {
			switch argv[0] {
			case "apt-config":
				return cmp.Or(c.settings, "interval='1'")
			case "apt-get":
				return "'http://a/dists/x/InRelease' a_dists_x_InRelease 0 \n" +
					"'http://me:token@a/dists/x-security/InRelease' a_dists_x-security_InRelease 0 \n"
			}
			if strings.Contains(strings.Join(argv, " "), "token") {
				t.Errorf("the password is in %q", argv)
			}
			if c.remote != "" {
				write(argv[len(argv)-1], c.remote, c.remoteDate)
			}
			return ""
		}

		got := d.StalledLists(run, now)
		if len(got) != min(1, len(c.want)) || !strings.Contains(strings.Join(got, ""), c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func FuzzUpdateInterval(f *testing.F) {
	f.Add("enable='1'\ninterval='12h'")
	f.Fuzz(func(t *testing.T, settings string) {
		interval, isSet := updateInterval(settings)
		if isSet && interval < day {
			t.Errorf("%q: the daily job would run every %s", settings, interval)
		}
	})
}

func TestOnlyAutomaticUpdatesNeedASecurityRepository(t *testing.T) {
	const stable = "Origin: Debian\nVersion: 12.5\nCodename: x\n"
	for name, c := range map[string]struct {
		release, settings, otherSuite string
		isRemoved                     bool
		want                          string
	}{
		"stable":                  {release: stable, want: "x-security"},
		"only its point updates":  {release: strings.Replace(stable, "x", "x-updates", 1), want: "x-security"},
		"the suite of Debian 10":  {release: stable, otherSuite: "x/updates", want: "x-security"},
		"with the repository":     {release: stable, otherSuite: "x-security"},
		"unstable":                {release: "Origin: Debian\nCodename: sid\n"},
		"a private archive":       {release: "Origin: shop\nVersion: 1\nCodename: x\n"},
		"upgrades are off":        {release: stable, settings: "interval='0'"},
		"the daily job is off":    {release: stable, settings: "enable='0'\ninterval='1'"},
		"the program was removed": {release: stable, isRemoved: true},
	} {
		d := Dpkg{Root: t.TempDir()}
		files := map[string]string{
			"/var/lib/apt/lists/a_dists_x_InRelease": c.release,
			// A list stays until the next update, although its source is gone.
			"/var/lib/apt/lists/gone_InRelease": "Codename: x-security\n",
		}
		if !c.isRemoved {
			files["/usr/bin/unattended-upgrade"] = ""
		}
		for file, text := range files {
			err := errors.Join(os.MkdirAll(filepath.Dir(d.Root+file), 0o755),
				os.WriteFile(d.Root+file, []byte(text), 0o644))
			if err != nil {
				t.Fatal(err)
			}
		}

		answers := map[string]string{
			"apt-config": cmp.Or(c.settings, "interval='1'"),
			"apt-get": "'http://a/dists/x/InRelease' a_dists_x_InRelease 0 \n" +
				"'http://b/dists/" + cmp.Or(c.otherSuite, "vendor") + "/InRelease' b_InRelease 0 \n",
		}
		got := d.MissingSecuritySuite(func(argv ...string) string { return answers[argv[0]] })
		if got != c.want {
			t.Errorf("%s: got %q", name, got)
		}
	}
}
