package discover

import (
	"os"
	"slices"
	"testing"
	"time"
)

func TestPHPKeepsWhatWasDisabled(t *testing.T) {
	got, _ := surveyed(t, machine(t, withPackages(map[string]string{
		"/var/lib/dpkg/info/php-fpm.list":                        "/etc/php/8.2/fpm/conf.d\n",
		"/etc/php/8.2/mods-available/opcache.ini":                "; priority=10\n",
		"/etc/php/8.2/mods-available/ffi.ini":                    "",
		"/var/lib/php/modules/8.2/fpm/disabled_by_admin/opcache": "",
		"/var/lib/php/modules/8.2/fpm/enabled_by_maint/ffi":      "", // its link was removed with rm
		"/var/lib/php/modules/8.2/fpm/enabled_by_maint/purged":   "",
		"/var/lib/php/modules/8.2/cgi/disabled_by_admin/ffi":     "", // php-cgi is not installed
	}, "php-fpm")))
	for _, want := range []string{
		"/etc/php/8.2/fpm/conf.d/10-opcache.ini} {target /etc/php/8.2/mods-available/opcache.ini} {state absent}",
		"/etc/php/8.2/fpm/conf.d/20-ffi.ini} {target /etc/php/8.2/mods-available/ffi.ini} {state absent}",
		"!purged", "!/cgi/",
	} {
		inOrder(t, got, want)
	}
}

// phpHost has a site behind nginx and PHP-FPM. The files in changed are newer than the last reload of PHP-FPM.
func phpHost(t *testing.T, settings string, changed ...string) Host {
	h := withUnits(machine(t, withPackages(map[string]string{
		"/var/lib/dpkg/info/php8.2-fpm.list": "/etc/php/8.2/fpm/conf.d\n/lib/systemd/system/php8.2-fpm.service\n",
		"/usr/sbin/php-fpm8.2":               "",
		"/run/php/php8.2-fpm.pid":            "1\n",
		"/etc/php/8.2/fpm/conf.d/99.ini":     settings,
		"/etc/nginx/sites-enabled/www":       "root /var/www/shop;\n",
		"/var/www/shop/config.php":           "<?php\n",
		"/var/www/shop/lib/cart.php":         "<?php\n",
		"/var/www/shop/shop.css":             "p {}\n",
		"/etc/shop/local.php":                "<?php\n",
		"/usr/local/bin/report.php":          "<?php\n",
	}, "php8.2-fpm")), "php8.2-fpm.service FragmentPath=/lib/systemd/system/php8.2-fpm.service CanReload=yes")
	for i, path := range append([]string{"/run/php/php8.2-fpm.pid"}, changed...) {
		at := time.Now().Add(time.Duration(i+1) * time.Hour)
		err := os.Chtimes(h.path(path), at, at)
		if err != nil {
			t.Fatal(err)
		}
	}
	return h
}

func TestPHPFilesReloadTheServiceThatRunsThem(t *testing.T) {
	const fpm = "php8.2-fpm"
	expectReaders(t, phpHost(t, "a=1\n"), map[string]string{
		"/var/www/shop/config.php": fpm, "/var/www/shop/lib/cart.php": fpm, "/etc/shop/local.php": fpm,
		"/var/www/shop/shop.css": "", "/usr/local/bin/report.php": "",
	})
	_, text := accounted(t, phpHost(t, "a=1\n"))
	mustHave(t, text, "reload_on:\n      - file:/etc/php/**\n      - file:/etc/shop/**/*.php\n      - file:/var/www/**/*.php\n")
}

func TestANewerPHPFileNeedsAReloadOnlyIfPHPIgnoresIt(t *testing.T) {
	const config = "/var/www/shop/config.php"
	for _, c := range []struct {
		settings string
		changed  []string
		want     bool
	}{
		{";opcache.validate_timestamps=0\n", []string{config}, true},
		{"opcache.validate_timestamps = Off\n", []string{config}, false},
		{"a=1\n", []string{config, "/etc/php/8.2/fpm/conf.d/99.ini"}, false},
	} {
		_, roles := proposed(t, phpHost(t, c.settings, c.changed...), Declared{})
		got := slices.ContainsFunc(roles, func(r *Role) bool { return slices.Contains(r.UpToDate(), "systemd_unit:php8.2-fpm.service") })
		if got != c.want {
			t.Errorf("%q after a change of %v: up to date is %t", c.settings, c.changed, got)
		}
	}
}
