package main

import (
	"context"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/tetratelabs/wazero"
	"github.com/tetratelabs/wazero/api"
	"github.com/tetratelabs/wazero/imports/wasi_snapshot_preview1"

	"gyrum.ai/plugins/corpus"
)

// crashed is the status of a call that ends with a panic or a trap.
const crashed = -1

// bareModule runs a module without the engine, which would refuse some requests and rewrite answers.
type bareModule struct {
	t        *testing.T
	runtime  wazero.Runtime
	compiled wazero.CompiledModule
	// instance serves calls until it crashes or has grown, as in the engine.
	instance api.Module
	// peak is the largest size that its memory has had, in bytes.
	peak uint32

	ask     corpus.Ask
	request []byte
	reply   []byte
	answer  []byte
}

func loadBare(t *testing.T, file string) *bareModule {
	t.Helper()
	raw, err := os.ReadFile(file)
	if err != nil {
		t.Fatalf("%v; run make plugins", err)
	}

	m := &bareModule{t: t, runtime: wazero.NewRuntime(t.Context())}
	t.Cleanup(func() { m.runtime.Close(context.Background()) })
	m.compiled, err = m.runtime.CompileModule(t.Context(), raw)
	if err != nil {
		t.Fatal(err)
	}

	wasi_snapshot_preview1.MustInstantiate(t.Context(), m.runtime)
	builders := map[string]wazero.HostModuleBuilder{}
	for _, f := range m.compiled.ImportedFunctions() {
		from, name, _ := f.Import()
		if !strings.HasPrefix(from, "gyrum:") {
			continue
		}
		if builders[from] == nil {
			builders[from] = m.runtime.NewHostModuleBuilder(from)
		}
		builders[from].NewFunctionBuilder().
			WithGoModuleFunction(m.imported(name), f.ParamTypes(), f.ResultTypes()).Export(name)
	}
	for _, b := range builders {
		if _, err := b.Instantiate(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	return m
}

// imported returns a function of the ABI, or else a capability.
func (m *bareModule) imported(name string) api.GoModuleFunc {
	return func(_ context.Context, guest api.Module, args []uint64) {
		at := uint32(args[0])
		switch name {
		case "input":
			guest.Memory().Write(at, m.request)
		case "take":
			guest.Memory().Write(at, m.reply)
		case "output":
			answer, _ := guest.Memory().Read(at, uint32(args[1]))
			m.answer = slices.Clone(answer)
		default:
			request, _ := guest.Memory().Read(at, uint32(args[1]))
			m.reply = m.ask(name, request)
			args[0] = uint64(len(m.reply))
		}
	}
}

func (m *bareModule) call(export string, ask corpus.Ask, request []byte) ([]byte, int32) {
	ctx := m.t.Context()
	if m.instance == nil {
		var err error
		config := wazero.NewModuleConfig().WithStartFunctions("_initialize")
		m.instance, err = m.runtime.InstantiateModule(ctx, m.compiled, config)
		if err != nil {
			m.t.Fatal(err)
		}
	}

	m.ask = ask
	m.request = request
	results, err := m.instance.ExportedFunction(export).Call(ctx, uint64(len(request)))

	size := m.instance.Memory().Size()
	m.peak = max(m.peak, size)
	if err != nil || size > 4<<20 {
		m.instance.Close(ctx)
		m.instance = nil
	}
	if err != nil {
		return nil, crashed
	}
	return m.answer, int32(results[0])
}

// pluginOf returns the phases of a type's two modules.
func pluginOf(observe, apply *bareModule) corpus.Plugin {
	return corpus.Plugin{
		Observe: func(ask corpus.Ask, request []byte) ([]byte, int32) { return observe.call("observe", ask, request) },
		Diff:    func(request []byte) ([]byte, int32) { return observe.call("diff", nil, request) },
		Apply:   func(ask corpus.Ask, request []byte) ([]byte, int32) { return apply.call("apply", ask, request) },
	}
}
