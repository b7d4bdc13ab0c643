// Package modeltest tests package readers on the model host. Beside the private tests of readers, these would make go test compile
// engine/host a second time.
package modeltest

import (
	"context"
	"errors"
	"strings"
	"testing"

	"gyrum.ai/engine/host/hosttest"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/effect/readers"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/record/state"
	"gyrum.ai/internal/system/files"
)

const (
	stateDir = "/var/lib/gyrum"
	mainCF   = "/etc/postfix/main.cf"
	staged   = "/etc/postfix/.new"
)

// machine is a host with Postfix and an empty catalog. A method that no test needs panics.
type machine struct {
	readers.Host
	fs *hosttest.FS
	// managerErr, scriptErr and unreadable are what fails.
	managerErr, scriptErr error
	unreadable            string
}

func newMachine() *machine {
	m := &machine{fs: hosttest.NewFS(hosttest.NewPower())}
	m.fs.AddDir(stateDir, 0o700, 0, 0)
	m.fs.AddFile("/usr/sbin/postfix", "", 0o755)
	m.fs.AddFile("/bin/mount", "", 0o755)
	m.fs.AddFile(mainCF, "inet_protocols = all\n", 0o644)
	m.fs.AddFile(staged, "inet_protocols = ipv4\n", 0o644)
	return m
}

func (m *machine) Resources() []*drift.Resource                    { return nil }
func (m *machine) ByID(string) *drift.Resource                     { return nil }
func (m *machine) Owner(string) *drift.Resource                    { return nil }
func (m *machine) Tree() files.Tree                                { return files.Tree{FS: m.fs} }
func (m *machine) ResourceTree() files.Tree                        { return m.Tree() }
func (m *machine) RealPath(p string) string                        { return p }
func (m *machine) Glob(pattern string) ([]string, error)           { return []string{pattern}, nil }
func (m *machine) DigestAt(string) (string, bool, error)           { return "sha256:0", true, nil }
func (m *machine) Hide(_ context.Context, text string) string      { return text }
func (m *machine) Now() int64                                      { return 2 }
func (m *machine) StateFiles() state.Writer                        { return files.NewWriteTree(m.fs, 0) }
func (m *machine) TryMounts(context.Context, string, string) error { return nil }

func (m *machine) ReadSettings(p string) ([]byte, error) {
	if p == m.unreadable {
		return nil, errors.New("input/output error")
	}
	text, _ := m.fs.Content(p)
	return []byte(text), nil
}

func (m *machine) DigestsOf(text []byte) (string, string, error) {
	return string(text), string(text), nil
}

func (m *machine) Output(context.Context, string) (string, error) {
	return "inet_protocols\n", m.scriptErr
}

func (m *machine) ConfigurationLoaded(context.Context, string, string) (int64, bool, error) {
	return 1, true, m.managerErr
}

func (m *machine) StartedAt(context.Context, string) (int64, error) { return 1, m.managerErr }

func (m *machine) parts() (*readers.Survey, *readers.Apply) {
	survey := readers.NewSurvey(readers.Config{Host: m, StateDir: stateDir, Loads: m, Starts: m})
	return survey, readers.NewApply(survey, m, nil)
}

func TestAnEditRecordsWhatItsServiceMayLack(t *testing.T) {
	const restart, load = `"setting":"inet_protocols"`, `"unit":"postfix.service"`
	for _, c := range []struct {
		name                  string
		managerErr, scriptErr error
		// record is a part of the file of due loads, or "" if there must be none.
		record string
		doubts int
	}{
		{name: "a setting that needs a restart", record: restart},
		{name: "no service manager", managerErr: fault.New(fault.Unavailable, "unreachable")},
		{name: "a service manager that does not answer", managerErr: fault.New(fault.Timeout, "no answer"), record: restart},
		{name: "settings that cannot be listed", scriptErr: errors.New("no shell"), record: load, doubts: 1},
	} {
		t.Run(c.name, func(t *testing.T) {
			m := newMachine()
			m.managerErr, m.scriptErr = c.managerErr, c.scriptErr
			_, apply := m.parts()
			doubts, err := apply.MarkLoadsDue(t.Context(), []readers.Edit{{Path: mainCF, Staged: staged}})
			if err != nil || len(doubts) != c.doubts {
				t.Fatalf("got the doubts %v and the error %v, want %d doubts", doubts, err, c.doubts)
			}
			record, exists := m.fs.Content(state.DueLoads.Path(stateDir))
			if exists != (c.record != "") || !strings.Contains(record, c.record) {
				t.Errorf("the record is %q, want one with %q", record, c.record)
			}
		})
	}
}

func TestAnFstabThatCannotBeReadDoesNotPass(t *testing.T) {
	for _, unreadable := range []string{"", "/etc/fstab", "/etc/.new"} {
		m := newMachine()
		m.unreadable = unreadable
		survey, apply := m.parts()
		tests := survey.TestsOf(t.Context(), []readers.Touched{{Path: "/etc/fstab"}})
		broken, _, err := apply.Test(t.Context(), tests, []readers.PathChange{{Path: "/etc/fstab", From: "/etc/.new"}})
		if len(broken) > 0 || (err != nil) != (unreadable != "") {
			t.Errorf("with %q unreadable, got the refusals %v and the error %v", unreadable, broken, err)
		}
	}
}

func TestAnOpenTestIsRepeatedUntilItIsClean(t *testing.T) {
	const warning = "postfix: warning: conflicting name \"x\", ignored\n"
	clean, warns := readers.Outcome{}, readers.Outcome{Output: warning}
	old, other := readers.Failure("fatal: old error", 1), readers.Failure("fatal: hidden error", 1)
	for _, c := range []struct {
		name string
		// before and after are the outcomes around the change, and later that of the next apply, which changes nothing.
		before, after, later readers.Outcome
		first, second        string
	}{
		{"an old error that hid a new one", old, old, other, "old error", "hidden error"},
		{"an old error that is corrected", old, old, clean, "old error", ""},
		{"a new warning that stays", clean, warns, warns, "conflicting name", "conflicting name"},
		{"a new warning that is corrected", clean, warns, clean, "conflicting name", ""},
		{"an old warning", warns, warns, warns, "", ""},
	} {
		m := newMachine()
		now := c.before
		preview := func(_ context.Context, changes []readers.PathChange, _ []readers.Command) ([]readers.Outcome, error) {
			if len(changes) > 0 && changes[0].Path == mainCF {
				return []readers.Outcome{c.after}, nil
			}
			return []readers.Outcome{now}, nil
		}
		expect := func(apply *readers.Apply, want string) {
			err := apply.RecordComplaints(t.Context())
			record, exists := m.fs.Content(state.Complaints.Path(stateDir))
			if err != nil || exists != (want != "") || !strings.Contains(record, want) {
				t.Errorf("%s: got the record %q and the error %v, want %q", c.name, record, err, want)
			}
		}
		survey, _ := m.parts()
		apply := readers.NewApply(survey, m, preview)
		apply.Begin()
		tests := survey.TestsOf(t.Context(), []readers.Touched{{Path: mainCF}})
		changes := []readers.PathChange{{Path: mainCF, From: staged}}
		broken, _, tested := apply.Test(t.Context(), tests, changes)
		noted := apply.NoteOpen(t.Context(), tests, changes)
		_, marked := apply.MarkLoadsDue(t.Context(), []readers.Edit{{Path: mainCF, Resource: "file:" + mainCF, Staged: staged}})
		if err := errors.Join(tested, noted, marked); err != nil || len(broken) > 0 {
			t.Fatalf("%s: got the refusals %v and the error %v", c.name, broken, err)
		}
		now = c.after
		expect(apply, c.first)
		now = c.later
		expect(readers.NewApply(survey, m, preview), c.second)
	}
}
