package hosts

import (
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

func TestThePlanOfAForcedRemovalHolds(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	m := bootSSH(t, "t", realhost.WithArchive(), nil)
	const (
		apply = "gyrum ssh apply t --auto-confirm"
		home  = "- {type: directory, path: /home/ann, state: absent, force: true}\n"
		user  = "- {type: user, name: ann, state: absent}\n"
	)

	// A tree that must stay does not keep its owner's account open.
	m.Shell(`useradd -m ann; chmod 755 /home/ann
		runuser -u ann -- sh -ec 'cd; mkdir -m 775 shared; mkdir -m 755 shared/notes; touch shared/notes/a'`)
	m.resources(home + user)
	m.operator(1, "gyrum ssh check t", "/home/ann/shared/notes is not empty", "1 change, 1 error")
	m.operator(1, apply)
	m.prints("getent passwd ann; ls /home/ann/shared/notes", "a")

	m.Shell("rm -r /home/ann/shared/notes")
	m.operator(0, apply, "1 host converged")
	m.prints("getent passwd ann; ls -d /home/ann", "")

	// What a mount contains is no obstacle if the same apply unmounts it.
	const mount = "- {type: mount, path: /srv/old/disk, device: tmpfs, fstype: tmpfs"
	m.resources("- {type: directory, path: /srv/old/disk, parents: true, mode: keep}\n" + mount + "}\n")
	m.operator(0, apply, "1 host converged")
	m.Shell("cd /srv/old/disk; mkdir -m 775 shared; mkdir -m 755 shared/notes; touch shared/notes/a ../file")
	m.resources(mount + ", state: absent, force: true}\n" +
		"- {type: directory, path: /srv/old, state: absent, force: true}\n")
	m.operator(0, apply, "1 host converged")
	m.prints("findmnt /srv/old/disk; ls -d /srv/old", "")
}
