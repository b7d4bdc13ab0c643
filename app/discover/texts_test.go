package discover

import (
	"crypto/md5"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"gyrum.ai/internal/backend/postgres"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/manifest/document"
)

// catalogOf returns everything of some roles that would be committed, their notes, and their secrets by name.
func catalogOf(roles []*Role) (text, notes string, secrets map[string]string) {
	secrets = map[string]string{}
	for _, r := range roles {
		r.escapePlaceholders()
		text += string(r.YAML())
		for _, name := range slices.Sorted(maps.Keys(r.Files)) {
			text += string(r.Files[name])
		}
		notes += strings.Join(r.Notes, "\n") + "\n"
		for path, value := range r.Secrets {
			secrets[strings.TrimPrefix(path, SecretsDir+"/")] = string(value)
		}
	}
	return text, notes, secrets
}

func expectAll(t *testing.T, text string, wanted ...string) {
	t.Helper()
	for _, want := range wanted {
		if !strings.Contains(text, want) {
			t.Errorf("no %q in\n%s", want, text)
		}
	}
}

func readMachine(t *testing.T, h Host) *Machine {
	t.Helper()
	m, err := Read(t.Context(), h)
	if err != nil {
		t.Fatal(err)
	}
	return m
}

func makePrivate(t *testing.T, h Host, path string) {
	t.Helper()
	if err := os.Chmod(h.path(path), 0o600); err != nil {
		t.Fatal(err)
	}
}

// ship makes a text the package's version of nginx.conf.
func ship(t *testing.T, m *Machine, text string) {
	t.Helper()
	m.packages["nginx-common"].Conffiles["/etc/nginx/nginx.conf"] = fmt.Sprintf("%x", md5.Sum([]byte(text)))
	if err := os.WriteFile(m.host.path("/etc/nginx/nginx.conf.dpkg-dist"), []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
}

func TestOneValueIsOneSecret(t *testing.T) {
	const example = "# example 4f9c2a7be01d4c55\nmasterauth changeme\n"
	m := readMachine(t, machine(t, map[string]string{
		"/etc/nginx/nginx.conf":                      example + "requirepass k3/Jd8sQm\n",
		"/etc/default/app":                           "# ${secret:x}\nURL=redis://:k3%2FJd8sQm@db\nUSER=deploy\nDB_PASSWORD=deploy\n",
		"/etc/cron.d/flush":                          "0 2 * * * root date k3/Jd8sQm\n",
		"/etc/systemd/system/app.service.d/key.conf": "[Service]\nEnvironment=QUEUE=k3/Jd8sQm\n",
		"/etc/mixed.conf":                            "password = k3/Jd8sQm\nlicence = 7be01d4c554f9c2a\n",
	}))
	ship(t, m, example)
	text, notes, secrets := catalogOf(adoptAll(t, m, Declared{}).Roles)
	expectAll(t, text, example+"requirepass ${secret:nginx-requirepass}\n", "root date ${secret:nginx-requirepass|cron}\n", "requires: [nginx, tools, users]", "QUEUE=${secret:nginx-requirepass|systemd}\n",
		"# $${secret:x}\nURL=redis://:${secret:nginx-requirepass|url}@db\nUSER=deploy\nDB_PASSWORD=${secret:app-db-password}\n")
	expectAll(t, text, "password = ${secret:nginx-requirepass}\nlicence = ${secret:system-licence}\n")
	expectAll(t, notes, "app-db-password is an ordinary word")
	if len(secrets) != 3 || secrets["nginx-requirepass"] != "k3/Jd8sQm" || strings.Contains(text+notes, "Jd8sQm") || strings.Contains(text+notes, "7be01d4c554f") {
		t.Errorf("the secrets are %q, with\n%s%s", secrets, text, notes)
	}
}

func TestOtherPlacesOfAPasswordAreNamed(t *testing.T) {
	const encoded = "c2hvcDpYazdwUTJ2TG05UnQ0dw=="
	h := machine(t, map[string]string{
		"/etc/nginx/nginx.conf":    "requirepass Xk7pQ2vLm9Rt4w\n",
		"/etc/nginx/conf.d/a.conf": "fastcgi_param AUTH_TOKEN Xk7pQ2vLm9Rt4w;\n",
		"/etc/upstream.yml":        "basic: " + encoded + "\n",
		"/etc/ping.conf":           "url https://ping.example/c4e1a7b2-93df-4c58-8a16-5e7d20f9b3ac\n",
		"/srv/blog/wp-config.php":  "<?php define('DB_PASSWORD', 'Xk7pQ2vLm9Rt4w');\n",
		"/home/dev/.my.cnf":        "password=Xk7pQ2vLm9Rt4w\n",
		"/etc/gyrum/secrets/old":   "Xk7pQ2vLm9Rt4w",
		"/etc/netplan/wifi.yaml":   "password: Xk7pQ2vLm9Rt4w\n",
		"/home/dev/.bash_history":  "mysql -pXk7pQ2vLm9Rt4w\n",
	})
	text, notes, secrets := catalogOf(adoptAll(t, readMachine(t, h), Declared{}).Roles)
	expectAll(t, text, "basic: ${secret:system-basic}\n", "url https://ping.example/${secret:system-url}\n")
	expectAll(t, notes, "/etc/upstream.yml has the password nginx-requirepass in an encoding",
		"nginx-requirepass also stands in /etc/netplan/wifi.yaml, /home/dev/.my.cnf, /srv/blog/wp-config.php, where a rotation")
	if secrets["system-basic"] != encoded || strings.Contains(text+notes, encoded) || strings.Contains(text+notes, "Xk7p") {
		t.Errorf("the secrets are %q, with\n%s%s", secrets, text, notes)
	}
}

func TestPrivateFilesNeedNoSecretIfTheyArePlain(t *testing.T) {
	for text, isDoubted := range map[string]bool{
		"# Generated\n*filter\n-A INPUT -i br-3f2a1b9c0d1e -j DROP\nCOMMIT\n": false,
		"*filter\n# 3f2a1b9c0d1e\nCOMMIT\n":                                   true,
		"#!/bin/sh\n/sbin/iptables -A INPUT -i br-3f2a1b9c0d1e -j DROP\n":     false,
		"#!/bin/sh\niptables -A INPUT -j DROP\nping 3f2a1b9c0d1e\n":           true,
		"#!/bin/sh\necho hello\n":                                             false,
		"# (/tmp/crontab.Xq7k2P/crontab installed on Tue Dec 29)\n":           false,
	} {
		h := machine(t, map[string]string{"/etc/mine": text})
		makePrivate(t, h, "/etc/mine")
		_, _, secrets := catalogOf(adoptAll(t, readMachine(t, h), Declared{}).Roles)
		if got := secrets["system-mine"]+secrets["system-ping"] == "3f2a1b9c0d1e"; got != isDoubted {
			t.Errorf("%q has a secret: %v", text, got)
		}
	}
}

func TestARoleOfPostgreSQLSharesItsPassword(t *testing.T) {
	const pencil = "SCRAM-SHA-256$4096:W22ZaJ0SNY7soEsUEjb6gQ==$WG5d8oPm3OtcPnkdi4Uo7BkeZkBFzpcXkuLmtbsT4qY=:wfPLwcE6nTWhTAmQ7tl2KeoiWGPlZqQxSrmfPwDl2dU="
	m := readMachine(t, machine(t, map[string]string{"/etc/default/app": "PGPASSWORD=pencil\n", "/etc/run.py": "connect('old', 'k3Jd8sQm')\n"}))
	c := cluster{version: "15", name: "main", port: postgresPort}
	for name, verifier := range map[string]string{
		"app": pencil, "other": strings.Replace(pencil, "WG5d", "AAAA", 1), "old": fmt.Sprintf("md5%x", md5.Sum([]byte("k3Jd8sQmold"))), "lost": "md5" + strings.Repeat("0", 32),
	} {
		role := postgres.ListedRole{Name: name, Role: &postgres.Role{}}
		role.Verifier, role.Expires = verifier, "never"
		c.Roles = append(c.Roles, role)
	}
	m.clusters = []cluster{c}
	s := adoptAll(t, m, Declared{})
	text, _, secrets := catalogOf(s.Roles)
	expectAll(t, text, "PGPASSWORD=${secret:postgresql-role-app}", `password: {secret_ref: "file:/etc/gyrum/secrets/postgresql-role-app"}`, "${secret:postgresql-role-old|single_quoted}")
	expectAll(t, fmt.Sprint(s.Omitted), "the password of postgres_role:lost")
	if len(secrets) != 3 || secrets["postgresql-role-app"] != "pencil" || !strings.HasPrefix(secrets["postgresql-role-other-hash"], "SCRAM") {
		t.Errorf("the secrets are %q", secrets)
	}
}

func TestAFileThatWasEncryptedWholeBecomesText(t *testing.T) {
	const manifest = "resources:\n- type: file\n  path: /etc/a.conf\n  content: {secret_ref: \"age:secrets/h/a.conf.age\"}\n  mode: \"0600\"\n"
	whole, db := drift.SecretRef{Provider: "age", Name: "secrets/h/a.conf.age"}, drift.SecretRef{Provider: "age", Name: "secrets/h/db.age"}
	known := Declared{Secrets: map[drift.SecretRef][]byte{db: []byte("k3Jd8sQm\n"), whole: []byte("old\n")}, Resources: []drift.Resource{
		{ID: "file:/etc/a.conf", Type: "file", Role: "a", Declared: []byte(`{"path":"/etc/a.conf"}`), Secrets: map[string]drift.SecretRef{"content": whole}},
		{ID: "env:/etc/b", Type: "env", Role: "a", Declared: []byte(`{"path":"/etc/b"}`), Secrets: map[string]drift.SecretRef{"vars.PASSWORD": db}},
	}}
	m := readMachine(t, machine(t, map[string]string{"/etc/a.conf": "login k3Jd8sQm old\nlicence 7be01d4c554f9c2a\n"}))
	text, _, _ := catalogOf(must(adoptSome(t, m, []string{"file:/etc/a.conf"}, "", known)))
	expectAll(t, text, "licence ${secret:a-licence}\n")
	known.Plain = true
	roles, err := adoptSome(t, m, []string{"file:/etc/a.conf"}, "", known)
	if err != nil || len(roles[0].Secrets) > 0 {
		t.Fatalf("with --plain: %v, %v", roles, err)
	}
	expectAll(t, fmt.Sprint(roles[0].Notes), "a secret in line 2 (licence) of /etc/a.conf", "does: secrets/h/a.conf.age")
	changed, err := document.Update([]byte(manifest), roles[0].extend)
	expectAll(t, fmt.Sprint(string(changed), string(roles[0].Files["a.conf"]), err), "source: a.conf\n", "age:secrets/h/db.age", "login ${secret:db} old\n")
}

func TestAnEncryptedTextBecomesPlainWithAllItsPlaceholders(t *testing.T) {
	const template = "login ${secret:a}\nlicence ${secret:b} $${secret:c}\n"
	ref := func(name string) drift.SecretRef { return drift.SecretRef{Provider: "age", Name: name} }
	known := Declared{
		Secrets: map[drift.SecretRef][]byte{ref("text"): []byte(template), ref("a"): []byte("pencil"), ref("b"): []byte("4711")},
		Resources: []drift.Resource{
			{ID: "file:/etc/a/config", Type: "file", Role: "a", Declared: []byte(`{"path":"/etc/a/config","secrets":{}}`),
				Secrets: map[string]drift.SecretRef{"content": ref("text"), "secrets.a": ref("a"), "secrets.b": ref("b")}},
			{ID: "file:/etc/b/config", Type: "file", Role: "a", Declared: []byte(`{"path":"/etc/b/config"}`),
				Content: &drift.Content{Source: "host-roles/a/files/config"}},
		},
	}
	h := machine(t, map[string]string{"/etc/a/config": "login pencil\nlicence 4711 ${secret:c}\n"})
	take := func() ([]*Role, error) {
		return adoptSome(t, readMachine(t, h), []string{"file:/etc/a/config"}, "", known)
	}

	_, err := take()
	expectAll(t, fmt.Sprint(err), "add --plain")

	known.Plain = true
	r := must(take())[0]
	r.escapePlaceholders()
	if got := string(r.Files["a/config"]); got != template || len(r.Files) != 1 || len(r.Secrets) > 0 {
		t.Errorf("the files are %q, and the new secrets %q", r.Files, r.Secrets)
	}

	writeFile(t, h, "/etc/a/config", "login pencil\nunread\n")
	_, err = take()
	expectAll(t, fmt.Sprint(err), "differs from the catalog")
}

func TestOnlyAVeryLongFileWithoutSectionsBecomesLines(t *testing.T) {
	long := strings.Repeat("# An option.\n", minEditedLines)
	for rest, want := range map[string]bool{long: true, long[13*20:]: false, long + "[a]\n": false, long + "Match User a\n": false, long + "a {\n}\n": false} {
		m := readMachine(t, machine(t, map[string]string{"/etc/nginx/nginx.conf": "port 2\n" + rest}))
		ship(t, m, "port 1\n"+rest)
		if text, _, _ := catalogOf(adoptAll(t, m, Declared{}).Roles); strings.Contains(text, "type: line") != want {
			t.Errorf("%d bytes that end in %q are lines: %v", len(rest), rest[len(rest)-13:], !want)
		}
	}
}

func TestFurtherEditsOfAFileWithLines(t *testing.T) {
	const path = "/etc/nginx/nginx.conf"
	known := Declared{Paths: []string{path}, Resources: []drift.Resource{
		{ID: "line:" + path + "#port", Type: "line", Role: "web", Declared: []byte(`{"line":"port 2","match":"^port ","path":"` + path + `"}`)},
	}}
	var m *Machine
	for _, c := range []struct{ text, want string }{
		{"port 2\nroot no\nlog yes\n", ""},
		{"port 3\nroot no\nlog yes\n", ""}, // a check finds that
		{"port 2\nroot no\nlog yes\npassword k3Jd8sQm\n", "a line that is not shown"},
		{"port 2\nroot yes\n", `"root yes", the removal of "log yes"`},
	} {
		m = readMachine(t, machine(t, map[string]string{path: c.text}))
		ship(t, m, "port 1\nroot no\nlog yes\n")
		got := ""
		for _, o := range adoptAll(t, m, known).Omitted {
			if o.What == "further edits of "+path {
				got = strings.TrimPrefix(o.Detail, "checks compare only the declared lines, and miss ")
			}
		}
		if got != c.want {
			t.Errorf("%q: got %q, want %q", c.text, got, c.want)
		}
	}
	roles, err := adoptSome(t, m, []string{"file:" + path}, "", known)
	if err != nil || roles[0].Name != "web" {
		t.Fatalf("%v, %v", roles, err)
	}
	const manifest = "resources:\n  - {type: package, name: nginx}\n  - type: line\n    path: " + path + "\n    key: port\n  - {type: systemd_unit, name: nginx.service}\n"
	changed, err := document.Update([]byte(manifest), roles[0].extend)
	if strings.Contains(string(changed), "line") || !strings.Contains(string(changed), "root yes") {
		t.Errorf("%v:\n%s", err, changed)
	}
}
