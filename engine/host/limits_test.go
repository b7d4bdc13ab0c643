package host_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"gyrum.ai/engine/host"
	"gyrum.ai/engine/host/account"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/util/poll"
)

// measured is the kernel's file system. It counts the bytes that are read from files.
type measured struct {
	fsys.ReadFS
	read *atomic.Int64
	// endless replaces the content of every file. Its size stays as it is, like that of a file in /proc.
	endless bool
}

func (m measured) Root() (fsys.ReadDir, error) {
	d, err := m.ReadFS.Root()
	return measuredDir{d, m}, err
}

type measuredDir struct {
	fsys.ReadDir
	of measured
}

func (d measuredDir) OpenDir(name string) (fsys.ReadDir, error) {
	sub, err := d.ReadDir.OpenDir(name)
	return measuredDir{sub, d.of}, err
}

func (d measuredDir) Open(name string) (fsys.OpenFile, error) {
	f, err := d.ReadDir.Open(name)
	return measuredFile{f, d.of}, err
}

type measuredFile struct {
	fsys.OpenFile
	of measured
}

func (f measuredFile) Read(p []byte) (n int, err error) {
	if f.of.endless {
		n = copy(p, strings.Repeat("A=\n", 1+len(p)/3))
	} else {
		n, err = f.OpenFile.Read(p)
	}
	f.of.read.Add(int64(n))
	return n, err
}

// onKernel returns a reader for resources on the kernel's file system.
func onKernel(fs fsys.ReadFS, resources ...drift.Resource) *host.Reader {
	return host.NewReader(host.ReadConfig{
		FS: fs, Self: uint32(os.Geteuid()), StateDir: "/nowhere", Secrets: vault{"file:/s": "abc"}, Packages: packageLog{}, Units: &unitLog{},
		Accounts: account.New(files.Tree{FS: fsys.System("/")}, account.Getent),
	}, resources)
}

// A user can make a file of any size, and a file can have more in it than it says. No question reads it to its end.
func TestNoFileIsReadWithoutALimit(t *testing.T) {
	dir, err := filepath.EvalSymlinks(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	if err := os.Chmod(filepath.Dir(dir), 0o755); err != nil { // so that the content is not private
		t.Fatal(err)
	}
	sparse, empty := filepath.Join(dir, "sparse"), filepath.Join(dir, "empty")
	for name, size := range map[string]int64{sparse: 1 << 40, empty: 0} {
		if err := errors.Join(os.WriteFile(name, nil, 0o644), os.Truncate(name, size)); err != nil {
			t.Fatal(err)
		}
	}
	for _, c := range []struct {
		name, path string
		endless    bool
		most       int64
	}{
		{"a sparse file of 1 TiB", sparse, false, 0},
		{"a file without size or end", empty, true, files.MaxContent + 1},
	} {
		var read atomic.Int64
		record := func(typ, more string) drift.Resource {
			return declare(fmt.Sprintf(`{"id":"%s:%s","path":%q,"type":%q,%s}`, typ, c.path, c.path, typ, more))
		}
		secret := record("file", `"content":{"secret_ref":"file:/s"}`)
		r := onKernel(measured{fsys.ReadOnly(fsys.System("/")), &read, c.endless},
			record("plain", `"content":"x"`), record("env", `"vars":{"A":""}`), record("line", `"line":"x"`))
		private := onKernel(measured{fsys.ReadOnly(fsys.System("/")), &read, c.endless}, secret)
		ask := func(r *host.Reader, capability, request, want string) {
			t.Helper()
			read.Store(0)
			reply, err := r.Ask(t.Context(), capability, []byte(request))
			if err != nil || !strings.Contains(string(reply), want) {
				t.Errorf("%s, %s: got %.300s, %v; want %s", c.name, capability, reply, err, want)
			}
			if n := read.Load(); n > c.most {
				t.Errorf("%s, %s: %d bytes were read", c.name, capability, n)
			}
		}
		ask(r, "file_digest", fmt.Sprintf(`{"path":%q}`, c.path), `"too_large":true`)
		ask(r, "content_matches", fmt.Sprintf(`{"id":"plain:%s"}`, c.path), `"differs"`)
		ask(r, "env_file", fmt.Sprintf(`{"id":"env:%s"}`, c.path), `more than 2 MiB`)
		ask(r, "line_state", fmt.Sprintf(`{"id":"line:%s"}`, c.path), `"too_large":true`)
		ask(private, "content_matches", fmt.Sprintf(`{"id":"file:%s"}`, c.path), `"differs"`)
		custom := func(more string) *host.Reader {
			res := record("x_own", more)
			res.CustomTraits = &drift.Traits{}
			return onKernel(measured{fsys.ReadOnly(fsys.System("/")), &read, c.endless}, res)
		}
		// A custom plugin that ignores the flag must not get the reply for an empty file, unless it removes the file anyway.
		byPath, byID := fmt.Sprintf(`{"path":%q}`, c.path), fmt.Sprintf(`{"id":"x_own:%s"}`, c.path)
		ask(custom(`"state":"present"`), "file_digest", byPath, `"error"`)
		ask(custom(`"state":"absent"`), "file_digest", byPath, `"too_large":true`)
		ask(custom(`"vars":{}`), "env_file", byID, `"error"`)
		ask(custom(`"line":"x","state":"absent"`), "line_state", byID, `"error"`)
		read.Store(0)
		if fact, err := r.InspectInput(c.path); err != nil || !fact.Exists || fact.Digest != "" || fact.MTime == 0 || read.Load() > c.most {
			t.Errorf("%s, as an input of a unit: %+v, %v, %d bytes were read", c.name, fact, err, read.Load())
		}
	}
}

// hanging is a file system whose server goes when hangs is set: then no call returns.
type hanging struct {
	fsys.ReadFS
	hangs *atomic.Bool
	calls chan struct{}
}

func (h hanging) Root() (fsys.ReadDir, error) {
	if h.hangs.Load() {
		h.calls <- struct{}{}
		select {}
	}
	return h.ReadFS.Root()
}

// A run that is told to stop does not wait for the file system.
func TestAQuestionEndsWithItsContext(t *testing.T) {
	h := hanging{fsys.System("/"), new(atomic.Bool), make(chan struct{})}
	r := onKernel(h)
	h.hangs.Store(true)
	ctx, cancel := context.WithCancel(t.Context())
	go func() {
		<-h.calls
		cancel()
	}()
	ended := make(chan error, 1)
	go func() {
		_, err := r.Ask(ctx, "file_stat", []byte(`{"path":"/a"}`))
		ended <- err
	}()
	select {
	case err := <-ended:
		if !errors.Is(err, context.Canceled) {
			t.Errorf("got %v", err)
		}
	case <-time.After(poll.Limit):
		t.Error("it still waits for the file system")
	}
}
