package host_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"gyrum.ai/engine/host"
	"gyrum.ai/internal/system/files"
)

// A service can restart by itself at any moment. If the recorded time of a change precedes the
// change, a process that has started in between passes for one with the new configuration.
func TestAChangeIsNotDatedBeforeItTakesEffect(t *testing.T) {
	const dropIn = "/etc/systemd/system/app.service.d/a.conf"
	const beforeRemoval, afterRemoval, afterReload = 1, 2, 3

	s := newStage(t,
		declare(fmt.Sprintf(`{"type":"file","id":"file:%s","path":%[1]q,"state":"absent"}`, dropIn)),
		declare(`{"type":"systemd_unit","id":"systemd_unit:app.service","name":"app.service","state":"started"}`))
	s.fs.AddFile(dropIn, "[Service]\nNice=1\n", 0o644)
	s.write(host.WriteConfig{Now: func() time.Time {
		file, err := files.Tree{FS: s.fs}.Stat(dropIn)
		switch {
		case err != nil || file.Exists:
			return time.Unix(0, beforeRemoval)
		case slices.Contains(s.units.calls, "reload"):
			return time.Unix(0, afterReload)
		}
		return time.Unix(0, afterRemoval)
	}})

	s.want(s.do("file_remove", fmt.Sprintf(`{"path":%q}`, dropIn)), `{}`)
	err := s.w.ReloadUnits(t.Context())
	if err != nil {
		t.Fatal(err)
	}

	s.holds(s.ask("unit", `{"id":"systemd_unit:app.service","name":"app.service"}`), "loaded")
	fact, err := s.units.query.Inspect(dropIn)
	want := host.InputChange{At: afterRemoval, NeedsLoad: true, Loaded: afterReload}
	if err != nil || fact.Change != want {
		t.Errorf("got %+v and the error %v, want %+v", fact.Change, err, want)
	}
}
