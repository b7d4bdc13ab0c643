package vm

import (
	"crypto/sha256"
	"fmt"
	"strings"
	"testing"
)

// TestPowerCuts cuts the power during applies, and right after one.
func TestPowerCuts(t *testing.T) {
	t.Parallel()
	g := boot(t, disk{name: "srv", megabytes: 256})
	g.shell(secondFileSystemScript)
	g.write("/etc/systemd/system/record.service", recordUnit)
	g.shell("systemctl enable --quiet record.service")

	cases := []struct {
		name string
		run  func(g *guest)
	}{
		{"the next apply completes the work", (*guest).completeAfterPowerCut},
		{"the timer ends a lockout after the boot", (*guest).undoAfterPowerCut},
		{"a confirmed apply stays", (*guest).keepAfterPowerCut},
		{"the output of a finished command is whole", (*guest).keepOutputAfterPowerCut},
	}
	for _, c := range cases {
		passed := t.Run(c.name, func(t *testing.T) {
			g.in(t).resetApp()
			c.run(g.in(t))
		})
		if !passed { // the guest may be off, or locked
			return
		}
	}
}

// secondFileSystemScript moves gyrum's state and the managed files off the root file system, as on a server with partitions for /var and
// /home. On a single ext4, any fsync also commits the directory entries that gyrum has not flushed, and so does a timer after 5 seconds.
const secondFileSystemScript = `mkfs.ext4 -q /dev/disk/by-id/virtio-srv
sed -i 's| / ext4 defaults | / ext4 commit=600 |' /etc/fstab
cat >>/etc/fstab <<END
/dev/disk/by-id/virtio-srv /srv ext4 commit=600 0 2
/srv/state /var/lib/gyrum none bind 0 0
/srv/keys /root/.ssh none bind 0 0
END
mount -o remount /
mount /srv
mkdir /srv/state /var/lib/gyrum
cp -a /root/.ssh /srv/keys
mount -a
`

// recordUnit shows what a power cut has left, before any timer can start. It copies files into /run/at-boot, and lists the enabled
// timers on the console.
const recordUnit = `[Unit]
DefaultDependencies=no
After=local-fs.target
Before=sysinit.target timers.target
[Service]
Type=oneshot
ExecStart=mkdir /run/at-boot
ExecStart=cp -a /srv/app /root/.ssh/authorized_keys /run/at-boot
ExecStart=sh -c 'ls /etc/systemd/system/timers.target.wants >/dev/console'
[Install]
WantedBy=sysinit.target
`

// heldMessage appears on the console when an apply has reached heldCommand.
const heldMessage = "the apply is held"

// heldCommand follows the files in /srv/app. It never ends while /run/hold exists, which a boot removes.
const heldCommand = `
	- type: command
	  id: command:held
	  run: if test -e /run/hold; then echo ` + heldMessage + ` >/dev/console; sleep infinity; fi; echo completed >>/srv/held
	  run_on: ["file:/srv/app/**"]`

// cutPowerDuringApply applies the resources and heldCommand, and cuts the power as soon as that command runs. It returns the controller.
func (g *guest) cutPowerDuringApply(resources string, flags ...string) *process {
	g.t.Helper()
	g.shell("touch /run/hold")
	g.declare(resources + heldCommand)
	apply := g.startGyrum(append([]string{"apply", "--auto-confirm"}, flags...)...)
	g.awaitConsole(heldMessage, apply)
	g.powerCut()
	return apply
}

// content returns the content of the files in one version. It fills several blocks.
func content(version string) string {
	return strings.Repeat("version "+version+"\n", 2000)
}

// appFiles returns a resource for each name in /srv/app.
func appFiles(version string, names ...string) string {
	var resources strings.Builder
	for _, name := range names {
		fmt.Fprintf(&resources, "- {type: file, path: /srv/app/%s, mode: \"0640\", content: %q}\n", name, content(version))
	}
	return resources.String()
}

// resetApp leaves one old file in /srv/app, and writes everything to the disks.
func (g *guest) resetApp() {
	g.t.Helper()
	g.shell("rm -rf /srv/app /srv/held")
	g.write("/srv/app/replaced", content("old"))
	g.shell("chmod 640 /srv/app/replaced; sync")
}

// hasFiles asserts that a directory has exactly these files, which are sorted, and that each is whole.
func (g *guest) hasFiles(dir, version string, names ...string) {
	g.t.Helper()
	var want []string
	for _, name := range names {
		want = append(want, fmt.Sprintf("640 %x  %s", sha256.Sum256([]byte(content(version))), name))
	}
	script := "cd " + dir + `; for name in $(ls -A); do echo "$(stat -c %a "$name") $(sha256sum "$name")"; done`
	g.prints(script, strings.Join(want, "\n"))
}

func (g *guest) completeAfterPowerCut() {
	apply := g.cutPowerDuringApply(appFiles("1", "created", "replaced"))
	g.powerOn()
	g.ends(apply, 1)

	g.hasFiles("/run/at-boot/app", "1", "created", "replaced")
	g.shell("test ! -e /srv/held")

	// Only the journal knows that the command is still due.
	g.ends(g.startGyrum("apply", "--auto-confirm"), 0, "command:held", "1 host converged")
	g.prints("cat /srv/held", "completed")
	g.hasFiles("/srv/app", "1", "created", "replaced")
}

func (g *guest) undoAfterPowerCut() {
	const lockout = `- {type: file, path: /root/.ssh/authorized_keys, mode: "0600", content: "` + publicKey + `\n"}` + "\n"
	key := g.shell("cat /root/.ssh/authorized_keys")

	apply := g.cutPowerDuringApply(lockout+appFiles("2", "created", "replaced"), "--confirm-within", "20s")
	apply.kill() // the guest must help itself
	g.powerOn()
	if !strings.Contains(g.console(), "gyrum-undo.timer") {
		g.t.Fatal("the undo timer is not enabled after the power cut, so nothing would end the lockout")
	}
	g.await("test ! -e /etc/systemd/system/gyrum-undo.timer && ! systemctl is-active gyrum-undo.service")

	g.prints("cat /run/at-boot/authorized_keys", publicKey)
	g.hasFiles("/run/at-boot/app", "2", "created", "replaced")

	g.prints("cat /root/.ssh/authorized_keys", key)
	g.hasFiles("/srv/app", "old", "replaced")
	g.shell("test ! -e /srv/held")
	g.prints("systemctl --failed --no-legend", "")
	g.gyrum("history", "--verify")
}

func (g *guest) keepAfterPowerCut() {
	g.declare(appFiles("3", "created", "replaced"))
	g.gyrum("apply", "--auto-confirm", "--confirm-within", limit.String())
	g.powerCut()
	g.powerOn()

	g.hasFiles("/srv/app", "3", "created", "replaced")
	g.prints("find /etc/systemd/system /var/lib/gyrum -name 'gyrum-undo.*' -o -name pending.json", "")
}

// The commands write to both file systems, and also to a file that their resources do not name.
func (g *guest) keepOutputAfterPowerCut() {
	const commands = `
		- {type: command, id: "command:key", run: head -c 3000 /dev/urandom >/srv/app/key, creates: /srv/app/key}
		- type: command
		  id: command:pair
		  run: head -c 3000 /dev/urandom | tee /etc/app.key >/srv/app/public
		  creates: /srv/app/public`
	apply := g.cutPowerDuringApply(appFiles("4", "created") + commands)
	apply.kill()
	g.powerOn()

	g.prints("stat -c %s /srv/app/key /srv/app/public /etc/app.key", "3000\n3000\n3000")
}
