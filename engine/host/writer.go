package host

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"gyrum.ai/internal/backend/program"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/effect/readers"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/system/secret"
)

// WriteConfig has the parts of a host that a Writer changes.
type WriteConfig struct {
	FS       fsys.FS
	Packages PackageWriter
	Units    UnitWriter
	Commands Commands
	Accounts AccountWriter
	// Kernel is nil for a host whose kernel cannot be changed.
	Kernel KernelWriter
	// Programs runs the changes of live types. It may be nil.
	Programs program.Changer
	// Validation runs the commands that validate new files.
	Validation Validation
	// CommandEnv returns the whole environment of a command, sorted, for the variables that the resource declares.
	CommandEnv func(declared map[string]string) []string
	// Now is the clock of the file system and the service manager. Nil means time.Now.
	Now func() time.Time
	// Offline reports whether no service manager runs on this root directory, as in a chroot. It may be nil.
	Offline func() bool
	// UnitLog returns the last lines that a unit logged since a time, after hide has replaced the secrets. It may be nil.
	UnitLog func(ctx context.Context, unit string, since time.Time, hide func(string) string) []string
	// Fetch writes the content of a URL and returns its hexadecimal SHA-256 digest. If it is nil, this machine's network is used.
	Fetch func(ctx context.Context, url string, to io.Writer) (digest string, err error)
}

// Writer performs the effects of the write side. It reports each effect before and after it happens, and runs the
// daemon-reloads that effects make necessary. Effects on different resources may run at the same time.
type Writer struct {
	// recording is held while the readbacks change, since groups run at the same time.
	recording sync.Mutex

	r        *Reader
	cfg      WriteConfig
	tree     files.WriteTree // for the paths of resources
	own      files.WriteTree // for gyrum's files
	onEffect EffectFunc
	readers  *readers.Apply

	consumers func() consumers

	mu sync.Mutex // guards the pending reload and the input log
	// editing allows only one group at a time to edit files, since items of different groups may want to edit the same one.
	// It is a lock: the group that edits holds its only slot.
	editing chan struct{}

	// kept counts the bytes of old contents that this run has kept.
	kept atomic.Int64
	// keptUnconfirmed counts those that stay only until the confirmation.
	keptUnconfirmed atomic.Int64
	// firstContents has what files with sealed copies held before the run, by resolved path. mu guards it.
	firstContents map[string][]byte

	firstEffect sync.Once // runs before the first effect
	firstErr    error
}

// NewWriter returns a writer for the same host as the reader. The function is called for every effect; it may be nil.
func NewWriter(r *Reader, cfg WriteConfig, on EffectFunc) *Writer {
	if on == nil {
		on = func(string, ...Effect) error { return nil }
	}
	own := files.NewWriteTree(cfg.FS, r.cfg.Self)
	tree := own
	tree.Fence, tree.Label = r.tree.Fence, r.wantLabel
	w := &Writer{r: r, cfg: cfg, tree: tree, own: own, onEffect: on, editing: make(chan struct{}, 1), consumers: sync.OnceValue(r.findConsumers),
		firstContents: map[string][]byte{}}
	w.readers = readers.NewApply(r.readers, readersWriter{w}, cfg.Validation.preview(r.knowSecrets))
	w.readers.OnHost = w.validateOnHost
	return w
}

// Do performs a capability of the write side.
func (w *Writer) Do(ctx context.Context, capability string, request []byte) ([]byte, error) {
	c := Find(capability)
	if c.Handler.do == nil {
		return nil, fmt.Errorf("no capability %q on the write side", capability)
	}
	// Record the inputs of all units before the first effect. Otherwise an effect could restore the old content of an
	// input, an old record would match again, and a unit started in between would wrongly count as fresh.
	w.firstEffect.Do(func() {
		w.firstErr = errors.Join(slices.DeleteFunc(w.remember(ctx), isUnreachable)...)
		w.readers.Begin()
	})
	if w.firstErr != nil {
		return encode(done{}, w.firstErr)
	}
	if c.Handler.joint {
		return w.alone(ctx, c, request)
	}
	// The effect may replace directories that are cached.
	w.r.CloseFolders()
	defer w.r.CloseFolders()
	return c.Handler.do(ctx, w, request)
}

// alone performs the effect of a joint capability, in a group of its own if the request has none.
func (w *Writer) alone(ctx context.Context, c Capability, request []byte) ([]byte, error) {
	if _, grouped := ctx.Value(groupKey{}).(*Group); grouped {
		return c.Handler.do(ctx, w, request)
	}
	g := &Group{w: w}
	reply, err := c.Handler.do(context.WithValue(ctx, groupKey{}, g), w, request)
	g.perform(ctx)
	for _, ended := range g.ended {
		if ended.output != nil {
			return encode(ended.output, nil)
		}
		if ended.err != nil {
			return encode(nil, ended.err)
		}
	}
	return reply, err
}

// done is the empty reply of an effect without a result.
type done struct{}

// effect performs an effect and reports it to onEffect, before and after.
func (w *Writer) effect(e Effect, perform func() error) error {
	c := &change{Effect: e}
	w.effects([]*change{c}, func() { c.err = perform() })
	return c.err
}

// effects performs several effects in one go and reports them, before and after. perform sets their results.
func (w *Writer) effects(changes []*change, perform func()) {
	if err := w.beginEffects(changes); err != nil {
		for _, c := range changes {
			c.err = err
		}
		return
	}
	perform()
	w.endEffects(changes)
}

// beginEffects reports effects that are about to happen. None of them must happen after an error.
func (w *Writer) beginEffects(changes []*change) error {
	if len(changes) == 0 {
		return nil
	}
	w.noteLoads(changes)
	if err := w.onEffect("before", effectsOf(changes)...); err != nil {
		return fault.New(fault.Interrupted, "not begun: %w", err)
	}
	return nil
}

// endEffects reports how effects ended.
func (w *Writer) endEffects(changes []*change) {
	if len(changes) == 0 {
		return
	}
	ended := effectsOf(changes)
	for i, c := range changes {
		ended[i].Failure = w.r.concealed(c.err)
	}
	if err := w.onEffect("after", ended...); err != nil {
		for _, c := range changes {
			c.err = errors.Join(c.err, fault.New(fault.IO, "%s of %s: its outcome could not be recorded: %w", c.Name, c.Target, err))
		}
	}
}

func effectsOf(changes []*change) []Effect {
	effects := make([]Effect, len(changes))
	for i, c := range changes {
		effects[i] = c.Effect
	}
	return effects
}

// ownerOf returns the mode and the ids that a request asks for.
func (w *Writer) ownerOf(a Access) (files.Owner, error) {
	bits, err := parseMode(a.Mode)
	if err != nil {
		return files.Owner{}, err
	}
	o, err := w.idsOf(a.Owner, a.Group)
	o.Mode = bits
	return o, err
}

// idsOf returns the ids of a user and a group. It fails if one of them does not exist.
func (w *Writer) idsOf(owner, group string) (files.Owner, error) {
	uid, ok, err := w.r.cfg.Accounts.User(owner)
	if err == nil && !ok {
		err = fault.New(fault.Invalid, "there is no user %q: declare what creates it before this resource", owner)
	}
	if err != nil {
		return files.Owner{}, err
	}
	gid, ok, err := w.r.cfg.Accounts.Group(group)
	if err == nil && !ok {
		err = fault.New(fault.Invalid, "there is no group %q: declare what creates it before this resource", group)
	}
	return files.Owner{UID: uid, GID: gid}, err
}

func parseMode(mode string) (uint32, error) {
	bits, err := strconv.ParseUint(mode, 8, 32)
	if err != nil || len(mode) != 4 || bits > 0o7777 {
		return 0, misusef("mode %q is not four octal digits", mode)
	}
	return uint32(bits), nil
}

// Tidy removes the temporary files that interrupted actions on these resources left. A resource may not be declared any more, so its
// path comes from its id.
func (w *Writer) Tidy(resources []string) {
	for _, id := range resources {
		_, p, _ := strings.Cut(id, ":")
		p, _, _ = strings.Cut(p, "#") // the key of a line
		if res := w.r.resources[id]; res != nil {
			p = cmp.Or(w.r.KeyFile(res), pathOf(res))
		}
		if path.IsAbs(p) {
			w.tree.Tidy(p)
		}
	}
}

// Finish does the remaining work at the end of an apply: what Remember does, after a daemon-reload if one is still needed.
func (w *Writer) Finish(ctx context.Context) error {
	reloaded := w.ReloadUnits(ctx)
	return errors.Join(w.Remember(ctx), reloaded)
}

// Remember records what later runs have to know, such as the inputs of the units that are known to run from them.
func (w *Writer) Remember(ctx context.Context) error {
	w.pruneContents()
	return errors.Join(slices.DeleteFunc(w.remember(ctx), isUnreachable)...)
}

// isUnreachable reports whether the service manager could not be asked. That must not stop the apply: the items of
// the units report it themselves, and other resources do not depend on it.
func isUnreachable(err error) bool {
	code := fault.Of(err).Code
	return code == fault.Unavailable || code == fault.Timeout
}

// remember writes into the state folder what later runs have to know: which files have secrets, and what units run from.
func (w *Writer) remember(ctx context.Context) []error {
	if _, err := secret.EnsureKey(w.own, w.r.cfg.StateDir); err != nil {
		return []error{err}
	}
	w.r.formerOnce.Do(func() { w.r.knowFormerSecrets(ctx) })
	if err := w.rememberSecrets(); err != nil {
		return []error{err}
	}
	return w.rememberUnits(ctx)
}

// rememberUnits records the inputs of all declared units that are known to run from them.
func (w *Writer) rememberUnits(ctx context.Context) []error {
	var errs []error
	failed := func(id string, err error) {
		if err != nil {
			errs = append(errs, fmt.Errorf("%s: what it runs from could not be recorded: %w", id, err))
		}
	}
	var queries []UnitQuery
	for _, res := range w.r.ordered {
		if !res.Traits().OwnsA(drift.Unit) || !res.Traits().Reads("restart_on") {
			continue
		}
		query, err := w.r.unitQuery(res)
		if err == nil {
			queries = append(queries, query)
		}
		failed(res.ID, err)
	}
	if len(queries) == 0 {
		return errs
	}
	for i, err := range w.cfg.Units.Remember(ctx, queries) {
		failed(typeUnit+":"+queries[i].Name, err)
	}
	return errs
}
