// Package withheld lets a scheduled check compare secrets that only a controller can decrypt. Every comparison with such a secret passes
// through Secrets.Text, which records a keyed digest after an apply, and later finds the text with that digest on the host.
package withheld

import (
	"context"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"sync/atomic"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/manifest/declares"
	"gyrum.ai/internal/manifest/placeholder"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/secret"
)

// Host is what Secrets needs of engine/host.
type Host interface {
	Resources() []*drift.Resource
	// ResourceTree reaches the paths that a resource may declare.
	ResourceTree() files.Tree
	ResolveSecret(ctx context.Context, ref drift.SecretRef) (secret.Value, error)
	// DigestKey returns the key for digests, and false if there is none yet.
	DigestKey() (secret.Key, bool, error)
}

// Secrets are the withheld secrets of one run.
type Secrets struct {
	host    Host
	digests *Digests
	known   *secret.Known
	// secretsRecorded is set once recordSecrets has begun.
	secretsRecorded atomic.Bool
}

// New returns the withheld secrets of a host. digests is nil if there are none. The values that are found on the host are added to known.
func New(host Host, digests *Digests, known *secret.Known) *Secrets {
	return &Secrets{host: host, digests: digests, known: known}
}

// Place is where the host should have a text that is made from secrets.
type Place struct {
	Resource *drift.Resource
	// Name tells the texts of one resource apart.
	Name string
	// Read returns what the host has there, such as the whole file.
	Read func() string
	// Template is the text with its placeholders, and Filter their default filter. Template is empty if the text is one secret.
	Template, Filter string
	// MayBeRespelled is set if the host can be in sync without having the text literally, as in a JSON file.
	MayBeRespelled bool
	// isSource is set if the place only supplies the secret for a comparison elsewhere, so that its absence proves nothing.
	isSource bool
}

func (p Place) key() string { return p.Resource.ID + "#" + p.Name }

// InFile returns the place for a text in the file of a resource. A file that cannot be read counts as empty here, because the
// comparison itself reports that.
func (s *Secrets) InFile(res *drift.Resource, name string) Place {
	return Place{Resource: res, Name: name, Read: func() string {
		content, err := s.host.ResourceTree().Read(declares.Path(res), files.MaxContent)
		if err != nil {
			return ""
		}
		return string(content)
	}}
}

func (s *Secrets) isWithheld(ref drift.SecretRef) bool {
	return s.digests != nil && ref.Provider == "age" && s.digests.Withholds(path.Clean(ref.Name))
}

// AnyOf reports whether a secret of a resource is withheld.
func (s *Secrets) AnyOf(res *drift.Resource) bool {
	for _, ref := range res.Secrets {
		if s.isWithheld(ref) {
			return true
		}
	}
	return false
}

// Text returns the text to compare a place with. declared and unresolved are the result of resolving its secrets.
//
// If they are withheld, it returns the text from the host if that has the recorded digest, and otherwise a stand-in that differs from
// what the host has. It returns an error if it cannot tell.
func (s *Secrets) Text(ctx context.Context, p Place, declared string, unresolved error) (string, error) {
	if !s.AnyOf(p.Resource) {
		return declared, unresolved
	}
	if unresolved == nil {
		s.recordText(ctx, p, declared)
		return declared, nil
	}
	recorded, key, err := s.recordedText(ctx, p)
	if err != nil {
		return "", err
	}
	template, err := placeholder.Parse(p.Template)
	if err != nil {
		return "", cannotCompare(err.Error())
	}
	prefix := ""
	if len(template.Uses) > 0 {
		prefix = template.Uses[0].Before
	}
	text, found, err := recorded.Find(p.Read(), prefix, template.Rest, key.Digest)
	switch {
	case err != nil:
		return "", cannotCompare(err.Error())
	case found:
		return text, nil
	case p.isSource:
		return "", cannotCompare("only its server could confirm it, and no managed file has it")
	case p.MayBeRespelled && !recorded.WasInPlace:
		return "", cannotCompare("its file did not have the text literally after the last apply")
	}
	// Nobody can write this value without the key. It begins like a password hash.
	standIn := "$" + strings.TrimPrefix(key.Digest([]byte(p.key())), "hmac-sha256:")
	if p.Template == "" {
		return standIn, nil
	}
	values := map[string]string{}
	for _, use := range template.Uses {
		values[use.Name] = standIn[1:]
	}
	return placeholder.Expand(p.Template, values, p.Filter)
}

// Value is Text for a place that holds one secret. exact keeps a final line end, which a variable drops.
func (s *Secrets) Value(ctx context.Context, p Place, ref drift.SecretRef, exact bool) (secret.Value, error) {
	value, err := s.host.ResolveSecret(ctx, ref)
	if !s.isWithheld(ref) {
		return value, err
	}
	declared := value.Variable()
	if exact {
		declared = string(value.Bytes())
	}
	text, unknown := s.Text(ctx, p, declared, err)
	if err == nil || unknown != nil {
		return value, unknown
	}
	if !exact {
		text += "\r\n" // Variable removes exactly this
	}
	value = secret.NewValue([]byte(text))
	s.known.Add(value)
	return value, nil
}

// Credential resolves a secret that is presented to a server, such as the password of a database user. If it is withheld, it is taken
// from a managed file that has it, such as the configuration of the database's client.
func (s *Secrets) Credential(ctx context.Context, ref drift.SecretRef) (secret.Value, error) {
	alone := &drift.Resource{ID: ref.String(), Secrets: map[string]drift.SecretRef{"value": ref}}
	place := Place{Resource: alone, isSource: true, Read: func() string {
		var contents strings.Builder
		for _, res := range s.host.Resources() {
			usesIt := slices.Contains(slices.Collect(maps.Values(res.Secrets)), ref)
			if usesIt && declares.Path(res) != "" {
				contents.WriteString(s.InFile(res, "").Read())
			}
		}
		return contents.String()
	}}
	return s.Value(ctx, place, ref, false)
}

func cannotCompare(why string) error {
	return fault.New(fault.SecretUnresolved, "its secret cannot be compared on the host, because %s; gyrum ssh check compares it", why)
}

// recordText records the digest of a text, if digests are being recorded. If that fails, the text is unknown to later checks.
func (s *Secrets) recordText(ctx context.Context, p Place, text string) {
	if !s.digests.IsRecording() {
		return
	}
	key, hasKey, err := s.host.DigestKey()
	if err != nil || !hasKey {
		return
	}
	s.recordSecrets(ctx, key)
	premises, err := s.premises(ctx, p.Resource, key)
	if err != nil {
		return
	}
	s.digests.Record(p.key(), DigestedText{
		Digest:     key.Digest([]byte(text)),
		Length:     len(text),
		Premises:   premises,
		WasInPlace: strings.Contains(p.Read(), text),
	})
}

// recordedText returns what the last apply recorded for a place, unless that has become meaningless.
func (s *Secrets) recordedText(ctx context.Context, p Place) (DigestedText, secret.Key, error) {
	recorded, isRecorded := s.digests.Lookup(p.key())
	key, hasKey, err := s.host.DigestKey()
	if err != nil {
		return recorded, key, err
	}
	if !hasKey {
		return recorded, key, cannotCompare("the host's key for digests is gone")
	}
	premises, err := s.premises(ctx, p.Resource, key)
	switch {
	case err != nil:
		return recorded, key, err
	case !isRecorded:
		return recorded, key, cannotCompare("the last apply recorded no digest of it")
	case premises != recorded.Premises:
		return recorded, key, cannotCompare("another secret of the resource, or the host's key for digests, has changed since the last apply")
	}
	return recorded, key, nil
}

// premises returns the keyed digest of those secrets of a resource that the host resolves itself.
func (s *Secrets) premises(ctx context.Context, res *drift.Resource, key secret.Key) (string, error) {
	hash := key.NewHash()
	for _, field := range slices.Sorted(maps.Keys(res.Secrets)) {
		ref := res.Secrets[field]
		isComparedAlone := !strings.HasPrefix(field, "secrets.") && !declares.SecretTemplate(res)
		if isComparedAlone || s.isWithheld(ref) {
			continue
		}
		value, err := s.host.ResolveSecret(ctx, ref)
		if err != nil {
			return "", err
		}
		fmt.Fprintf(hash, "%q %q\n", field, value.Bytes())
	}
	return secret.Sum(hash), nil
}

// RecordVerifier records the salted hash that a server stores for a resource's password, after it has been found to match.
func (s *Secrets) RecordVerifier(ctx context.Context, res *drift.Resource, verifier string) {
	if s.AnyOf(res) {
		s.recordText(ctx, Place{Resource: res, Name: "verifier", Read: func() string { return verifier }}, verifier)
	}
}

// CheckVerifier returns nil if the password is withheld and the server still stores the recorded hash. Otherwise it returns why the
// password is unknown: another hash may be that of the same password with a new salt.
func (s *Secrets) CheckVerifier(ctx context.Context, res *drift.Resource, verifier string, unresolved error) error {
	if !s.AnyOf(res) {
		return unresolved
	}
	recorded, key, err := s.recordedText(ctx, Place{Resource: res, Name: "verifier"})
	if err != nil {
		return err
	}
	if key.Digest([]byte(verifier)) != recorded.Digest {
		return cannotCompare("the password has been set or removed since the last apply")
	}
	return nil
}
