package hosts

import (
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

const restoreSite = "restic-backup restore latest --include /srv/site"

// siteFiles has the kinds of files that restic treats differently.
const siteFiles = `mkdir photos empty
for i in $(seq 40); do head -c 20k /dev/urandom >photos/$i; done
for name in 'caf\351' 'caf\350' 'two\nlines' '[a]*\\'; do echo "$name" >"$(printf "$name")"; done
head -c 6M /dev/urandom >video
head -c 3M /dev/urandom >first; ln first second
ln -s photos/1 current; mkfifo queue; touch lock
install -o nobody -m 4750 /bin/sleep program
echo shared >shared; setfacl -m u:nobody:rw shared; setfacl -d -m u:nobody:r empty; chmod 3770 empty`

// siteChecksums prints what a failed restore must keep, and siteState what a successful one restores.
const (
	siteChecksums = `cd /srv/site; { find . -type f -exec sha256sum {} +; find . -type l -printf '%p %l\n'; } | sort`
	siteState     = siteChecksums + `; find . -printf '%p %y %u:%g %m %n\n' -type f -printf '%p %T@\n' | sort
		getfacl shared empty`
)

// bootForRestores starts a host that backs up /srv/site and Docker's volumes.
func bootForRestores(t *testing.T) resticHost {
	options := realhost.DockerOptions(t, realhost.DebianCompose, realhost.NewNetwork(t), realhost.NewRegistry(t))
	options.Recipe.Installed = append(options.Recipe.Installed, "restic", "jq", "ca-certificates", "sqlite3")
	options.Recipe.Archive = options.Recipe.Installed
	h := resticHost{bootWithEmptyCatalog(t, "t", options)}

	h.makeCheapRepository("/srv/repository")
	h.Shell(`install -d -m 700 /etc/gyrum /etc/gyrum/secrets; gyrum role add restic --catalog /c --host t
		ln -s /usr/local/sbin/restic-backup /usr/bin`)
	h.secret("restic", "open-sesame")
	h.declare("/srv/repository", "paths: [/srv/site, /var/lib/docker/volumes], read_back_percent: 0, "+
		"keep: {last: 0, daily: 0, weekly: 0, monthly: 0}")
	h.converge()
	return h
}

// backUpSite runs a script in the site, makes a backup, and returns the site's state.
func (h resticHost) backUpSite(script string) string {
	h.t.Helper()
	h.Shell("cd /srv/site; " + script + "\nrestic-backup run")
	return strings.TrimSpace(h.Shell(siteState))
}

// keepsLines asserts that a script still prints all lines of its earlier output.
func (h resticHost) keepsLines(script, before string) {
	h.t.Helper()
	now := h.Shell(script) + "\n"
	for line := range strings.Lines(before + "\n") {
		if !strings.Contains(now, line) {
			h.t.Fatalf("the restore has harmed %q", line)
		}
	}
}

// videoInOwnPack stores a new video in a file of the repository that has nothing else.
const videoInOwnPack = "restic-backup run; head -c 6M /dev/urandom >video; restic-backup restic backup -H t video"

// interrupts deletes some files from a copy of the site, and kills their restore while it waits for
// the video. The other files must stay.
func (h resticHost) interrupts(command, site string) {
	h.t.Helper()
	files := strings.ReplaceAll(siteChecksums, "/srv/site", site) + "; ls -i photos"
	h.Shell("cd " + site + "; rm video shared first second; touch lock") // a new restic now compares
	intact := h.Shell(files)

	pack := h.Shell("ls -t $(find /srv/repository/data -size +2M) | head -n 1")
	h.Shell("mv " + pack + " /srv/pack; mkfifo " + pack)
	h.Shell("systemd-run -q --collect -u restore -p KillSignal=SIGKILL " + command)
	h.await("test -s " + site + "/shared || ! systemctl is-active restore")
	h.Shell("systemctl is-active restore; systemctl stop restore; mv /srv/pack " + pack)

	h.keepsLines(files, intact)
}

func TestARestoreHarmsNothing(t *testing.T) {
	t.Parallel()
	host := bootForRestores(t)
	story := func(name string, run func(h resticHost)) {
		t.Run(name, func(t *testing.T) {
			h := resticHost{host.in(t)}
			h.Shell("mkdir -p /srv/site; mount -t tmpfs -o size=20M,mode=755 site /srv/site")
			h.Shell("cd /srv/site; " + siteFiles)
			t.Cleanup(func() { h.Shell("umount --lazy /srv/site; restic-backup resume") })
			run(h)
		})
	}

	story("an interruption", resticHost.survivesAnInterruption)
	story("a full disk", resticHost.survivesAFullDisk)
	story("a target", resticHost.sparesATarget)
	story("attributes", func(h resticHost) { h.repairsTheSite("") })
	story("more names than one command takes", func(h resticHost) {
		h.repairsTheSite("mkdir many; cd many; seq -f %0250g 1000 | xargs touch")
	})
	story("a file that even root cannot write", resticHost.sparesAReadOnlyFile)
	story("an open database", resticHost.refusesAnOpenDatabase)
	story("a container", resticHost.respectsContainers)
}

func (h resticHost) survivesAnInterruption() {
	want := h.backUpSite(videoInOwnPack)
	h.interrupts(restoreSite, "/srv/site")
	h.refuses("restic-backup run", "an unfinished restore")

	h.follow(h.Try("gyrum doctor --catalog /c").Stdout, advice{
		command: "restic-backup restore", says: []string{"No database was loaded"},
		repairs: []probe{h.probe(siteState, want)},
	})
	h.doctorReports("")
}

func (h resticHost) survivesAFullDisk() {
	want := h.backUpSite("")
	h.Shell("cd /srv/site; rm video first photos/2?; head -c 14M /dev/zero >filler")
	intact := h.Shell(siteChecksums)

	failed := h.Try(restoreSite)
	h.exits(1, failed, "no space left")
	h.keepsLines(siteChecksums, intact)

	h.Shell("rm /srv/site/filler; " + h.printedCommand(failed.Stderr, "restic-backup restore"))
	h.prints(siteState, want)
}

func (h resticHost) sparesATarget() {
	const restore = restoreSite + " --target /srv/copy"
	const copied = "/srv/copy/srv/site"
	want := h.backUpSite(videoInOwnPack)
	h.Shell(restore)

	h.interrupts(restore, copied)
	h.doctorReports("")

	h.Shell("echo edit >" + copied + "/photos/1; " + restore)
	h.prints(strings.ReplaceAll(siteState, "/srv/site", copied), want)
	h.prints("restic-backup restic snapshots --json | jq -r '.[].hostname' | sort -u", "t")
}

func (h resticHost) repairsTheSite(moreFiles string) {
	const inodes = "cd /srv/site; stat -c '%n %i' photos/1 shared program queue \"$(printf 'caf\\350')\""
	want := h.backUpSite("cp program updated; install -m 600 photos/5 private; " + moreFiles)
	h.Shell(`cd /srv/site; rm -r second empty two?lines "$(printf 'caf\351')"; rm -f many/*[0-6]
		ln -sf photos/2 current; ln -f photos/3 photos/4; echo >>updated; setfacl -b shared; touch photos/1
		ln -f private photos/5; chown -hR daemon .; chmod -R 777 .
		for name in program updated; do systemd-run -q --collect -p Type=exec $PWD/$name infinity; done`)
	before := h.Shell(inodes)

	h.Shell(restoreSite)
	h.prints(siteState, want)
	h.prints(inodes, before)
}

func (h resticHost) sparesAReadOnlyFile() {
	want := h.backUpSite("mount -o bind,ro photos/1 photos/1")
	h.Shell("cd /srv/site; echo edit >photos/2; chmod 666 photos/3; " + restoreSite)
	h.prints(siteState, want)
}

func (h resticHost) refusesAnOpenDatabase() {
	const rows = "sqlite3 /srv/site/app.db 'SELECT * FROM t'"
	insert := func(row string) {
		h.Shell(`echo "INSERT INTO t VALUES ('` + row + `') RETURNING *;" >/srv/site/queue`)
		h.await(rows + " | grep " + row)
	}
	h.backUpSite("touch app.log; sqlite3 app.db 'PRAGMA journal_mode=wal' 'CREATE TABLE t (r)'")
	h.Shell(`cd /srv/site; systemd-run -qd -u app sh -c "exec sqlite3 -cmd '.timeout 60000' app.db <>queue >>app.log"`)
	insert("one")
	snapshots := h.Shell("rm /srv/site/video; " + countSnapshots)

	h.refuses(restoreSite, "Stop the unit app.service")
	h.prints("test ! -e /srv/site/video && "+countSnapshots, snapshots)
	h.doctorReports("")

	h.exits(0, h.Try("restic-backup restore latest --exclude 'app.db*'"), "app.log stays as it is")
	h.Shell("rm /srv/site/video; " + restoreSite + " --exclude 'app.db*'")
	insert("two")
	h.await("grep two /srv/site/app.log")
	h.prints("systemctl stop app; test -s /srv/site/video && "+rows, "one\ntwo")

	h.Shell(restoreSite)
	h.prints(rows+" && echo none", "none")
}

func (h resticHost) respectsContainers() {
	run := func(options, script string) {
		h.Shell("docker run -d " + options + " --entrypoint sh " + realhost.RegistryAddress + "/job:done " +
			"-c '" + script + "; sleep 1d'")
	}
	const data = "/var/lib/docker/volumes/data/_data/rows"
	run("--name store -v data:/data", "exec 3>>/data/rows; echo old >&3")
	run("--name reader -v /srv/site/shared:/shared", "true")
	h.await("test -s " + data)
	h.backUpSite("")
	h.Shell("echo new | tee -a /srv/site/shared " + data + "; docker volume create --label later=yes other")

	h.refuses("restic-backup restore", "Stop the container store.")
	h.exits(0, h.Try("docker kill store; restic-backup restore"), "metadata.db stays as it is")
	h.prints("cat "+data+"; docker exec reader cat /shared", "old\nshared")
	h.Shell("docker kill reader; systemctl restart docker")
	h.prints("docker volume ls -q --filter label=later", "other")
}
