package catalog

import (
	"maps"
	"slices"
	"strings"
	"time"

	"gyrum.ai/engine/catalog/internal/manifest"
	"gyrum.ai/engine/catalog/internal/tree"
	"gyrum.ai/engine/catalog/internal/validate"
	"gyrum.ai/engine/internal/manifest/document"
	"gyrum.ai/engine/internal/manifest/schema"
	"gyrum.ai/internal/compat"
)

// Edition is a way to publish a host's part of a catalog, for a range of versions of gyrum. All editions have the files of Alone.
type Edition struct {
	// Since is the oldest version that can use the edition. Reason names what earlier versions lack, if there are any.
	Since, Reason string
	// Digest is the catalog digest to sign.
	Digest string
}

// Editions returns the editions for the host, the newest first. The first one serves its own version and all later ones. There are
// more if hosts before 0.4.0 can follow the catalog but compute another digest: each of these serves the versions before the previous one.
func (p *HostPlan) Editions(now time.Time) []Edition {
	editions := []Edition{{Since: compat.Current, Digest: p.digestIn(nil)}}
	for _, release := range schema.Releases() {
		last := &editions[len(editions)-1]
		if unknown := p.unknownTo(release, now); unknown != "" {
			last.Reason = unknown
			break
		}
		digest := p.digestIn(release)
		laterOnesAcceptIt := !compat.Before(release.Version, compat.LastWithoutMarkers)
		if digest == last.Digest || laterOnesAcceptIt {
			last.Since, last.Digest = release.Version, digest
			continue
		}
		last.Reason = p.firstViewedOtherwise(release)
		editions = append(editions, Edition{Since: release.Version, Digest: digest})
	}
	return editions
}

// orderedRoles returns the manifests of the host in the order of apply.
func (p *HostPlan) orderedRoles() []*manifest.Role {
	roles := make([]*manifest.Role, len(p.Roles))
	for i, u := range p.Roles {
		roles[i] = p.roles[u.Name]
	}
	return roles
}

// unknownTo returns the first part of the host's published files that a release refuses or misunderstands, or "".
func (p *HostPlan) unknownTo(release *schema.Release, now time.Time) string {
	roles := p.orderedRoles()
	for _, ro := range roles {
		if unknown := ro.ReadBy(release).Unknown; unknown != "" {
			return unknown
		}
		if p.catalog.TakesValues(ro.Name) {
			continue // Listed writes the keys of its manifest
		}
		if unknown := ro.UnknownKeys(release); unknown != "" {
			return unknown + " in " + ro.File
		}
	}
	if compat.Before(release.Version, "0.4.0") {
		if id := manifest.WholeFileInput(roles); id != "" {
			return "a file as an input for its lines and settings in " + id
		}
	}
	if unknown := validate.UnknownFields(release, p.aloneRecord(), release.Host(), schema.Definitions.Host); unknown != "" {
		return unknown + " in " + p.record.file
	}
	settings := withoutStrict(p.aloneSettings(now))
	if unknown := validate.UnknownFields(release, settings, release.Catalog(), schema.Definitions.Catalog); unknown != "" {
		return unknown + " in " + tree.CatalogFile
	}
	return ""
}

// firstViewedOtherwise returns the id of the first resource that enters a release's digest in another form.
func (p *HostPlan) firstViewedOtherwise(release *schema.Release) string {
	for _, ro := range p.orderedRoles() {
		if views := ro.ReadBy(release).Views; len(views) > 0 {
			return ro.Resources[slices.Min(slices.Collect(maps.Keys(views)))].ID
		}
	}
	return ""
}

// signedDigest returns the digest of a plan. If the catalog is a host's installed release, and was signed with the digest that an
// earlier version computes for the same resources, that digest counts. The hub knows the catalog by it.
func (p *HostPlan) signedDigest() string {
	own := p.digestIn(nil)
	raw, err := tree.ReadRegular(p.catalog.dir.Root, compat.DigestFile, 100)
	signed := strings.TrimSpace(string(raw))
	if err != nil || signed == own {
		return own
	}
	for _, release := range schema.Releases() {
		if p.digestIn(release) == signed {
			return signed
		}
	}
	return own
}

// addAccepted adds the accepted differences to the record that a host is sent. Hosts before 0.4.0 refuse the field and ignore the key.
// So the record has the field, even if it is empty, where those hosts would accept a role and do something else.
func (p *HostPlan) addAccepted(record *document.Node) {
	accepted := p.accepted()
	if !slices.ContainsFunc(p.orderedRoles(), (*manifest.Role).Misread) {
		record.Add(acceptedKey, accepted)
		return
	}
	if accepted == nil {
		accepted = &document.Node{Kind: schema.Map}
	}
	record.Add(acceptedField, accepted)
}
