package packaging

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// example is one block of YAML on the page of a type.
type example struct {
	// role is the page's name with the number of the block, such as user-2.
	role string
	page string
	text string
	setting
}

// setting is what an example takes for granted. An example without one must run on a blank host.
// Its sources and secrets are created without being named here.
type setting struct {
	// cannotRun is the reason why a container cannot run the example.
	cannotRun string
	// after names the pages whose first example must be applied before this one, or in the same
	// apply.
	after []string
	// later keeps the example out of the first apply, so that its script finds what that has
	// installed.
	later bool
	// script runs on the host before the apply.
	script string
	// resources are declared before those of the example.
	resources string
	// files are sources whose content matters, by their paths in the role's directory files.
	files map[string]string
	// edits replace texts of the example. $NGINX and $POSTGRES are the versions that apt offers.
	edits map[string]string
	// proof is a script that asks the host's own programs whether the example has had its effect.
	proof string
}

// exampleKey selects the one example of a page that contains a text.
type exampleKey struct{ page, text string }

const appService = `printf '[Service]\nExecStart=/bin/sleep infinity\n' >/etc/systemd/system/app.service
	mkdir -p /etc/systemd/system/app.service.d`

const shopProject = `services:
  web:
    image: ` + realhost.RegistryAddress + `/web:1
    restart: unless-stopped
    ports: ["127.0.0.1:8080:80"]
    volumes: ["./nginx.conf:/nginx.conf:ro"]
`

const nginxConf = "pid /run/nginx.pid;\nevents {}\nhttp { server { return 200 declared; } }\n"

var settings = map[exampleKey]setting{
	{"mount", "mkfs.ext4"}: {cannotRun: "it formats a disk, and a container has neither block devices nor udev"},
	{"mount", "next_boot"}: {cannotRun: "the apply tries to mount the disk, and a container has no block devices"},

	{"apt_source", "docker-ce"}: {
		edits: map[string]string{
			"  key: ": "  key_url: https://download.docker.com/linux/debian/gpg\n  key: ",
			// docker-ce conflicts with docker.io, which other examples need.
			"docker-ce": "docker-model-plugin",
		},
		proof: "apt-cache policy docker-model-plugin | grep -A1 -F '***' | grep download.docker.com",
	},
	{"command", "command:migrate"}: {
		script: `mkdir -p /opt/app /var/lib/app
			printf '#!/bin/sh\necho "$@" >>/var/lib/app/.migrated\n' >/opt/app/migrate; chmod 755 /opt/app/migrate`,
		proof: `test "$(cat /var/lib/app/.migrated)" = --all`,
	},
	{"command", "internal.crt"}: {proof: "test -L /etc/ssl/certs/internal.pem"},
	{"compose", "/opt/shop"}: {
		resources: "- {type: package, name: docker.io}\n" +
			"- {type: package, name: docker-compose, satisfied_by: [docker-compose-v2]}\n",
		files: map[string]string{"compose.yaml": shopProject},
		proof: "curl -fsS http://127.0.0.1:8080/nginx.conf | cmp - /opt/shop/nginx.conf",
	},
	{"debconf", "slapd"}: {
		proof:     `ldapwhoami -x -D "cn=admin,$(slapcat | sed -n '1s/^dn: //p')" -w ` + secretValue,
		resources: "- {type: package, name: ldap-utils}\n",
	},
	{"directory", "vhosts.d"}: {
		after:  []string{"user", "package"},
		script: "mkdir -p /opt/app-1.0/bin; touch /opt/app-1.0/bin/app",
		proof:  "test ! -e /opt/app-1.0",
	},
	{"directory", "/opt/tools"}: {
		files: map[string]string{"tools/backup.sh": "#!/bin/sh\n"},
		proof: "/opt/tools/backup.sh",
	},
	{"directory", "parents: true"}: {after: []string{"git"}},
	{"download", "node_exporter"}:  {proof: "systemctl is-active node_exporter"},
	{"download", "once: true"}:     {after: []string{"user"}, script: "mkdir -p /opt/app"},
	{"env", "app.env"}: {
		script: "mkdir -p /etc/app",
		proof:  `. /etc/app/app.env; test "$PORT $TOKEN" = "8080 ` + secretValue + `"`,
	},
	{"file", "local.ini"}: {script: "mkdir -p /etc/app"},
	{"git", "/srv/app"}: {
		after: []string{"user"},
		edits: map[string]string{"commit: 3f786850e387550fdab836ed7e6dc881de23001b": "ref: v1.4.0"},
		proof: "grep -x 1.4.0 /srv/app/VERSION",
	},
	{"kernel_module", "br_netfilter"}: {
		resources: "- {type: package, name: kmod}\n",
		// The parameter exists only if this machine's kernel has the module loaded.
		edits: map[string]string{"- type: sysctl\n  name: net.bridge.bridge-nf-call-iptables\n  value: 1\n": ""},
		proof: "modprobe --showconfig | grep 'options nbd nbds_max=4'",
	},
	{"membership", "docker"}: {after: []string{"user"}, proof: "id -nG ann | grep -w docker"},
	{"mount", "UUID="}: {
		// A tmpfs stands in for the disk. nginx could not be installed with a read-only /var/www.
		edits:  map[string]string{"UUID=3e6be9de-8139-11d1-9106-a43f08d823a6": "tmpfs", "ext4": "tmpfs"},
		later:  true,
		script: "rm -r /var/www/html",
		proof:  "findmnt -M /var/www -O ro",
	},
	{"mysql_user", "prometheus"}: {
		after:  []string{"mysql_database"},
		later:  true,
		script: "mariadb shop -e 'CREATE TABLE orders (id int)'",
		proof:  "mariadb -u shop -p" + secretValue + " shop -e 'SELECT * FROM orders'",
	},
	{"package", "hold: true"}: {
		edits: map[string]string{"1.22.1-9": "$NGINX"},
		proof: "apt-mark showhold | grep -x nginx",
	},
	{"package", "tool_1.4.0"}:         {proof: "dpkg-query -W tool | grep 1.4.0"},
	{"postgres_database", "pgcrypto"}: {after: []string{"postgres_role"}},
	{"postgres_grant", "PUBLIC"}:      {after: []string{"postgres_database"}},
	{"postgres_grant", "table:exports"}: {
		after: []string{"postgres_grant"},
		resources: `- type: command
  id: command:create-tables
  user: postgres
  run: [psql, shop, -c, "SET ROLE app; CREATE TABLE exports (id serial); CREATE FUNCTION total() RETURNS int RETURN 1"]
  run_on: ["postgres_database:shop"]
`,
		proof: `runuser -u postgres -- psql shop -c 'SET ROLE report; INSERT INTO exports DEFAULT VALUES'`,
	},
	{"postgres_role", "member_of"}: {
		edits: map[string]string{"postgresql-15": "postgresql-$POSTGRES", "@15": "@$POSTGRES"},
		proof: "PGPASSWORD=" + secretValue + " psql -h 127.0.0.1 -U app postgres -c ''",
	},
	{"setting", "daemon.json"}: {
		after:  []string{"membership"},
		script: "install -D -m 600 /dev/null /etc/app/main.ini",
	},
	{"setting", "${secret:db}"}: {
		script: appService + "; touch /etc/systemd/system/app.service.d/run.conf; ln -s /bin/true /usr/bin/app",
		proof:  "grep -x 'password *= *" + secretValue + "' /etc/app/main.ini",
	},
	{"ssh_key", "laptop"}: {after: []string{"user"}},
	{"symlink", "sites-enabled"}: {
		after:     []string{"package"},
		resources: "- {type: file, path: /etc/nginx/sites-available/app, content: 'server { listen 81; }'}\n",
	},
	{"systemd_unit", "nginx.service"}: {
		after:     []string{"package"},
		resources: "- {type: file, path: /etc/nginx/nginx.conf, source: nginx.conf}\n",
		files:     map[string]string{"nginx.conf": nginxConf},
		proof:     "curl -fsS http://127.0.0.1/ | grep declared",
	},
	{"systemd_unit", "limits.conf"}: {
		script: appService + "; cd /etc/systemd/system/app.service.d; touch local.conf override.conf",
		proof:  "systemctl show -P MemoryMax app | grep -x 1073741824",
	},
	{"user", "ssl-cert"}: {script: "openssl passwd -6 -salt salt " + secretValue + " >/etc/gyrum/secrets/ann"},
}

var (
	yamlBlock = regexp.MustCompile("(?ms)^```yaml\n(.*?)^```$")
	// digestLine is the pin of a file that the test does not have. gyrum pin writes that of the
	// test's file.
	digestLine = regexp.MustCompile(`(?m)^ *sha256: \w+\n`)
)

// readExamples returns the examples of all types with their settings, but not those that cannot
// run.
func readExamples(t *testing.T) []*example {
	t.Helper()
	pages, err := filepath.Glob(filepath.Join(repository, "docs/types/[a-z]*.md"))
	if err != nil {
		t.Fatal(err)
	}

	var all []*example
	for _, path := range pages {
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		blocks := yamlBlock.FindAllStringSubmatch(string(text), -1)
		if len(blocks) == 0 || len(blocks) != strings.Count(string(text), "```yaml") {
			t.Fatalf("%s has no example, or one that the test cannot read", path)
		}
		page := strings.TrimSuffix(filepath.Base(path), ".md")
		for i, block := range blocks {
			role := fmt.Sprintf("%s-%d", strings.ReplaceAll(page, "_", "-"), i+1)
			all = append(all, &example{role: role, page: page, text: block[1]})
		}
	}

	for key, s := range settings {
		findExample(t, all, key).setting = s
	}

	var runnable []*example
	for _, e := range all {
		if e.cannotRun != "" {
			t.Logf("%s is left out: %s", e.role, e.cannotRun)
			continue
		}
		runnable = append(runnable, e)
	}
	return runnable
}

func findExample(t *testing.T, all []*example, key exampleKey) *example {
	t.Helper()
	var found []*example
	for _, e := range all {
		if e.page == key.page && strings.Contains(e.text, key.text) {
			found = append(found, e)
		}
	}
	if len(found) != 1 {
		t.Fatalf("the setting %q matches %d examples, and must match one", key, len(found))
	}
	return found[0]
}

// declaration returns the resources of the example's role.
func (e *example) declaration(t *testing.T, versions *strings.Replacer) string {
	t.Helper()
	text := digestLine.ReplaceAllString(e.text, "")
	for old, edited := range e.edits {
		if !strings.Contains(text, old) {
			t.Fatalf("the setting of %s replaces %q, which the example does not have", e.role, old)
		}
		text = strings.ReplaceAll(text, old, versions.Replace(edited))
	}
	return e.resources + text
}
