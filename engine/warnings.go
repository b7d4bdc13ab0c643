package engine

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"path"
	"slices"
	"strings"

	"gyrum.ai/engine/containers"
	"gyrum.ai/engine/plan"
	"gyrum.ai/internal/backend/compose"
	"gyrum.ai/internal/backend/nftables"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/unitfile"
	"gyrum.ai/internal/history"
	"gyrum.ai/internal/manifest/declares"
	"gyrum.ai/internal/system/docker"
	"gyrum.ai/internal/system/livestate"
	"gyrum.ai/internal/system/services"
	"gyrum.ai/internal/util/lazy"
)

const reasonDropIn = "undeclared-drop-in"

// warningsOf returns what is wrong with a resource although it may be in sync. It takes the whole catalog to know that, so no plugin can.
func (e *Engine) warningsOf(ctx context.Context, s *plan.Step, unloaded []drift.Reason) []drift.Reason {
	all := unloaded // first, because the first warning of a resource becomes its reason
	all = append(all, movedData(s)...)
	all = append(all, e.dockerWarnings(ctx, s)...)
	if e.tape == nil {
		all = slices.Concat(all, e.onceWarnings(ctx, s), e.certificateWarnings(ctx, s), e.backupWarnings(ctx, s))
	}

	declared := slices.Concat(e.declarationWarnings(&s.Resource), e.answerWarnings(ctx, s))
	if s.Acts() && s.Decision.Severity != drift.SeverityWarn { // otherwise every plan has the action
		declared = drift.Predictions(declared)
	}

	return slices.DeleteFunc(slices.Concat(all, declared, e.dropInWarnings(s)), func(w drift.Reason) bool {
		return w.Code == drift.SkippedFile && e.declared.AllowsSkipping(&s.Resource)
	})
}

// declarationWarnings returns the warnings that the catalog alone shows.
func (e *Engine) declarationWarnings(r *drift.Resource) (all []drift.Reason) {
	for _, p := range e.declared.Pitfalls(r.ID) {
		all = append(all, p.Reason())
	}

	remedy := misnamedDropIn(r)
	if remedy != "" {
		text := "systemd does not read this file as a drop-in; " + remedy
		all = append(all, drift.Reason{Code: drift.SkippedFile, Text: text})
	}

	const ignored = "field-ignored"
	if idleFileMode(r) {
		text := "file_mode applies to no file here; add recursive: true, or a source"
		all = append(all, drift.Reason{Code: ignored, Text: text})
	}
	for _, field := range []string{"executable_mode", "directory_mode"} {
		hasMode := cmp.Or(r.Text(field), "keep") != "keep"
		if r.CustomTraits == nil && !declares.Absent(r) && hasMode && !r.Enables("recursive") {
			text := field + " applies to nothing here; add recursive: true"
			all = append(all, drift.Reason{Code: ignored, Text: text})
		}
	}
	return all
}

// isOverruled implements plan.Options.IsOverruled. modprobe does not say which file has a line, so
// the plugin of a kernel module cannot know whether that is declared.
func (e *Engine) isOverruled(r *drift.Resource) bool {
	return history.KindOf(r) == history.KernelSetting && declares.ConfiguresModule(e.target.Resources, r.Text("module"))
}

// dropInWarnings returns the warnings about undeclared files that change a unit.
func (e *Engine) dropInWarnings(s *plan.Step) (all []drift.Reason) {
	if !s.IsUnit() || !bytes.Contains(s.Observation.Facts, []byte(`"local_drop_ins"`)) {
		return all
	}
	var unit struct {
		DropIns []string `json:"local_drop_ins"`
	}
	_ = json.Unmarshal(s.Observation.Facts, &unit) // the facts of a custom type can have any form
	var dropIns []string
	const advice = "; declare it as a file, present or absent"
	for _, file := range slices.DeleteFunc(unit.DropIns, e.accountsFor) {
		switch {
		case path.Ext(file) == ".conf":
			dropIns = append(dropIns, file)
		case file == s.Resource.Text("unit_file"):
		case e.hidesDeclaredFile(file):
			text := "the undeclared " + file +
				" replaces the declared unit file; declare it as a file with state: absent"
			all = append(all, drift.Reason{Code: drift.Overridden, Text: text})
		default:
			all = append(all, drift.Reason{Code: reasonDropIn, Text: "an undeclared file replaces the unit's own: " + file + advice})
		}
	}
	if len(dropIns) > 0 {
		all = append(all, drift.Reason{Code: reasonDropIn, Text: "an undeclared drop-in changes the unit: " + strings.Join(dropIns, ", ") + advice})
	}
	return all
}

// hidesDeclaredFile reports whether the catalog has a content for the unit whose file is in effect.
func (e *Engine) hidesDeclaredFile(file string) bool {
	return slices.ContainsFunc(e.target.Resources, func(r drift.Resource) bool {
		_, owned := r.Owned()
		return r.Content != nil && path.Base(owned) == path.Base(file) && unitfile.Holds(owned)
	})
}

// unloaded returns the warnings about services that lack a resource's change. They hold for the catalog of an undo or a cleanup too.
func (e *Engine) unloaded(ctx context.Context, s *plan.Step) []drift.Reason {
	if e.tape != nil || e.config.Image {
		return nil
	}
	return e.reader.Unloaded(ctx, &s.Resource, changesContent(s))
}

// loaderNote returns a note if the apply will load the new content of a step's file.
func (e *Engine) loaderNote(ctx context.Context, s *plan.Step) string {
	if !changesContent(s) {
		return ""
	}
	return e.reader.LoaderNote(ctx, &s.Resource)
}

// changesContent reports whether a step acts, and changes more than the mode or the ownership.
func changesContent(s *plan.Step) bool {
	if !s.Acts() {
		return false
	}
	changes := s.Decision.Changes
	return len(changes) == 0 || slices.ContainsFunc(changes, func(c drift.Change) bool {
		return !slices.Contains([]string{"mode", "owner", "group", "label"}, c.What)
	})
}

// idleFileMode reports whether a directory has a file_mode, but no files that it covers.
func idleFileMode(r *drift.Resource) bool {
	return r.CustomTraits == nil && r.Traits().OwnsA(drift.Directory) && r.Text("state") != "absent" &&
		cmp.Or(r.Text("file_mode"), "keep") != "keep" && r.Text("source") == "" && !r.Enables("recursive")
}

var unitSection = lazy.Regexp(`(?m)^\[(Unit|Service|Socket|Timer|Mount|Automount|Path|Slice|Install)\]`)

// misnamedDropIn returns how to correct the path of a file that has the place and the content of a
// drop-in, or "". Environment files can be there too.
func misnamedDropIn(r *drift.Resource) string {
	_, file := r.Owned()
	dir := path.Dir(file)
	if r.Content == nil || r.Content.Open == nil || !unitfile.Holds(dir) {
		return ""
	}
	mayBeLinked := unitfile.IsUnit(path.Base(file)) && path.Ext(dir) != ".d"
	if mayBeLinked || declares.IsSetAside(file) {
		return ""
	}
	of, hasSuffix := strings.CutSuffix(path.Base(dir), ".d")
	isForUnits := hasSuffix && !unitfile.Holds(path.Dir(dir)) && (unitfile.IsUnit(of) || !strings.Contains(of, ".") && unitfile.IsUnit("any."+of))
	if isForUnits && path.Ext(file) == ".conf" {
		return ""
	}
	text, err := r.Content.Open()
	switch {
	case err != nil || !unitSection().Match(text):
		return ""
	case isForUnits:
		return "choose a name that ends in .conf"
	}
	return "put it into a directory with the whole name of its unit and .d, as in nginx.service.d"
}

// accountsFor reports whether a resource manages or creates a drop-in, or an ignore rule names it.
func (e *Engine) accountsFor(file string) bool {
	for i := range e.target.Resources {
		r := &e.target.Resources[i]
		_, owned := r.Owned()
		if owned = path.Clean(owned); owned == file || owned == path.Dir(file) && (r.Enables("unpack") || r.LinkTarget() != "" || r.Enables("only_declared")) {
			return true
		}
		if table := (nftables.Table{Family: r.Text("family"), Name: r.Text("name")}); table.Family != "" &&
			slices.ContainsFunc(table.Files(""), func(f nftables.File) bool { return f.Path == file }) {
			return true
		}
	}
	return slices.Contains(e.target.MadePaths(), file) || e.declared.IgnoresPath(e.now(), file, false)
}

// movedData returns the problems of a project whose containers use data that has left its place.
func movedData(s *plan.Step) (all []drift.Reason) {
	if !livestate.IsProject(&s.Resource) {
		return nil
	}

	var project compose.Reply
	_ = json.Unmarshal(s.Observation.Facts, &project) // one that was not observed has no facts
	for _, text := range project.MovedData {
		all = append(all, drift.Reason{Code: drift.DataMoved, Text: text})
	}
	return all
}

// dockerWarnings returns where a step's part of the firewall and Docker defeat each other.
func (e *Engine) dockerWarnings(ctx context.Context, s *plan.Step) []drift.Reason {
	if !containers.Concerns(&s.Resource, s.Acts()) {
		return nil
	}
	reader := e.Judge().Containers().Docker
	if reader == (docker.Reader{}) {
		return nil
	}
	var action *drift.Decision
	if s.Acts() {
		action = s.Decision
	}
	f := containers.Firewall{Docker: reader, Lister: e.machine.Reading().Firewall, Resources: e.target.Resources, Files: unitfile.Disk()}
	return f.Warnings(ctx, &s.Resource, s.Observation.Observed, action)
}

// onceWarnings returns the warning about an existing file with once: true whose declared content has
// changed since the last apply.
func (e *Engine) onceWarnings(ctx context.Context, s *plan.Step) []drift.Reason {
	r := &s.Resource
	willBeWritten := s.Acts() && s.Decision.Verb == drift.Write
	if !r.Enables("once") || willBeWritten || !e.hasBaseline() {
		return nil
	}

	b, err := e.baseline.Read(e.machine.Reading().FS, e.StateDir())
	if err != nil {
		return nil // the report says that the state cannot be read
	}
	record, isKnown := b.Records[r.ID]
	earlier := record.Resource(r.ID)
	isSame := contentDigest(&earlier) == contentDigest(r) && record.Secrets.Same(e.secretsOf(ctx, r))
	if !isKnown || isSame || bytes.Equal(e.smallFile(r.Text("path")), e.smallContent(ctx, r)) {
		return nil
	}

	const text = "its content has changed in the catalog, but the host will not get it, because of once: true; " +
		"to overwrite the host's file, apply once without that field"
	return []drift.Reason{{Code: "once-changed", Text: text}}
}

func contentDigest(r *drift.Resource) string {
	if r.Content == nil {
		return ""
	}
	return r.Content.SHA256
}

// skippedInputWarnings returns the warning about a step that starts or reloads a service with files
// whose ids a selection skips.
func (e *Engine) skippedInputWarnings(s *plan.Step, skipped []string) []drift.Reason {
	if !s.Acts() || s.Decision.Verb != drift.Start {
		return nil
	}

	var loaded []string
	runsInUnit := func(service services.Service) bool { return service.RunsIn(s.Resource.Text("name")) }
	for _, id := range skipped {
		r, _ := e.Resource(id)
		file := r.Text("path")
		isInput := slices.Contains(s.Observation.Inputs, id) || slices.Contains(s.Observation.Inputs, file)
		if file != "" && (isInput || slices.ContainsFunc(services.Readers(file), runsInUnit)) {
			loaded = append(loaded, file)
		}
	}
	if len(loaded) == 0 {
		return nil
	}

	slices.Sort(loaded)
	text := "the service will load what the host has in " + strings.Join(slices.Compact(loaded), ", ") +
		", which this plan leaves out"
	return []drift.Reason{{Code: "loads-skipped", Text: text}}
}

// answerWarnings returns the warning about an answer that its installed package has not read.
func (e *Engine) answerWarnings(ctx context.Context, s *plan.Step) []drift.Reason {
	switch owner := e.lacksAnswer(s); {
	case owner != "":
		text := owner + " was configured with another answer, so this one has no effect; run dpkg-reconfigure " +
			owner + ", and if that resets the answer, replace this resource with the package's configuration files"
		return []drift.Reason{{Code: "answer-unread", Text: text}}
	case s.IsInSync() && e.hasRotatedAnswer(ctx, &s.Resource) && string(plan.OrNull(s.Observation.Observed)) == "null":
		const text = "the secret has changed, but the service still has the password with which it was installed; " +
			"change that with the service's own tools, because an apply only ends this note"
		return []drift.Reason{{Code: "password-unconfirmed", Text: text}}
	}
	return nil
}

// hasRotatedAnswer reports whether a resource answers a package's question with another secret than
// at the last apply.
func (e *Engine) hasRotatedAnswer(ctx context.Context, r *drift.Resource) bool {
	isPassword := len(r.Secrets) > 0 && livestate.Field(r.Traits(), drift.LivePackageInput) != ""
	if !isPassword || e.tape != nil || !e.hasBaseline() {
		return false
	}

	b, err := e.baseline.Read(e.machine.Reading().FS, e.StateDir())
	if err != nil {
		return false // the report says that the state cannot be read
	}
	earlier := b.Records[r.ID].Secrets
	return earlier != nil && !earlier.Same(e.secretsOf(ctx, r))
}

// lacksAnswer returns the installed package that has not read the input which a resource declares
// for it, or "". A command that follows the action may make the package read it.
func (e *Engine) lacksAnswer(s *plan.Step) string {
	field := livestate.Field(s.Resource.Traits(), drift.LivePackageInput)
	isBlocked := s.Decision != nil && s.Decision.Severity == drift.SeverityError
	if field == "" || isBlocked || !bytes.Contains(s.Observation.Facts, []byte(`"unread":true`)) {
		return ""
	}
	if s.Resource.Text(field) == "debconf" { // it reads its own answers whenever it runs
		return ""
	}

	follows := func(r drift.Resource) bool { return bytes.Contains(r.Field("run_on"), []byte(`"`+s.Resource.ID+`"`)) }
	if s.Acts() && slices.ContainsFunc(e.target.Resources, follows) {
		return ""
	}
	return s.Resource.Text(field)
}
