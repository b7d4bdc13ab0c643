package host

import (
	"context"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"gyrum.ai/engine/drift"
	"gyrum.ai/engine/host/fault"
	"gyrum.ai/engine/host/files"
	"gyrum.ai/engine/host/secret"
	"gyrum.ai/engine/internal/placeholder"
	"gyrum.ai/internal/secretdigest"
)

// A scheduled check lacks the secrets that only a controller can decrypt. Every comparison with such a secret passes through withheld,
// which records a keyed digest after an apply, and later finds the text with that digest on the host.

// secretPlace is where the host should have a text that is made from secrets.
type secretPlace struct {
	resource *drift.Resource
	// name tells the texts of one resource apart.
	name string
	// read returns what the host has there, such as the whole file.
	read func() string
	// template is the text with its placeholders, and filter their default filter. template is empty if the text is one secret.
	template, filter string
	// mayBeRespelled is set if the host can be in sync without having the text literally, as in a JSON file.
	mayBeRespelled bool
	// isSource is set if the place only supplies the secret for a comparison elsewhere, so that its absence proves nothing.
	isSource bool
}

func (p secretPlace) key() string { return p.resource.ID + "#" + p.name }

// inFile returns the place for a text in the file of a resource. A file that cannot be read counts as empty here, because the
// comparison itself reports that.
func (r *Reader) inFile(res *drift.Resource, name string) secretPlace {
	return secretPlace{resource: res, name: name, read: func() string {
		content, _ := r.tree.Read(pathOf(res), files.MaxContent)
		return string(content)
	}}
}

func (r *Reader) isWithheld(ref drift.SecretRef) bool {
	return r.cfg.SecretDigests != nil && ref.Provider == "age" && r.cfg.SecretDigests.Withholds(path.Clean(ref.Name))
}

func (r *Reader) hasWithheld(res *drift.Resource) bool {
	for _, ref := range res.Secrets {
		if r.isWithheld(ref) {
			return true
		}
	}
	return false
}

// withheld returns the text to compare a place with. declared and unresolved are the result of resolving its secrets.
//
// If they are withheld, it returns the text from the host if that has the recorded digest, and otherwise a stand-in that differs from
// what the host has. It returns an error if it cannot tell.
func (r *Reader) withheld(ctx context.Context, p secretPlace, declared string, unresolved error) (string, error) {
	if !r.hasWithheld(p.resource) {
		return declared, unresolved
	}
	if unresolved == nil {
		r.recordText(ctx, p, declared)
		return declared, nil
	}
	recorded, key, err := r.recordedText(ctx, p)
	if err != nil {
		return "", err
	}
	template, _ := placeholder.Parse(p.template) // the apply has expanded it
	prefix := ""
	if len(template.Uses) > 0 {
		prefix = template.Uses[0].Before
	}
	text, found, err := recorded.Find(p.read(), prefix, template.Rest, key.Digest)
	switch {
	case err != nil:
		return "", cannotCompare(err.Error())
	case found:
		return text, nil
	case p.isSource:
		return "", cannotCompare("only its server could confirm it, and no managed file has it")
	case p.mayBeRespelled && !recorded.WasInPlace:
		return "", cannotCompare("its file did not have the text literally after the last apply")
	}
	// Nobody can write this value without the key. It begins like a password hash.
	standIn := "$" + strings.TrimPrefix(key.Digest([]byte(p.key())), "hmac-sha256:")
	if p.template == "" {
		return standIn, nil
	}
	values := map[string]string{}
	for _, use := range template.Uses {
		values[use.Name] = standIn[1:]
	}
	return placeholder.Expand(p.template, values, p.filter)
}

// withheldValue is withheld for a place that holds one secret. exact keeps a final line end, which a variable drops.
func (r *Reader) withheldValue(ctx context.Context, p secretPlace, ref drift.SecretRef, exact bool) (secret.Value, error) {
	value, err := r.cfg.Secrets.Resolve(ctx, ref)
	if !r.isWithheld(ref) {
		return value, err
	}
	declared := value.Variable()
	if exact {
		declared = string(value.Bytes())
	}
	text, unknown := r.withheld(ctx, p, declared, err)
	if err == nil || unknown != nil {
		return value, unknown
	}
	if !exact {
		text += "\r\n" // Variable removes exactly this
	}
	value = secret.NewValue([]byte(text))
	r.known.Add(value)
	return value, nil
}

// credential resolves a secret that is presented to a server, such as the password of a database user. If it is withheld, it is taken
// from a managed file that has it, such as the configuration of the database's client.
func (r *Reader) credential(ctx context.Context, ref drift.SecretRef) (secret.Value, error) {
	alone := &drift.Resource{ID: ref.String(), Secrets: map[string]drift.SecretRef{"value": ref}}
	place := secretPlace{resource: alone, isSource: true, read: func() string {
		var contents strings.Builder
		for _, res := range r.ordered {
			usesIt := slices.Contains(slices.Collect(maps.Values(res.Secrets)), ref)
			if usesIt && pathOf(res) != "" {
				contents.WriteString(r.inFile(res, "").read())
			}
		}
		return contents.String()
	}}
	return r.withheldValue(ctx, place, ref, false)
}

func cannotCompare(why string) error {
	return fault.New(fault.SecretUnresolved, "its secret cannot be compared on the host, because %s; gyrum ssh check compares it", why)
}

// recordText records the digest of a text, if digests are being recorded. If that fails, the text is unknown to later checks.
func (r *Reader) recordText(ctx context.Context, p secretPlace, text string) {
	if !r.cfg.SecretDigests.IsRecording() {
		return
	}
	key, hasKey, _ := r.newestKey()
	if !hasKey {
		return
	}
	r.recordSecrets(ctx, key)
	premises, err := r.premises(ctx, p.resource, key)
	if err != nil {
		return
	}
	r.cfg.SecretDigests.Record(p.key(), secretdigest.Text{
		Digest:     key.Digest([]byte(text)),
		Length:     len(text),
		Premises:   premises,
		WasInPlace: strings.Contains(p.read(), text),
	})
}

// recordedText returns what the last apply recorded for a place, unless that has become meaningless.
func (r *Reader) recordedText(ctx context.Context, p secretPlace) (secretdigest.Text, secret.Key, error) {
	recorded, isRecorded := r.cfg.SecretDigests.Lookup(p.key())
	key, hasKey, err := r.newestKey()
	if err != nil {
		return recorded, key, err
	}
	if !hasKey {
		return recorded, key, cannotCompare("the host's key for digests is gone")
	}
	premises, err := r.premises(ctx, p.resource, key)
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
func (r *Reader) premises(ctx context.Context, res *drift.Resource, key secret.Key) (string, error) {
	hash := key.NewHash()
	for _, field := range slices.Sorted(maps.Keys(res.Secrets)) {
		ref := res.Secrets[field]
		isComparedAlone := !strings.HasPrefix(field, "secrets.")
		if isComparedAlone || r.isWithheld(ref) {
			continue
		}
		value, err := r.cfg.Secrets.Resolve(ctx, ref)
		if err != nil {
			return "", err
		}
		fmt.Fprintf(hash, "%q %q\n", field, value.Bytes())
	}
	return secret.Sum(hash), nil
}

// RecordVerifier records the salted hash that a server stores for a resource's password, after it has been found to match.
func (r liveReader) RecordVerifier(ctx context.Context, res *drift.Resource, verifier string) {
	if r.hasWithheld(res) {
		r.recordText(ctx, secretPlace{resource: res, name: "verifier", read: func() string { return verifier }}, verifier)
	}
}

// CheckVerifier returns nil if the password is withheld and the server still stores the recorded hash. Otherwise it returns why the
// password is unknown: another hash may be that of the same password with a new salt.
func (r liveReader) CheckVerifier(ctx context.Context, res *drift.Resource, verifier string, unresolved error) error {
	if !r.hasWithheld(res) {
		return unresolved
	}
	recorded, key, err := r.recordedText(ctx, secretPlace{resource: res, name: "verifier"})
	if err != nil {
		return err
	}
	if key.Digest([]byte(verifier)) != recorded.Digest {
		return cannotCompare("the password has been set or removed since the last apply")
	}
	return nil
}
