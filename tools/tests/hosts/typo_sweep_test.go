package hosts

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"gyrum.ai/internal/util/seed"
	"gyrum.ai/tools/tests/realhost"
)

// fileReader is the real program that reads some files.
type fileReader struct {
	// files is a regular expression for the whole path. Nothing is asked about those that are no configuration.
	files, ask string
	// image has the program. It is "" for that of bootWithServices.
	image string
	// needs has the resources of the role without which the file would not reach the program. Units among them run only if starts is set.
	needs  string
	starts bool
}

const (
	archiveImage = "pgbouncer kmod prometheus-node-exporter"
	libraryImage = "certbot docker.io docker-cli docker-compose unattended-upgrades"
	askPAM       = `since=$(date +@%s.%6N); echo | runuser -u nobody -- su daemon -c true; su nobody -s /bin/true -l; journalctl --sync; journalctl -qo cat --since $since -p notice | grep -E 'pam_(limits|faillock)'`
)

// The first row that matches counts. $f is the file.
var fileReaders = []fileReader{
	{files: `/usr/local/(sbin|lib/restic-backup)/.*|/etc/app/app.ini|/etc/(restic|gyrum-notify)/.*|/etc/nftables.conf|/etc/letsencrypt/renewal-hooks/.*|.*\.(html|py)|/etc/default/(app-|compose-|db-backup|edge-renew|app$).*`},
	{files: `/etc/systemd/system/.*`, ask: `u=${f%.d/*}; systemd-analyze verify --man=no ${u##*/} 2>&1 | grep -F "$f:"`},
	{files: `/etc/(nginx|letsencrypt/nginx|letsencrypt/sites)/.*`, ask: "nginx -t", needs: "nginx.service"},
	{files: `/etc/ssh/.*`, ask: "mkdir -p /run/sshd; sshd -t", needs: "ssh.service"},
	{files: `/etc/sudoers.d/.*`, ask: "visudo -c"},
	{files: `/etc/caddy/.*`, ask: "caddy validate --config $f 2>&1 | grep -iE 'error|\"warn\"' | grep -v formatted", needs: "caddy.service"},
	{files: `/etc/haproxy/.*`, ask: "haproxy -c -f $f", needs: "haproxy.service"},
	{files: `/etc/chrony/.*`, ask: "chronyd -p >/dev/null", needs: "chrony.service"},
	{files: `/etc/default/chrony`, ask: "systemctl restart chrony", needs: "chrony.service", starts: true},
	{files: `/etc/fail2ban/.*`, ask: "fail2ban-client -t", needs: "fail2ban.service"},
	{files: `/etc/mysql/.*`, ask: "mariadbd --help --verbose --datadir=/tmp >/dev/null"},
	{files: `/etc/redis/.*`, ask: "systemctl restart redis-server"},
	{files: `/etc/postgresql.*`, ask: "systemctl restart postgresql@15-main", needs: "command:postgresql-settings"},
	{files: `/etc/sysctl.d/.*`, ask: "SYSTEMD_LOG_TARGET=console /lib/systemd/systemd-sysctl $f"},
	{files: `/etc/login.defs`, ask: "useradd -D >/dev/null"},
	{files: `/etc/security/.*`, ask: askPAM},
	{files: `/usr/share/pam-configs/.*`, ask: "DEBIAN_FRONTEND=noninteractive pam-auth-update --package", needs: "command:pam-auth-update"},
	{files: `/etc/modprobe.d/.*`, ask: "modprobe -c >/dev/null", image: archiveImage},
	{files: `/etc/pgbouncer/.*`, ask: "systemctl restart pgbouncer", image: archiveImage, needs: "pgbouncer.service", starts: true},
	{files: `/etc/default/prometheus-node-exporter`, ask: "set -a; . $f; prometheus-node-exporter $ARGS --version", image: archiveImage,
		needs: "prometheus-node-exporter.service", starts: true},
	{files: `/etc/apt/apt.conf.d/.*`, ask: "apt-config dump >/dev/null", image: libraryImage},
	{files: `/etc/letsencrypt/requests/.*`, ask: "certbot certificates --config $f", image: libraryImage,
		needs: "certbot-obtain-example.org.service", starts: true},
	{files: `/etc/docker/.*`, ask: "dockerd --validate --config-file $f", image: libraryImage, needs: "docker.service"},
	{files: `/srv/compose/.*`, ask: "docker-compose -f $f config --quiet", image: libraryImage, needs: "compose:/srv/compose/a"},
}

// libraryHosts has all roles of the library between its two hosts.
var libraryHosts = map[string]string{"library-1": `name: library-1
roles: [sshd, auto_updates, fail2ban, chrony, node_exporter, postgresql, mariadb, python_app, compose, certbot, nginx]
values:
  sshd: {key: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIJfkNV4OS33ImTXvorZr72q4v5XhVEQKfvqsxOEJ/XaR ann}
  chrony: {set_clock: false}
  postgresql: {settings: {max_connections: 50}, clients: [{network: 10.0.0.0/8, database: a, user: a}], databases: {a: {}},
    users: {a: {password: {secret_ref: "file:/etc/gyrum/secrets/other"}}}}
  mariadb: {settings: {max_connections: 50}}
  python_app: {apps: {a: {url: /srv/a.git, commit: "0123456789012345678901234567890123456789", command: python a.py}}}
  compose: {apps: {a: {file: "services:\n  web:\n    image: 127.0.0.1:5000/web:1\n    restart: always\n"}}}
  certbot: {agree_to_terms: true, certificates: {example.org: {}}}
  nginx: {sites: {example.org: {}, b.example.org: {proxy: "http://127.0.0.1:8000", certificate: /etc/ssl/t.pem, certificate_key: /etc/ssl/t.key}}}
`, "library-2": `name: library-2
roles: [caddy, firewall, notify, restic]
values:
  caddy: {sites: {example.org: {internal_ca: true}}}
  notify: {mail_to: [root]}
  restic: {repository: /srv/backup, password: {secret_ref: "file:/etc/gyrum/secrets/other"}}
`}

// TestATypoInAnyFileOfTheRolesIsNoticed applies the files of the library and the examples, each with one typing error. If gyrum has nothing
// to say, the real program must not have either. The packages are installed beforehand, and most services do not run.
func TestATypoInAnyFileOfTheRolesIsNoticed(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	hosts := strings.Fields("library-1 library-2 server-1 db-1 edge-1 shop-1 lb-1 app-1 web-1 hello")
	images, perHost := []string{"", archiveImage, libraryImage}, 1000
	if !seed.Full() {
		seed.Rand(t).Shuffle(len(hosts), func(i, j int) { hosts[i], hosts[j] = hosts[j], hosts[i] })
		hosts, images, perHost = hosts[:2], images[:1], 4
	}
	for _, image := range images {
		m := bootForTypos(t, image)
		for _, host := range hosts {
			t.Run(host, func(t *testing.T) { mistypeFiles(t, m.in(t), host, image, perHost) })
		}
	}
}

// bootForTypos starts a host that has the examples and the library in /c/all.
func bootForTypos(t *testing.T, image string) (m *managed) {
	switch image {
	case "":
		m = bootWithServices(t)
	case archiveImage:
		m = bareWith(t, new(realhost.WithArchive()), ownCache(t))
	case libraryImage:
		options := realhost.DockerOptions(t, realhost.NoDocker, realhost.NewNetwork(t), realhost.NewRegistry(t))
		options.Recipe.Suite = "trixie" // Debian 12's dockerd cannot validate its configuration
		m = bootWithEmptyCatalog(t, "t", options)
		m.put("hosts/t.yaml", "name: t\nroles: [t]\n")
	}
	if err := os.CopyFS(filepath.Join(m.catalog, "all"), os.DirFS(filepath.Join(repository(), "examples"))); err != nil {
		t.Fatal(err)
	}
	m.Shell(`DEBIAN_FRONTEND=noninteractive apt-get install -qq --no-install-recommends openssl ` + image + `
		gyrum role add --catalog /c/all auto_updates caddy certbot chrony compose fail2ban firewall mariadb notify postgresql python_app restic
		openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=t -keyout /etc/ssl/t.key -out /etc/ssl/t.pem
		install -Dm600 /etc/ssl/t.pem /etc/letsencrypt/live/example.org/fullchain.pem
		install -Dm600 /etc/ssl/t.key /etc/letsencrypt/live/example.org/privkey.pem
		mkdir -p /etc/letsencrypt/archive/example.org
		install -d -m700 /etc/gyrum/secrets; cd /etc/gyrum/secrets; umask 077
		cat /etc/ssl/t.pem >example.org.pem; cat /etc/ssl/t.key >example.org.key; printf '"app" "sesame"' >pgbouncer-userlist; printf open-sesame >other
		test ! -d /etc/nginx || cp -a /etc/nginx /root`)
	for name, record := range libraryHosts {
		m.put("all/hosts/"+name+".yaml", record)
	}
	return m
}

// declaration is a resource as gyrum render prints it.
type declaration map[string]any

func (d declaration) text(field string) string {
	text, _ := d[field].(string)
	return text
}

// editable returns the field that has the text of a file, or "".
func (d declaration) editable() string {
	for _, field := range []string{"content", "block", "line"} {
		if d.text(field) != "" && d.text("state") != "absent" {
			return field
		}
	}
	if d.text("type") == "env" {
		return "vars"
	}
	return ""
}

func readerOf(t *testing.T, file string) fileReader {
	for _, r := range fileReaders {
		if regexp.MustCompile("^(" + r.files + ")$").MatchString(file) {
			return r
		}
	}
	t.Fatalf("fileReaders has no row for %s", file)
	return fileReader{}
}

var otherSecret = regexp.MustCompile(`"secret_ref":\s*"(exec:[^"]*|file:/etc/gyrum/secrets/(redis|db-app-password|app-[^"]*))"`)

// rendered returns the resources of a host of /c/all, with the contents of their sources.
func (m *managed) rendered(host string) (all []declaration) {
	text := m.Shell("gyrum render --catalog /c/all -o json " + host)
	var roles []struct {
		Role      string
		Resources []declaration
	}
	if err := json.Unmarshal([]byte(otherSecret.ReplaceAllString(text, `"secret_ref":"file:/etc/gyrum/secrets/other"`)), &roles); err != nil {
		m.t.Fatal(err)
	}
	for _, role := range roles {
		for _, d := range role.Resources {
			if d.text("type") == "file" && d.text("source") != "" {
				content, err := os.ReadFile(filepath.Join(m.catalog, "all/host-roles", role.Role, "files", d.text("source")))
				if err != nil {
					m.t.Fatal(err)
				}
				d["content"] = string(content)
			}
			delete(d, "source")
			delete(d, "only_declared")
			all = append(all, d)
		}
	}
	return all
}

// filesFor returns those of a host's resources that an image can take, and the indexes of the configuration files among them.
func filesFor(t *testing.T, all []declaration, image string) (kept []declaration, configuration []int) {
	needed, started := map[string]bool{}, map[string]bool{}
	for _, d := range all {
		if d.editable() == "" {
			continue
		}
		if r := readerOf(t, d.text("path")); r.image == image {
			needed[r.needs] = true
			started[r.needs] = started[r.needs] || r.starts
		}
	}
	for _, d := range all {
		switch kind := d.text("type"); {
		case d.editable() != "":
			r := readerOf(t, d.text("path"))
			isForAnyImage := r.ask == "" || strings.HasPrefix(d.text("path"), "/etc/systemd/")
			if r.image != image && !isForAnyImage {
				continue
			}
			if r.image == image && r.ask != "" {
				configuration = append(configuration, len(kept))
			}
			if d.text("path") == "/usr/local/sbin/certbot-obtain" { // this reads the same file, but needs no authority
				d["content"] = "#!/bin/sh\nexec certbot certificates --config /etc/letsencrypt/requests/$1.ini\n"
			}
			if kind == "file" {
				d["parents"] = true
			}
		case kind == "systemd_unit" && needed[d.text("name")]:
			d = unitFor(d, started[d.text("name")])
		case kind == "command" && needed[d.text("id")]:
		case kind == "compose" && needed["compose:"+d.text("path")]:
		case kind == "file" && d["content"] != nil && strings.HasPrefix(d.text("path"), "/etc/pgbouncer/") == (image == archiveImage):
			d["parents"] = true
		case !slices.Contains([]string{"directory", "symlink", "user", "group"}, kind):
			continue
		case kind == "directory":
			d["parents"] = true
		}
		kept = append(kept, d)
	}
	return kept, configuration
}

// unitFor returns a unit with its validator and the files among its inputs.
func unitFor(d declaration, starts bool) declaration {
	unit := declaration{"type": "systemd_unit", "name": d["name"], "masked": false}
	if starts {
		unit["state"] = "started"
	}
	if d["validate"] != nil {
		unit["validate"] = d["validate"]
	}
	for _, field := range []string{"restart_on", "reload_on"} {
		inputs, _ := d[field].([]any)
		inputs = slices.DeleteFunc(inputs, func(id any) bool {
			return id == "file:/etc/nginx/conf.d/sites.conf" || strings.HasPrefix(id.(string), "package:")
		})
		if len(inputs) > 0 {
			unit[field] = inputs
		}
	}
	return unit
}

var mistypable = regexp.MustCompile(`[A-Za-z]{3,}|[;=\]{}"]`)

// mistyped returns a text that lacks one letter or sign outside its comments.
func mistyped(random *rand.Rand, text string) string {
	var places [][]int
	for _, place := range mistypable.FindAllStringIndex(text, -1) {
		line := text[strings.LastIndexByte(text[:place[0]], '\n')+1 : place[0]]
		if !strings.Contains(line, "#") && !strings.HasPrefix(line, "//") && !strings.HasPrefix(line, ";") {
			places = append(places, place)
		}
	}
	if len(places) == 0 {
		return text
	}
	place := places[random.IntN(len(places))]
	at := place[0] + random.IntN(place[1]-place[0])
	return text[:at] + text[at+1:]
}

// withTypo returns a copy of a file's declaration, and the line with the error.
func withTypo(random *rand.Rand, d declaration) (declaration, string) {
	wrong := maps.Clone(d)
	holder, field := wrong, d.editable()
	if field == "vars" {
		holder = maps.Clone(d["vars"].(map[string]any))
		wrong["vars"] = holder
		field = slices.Min(slices.Collect(maps.Keys(holder)))
	}
	right := strings.Split(holder.text(field), "\n")
	holder[field] = mistyped(random, holder.text(field))
	for i, line := range strings.Split(holder.text(field), "\n") {
		if line != right[i] {
			return wrong, line
		}
	}
	return wrong, ""
}

// applyAll applies some resources, and returns whether the apply has failed or has left a program's objection.
func (m *managed) applyAll(all []declaration) (o outcome, objects bool) {
	role, err := json.Marshal(map[string]any{"role": "t", "version": 1, "resources": all})
	if err != nil {
		m.t.Fatal(err)
	}
	m.put("host-roles/t.yaml", string(role))
	o = m.apply("--undo-on=never")
	return o, o.code != 0 || strings.Contains(o.result.Stdout, `"complaint"`)
}

func mistypeFiles(t *testing.T, m *managed, host, image string, most int) {
	random := seed.Rand(t)
	right, files := filesFor(t, m.rendered(host), image)
	if len(files) == 0 {
		return
	}
	m.Shell("test ! -d /root/nginx || { rm -r /etc/nginx; cp -a /root/nginx /etc; }")
	if o, objects := m.applyAll(right); objects {
		t.Fatalf("without a typing error: %s", o)
	}
	random.Shuffle(len(files), func(i, j int) { files[i], files[j] = files[j], files[i] })
	numbers := regexp.MustCompile(`\d+`)
	for _, i := range files[:min(len(files), most)] {
		file := right[i].text("path")
		ask := func() string {
			r := m.Run("bash", "-c", fmt.Sprintf("systemctl reset-failed; f=%s; %s", file, readerOf(t, file).ask))
			return fmt.Sprintf("exit %d: %s", r.Code, numbers.ReplaceAllString(r.Stdout+r.Stderr, "0"))
		}
		wrong := slices.Clone(right)
		var line string
		wrong[i], line = withTypo(random, right[i])
		o, objects := m.applyAll(wrong)
		t.Logf("%s: %q: exit code %d, noticed: %t", file, line, o.code, objects)
		answer := ""
		if !objects {
			answer = ask()
		} else if o.code == 0 && !strings.Contains(m.check().result.Stdout, `"complaint"`) {
			t.Errorf("%s: the warning about %q does not last", file, line)
		}
		m.Shell("systemctl reset-failed")
		if o, objects := m.applyAll(right); objects {
			t.Fatalf("after the correction of %s: %s", file, o)
		}
		if !objects && answer != ask() {
			t.Errorf("%s: gyrum accepts %q without a word, but the program does not: %s", file, line, answer)
		}
	}
}
