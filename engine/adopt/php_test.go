package adopt

import "testing"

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
