package hosts

import (
	"strings"
	"testing"
)

const (
	quotedEnv   = `- {type: env, path: /etc/web.env, vars: {TITLE: My Site, PORT: "80"}}` + "\n"
	unquotedEnv = `- {type: file, path: /etc/web.env, content: "TITLE=My Site\nPORT=80\n"}` + "\n"
)

// refusesQuotes runs a container that reads /etc/web.env. ask prints its variable TITLE.
func (m *managed) refusesQuotes(container, ask string) {
	m.t.Helper()
	m.declines(quotedEnv+container, "passes TITLE to its container with the quotes")
	m.Shell("test ! -e /etc/web.env")

	// What an earlier version has written stays, since a database may depend on it.
	m.Shell(`umask 027; printf 'PORT=79\nTITLE="My Site"\n' >/etc/web.env`)
	m.apply()
	m.Await(ask + ` | grep -x '"My Site"'`)
	m.Shell("grep -x PORT=80 /etc/web.env")
	o := m.check()
	if o.code != 2 || o.find("env:/etc/web.env").Reason.Code != "quotes-misread" {
		m.t.Errorf("a file with quotes: %s", o)
	}
	m.declines(strings.Replace(quotedEnv, "My", "Our", 1)+container, "declare /etc/web.env as a file")

	m.resources(unquotedEnv + container)
	m.mustApply()
	m.mustApply("--rerun", "systemd_unit:web.service")
	m.Await(ask + " | grep -x 'My Site'")
	m.tolerates("true")
}

// askTitle is the rest of a command line that prints the variable TITLE of the container web.
const askTitle = ` inspect -f '{{range .Config.Env}}{{println .}}{{end}}' web | sed -n 's/^TITLE=//p'`

func TestDockerGetsNoQuotes(t *testing.T) {
	t.Parallel()
	m := bootForCompose(t)
	m.refusesQuotes(`- {type: file, path: /etc/systemd/system/web.service, content: "[Service]\n`+
		`ExecStartPre=-docker rm -f web\n`+
		`ExecStart=docker run --name web --env-file /etc/web.env 127.0.0.1:5000/web:1\n`+
		`ExecStop=docker kill web\nSuccessExitStatus=137\n"}
		- {type: systemd_unit, name: web.service, state: started}`, "docker"+askTitle)
	m.Shell("systemctl stop web; docker rm web")

	project := func(title string) string {
		return `- {type: env, path: /srv/site/web.env, parents: true, vars: {TITLE: '` + title + `'}}
		- {type: file, path: /srv/site/docker-compose.yml, content: "services: {web: {image: '127.0.0.1:5000/web:1', ` +
			`container_name: web, stop_grace_period: 0s, restart: always, env_file: web.env}}\n"}
		- {type: compose, path: /srv/site}`
	}
	m.declines(project("a`b"), "backtick")

	title := `é "My" \n #Site= $HOME`
	if m.Try("docker compose version").Code != 0 {
		m.declines(project(title), "Compose 1")
		title = strings.Replace(title, "$", "", 1)
	}
	m.resources(project(title))
	m.converge()
	m.prints("docker"+askTitle, title)
}

func TestAQuadletGetsNoQuotes(t *testing.T) {
	t.Parallel()
	m := bootForPodman(t, "podman")
	m.put("hosts/t.yaml", "name: t\nroles: [t]\n")
	m.put("host-roles/t/files/web", containerQuadlet("web", "localhost:5000/web:1",
		"Network=none\nStopTimeout=0\nEnvironmentFile=/etc/web.env\n"))
	m.refusesQuotes("- {type: file, path: "+quadletDir+"web.container, source: web, parents: true}\n"+
		"- {type: systemd_unit, name: web.service, state: started}", "podman"+askTitle)
}
