package host_test

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"gyrum.ai/engine/host"
	"gyrum.ai/internal/drift"
)

// files declares one file for each name.
func declareFiles(names ...string) []drift.Resource {
	var all []drift.Resource
	for _, name := range names {
		all = append(all, declare(fmt.Sprintf(`{"type":"file","id":"file:/etc/%[1]s","path":"/etc/%[1]s","content":%[1]q}`, name)))
	}
	return all
}

func inputs(resources []drift.Resource) []drift.ApplyInput {
	in := make([]drift.ApplyInput, len(resources))
	for i, r := range resources {
		in[i].Resource = r
	}
	return in
}

// writeAll is a module that asks for every file, and traps at the one with the id poison.
func writeAll(poison string) host.Request {
	return func(ctx context.Context, g *host.Group, actions []drift.ApplyInput) ([]drift.ApplyOutput, error) {
		for _, a := range actions {
			if a.Resource.ID == poison {
				return nil, errors.New("it trapped")
			}
			id := a.Resource.ID
			reply, err := g.Do(ctx, "file_replace", []byte(replace(id, strings.TrimPrefix(id, "file:"), "0644", "root", "root")))
			if err != nil || string(reply) != "{}" {
				return nil, fmt.Errorf("%s: %w", reply, err)
			}
		}
		return make([]drift.ApplyOutput, len(actions)), nil
	}
}

// One action at which the module fails does not take the others down, and nothing is done twice.
func TestAPoisonedActionFailsAlone(t *testing.T) {
	resources := declareFiles("a", "b", "c")
	s := newStage(t, resources...)
	out := s.w.Together(t.Context(), inputs(resources), writeAll("file:/etc/b"))
	if out[0].Err != nil || out[1].Err == nil || out[2].Err != nil {
		t.Errorf("outcomes %+v", out)
	}
	for name, want := range map[string]string{"a": "a", "b": "", "c": "c"} {
		if got, _ := s.fs.Content("/etc/" + name); got != want {
			t.Errorf("/etc/%s holds %q", name, got)
		}
	}
	if len(s.effects) != 4 {
		t.Errorf("effects: %q", s.effects)
	}
}

// All files are written before the first one takes its place, and each has its own outcome.
func TestFilesOfAGroupTakeTheirPlacesLast(t *testing.T) {
	var names []string
	for i := range 20 {
		names = append(names, fmt.Sprintf("f%02d", i))
	}
	resources := declareFiles(names...)
	s := newStage(t, resources...)
	var calls []string
	s.fs.Inject = func(call, name string) error {
		if call == "write" || call == "rename" || call == "sync" {
			calls = append(calls, call)
		}
		if call == "rename" && name == "f07" {
			return syscall.EBUSY
		}
		return nil
	}
	out := s.w.Together(t.Context(), inputs(resources), writeAll(""))
	for i, o := range out {
		if (o.Err != nil) != (i == 7) {
			t.Errorf("%s: %v", names[i], o.Err)
		}
	}
	calls = calls[max(0, len(calls)-42):] // before them, the key for digests is made
	if want := slices.Concat(slices.Repeat([]string{"write"}, 20), []string{"sync"}, slices.Repeat([]string{"rename"}, 20), []string{"sync"}); !slices.Equal(calls, want) {
		t.Errorf("calls: %v", calls)
	}
	if left := s.fs.Pending(); len(left) > 0 {
		t.Errorf("not on disk: %v", left)
	}
}

// If the new files cannot be made durable, none takes its place and nothing is left, not even the folder.
func TestADroppedGroupLeavesNothingBehind(t *testing.T) {
	resources := append([]drift.Resource{declare(`{"type":"directory","id":"directory:/etc/d","path":"/etc/d"}`)}, declareFiles("d/a", "b")...)
	s := newStage(t, resources...)
	s.fs.AddFile("/etc/b", "old", 0o644)
	before := fmt.Sprint(s.fs.Dump("/var"))
	s.fs.Inject = func(call, name string) error {
		if call == "sync" && name == "" && len(s.effects) == 2 { // the folder is made, and no file has taken its place
			return syscall.EIO
		}
		return nil
	}
	out := s.w.Together(t.Context(), inputs(resources), func(ctx context.Context, g *host.Group, actions []drift.ApplyInput) ([]drift.ApplyOutput, error) {
		if actions[0].Resource.Type == "directory" {
			_, err := g.Do(ctx, "directory_make", []byte(`{"group":"root","mode":"0755","owner":"root","path":"/etc/d"}`))
			return make([]drift.ApplyOutput, 1), err
		}
		return writeAll("")(ctx, g, actions)
	})
	for i, o := range out {
		if !errors.Is(o.Err, syscall.EIO) {
			t.Errorf("%s: %v", resources[i].ID, o.Err)
		}
	}
	s.fs.Inject = nil
	if after := fmt.Sprint(s.fs.Dump("/var")); after != before {
		t.Errorf("left: %s\nnot %s", after, before)
	}
}

// The lines of one file are written together. One that has no place fails alone.
func TestLinesOfAFileAreWrittenOnce(t *testing.T) {
	line := func(key, more string) drift.Resource {
		return declare(fmt.Sprintf(`{"type":"line","id":"line:/etc/f#%[1]s","path":"/etc/f","key":%[1]q,"line":"%[1]s = 1"%[2]s}`, key, more))
	}
	resources := []drift.Resource{line("a", ""), line("b", `,"after":"^nothing$"`), line("c", `,"match":"^c ="`)}
	s := newStage(t, resources...)
	s.fs.AddFile("/etc/f", "c = 0\nother\n", 0o644)
	renames := 0
	s.fs.Inject = func(call, name string) error {
		if call == "rename" && name == "f" {
			renames++
		}
		return nil
	}
	out := s.w.Together(t.Context(), inputs(resources), func(ctx context.Context, g *host.Group, actions []drift.ApplyInput) ([]drift.ApplyOutput, error) {
		for _, a := range actions {
			if _, err := g.Do(ctx, "line_write", fmt.Appendf(nil, `{"id":%q,"path":"/etc/f"}`, a.Resource.ID)); err != nil {
				return nil, err
			}
		}
		return make([]drift.ApplyOutput, len(actions)), nil
	})
	if out[0].Err != nil || out[1].Err == nil || out[2].Err != nil {
		t.Errorf("outcomes %+v", out)
	}
	if got, _ := s.fs.Content("/etc/f"); got != "c = 1\nother\na = 1\n" {
		t.Errorf("/etc/f holds %q", got)
	}
	if renames != 1 {
		t.Errorf("the file was written %d times", renames)
	}
}

// Modules that get a large group in parts see what was asked for before them.
func TestPartsOfAGroupSeeWhatCameBefore(t *testing.T) {
	resources := []drift.Resource{declare(`{"type":"directory","id":"directory:/etc/d","path":"/etc/d"}`)}
	for i := range 300 {
		resources = append(resources, declareFiles(fmt.Sprintf("d/f%03d", i))...)
	}
	s := newStage(t, resources...)
	var calls atomic.Int64
	s.w.Together(t.Context(), inputs(resources), func(ctx context.Context, g *host.Group, actions []drift.ApplyInput) ([]drift.ApplyOutput, error) {
		if actions[0].Resource.Type == "directory" {
			_, err := g.Do(ctx, "directory_make", []byte(`{"group":"root","mode":"0755","owner":"root","path":"/etc/d"}`))
			return make([]drift.ApplyOutput, 1), err
		}
		calls.Add(1)
		if reply, err := g.Ask(ctx, "path_exists", []byte(`{"path":"/etc/d"}`)); err != nil || !strings.Contains(string(reply), `"exists":true`) {
			t.Errorf("a call for %d resources got %s, %v", len(actions), reply, err)
		}
		return make([]drift.ApplyOutput, len(actions)), nil
	})
	if want := int64(min(2, runtime.GOMAXPROCS(0))); calls.Load() < want {
		t.Errorf("%d calls for 300 resources", calls.Load())
	}
}

// Correcting drift restores the content that the last run of a command saw, so only the record of the change makes it due.
func TestATypeThatKeepsItsOwnFileMakesItsReadersDue(t *testing.T) {
	for typ, file := range map[string]string{"timezone": "/etc/localtime", "hostname": "/etc/hostname"} {
		input := declare(fmt.Sprintf(`{"type":%q,"id":"%[1]s:a","name":"a","path":%q}`, typ, file))
		s := newStage(t, input, declare(fmt.Sprintf(`{"type":"command","id":"command:c","run":"true","run_on":[%q]}`, input.ID)))
		s.fs.AddFile(file, "a\n", 0o644)
		actions := []drift.ApplyInput{{Resource: input, Action: drift.Action{Verb: drift.Write}}}
		out := s.w.Together(t.Context(), actions, func(context.Context, *host.Group, []drift.ApplyInput) ([]drift.ApplyOutput, error) {
			return make([]drift.ApplyOutput, 1), nil
		})
		fact, err := s.r.InspectInput(file)
		if out[0].Err != nil || err != nil || fact.Change.At == 0 {
			t.Errorf("%s: %+v, %+v, %v", typ, out, fact, err)
		}
	}
}
