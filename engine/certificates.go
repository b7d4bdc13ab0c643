package engine

import (
	"context"
	"crypto/x509"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"gyrum.ai/engine/drift"
	"gyrum.ai/engine/host/files"
	"gyrum.ai/engine/plan"
	"gyrum.ai/internal/certfile"
)

// guardCertificates is like plan.Options.Guard. It refuses to replace a valid certificate with an
// expired one, and to replace the key of that valid certificate.
func (e *Engine) guardCertificates(ctx context.Context, actions map[string]drift.Verb) (ids []string, why string) {
	var reasons, protected []string
	pairs := map[string]string{}
	for _, id := range slices.Sorted(maps.Keys(actions)) {
		r, _ := e.Resource(id)
		if actions[id] != drift.Write || !declaresContent(&r) {
			continue
		}

		raw := e.smallFile(r.Text("path"))
		pairs[id] = certfile.Pair(raw)
		present := certfile.OfServer(raw)
		if present == nil || e.now().After(present.NotAfter) {
			continue
		}

		expired := e.expiredCertificate(ctx, &r)
		if expired != nil {
			ids = append(ids, id)
			protected = append(protected, pairs[id])
			const reason = "the catalog's certificate for %s expired on %s, and the host's is valid"
			reasons = append(reasons, fmt.Sprintf(reason, r.Text("path"), expired.NotAfter.Format(time.DateOnly)))
		}
	}
	if len(ids) == 0 {
		return nil, ""
	}

	for id, pair := range pairs {
		if pair != "" && slices.Contains(protected, pair) {
			ids = append(ids, id)
		}
	}
	const advice = "; renew the catalog's, or add once: true to the certificate and its key if the host renews them"
	return ids, strings.Join(reasons, "; ") + advice
}

// certificateWarnings returns the warning about a step that writes an expired certificate.
func (e *Engine) certificateWarnings(ctx context.Context, s *plan.Step) []drift.Reason {
	r := &s.Resource
	mayBeCertificate := r.Enables("once") || certfile.HasUsualName(r.Text("path"))
	if !s.Acts() || s.Decision.Verb != drift.Write || !mayBeCertificate {
		return nil
	}

	expired := e.expiredCertificate(ctx, r)
	if expired == nil {
		return nil
	}
	text := "this certificate expired on " + expired.NotAfter.Format(time.DateOnly) +
		"; restore or renew it afterwards, and reload the services that use it"
	return []drift.Reason{{Code: "certificate-expired", Text: text}}
}

// expiredCertificate returns the certificate that a resource declares if it has expired, or nil.
func (e *Engine) expiredCertificate(ctx context.Context, r *drift.Resource) *x509.Certificate {
	certificate := certfile.OfServer(e.smallContent(ctx, r))
	if certificate == nil || e.now().Before(certificate.NotAfter) {
		return nil
	}
	return certificate
}

// smallContent returns the content that a resource declares. It returns nil if that is large or
// cannot be read, which the resource's own item reports.
func (e *Engine) smallContent(ctx context.Context, r *drift.Resource) (raw []byte) {
	ref, isSecret := r.Secrets["content"]
	switch {
	case isSecret:
		value, _ := e.Secret(ctx, ref)
		raw = value.Bytes()
	case r.Content != nil && r.Content.Size <= certfile.MaxSize:
		raw, _ = r.Content.Open()
	}
	return raw
}

// smallFile is like smallContent for what the host has at a path, or where a link there leads.
func (e *Engine) smallFile(path string) []byte {
	tree := files.Own(e.machine.Reading().FS)
	_, real, err := tree.Follow(path)
	if err != nil {
		return nil
	}

	raw, _ := tree.Read(real, certfile.MaxSize)
	return raw
}
