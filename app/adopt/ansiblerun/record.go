package ansiblerun

import (
	"bytes"
	"context"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"

	"gyrum.ai/app/discover/secrettrace"
	"gyrum.ai/app/rehearse"
	"gyrum.ai/app/rehearse/copyjob"
	"gyrum.ai/app/rehearse/hostscan"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/internal/util/lazy"
	"gyrum.ai/internal/util/words"
)

//go:embed record.py
var launcher []byte

// event is a message from record.py.
type event struct {
	Event, Text string
	Task        task
	Outcome     outcome
	Secrets     []*secrettrace.Secret
}

// recorder follows Ansible inside the first copy.
type recorder struct {
	*recording
	dir     string
	tracker *hostscan.Tracker
	current *step
	shown   string
	// plaintext has the playbook's unencrypted YAML files and their paths.
	plaintext strings.Builder
}

// lsattrShim hides the flags that describe ext4's layout. Ansible sets a file's flags on its backup, which tmpfs rejects.
const (
	lsattrPath = "/usr/local/bin/lsattr"
	lsattrShim = `#!/bin/sh
out=$(/usr/bin/lsattr "$@") || exit
printf '%s\n' "$out" | sed -E ':a; s/^([0-9]* *[-A-Za-z]*)[eIN]/\1-/; ta'
`
)

func record(in *invocation, tracker *hostscan.Tracker, out *recording) error {
	shimmed := hostscan.ReadEntry("/usr/bin/lsattr").Kind != hostscan.Absent && hostscan.ReadEntry(lsattrPath).Kind == hostscan.Absent && os.WriteFile(lsattrPath, []byte(lsattrShim), 0o755) == nil
	r := &recorder{recording: out, tracker: tracker, dir: in.Dir}
	if err := tracker.Start(); err != nil {
		return err
	}
	r.Initial = tracker.Facts
	if err := r.runAnsible(in); err != nil {
		return err
	}
	if shimmed {
		_ = os.Remove(lsattrPath) // the comparison reports it if it stays
	}
	r.finish()
	return nil
}

func (r *recorder) finish() {
	r.State.Facts = r.tracker.Stable()
	r.State.Files = r.tracker.Disk.Final(r.named())
	for _, key := range r.Initial.Keys() {
		r.plaintext.WriteString("\n" + key.String())
	}
	r.Vault.MarkPublic(r.plaintext.String())
	r.PublicWords = map[string]bool{}
	for _, word := range alphanumeric().FindAllString(r.plaintext.String(), -1) {
		r.PublicWords[word] = true
	}
	r.readContents()
	r.readFirewall()
	r.findUnpackaged()
	r.resolveUnits()
}

func (r *recorder) runAnsible(in *invocation) error {
	const script = copyjob.WorkDir + "/record.py"
	in.Files[script] = launcher
	var err error
	for name, content := range in.Files {
		err = errors.Join(err, os.WriteFile(name, content, 0o600))
	}
	events, eventsEnd, errEvents := os.Pipe()
	answersEnd, answers, errAnswers := os.Pipe()
	if err = errors.Join(err, errEvents, errAnswers); err != nil {
		return err
	}
	var output bytes.Buffer
	cmd := exec.Command(in.Python[0], slices.Concat(in.Python[1:], []string{script, in.Limit, in.Host, in.Program}, in.Args)...)
	cmd.Dir, cmd.Env, cmd.Stdout, cmd.Stderr, cmd.WaitDelay = in.Dir, in.Env, &output, &output, time.Minute
	cmd.ExtraFiles = []*os.File{eventsEnd, answersEnd}
	if err := errors.Join(cmd.Start(), eventsEnd.Close()); err != nil {
		return err
	}
	for decoder := json.NewDecoder(events); ; {
		var e event
		if err := decoder.Decode(&e); err == io.EOF {
			break
		} else if err != nil {
			return fmt.Errorf("read Ansible's events: %w", err)
		}
		if _, err := answers.Write([]byte{r.handle(e)}); err != nil {
			return err
		}
	}
	if err := cmd.Wait(); err != nil {
		return fmt.Errorf("ansible-playbook failed in the copy (%w):\n%s", err, r.failure(output.String()))
	}
	return nil
}

// failure returns the part of Ansible's output that explains why it stopped.
func (r *recorder) failure(output string) string {
	output, _, _ = strings.Cut(r.Vault.Redact(output), "\nPLAY RECAP")
	end := len(output)
	if failed := max(strings.LastIndex(output, "\nfatal: "), strings.LastIndex(output, "\nfailed: ")); failed >= 0 && !strings.Contains(output[failed:], "ERROR") {
		end = failed
	}
	output = strings.TrimSpace(output[max(0, strings.LastIndex(output[:end], "\nTASK ["), strings.LastIndex(output[:end], "\nRUNNING HANDLER [")):])
	if len(output) > 4000 {
		output = strings.ToValidUTF8(output[:2000]+" … "+output[len(output)-2000:], "")
	}
	for _, s := range r.Steps {
		if s.Offline || s.withheld() != "" {
			output += "\nThe copy is isolated and could not run the earlier task " + s.title() + "; --skip-tags omits tasks that depend on it."
		}
	}
	if s := r.current; s != nil && s.Failed && s.User != "" && s.User != "root" && hostscan.ReadEntry("/usr/bin/sudo").Kind == hostscan.Absent {
		output += "\nThe task has become_user: " + s.User + ", but sudo is not installed; install it, or set ANSIBLE_BECOME_METHOD=su."
	}
	return catalog.Conceal(output)
}

// handle returns the answer to an event: 's' skips the task.
func (r *recorder) handle(e event) byte {
	e.Task.Source = strings.TrimPrefix(e.Task.Source, r.dir+"/")
	switch e.Event {
	case "host":
		r.Host = e.Text
	case "plaintext":
		r.plaintext.WriteString(e.Text + "\n")
	case "vault":
		r.Vault.Add(e.Secrets)
	case "other-play":
		r.OtherPlays = append(r.OtherPlays, e.Text)
	case "pipe":
		if networkQuery().MatchString(e.Text) {
			r.Doubts = append(r.Doubts, Finding{Subject: "lookup pipe " + e.Text, Detail: blind})
		}
	case "play-hosts":
		r.Doubts = append(r.Doubts, Finding{Subject: e.Text, Detail: "it lists the hosts of the play, and Ansible ran for only one of them"})
	case "skipped":
		r.Skipped = append(r.Skipped, e.Task)
	case "begin":
		if r.begin(e.Task); e.Task.withheld() != "" {
			return 's'
		}
	case "end":
		r.end(e.Outcome)
	}
	return 'c'
}

func (r *recorder) begin(t task) {
	if t.is("async_status") && r.current != nil { // the task that it polls goes on
		return
	}
	if title := t.title(); title != r.shown {
		r.shown = title
		r.plaintext.WriteString(t.Source + "\n")
		fmt.Fprintln(os.Stderr, "  "+words.Printable(r.Vault.Redact(title)))
	}
	s := &step{task: t, Files: map[string]hostscan.Entry{}, Foreign: map[string]bool{}}
	if dest := s.arg("dest"); s.Conditional && s.is(renderingModules) && hostscan.ReadEntry(dest).Kind == hostscan.Absent {
		s.IfMissing = slices.ContainsFunc(r.Steps, func(earlier *step) bool { return earlier.is("stat") && earlier.arg("path") == dest })
	}
	r.current, r.Steps = s, append(r.Steps, s)
	r.tracker.BeginStep()
	if s.is(entryModules) {
		for _, path := range s.namedPaths(r.tracker.Facts) {
			s.Original, _ = os.ReadFile(path) // nil if the task creates it
		}
	}
	if !s.readsOnly() && !s.is(fileModules) { // what happened since the last task is not this one's effect
		r.tracker.Update(r.tracker.Disk.Scan())
	}
}

func (r *recorder) end(o outcome) {
	s := r.current
	if s.outcome = o; s.readsOnly() {
		return
	}
	changed := r.tracker.Disk.Scan()
	maps.Copy(s.Files, changed)
	if !s.is(fileModules) || hostscan.TouchesSystemd(changed) {
		before := r.tracker.Facts
		r.tracker.Update(changed)
		s.Changes.Add(before, r.tracker.Facts)
	}
	s.Named = s.namedPaths(r.tracker.Facts)

	a := r.tracker.Attribute(changed, hostscan.Step{
		Named:           s.Named,
		OnlyNamed:       s.is(fileModules) || s.is(packageModules) || s.is(serviceModules),
		CommandLine:     s.commandLine(),
		ChangedPackages: len(s.Changes.Packages) > 0,
	})
	maps.Copy(s.Foreign, a.Foreign)
	s.TouchedData = s.TouchedData || a.TouchedData
	s.RebuiltLibraries = a.RebuiltLibraries
}

// own returns the paths that the step names or changed itself.
func (s *step) own() []string {
	paths := slices.Concat(s.Named, slices.DeleteFunc(keys(s.Files), func(path string) bool { return s.Foreign[path] }))
	slices.Sort(paths)
	return slices.Compact(paths)
}

// named returns the paths that tasks name, with their parents.
func (r *recording) named() []string {
	all := map[string]bool{}
	for _, s := range r.Steps {
		for _, path := range s.Named {
			for _, p := range append(hostscan.Parents(path), path) {
				all[p] = true
			}
		}
	}
	return keys(all)
}

func (r *recorder) readContents() {
	r.Contents = map[string][]byte{}
	for _, s := range r.Steps {
		paths := s.own()
		if len(paths) <= hostscan.MaxPaths && !s.is("file") {
			r.State.ReadContents(r.Contents, paths, hostscan.MaxFile)
		}
	}
}

var standardDirectory = lazy.Regexp(`^/(opt|srv|mnt|media|var/(opt|mail)|usr/local(/(s?bin|etc|lib|share|src|include))?)$`)

func (r *recorder) findUnpackaged() {
	r.Unpackaged = map[string]bool{}
	for _, path := range r.named() {
		if r.State.Files[path].Kind == hostscan.Directory && !standardDirectory().MatchString(path) {
			r.Unpackaged[path] = true
		}
	}
	for _, list := range rehearse.Packages().FileLists() {
		for path := range strings.SplitSeq(hostscan.ReadText(list.Path), "\n") {
			delete(r.Unpackaged, path)
			delete(r.Unpackaged, "/usr"+path) // /lib is a link to /usr/lib
		}
	}
}

func (r *recorder) resolveUnits() {
	r.UnitNames = map[string]string{}
	for _, s := range r.Steps {
		for _, t := range append([]task{s.task}, s.Notifies...) {
			if name := t.unit(); t.is(serviceModules) && name != "" && r.UnitNames[name] == "" && !strings.Contains(name, "{{") {
				r.UnitNames[name] = r.resolveUnit(name)
			}
		}
	}
}

// resolveUnit returns systemd's name for a unit, or "" if it rejects the name. The task that used such a name has failed visibly.
func (r *recorder) resolveUnit(name string) string {
	shown, _ := r.tracker.Reader.Show(context.Background(), []string{"Id"}, name)
	if len(shown) != 1 {
		return ""
	}
	return shown[0].Get("Id")
}
