package plugin

import (
	"bytes"
	"encoding/json"
	"strings"
	"testing"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/canonical"
	"gyrum.ai/internal/util/seed"
	"gyrum.ai/internal/util/tinywasm"
)

// FuzzParseOutside passes arbitrary bytes to parseOutside. It must return, and its memory must be limited by the size
// of the input. A module that passes the check must import only functions, and none that write.
func FuzzParseOutside(f *testing.F) {
	f.Add(tiny(`{"results":[]}`, nil))
	f.Add(tiny("", func(m *tinywasm.Module) { m.Import(moduleWrite, "file_mode", "ii>i"); m.ImportMemory("env", "memory") }))
	f.Add([]byte("\x00asm\x01\x00\x00\x00\x02\xff\xff\xff\xff\x0f"))
	m, err := ParseManifest([]byte(probeManifest))
	if err != nil {
		f.Fatal(err)
	}
	f.Fuzz(func(t *testing.T, raw []byte) {
		shape, err := parseOutside(raw)
		if err != nil {
			return
		}
		if len(shape.imports)+len(shape.exports) > len(raw) {
			t.Fatalf("%d entries out of %d bytes", len(shape.imports)+len(shape.exports), len(raw))
		}
		if checkOutside(shape, m, ObservePhase) != nil {
			return
		}
		for _, im := range shape.imports {
			if im.Module == moduleWrite || im.Kind != "func" {
				t.Fatalf("a module passed that imports %+v", im)
			}
		}
	})
}

// FuzzMessages passes arbitrary bytes to readMessage. Each message that it accepts must be within the limits, and
// writing it again must produce the same bytes.
func FuzzMessages(f *testing.F) {
	for _, m := range []message{{kind: kindLoaded}, {kindAsk, "file_stat", []byte(`{"path":"/a"}`)}, {kind: kindAnswer, body: []byte("{}")}} {
		var b bytes.Buffer
		if err := m.write(&b); err != nil {
			f.Fatal(err)
		}
		f.Add(b.Bytes())
	}
	f.Add([]byte("a\xff\xff\xff\xff\xff\xff\xff\xff"))
	f.Fuzz(func(t *testing.T, raw []byte) {
		const most = 100
		m, err := readMessage(bytes.NewReader(raw), most)
		if err != nil {
			return
		}
		if len(m.word) > maxWord || len(m.body) > most {
			t.Fatalf("it took %d and %d bytes", len(m.word), len(m.body))
		}
		var b bytes.Buffer
		if err := m.write(&b); err != nil || !bytes.HasPrefix(raw, b.Bytes()) {
			t.Errorf("%q is written as %q: %v", raw, b.Bytes(), err)
		}
	})
}

// FuzzAnswers passes arbitrary bytes to the functions that read a guest's answer. Everything that they accept must be
// canonical JSON and have only known verbs and valid codes.
func FuzzAnswers(f *testing.F) {
	f.Add([]byte(`{"results":[{"facts":{},"inputs":["/a"],"observed":{"exists":true},"package_may_start":true},null]}`))
	f.Add([]byte(`{"results":[{"observed":null,"unobservable":{"code":"x","text":"y"}}]}`))
	f.Add([]byte(`{"results":[{"changes":[{"from":"0600","to":"0644","what":"mode"}],"needs":[{"kind":"path","name":"/a","text":"b"}],"params":{},"reason":{"code":"x","text":"y"},"severity":"drift","verb":"write"}]}`))
	f.Add([]byte(`{"error":{"code":"io","text":"y"},"output":{}}`))
	verbs := []drift.Verb{drift.Write}
	f.Fuzz(func(t *testing.T, raw []byte) {
		if failure, err := readError(raw); err == nil && !codePattern().MatchString(failure.Code) {
			t.Errorf("the code %q passed", failure.Code)
		}
		if out, err := readOutput(raw); err == nil && out != nil {
			mustBeCanonical(t, out)
		}
		results, err := readResults(raw)
		if err != nil {
			return
		}
		for _, r := range results {
			if o, err := readObservation(r); err == nil {
				mustBeCanonical(t, o.Observed)
				mustBeCanonical(t, o.Facts)
				if o.Unobservable != nil && o.Observed != nil {
					t.Error("unobservable and observed")
				}
			}
			if d, err := readDecision(r, verbs); err == nil && d != nil {
				mustBeCanonical(t, d.Params)
				if d.Verb != drift.Write && d.Verb != drift.Noop {
					t.Errorf("the verb %q passed", d.Verb)
				}
			}
		}
	})
}

func mustBeCanonical(t *testing.T, raw json.RawMessage) {
	t.Helper()
	if raw == nil {
		return
	}
	if again, err := canonical.Transform(raw); err != nil || string(again) != string(raw) || raw[0] != '{' {
		t.Errorf("not canonical: %s", raw)
	}
}

// FuzzScope passes arbitrary requests to the scope check. A request that it accepts must name the declared path, also
// for JSON readers that ignore case.
func FuzzScope(f *testing.F) {
	for _, r := range []string{`{"path":"/a"}`, `{"id":"probe:/a","path":"/a"}`, `{"path":"/a","path":"/b"}`, `{"Path":"/b","path":"/a"}`, `{"path":"/a/"}`, `{"path":"\u002fa"}`} {
		f.Add([]byte(r))
	}
	view := probeResource("/a").View
	f.Fuzz(func(t *testing.T, request []byte) {
		s := newScope(map[string]Grant{"file_stat": {Scope: []string{"path"}}}, []json.RawMessage{view})
		if s.check("file_stat", request) != nil {
			return
		}
		var loose map[string]any
		if err := json.Unmarshal(request, &loose); err != nil {
			t.Fatal(err)
		}
		var insensitive struct{ Path string }
		if err := json.Unmarshal(request, &insensitive); err != nil || insensitive.Path != "/a" {
			t.Errorf("another reader has %q of %s", insensitive.Path, request)
		}
		if loose["path"] != "/a" || strings.Count(string(request), `"path"`) < 1 {
			t.Errorf("passed: %s", request)
		}
		if s.check("file_mode", request) == nil {
			t.Error("a capability passed that is not granted")
		}
	})
}

// A guest may call every imported function with any arguments. Such a call may stop the guest, but must not crash the
// process or affect the next guest.
func TestAnyArgumentsToAnyImport(t *testing.T) {
	type function struct{ module, name, signature string }
	var all []function
	short := func(s string) string { // converts "(i32, i64) -> i32" to "iI>i", the notation of tinywasm
		s = strings.NewReplacer("(", "", ")", "", ",", "", " ", "", "->", ">", "i32", "i", "i64", "I").Replace(s)
		if !strings.Contains(s, ">") {
			s += ">"
		}
		return s
	}
	for name, s := range callSignatures {
		all = append(all, function{moduleCall, name, short(s)})
	}
	for name, s := range wasiSignatures {
		all = append(all, function{moduleWASI, name, short(s)})
	}
	all = append(all, function{moduleRead, "file_stat", "ii>i"})
	sound := tiny(`{"results":[{"observed":{"sound":true}}]}`, nil)
	values := []string{"0", "1", "2", "8", "65", "65535", "65536", "1073741824", "-1", "-8", "-65536", "2147483647", "-2147483648"}
	random := seed.Rand(t)
	for _, f := range all {
		for range 20 {
			var code strings.Builder
			params, results, _ := strings.Cut(f.signature, ">")
			for _, p := range params {
				op := "i32.const "
				if p == 'I' {
					op = "i64.const "
				}
				code.WriteString(op + values[random.IntN(len(values))] + "\n")
			}
			m := tinywasm.New(1)
			code.WriteString("call " + itoa(m.Import(f.module, f.name, f.signature)) + "\n")
			if results != "" {
				code.WriteString("drop\n")
			}
			output := m.Import(moduleCall, "output", "ii>")
			m.Data(16, `{"results":[{"observed":{"survived":true}}]}`)
			reply := m.Func("i>i", 0, code.String()+"i32.const 16\ni32.const 44\ncall "+itoa(output)+"\ni32.const 0")
			m.Export("observe", reply).Export("diff", reply).Export("_initialize", m.Func(">", 0, ""))
			m.Export("gyrum_abi", m.Func(">i", 0, "i32.const 1")).ExportMemory("memory")
			s := tinyStore(t, m.Bytes(), nil)
			o := observeOne(t, s, &fakeHost{}, probeResource("/a"))[0]
			if o.Unobservable != nil && o.Unobservable.Code != CodeFailed {
				t.Errorf("%s: %+v", f.name, o)
			}
			if u := o.Unobservable; u != nil && strings.Contains(u.Text, "cannot be loaded") {
				t.Fatalf("%s: %s", f.name, u.Text)
			}
			s.Close()
		}
		s := tinyStore(t, sound, nil)
		if o := observeOne(t, s, &fakeHost{}, probeResource("/a"))[0]; string(o.Observed) != `{"sound":true}` {
			t.Fatalf("after %s, the next module fails: %+v", f.name, o.Unobservable)
		}
		s.Close()
	}
}

// FuzzManifest passes arbitrary bytes to ParseManifest. A manifest that it accepts must be accepted again after it was written.
func FuzzManifest(f *testing.F) {
	f.Add([]byte(probeManifest))
	f.Add([]byte(`{"plugin":null}`))
	f.Fuzz(func(t *testing.T, raw []byte) {
		m, err := ParseManifest(raw)
		if err != nil {
			return
		}
		m.Paths()
		again, err := json.Marshal(map[string]*Manifest{"plugin": m})
		if err == nil {
			_, err = ParseManifest(again)
		}
		if err != nil {
			t.Errorf("%s: %v", again, err)
		}
	})
}
