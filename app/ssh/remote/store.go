package remote

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"time"

	"gyrum.ai/app/agent/schedule"
	"gyrum.ai/engine/journal"
	"gyrum.ai/engine/undo"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/state"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/util/advice"
	"gyrum.ai/internal/util/atomicfile"
)

// Programs and catalogs are directories named by digest. Whoever uses one holds a shared lock on it.
const (
	programPrefix = "gyrum-"
	catalogPrefix = "catalog-"
	partPrefix    = "gyrum-part-"
	// keptPrograms lets two operators with different versions take turns without uploads.
	keptPrograms = 2
)

type entry struct {
	path     string
	modified time.Time
}

// entries lists the names with a prefix in a directory, the newest first.
func entries(dir, prefix string) (all []entry) {
	found, _ := os.ReadDir(dir)
	for _, e := range found {
		if !strings.HasPrefix(e.Name(), prefix) {
			continue
		}
		if info, err := e.Info(); err == nil {
			all = append(all, entry{filepath.Join(dir, e.Name()), info.ModTime()})
		}
	}
	slices.SortFunc(all, func(a, b entry) int { return b.modified.Compare(a.modified) })
	return all
}

func (s *Server) programDir() string { return filepath.Dir(filepath.Dir(s.Self)) }

// programs lists the uploaded programs. Their directory may hold other things too.
func (s *Server) programs() []entry {
	named := regexp.MustCompile("/" + programPrefix + "[0-9a-f]{64}$")
	return slices.DeleteFunc(entries(s.programDir(), programPrefix), func(e entry) bool { return !named.MatchString(e.path) })
}

func (s *Server) parts() []entry {
	return append(entries(s.programDir(), partPrefix), entries(s.dataDir(), partPrefix)...)
}

func (s *Server) openStore() error {
	if err := journal.Prepare(fsys.System("/"), s.StateDir); err != nil {
		return err
	}
	own := filepath.Dir(s.Self)
	return errors.Join(os.MkdirAll(s.dataDir(), 0o700), s.hold(own), os.Chtimes(own, time.Time{}, time.Now()))
}

// hold keeps a directory from being discarded until release.
func (s *Server) hold(dir string) error {
	f, err := state.Lock(dir, state.Shared)
	if err != nil {
		return err
	}
	s.held = append(s.held, f)
	_, err = os.Stat(dir) // it may have been discarded before the lock was granted
	return err
}

func (s *Server) release() {
	for _, f := range s.held {
		f.Close()
	}
	s.held = nil
}

// discard deletes a directory unless it is held. No half of it ever remains under its name.
func discard(dir string) error {
	f, err := os.Open(dir)
	if err != nil {
		return os.RemoveAll(dir)
	}
	defer f.Close()
	if state.LockFile(f, state.Exclusive|state.NoWait) != nil {
		return fmt.Errorf("%s is in use; try again later", dir)
	}
	trash := filepath.Join(filepath.Dir(dir), partPrefix+rand.Text())
	return errors.Join(os.Rename(dir, trash), os.RemoveAll(trash))
}

// prunePrograms deletes old programs and abandoned uploads. What it cannot delete is left for the next login.
func (s *Server) prunePrograms() {
	for _, e := range s.parts() {
		if time.Since(e.modified) > time.Hour {
			_ = discard(e.path)
		}
	}
	for i, e := range s.programs() {
		if i >= keptPrograms && !undo.Needs(e.path) {
			_ = discard(e.path)
		}
	}
}

// remove deletes programs, catalogs, the timer of the scheduled check and the cache. The journal stays.
func (s *Server) remove(ctx context.Context, host advice.Remote, scheduled schedule.Host) (*Reply, error) {
	if slices.ContainsFunc(s.jobs(), func(j Job) bool { return j.Reply == nil }) {
		return &Reply{Exit: drift.ExitLocked, Stderr: "nothing was removed: an apply is running"}, nil
	}
	if slices.ContainsFunc(s.programs(), func(e entry) bool { return undo.Needs(e.path) }) {
		return &Reply{Exit: drift.ExitRefused, Stderr: "nothing was removed: the undo of an unconfirmed apply needs the program; " +
			"run " + host.Command("confirm") + " or " + host.Command("confirm", "--undo") + " first"}, nil
	}
	removed := "removed the uploaded programs and catalogs"
	if scheduled.HasUnits() {
		removed += ", and the timer of the scheduled check"
	}
	if err := scheduled.Remove(ctx); err != nil {
		return nil, err
	}
	s.release()
	for _, e := range slices.Concat(s.programs(), s.parts(), entries(s.dataDir(), catalogPrefix)) {
		if err := discard(e.path); err != nil {
			return nil, err
		}
	}
	for _, e := range entries(s.CacheDir, "") {
		if err := os.RemoveAll(e.path); err != nil {
			return nil, err
		}
	}
	for _, dir := range []string{s.CacheDir, s.dataDir(), s.StateDir} {
		_ = syscall.Rmdir(dir) // only if it is empty
	}
	return &Reply{Stdout: removed}, nil
}

// receiveCatalog returns a directory with these files. It asks only for those that the host's previous catalog lacks.
func (s *Server) receiveCatalog(host string, digests map[string]string) (string, error) {
	listing, _ := json.Marshal(digests) // it has only strings
	prefix := catalogPrefix + filepath.Base(host) + "."
	dir := filepath.Join(s.dataDir(), prefix+digestOf(listing))
	if s.hold(dir) == nil {
		return dir, s.fill(dir, digests, nil) // repairs what a power cut or an editor did
	}
	part, err := os.MkdirTemp(s.dataDir(), partPrefix)
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(part)
	previous := entries(s.dataDir(), prefix)
	if err := errors.Join(s.hold(part), s.fill(part, digests, previous)); err != nil {
		return "", err
	}
	if err := os.Rename(part, dir); err != nil && s.hold(dir) != nil { // another login may have stored the same catalog
		return "", err
	}
	for _, e := range previous {
		_ = discard(e.path) // one that is in use goes with the next change
	}
	return dir, nil
}

// LastCatalog returns the newest catalog that a controller has stored on this host, or "" if this program was not uploaded by one.
func LastCatalog(stateDir string) string {
	self, _ := os.Executable()
	stored := entries((&Server{StateDir: stateDir}).dataDir(), catalogPrefix)
	if len(stored) == 0 || !strings.HasPrefix(filepath.Base(filepath.Dir(self)), programPrefix) {
		return ""
	}
	return stored[0].path
}

func hasDigest(path, want string) bool {
	digest, err := digestOfFile(path)
	return err == nil && digest == want
}

func (s *Server) fill(dir string, digests map[string]string, previous []entry) error {
	var need []string
	for _, name := range slices.Sorted(maps.Keys(digests)) {
		if !filepath.IsLocal(name) {
			return fmt.Errorf("%q is outside the catalog", name)
		}
		path := dir + "/" + name
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			return err
		}
		reuse := func(e entry) bool {
			old := filepath.Join(e.path, name)
			return hasDigest(old, digests[name]) && os.Link(old, path) == nil
		}
		if !strings.HasSuffix(name, "/") && !hasDigest(path, digests[name]) && !slices.ContainsFunc(previous, reuse) {
			need = append(need, name)
		}
	}
	if len(need) == 0 {
		return nil
	}
	if err := s.send(message{Need: need}); err != nil {
		return err
	}
	for _, name := range need {
		if err := s.receiveFile(filepath.Join(dir, name), s.dataDir(), digests[name], 0o600); err != nil {
			return err
		}
	}
	return nil
}

func (s *Server) receiveLink(digest string) error {
	path := filepath.Join(filepath.Dir(s.Self), linkName)
	if digest == "" || hasDigest(path, digest) {
		return nil
	}
	if err := s.send(message{NeedLink: true}); err != nil {
		return err
	}
	return s.receiveFile(path, s.programDir(), digest, 0o755)
}

// receiveFile stores the next input at path. The temporary file is in scratch, where a leftover cannot become part of a catalog. Nothing is
// synced, because each login verifies the digests.
func (s *Server) receiveFile(path, scratch, digest string, mode os.FileMode) error {
	err := atomicfile.Stream(path, atomicfile.Options{Temp: filepath.Join(scratch, partPrefix), Mode: mode, Exact: true, Cache: true}, func(w io.Writer) error {
		hash := sha256.New()
		if err := unseal(io.MultiWriter(w, hash), s.in, s.key); err != nil || hex.EncodeToString(hash.Sum(nil)) == digest {
			return err
		}
		return errors.New("it arrived with the wrong SHA-256 digest")
	})
	if err != nil {
		return fmt.Errorf("cannot store %s: %w", path, err)
	}
	return nil
}
