package host

import (
	"context"
	"time"

	"gyrum.ai/internal/backend/compose"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/effect/failedprobes"
	"gyrum.ai/internal/effect/readers"
	"gyrum.ai/internal/manifest/declares"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/record/state"
	"gyrum.ai/internal/system/docker"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/util/subpath"
)

var composeCapabilities = []Capability{
	{
		Name: "compose_state", Side: Read, Live: true, Keys: []string{"id"}, Handler: ask(liveQuery(compose.State)),
		DependsOn: []string{"path", "name", "files", "profiles", "env_file", "exports", "config_dirs", "health", "state"},
		Doc:       "compares the containers of the resource's Compose project with its files. It never starts Docker",
	},
	{
		Name: "compose_change", Side: Write, Keys: []string{"id"}, Handler: do(liveEffect(changeProject)),
		Doc: "brings the resource's Compose project up, stops it or removes its containers, as the resource declares. Volumes and images stay",
	},
}

// changeProject adds the services that it has brought up to the outcome of the action.
func changeProject(ctx context.Context, w liveWriter, res *drift.Resource) error {
	summary, err := compose.Change(ctx, w, res)
	g, hasOutcome := ctx.Value(notesKey{}).(*Group)
	if hasOutcome && summary != "" {
		g.ended = append(g.ended, &change{Effect: Effect{Resource: res.ID}, note: summary})
	}
	return err
}

// prepareProjects lets the Compose projects whose files some changes replace pull their images first, and returns what they refuse. It
// leaves that to a project's own action if a later step of the plan may bring an image or a login.
func (w *Writer) prepareProjects(ctx context.Context, changes []readers.PathChange) []readers.Refusal {
	later, _ := ctx.Value(postponedKey{}).(*Postponed) // it is nil outside an apply
	return w.r.readers.PrepareProjects(ctx, changes, func(res *drift.Resource, planned []readers.PathChange) error {
		if later != nil && later.Installer(Refusal{Resource: res.ID, Text: compose.RegistryLogins}) != "" {
			return nil
		}
		return compose.Prepare(ctx, liveWriter{liveReader{w.r}, w}, res, w.previewOf(planned))
	})
}

// previewOf returns the output of a command with its secrets, unlike Validation.preview.
func (w *Writer) previewOf(changes []readers.PathChange) compose.Run {
	return func(ctx context.Context, argv []string) (string, error) {
		spec := validatorSpec(readers.Command{Argv: argv, WholeOutput: true}, w.cfg.Validation.Env)
		ended, err := w.cfg.Validation.Preview(ctx, changes, []CommandSpec{spec})
		if err != nil {
			return "", err
		}
		if wrong := commandFault(ended[0], validateTime); wrong != nil {
			return "", wrong
		}
		return ended[0].Stdout.Head, nil
	}
}

func (r liveReader) StateDir() string                     { return r.cfg.StateDir }
func (r liveReader) Docker() docker.Reader                { return r.cfg.Docker }
func (r liveReader) ProjectCache() *compose.Cache         { return &r.projects }
func (r liveReader) InputPath(res *drift.Resource) string { return inputPath(res) }

func (r liveReader) Version(p string) (compose.Version, error) {
	fact, err := r.InspectInput(p)
	if fact.Exists && fact.Digest == "" { // too large, or private while there is no key
		fact.Digest = "changed at " + time.Unix(0, fact.MTime).UTC().Format(time.RFC3339Nano)
	}
	return compose.Version{Digest: fact.Digest, Other: fact.Other, Applied: fact.Change.At, CTime: fact.CTime}, err
}

func (r liveReader) LastApplied(p string) (int64, error) {
	log, err := r.inputLog()
	if err != nil {
		return 0, err
	}
	return log.Changes[r.realPath(p)].At, nil
}

func (r liveReader) LastAppliedWithin(p string) (at int64, err error) {
	log, err := r.inputLog()
	if err != nil {
		return 0, err
	}
	real := r.realPath(p)
	for key, c := range log.Changes {
		if subpath.Within(key, real) {
			at = max(at, c.At)
		}
	}
	return at, nil
}

func (r liveReader) KeyedDigest(content []byte) (string, error) {
	key, hasKey, err := r.newestKey()
	if !hasKey {
		return "", err
	}
	return key.Digest(content), nil
}

func (r liveReader) PlannedContent(ctx context.Context, p string) (content []byte, isPlanned bool) {
	res := r.byPath[p]
	if res == nil || declares.FilePath(res) == "" || declares.Part(res) || r.keepsContent(res) {
		return nil, false
	}
	planned, err := r.planned(ctx, res, nil)
	if err != nil { // the file's own item reports it
		return nil, false
	}
	if planned.Kind == fsys.KindFile {
		return append([]byte{}, planned.Content...), true
	}
	return nil, declares.Absent(res)
}

// Prober runs the health probes of Compose projects.
type Prober interface {
	// Probe returns why a probe fails. owners may name the units that own its port.
	Probe(ctx context.Context, h UnitHealth, owners []string) error
}

func (r liveReader) Probe(ctx context.Context, res *drift.Resource, wait bool) (string, error) {
	if !wait { // the action that waits ends that record
		if why, err := failedprobes.Why(ctx, r.own, r.cfg.StateDir, res); why != "" || err != nil {
			return why, err
		}
	}

	h, err := HealthOf(res)
	if h == nil || r.cfg.Prober == nil {
		return "", err
	}
	var owners []string
	if h.Listener != "" {
		owners = []string{h.Listener}
	}
	end := time.Now().Add(h.Timeout)
	failure := r.cfg.Prober.Probe(ctx, *h, owners)
	for failure != nil && wait && ctx.Err() == nil && time.Now().Before(end) {
		time.Sleep(250 * time.Millisecond)
		failure = r.cfg.Prober.Probe(ctx, *h, owners)
	}
	if failure != nil {
		return failure.Error(), nil
	}
	return "", nil
}

func (w liveWriter) EditState(edit func(state.Writer) error) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	return edit(w.Writer.own)
}

func (w liveWriter) RunIn(ctx context.Context, dir string, timeout time.Duration, argv []string) (stdout, messages string, err error) {
	defer w.r.CloseFolders()
	o, err := w.cfg.Commands.Run(ctx, CommandSpec{Argv: argv, Env: w.cfg.CommandEnv(nil), Dir: dir, Timeout: timeout, WholeStdout: true})
	if err != nil {
		return "", "", fault.Of(err)
	}
	if wrong := commandFault(o, timeout); wrong != nil && o.TimedOut {
		return "", "", wrong
	} else if wrong != nil {
		return "", wholeLines(w.r.knowSecrets(ctx), o.Stderr), wrong
	}
	return o.Stdout.Head, "", nil
}

func (r readersHost) ProjectValidator(res *drift.Resource) (compose.Validator, error) {
	return compose.ValidatorOf(context.Background(), r.liveReader, res)
}
