package host

import (
	"context"
	"path"
	"slices"
	"strings"
	"sync"

	"gyrum.ai/internal/backend/nftables"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/effect/readers"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/record/state"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/livestate"
	"gyrum.ai/internal/system/secret"
)

// liveReader and liveWriter implement the interfaces of livestate, and what the packages of live types add to them.
type liveReader struct{ *Reader }

type liveWriter struct {
	liveReader
	*Writer
}

// liveQuery turns a package's query about a resource into a handler. H is the package's interface.
func liveQuery[H, Reply any](answer func(context.Context, H, *drift.Resource) (Reply, error)) func(*Reader, context.Context, idRequest) (Reply, error) {
	_ = any(liveReader{}).(H) // a missing method fails every test at its start
	return byID(func(r *Reader, ctx context.Context, res *drift.Resource) (Reply, error) {
		return answer(ctx, any(liveReader{r}).(H), res)
	})
}

// liveEffect does the same for an effect.
func liveEffect[W any](perform func(context.Context, W, *drift.Resource) error) func(*Writer, context.Context, idRequest) (done, error) {
	_ = any(liveWriter{}).(W)
	return func(w *Writer, ctx context.Context, q idRequest) (done, error) {
		res, err := w.r.resource(q.ID)
		if err == nil {
			err = perform(ctx, any(liveWriter{liveReader{w.r}, w}).(W), res)
		}
		return done{}, err
	}
}

func (r liveReader) Resources() []*drift.Resource          { return r.ordered }
func (r liveReader) Owner(p string) *drift.Resource        { return r.byPath[p] }
func (r liveReader) Tree() files.Tree                      { return r.own }
func (r liveReader) ReadSettings(p string) ([]byte, error) { return r.readSettings(p) }
func (r liveReader) Glob(pattern string) ([]string, error) { return r.expandGlob(pattern) }
func (w liveWriter) WriteTree() files.WriteTree            { return w.tree }

func (r liveReader) Secret(ctx context.Context, ref drift.SecretRef) (secret.Value, error) {
	return r.withheld.Credential(ctx, ref)
}

// Record performs an effect and records it in the journal.
func (w liveWriter) Record(res *drift.Resource, effect string, perform func() error) error {
	return w.effect(Effect{Resource: res.ID, Name: effect, Target: res.ID}, perform)
}

// KernelWriter changes the running kernel.
type KernelWriter interface {
	// Set writes a value to a file below /proc/sys.
	Set(path, value string) error
	// Run runs a firewall tool with a standard input.
	Run(ctx context.Context, input string, argv ...string) error
}

// readbacks records how the kernel reported what applies gave it. Only the kernel knows how it rounds a value or rewrites a rule, and a
// check may not load anything to find out.
type readbacks struct {
	Format int                           `json:"format"`
	ByName map[string]livestate.Readback `json:"readbacks"`
}

func (r *Reader) readbacks() (readbacks, error) {
	all := readbacks{Format: state.Kernel.Format}
	_, err := state.Kernel.Read(r.own, r.cfg.StateDir, &all)
	if all.ByName == nil {
		all.ByName = map[string]livestate.Readback{}
	}
	return all, err
}

func (r liveReader) Readback(name string) (livestate.Readback, error) {
	all, err := r.readbacks()
	return all.ByName[name], err
}

func (w liveWriter) RecordReadback(name, input, output string) error {
	w.recording.Lock()
	defer w.recording.Unlock()

	all, err := w.r.readbacks()
	if err != nil {
		return err
	}
	all.ByName[name] = livestate.Loaded(input, output)
	return state.Kernel.Write(w.own, w.r.cfg.StateDir, all)
}

// listings caches the firewall's listings, so that the number of processes does not grow with the number of rules.
type listings struct {
	mu   sync.Mutex
	kept map[nftables.Query]string
}

func (l *listings) forget() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.kept = nil
}

func (r liveReader) ListFirewall(ctx context.Context, q nftables.Query) (string, error) {
	if r.cfg.Firewall == nil {
		return "", fault.New(fault.Unavailable, "this host has no running firewall to query")
	}
	l := &r.listings
	l.mu.Lock()
	defer l.mu.Unlock()
	if text, ok := l.kept[q]; ok {
		return text, nil
	}
	text, err := r.cfg.Firewall.List(ctx, q)
	if l.kept == nil {
		l.kept = map[nftables.Query]string{}
	}
	if err == nil {
		l.kept[q] = text
	}
	return text, err
}

// LoadedRules returns the stable part of a table in the kernel.
func (r liveReader) LoadedRules(ctx context.Context, t nftables.Table) (rules string, loaded bool, err error) {
	tables, err := r.ListFirewall(ctx, nftables.Query{Kind: nftables.QueryTables})
	if err != nil || !slices.Contains(strings.Split(tables, "\n"), t.String()) {
		return "", false, err
	}
	listing, err := r.ListFirewall(ctx, nftables.Query{Kind: nftables.QueryTable, Table: t})
	return nftables.Stable(listing), true, err
}

func (r liveReader) LoadedTables(ctx context.Context) []nftables.Table {
	tables, _ := r.ListFirewall(ctx, nftables.Query{Kind: nftables.QueryTables})
	return nftables.ParseTables(tables)
}

// ChangeKernel is ChangeFiles for an effect on the kernel and the files that configure it.
func (w liveWriter) ChangeKernel(ctx context.Context, res *drift.Resource, subject, target string, perform func(context.Context) error) error {
	if w.cfg.Kernel == nil || w.cfg.Offline != nil && w.cfg.Offline() {
		return fault.New(fault.Unavailable, "systemd did not boot this root directory, so the kernel may belong to another system; apply after booting it")
	}
	return w.ChangeFiles(ctx, res, subject, target, perform)
}

// ChangeFiles performs SUBJECT_write or SUBJECT_remove. Such effects run one at a time, and are not interrupted halfway.
func (w liveWriter) ChangeFiles(ctx context.Context, res *drift.Resource, subject, target string, perform func(context.Context) error) error {
	w.editing <- struct{}{}
	defer func() { <-w.editing }()
	w.r.listings.forget()
	e := Effect{Resource: res.ID, Name: subject + "_write", Target: target}
	if res.Text("state") == absent {
		e.Name = subject + "_remove"
	}
	return w.effect(e, func() error { return perform(context.WithoutCancel(ctx)) })
}

func (w liveWriter) MarkLoadsDue(ctx context.Context, res *drift.Resource, p string) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	_, err := w.readers.MarkLoadsDue(ctx, []readers.Edit{{Path: p, Resource: res.ID}}) // only the settings of a file can be in doubt
	return err
}

func (w liveWriter) RunFirewall(ctx context.Context, input string, argv ...string) error {
	defer w.r.listings.forget()
	return w.cfg.Kernel.Run(ctx, input, argv...)
}

// MakeParent creates the directory of a generated file if it is missing.
func (w liveWriter) MakeParent(p string) error {
	if exists, _, err := w.tree.Exists(path.Dir(p)); err != nil || exists {
		return err
	}
	return w.tree.MakeDirectory(path.Dir(p), files.Owner{Mode: 0o755})
}

// Rewrite edits another program's configuration file, and keeps its owner and mode.
func (w liveWriter) Rewrite(p string, edit func(string) string) error {
	_, real, err := w.tree.Follow(p)
	if err != nil {
		return err
	}
	text, owner, err := w.tree.ReadToEdit(real, maxLineFile)
	if err != nil || edit(string(text)) == string(text) {
		return err
	}
	return w.tree.Replace(real, []byte(edit(string(text))), owner)
}

// IsMasked reports whether a unit is masked permanently.
func (r liveReader) IsMasked(unit string) bool {
	s, _ := r.own.Stat("/etc/systemd/system/" + unit) // everyone can read this directory
	return s.Target == "/dev/null"
}

// IsWanted reports whether a unit is enabled for a target, and not masked.
func (r liveReader) IsWanted(target, unit string) bool {
	linked, _, _ := r.own.Exists("/etc/systemd/system/" + target + ".wants/" + unit) // everyone can read this directory
	return linked && !r.IsMasked(unit)
}
