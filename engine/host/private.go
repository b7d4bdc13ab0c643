package host

import (
	"bytes"
	"context"
	"errors"
	"maps"
	"path"
	"slices"
	"strings"
	"sync"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/envfile"
	"gyrum.ai/internal/manifest/placeholder"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/record/state"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/system/secret"
	"gyrum.ai/internal/util/canonical"
)

// The one rule about values: what not every user of the host may read does not leave the host side. A plugin gets the
// words match, differs and absent in its place, and a keyed digest. So it cannot be in a report, the journal, a tape, a
// trace or an error either.
//
// A value is private if its file is: by its mode, its ACL and the directories on the way (package files), by the mode
// that the manifest declares, or because the file holds a secret or may still hold an earlier one.

// hides reports whether the content at a path is private. private is what the host says about the file.
func (r *Reader) hides(p string, private bool) bool {
	return private || r.closedPaths[path.Clean(p)] || r.isOneOf(p, r.closedPaths)
}

// isOneOf reports whether a path leads to one of the places.
func (r *Reader) isOneOf(p string, places map[string]bool) bool {
	if len(places) == 0 {
		return false
	}
	real, err := r.tree.Resolve(p)
	return err == nil && places[real]
}

// notePrivacy records why the content of a resource's path is private whatever the host says.
func (r *Reader) notePrivacy(res *drift.Resource, p string) {
	mode, err := parseMode(res.Text("mode")) // a resource without a mode leaves it to the file
	closed := err == nil && !fsys.EveryoneMay(fsys.Info{Mode: mode}, nil, fsys.MayRead)
	secret := false
	for _, ref := range res.Secrets {
		secret = secret || !r.isKept(ref)
	}
	if !closed && len(res.Secrets) == 0 && len(r.hadSecrets(p)) == 0 && !expands(res) {
		return
	}
	real := r.realPath(p)
	r.closedPaths[p], r.closedPaths[real] = true, true
	if secret {
		r.secretPaths[p], r.secretPaths[real] = true, true
	}
}

// keyed returns the keyed digest of a private content. It is empty if there is no key yet, or if this user may not read
// it. The key is read once, so that all observations of a run agree, also if the first apply makes it in between.
func (r *Reader) keyed(content []byte) string {
	r.keyOnce.Do(func() { r.key, r.hasKey, _ = secret.LoadKey(r.own, r.cfg.StateDir) })
	if !r.hasKey {
		return ""
	}
	return r.key.Digest(content)
}

// newestKey returns the key for digests as soon as there is one. The first apply makes it, and nothing changes it after that.
func (r *Reader) newestKey() (secret.Key, bool, error) {
	if key := r.found.Load(); key != nil {
		return *key, true, nil
	}
	key, ok, err := secret.LoadKey(r.own, r.cfg.StateDir)
	if ok {
		r.found.Store(&key)
	}
	return key, ok, err
}

// watched adds every value that it resolves to the known secrets.
type watched struct {
	Secrets
	r *Reader
}

func (w watched) Resolve(ctx context.Context, ref drift.SecretRef) (secret.Value, error) {
	if w.r.isKept(ref) {
		digest := "hmac-sha256:" + path.Base(ref.Name)
		if content, err := unseal(w.r.own, w.r.cfg.StateDir, digest); err == nil {
			return secret.NewValue(content), nil
		}
		ref.Name = copyPath(w.r.own, w.r.cfg.StateDir, digest)
	}
	v, err := w.Secrets.Resolve(ctx, ref)
	if err == nil && !w.r.isKept(ref) {
		w.r.known.Add(v)
	}
	return v, err
}

// knowSecrets resolves every secret of the host, also of resources that the run leaves out, so that they can be hidden
// in what a program prints. A secret that does not resolve is not known to anybody here.
func (r *Reader) knowSecrets(ctx context.Context) *secret.Known {
	type use struct {
		ref      drift.SecretRef
		isInline bool
	}

	seen := map[use]bool{}
	for _, res := range r.withSecrets {
		for field, ref := range res.Secrets {
			u := use{ref, strings.HasPrefix(field, "secrets.") && expands(res)}
			if seen[u] {
				continue
			}
			seen[u] = true
			if value, err := r.cfg.Secrets.Resolve(ctx, ref); err == nil && u.isInline {
				addEscaped(r.known, value)
			}
		}
	}

	r.formerOnce.Do(func() { r.knowFormerSecrets(ctx) })
	return r.known
}

// secretSet caches the secrets of the host for a pass over many files, until the next check or
// effect.
type secretSet struct {
	mutex sync.Mutex
	known *secret.Known
}

// get returns the cached result of find. A cancelled search is not cached, since it may lack some.
func (s *secretSet) get(ctx context.Context, find func(context.Context) *secret.Known) *secret.Known {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if s.known != nil {
		return s.known
	}

	known := find(ctx)
	if ctx.Err() == nil {
		s.known = known
	}
	return known
}

func (s *secretSet) forget() {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.known = nil
}

// concealed returns an error whose text has none of the known secrets.
func (r *Reader) concealed(err error) error {
	if err == nil {
		return nil
	}
	text := err.Error()
	if hidden := r.known.Hide(text); hidden != text {
		return &fault.Error{Code: fault.Of(err).Code, Text: hidden, Cause: err}
	}
	return err
}

// loadOnce returns the fields that were secrets in an apply, by path. The file there may still have the secret after the manifest has
// changed. A path without fields has had plain text from the catalog since. A user who may not read the list sees no private file either.
func loadOnce(own files.Tree, stateDir string) map[string][]string {
	once := map[string][]string{}
	_, _ = state.SecretPlaces.Read(own, stateDir, &once) // a damaged list is written again by the next apply
	return once
}

// hadSecrets returns the fields that were secrets in the file at a path, by whatever name a manifest knew it.
func (r *Reader) hadSecrets(p string) []string {
	if len(r.onceAt) == 0 {
		return nil
	}
	return r.onceAt[r.realPath(p)]
}

// realPath returns a path without symlinks among its parents, or the path as it is if they cannot be read.
func (r *Reader) realPath(p string) string {
	if real, err := r.tree.Resolve(p); err == nil {
		return real
	}
	return path.Clean(p)
}

// rememberSecrets adds the secret fields of all resources to the list, before the first of them can be written. It clears those of a
// file that has plain text from the catalog.
func (w *Writer) rememberSecrets() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	now := maps.Clone(w.r.once)
	for _, res := range w.r.ordered {
		p := pathOf(res)
		for field, ref := range res.Secrets {
			if strings.HasPrefix(field, "secrets.") {
				field = "content" // it can be anywhere in the file
			}
			if p != "" && bringsSecret(w.r, ref) && !slices.Contains(now[p], field) {
				now[p] = slices.Sorted(slices.Values(append(slices.Clone(now[p]), field)))
			}
		}
		if len(w.r.hadSecrets(p)) == 0 || !hasPlainText(w.r, res) {
			continue
		}
		for name := range now {
			if w.r.realPath(name) == w.r.realPath(p) {
				now[name] = []string{}
			}
		}
	}
	if maps.EqualFunc(now, w.r.once, slices.Equal) {
		return nil
	}
	if err := state.SecretPlaces.WriteWith(w.own, w.r.cfg.StateDir, now, canonical.Marshal); err != nil {
		return errors.Join(fault.New(fault.CodeOf(err), "the list of files with secrets could not be written"), err)
	}
	return nil
}

// bringsSecret reports whether a reference names a secret, or the sealed copy of a file that had one.
func bringsSecret(r *Reader, ref drift.SecretRef) bool {
	if !r.isKept(ref) {
		return true
	}
	_, err := unseal(r.own, r.cfg.StateDir, "hmac-sha256:"+path.Base(ref.Name))
	return err == nil
}

// hasPlainText reports whether a resource declares a whole file without secrets, and the file has exactly that content.
func hasPlainText(r *Reader, res *drift.Resource) bool {
	if len(res.Secrets) > 0 || r.holdsSecret(pathOf(res)) {
		return false
	}
	want, err := plainText(res)
	if err != nil {
		return false
	}
	have, err := r.tree.Read(pathOf(res), maxContent)
	return err == nil && bytes.Equal(have, want)
}

// plainText returns the content that a resource without secrets declares.
func plainText(res *drift.Resource) ([]byte, error) {
	if vars := declaredVars(res); vars != nil {
		return envfile.Write(vars)
	}
	if res.Content == nil {
		return nil, errors.New("it declares no whole content")
	}
	raw, err := res.Content.Open()
	if err != nil || !expands(res) {
		return raw, err
	}
	text, err := placeholder.Expand(string(raw), nil, "") // it may have escaped placeholders
	return []byte(text), err
}

// UnresolvedSecrets returns the references of the declared resources that cannot be resolved, with the reasons.
func (r *Reader) UnresolvedSecrets(ctx context.Context) map[string]error {
	wrong := map[string]error{}
	for _, res := range r.ordered {
		for _, ref := range res.Secrets {
			if _, err := r.cfg.Secrets.Resolve(ctx, ref); err != nil {
				wrong[ref.String()] = err
			}
		}
	}
	return wrong
}

// Hide replaces the secrets of the declared resources in a text.
func (r *Reader) Hide(ctx context.Context, text string) string { return r.knowSecrets(ctx).Hide(text) }
