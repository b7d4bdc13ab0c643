package sweep

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"gyrum.ai/engine/apply"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/host"
	"gyrum.ai/engine/host/hosttest"
	"gyrum.ai/engine/plan"
	"gyrum.ai/engine/plugin"
	"gyrum.ai/internal/drift"
	"gyrum.ai/plugins"
	"gyrum.ai/tools/internal/plugincache"
	"gyrum.ai/tools/tests/needles"
)

// secretive has a secret for every provider.
var secretive = map[string]string{
	"file:/etc/gyrum/secrets/a": "Vq7xPZ-first-of-the-secrets", "credential:b": "Jw2mKd-second-of-the-secrets",
	"age:secrets/c.age": "Tb9rLs-third-of-the-secrets", "exec:d": "Hn4cYf-fourth-of-the-secrets",
}

const secretiveRole = `role: host
version: 1
description: base
requires: []
mutually_exclusive: []
resources:
  - {type: file, path: /etc/a, mode: "0600", content: {secret_ref: "file:/etc/gyrum/secrets/a"}}
  - {type: file, path: /etc/b, mode: "0600", content: {secret_ref: "credential:b"}}
  - {type: file, path: /etc/c, mode: "0600", content: {secret_ref: "age:secrets/c.age"}}
  - {type: file, path: /etc/d, mode: "0600", content: {secret_ref: "exec:d"}}
  - {type: env, path: /etc/new.env, vars: {LEVEL: "marked", A_TOKEN: {secret_ref: "file:/etc/gyrum/secrets/a"}, B_TOKEN: {secret_ref: "credential:b"}}}
  - {type: env, path: /etc/old.env, vars: {LEVEL: "marked", C_TOKEN: {secret_ref: "age:secrets/c.age"}, D_TOKEN: {secret_ref: "exec:d"}}}
`

// modular is an apply.Executor that runs the built modules.
type modular struct {
	*host.Writer
	store *plugin.Store
}

func (m modular) Apply(ctx context.Context, actions []drift.ApplyInput) []drift.ApplyOutput {
	return m.Together(ctx, actions, m.store.Request)
}

// TestNoPluginEverHoldsASecret searches the whole memory of every module instance for secrets, during an apply with
// its checks.
func TestNoPluginEverHoldsASecret(t *testing.T) {
	root := t.TempDir()
	for name, text := range map[string]string{"hosts/t.yaml": "name: t\nroles: [host]\n", "host-roles/host.yaml": secretiveRole} {
		p := filepath.Join(root, name)
		if err := os.MkdirAll(filepath.Dir(p), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(p, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	c, err := catalog.Open(root)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	p, findings := c.Host("t")
	if p == nil {
		t.Fatalf("catalog: %v", findings)
	}
	target := plan.Target{Host: "t", Resources: p.Resources, Roles: []plan.Role{{Name: "host"}}}

	h := hosttest.NewHost()
	var all []needles.Needles
	for ref, value := range secretive {
		h.Secrets[ref] = value
		all = append(all, needles.Of(value))
	}
	// One file has the secret already and differs only in its mode. Another one has the secret and more text.
	h.FS.AddFile("/etc/a", secretive["file:/etc/gyrum/secrets/a"], 0o644)
	h.FS.AddFile("/etc/b", secretive["credential:b"]+" and more", 0o600)
	h.FS.AddFile("/etc/old.env", "LEVEL=other\nC_TOKEN="+secretive["age:secrets/c.age"]+"\nD_TOKEN=x\nEXTRA="+secretive["exec:d"]+"\n", 0o640)

	store, err := plugin.NewStore(plugins.Modules(), plugin.CacheConfig{Dir: plugincache.New(t)}, func(line string) { t.Log(line) }, plugin.ProgramsOwn())
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close()
	var mu sync.Mutex
	instances, marked := 0, 0
	ctx := plugin.Inspect(t.Context(), func(memory []byte) {
		mu.Lock()
		defer mu.Unlock()
		instances++
		if bytes.Contains(memory, []byte("/etc/old.env")) && bytes.Contains(memory, []byte("marked")) {
			marked++ // shows that the search finds what a plugin was given
		}
		for _, n := range all {
			if forms := n.In(memory); len(forms) > 0 {
				t.Errorf("a plugin's memory holds a secret: %s", strings.Join(forms, ", "))
			}
		}
	})
	options := program(h, target)
	read, write := h.Configs()
	reader := host.NewReader(read, target.Resources)
	options.Observer = store.Reading(ctx, reader, plugin.AlwaysRun())
	options.NewObserver = func(ctx context.Context) plan.Observer {
		reader.Forget()
		return store.Reading(ctx, reader, plugin.AlwaysRun())
	}
	options.NewExecutor = func(ctx context.Context, on host.EffectFunc) (apply.Executor, error) {
		w := host.NewWriter(reader, write, on)
		return modular{w, store}, nil
	}
	result, err := apply.Run(ctx, options)
	if err != nil || result.ExitCode() != 0 || len(result.Executed.Items) != 6 {
		t.Fatalf("apply: %v\n%s", err, results(result.Executed))
	}
	if marked < 3 || instances < 10 {
		t.Errorf("searched %d instances, and only %d had the declared text: the search does not work", instances, marked)
	}
	if got, _ := h.FS.Content("/etc/d"); got != secretive["exec:d"] {
		t.Errorf("/etc/d holds %q", got)
	}
}
