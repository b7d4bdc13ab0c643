package hosts

//lint:file-ignore SA1019 gyrum's age keys are X25519 keys

import (
	"bytes"
	"encoding/base64"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"filippo.io/age"

	"gyrum.ai/engine/plugin/tape"
	"gyrum.ai/tools/tests/needles"
	"gyrum.ai/tools/tests/realhost"
)

// leaking has a secret for each provider.
var leaking = map[string]string{
	"file": "Vq7xPZ-behind-a-file", "credential": "Jw2mKd behind a credential", "age": "Tb9rLs\"behind\"an$age`file", "exec": "Hn4cYf-behind-a-program",
	"failing": "Zk3pQw-said-by-a-program-that-fails", "old": "Rd8tBn-what-was-there-before",
}

const short = "1234"

// secrets writes the secrets to the places that the references name, and returns the forms to search for.
func (m *managed) secrets() map[string]needles.Needles {
	m.t.Helper()
	identity, err := age.GenerateX25519Identity()
	if err != nil {
		m.t.Fatal(err)
	}
	var sealed bytes.Buffer
	w, err := age.Encrypt(&sealed, identity.Recipient())
	if err != nil {
		m.t.Fatal(err)
	}
	if _, err := w.Write([]byte(leaking["age"])); err != nil {
		m.t.Fatal(err)
	}
	if err := w.Close(); err != nil {
		m.t.Fatal(err)
	}
	m.put("secrets/app.age", sealed.String())
	m.Shell("install -d -m 700 /etc/gyrum /etc/gyrum/secrets /etc/gyrum/secrets.d /run/cred")
	m.secret("app", leaking["file"]+"\n")
	m.secret("pin", short)
	for name, text := range map[string]string{
		"/etc/gyrum/age.key":           identity.String() + "\n",
		"/run/cred/app":                leaking["credential"],
		"/etc/gyrum/secrets.d/app":     "#!/bin/sh\nprintf %s '" + leaking["exec"] + "'\n",
		"/etc/gyrum/secrets.d/failing": "#!/bin/sh\necho '" + leaking["failing"] + "'\necho '" + leaking["failing"] + "' >&2\nexit 3\n",
	} {
		m.Write(name, text)
		m.Shell("chmod 700 " + name)
	}
	forms := map[string]needles.Needles{"the short one": needles.Digests(short), "the age key": needles.Of(identity.String())}
	for name, value := range leaking {
		forms[name] = needles.Of(value)
	}
	return forms
}

const secretResources = `
	- {type: file, path: /etc/app/file, mode: "0600", content: {secret_ref: "file:/etc/gyrum/secrets/app"}}
	- {type: file, path: /etc/app/credential, mode: "0600", content: {secret_ref: "credential:app"}}
	- {type: file, path: /etc/app/age, mode: "0600", content: {secret_ref: "age:secrets/app.age"}}
	- {type: file, path: /etc/app/exec, mode: "0600", content: {secret_ref: "exec:app"}}
	- {type: file, path: /etc/app/pin, mode: "0600", content: {secret_ref: "file:/etc/gyrum/secrets/pin"}}
	- type: env
	  path: /etc/app/env
	  vars:
	    LEVEL: debug
	    A_TOKEN: {secret_ref: "file:/etc/gyrum/secrets/app"}
	    B_TOKEN: {secret_ref: "credential:app"}
	    C_TOKEN: {secret_ref: "age:secrets/app.age"}
	    D_TOKEN: {secret_ref: "exec:app"}
	    PIN: {secret_ref: "file:/etc/gyrum/secrets/pin"}
	- type: file
	  path: /etc/systemd/system/app.service
	  content: |
	    [Service]
	    EnvironmentFile=/etc/app/env
	    ExecStart=/bin/sleep infinity
	- type: systemd_unit
	  name: app.service
	  state: started
	  unit_file: /etc/systemd/system/app.service
	  restart_on: ["file:/etc/app/file", "file:/etc/app/pin"]
`

// hunt runs the program in all its modes and searches for texts in everything that it produces: output, records, files,
// and the arguments and environments of the processes that it starts.
type hunt struct {
	*managed
	forms map[string]needles.Needles
	// except is a folder that may have the texts.
	except string
}

var huntEnv = []string{"CREDENTIALS_DIRECTORY=/run/cred"}

func (m hunt) look(where string, haystack []byte) {
	m.t.Helper()
	for name, n := range m.forms {
		if found := n.In(haystack); len(found) > 0 {
			m.t.Errorf("%s holds %s: %s", where, name, strings.Join(found, ", "))
		}
	}
}

func (m hunt) run(want int, verb string, flags ...string) {
	m.t.Helper()
	line := command(verb, flags...)
	// strace writes the arguments and the environment of every started program to a file.
	r := m.RunWith(huntEnv, "", append([]string{"strace", "-f", "-qq", "-v", "-s", "1000000", "-e", "trace=execve,execveat", "-e", "signal=none", "-o", "/run/execs"}, line...)...)
	if r.Code != want {
		m.t.Errorf("%s ends with %d, want %d\n%s", strings.Join(line, " "), r.Code, want, r)
	}
	name := strings.Join(line, " ")
	m.look("stdout of "+name, []byte(r.Stdout))
	m.look("stderr of "+name, []byte(r.Stderr))
	m.look("what "+name+" started", []byte(m.Shell("cat /run/execs")))
}

func (m hunt) everyCheck(want int) {
	m.t.Helper()
	for _, flags := range [][]string{nil, {"-v"}, {"--diff"}, {"-v", "--diff", "--save"}, {"-o", "json"}, {"-o", "json", "--diff"}, {"--no-cache", "--speculate"}} {
		m.run(want, "check", flags...)
	}
	m.run(want, "check", "--record", "/root/tape")
	m.run(want, "check", "--replay", "/root/tape", "-v")
	raw, err := base64.StdEncoding.DecodeString(m.Shell("base64 -w0 /root/tape"))
	if err != nil {
		m.t.Fatal(err)
	}
	recorded, err := tape.Read(bytes.NewReader(raw))
	var text bytes.Buffer
	if err == nil {
		err = recorded.WriteText(&text)
	}
	if err != nil {
		m.t.Fatal(err)
	}
	m.look("the tape", text.Bytes())
}

// everyRecord prints all records, and searches the folders in which something could be left.
func (m hunt) everyRecord() {
	m.t.Helper()
	for _, verb := range []string{"history", "events"} {
		m.run(0, verb)
		m.run(0, verb, "-o", "json")
	}
	for _, id := range strings.Fields(m.Shell("cd /var/lib/gyrum/runs; ls *.json* | sed 's/[.].*//' | sort -u")) {
		m.run(0, "show", id)
		m.run(0, "show", id, "-v", "-o", "json")
	}
	m.look("the journal of the host", []byte(m.Shell("journalctl -o export --no-pager | tr -d '\\0'")))
	// Files older than the copy of the program are the precompiled plugins: 200 MiB that were written before any host booted.
	m.look("/var/cache/gyrum", []byte(m.Run("tar", "--create", "--ignore-failed-read", "--to-stdout", "--newer-mtime=/opt/gyrum/gyrum", "/var/cache/gyrum").Stdout))
	for _, dir := range []string{"/var/lib/gyrum", "/tmp", "/var/tmp", "/run/gyrum", "/root", "/var/log"} {
		m.look(dir, []byte(m.Run("tar", "--create", "--ignore-failed-read", "--to-stdout", "--exclude="+m.except, dir).Stdout))
	}
}

func TestSecretsDoNotLeak(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	host := boot(t)
	m := hunt{host, host.secrets(), "none"}
	m.Shell("mkdir /etc/app")
	m.resources(secretResources)
	m.everyCheck(2)

	// During the apply, a loop also reads the arguments of all processes.
	p := m.Start("sh", "-c", "while :; do cat /proc/[0-9]*/cmdline /proc/[0-9]*/comm 2>/dev/null; sleep 0.01; done >/run/cmdlines")
	m.run(0, "apply", "--auto-confirm", "-v", "--diff")
	p.Signal(15)
	p.Wait()
	if polled := m.Shell("tr -d '\\0' </run/cmdlines"); !strings.Contains(polled, "gyrum") {
		t.Error("the poll saw no process of the program")
	} else {
		m.look("the arguments of a process", []byte(polled))
	}
	m.everyCheck(0)
	if got := m.Shell("cat /etc/app/age /etc/app/credential"); got != leaking["age"]+leaking["credential"] {
		t.Fatalf("the secrets were not written: %q", got)
	}

	// This shows that the search works: the environment file must contain the secrets.
	if env := m.Shell("cat /etc/app/env"); len(m.forms["file"].In([]byte(env))) == 0 || len(m.forms["exec"].In([]byte(env))) == 0 {
		t.Fatalf("the environment file holds no secret: %s", env)
	}

	// Now every file has drifted, and the old values are secrets too.
	m.Shell("cd /etc/app; printf %s '" + leaking["old"] + "' >file; chmod 644 exec; sed -i 's/^A_TOKEN=.*/A_TOKEN=" + leaking["old"] + "/; s/^PIN=.*/OTHER=1234/' env; rm credential; ln -sf file age")
	m.everyCheck(2)
	m.run(0, "apply", "--auto-confirm", "-o", "json", "--diff")
	// A secret changes at its source, and then an action on it fails.
	m.secret("app", leaking["old"])
	m.everyCheck(2)
	m.Shell("mount --bind /etc/app/file /etc/app/file; mount -o remount,ro,bind /etc/app/file")
	r := m.RunWith(huntEnv, "", command("apply", "--auto-confirm", "-v", "--diff")...)
	if r.Code != 1 {
		t.Errorf("an apply onto a mount point: %s", r)
	}
	m.look("an apply that fails", []byte(r.String()))
	m.Shell("umount /etc/app/file")

	// The program of a secret prints the secret and fails.
	m.resources(secretResources + "\n- {type: file, path: /etc/app/failing, content: {secret_ref: \"exec:failing\"}}\n- {type: env, path: /etc/app/failing.env, vars: {X_TOKEN: {secret_ref: \"exec:failing\"}}}")
	m.everyCheck(1)
	m.run(1, "apply", "--auto-confirm", "-v")
	m.run(1, "apply", "--auto-confirm", "-o", "json")

	// Commands print what they find, and part of it lies where the record of the output is cut.
	m.resources(secretResources + `
		- type: command
		  id: command:tell
		  idempotent: false
		  run: "cat /etc/app/*; head -c 8150 /dev/zero | tr '\\0' .; cat /etc/app/exec; head -c 99999 /dev/zero | tr '\\0' .; cat /etc/app/age; cat /etc/app/env >&2; exit 1"
	`)
	m.run(1, "apply", "--auto-confirm", "-v")
	m.run(1, "apply", "--auto-confirm", "-o", "json")

	// The manifest has literals where the secrets were. The host still has the old values.
	m.resources("- {type: env, path: /etc/app/env, mode: \"0644\", vars: {LEVEL: info, A_TOKEN: \"none\", B_TOKEN: \"none\"}}\n- {type: file, path: /etc/app/age, mode: \"0644\", content: x}")
	m.everyCheck(2)
	m.run(2, "check", "--diff", "--show-private")

	m.everyRecord()
	if strings.Contains(m.Shell("find /etc/app -name '.*' -o -name '*tmp*'"), "/") {
		t.Errorf("left beside the secrets: %s", m.Shell("ls -lA /etc/app"))
	}
}

// TestPrivateValuesDoNotLeak checks a manifest that nobody has approved, and that names files which not every user may read.
func TestPrivateValuesDoNotLeak(t *testing.T) {
	t.Parallel()
	host := boot(t)
	// An undo needs the old contents. Only root can read the copies.
	m := hunt{host, map[string]needles.Needles{}, "/var/lib/gyrum/contents"}
	mark := func(name string) string {
		text := "Zq" + name + "5vKw"
		m.forms[name] = needles.Of(text)
		return text
	}
	m.Shell("mkdir -p /srv/open /srv/closed; chmod 750 /srv/closed")
	for path, text := range map[string]string{
		"/srv/open/env":     "PORT=" + mark("Declared") + "\nOTHER=" + mark("Undeclared") + "\n",
		"/srv/open/key.env": "-----BEGIN PRIVATE KEY-----\n" + mark("KeyBody") + "\n" + mark("KeyEnd") + "==\n-----END PRIVATE KEY-----\n",
		"/srv/open/file":    mark("File"), "/srv/open/gone": mark("Gone"), "/srv/open/lines": "a\nb " + mark("Line") + "\n",
		"/srv/open/unit.env": "A=" + mark("Unit") + "\n",
	} {
		m.Write(path, text)
		m.Shell("chmod 640 " + path)
	}
	m.Write("/srv/closed/file", mark("Closed"))
	m.Shell("chmod 644 /srv/closed/file; ln -s " + mark("Target") + " /srv/closed/link; ln -s " + mark("Other") + " /srv/closed/here; ln -s closed /srv/way;" +
		"mkdir /srv/closed/full; chmod 700 /srv/closed/full; touch /srv/closed/full/" + mark("Name"))
	m.resources(`
		- {type: env, path: /srv/open/env, mode: "0644", vars: {PORT: "80"}}
		- {type: env, path: /srv/open/key.env, mode: "0644", vars: {A: "1"}}
		- {type: file, path: /srv/open/file, mode: "0644", content: x}
		- {type: file, path: /srv/open/gone, state: absent}
		- {type: line, path: /srv/open/lines, key: b, line: "b 1", match: "^b "}
		- {type: file, path: /srv/way/file, mode: "0644", content: x}
		- {type: symlink, path: /srv/closed/link, target: x}
		- {type: file, path: /srv/closed/here, content: x}
		- {type: directory, path: /srv/closed/full, state: absent}
		- {type: file, path: /etc/systemd/system/leak.service, content: "[Service]\nEnvironmentFile=/srv/open/unit.env\nExecStart=/bin/sleep infinity\n"}
		- {type: systemd_unit, name: leak.service, state: started, unit_file: /etc/systemd/system/leak.service, restart_on: ["file:/srv/open/file"]}
		- {type: command, id: "command:c", run: "true", creates: /srv/closed/none, idempotent: false}
	`)
	m.everyCheck(1) // a directory that is not empty is blocked
	m.run(1, "apply", "--auto-confirm", "-v", "--diff")
	if modes := m.Shell("stat -c %a /var/lib/gyrum/contents /var/lib/gyrum/contents/* | sort -u"); modes != "600\n700" {
		t.Errorf("others can read the copies: %s", modes)
	}
	m.run(2, "undo", "last", "--auto-confirm", "-v") // the targets of private links are not kept
	m.everyCheck(1)
	m.everyRecord()
	if got := m.Shell("cat /srv/open/file"); len(m.forms["File"].In([]byte(got))) == 0 {
		t.Errorf("the undo restored %q", got)
	}
	// This shows that the rule is the reason: what everybody may read is shown.
	m.Shell("printf 'PORT=" + mark("Public") + "\n' >/srv/open/env; chmod 644 /srv/open/env")
	if r := m.Run(command("check", "--diff")...); !strings.Contains(r.Stdout, "ZqPublic5vKw") {
		t.Errorf("a value that everybody may read is not shown: %s", r)
	}
	if r := m.Run(command("check")...); strings.Contains(r.Stdout, "ZqPublic5vKw") {
		t.Errorf("a log gets the host's value without --diff: %s", r)
	}
}

// TestNoWayLeadsIntoGyrumsFolders tries names that only the host can connect with gyrum's folders.
func TestNoWayLeadsIntoGyrumsFolders(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	m := boot(t)
	m.Shell("install -d -m 700 /etc/gyrum/secrets.d /var/lib/gyrum; mkdir -p /srv/m /srv/p; ln -s /var/lib /srv/l; ln -s ../etc /srv/e;" +
		"mount --bind /var/lib/gyrum /srv/m; mount --bind /etc /srv/p")
	for _, resource := range []string{
		`{type: file, path: /srv/l/gyrum/x, content: x}`, `{type: file, path: /srv/m/x, content: x}`, `{type: directory, path: /srv/m, mode: "0777"}`,
		`{type: file, path: /srv/e/gyrum/secrets.d/x, content: x, mode: "0700"}`, `{type: file, path: /srv/p/gyrum/secrets.d/x, content: x}`,
		`{type: directory, path: /proc/self/root/etc/gyrum/secrets.d, mode: "0777"}`, `{type: env, path: /srv/p/gyrum/secrets.d/x, vars: {A: "1"}}`,
		`{type: symlink, path: /srv/p/gyrum/secrets.d/x, target: /bin/sh}`, `{type: directory, path: /srv/e/gyrum/secrets.d, mode: "0777"}`,
		`{type: user, name: eve, home: /srv/l/gyrum}`, `{type: command, id: "command:c", run: "touch x", creates: /srv/m/x, cwd: /srv/m}`,
	} {
		m.resources("- " + resource)
		if o := m.check(); o.code != 1 || !strings.Contains(o.result.Stdout, "gyrum's own directory") {
			t.Errorf("check of %s: %s", resource, o)
		}
		if o := m.apply(); o.code != 1 {
			t.Errorf("apply of %s: %s", resource, o)
		}
	}
	if left := m.Shell("find /etc/gyrum /var/lib/gyrum -name x; find /etc/gyrum /var/lib/gyrum -maxdepth 1 -perm /022; getent passwd eve || true"); left != "" {
		t.Errorf("something was changed: %s", left)
	}
}

// TestReferenceThatLeadsNowhereBlocksItsItem tests every provider, in files and environment files that exist or not.
func TestReferenceThatLeadsNowhereBlocksItsItem(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	m := boot(t)
	m.secrets()
	m.secret("open", "x")
	m.Shell("chmod 644 /etc/gyrum/secrets/open; mkdir -p /srv/loose; chmod 777 /srv/loose; echo x >/srv/loose/s; chmod 600 /srv/loose/s")
	m.Write("/etc/gyrum/secrets.d/plain", "#!/bin/sh\necho x\n") // cannot be executed
	m.put("secrets/other.age", "age-encryption.org/v1\nnonsense\n")
	if err := os.Remove(filepath.Join(m.catalog, "secrets", "app.age")); err != nil {
		t.Fatal(err)
	}
	for _, ref := range []string{
		"file:/etc/gyrum/secrets/none", "file:/etc/gyrum/secrets/open", "file:/srv/loose/s", "file:/etc/gyrum/secrets", "credential:none", "age:secrets/none.age", "age:secrets/other.age",
		"exec:none", "exec:plain", "exec:failing",
	} {
		for state, prepare := range map[string]string{
			"missing":       "rm -rf /etc/app; mkdir /etc/app",
			"there":         "rm -rf /etc/app; mkdir /etc/app; printf 'A_TOKEN=x\\n' >/etc/app/env; printf x >/etc/app/file",
			"a link":        "rm -rf /etc/app; mkdir /etc/app; ln -s nowhere /etc/app/env; ln -s nowhere /etc/app/file",
			"of other mode": "rm -rf /etc/app; mkdir /etc/app; touch /etc/app/env /etc/app/file; chmod 600 /etc/app/*; chown daemon /etc/app/*",
		} {
			if state != "missing" && state != "there" && ref != "exec:none" {
				continue // the other states do not depend on the provider
			}
			t.Run(ref+", "+state, func(t *testing.T) {
				m := m.in(t)
				m.Shell(prepare)
				m.resources(`
					- {type: file, path: /etc/app/first, content: "1"}
					- {type: file, path: /etc/app/file, content: {secret_ref: "` + ref + `"}}
					- {type: env, path: /etc/app/env, vars: {A_TOKEN: {secret_ref: "` + ref + `"}, B: "1"}}
				`)
				before := m.Snapshot("/etc/app")
				o := m.check()
				if o.code != 1 || o.drifted() != "write file:/etc/app/first, error: write file:/etc/app/file, error: write env:/etc/app/env" {
					t.Errorf("check: %s", o)
				}
				for _, id := range []string{"file:/etc/app/file", "env:/etc/app/env"} {
					if it := o.find(id); !strings.Contains(it.Blocked, ref) || it.Reason.Code != "secret-unresolved" {
						t.Errorf("%s does not name the reference: %+v", id, it)
					}
				}
				if o := m.apply(); o.code != 1 || o.find("file:/etc/app/file").status() != "blocked" {
					t.Errorf("apply: %s", o)
				}
				after := m.Snapshot("/etc/app")
				for _, name := range []string{"/etc/app/file", "/etc/app/env"} {
					if before[name] != after[name] {
						t.Errorf("%s was changed", name)
					}
				}
				m.resources("- {type: file, path: /etc/app/file, state: absent}\n- {type: env, path: /etc/app/env, state: absent, vars: {A_TOKEN: {secret_ref: \"" + ref + "\"}}}")
				if o := m.apply(); o.code != 0 {
					t.Errorf("removing a file must not need the secret: %s", o)
				}
			})
		}
	}
}
