package hosts

import (
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"gyrum.ai/internal/format/certfile/certtest"
	"gyrum.ai/tools/tests/realhost"
)

// yearOldServer has three sites with TLS. That on 8443 has a copy of certbot's certificate, that on
// 8444 the original, and that on 8445 one from elsewhere.
const yearOldServer = `set -e
apt-get install -qq nginx
site() { echo "server { listen $1 ssl; ssl_certificate $2/cert.pem; ssl_certificate_key $2/privkey.pem; }"; }
{
	site 8443 /etc/nginx/copy
	site 8444 /etc/letsencrypt/live/shop
	site 8445 /etc/nginx/own
	echo 'server { listen 81; access_log /run/plain.log; }'
} >/etc/nginx/conf.d/sites.conf
systemctl restart nginx

useradd -m -s /bin/bash bob
useradd -m -s /bin/bash -G sudo carl
echo bob:first-password | chpasswd
runuser -u carl -- install -D -m 600 /etc/ssh/keys /home/carl/.ssh/authorized_keys

echo 'APT::Periodic::Update-Package-Lists "1";' >/etc/apt/apt.conf.d/20periodic
echo 'deb [trusted=yes] http://me:token@127.0.0.1:3142 old-security main' >/etc/apt/sources.list.d/security.list
apt-get update -qq
systemctl mask -q --now systemd-timedated`

// firstYear is an adopted server to which things happen.
type firstYear struct {
	*managed
	renewals int
	// isRepositoryGone makes the security repository answer with errors.
	isRepositoryGone atomic.Bool
}

const (
	inYearCatalog = "cd ~/s && "
	deployHook    = "install -D -m 644 /etc/letsencrypt/live/shop/cert.pem /etc/nginx/copy/cert.pem; " +
		"install -m 600 /etc/letsencrypt/live/shop/privkey.pem /etc/nginx/copy"
	copiedFiles = "/etc/nginx/copy/cert.pem /etc/nginx/copy/privkey.pem"
)

// TestTheFirstYearOfAnAdoptedServer asks the services and the delivered alerts after each event.
func TestTheFirstYearOfAnAdoptedServer(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	y := &firstYear{managed: bootSSH(t, "t", realhost.WithArchive(), nil)}
	y.Allow(15 * time.Minute)
	go http.Serve(y.Listen("127.0.0.1:3142"), http.HandlerFunc(y.serveRepository))
	issued := y.renew(30)
	y.Shell(deployHook)
	y.issue("/etc/nginx/own", "", 30)
	y.Shell(yearOldServer)

	y.put("hosts/t.yaml", "name: t\nssh: nopw@t\nroles: [t]\n")
	y.put("catalog.yaml", "check_schedule: daily\nfail_on_problems: true\nnotify: /usr/local/bin/alert\n")
	y.resources(`
		- {type: file, path: /etc/motd, content: January}
		- {type: file, path: /usr/local/bin/alert, content: "#!/bin/sh\ncat >>/run/heard\n", mode: "0755"}`)
	y.operator(0, "cp -r /c ~/s; cd ~/s; gyrum ssh apply --auto-confirm")
	y.operator(0, inYearCatalog+"gyrum ssh adopt t", "/etc/nginx/copy/privkey.pem", "a copy from /etc/letsencrypt")
	y.operator(0, inYearCatalog+"gyrum ssh apply --auto-confirm")
	y.isWell()

	y.Shell("apt-get install -qq openssl")
	y.certbotRenews()
	y.othersEdit()
	y.listsStop()
	y.dpkgRuns()
	y.catalogExpires(issued)
	y.prints("cat /run/plain.log", "")
}

func (y *firstYear) serveRepository(w http.ResponseWriter, r *http.Request) {
	published := time.Now().AddDate(0, 0, -40).Truncate(24 * time.Hour)
	_, password, _ := r.BasicAuth()
	switch {
	case password != "token":
		http.Error(w, "who?", http.StatusUnauthorized)
	case y.isRepositoryGone.Load():
		http.Error(w, "gone", http.StatusServiceUnavailable)
	case strings.HasSuffix(r.URL.Path, "/old-security/Release"):
		const release = "Codename: old-security\nComponents: main\nDate: Sat, 10 Jun 2023 09:00:00 UTC\n"
		http.ServeContent(w, r, "", published, strings.NewReader(release))
	case !strings.HasSuffix(r.URL.Path, "/Packages"):
		http.NotFound(w, r)
	}
}

// issue writes a new key and its certificate into a directory.
func (y *firstYear) issue(dir, number string, days int) certtest.Key {
	key := certtest.NewKey(y.t)
	y.Write(dir+"/cert"+number+".pem", key.Certificate("shop.example", days))
	y.Write(dir+"/privkey"+number+".pem", key.PEM)
	y.Shell("chmod 600 " + dir + "/privkey*")
	return key
}

// renew does what certbot does, without a hook.
func (y *firstYear) renew(days int) certtest.Key {
	y.renewals++
	key := y.issue("/etc/letsencrypt/archive/shop", fmt.Sprint(y.renewals), days)
	y.Shell(fmt.Sprintf(`mkdir -p /etc/letsencrypt/live/shop; cd /etc/letsencrypt/live/shop
		for name in cert privkey; do ln -sf ../../archive/shop/${name}%d.pem $name.pem; done`, y.renewals))
	return key
}

// serves returns a probe that holds if nginx presents the certificate of a directory on a port. It
// gives a reload some seconds.
func (y *firstYear) serves(port, dir string) probe {
	return y.probe(`for attempt in $(seq 20); do
		openssl s_client -connect 127.0.0.1:`+port+` </dev/null 2>&1 | openssl x509 | cmp -s - `+dir+`/cert.pem &&
			exec echo served
		sleep .2
	done`, "served")
}

func (y *firstYear) holds(probes ...probe) {
	y.t.Helper()
	y.expectProbes(probes, true, "now", "")
}

// hears runs a script and then a scheduled check, and asserts parts of the alerts that arrive.
// Without parts, none may arrive.
func (y *firstYear) hears(script string, parts ...string) {
	y.t.Helper()
	y.Shell(": >/run/heard; " + script)
	heard := y.Shell("systemctl reset-failed gyrum-schedule; systemctl start gyrum-schedule; cat /run/heard")
	if len(parts) == 0 && heard != "" {
		y.t.Errorf("after %s, there is an alert: %s", script, heard)
	}
	for _, part := range parts {
		if !strings.Contains(heard, part) {
			y.t.Errorf("after %s, no alert has %q: %s", script, part, heard)
		}
	}
}

// isWell asserts that no alert lasts.
func (y *firstYear) isWell() {
	y.t.Helper()
	y.scheduledCheck()
	y.operator(0, inYearCatalog+"gyrum ssh status")
}

func (y *firstYear) certbotRenews() {
	y.renew(90)
	y.hears(deployHook + "; systemctl reload nginx")
	y.holds(y.serves("8443", "/etc/nginx/copy"))

	y.issue("/etc/undeclared", "", -1)
	y.hears(`sed -n 's/8445/8446/; s|/nginx/own|/undeclared|gp' /etc/nginx/conf.d/sites.conf >/etc/nginx/conf.d/new.conf
		systemctl restart nginx`, "port 8446 of nginx.service still presents a certificate that expired")
	y.hears("rm /etc/nginx/conf.d/new.conf; systemctl restart nginx", "1 ended")

	y.renew(-1)
	y.hears("systemctl restart nginx", "cert.pem expired on")
	y.renew(90)
	y.hears("true") // the problem does not end
	y.follow(y.operator(1, inYearCatalog+"gyrum ssh status", "port 8444 of nginx.service still presents"),
		advice{command: "systemctl reload", repairs: []probe{y.serves("8444", "/etc/letsencrypt/live/shop")}})
	y.isWell()
}

func (y *firstYear) othersEdit() {
	y.issue("/etc/nginx/own", "", 90)
	y.hears("systemctl reload nginx; echo bob:second-password | chpasswd; usermod -aG sudo bob; userdel -r carl",
		"own/cert.pem", "user:bob", "user:carl")
	hostsWork := []probe{
		y.probe("cat /etc/nginx/own/* /etc/shadow | md5sum", y.Shell("cat /etc/nginx/own/* /etc/shadow | md5sum")),
		y.serves("8445", "/etc/nginx/own"),
	}

	y.operator(0, inYearCatalog+"sed -i s/January/February/ host-roles/t.yaml; "+
		atTerminal("gyrum ssh apply", "or keep", "keep", "t? Type yes", "yes"), "kept as edited", "user:carl")
	y.holds(append(hostsWork, y.probe("cat /etc/motd", "February"))...)

	y.Shell("echo by hand >/etc/motd")
	y.operator(1, inYearCatalog+"sed -i s/February/March/ host-roles/t.yaml; "+
		"gyrum ssh apply --keep-edits --auto-confirm", "--skip file:/etc/motd")
	y.operator(0, inYearCatalog+"gyrum ssh apply --only file:/etc/motd --auto-confirm")

	const keep = inYearCatalog + "gyrum ssh adopt t --drift --auto-confirm"
	y.operator(2, keep+" file:/etc/nginx/own/cert.pem", "kept only together")
	y.operator(2, keep+" user:bob user:carl file:/etc/nginx/own/cert.pem file:/etc/nginx/own/privkey.pem",
		"kept 3 manual edits", "privkey.pem-3.age", "not kept: user:carl")
	y.operator(1, inYearCatalog+"grep -r -e 'PRIVATE KEY' -e '\\$y\\$' .")
	y.operator(0, inYearCatalog+"ls secrets/t/nginx-privkey.pem-2.age")

	y.Shell("gpasswd -d bob sudo") // this is an edit of what was kept, and not the catalog's earlier state
	y.operator(0, inYearCatalog+"gyrum ssh apply --keep-edits --auto-confirm")
	y.prints("id -Gn bob", "bob")

	y.operator(0, inYearCatalog+`perl -0pi -e 's/^  - (?:(?!^  - ).)*carl(?:(?!^  - ).)*//gms' host-roles/users.yaml
		echo '  - {type: user, name: carl, state: absent}' >>host-roles/users.yaml; gyrum ssh apply --auto-confirm`)
	y.holds(hostsWork...)
	y.isWell()
}

func (y *firstYear) listsStop() {
	y.hears("systemctl start apt-daily.service")

	y.isRepositoryGone.Store(true)
	y.hears("rm /var/lib/apt/periodic/*; systemctl start apt-daily.service", "old-security have stopped arriving")

	y.isRepositoryGone.Store(false)
	y.Shell("apt-get update")
	y.isWell()
}

// dpkgRuns starts a check in the middle of an upgrade, at a time when nginx is down.
func (y *firstYear) dpkgRuns() {
	y.Write("/run/meanwhile", `systemctl stop nginx
timeout 10 systemctl start gyrum-schedule
systemctl start nginx`)
	y.hears("apt-get install -qq --reinstall -o 'DPkg::Pre-Invoke::=sh /run/meanwhile' nginx")
}

// catalogExpires gives the catalog expired certificates. issued is the key that adopt has found in the copy.
func (y *firstYear) catalogExpires(issued certtest.Key) {
	const own, copied = "host-roles/nginx/files/own/cert.pem", "host-roles/nginx/files/cert.pem"
	y.Write("/run/expired", issued.Certificate("shop.example", -1))
	y.operator(1, inYearCatalog+"cp "+own+" ~/valid; cp /run/expired "+own+
		"; gyrum ssh apply --auto-confirm", "is valid")
	y.prints("openssl x509 -checkend 0 -in /etc/nginx/own/cert.pem", "Certificate will not expire")
	y.operator(0, inYearCatalog+"cp ~/valid "+own+"; cp /run/expired "+copied+
		"; gyrum ssh apply --auto-confirm", "will not get it")

	// A rebuild, and the restore that follows it.
	y.Shell("mkdir /root/backup; mv " + copiedFiles + " /root/backup")
	y.operator(0, inYearCatalog+"gyrum ssh apply --auto-confirm", "this certificate expired on")
	y.Shell("cp -p /root/backup/* /etc/nginx/copy")
	y.operator(1, inYearCatalog+"gyrum ssh doctor", "systemctl reload")
	y.operator(0, inYearCatalog+"gyrum ssh apply --auto-confirm")
	y.holds(y.serves("8443", "/etc/nginx/copy"))
	y.isWell()
}
