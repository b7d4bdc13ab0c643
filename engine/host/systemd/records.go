package systemd

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"maps"
	"path"
	"slices"

	"gyrum.ai/engine/host"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/record/state"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/sdbus"
)

// stored is the format of the file.
type stored struct {
	Version int               `json:"version"`
	Units   map[string]Record `json:"units"`
}

// LoadRecords returns a function that reads the records in a state folder. Its error wraps fs.ErrNotExist if there are
// none yet.
func LoadRecords(tree files.Tree, stateDir string) func() ([]byte, error) {
	return func() ([]byte, error) { return state.Units.ReadRaw(tree, stateDir) }
}

// SaveRecords returns a function that replaces the records in a state folder, durably. Only the owner can read the
// file, so group has no effect: the file gets the group of the program.
func SaveRecords(tree files.WriteTree, stateDir string, group uint32) func(raw []byte) error {
	return func(raw []byte) error { return state.Units.WriteRaw(tree, stateDir, raw) }
}

// record returns the newest record of a unit. It returns nil if there is none or if the file may not be read; then
// the times decide.
func (u *Units) record(name string) *Record {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.loaded == nil {
		var err error
		u.loaded, err = u.load()
		u.hidden = err != nil
	}
	if r, ok := u.loaded[name]; ok {
		return &r
	}
	return nil
}

// unreadable reports whether the records of the units could not be read.
func (u *Units) unreadable() bool {
	u.mu.Lock()
	defer u.mu.Unlock()
	return u.hidden
}

// load reads all records. A damaged file counts as empty, and the next apply replaces it.
func (u *Units) load() (map[string]Record, error) {
	raw, err := u.Records()
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return map[string]Record{}, err
	}
	var s stored
	if json.Unmarshal(raw, &s) != nil || s.Version != state.Units.Format || s.Units == nil {
		return map[string]Record{}, nil
	}
	return s.Units, nil
}

// Remember records the digests of the units' inputs if the units are known to run from them as they are now. It removes
// outdated records. It writes nothing if nothing has changed. The result has the error of each unit.
func (w *Writer) Remember(ctx context.Context, queries []host.UnitQuery) []error {
	errs := make([]error, len(queries))
	w.saving.Lock()
	defer w.saving.Unlock()
	w.units.mu.Lock()
	looks := w.units.looks
	w.units.looks = map[string]unitLook{} // an effect may follow
	w.units.mu.Unlock()
	all, err := w.units.load()
	changed := false
	for i, q := range queries {
		if err != nil {
			errs[i] = fault.New(fault.Of(err).Code, "the records of units: %w", err)
			continue
		}
		var record *Record
		if record, errs[i] = w.newRecord(ctx, q, all[q.Name], looks); errs[i] == nil && record != nil {
			changed = true
			all[q.Name] = *record
		}
	}
	if !changed {
		return errs
	}
	maps.DeleteFunc(all, func(_ string, r Record) bool { return r.Inputs == nil })
	raw, err := json.MarshalIndent(stored{Version: state.Units.Format, Units: all}, "", " ")
	if err == nil {
		err = w.save(append(raw, '\n'))
	}
	if err != nil {
		errs[0] = cmp.Or(errs[0], error(fault.New(fault.Of(err).Code, "the records of units: %w", err)))
	}
	w.units.Forget()
	return errs
}

// newRecord returns the record that replaces an earlier one, or nil if that one stays. A record without inputs means that
// there should be none. It asks about the unit unless looks has the answer.
func (w *Writer) newRecord(ctx context.Context, q host.UnitQuery, was Record, looks map[string]unitLook) (*Record, error) {
	look, known := looks[q.Name]
	if !known {
		var err error
		if look.p, _, look.fresh, err = w.units.inspect(ctx, q); err != nil {
			return nil, err
		}
	}
	p, j := look.p, look.fresh
	read := w.units.withReload(nil, q.Name, p.Invocation)
	switch now := recordOf(p.Invocation, j.inputs); {
	case (j.State == Fresh || q.Accepted && p.Running()) && len(now.Inputs) == len(j.inputs) && p.Invocation != "":
		now.keepAbsent(was)
		if was.Invocation != now.Invocation || !maps.Equal(was.Inputs, now.Inputs) || !maps.Equal(was.Changes, now.Changes) {
			return &now, nil
		}
	case j.State == Unknown && read != nil, read.hasRejection():
		// Nobody knows about the other inputs. Without this record, each apply would reload the
		// unit again, or none would repeat a rejected reload.
		if was.Inputs != nil && was.Invocation == p.Invocation {
			return w.units.withReload(&was, q.Name, p.Invocation), nil
		}
		return read, nil
	case was.Inputs != nil && isOutdated(was, p, j.inputs):
		return &Record{}, nil
	case (j.State == Stale || j.State == Outdated) && was.Invocation == p.Invocation:
		return withoutDigests(was, j.Inputs), nil
	}
	return nil, nil
}

// hasRejection reports whether a record, which may be nil, has an input that nginx has refused.
func (r *Record) hasRejection() bool {
	return r != nil && slices.Contains(slices.Collect(maps.Values(r.Inputs)), rejected)
}

// keepAbsent copies the absent resources that only an earlier record of the same process has. The catalog of a cleanup or an undo names
// only some of a unit's inputs, and an absent one has no times that could show later that the unit has been reloaded without it.
func (r Record) keepAbsent(was Record) {
	for name, digest := range was.Inputs {
		if was.Invocation != r.Invocation || digest != absent || path.IsAbs(name) || r.Inputs[name] != "" {
			continue
		}
		if r.Inputs[name] = absent; was.Changes[name] != 0 {
			r.Changes[name] = was.Changes[name]
		}
	}
}

// diverged replaces the digest of an input that an apply has seen with another content. Somebody may have loaded that content, so the
// restart stays due even if a command, a package or a generator restores the earlier one.
const diverged = "diverged"

// withoutDigests returns the record with the named inputs marked as diverged, or nil if that changes nothing.
func withoutDigests(r Record, names []string) *Record {
	inputs := maps.Clone(r.Inputs)
	for _, name := range names {
		if inputs[name] != "" && inputs[name] != rejected {
			inputs[name] = diverged
		}
	}
	if maps.Equal(inputs, r.Inputs) {
		return nil
	}
	r.Inputs = inputs
	return &r
}

// isOutdated reports whether a record is of an earlier process and of other inputs than the current ones. Such a
// record is dangerous: if the inputs got their old content back, it would match again, and a process that was started
// in between would wrongly count as fresh.
func isOutdated(r Record, p sdbus.Properties, inputs []Input) bool {
	if p.Running() && p.Invocation == r.Invocation {
		return false
	}
	now := map[string]Input{}
	for _, in := range inputs {
		now[in.Name] = in
	}
	for name := range r.Inputs {
		in, there := now[name]
		if !there || !r.holds(in) && (in.Digest != "" || in.Absent) {
			return true
		}
	}
	return false
}
