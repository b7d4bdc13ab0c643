package discover

import "testing"

func TestAFileThatSeveralServicesReadComesBeforeThem(t *testing.T) {
	h := machine(t, map[string]string{
		"/etc/nginx/nginx.conf":           "ssl_certificate /etc/ssl/certs/office.crt;\nssl_certificate_key /etc/ssl/office/office.key;\nssl_dhparam /etc/ssl/own.pem;\n",
		"/etc/systemd/system/app.service": "[Service]\nExecStart=/usr/local/bin/app /etc/ssl/certs/office.crt /etc/ssl/office/office.key\n",
		"/etc/ssl/certs/office.crt":       "certificate\n", "/etc/ssl/office/office.key": "key\n", "/etc/ssl/own.pem": "parameters\n",
	})
	s := adoptAll(t, readMachine(t, h), Declared{})
	expectParts(t, string(roleNamed(t, s, roleShared).YAML()), "office.crt", "office.key", "path: /etc/ssl/office}", "!own.pem", "!requires")
	expectParts(t, string(roleNamed(t, s, "nginx").YAML()), "requires: [shared-files]", "name: nginx.service", "file:/etc/ssl/certs/office.crt")
	expectParts(t, string(roleNamed(t, s, "app").YAML()), roleShared, "name: app.service", "!nginx")
}

func TestASharedFileInAPackagesDirectoryBringsThePackage(t *testing.T) {
	s := adoptAll(t, readMachine(t, machine(t, map[string]string{
		"/etc/nginx/nginx.conf":           "ssl_certificate /etc/nginx/office.crt;\n",
		"/etc/systemd/system/app.service": "[Service]\nExecStart=/usr/local/bin/app -c /etc/app.conf\n",
		"/etc/app.conf":                   "certificate /etc/nginx/office.crt\n",
		"/etc/nginx/office.crt":           "certificate\n",
	})), Declared{})
	expectParts(t, string(roleNamed(t, s, roleShared).YAML()), "office.crt", "{type: package, name: nginx}", "!requires")
	expectParts(t, string(roleNamed(t, s, "nginx").YAML()), "requires: [shared-files]", "{type: package, name: nginx}", "name: nginx.service")
}
