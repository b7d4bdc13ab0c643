package hosts

import (
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// privateFiles puts plantedWords into files that the user nobody cannot read. A public file has the
// same name as one of them, and another shares their password.
const privateFiles = `mkdir -p /etc/site/closed /etc/site/open /etc/cron.d /etc/modprobe.d; cd /etc/site
echo 'password = Vb8Nq3Zk7Lw2Xt5R' >public.conf
echo 'community harbour' >closed/snmp.conf; chmod 750 closed
seq 9 >open/settings
umask 077
echo marmalade-walrus >repo.txt
echo 'MONITOR ups@localhost 1 upsmon greenteapot primary' >upsmon.conf
printf 'DB_PASSWORD=Vb8Nq3Zk7Lw2Xt5R\nIMAP_LOGIN=support@example.org:Wanderlust\n' >mail.env
printf '<entry name="pw"\n value="tundra"/>\n' >props.xml
echo '0 2 * * * root true pickle' >/etc/cron.d/report
printf '[Unit]\nDescription=meadow\n[Service]\nExecStart=/bin/true meadow\n' >/etc/systemd/system/report.service
systemctl daemon-reload
echo 'options dummy name=candle' >/etc/modprobe.d/dummy.conf
echo 'workers 4' >'two words'
printf 'retries 3\npassword = Vb8Nq3Zk7Lw2Xt5R\n' >settings
dpkg-statoverride --update --add root sudo 4750 /bin/su`

var plantedWords = strings.Fields(`harbour marmalade walrus greenteapot Wanderlust tundra pickle meadow candle
	Vb8Nq3Zk7Lw2Xt5R`)

// adoptPrivateFiles runs an adopt, looks for the planted words, and returns the command that ends its report.
func adoptPrivateFiles(m *managed, catalog string, adopt func() string) (plain string) {
	m.t.Helper()
	report := adopt()
	for _, word := range plantedWords {
		if strings.Contains(report, word) {
			m.t.Errorf("the report has %s: %s", word, report)
		}
	}
	m.prints("cd "+catalog+"; { find .; grep -r '' .; } | grep -e "+strings.Join(plantedWords, " -e "), "")
	if strings.Contains(report, "problem:") || !strings.Contains(report, "--update --add root sudo 4750 /bin/su") {
		m.t.Errorf("the report has a problem, or lacks the override: %s", report)
	}

	_, plain, _ = strings.Cut(report, "and run: ")
	plain, _, _ = strings.Cut(plain, "\n")
	return plain
}

func TestAdoptEncryptsPrivateFiles(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	m := bootSSH(t, "t", realhost.WithArchive(), nil)
	m.Shell(privateFiles + "; rm /var/log/dpkg.log")
	m.prints("cd /etc/site; runuser -u nobody -- cat closed/* repo.txt upsmon.conf mail.env props.xml settings", "")

	const catalog = "/home/op/new"
	const in = "cd " + catalog + "; "
	plain := adoptPrivateFiles(m, catalog, func() string {
		return m.operator(0, "mkdir ~/new; cd; gyrum ssh adopt nopw@t --catalog new", "this machine is in sync")
	})
	m.operator(0, in+"gyrum lint && gyrum ssh check")

	// A rotation reaches the encrypted files, also after an edit has been kept.
	m.Shell("echo 'IMAP_FOLDER=kettle' >>/etc/site/mail.env")
	m.operator(0, in+"gyrum ssh adopt t --drift --auto-confirm")
	m.prints(in+"grep -r kettle .", "")
	m.operator(0, in+"echo Second7Zq4Wm9Xb | gyrum secret set secrets/t/system-db-password.age")
	m.operator(0, in+"gyrum ssh apply --auto-confirm")
	m.prints("cd /etc/site; grep -rl Second7Zq4Wm9Xb . | sort | xargs", "./mail.env ./public.conf ./settings")
	m.prints("tail -n 2 /etc/site/mail.env", "IMAP_LOGIN=support@example.org:Wanderlust\nIMAP_FOLDER=kettle")

	// A scheduled check compares them without a key.
	const settings = "check_schedule: daily\nfail_on_problems: false" // the clock is not synchronized
	m.operator(0, in+"echo '"+settings+"' >>catalog.yaml; gyrum ssh apply --auto-confirm")
	m.scheduledCheck()
	m.operator(0, in+"gyrum ssh status", "in sync")
	m.Shell("sed -i s/kettle/kettle2/ /etc/site/mail.env")
	m.scheduledCheck()
	m.operator(2, in+"gyrum ssh status", "/etc/site/mail.env")
	m.operator(0, in+"gyrum ssh apply --auto-confirm")
	m.prints("grep -rlsF -D skip -e Wanderlust -e Second7Zq4Wm9Xb /var/lib/gyrum", "")

	// The command works as it is printed, and the placeholders stay.
	m.operator(0, "cd; "+plain, "this machine is in sync")
	m.operator(0, in+"gyrum lint && gyrum ssh check && grep -rh '' host-roles/*/files", "workers 4",
		"retries 3\npassword = ${secret:system-db-password}")
	m.prints(in+"grep -r Second7Zq4Wm9Xb .", "")

	// Without a key, the files stay on the host.
	m.Shell("sed -i s/Second7Zq4Wm9Xb/Vb8Nq3Zk7Lw2Xt5R/ /etc/site/mail.env /etc/site/public.conf /etc/site/settings")
	const local = "gyrum adopt --catalog /root/local --host local --state-dir /root/state"
	plain = adoptPrivateFiles(m, "/root/local", func() string { return m.Shell(local) })
	m.prints("cat /etc/gyrum/secrets/system-repo.txt", "marmalade-walrus")
	m.Shell(plain)
	m.prints("cat '/root/local/host-roles/system/files/two words'", "workers 4")
}
