package engine

import (
	"bytes"
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"sync"

	"gyrum.ai/engine/baseline"
	"gyrum.ai/engine/plan"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/livestate"
	"gyrum.ai/internal/util/canonical"
)

// hasBaseline reports whether the engine works on declared resources of a host that lasts.
func (e *Engine) hasBaseline() bool {
	return !e.config.Image && e.patch == nil
}

func (e *Engine) seen() baseline.Seen {
	if e.config.Machine != nil {
		return baseline.Seen{}
	}
	return baseline.Seen{CacheDir: e.store.Cache(), StateDir: e.StateDir()}
}

// seenSince returns the records of checks that take precedence over those of a baseline. A check of
// another branch must not hide that the present declaration is the applied one.
func (e *Engine) seenSince(b *baseline.Baseline) map[string]baseline.Record {
	records := e.seen().Read(b)
	maps.DeleteFunc(records, func(id string, seen baseline.Record) bool {
		present, _ := e.Resource(id)
		declaration := baseline.DeclarationOf(&present)
		return seen.Declaration != declaration && b.Records[id].Declaration == declaration
	})
	return records
}

// lastMatched returns a function for host.ReadConfig.LastMatched, which reads the baseline once.
func (e *Engine) lastMatched() func(id string) drift.Resource {
	records := sync.OnceValue(func() map[string]baseline.Record {
		b, err := e.baseline.Read(e.machine.Reading().FS, e.StateDir())
		if err != nil || e.config.Image {
			return nil
		}
		maps.Copy(b.Records, e.seen().Read(b))
		return b.Records
	})
	return func(id string) drift.Resource { return records()[id].Resource(id) }
}

// originsOfCheck implements plan.Options.Origins for a check.
func (e *Engine) originsOfCheck(ctx context.Context, prior plan.PriorState, checked []*plan.Step) {
	if prior.Unknown != nil {
		return
	}
	e.setOrigins(ctx, checked)
	e.rememberSeen(ctx, prior.LastRun, checked)
}

func (e *Engine) declares(id string) bool { return drift.Lookup(e.Resource).Has(id) }

// rememberSeen caches the declarations that a check has found in sync and that the baseline lacks. If the same check has run before, it
// reads only one small file.
func (e *Engine) rememberSeen(ctx context.Context, lastRun string, checked []*plan.Step) {
	parts := []string{e.target.Catalog.Digest, lastRun}
	for _, s := range checked {
		if s.IsInSync() {
			parts = append(parts, s.Resource.ID)
		}
	}
	seen, stamp := e.seen(), canonical.Digest([]byte(strings.Join(parts, "\x00")))
	if seen.IsCurrent(stamp) {
		return
	}
	b, err := e.baseline.Read(e.machine.Reading().FS, e.StateDir())
	if err != nil || b.Serial == "" {
		return
	}
	records := seen.Read(b)
	maps.DeleteFunc(records, func(id string, _ baseline.Record) bool {
		_, wasApplied := b.Records[id] // its removal may depend on the record
		return !e.declares(id) && !wasApplied
	})
	for id, record := range e.recordsOf(ctx, checked) {
		applied := b.Records[id]
		if applied.Declaration == record.Declaration && applied.Secrets.Same(record.Secrets) && !applied.Touched {
			delete(records, id)
		} else {
			records[id] = record
		}
	}
	_ = seen.Write(b, records, lastRun, stamp) // the next check tries again
}

// hasState reports whether a resource describes a state that somebody could edit. A command does not.
func hasState(r *drift.Resource) bool {
	return !r.Traits().Reads("run_on")
}

// needsOrigin reports whether a step is a difference of its own, and not a consequence of other steps or a failure.
func needsOrigin(s *plan.Step) bool {
	d := s.Decision
	if d == nil || s.Derived || d.Verb == drift.Noop || d.Severity != drift.SeverityDrift || d.Blocked != "" {
		return false
	}
	couldNotAsk := d.Reason.Code == "server-stopped" || d.Reason.Code == "program-missing"
	return hasState(&s.Resource) && !couldNotAsk
}

// unitState is the part of a unit's observed record that an administrator sets.
type unitState struct {
	Active      bool   `json:"active"`
	FileState   string `json:"unit_file_state"`
	ActiveState string `json:"active_state"`
	Enabled     bool   `json:"enabled"`
	HasFile     bool   `json:"unit_file_present"`
}

// isAsDeclared reports whether a unit has all the states that its resource declares. Its difference is then only a due restart or reload.
func (u unitState) isAsDeclared(r *drift.Resource) bool {
	var declared struct {
		State   string
		Enabled *bool
		Masked  bool
	}
	if json.Unmarshal(r.Declared, &declared) != nil {
		return false
	}
	runs := declared.State == "" || u.Active == (declared.State == "started")
	startsAtBoot := declared.Enabled == nil || u.Enabled == *declared.Enabled
	isMasked := strings.HasPrefix(u.FileState, "masked")
	return u.HasFile && runs && startsAtBoot && isMasked == declared.Masked
}

// mayBeEdited reports whether a step's observation can be the result of an edit since the record was made. For a unit or a project, a crash or a due
// restart is none.
func mayBeEdited(s *plan.Step, record baseline.Record) bool {
	if livestate.IsProject(&s.Resource) {
		return s.Decision.Verb != drift.Start // a container may have crashed, and an edited file is an item of its own
	}
	if !s.IsUnit() {
		return true
	}
	var was, is unitState
	_ = json.Unmarshal(record.Observed, &was) // a unit that does not exist has no record
	_ = json.Unmarshal(s.Observation.Observed, &is)
	if is.isAsDeclared(&s.Resource) {
		return false
	}
	hasCrashed := is.ActiveState == "failed" || is.ActiveState == "activating"
	return was.FileState != is.FileState || was.Active != is.Active && !hasCrashed
}

// setOrigins finds out where the differences of a plan come from. It reads nothing if there is none.
func (e *Engine) setOrigins(ctx context.Context, checked []*plan.Step) {
	var differing []*plan.Step
	for _, s := range checked {
		if needsOrigin(s) {
			differing = append(differing, s)
		}
	}
	if len(differing) == 0 {
		return
	}
	b, err := e.baseline.Read(e.machine.Reading().FS, e.StateDir())
	switch {
	case err != nil:
		for _, s := range differing {
			s.Origin = drift.OriginUnknown
		}
	case b.Serial == "":
		e.setOriginsByStatus(differing)
	default:
		e.newOriginFinder(b).setOrigins(ctx, differing)
	}
}

// setOriginsByStatus is setOrigins for a host without a baseline.
func (e *Engine) setOriginsByStatus(differing []*plan.Step) {
	status := baseline.ReadStatus(e.machine.Reading().FS, e.StateDir())
	if status == nil {
		return
	}
	for _, s := range differing {
		if !s.IsUnit() && !livestate.IsProject(&s.Resource) { // the status does not say whether it was running
			s.Origin = status.Origin(&s.Resource)
		}
	}
}

// originFinder compares the differences of one plan with the earlier declarations.
type originFinder struct {
	engine  *Engine
	applied *baseline.Baseline
	// records has the declaration that each resource last matched.
	records map[string]baseline.Record
	// earlier has these declarations as resources, by id.
	earlier map[string]drift.Resource
	// catalogChanged reports whether the host's resources differ from them at all.
	catalogChanged bool
}

func (e *Engine) newOriginFinder(b *baseline.Baseline) *originFinder {
	f := &originFinder{engine: e, applied: b, records: maps.Clone(b.Records), earlier: map[string]drift.Resource{}}
	maps.Copy(f.records, e.seenSince(b))
	maps.DeleteFunc(f.records, func(_ string, record baseline.Record) bool { return record.Dropped })
	for id, record := range f.records {
		present, _ := e.Resource(id)
		if record.Describes(&present) {
			f.earlier[id] = present
			continue
		}
		earlier := record.Resource(id)
		earlier.CustomTraits = present.CustomTraits
		f.earlier[id], f.catalogChanged = earlier, true
	}
	for i := range e.target.Resources {
		r := &e.target.Resources[i]
		if _, known := f.records[r.ID]; !known && hasState(r) {
			f.catalogChanged = true
		}
	}
	return f
}

// setOrigins decides what it can from the records, and observes the remaining resources with their earlier declarations.
func (f *originFinder) setOrigins(ctx context.Context, differing []*plan.Step) {
	var undecided []*plan.Step
	for _, s := range differing {
		if !f.decide(ctx, s) {
			undecided = append(undecided, s)
		}
	}
	matches := f.matchEarlier(ctx, undecided)
	for _, s := range undecided {
		record := f.records[s.Resource.ID]
		match, observed := matches[s.Resource.ID]
		redeclared := !record.Describes(&s.Resource)
		switch {
		case !observed && redeclared:
			s.Origin = drift.OriginUnknown
		case match: // if the declaration is the same, another one has changed, such as that of a file in an exclusive directory
			s.Origin = originOfMatch(record)
		default:
			s.Origin = originOfEdit(record, redeclared)
		}
	}
}

// originOfMatch returns the origin of a difference on a host that matches its record. If that is outdated, somebody may have restored
// the earlier state by hand.
func originOfMatch(record baseline.Record) string {
	if record.Outdated {
		return drift.OriginUnknown
	}
	return drift.OriginCatalog
}

// originOfEdit returns the origin of a difference on a host that does not match its record.
func originOfEdit(record baseline.Record, redeclared bool) string {
	switch {
	case record.Touched:
		return drift.OriginUnknown
	case redeclared:
		return drift.OriginBoth
	}
	return drift.OriginHost
}

// decide sets the origin of a step, unless that takes another observation. It reports whether it has decided.
func (f *originFinder) decide(ctx context.Context, s *plan.Step) bool {
	record, known := f.records[s.Resource.ID]
	if !known {
		s.Origin = drift.OriginNew
		if f.applied.WasChangedUnseen(s.Resource.ID) {
			s.Origin = drift.OriginUnknown
		}
		return true
	}
	secrets := f.engine.secretsOf(ctx, &s.Resource)
	sameSecrets := record.Secrets.Same(secrets)
	redeclared := !record.Describes(&s.Resource) || !sameSecrets
	switch {
	case !mayBeEdited(s, record):
		if redeclared {
			s.Origin = drift.OriginCatalog
		}
	case redeclared && record.Secrets != nil && (!sameSecrets || record.Content != nil):
		s.Origin = f.originBySecretFile(ctx, s, record)
	case (redeclared || f.catalogChanged) && isRecordedFile(s, record):
		s.Origin = originOfMatch(record)
	case redeclared || f.catalogChanged:
		return false
	default:
		s.Origin = originOfEdit(record, false)
	}
	return true
}

// isRecordedFile reports whether a step has observed the same file as the record, with the content
// that was declared then. The plugin need not be asked whether such a file matches that declaration.
func isRecordedFile(s *plan.Step, record baseline.Record) bool {
	if record.Content == nil || record.Secrets != nil || s.Resource.CustomTraits != nil {
		return false
	}

	isSame := bytes.Equal(record.Observed, s.Observation.Observed)
	return isSame && canonical.Members(record.Observed).Text("sha256") == record.Content.SHA256
}

// fileAccess is the part of a file's observed record that is not about its content.
type fileAccess struct {
	Kind, Mode, Owner, Group string
}

// originBySecretFile returns the origin of a difference whose earlier declaration cannot be observed, because its secrets or the text
// around them are gone. The keyed digest of the file takes its place.
func (f *originFinder) originBySecretFile(ctx context.Context, s *plan.Step, record baseline.Record) string {
	earlier := record.Resource(s.Resource.ID)
	_, file := f.engine.reader.SecretDigests(ctx, &earlier)
	var was, is fileAccess
	_ = json.Unmarshal(record.Observed, &was) // a part of a file has none of the fields
	_ = json.Unmarshal(s.Observation.Observed, &is)
	switch {
	case record.Secrets.File == "":
		return drift.OriginUnknown
	case record.Secrets.File == file && was == is:
		return originOfMatch(record)
	case s.Resource.Traits().Shared: // another part of the file may have changed
		return drift.OriginUnknown
	}
	return originOfEdit(record, true)
}

// matchEarlier reports for each step whether the host matches the earlier declaration. It omits those that cannot be observed.
func (f *originFinder) matchEarlier(ctx context.Context, steps []*plan.Step) map[string]bool {
	matches := map[string]bool{}
	if len(steps) == 0 {
		return matches
	}
	var all []drift.Resource
	for _, id := range slices.Sorted(maps.Keys(f.earlier)) {
		all = append(all, f.earlier[id])
	}
	e := f.engine
	reader := e.newReader(all)
	defer reader.CloseFolders()
	observer := e.observerWith(ctx, reader)
	byType := map[string][]drift.Resource{}
	for _, s := range steps {
		earlier := f.earlier[s.Resource.ID]
		byType[earlier.Type] = append(byType[earlier.Type], earlier)
	}
	for typ, resources := range byType {
		maps.Copy(matches, matchType(ctx, observer, typ, resources))
	}
	return matches
}

// matchType is matchEarlier for resources of one type.
func matchType(ctx context.Context, observer plan.Observer, typ string, resources []drift.Resource) map[string]bool {
	observations, err := observer.Observe(ctx, typ, resources)
	if err != nil || len(observations) != len(resources) {
		return nil
	}
	var inputs []drift.DiffInput
	for i, observation := range observations {
		if observation.Unobservable == nil {
			inputs = append(inputs, drift.DiffInput{Resource: resources[i], Observation: observation})
		}
	}
	if len(inputs) == 0 {
		return nil
	}
	decisions, err := observer.Diff(ctx, typ, inputs)
	if err != nil || len(decisions) != len(inputs) {
		return nil
	}
	matches := map[string]bool{}
	for i, d := range decisions {
		if d == nil || d.Blocked == "" {
			matches[inputs[i].Resource.ID] = d.IsMatch()
		}
	}
	return matches
}
