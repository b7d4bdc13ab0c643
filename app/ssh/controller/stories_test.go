package controller_test

import (
	"os"
	"path/filepath"
	"time"

	"gyrum.ai/app/change"
	"gyrum.ai/app/change/changetest"
	"gyrum.ai/engine/host"
	"gyrum.ai/internal/drift"
)

// This file has the rollouts that the simulation interrupts.

// story is what an administrator wants to roll out.
type story interface {
	// begin prepares the hosts and the catalog.
	begin(*fleet) task
}

// task is a story on one fleet.
type task struct {
	// run runs the obvious command.
	run func() ending
	// isDone reports whether a host is as that command should leave it.
	isDone func(*fakeHost) bool
}

var stories = map[string]story{
	"harmless":            edit{file: motd, content: "new"},
	"login":               edit{file: changetest.AccessConfig, content: "stricter"},
	"confirm-within":      edit{file: changetest.AppConfig, content: "new", flags: []flag{within(time.Minute)}},
	"soak":                edit{file: changetest.AppConfig, content: "new", flags: []flag{soak(5 * time.Minute)}},
	"sshd":                edit{file: changetest.SSHDConfig, content: "Port 22\nPasswordAuthentication no\n"},
	"network loads later": edit{file: networkdSource, content: "new"},
	"selection":           edit{file: motd, content: "new", also: site(changetest.Broken), flags: []flag{on("host:* role:site"), only("file:" + motd), skipsApp}},

	"outage":                      outage(changetest.Broken, stays),
	"outage, never undone":        outage(changetest.Broken, stays, undoOn(change.Never)),
	"outage, no lock-out":         outage(changetest.Broken, stays, undoOn(change.OnLockout)),
	"undone outage":               outage(changetest.Broken, isUndone, undoOn(change.OnOutage)),
	"undone failure":              outage(changetest.Broken, isUndone, undoOn(change.OnFailure)),
	"late outage":                 outage(leaky, stays, soak(5*time.Minute)),
	"undone late outage":          outage(leaky, isUndoneByController, soak(5*time.Minute), undoOn(change.OnOutage)),
	"outage, undo too risky":      edit{file: changetest.AppConfig, content: changetest.Broken, harm: stays, also: denial, flags: []flag{undoOn(change.OnOutage)}},
	"late failure":                outage(leaky, isUndoneByController, soak(5*time.Minute), undoOn(change.OnFailure)),
	"lock-out with a new account": edit{file: changetest.AccessConfig, content: changetest.Broken, harm: locksOut, also: successor},
	"lock-out with a removal":     edit{file: changetest.AccessConfig, content: changetest.Broken, harm: locksOut, also: removal},
	"lock-out":                    edit{file: changetest.AccessConfig, content: changetest.Broken, harm: locksOut},
	"cut network":                 edit{file: changetest.NetworkConfig, content: changetest.Broken, harm: locksOut},
	"command cuts network":        edit{file: networkSource, content: changetest.Broken, harm: locksOut},
	"lock-out at next boot":       edit{file: changetest.BootFirewall, content: changetest.Broken, harm: locksOut},

	"cleanup":           cleanupStory{},
	"undo":              undoStory{file: changetest.AppConfig},
	"undo of the login": undoStory{file: changetest.AccessConfig},
	"patch":             patchStory{flags: []flag{reboot}},
	"patch with a soak": patchStory{flags: []flag{soak(time.Minute)}},
}

// denial is a change whose undo may restore access, and removal one whose undo needs what the host has kept.
var denial = changetest.File("/etc/hosts.deny", "ALL: 192.0.2.9")

const (
	removal  = "- {type: directory, path: /srv/tree, state: absent, force: true}\n"
	keptFile = "/srv/tree/leaf"
)

// successor is an account that gyrum tries when its own is refused.
const successor = "- {type: user, name: ops}\n- {type: directory, path: /home/ops, owner: ops, mode: \"0700\"}\n" +
	"- {type: ssh_key, user: ops, key: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIOMqqnkVzrm0SdG6UOoqKLsabgH5C9okWi0dh2l9GKJl ann, name: ann}\n"

func skipsApp(o *options) { o.Selection.Skip = []string{"systemd_unit"} }

// harm is what a change does to a host. One that does any must reach at most one host.
type harm int

const (
	harmless harm = iota
	// These are outages. They differ in who ends them.
	stays
	isUndone
	isUndoneByController
	// locksOut takes the login away, at once or after a reboot.
	locksOut
)

// networkSource takes effect only through a command, which copies it to changetest.NetworkConfig.
const networkSource = "/etc/netplan/site.yaml"

// networkdSource is copied there by a daemon, loadTime after its change.
const (
	networkdSource = "/etc/systemd/network/site.network"
	loadTime       = 10 * time.Second
)

// edit is a change of the catalog: one file gets a new content.
type edit struct {
	file, content string
	// also has further resources of the catalog.
	also  string
	harm  harm
	flags []flag
}

func outage(content string, h harm, flags ...flag) edit {
	return edit{file: changetest.AppConfig, content: content, harm: h, flags: flags}
}

func (e edit) resources(content string) string {
	switch e.file {
	case changetest.AppConfig:
		return changetest.Site(content)
	case networkSource:
		return changetest.File(e.file, content) + `- {type: command, id: "command:load", run: netplan apply, run_on: ["file:` + e.file + `"]}` + "\n"
	}
	return changetest.File(e.file, content)
}

func (e edit) begin(f *fleet) task {
	for _, h := range f.hosts {
		if _, exists := h.FS.Content(networkSource); e.file == networkSource && !exists {
			h.installNetplan()
		}
		if e.file == networkdSource {
			h.FS.AddFile(networkdSource, changetest.Working, 0o644)
			h.loadsLater = true
		}
		h.FS.AddFile("/bin/sh", "", 0o755) // sshd refuses an account without its shell
		h.FS.AddFile("/home/README", "", 0o644)
		h.FS.AddFile(keptFile, "kept", 0o644)
	}
	f.declare(e.resources(f.variety.marked("site", e.content)), e.also)
	return task{
		run:    func() ending { return f.apply(e.flags...) },
		isDone: func(h *fakeHost) bool { return h.Content(e.file) == h.rendered("site", e.content) },
	}
}

func (h *fakeHost) installNetplan() {
	h.FS.AddFile(networkSource, changetest.Working, 0o644)
	h.Commands.Scripts = map[string]func([]string) (host.CommandOutcome, error){"netplan apply": func([]string) (host.CommandOutcome, error) {
		h.FS.AddFile(changetest.NetworkConfig, h.Content(networkSource), 0o644)
		return host.CommandOutcome{}, nil
	}}
}

// cleanupStory removes a file that the catalog has dropped. A cleanup examines the disk, so each host has its own file there.
type cleanupStory struct{}

func (cleanupStory) begin(f *fleet) task {
	dir := f.t.TempDir()
	for _, name := range f.names {
		f.declare(file(filepath.Join(dir, name), "old"))
		f.apply(on("host:" + name)).want(drift.ExitOK)
	}
	f.declare(file(changetest.AccessConfig, changetest.Working))
	return task{
		run: func() ending { return f.cleanup() },
		isDone: func(h *fakeHost) bool {
			_, err := os.Stat(filepath.Join(dir, h.Name))
			return os.IsNotExist(err)
		},
	}
}

// undoStory undoes the last rollout, which has changed a file.
type undoStory struct{ file string }

func (s undoStory) begin(f *fleet) task {
	f.declare(edit{file: s.file}.resources(f.variety.marked("site", "regretted")))
	f.apply().want(drift.ExitOK)
	return task{
		run:    func() ending { return f.undo("last") },
		isDone: func(h *fakeHost) bool { return h.Content(s.file) == h.oldContent() },
	}
}

// patchStory installs an update.
type patchStory struct{ flags []flag }

func (s patchStory) begin(f *fleet) task {
	hosts := f.offerUpdate()
	return task{
		run:    func() ending { return f.patch(s.flags...) },
		isDone: func(h *fakeHost) bool { return hosts[h.Name].hasUpdate },
	}
}
