package engine

import (
	"context"
	"crypto/x509"
	"fmt"
	"maps"
	"slices"
	"time"

	"gyrum.ai/engine/plan"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/certfile"
	"gyrum.ai/internal/manifest/declares"
	"gyrum.ai/internal/system/files"
)

// guardCertificates is like plan.Options.Guard. It refuses to replace a valid certificate whose
// declaration has expired, and to replace its key, even if the selection leaves the certificate out.
func (e *Engine) guardCertificates(ctx context.Context, actions map[string]drift.Verb) (ids []string, why string) {
	writes := slices.Contains(slices.Collect(maps.Values(actions)), drift.Write)
	if !writes || !e.mayDeclareExpired(ctx) {
		return nil, ""
	}

	replaced := map[string][]string{} // by certfile.Pair
	for _, id := range slices.Sorted(maps.Keys(actions)) {
		r, _ := e.Resource(id)
		if actions[id] == drift.Write && declares.WholeContent(&r) {
			pair := certfile.Pair(e.smallFile(r.Text("path")))
			replaced[pair] = append(replaced[pair], id)
		}
	}
	delete(replaced, "")
	if len(replaced) == 0 {
		return nil, ""
	}

	for i := range e.target.Resources {
		r := &e.target.Resources[i]
		if !declares.WholeContent(r) {
			continue
		}
		raw := e.smallFile(r.Text("path"))
		protected := replaced[certfile.Pair(raw)]
		if len(protected) == 0 || !e.isValidCertificate(raw) {
			continue
		}

		expired := e.expiredCertificate(ctx, r)
		if expired != nil {
			ids = append(ids, protected...)
			why += fmt.Sprintf("the catalog's certificate for %s expired on %s, and the host's is valid; ",
				r.Text("path"), expired.NotAfter.Format(time.DateOnly))
		}
	}
	if why == "" {
		return nil, ""
	}
	return ids, why + "renew the catalog's, or add once: true to the certificate and its key if the host renews them"
}

// mayDeclareExpired reports whether the catalog may have an expired certificate. It reads neither
// the host nor a secret.
func (e *Engine) mayDeclareExpired(ctx context.Context) bool {
	for i := range e.target.Resources {
		r := &e.target.Resources[i]
		_, isSecret := r.Secrets["content"]
		if declares.WholeContent(r) && (isSecret || e.expiredCertificate(ctx, r) != nil) {
			return true
		}
	}
	return false
}

func (e *Engine) isValidCertificate(raw []byte) bool {
	certificate := certfile.OfServer(raw)
	return certificate != nil && e.now().Before(certificate.NotAfter)
}

// certificateWarnings returns the warning about a step that creates an expired certificate, or about
// a certificate with once: true that the host has replaced with something else.
func (e *Engine) certificateWarnings(ctx context.Context, s *plan.Step) []drift.Reason {
	r := &s.Resource
	writes := s.Acts() && s.Decision.Verb == drift.Write
	isLookedAt := r.Enables("once") || writes && certfile.HasUsualName(r.Text("path"))
	if !isLookedAt || certfile.First(e.smallContent(ctx, r)) == nil {
		return nil
	}

	raw := e.smallFile(r.Text("path"))
	expired := e.expiredCertificate(ctx, r)
	switch {
	case writes && expired != nil && !e.isValidCertificate(raw):
		text := "this certificate expired on " + expired.NotAfter.Format(time.DateOnly) +
			"; restore or renew it afterwards, and reload the services that use it"
		return []drift.Reason{{Code: "certificate-expired", Text: text}}
	case !writes && raw != nil && certfile.First(raw) == nil:
		text := r.Text("path") + " no longer has a certificate; restore or renew it"
		return []drift.Reason{{Code: drift.CertificateLost, Text: text}}
	}
	return nil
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

	raw, err := tree.Read(real, certfile.MaxSize)
	if err != nil {
		return nil
	}
	return append([]byte{}, raw...) // an empty file is not nil
}
