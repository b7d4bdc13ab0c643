package hosts

import (
	"regexp"
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

var (
	// tutorialBlock matches a fenced block: the file that it is for, if any, and its text.
	tutorialBlock = regexp.MustCompile("(?ms)^```[a-z]+(?: (\\S+))?\n(.*?)^```$")
	// question matches a prompt at which the reader types yes.
	question = regexp.MustCompile(`(?m)^(.+) yes$`)
	duration = regexp.MustCompile(`\d+\.\d s `)
	escapes  = regexp.MustCompile("\x1b\\[[0-9;?]*[a-zA-Z]")
)

// TestTutorial follows docs/tutorial.md on a workstation and a server. Each command must succeed, and print the lines below it in
// that order. The hosts have no network, so the fresh rehearsal gets a base.
func TestTutorial(t *testing.T) {
	t.Parallel()
	realhost.OneRelease(t)
	followTutorial(t, realhost.WithArchive())
}

// followTutorial is TestTutorial for a recipe whose repository has curl, nginx, openssh-server and sudo.
func followTutorial(t *testing.T, recipe realhost.Recipe) {
	page, err := readRepository("docs/tutorial.md")
	if err != nil {
		t.Fatal(err)
	}
	network := realhost.NewNetwork(t)
	base, err := recipe.Build(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	recipe.Installed = []string{"curl"}
	m := bootSSH(t, "workstation", recipe, network)
	recipe.Installed = []string{"openssh-server", "sudo", "nginx"}
	server := realhost.Boot(t, realhost.Options{Recipe: &recipe, Hostname: "web-1", Network: network,
		Binds: []realhost.Bind{ownCache(t), {Outside: base, Inside: "/base"}}})
	server.Shell(`useradd -m -s /bin/bash admin; echo 'admin ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/admin; chmod 440 /etc/sudoers.d/admin
		echo 127.0.0.1 localhost web-1 >/etc/hosts
		runuser -u admin -- sh -c 'umask 077; mkdir ~/.ssh; echo ` + m.Shell("cat /etc/ssh/keys") + ` >~/.ssh/authorized_keys'`)
	m.Shell("echo " + server.Address() + " web-1 >>/etc/hosts")
	m.operator(0, "echo ~ >~/cwd")

	var done string
	for _, block := range tutorialBlock.FindAllStringSubmatch(string(page), -1) {
		if file := block[1]; file != "" {
			m.Write(m.Shell("cat /home/op/cwd")+"/"+file, block[2])
			m.Shell("chown -R op /home/op")
			continue
		}
		for step := range strings.SplitSeq(strings.TrimPrefix(block[2], "$ "), "\n$ ") {
			line, want, _ := strings.Cut(step, "\n")
			done += line + "\n"
			script := strings.Replace(line, "--fresh", "--fresh --base /base", 1)
			if prompt := question.FindStringSubmatch(want); prompt != nil {
				script = atTerminal(script, prompt[1], "yes")
			}
			out := m.operator(0, `export LANG=C.UTF-8; cd "$(cat ~/cwd)" && { `+script+"\n} 2>&1 && pwd >~/cwd")
			t.Logf("$ %s\n%s", line, out)
			rest := strings.Join(strings.Fields(duration.ReplaceAllString(escapes.ReplaceAllString(out, ""), "")), " ")
			for shown := range strings.Lines(want) {
				_, after, found := strings.Cut(rest, strings.Join(strings.Fields(duration.ReplaceAllString(shown, "")), " "))
				if !found {
					t.Errorf("$ %s\ndoes not print %q", line, shown)
					continue
				}
				rest = after
			}
		}
	}
	for _, command := range []string{"ssh adopt", "secret set", "ssh apply", "ssh check", "ssh undo", "ssh adopt web-1 --drift", "ssh rehearse --fresh"} {
		if !strings.Contains(done, "gyrum "+command) {
			t.Errorf("the tutorial does not run gyrum %s", command)
		}
	}

	// The states of a unit are kept too. Only a real host has units, and this one is running already.
	for _, edit := range []struct{ command, declared string }{{"disable", "enabled: false"}, {"stop", "state: stopped"}} {
		server.Shell("systemctl " + edit.command + " nginx")
		m.operator(0, `cd "$(cat ~/cwd)" && gyrum ssh adopt web-1 --drift --auto-confirm && gyrum ssh check && grep -x '    `+edit.declared+`' host-roles/nginx.yaml`)
	}
	if state := server.Shell("systemctl show -P ActiveState nginx; systemctl show -P UnitFileState nginx"); strings.Join(strings.Fields(state), " ") != "inactive disabled" {
		t.Errorf("after its edits were kept, nginx is %q", state)
	}
}
