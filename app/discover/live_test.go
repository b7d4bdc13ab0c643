package discover

import (
	"crypto/md5"
	"errors"
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"gyrum.ai/internal/format/crontab"
	"gyrum.ai/internal/manifest/document"
)

// withPackages adds installed packages, as NAME or with more lines, to the changes for machine.
func withPackages(changes map[string]string, packages ...string) map[string]string {
	for _, p := range packages {
		changes["/var/lib/dpkg/status"] += "Package: " + p + "\nStatus: install ok installed\nDescription: x\n\n"
	}
	return changes
}

// surveyed returns the resources, as "ROLE: {fields}" on one line each, and then the omissions.
func surveyed(t *testing.T, h Host) (string, *Survey) {
	t.Helper()
	m, err := Read(t.Context(), h)
	if err != nil {
		t.Fatal(err)
	}
	s, text := adoptAll(t, m, Declared{}), ""
	for _, r := range s.Roles {
		text += fmt.Sprintln(r.Name, "requires", r.Requires)
		for _, x := range r.Resources {
			text += fmt.Sprintln(r.Name+":", x.Type, x.Given)
		}
	}
	for _, o := range s.Omitted {
		text += fmt.Sprintln("omitted:", o.What, o.Reason, o.Detail)
	}
	return text, s
}

// inOrder asserts that a text has some parts in this order. Those that begin with ! must not occur at all.
func inOrder(t *testing.T, text string, parts ...string) {
	t.Helper()
	rest := text
	for _, part := range parts {
		if wrong, not := strings.CutPrefix(part, "!"); not && strings.Contains(text, wrong) {
			t.Errorf("%q occurs", wrong)
		} else if _, after, found := strings.Cut(rest, part); found {
			rest = after
		} else if !not {
			t.Errorf("%q is missing or too early", part)
		}
	}
	if t.Failed() {
		t.Log(text)
	}
}

func ufwRules(tuples ...string) string {
	return "*filter\n### RULES ###\n\n### tuple ### " + strings.Join(tuples, "\n\n### tuple ### ") + "\n\n### END RULES ###\nCOMMIT\n"
}

func ufwHost(t *testing.T, enabled, four, six string) Host {
	const defaults = "IPV6=yes\nDEFAULT_INPUT_POLICY=\"DROP\"\nDEFAULT_OUTPUT_POLICY=\"%s\"\nDEFAULT_FORWARD_POLICY=\"DROP\"\n"
	return machine(t, withPackages(map[string]string{
		"/var/lib/dpkg/info/ufw.list": "/etc/ufw\n/etc/default/ufw\n", "/etc/default/ufw": fmt.Sprintf(defaults, "REJECT"),
		"/etc/ufw/ufw.conf": "ENABLED=" + enabled + "\n", "/etc/ufw/user.rules": four, "/etc/ufw/user6.rules": six,
	}, fmt.Sprintf("ufw\nConffiles:\n /etc/default/ufw %x", md5.Sum(fmt.Appendf(nil, defaults, "ACCEPT")))))
}

func TestUFW(t *testing.T) {
	got, _ := surveyed(t, ufwHost(t, "yes", ufwRules(
		"limit tcp 22 0.0.0.0/0 any 0.0.0.0/0 OpenSSH - in", "deny tcp 22 0.0.0.0/0 any 192.0.2.1 in", "allow tcp 80 0.0.0.0/0 any 0.0.0.0/0 in",
		"allow udp 53 0.0.0.0/0 any 0.0.0.0/0 out_eth0", "allow udp any 0.0.0.0/0 123 0.0.0.0/0 in", "route:allow any any 0.0.0.0/0 any 10.0.0.0/8 in",
	), ufwRules("deny any any ::/0 any 2001:db8::/32 in", "limit tcp 22 ::/0 any ::/0 OpenSSH - in", "allow udp 53 ::/0 any ::/0 out_eth0")))
	inOrder(t, got, "ufw: package", "{action deny} {from 2001:db8::/32}]", "[{name limit-22-tcp} {action limit} {port 22} {proto tcp}]",
		"{port 80} {proto tcp} {from 0.0.0.0/0}]", "{direction out} {port 53} {proto udp} {interface eth0}]",
		"[{name default} {policy deny} {outgoing reject} {only_declared false}]",
		"from 192.0.2.1 port 22 proto tcp unsupported an earlier rule", "no source ports", "no route rules", "!/etc/ufw", "!/etc/default/ufw")

	got, _ = surveyed(t, ufwHost(t, "no", ufwRules("allow any 25 0.0.0.0/0 any 0.0.0.0/0 in"), ufwRules("allow any 25 ::/0 any ::/0 in")))
	inOrder(t, got, "[{name allow-25} {port 25}]", "{state absent}", "!only_declared")
	got, _ = surveyed(t, ufwHost(t, "yes", "damaged", ""))
	inOrder(t, got, "omitted: the rules of ufw unsupported", "!ufw_rule")
}

func TestKernelParameters(t *testing.T) {
	got, _ := surveyed(t, machine(t, map[string]string{
		"/proc/sys/vm/swappiness": "60", "/proc/sys/net/ipv4/conf/eth0.1/rp_filter": "0", "/proc/sys/net/bridge/bridge-nf-call-iptables": "0",
		"/etc/sysctl.d/10-a.conf": "# why\nvm.swappiness = 5\nnet/ipv4/conf/eth0.1/rp_filter=2\n", "/etc/sysctl.d/20-b.conf": "vm.swappiness=10\n",
		"/etc/sysctl.d/30-pattern.conf": "net.ipv4.conf.*.rp_filter = 1\n", "/etc/sysctl.d/40-unknown.conf": "vm.nosuch = 1\n",
		"/etc/sysctl.d/50-module.conf": "net.bridge.bridge-nf-call-iptables = 1\n",
	}))
	inOrder(t, got, "30-pattern", "40-unknown", "50-module", "[{name vm.swappiness} {value 10}]", "[{name net.ipv4.conf.eth0/1.rp_filter} {value 2}]", "!10-a", "!20-b", "!{value 5}")
}

func TestCronJobs(t *testing.T) {
	got, _ := surveyed(t, machine(t, withPackages(map[string]string{
		"/etc/cron.d/a": "# nightly\n\nPATH=/bin\n0 3 * * mon deploy date +\\%F\n", "/etc/cron.d/b": cronHeader + "@daily root /usr/local/bin/job\n",
		"/etc/cron.d/input": "@daily root read a%text\n", "/etc/cron.d/two": "@daily root echo a\n@daily root echo b\n", "/etc/cron.d/with.dot": "@daily root a\n",
		"/etc/cron.d/secret": "@daily root /usr/local/bin/job --password=hunter2hunter2\n", crontab.UserDir + "/deploy": "@daily echo a\n", "/usr/local/bin/job": "#!/bin/sh\n",
	}, "cron\nPriority: important")))
	inOrder(t, got, "cron requires [users]", "cron: package [{name cron}]", "file [{path /etc/cron.d/input}", "file [{path /etc/cron.d/secret} {source secret} {secrets",
		"file [{path /etc/cron.d/two}", "file [{path /etc/cron.d/with.dot}", "cron: file [{path /usr/local/bin/job}",
		"{schedule 0 3 * * mon} {user deploy} {command date +%F} {search_path /bin} {header # nightly\n\n}]", "[{name b} {schedule @daily} {command /usr/local/bin/job}]")
	inOrder(t, got, "file [{path "+crontab.UserDir+"/deploy} {content @daily echo a")
}

// FuzzCronJob checks that a job is declared only if its resource writes the same file.
func FuzzCronJob(f *testing.F) {
	f.Add("# a\nPATH=/bin\n0 3\t* * * root echo \\% \\\\ \n")
	info, err := os.Stat("/")
	if err != nil {
		f.Fatal(err)
	}
	f.Fuzz(func(t *testing.T, text string) {
		x, ok := cronJob(&file{path: "/etc/cron.d/a", info: plainInfo{info}, raw: []byte(text)})
		if !ok {
			return
		}
		written, user := cronHeader, "root"
		if x.Value("header") != nil {
			written = x.Text("header")
		}
		if x.Value("search_path") != nil {
			written += "PATH=" + x.Text("search_path") + "\n"
		}
		if x.Value("user") != nil {
			user = x.Text("user")
		}
		if written += x.Text("schedule") + " " + user + " " + strings.NewReplacer(`\`, `\\`, "%", `\%`).Replace(x.Text("command")) + "\n"; written != text {
			t.Errorf("%q becomes %q", text, written)
		}
	})
}

// plainInfo describes a file of root with mode 0644.
type plainInfo struct{ os.FileInfo }

func (plainInfo) Mode() os.FileMode { return 0o644 }
func (plainInfo) Sys() any          { return &syscall.Stat_t{Mode: syscall.S_IFREG | 0o644} }

func TestWhatConfigurationNamesIsAdopted(t *testing.T) {
	changes := map[string]string{
		"/etc/nginx/sites-enabled/www": "ssl_certificate /etc/ssl/certs/a.crt; root /srv/www;\naccess_log /var/log/www/a.log;\n# root /srv/old;\nalias /srv/big;\n" +
			"ssl_certificate_key /etc/letsencrypt/live/a/key.pem;\ninclude /opt/extra/a.conf;\nlocation / { db /opt/extra/a.sqlite; }\n",
		"/etc/ssl/certs/a.crt": "a", "/etc/ssl/certs/ca-certificates.crt": "all", "/srv/www/index.html": "a", "/srv/www/uploads/b.png": "b", "/srv/www/app.db": "c",
		"/srv/old/index.html": "a", "/var/log/www/a.log": "a", "/opt/extra/a.conf": "include /opt/extra/b.conf;", "/opt/extra/b.conf": "b", "/opt/extra/a.sqlite": "a",
		"/etc/letsencrypt/live/a/key.pem": "key", "/etc/systemd/system/snap-core22-1380.mount": "a", "/etc/apt/sources.list.d/ubuntu.sources": "a",
		"/etc/apt/sources.list.d/x.list": "deb [signed-by=/usr/share/keyrings/x.gpg] http://x y z\n", "/usr/share/keyrings/x.gpg": "k",
	}
	for i := range maxTree + 1 {
		changes[fmt.Sprintf("/srv/big/%d.html", i)], changes[fmt.Sprintf("/usr/local/go/%d", i)] = "a", "a"
	}
	got, s := surveyed(t, machine(t, changes))
	inOrder(t, got, "apt: file [{path /usr/share/keyrings/x.gpg}", "nginx requires [apt]", "nginx: directory [{path /srv/big}", "{path /srv/www/uploads}", "{path /var/log/www}",
		"nginx: file [{path /etc/ssl/certs/a.crt}", "{path /srv/www/index.html}", "{path /opt/extra/b.conf}",
		"{reload_on [file:/etc/nginx/** file:/etc/ssl/certs/a.crt file:/opt/extra/a.conf file:/opt/extra/b.conf symlink:/etc/nginx/**]}")
	for _, path := range []string{"/srv/www/uploads/b.png", "/srv/www/app.db", "/srv/old/index.html", "/opt/extra/a.sqlite", "/srv/big/1.html", "/usr/local/go/1",
		"/etc/letsencrypt/live/a/key.pem", "/etc/apt/sources.list.d/ubuntu.sources"} {
		if s.Covers(path) {
			t.Errorf("%s would not be listed", path)
		}
	}
	inOrder(t, got, "!{path /var/log/www/a.log}", "!snap-", "!ca-certificates.crt", "!{path /etc/letsencrypt")
	if a, b := s.Explain("/etc/letsencrypt/live/a/key.pem"), s.Explain("/etc/apt/sources.list.d/ubuntu.sources"); a.Reason != Data || b.Reason != ThisMachine {
		t.Error(a, b)
	}
}

func TestAWebRootBehindALink(t *testing.T) {
	h := machine(t, map[string]string{"/etc/nginx/sites-enabled/www": "root /srv/site/current/public;\n", "/srv/site/releases/2/public/index.html": "a"})
	if err := os.Symlink("releases/2", h.path("/srv/site/current")); err != nil {
		t.Fatal(err)
	}
	got, _ := surveyed(t, h)
	inOrder(t, got, "directory [{path /srv/site/releases/2/public}", "file [{path /srv/site/releases/2/public/index.html}",
		"symlink [{path /srv/site/current} {target releases/2}]", "!/current/public}")
}

func TestExtendKeepsTheOrderOfAnApply(t *testing.T) {
	for _, c := range []struct{ typ, manifest, want string }{
		{"file", "package file systemd_unit", "package file NEW systemd_unit"},
		{"file", "package systemd_unit file", "package NEW systemd_unit file"},
		{"file", "systemd_unit directory systemd_unit", "systemd_unit directory NEW systemd_unit"},
		{"file", "file command systemd_unit", "file command NEW systemd_unit"},
		{"user", "package directory file", "package NEW directory file"},
		{"systemd_unit", "file systemd_unit postgres_role", "file systemd_unit NEW postgres_role"},
		{"postgres_role", "systemd_unit postgres_database", "systemd_unit NEW postgres_database"},
		{"ufw_rule", "ufw_rule ufw_rule,policy:deny", "ufw_rule NEW ufw_rule,policy:deny"},
	} {
		item := func(word string) string {
			if word == "NEW" {
				return "  - {type: " + c.typ + ", name: new}\n"
			}
			return "  # a comment\n  -\n    {type: " + strings.NewReplacer(",", ", ", ":", ": ").Replace(word) + "}\n"
		}
		manifest := func(words string) (text string) {
			for word := range strings.FieldsSeq(words) {
				text += item(word)
			}
			return "resources:\n" + text
		}
		r := &Role{Resources: []Resource{NewResource(c.typ, "name", "new")}}
		got, err := document.Update([]byte(manifest(c.manifest)), r.extend)
		if string(got) != manifest(c.want) {
			t.Errorf("%+v: %v\n%s", c, err, got)
		}
	}
}

// A standard package counts as the installation's only if dpkg's log does not show it later, also after a change of the time zone.
func TestPackagesThatWereInstalledLater(t *testing.T) {
	h := machine(t, withPackages(map[string]string{
		"/var/log/bootstrap.log": "", "/var/lib/dpkg/info/less.list": "", "/var/lib/dpkg/info/wget.list": "", "/etc/less/made": "a",
		"/var/log/dpkg.log": `2026-01-02 09:00:00 install wget:amd64 <none> 1
2026-01-02 10:00:00 install less:amd64 <none> 1
2026-01-02 10:00:01 configure less:amd64 1 <none>
2026-01-02 10:00:04 status installed less:amd64 1
`}, "less\nPriority: standard", "wget\nPriority: standard"))
	for path, clock := range map[string]string{
		"/var/lib/dpkg/info/wget.list": "14:30:01", "/var/log/bootstrap.log": "14:31:00", "/var/lib/dpkg/info/less.list": "15:30:01", "/etc/less/made": "15:30:02",
	} {
		at, err := time.ParseInLocation(time.DateTime, "2026-01-02 "+clock, time.Local)
		if err = errors.Join(err, os.Chtimes(h.path(path), at, at)); err != nil {
			t.Fatal(err)
		}
	}
	got, _ := surveyed(t, h)
	inOrder(t, got, "package [{name less}]", "!wget", "!/etc/less/made")
}
