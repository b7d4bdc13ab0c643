package host_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"gyrum.ai/engine/host"
	"gyrum.ai/internal/util/canonical"

	"gyrum.ai/engine/host/account"
	"gyrum.ai/engine/host/hosttest"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/secret"
)

// stage is a model host with one reader and one writer. It records what the writer reports.
type stage struct {
	t       *testing.T
	power   *hosttest.Power
	fs      *hosttest.FS
	secrets vault
	units   *unitLog
	effects []string
	stop    error // returned to an effect before it happens
	r       *host.Reader
	w       *host.Writer

	undoing bool
}

// vault has the values of references.
type vault map[string]string

func (v vault) Resolve(_ context.Context, ref drift.SecretRef) (secret.Value, error) {
	raw, ok := v[ref.String()]
	if !ok {
		return secret.Value{}, fault.New(fault.SecretUnresolved, "secret %s: not there", ref)
	}
	return secret.NewValue([]byte(raw)), nil
}

func (v vault) Forget() {}

// unitLog replaces systemd. It records the calls and has some failed units.
type unitLog struct {
	power  *hosttest.Power
	calls  []string
	failed []string
	// outdated is what LinksOutdate reports.
	outdated bool
	query    host.UnitQuery
	err      error
	// aliases leads from a unit's other name to its real one.
	aliases map[string]string
	// remember is called for each unit whose inputs should be recorded.
	remember func(unit string) error
}

func (u *unitLog) told(format string, args ...any) error {
	if err := u.power.Effect(); err != nil {
		return err
	}
	u.calls = append(u.calls, fmt.Sprintf(format, args...))
	return u.err
}

func (u *unitLog) Unit(_ context.Context, q host.UnitQuery) (host.UnitState, error) {
	u.query = q
	return host.UnitState{LoadState: "loaded", AliasOf: u.aliases[q.Name]}, u.err
}
func (u *unitLog) Forget() {}
func (u *unitLog) Run(_ context.Context, jobs []host.UnitJob) []error {
	var errs []error
	for _, j := range jobs {
		errs = append(errs, u.told("%s %s", j.Kind, j.Name))
	}
	return errs
}
func (u *unitLog) Enable(_ context.Context, n string) error             { return u.told("enable %s", n) }
func (u *unitLog) Disable(_ context.Context, n string) error            { return u.told("disable %s", n) }
func (u *unitLog) Mask(_ context.Context, n string) error               { return u.told("mask %s", n) }
func (u *unitLog) Unmask(_ context.Context, n string) error             { return u.told("unmask %s", n) }
func (u *unitLog) LinksOutdate(context.Context, []string) (bool, error) { return u.outdated, nil }
func (u *unitLog) LastLoad(context.Context) int64                       { return 0 }
func (u *unitLog) UnitFileAppeared(string, int64)                       {}
func (u *unitLog) Reload(context.Context) error                         { return u.told("reload") }
func (u *unitLog) ResetFailed(_ context.Context, n string) error {
	u.failed = slices.DeleteFunc(u.failed, func(f string) bool { return f == n })
	return u.told("reset-failed %s", n)
}
func (u *unitLog) Failed(_ context.Context, n string) ([]string, error) {
	var out []string
	for _, f := range u.failed {
		if f == n || strings.Contains(n, "@.") && strings.HasPrefix(f, n[:strings.IndexByte(n, '@')+1]) {
			out = append(out, f)
		}
	}
	return out, nil
}
func (u *unitLog) Remember(_ context.Context, queries []host.UnitQuery) []error {
	errs := make([]error, len(queries))
	for i, q := range queries {
		u.query = q
		if u.remember != nil {
			errs[i] = u.remember(q.Name)
		}
	}
	return errs
}

// packageLog replaces dpkg and apt.
type packageLog struct{ err error }

func (packageLog) Package(context.Context, string) (host.PackageState, error) {
	return host.PackageState{Known: true}, nil
}
func (packageLog) Compare(a, b string) (int, error)                                { return strings.Compare(a, b), nil }
func (packageLog) Interrupted(context.Context) (bool, error)                       { return false, nil }
func (packageLog) NotOffered(context.Context, map[string]string) ([]string, error) { return nil, nil }
func (packageLog) Simulate(context.Context, host.PackageChange, ...host.PackageChange) (host.PackageSimulation, error) {
	return host.PackageSimulation{OK: true}, nil
}
func (packageLog) Forget() {}
func (p packageLog) Change(_ context.Context, changes []host.PackageChange, leaving ...string) []host.PackageResult {
	var results []host.PackageResult
	for _, c := range changes {
		name := c.Name
		if !c.Absent {
			name += "=" + c.Version
		}
		results = append(results, host.PackageResult{Changed: append([]string{name}, leaving...), Err: p.err})
	}
	return results
}

// commandLog runs nothing. It returns the given outcome.
type commandLog struct {
	spec    host.CommandSpec
	outcome host.CommandOutcome
	err     error
}

func (c *commandLog) Run(_ context.Context, spec host.CommandSpec) (host.CommandOutcome, error) {
	c.spec = spec
	return c.outcome, c.err
}

func newStage(t *testing.T, resources ...drift.Resource) *stage {
	power := hosttest.NewPower()
	s := &stage{t: t, power: power, fs: hosttest.NewFS(power), secrets: vault{}, units: &unitLog{power: power}}
	s.fs.AddFile("/etc/passwd", "root:x:0:0:::\nwww-data:x:33:33:::\n", 0o644)
	s.fs.AddFile("/etc/group", "root:x:0:\nwww-data:x:33:\n", 0o644)
	s.fs.AddDir("/run/systemd/system", 0o755, 0, 0) // systemd runs
	s.begin(resources...)
	return s
}

// begin makes a new reader and writer on the same host, as the next run would.
func (s *stage) begin(resources ...drift.Resource) {
	s.r = host.NewReader(host.ReadConfig{
		FS: s.fs, StateDir: "/var/lib/gyrum", Accounts: account.New(files.Tree{FS: s.fs}, nil), Packages: packageLog{}, Units: s.units, Secrets: s.secrets,
		Undoing: s.undoing,
	}, resources)
	s.write(host.WriteConfig{})
}

// write makes the writer with some of its parts replaced.
func (s *stage) write(cfg host.WriteConfig) {
	cfg.FS, cfg.Units = s.fs, s.units
	if cfg.Packages == nil {
		cfg.Packages = packageLog{}
	}
	cfg.CommandEnv = func(declared map[string]string) []string {
		env := []string{"PATH=/bin"}
		for k, v := range declared {
			env = append(env, k+"="+v)
		}
		return env
	}
	s.w = host.NewWriter(s.r, cfg, func(phase string, effects ...host.Effect) error {
		for _, e := range effects {
			s.effects = append(s.effects, fmt.Sprintf("%s %s %s %s %v", phase, e.Name, e.Target, e.Resource, e.Failure))
		}
		if phase == "before" {
			return s.stop
		}
		return nil
	})
}

// declare returns a resource for its declared record. It finds the secrets by their secret_ref.
func declare(record string) drift.Resource {
	var d map[string]any
	if err := json.Unmarshal([]byte(record), &d); err != nil {
		panic(err)
	}
	raw, err := canonical.Transform([]byte(record))
	if err != nil {
		panic(err)
	}
	r := drift.Resource{Role: "host", Type: d["type"].(string), ID: d["id"].(string), Declared: raw, Secrets: map[string]drift.SecretRef{}}
	refs := map[string]any{"content": d["content"], "password": d["password"]}
	if vars, ok := d["vars"].(map[string]any); ok {
		for k, v := range vars {
			refs["vars."+k] = v
		}
	}
	for field, v := range refs {
		if m, ok := v.(map[string]any); ok {
			provider, name, _ := strings.Cut(m["secret_ref"].(string), ":")
			r.Secrets[field] = drift.SecretRef{Provider: provider, Name: name}
		}
	}
	if text, ok := d["content"].(string); ok {
		r.Content = &drift.Content{
			SHA256: strings.TrimPrefix(canonical.Digest([]byte(text)), "sha256:"), Size: int64(len(text)),
			Open: func() ([]byte, error) { return []byte(text), nil },
		}
	}
	return r
}

// ask and do send one request and return the reply as text.
func (s *stage) ask(capability, request string) string {
	s.t.Helper()
	raw, err := s.r.Ask(context.Background(), capability, []byte(request))
	return s.reply(capability, raw, err)
}

func (s *stage) do(capability, request string) string {
	s.t.Helper()
	raw, err := s.w.Do(context.Background(), capability, []byte(request))
	return s.reply(capability, raw, err)
}

func (s *stage) reply(capability string, raw []byte, err error) string {
	s.t.Helper()
	if err != nil {
		return "misuse: " + err.Error()
	}
	if again, err := canonical.Transform(raw); err != nil || string(again) != string(raw) {
		s.t.Errorf("%s: the reply is not canonical: %s, %v", capability, raw, err)
	}
	return string(raw)
}

func (s *stage) want(got, want string) {
	s.t.Helper()
	if got != want {
		s.t.Errorf("got  %s\nwant %s", got, want)
	}
}

func (s *stage) holds(got string, parts ...string) {
	s.t.Helper()
	for _, p := range parts {
		if !strings.Contains(got, p) {
			s.t.Errorf("%s\nlacks %s", got, p)
		}
	}
}

var errInjected = errors.New("injected")
