package discover

import "testing"

func TestApacheKeepsWhatWasDisabled(t *testing.T) {
	got, _ := surveyed(t, machine(t, withPackages(map[string]string{
		"/var/lib/dpkg/info/apache2.list":                     "/etc/apache2\n/etc/apache2/mods-available/mpm_event.load\n/etc/apache2/sites-available/000-default.conf\n/var/log/apache2\n",
		"/etc/apache2/mods-available/mpm_event.load":          "",
		"/etc/apache2/sites-available/000-default.conf":       "",
		"/etc/apache2/sites-available/shop.conf":              "ErrorLog ${APACHE_LOG_DIR}/shop/error.log\n",
		"/var/log/apache2/shop/error.log":                     "",
		"/var/lib/apache2/module/disabled_by_admin/mpm_event": "",
		"/var/lib/apache2/module/enabled_by_maint/purged":     "",
		"/var/lib/apache2/site/enabled_by_admin/000-default":  "", // its link was removed with rm
	}, "apache2")))
	for _, want := range []string{
		"apache2: directory [{path /var/log/apache2/shop}",
		"/etc/apache2/mods-enabled/mpm_event.load} {target ../mods-available/mpm_event.load} {state absent}",
		"/etc/apache2/sites-enabled/000-default.conf} {target ../sites-available/000-default.conf} {state absent}",
		"!purged", "!mpm_event.conf",
	} {
		inOrder(t, got, want)
	}
}
