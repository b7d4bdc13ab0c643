package hosts

import (
	"fmt"
	"strings"
	"testing"

	"gyrum.ai/internal/util/poll"
	"gyrum.ai/tools/tests/realhost"
)

// shopRepository serves an application that answers on port 8000 with its user and the result of a query.
const shopRepository = `git init -q /srv/work; cd /srv/work; echo .env >.gitignore
cat >server.pl <<'END'
use IO::Socket::INET;
my $server = IO::Socket::INET->new(LocalPort => 8000, Listen => 5, ReuseAddr => 1) or die;
while (my $client = $server->accept) {
	defined <$client> or next; # a health probe sends no request
	while (<$client>) { last if /^\r?$/ }
	print $client "HTTP/1.0 200 OK\r\n\r\n", getpwuid($<) . " ", qx(psql -Atc 'SELECT 6 * 7');
}
END
git add .; git -c user.name=a -c user.email=a@b commit -qm first; git clone -q --bare . /srv/shop.git
systemd-run -q /usr/lib/git-core/git-daemon --export-all --base-path=/srv --reuseaddr`

// A probe asks a real service. Those that begin with "client:" run on the controller, with the server's address in $A. omitted is the
// omission that adopt has to list if a rebuilt host answers differently.
var shopProbes = []struct{ ask, want, omitted string }{
	{ask: `client: curl -si http://$A/x | grep -io 'location: [a-z:/.]*'`, want: "Location: https://shop.test/x"},
	{ask: `client: $TLS https://shop.test/`, want: "welcome"},
	{ask: `client: $TLS https://shop.test/api`, want: "shop 42"},
	{ask: `client: $TLS -o /dev/null -w '%{http_code}' https://shop.test/css/site.css`, want: "401"},
	{ask: `client: $TLS -u ann:sesame https://shop.test/css/site.css`, want: "p {}"},
	{ask: `client: curl -m 2 -s http://$A:8000/; echo $?`, want: "7"},
	{ask: `client: curl -m 2 -s http://$A:5432/ >/dev/null; case $? in 7|28) ;; *) echo open; esac`, want: "open"},
	{ask: `client: ssh ann@$A sudo -n id -un`, want: "root"},
	{ask: `client: ssh -o PubkeyAuthentication=no -o BatchMode=yes ann@$A 2>&1 | grep -o '(.*)'`, want: "(publickey)"},
	{ask: `client: ssh ann@$A 'echo $SHOP_STAGE'`, want: "live"},
	{ask: `client: echo correct horse | ssh ann@$A sudo -S -p "''" whoami`, want: "root"},
	{ask: `curl -s http://127.0.0.1:8000/`, want: "shop 42"},
	{ask: `grep -q /api /var/log/sites/shop.log && echo logged`, want: "logged"},
	{ask: `stat -c %a /etc/ssl/private/shop.key /srv/shop/.env | xargs`, want: "600 600"},
	{ask: `id -Gn www-data`, want: "www-data editors"},
	{ask: `runuser -u shop -- git -C /srv/shop log --format=%s`, want: "first"},
	{ask: `PGPASSWORD=needle-of-the-database psql -h 127.0.0.1 -U shop -Atc "SELECT length(gen_random_bytes(5))"`, want: "5"},
	{ask: `PGPASSWORD=wrong psql -h 127.0.0.1 -U shop -c '' 2>&1 | grep -m1 -o 'authentication failed'`, want: "authentication failed"},
	{ask: `$SQL 'SHOW max_connections'`, want: "37"},
	{ask: `$SQL "SELECT pg_get_userbyid(datdba) FROM pg_database WHERE datname = 'shop'"`, want: "shop"},
	{ask: `$SQL 'SHOW server_encoding' legacy`, want: "LATIN1"},
	{ask: `$SQL "SELECT rolconnlimit, pg_has_role(oid, 'readers', 'MEMBER') FROM pg_roles WHERE rolname = 'Report Tool'"`, want: "3|t"},
	{ask: `$SQL "SELECT count(*) FROM pg_hba_file_rules WHERE user_name = '{shop}'"`, want: "1"},
	{ask: `ufw status verbose | grep -o -e '^Status: .*' -e 'reject (incoming)' | xargs`, want: "Status: active reject (incoming)"},
	{ask: `iptables -S ufw-user-input | grep -c -e '-s 198.51.100.0/24 -j DROP'`, want: "1"},
	{ask: `ip6tables -S ufw6-user-input | grep -c -e '--dports 80,443'`, want: "1"},
	{ask: `sysctl -n net.core.somaxconn net.ipv4.ip_forward net.ipv4.tcp_rmem | xargs`, want: "777 1 4096 87380 6291456"},
	{ask: `test $(hostname) = $(cat /etc/hostname) && date +%z`, want: "+0530"},
	{ask: `findmnt -no SIZE /srv/scratch`, want: "4M"},
	{ask: `$SQL "SELECT 'a' < 'B'" german`, want: "t"},
	{ask: `cat /tmp/job-backup`, want: "dumped"},
	{ask: `cat /tmp/job-percent /tmp/job-two | xargs`, want: "100% two"},
	{ask: `cat /tmp/job-ann`, want: "ann"},
	{`$SQL 'SELECT id FROM orders' shop`, "1", "the contents of PostgreSQL database shop"},
	{`$SQL 'SELECT setconfig FROM pg_db_role_setting'`, "{work_mem=7MB}", "ALTER ROLE SET settings of PostgreSQL role shop"},
	{`client: $TLS https://shop.test/uploads/invoice.pdf`, "invoice", "/var/www/site/uploads"},
	{`cat /srv/shop/uploads/1.jpg`, "photo", "/srv/shop/uploads"},
	{`cat /opt/vendor/tool.bin`, "blob", "/opt/vendor"},
	{`getent hosts partner | xargs`, "192.0.2.99 partner", "/etc/hosts"},
	{`getent shadow ann | cut -d: -f5`, "90", "the password aging of ann: declare a command that runs chage -M 90"},
	{`stat -c %a /etc/cron.d`, "711", "the mode or owner of /etc/cron.d"},
	{`systemctl get-default`, "multi-user.target", "/etc/systemd/system/default.target"},
	{`iptables -S ufw-user-forward | grep -c eth1`, "1", "ufw rule allow routed"},
}

// probeShop runs the probes on a server. listed is adopt's output, which excuses the omitted ones.
func (m *managed) probeShop(server *realhost.Host, listed string) {
	m.t.Helper()
	server.Shell("rm -f /tmp/job-* /run/crond.reboot; systemctl restart cron")
	if !poll.Until(func() bool { return server.Try("cat /tmp/job-* | grep -c .").Stdout == "4\n" }) {
		m.t.Errorf("%s: not all cron jobs have run", server.Name())
	}
	env := fmt.Sprintf("cd /; A=%s; TLS=\"curl -s --cacert /home/op/shop.crt --resolve shop.test:443:$A\"; SQL='runuser -u postgres -- psql -Atc'\n", server.Address())
	for _, p := range shopProbes {
		if p.omitted != "" && listed != "" {
			// Entries that differ only in their path share a line.
			isListed := strings.Contains(listed, "|   "+p.omitted) || strings.Contains(listed, ", "+p.omitted)
			if !isListed {
				m.t.Errorf("adopt does not list %q", p.omitted)
			}
			continue
		}
		var r realhost.Result
		if script, remote := strings.CutPrefix(p.ask, "client: "); remote {
			r = m.Run(asOperator(env + script)...)
		} else {
			r = server.Try(env + p.ask)
		}
		if strings.TrimSpace(r.Stdout) != p.want {
			m.t.Errorf("%s: %s: want %q, got %s", server.Name(), p.ask, p.want, r)
		}
	}
}

// TestAnAdoptedServerIsRebuilt sets up a server by hand, adopts it over SSH, and applies the catalog to a blank host.
func TestAnAdoptedServerIsRebuilt(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	network, recipe := realhost.NewNetwork(t), realhost.Base()
	recipe.Archive = []string{"openssh-server", "sudo", "git", "curl", "nginx", "openssl", "postgresql-15", "ufw", "cron"}
	recipe.Installed = []string{"git", "curl"}
	m := bootSSH(t, "t", recipe, network)
	m.Shell(shopRepository)
	bootServer := func(name string, installed ...string) *realhost.Host {
		recipe.Installed = installed
		h := realhost.Boot(t, realhost.Options{Recipe: &recipe, Hostname: name, Network: network, Binds: []realhost.Bind{ownCache(t)}})
		h.Shell("mkdir -p -m 700 /root/.ssh; echo '" + m.Shell("cat /etc/ssh/keys") + "' >/root/.ssh/authorized_keys")
		m.Shell("echo " + h.Address() + " " + name + " >>/etc/hosts")
		return h
	}
	old := bootServer("old", recipe.Archive...)
	setup, err := readRepository("tools/tests/hosts/testdata/adopt-server.sh")
	if err != nil {
		t.Fatal(err)
	}
	if r := old.RunWith(nil, "", "sh", "-c", string(setup), "setup", m.Address()); r.Code != 0 {
		t.Fatalf("setup: %s", r)
	}
	m.Write("/home/op/shop.crt", old.Shell("cat /etc/ssl/certs/shop.crt")+"\n")
	m.probeShop(old, "")

	listed := m.operator(0, "mkdir ~/new; cd ~/new; gyrum ssh adopt root@old", "stored the secret secrets/old/", "drift until the first apply: ufw_rule:default")
	if strings.Count(listed, "drift until") != 1 {
		t.Errorf("more than ufw's policy is drift: %s", listed)
	}
	t.Log(listed)
	m.operator(0, "cd ~/new; gyrum lint")
	m.prints(`cd /home/op/new; grep -rl -e needle-of -e 'PRIVATE KEY' -e SCRAM-SHA -e '\$y\$' -e apr1 -e /etc/gyrum/secrets .`, "")
	m.prints(`cd /home/op/new; grep -ohE 'type: (cron_job|git|postgres_role|postgres_database|sysctl|ufw_rule)' host-roles/*.yaml | sort | uniq -c | xargs`,
		"2 type: cron_job 1 type: git 3 type: postgres_database 3 type: postgres_role 3 type: sysctl 5 type: ufw_rule")
	listed, _, _ = strings.Cut(listed, "kept as secrets, because") // those are no omissions
	if n := strings.Count(listed, "|   "); n > 20 {
		t.Errorf("adopt lists %d omissions", n)
	}
	if n := strings.Count(listed, "mode or owner"); n != 1 {
		t.Errorf("adopt lists %d changed modes, want that of /etc/cron.d", n)
	}
	m.operator(0, "cd ~/new; gyrum ssh adopt old", "nothing was written")
	m.operator(0, "cd ~/new; gyrum ssh apply old --auto-confirm", "1 host converged")
	m.probeShop(old, "")

	blank := bootServer("blank", "openssh-server")
	m.operator(0, "cd ~/new; sed s/old/blank/ hosts/old.yaml >hosts/blank.yaml; gyrum ssh apply blank --auto-confirm", "1 host converged")
	m.probeShop(blank, listed)
	m.operator(0, "ssh root@blank hostname", "blank")
	for _, declared := range []string{"/etc/fstab", "/etc/localtime", "/etc/timezone", "/etc/locale.gen", "/etc/hostname", "/etc/ufw", "/etc/sysctl"} {
		if strings.Contains(listed, declared) || m.Try("grep -r 'path: "+declared+"' /home/op/new").Code == 0 {
			t.Errorf("%s is listed or adopted, although another type declares it", declared)
		}
	}
	blank.PowerCut()
	blank.PowerOn()
	m.probeShop(blank, listed)

	// Single resources join the existing roles, in an order that one apply can follow.
	old.Shell(`cd /; ufw allow 8000/tcp; sysctl -qw net.core.somaxconn=777 net.ipv4.tcp_fin_timeout=17
		runuser -u postgres -- psql -qc 'CREATE ROLE blog' -c 'CREATE DATABASE blog OWNER blog'
		printf '15  4 * * *  root  true\n' >/etc/cron.d/nightly; git clone -q git://` + m.Address() + `/shop.git /opt/blog
		cp /etc/ssl/certs/shop.crt /etc/ssl/certs/second.crt; sed -i s/shop.crt/second.crt/ /etc/nginx/sites-available/shop; systemctl reload nginx`)
	m.operator(0, "cd ~/new; sed -i s/shop.crt/second.crt/ host-roles/nginx/files/shop; gyrum ssh adopt old file:/etc/ssl/certs/second.crt --role nginx")
	m.operator(2, "cd ~/new; gyrum ssh adopt old ufw_rule:allow-8000-tcp sysctl:net.ipv4.tcp_fin_timeout postgres_database:blog cron_job:nightly git:/opt/blog --role ufw",
		"cron_job:nightly") // an apply rewrites its spacing
	m.operator(0, "cd ~/new; gyrum ssh apply blank --auto-confirm", "1 host converged")
	m.prints("curl -s http://blank:8000/", "shop 42")
	if got := blank.Shell(`cd /; sysctl -n net.ipv4.tcp_fin_timeout; runuser -u postgres -- psql -Atc 'SELECT 1' blog; ls /opt/blog; tail -1 /etc/cron.d/nightly`); got != "17\n1\nserver.pl\n15  4 * * * root true" {
		t.Errorf("the single resources give %q", got)
	}

	old.Shell("cd /; ufw disable; sysctl -qw net.core.somaxconn=100; runuser -u postgres -- dropdb legacy")
	m.operator(2, "cd ~/new; gyrum ssh check old", "set ENABLED=yes", "running 100", "encoding LATIN1")
}
