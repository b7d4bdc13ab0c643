package hosts

//lint:file-ignore SA1019 gyrum's age keys are X25519 keys

import (
	"bytes"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"filippo.io/age"

	"gyrum.ai/tools/tests/realhost"
)

// startSlowApply starts an apply that waits for /run/go and then writes a file. It returns once the apply waits. The process id
// of the controller, which leads a process group, is in /home/op/pid.
func (m *managed) startSlowApply(file string) *realhost.Process {
	m.Shell("rm -f /run/go /run/waits")
	m.resources(`
	- {type: command, id: "command:wait", run: "touch /run/waits; until test -e /run/go; do sleep .1; done", creates: /run/waits}
	- {type: file, path: ` + file + `, content: done}`)
	p := m.Start(asOperator("echo $$ >~/pid; exec gyrum ssh apply --auto-confirm")...)
	m.await("test -e /run/waits")
	return p
}

func (m *managed) putEncrypted(name, value string, to age.Recipient) {
	var sealed bytes.Buffer
	w, err := age.Encrypt(&sealed, to)
	if err != nil {
		m.t.Fatal(err)
	}
	io.WriteString(w, value)
	w.Close()
	m.put(name, sealed.String())
}

// Security claim: Secrets are not in arguments, sudo's logs or the stored catalog, and your key
// stays on the controller. A host refuses a plan that has changed since it was shown.
func TestSSHApplies(t *testing.T) {
	t.Parallel()
	realhost.OneRelease(t)
	host := bootSSH(t, "t", realhost.WithArchive(), nil)
	const controlMaster = "ControlMaster auto\nControlPath ~/master\nControlPersist 10m"
	host.sshCase("only the confirmed plan is applied, and it can be undone", func(m *managed) {
		m.resources(`- {type: file, path: /etc/greeting, content: "new\n"}`)
		m.Write("/etc/greeting", "old\n")
		m.operator(2, "gyrum ssh check --diff", "-old", "+new", m.check().last().PlanHash)
		m.operator(3, "gyrum ssh apply", "not confirmed")
		m.operator(2, "gyrum ssh check -o json >~/plan")
		m.Write("/etc/greeting", "edited\n")
		m.operator(3, "gyrum ssh apply --plan ~/plan")
		m.Shell("chown op /etc/greeting") // the operator edits it while the question is open
		m.operator(3, atTerminal("gyrum ssh apply", "Type yes", "late' >/etc/greeting; echo 'yes"), "Nothing has changed on t")
		m.prints("cat /etc/greeting", "late")
		m.operator(0, "gyrum ssh check -o json | gyrum ssh apply --plan -", "1 host converged")
		m.prints("cat /etc/greeting", "new")
		m.operator(0, "gyrum ssh status", "t | ")
		m.operator(3, "gyrum ssh undo t", "/etc/greeting", "undoes the apply")
		m.operator(0, "gyrum ssh undo t --auto-confirm")
		m.prints("cat /etc/greeting", "late")
	})
	host.sshCase("secrets reach only their files", func(m *managed) {
		mine, _ := age.GenerateX25519Identity()
		hosts, _ := age.GenerateX25519Identity()
		m.putEncrypted("secrets/a.age", "needle-of-operator", mine.Recipient())
		m.putEncrypted("secrets/b.age", "for the host", hosts.Recipient())
		m.Write("/etc/gyrum/age.key", hosts.String())
		m.Shell("chmod 400 /etc/gyrum/age.key")
		m.resources(`
		- {type: file, path: /etc/a, mode: "0600", content: {secret_ref: "age:secrets/a.age"}}
		- {type: file, path: /etc/b, mode: "0600", content: {secret_ref: "age:secrets/b.age"}}
		- {type: command, id: "command:ps", run: "ps axeww >/var/log/ps", creates: /var/log/ps}`)
		m.operator(1, "gyrum ssh check", "--identity")
		m.temporarily("/home/op/age.key", mine.String())
		m.temporarily("/etc/sudoers.d/log", "Defaults log_input, log_output, !compress_io")
		m.operator(0, "gyrum ssh rehearse --identity ~/age.key", "3 applied")
		m.prints("ls /etc/a", "")
		m.operator(0, "GYRUM_IDENTITY=~/age.key gyrum ssh apply --auto-confirm --diff")
		m.prints("cat /etc/b; find /var/log/sudo-io -name stdin -size +0 | wc -l", "for the host3")
		const inBase64 = "bmVlZGxlLW9mLW9wZXJhdG9y"
		m.prints("grep -rlsF -D skip -e needle-of-operator -e "+inBase64+" -e "+mine.String()+" /etc /var/log /var/lib/gyrum /run /tmp", "/etc/a")
	})
	host.sshCase("gyrum secret needs no key of the host", func(m *managed) {
		m.resources(`- {type: file, path: /etc/c, mode: "0600", content: {secret_ref: "age:secrets/c.age"}}`)
		m.operator(0, "mkdir ~/s; cp -r hosts host-roles ~/s; cd ~/s; printf value | gyrum secret set c && gyrum ssh apply --auto-confirm")
		m.prints("cat /etc/c", "value")
	})
	host.sshCase("an undo that restores nothing fails", func(m *managed) {
		m.Shell("umask 077; echo hunter2 >/etc/gyrum/pw")
		declare := func(secret, other string) {
			m.resources(`
			- {type: file, path: /etc/d, mode: "0600", content: ` + secret + `}
			- {type: file, path: /etc/e, content: ` + other + `}`)
			m.operator(0, "gyrum ssh apply --auto-confirm")
		}
		declare(`{secret_ref: "file:/etc/gyrum/pw"}`, "one")
		declare("literal", "two")
		m.Shell("printf one >/etc/e; rm /var/lib/gyrum/contents/*.sealed")
		if out := m.operator(2, "gyrum ssh undo t --auto-confirm", "cannot restore /etc/d", "had a secret"); strings.Contains(out, "✓") {
			m.t.Errorf("the undo reports success: %s", out)
		}
		m.prints("cat /etc/d", "literal")
	})
	host.sshCase("a failed apply is undone on request", func(m *managed) {
		m.resources(`
		- {type: file, path: /etc/half, content: a}
		- {type: command, id: "command:fail", run: "cp /etc/half /etc/seen; false", creates: /etc/never}`)
		m.operator(1, "gyrum ssh apply --auto-confirm --undo-on-failure", "would not restore")
		m.prints("ls /etc/half /etc/seen", "/etc/seen")
	})
	host.sshCase("an apply that breaks an undeclared service is undone", func(m *managed) {
		m.Shell("touch /etc/needed; systemd-run -q -u needy sh -c 'while test -e /etc/needed; do sleep .1; done; exit 1'")
		m.resources(`
		- {type: file, path: /etc/needed, state: absent}
		- {type: command, id: "command:settle", run: "until systemctl -q is-failed needy; do sleep .1; done", run_on: ["file:/etc/needed"]}`)
		m.operator(1, "gyrum ssh apply --auto-confirm --undo-on-failure", "needy.service has failed", "✗ t", "was undone")
		m.prints("ls /etc/needed; systemctl reset-failed needy", "/etc/needed")
		if out := m.operator(2, "gyrum ssh status", "needs a new check", "gyrum ssh check t --save"); strings.Contains(out, "differs in") {
			m.t.Errorf("the status is that before the undo: %s", out)
		}
	})
	host.sshCase("a host that fails after its apply has ended is undone", func(m *managed) {
		m.resources(`
		- {type: file, path: /etc/soaked, content: a}
		- {type: command, id: "command:late", run: "touch /run/late", creates: /run/late}`)
		m.Write("/run/spoil", "until test -e /run/late && ! systemctl -q is-active 'gyrum-ssh-*.scope'; do sleep .05; done; exit 1")
		m.Shell("systemd-run -q -u spoiler sh /run/spoil")
		m.operator(1, "gyrum ssh apply --auto-confirm --undo-on-failure --soak 2s", "spoiler.service has failed", "was undone")
		m.prints("systemctl reset-failed spoiler; ls /etc/soaked", "")
	})
	for i, config := range []string{"RequestTTY no", "RequestTTY force"} {
		host.sshCase("the controller is killed with "+config, func(m *managed) {
			m.temporarily("/home/op/.ssh/config", config)
			file := fmt.Sprint("/etc/survived", i)
			controller := m.startSlowApply(file)
			m.Shell("kill -9 -$(cat /home/op/pid); systemctl kill -s KILL user-$(id -u nopw).slice")
			controller.Wait()
			m.operator(4, "gyrum ssh apply --auto-confirm", "has been running")
			m.Shell("touch /run/go")
			m.await("! systemctl -q is-active 'gyrum-ssh-*.scope'")
			m.prints("cat "+file, "done")
			m.operator(0, "gyrum ssh check", "an earlier apply lost its connection", "exit code 0", file)
			if strings.Contains(m.operator(0, "gyrum ssh check"), "earlier") {
				m.t.Error("the result was reported twice")
			}
		})
	}
	host.sshCase("the controller reconnects", func(m *managed) {
		controller := m.startSlowApply("/etc/reconnected")
		m.Shell("kill -9 $(ps -o pid= --ppid $(cat /home/op/pid)); touch /run/go")
		if r := controller.Wait(); r.Code != 0 || !strings.Contains(r.Stdout, "1 host converged") {
			m.t.Errorf("apply: %s", r)
		}
		m.prints("cat /etc/reconnected", "done")
	})
	host.sshCase("confirmation bypasses a control master", func(m *managed) {
		m.temporarily("/home/op/.ssh/config", controlMaster)
		defer m.operator(0, "ssh -O exit nopw@t")
		m.resources("- {type: file, path: /etc/kept, content: a}")
		m.operator(0, "gyrum ssh apply --auto-confirm --confirm-within 1h")
		m.prints("cat /etc/kept; systemctl is-active gyrum-undo.timer", "ainactive")
		m.resources(`- {type: file, path: /etc/ssh/keys, content: "# nobody\n"}`)
		m.operator(1, "gyrum ssh apply --auto-confirm --confirm-within 1h --undo-on never", "a new login failed")
		m.operator(255, "ssh -S none nopw@t true")

		// The timer's program survives both remove and the uploads of newer versions.
		m.operator(3, "gyrum ssh remove", "needs the program")
		m.Shell(`cd /var/lib/gyrum/ssh; for n in 1 2 3; do d=gyrum-$(printf %064d $n); mkdir $d; touch -d "+$n min" $d; done`)
		m.operator(1, "cp /opt/gyrum/gyrum ~; echo >>~/gyrum; ~/gyrum ssh check --cache-dir ~/newer", "failed on t: a new login failed")
		m.prints("ls /var/lib/gyrum/ssh | grep -c gyrum-0000000", "2")
		m.Shell("sed -i s/^OnActiveSec.*/OnActiveSec=1ms/ /etc/systemd/system/gyrum-undo.timer; systemctl daemon-reload; systemctl try-restart gyrum-undo.timer || true")
		m.await("! test -e /var/lib/gyrum/pending.json")
		m.operator(0, "ssh -S none nopw@t true")
	})
	host.sshCase("downloads and large sources", func(m *managed) {
		m.acceptDroppedAccess()
		mux := http.NewServeMux()
		source := serveApp(m.t.(*testing.T), mux, "1")
		go http.Serve(m.Listen("127.0.0.1:80"), mux)
		large := make([]byte, 64<<20)
		rand.NewChaCha8([32]byte{}).Read(large[:8<<20])
		m.put("host-roles/t/files/large", string(large))
		const file = "- {type: file, path: /opt/large, source: large}\n- {type: directory, path: /opt/tree, source: tree}\n"
		m.put("host-roles/t/files/tree/sub/a", "in a tree")
		m.resources(file + "- {type: download, path: /opt/app, " + source + ", unpack: true, strip: 1}")
		m.Shell("rm /usr/lib/apt/apt-helper")
		m.operator(0, "gyrum ssh apply --auto-confirm")
		m.Shell("cmp /opt/large /c/host-roles/t/files/large; grep v1 /opt/app/bin/app; grep tree /opt/tree/sub/a")
		const inode = "stat -c %i /var/lib/gyrum/ssh/catalog-*/host-roles/t/files/large"
		before := m.Shell(inode)
		m.resources(file)
		m.operator(0, "gyrum ssh check")
		m.prints(inode, before) // not sent again
	})
	host.sshCase("a custom type", func(m *managed) {
		m.acceptDroppedAccess()
		m.putNoteType()
		m.resources(`- {type: x_note, path: /etc/note, content: hello, owner: "0", group: "0"}`)
		m.operator(0, "mkdir ~/own; cp -r hosts host-roles plugins docs ~/own; cd ~/own; "+
			`sed -i '/abi:/a undo: "redeclare"' plugins/x_note/plugin.cue; gyrum plugin export && gyrum lock && gyrum ssh apply --auto-confirm`)
		m.prints("cat /etc/note", "hello")
		m.operator(0, "cd ~/own; gyrum ssh undo --auto-confirm")
		m.prints("ls /etc/note", "")

		// A failed apply is not confirmed, and the timer finds the type too.
		m.operator(1, `cd ~/own; echo '  - {type: command, id: "command:fail", run: "cp /etc/note /etc/noted; false", creates: /etc/never}' >>host-roles/t.yaml
			gyrum ssh apply --auto-confirm --confirm-within 1s`)
		m.await("! test -e /var/lib/gyrum/pending.json")
		m.prints("ls /etc/note /etc/noted", "/etc/noted")

		// A cleanup gets the type although the host declares no resource of it.
		m.operator(0, `cd ~/own; sed -i '/abi:/a cleanup: "redeclare"' plugins/x_note/plugin.cue; gyrum plugin export && gyrum lock &&
			cp /c/host-roles/t.yaml host-roles && gyrum ssh apply --auto-confirm --state-dir /var/lib/own`)
		m.resources("- {type: directory, path: /etc}")
		m.operator(0, "cd ~/own; cp /c/host-roles/t.yaml host-roles; gyrum ssh cleanup --auto-confirm --state-dir /var/lib/own", "1 host converged")
		m.prints("ls /etc/note", "")
	})
}

// putNoteType builds the custom type of package owntype into the catalog.
func (m *managed) putNoteType() {
	cmd := exec.Command("sh", "-ec", `cp -r "$1"/catalog/plugins "$1"/catalog/docs "$2"; cp -r "$1"/guest/. .
		for f in note.go.txt */*.txt; do mv $f ${f%.txt}; done
		mkdir -p .new/hosts; "$3" plugin new x_new --catalog .new
		printf 'module example.org/note\ngo 1.26.0\nrequire gyrum.ai/plugins v0.0.0\n' >go.mod
		echo 'replace gyrum.ai/plugins => ./.new/plugins/sdk' >>go.mod
		for phase in observe apply; do go build -buildmode=c-shared -trimpath -ldflags='-s -w' -o "$2"/plugins/x_note/$phase.wasm ./$phase; done`,
		"build", filepath.Join(repository(), "tools/tests/owntype/testdata"), m.catalog, filepath.Join(repository(), "bin/gyrum"))
	cmd.Dir, cmd.Env = m.t.TempDir(), append(os.Environ(), "GOWORK=off", "GOOS=wasip1", "GOARCH=wasm")
	if out, err := cmd.CombinedOutput(); err != nil {
		m.t.Fatalf("%v: %s", err, out)
	}
}

// The second host runs Debian 13, which has sudo-rs.
//
// Security claim: A host gets only its part of the catalog. Its replies are limited in size and
// time, and cannot control the terminal.
func TestSSHToTwoHosts(t *testing.T) {
	t.Parallel()
	realhost.OneRelease(t)
	network, trixie := realhost.NewNetwork(t), realhost.Base()
	trixie.Suite, trixie.Archive = "trixie", []string{"openssh-server", "sudo", "sudo-rs"}
	host, other := bootSSH(t, "t", realhost.WithArchive(), network), bootSSH(t, "u", trixie, network)
	other.Write("/etc/ssh/keys", host.Shell("cat /etc/ssh/keys")+"\n")
	other.Shell("systemctl restart ssh; apt-get -qq install sudo-rs; ln -s $(command -v sudo-rs) /usr/local/bin/sudo")
	host.Shell("echo " + other.Address() + " u >>/etc/hosts")
	host.sshCase("sudo-rs", func(m *managed) {
		m.put("hosts/u.yaml", "name: u\nssh: pw@u\nroles: [t]\n")
		m.operator(0, "ssh pw@u sudo --version", "sudo-rs")
		m.operator(0, "echo open sesame | gyrum ssh check u --sudo-password-file -")
		m.operator(1, "echo wrong | gyrum ssh check u --sudo-password-file -", "sudo rejected the password")
	})
	host.sshCase("adopt", func(m *managed) {
		other.Write("/etc/site.conf", "of u\n")
		m.operator(1, "mkdir ~/new; cd ~/new; gyrum ssh adopt ssh://t:1", "unreachable")
		m.operator(0, "cd ~/new; gyrum ssh adopt nopw@u && gyrum ssh adopt root@t && gyrum validate && gyrum ssh check", "2 in sync")
		m.operator(0, "cd ~/new; gyrum secret rekey --trust t="+m.Shell("gyrum secret key")+" secrets/t/*") // for the local check
		m.Shell("cd /home/op/new; grep -r 'of u' host-roles; ls host-roles/*-t.yaml; gyrum check")
		other.Write("/srv/extra", "one more\n")
		m.operator(0, "cd ~/new; gyrum ssh adopt u file:/srv/extra && grep -r 'one more' .")
		other.Write("/etc/site.conf", "edited\n")
		m.operator(0, "cd ~/new; gyrum ssh apply --auto-confirm state:drift", "u: 1 change", "1 host converged")
		other.in(m.t.(*testing.T)).prints("cat /etc/site.conf", "of u")
	})
	host.sshCase("a failure stops later waves", func(m *managed) {
		u := other.in(m.t.(*testing.T))
		m.put("hosts/t.yaml", "name: t\nssh: root@t\nroles: [t, private]\nlabels: {rollout: first}\n")
		m.put("hosts/u.yaml", "name: u\nssh: nopw@u\nroles: [t]\n")
		m.put("host-roles/private.yaml", "role: private\nversion: 1\nresources:\n  - {type: file, path: /etc/private, content: only-for-t}\n")
		m.resources(`- {type: command, id: "command:step", run: "test ! -e /etc/broken && touch /etc/stepped", creates: /etc/stepped}`)
		m.Write("/etc/broken", "")
		m.operator(1, "gyrum ssh apply --auto-confirm", "t, u", "stays on t, and u was not started")
		u.prints("ls /etc/stepped; grep -rl only-for-t /var/lib/gyrum; ls /var/lib/gyrum/ssh/catalog-*/hosts", "u.yaml")
		m.operator(1, "gyrum ssh apply --auto-confirm --max-failures 1", "failed on t", "stays on t, and u was not started")
		m.put("hosts/u.yaml", "name: u\nssh: nopw@u\nroles: [t]\nlabels: {rollout: first}\n")
		m.put("hosts/t.yaml", "name: t\nssh: root@t\nroles: [t, private]\n")
		m.operator(1, "gyrum ssh apply --auto-confirm --max-failures 1 --soak 1ms --retry-failed", "✓ u", "1 host converged. What was changed stays on t")
		u.Shell("test -e /etc/stepped")
		m.operator(0, "gyrum ssh apply --auto-confirm --only private", "1 host:")
		u.Shell("systemd-run --wait --unit crashed false || true")
		m.operator(1, "gyrum ssh doctor u", "u | ", "crashed.service")
	})
	host.sshCase("a lock-out stops later waves", func(m *managed) {
		m.put("hosts/u.yaml", "name: u\nssh: nopw@u\nroles: [t]\nlabels: {rollout: first}\n")
		m.resources(`- {type: file, path: /etc/ssh/keys, content: "# nobody\n"}`)
		m.operator(1, "gyrum ssh apply --auto-confirm --max-failures 1", "a new login failed", "t was not started")
		m.operator(0, "ssh nopw@t true")
	})
}
