package host

import (
	"cmp"
	"encoding/json"
	"path"

	"gyrum.ai/engine/drift"
	"gyrum.ai/engine/host/fault"
	"gyrum.ai/engine/host/files"
)

// readOwn decodes a JSON file in the state directory, if it exists. remedy says what to do if it is damaged.
func (r *Reader) readOwn(name string, into any, remedy string) error {
	at := path.Join(r.cfg.StateDir, name)
	if exists, _, err := r.own.Exists(at); err != nil || !exists {
		return err
	}
	raw, err := r.own.Read(at, 64<<20)
	if err != nil {
		return err
	}
	if err := drift.CheckFormat(raw, "format", 1); err != nil {
		return fault.New(fault.Invalid, "%s: %w", at, err)
	}
	if err := json.Unmarshal(raw, into); err != nil {
		return fault.New(fault.Invalid, "%s is damaged; %s: %w", at, remedy, err)
	}
	return nil
}

// writeOwn writes one of gyrum's files in the state folder.
func (w *Writer) writeOwn(name string, v any, marshal func(any) ([]byte, error)) error {
	raw, err := marshal(v)
	if err := cmp.Or(err, w.own.MakeOwn(w.r.cfg.StateDir)); err != nil {
		return err
	}
	state, err := w.r.own.Stat(w.r.cfg.StateDir)
	if err != nil {
		return err
	}
	return w.own.Replace(path.Join(w.r.cfg.StateDir, name), raw, files.Owner{Mode: 0o600, UID: w.r.cfg.Self, GID: state.GID})
}
