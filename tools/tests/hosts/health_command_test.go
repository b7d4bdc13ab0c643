package hosts

import (
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// mailServer greets everybody, and accepts mail only with the right database.
const mailServer = `use IO::Socket::INET;
open my $file, "<", "/etc/mail.conf" or die;
chomp(my $database = <$file>);
my $server = IO::Socket::INET->new(LocalAddr => "127.0.0.1:2525", Listen => 5, ReuseAddr => 1) or die;
$SIG{PIPE} = "IGNORE";
while (my $client = $server->accept) {
	print $client $database eq "mail" ? "250 accepted\n" : "451 no database $database\n";
	close $client;
}`

// askMail prints the answer of that server.
const askMail = `bash -c 'cat </dev/tcp/127.0.0.1/2525'`

// mailProbe counts its runs. If it fails, it prints a secret and an escape sequence.
const mailProbe = `#!/bin/sh
id -un >>"$1"
answer=$(` + askMail + `)
[ "$answer" = "250 accepted" ] && exit
printf '%s \033[2J %s\n' "$answer" "$(cat /etc/mail.key)"
exit 1`

func TestAHealthCommandCatchesAServiceThatOnlyListens(t *testing.T) {
	t.Parallel()
	realhost.OneRelease(t)
	m := bootSSH(t, "t", realhost.WithArchive(), nil)
	const (
		gyrum = "cd ~/s && gyrum ssh "
		apply = gyrum + "apply --auto-confirm"
		runs  = "/var/tmp/probe runs"
	)
	declare := func(config string) {
		m.resources(`
	- {type: file, path: /etc/mail.key, owner: nobody, mode: "0600", content: {secret_ref: "age:secrets/key.age"}}
	- {type: file, path: /etc/mail.conf, content: "` + config + `\n"}
	- type: systemd_unit
	  name: mail.service
	  state: started
	  restart_on: ["file:/etc/mail.conf"]
	  health: {tcp: 2525, run: [/usr/local/bin/probe, "` + runs + `"], user: nobody, timeout: 3s}`)
		m.operator(0, "cp -r host-roles ~/s")
	}
	// ranBy asserts who has run the command since the last call.
	ranBy := func(users string) {
		t.Helper()
		m.prints("sort -u '"+runs+"'; rm -f '"+runs+"'", users)
	}
	isHarmless := func(out string) {
		t.Helper()
		if strings.Contains(out, "needle") || strings.Contains(out, "\x1b[2J") {
			t.Errorf("the output has the secret or the escape sequence: %q", out)
		}
	}

	m.Write("/usr/local/bin/mail.pl", mailServer)
	m.Write("/usr/local/bin/probe", mailProbe)
	m.Shell("chmod 755 /usr/local/bin/probe")
	m.unit("mail.service", "[Service]\nExecStart=/usr/bin/perl /usr/local/bin/mail.pl\n")
	m.put("catalog.yaml", "check_schedule: weekly\nfail_on_problems: false\n")
	m.operator(0, "mkdir ~/s; cp -r catalog.yaml hosts host-roles ~/s; cd ~/s; echo needle-key | gyrum secret set key")
	declare("mail")
	m.operator(0, apply, "health command of mail passed")
	ranBy("nobody")

	declare("typo")
	m.operator(2, gyrum+"check", "health command: /usr/local/bin/probe")
	m.Run(asOperator("cd ~/s; " + atTerminal("gyrum ssh apply", "Type yes", "no"))...)
	m.operator(0, "grep 'Type yes' ~/typescript")
	m.scheduledCheck()
	m.operator(0, gyrum+"doctor 2>&1 | grep 'was not run'")
	ranBy("")

	isHarmless(m.operator(1, apply, "mail.service fails its health probe", "451 no database typo", "[secret]", "undone"))
	m.prints(askMail+"; cat /etc/mail.conf", "250 accepted\nmail")
	m.prints("grep -rlsF -D skip needle- /var/lib/gyrum", "")
	ranBy("nobody")

	// Only a person's doctor finds a service that has broken by itself.
	declare("mail")
	m.Shell("echo gone >/etc/mail.conf; systemctl restart mail")
	m.await(askMail + " | grep 451")
	m.scheduledCheck()
	ranBy("")
	isHarmless(m.operator(1, "cd ~/s; "+atTerminal("gyrum ssh doctor"), "451 no database gone"))
	isHarmless(m.operator(1, gyrum+"doctor --run-probes", "451 no database gone"))
	ranBy("nobody")
}
