package rehearse

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path"
	"slices"
	"strings"
	"time"

	"gyrum.ai/internal/format/systemctl"
	"gyrum.ai/internal/util/subpath"
)

const (
	// systemd takes a simple service for started before it has read anything. So a start ends when no service has opened a new file for
	// quietTime and all are idle, or else after settleLimit.
	quietTime   = time.Second
	settleLimit = 20 * time.Second
)

// watch restarts those of the units that are active services, and returns what they open meanwhile. It also resolves some paths.
func (m *machine) watch(ctx context.Context, units, paths []string) *Recording {
	var restarted []string
	for _, p := range m.show(ctx, units) {
		refuses := p.Get("RefuseManualStop") == "yes" || p.Get("RefuseManualStart") == "yes"
		if path.Ext(p.Get("Id")) == ".service" && p.Get("ActiveState") == "active" && !refuses {
			restarted = append(restarted, p.Get("Id"))
		}
	}
	if len(restarted) == 0 {
		return &Recording{}
	}
	r, err := m.newRecorder()
	if err != nil {
		return &Recording{Unavailable: err.Error()}
	}
	m.run(ctx, append([]string{"systemctl", "reset-failed", "--"}, restarted...)...) // the starts so far count against their limits
	limited, cancel := context.WithTimeout(ctx, servicesTime)
	defer cancel()
	m.run(limited, append([]string{"systemctl", "restart", "--"}, restarted...)...) // their states show a failure
	return m.finishRecording(ctx, r, restarted, paths)
}

func (m *machine) newRecorder() (*recorder, error) {
	return newRecorder(m.copy, strings.TrimSuffix(cgroupOf(m.first), "/init.scope"))
}

// finishRecording waits for the services to settle, and stops the recorder. The result has the expected units even if they opened nothing.
func (m *machine) finishRecording(ctx context.Context, r *recorder, expected, paths []string) *Recording {
	for begin := time.Now(); ctx.Err() == nil && time.Since(begin) < settleLimit; time.Sleep(50 * time.Millisecond) {
		if time.Since(begin) >= quietTime && !r.busy(quietTime) {
			break
		}
	}
	r.stop()
	if r.failure != nil {
		return &Recording{Unavailable: fmt.Sprint("the kernel could not report an open: ", r.failure)}
	}
	units := slices.Concat(expected, slices.Collect(maps.Keys(r.opened)))
	slices.Sort(units)
	shown := m.show(ctx, slices.Compact(units))
	if len(shown) == 0 {
		return &Recording{Unavailable: "systemd in the copy does not answer"}
	}
	recording := &Recording{Resolved: m.resolve(ctx, paths)}
	for _, p := range shown {
		s := RecordedService{Unit: p.Get("Id"), PartOf: strings.Fields(p.Get("PartOf"))}
		s.Failed = p.Get("ActiveState") == "failed" || p.Get("SubState") == "auto-restart"
		for _, value := range p["EnvironmentFiles"] {
			pattern, _, _ := strings.Cut(value, " (ignore_errors=")
			s.Environment = append(s.Environment, pattern)
		}
		for _, name := range slices.Sorted(maps.Keys(r.opened[s.Unit])) {
			s.Files = append(s.Files, OpenedFile{Path: name, Written: m.inUpperLayer(name)})
		}
		recording.Services = append(recording.Services, s)
	}
	return recording
}

// show returns the properties of units that a recording needs.
func (m *machine) show(ctx context.Context, units []string) []systemctl.Properties {
	if len(units) == 0 {
		return nil
	}
	argv := []string{"systemctl", "show", "--property=Id,ActiveState,SubState,PartOf,EnvironmentFiles,RefuseManualStart,RefuseManualStop", "--"}
	instances := slices.DeleteFunc(slices.Clone(units), func(unit string) bool { return strings.Contains(unit, "@.") }) // a template ends the output
	shown, _ := systemctl.ParseShow(m.run(ctx, append(argv, instances...)...).out)                                      // the well-formed lines are enough
	return shown
}

// resolve returns where paths lead in the copy.
func (m *machine) resolve(ctx context.Context, paths []string) map[string]string {
	resolved := map[string]string{}
	for some := range slices.Chunk(paths, 500) {
		out := m.run(ctx, append([]string{"realpath", "--canonicalize-missing", "--zero", "--"}, some...)...).out
		targets := strings.Split(strings.TrimSuffix(out, "\x00"), "\x00")
		if len(targets) != len(some) {
			continue
		}
		for i, name := range some {
			resolved[name] = targets[i]
		}
	}
	return resolved
}

// inUpperLayer reports whether something in the copy has created a file or opened it for writing.
func (m *machine) inUpperLayer(name string) bool {
	mount := "/"
	for at := range m.copy.Layers {
		if subpath.Within(name, at) && len(at) > len(mount) {
			mount = at
		}
	}
	_, err := os.Lstat(path.Join(m.copy.Layers[mount], strings.TrimPrefix(name, mount)))
	return err == nil
}
