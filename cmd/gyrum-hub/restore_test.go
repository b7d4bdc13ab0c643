package main

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"gyrum.ai/app/protocol/view"
	"gyrum.ai/app/rollout/filter"
)

func TestHostsAreUnknownAfterARestore(t *testing.T) {
	t.Parallel()
	f, _ := joined(t, small)
	dir := t.TempDir()
	commands, file := &flags{config: filepath.Join(dir, "config.yaml"), state: f.state}, filepath.Join(dir, "hub.tar")
	noError(t, os.WriteFile(commands.config, []byte("disk: 1\nmessages: "+f.broker.Address()+"\n"), 0o600))
	noError(t, commands.backup(t.Context(), file))
	f.hosts["web-1"].FS.AddFile("/etc/motd", "hello", 0o644)
	f.hosts["web-1"].reported()
	for _, h := range f.hosts {
		h.stop()
		h.stopped()
	}
	f.stop()
	<-f.end
	commands.state = filepath.Join(dir, "new")
	noError(t, commands.restore(t.Context(), file))
	f.start(commands.state)
	v := f.await("the hub answers", func(v *view.Fleet) bool { return len(v.Hosts) == 3 })
	if v.States[filter.New] != 3 || v.ExitCode() != 1 || len(v.Changes) > 0 || v.Hosts[0].Sync != "" || v.Hosts[0].Health != "" {
		t.Errorf("the reports of the backup count as current: %+v", v)
	}
	f.hosts["web-1"].start(f.hosts["web-1"].joined) // it repeats its report
	f.hosts["web-2"].start(f.hosts["web-2"].joined) // its heartbeat confirms the one in the backup
	f.await("two have reported", states(map[filter.State]int{filter.InSync: 1, filter.Drift: 1, filter.New: 1}))
}

func TestABackupNamesAMissingDirectory(t *testing.T) {
	dir := t.TempDir()
	missing := filepath.Join(dir, "missing")
	err := (&flags{config: os.DevNull, state: dir}).backup(t.Context(), filepath.Join(missing, "hub.tar"))
	wantText(t, fmt.Sprint(err), "the directory "+missing+" does not exist")
}
