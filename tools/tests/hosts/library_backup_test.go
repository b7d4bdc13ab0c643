package hosts

import (
	"fmt"
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// backupClient has the packages that most hosts of these tests have.
var backupClient = []string{"restic", "jq", "openssh-server", "ca-certificates", "curl", "nftables", "iproute2"}

// bootForBackups starts a host that can install those packages, a web server and two database servers. /c is empty.
func bootForBackups(t *testing.T, name string, options realhost.Options, installed ...string) *managed {
	t.Helper()
	recipe := realhost.Base()
	recipe.Archive = append([]string{"nginx", "postgresql", "mariadb-server", "sudo", "sqlite3"}, backupClient...)
	recipe.Installed = installed
	options.Recipe = &recipe
	return bootWithEmptyCatalog(t, name, options)
}

// makeCheapRepository makes a directory an empty repository with the password open-sesame. Its key
// has the lowest cost of scrypt, which saves half a second in each run of restic.
func (m *managed) makeCheapRepository(dir string) {
	m.t.Helper()
	m.Shell("rm -rf " + dir + "; mkdir -p " + dir)
	for _, name := range []string{"config", "key"} {
		content, err := readRepository("tools/tests/hosts/testdata/restic-repository/" + name)
		if err != nil {
			m.t.Fatal(err)
		}
		m.Write(dir+"/"+name, string(content))
	}
	m.Shell("cd " + dir + "; mkdir data index keys locks snapshots; mv key keys/$(sha256sum key | cut -c-64)")
}

// resticHost is a host with the role restic.
type resticHost struct{ *managed }

func (h resticHost) declare(repository, more string) {
	h.put("hosts/t.yaml", fmt.Sprintf("name: t\nroles: [restic]\nvalues:\n  restic: {repository: %q, password: {secret_ref: \"file:/etc/gyrum/secrets/restic\"}, %s}\n", repository, more))
}

// set changes a variable of the script without an apply.
func (h resticHost) set(assignment string) {
	h.t.Helper()
	h.Write("/etc/restic/settings", h.Shell("cat /etc/restic/settings")+"\n"+assignment+"\n")
}

func (h resticHost) refuses(command, message string) {
	h.t.Helper()
	h.exits(1, h.Try(command), message)
}

// doctorReports asserts that doctor has this text about the backup, or none.
func (h resticHost) doctorReports(want string) {
	h.t.Helper()
	report := h.Try("gyrum doctor --catalog /c").Stdout
	if !strings.Contains(report, want) || want == "" && strings.Contains(report, "restic") {
		h.t.Errorf("doctor should report %q: %s", want, report)
	}
}

// The repository's own directory shows its snapshots without the cost of restic's key derivation.
const countSnapshots = "ls /srv/repository/snapshots | wc -l"

func TestLibraryRestic(t *testing.T) {
	t.Parallel()
	h := resticHost{bootForBackups(t, "t", realhost.Options{}, backupClient...)}
	h.Shell(`install -d -m 700 /etc/gyrum /etc/gyrum/secrets; gyrum role add restic --catalog /c --host t; ln -s /usr/local/sbin/restic-backup /usr/bin
		mkdir -p "/srv/it's a site/cache" /srv/dumps /etc/backup-dumps; cd "/srv/it's a site"; echo old >page; touch cache/x a.gz key wild relative
		ln -s "/srv/it's a site" /srv/link; ln -s /srv/dumps /etc/backup-dumps/dump.service`)
	h.unit("dump.service", "[Unit]\nStartLimitIntervalSec=0\n[Service]\nType=oneshot\nExecStart=/bin/sh -c 'test ! -e /srv/broken && touch /srv/dumps/dump.gz'\n")
	h.secret("restic", "open-sesame")
	h.declare("/srv/repository", `paths: [/srv/link], exclude: [cache, "*.gz", /srv/link/key, "/*/l*k/wild", link/relative], keep: {last: 1, daily: 0, weekly: 0, monthly: 0}`)
	h.convergeWithoutWarnings()
	h.doctorReports("")
	h.Shell("restic-backup restic check")
	h.makeCheapRepository("/srv/repository")
	// An excluded file system need not be mounted.
	h.Shell("echo 'none /srv/link/cache tmpfs noauto' >>/etc/fstab; systemctl start restic-backup")
	h.prints("restic-backup restic ls latest | grep -E '^/srv/.*/|password'", "/srv/dumps/dump.gz\n/srv/it's a site/page")

	h.forgetsOnlyItsOwn()
	h.failsAndForgetsNothing()
	h.waitsForARestore()
	h.createsOnlyInAnEmptyPlace()
	h.findsDamage()
	h.usesSFTP()

	h.Shell("systemctl disable -q restic-backup.timer")
	h.doctorReports("restic-backup.timer is disabled")
	h.Shell("mkdir /gyrum-rehearsal; restic-backup test; ! restic-backup restic snapshots")
}

func (h resticHost) forgetsOnlyItsOwn() {
	h.t.Helper()
	// A backup of standard input holds its lock until it is killed.
	h.Shell(`restic-backup restic backup -q --host other --tag gyrum /srv/dumps; restic-backup restic backup -q --host t /srv/dumps
		mkfifo /run/input; restic-backup restic backup --stdin <>/run/input >/dev/null 2>&1 & echo $! >/run/killed`)
	h.await("ls /srv/repository/locks | grep -qxE '[0-9a-f]{64}'")
	h.Shell("kill -KILL $(cat /run/killed)")
	h.set("paths+=(/etc/hostname)")
	h.Shell("touch /etc/hostname; systemctl start restic-backup")
	h.prints(countSnapshots+"; ls /srv/repository/locks", "3")
}

func (h resticHost) failsAndForgetsNothing() {
	h.t.Helper()
	h.Shell("touch /srv/broken; echo 'none /srv/disk tmpfs defaults' >>/etc/fstab; mkdir /srv/disk; install -m 0 /etc/passwd /srv/unreadable")
	h.Shell(`printf '%s\n' "none /srv/it's\040a\040site/big tmpfs noauto" >>/etc/fstab; touch /etc/systemd/system/srv-dumps-old.mount`)
	h.set("paths+=(/srv/missing /srv/disk /srv/unreadable /srv/link/a.gz)")
	h.exits(1, h.Try("setpriv --bounding-set=-dac_override,-dac_read_search restic-backup run"), "dump.service has failed", "/srv/missing does not exist", "/srv/disk is not mounted", "exit code 3",
		"/srv/it's a site/big is not mounted", "/srv/dumps/old is not mounted", "/srv/link/a.gz is not backed up, because the role's exclude")
	h.prints(countSnapshots, "4")

	// systemd forgets a failure when the job runs again, and at a reboot.
	h.Shell("rm /srv/broken /etc/systemd/system/srv-dumps-old.mount; mv /srv/repository /srv/away")
	h.Shell("! systemctl start restic-backup")
	h.Shell(": >/etc/fstab")
	h.rebootCleanly()
	h.doctorReports("restic-backup.service has failed")
	h.refuses("restic-backup test", "it is gone")
	h.Shell("test ! -e /srv/repository; mv /srv/away /srv/repository")
}

func (h resticHost) waitsForARestore() {
	h.t.Helper()
	h.Shell(`rm -r /var/lib/restic-backup "/srv/it's a site"`)
	h.convergeWith(backupTimer, "backup-failed")
	h.doctorReports("this machine did not make")
	h.refuses("restic-backup run", "neither backs up nor forgets")
	h.prints(countSnapshots, "4")
	h.refuses("restic-backup restore", "is from a backup that failed")
	h.Shell("restic-backup restore $(restic-backup restic snapshots --host t --tag gyrum | grep -oE '^[0-9a-f]{8}'); systemctl start restic-backup")
	// The restore has saved the dump that it has overwritten, and the last snapshot of the lost host stays.
	h.prints("cat /srv/link/page; "+countSnapshots, "old\n6")
	h.doctorReports("")

	// A host that was reverted to an image from before its last backup waits too.
	h.Shell("sed -i '$d' /var/lib/restic-backup/record")
	h.refuses("restic-backup run", "a second machine")
	h.Shell("restic-backup resume; test ! -e /var/lib/job-notices/restic-backup.timer")
	h.Shell("rm /srv/link/page; restic-backup restore; test -e /srv/link/page")
	h.Shell("restic-backup restore latest --include /srv/link; test -L /srv/link")

	// What a restore overwrites can be brought back, and it spares SSH keys also with --include.
	h.Shell("echo old >/srv/link/authorized_keys; restic-backup run; echo newer | tee /srv/link/page >/srv/link/authorized_keys")
	saved := h.Shell(`restic-backup restore latest --include '/srv/it*' | grep -oP 'saved in the snapshot \K[0-9a-f]+'`)
	h.prints("cd /srv/link; cat page authorized_keys; restic-backup restore "+saved+" >/dev/null; cat page", "old\nnewer\nnewer")

	// An unreadable file shows only after the snapshot has been made.
	h.set("paths+=(/srv/unreadable)")
	h.refuses("setpriv --bounding-set=-dac_override,-dac_read_search restic-backup run", "exit code 3")
	h.refuses("restic-backup restore", "is from a backup that failed")
}

func (h resticHost) createsOnlyInAnEmptyPlace() {
	h.t.Helper()
	h.Shell("mkdir /mnt/disk; echo 'none /srv/disk tmpfs defaults' >/etc/fstab; mkdir -p /srv/damaged/data")
	for repository, message := range map[string]string{
		"/srv/dumps":        "has other content",
		"/srv/damaged":      "has other content",
		"/srv/disk/t":       "/srv/disk is not mounted",
		"/mnt/disk":         "Nothing is mounted",
		"/srv/no/such":      "is missing",
		"sftp:127.0.0.1:/x": "cannot be opened",
	} {
		h.set("repository=" + repository)
		h.refuses("restic-backup test", message)
	}
	h.prints("find /srv /mnt -name config", "/srv/repository/config")

	// A new password becomes a key. A host without the previous one cannot add it.
	h.secret("restic", "rotated")
	h.converge()
	h.Shell("RESTIC_PASSWORD=rotated restic --no-cache -r /srv/repository cat config")
	h.prints("ls /srv/repository/keys | wc -l; stat -c %a /var/lib/restic-backup/password; cat /var/lib/restic-backup/password", "2\n600\nrotated")
	h.Shell("rm /var/lib/restic-backup/password")
	h.secret("restic", "mistyped")
	h.exits(1, h.apply().result, "wrong password")
	h.secret("restic", "open-sesame")
	h.converge()

	// restic gives up at once if the storage denies a write, but retries on a read-only mount.
	h.Shell("chmod -R a-w /srv/repository")
	h.refuses("setpriv --bounding-set=-dac_override restic-backup test", "Check that this host may write to it")
	h.Shell("chmod -R u+w /srv/repository")
}

func (h resticHost) findsDamage() {
	h.t.Helper()
	h.set("paths=(/srv/link) repository=/srv/repository read_back_percent=100")
	h.Shell(`head -c 1M /dev/urandom >/srv/link/large; restic-backup run
		printf 12345678 | dd of="$(find /srv/repository/data -size +900k)" bs=1 seek=5000 conv=notrunc`)
	h.refuses("restic-backup run", "the repository is damaged")
	intact := h.Shell("md5sum /srv/link/large")
	h.refuses("restic-backup restore", "may be the only good copies")
	h.prints("md5sum /srv/link/large", intact)
}

func (h resticHost) usesSFTP() {
	h.t.Helper()
	h.Shell(`ssh-keygen -q -t ed25519 -N '' -f /etc/gyrum/secrets/key; install -D /etc/gyrum/secrets/key.pub /root/.ssh/authorized_keys`)
	login := fmt.Sprintf(`ssh_key: {secret_ref: "file:/etc/gyrum/secrets/key"}, ssh_known_hosts: %q`, h.Shell("ssh-keyscan -t ed25519 127.0.0.1 | grep -v '^#'"))
	h.declare("sftp://root@127.0.0.1:22//srv/remote", login)
	h.converge()
	h.Shell("test -s /srv/remote/config")
	h.set("repository=sftp:root@127.0.0.1:/srv/dumps")
	h.refuses("restic-backup test", "has other content")
}
