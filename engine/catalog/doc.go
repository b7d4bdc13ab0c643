// Package catalog reads a gyrum catalog and returns the resources of one host in the order of apply.
//
// A catalog is a folder with host records (hosts/), role manifests (host-roles/) and an optional catalog.yaml, all in
// YAML. A role can also be written in CUE; an evaluate.Evaluator turns it into a manifest. The package checks
// them against the definitions in cue/, which tools/schemagen turns into a table.
// It also checks the references between the files. Each mistake is a Finding with a position and a hint:
//
//	c, err := catalog.Open("/srv/catalog")
//	if err != nil {
//		return err
//	}
//	defer c.Close()
//	plan, findings := c.Host("web1") // plan is nil when a finding is an error
//	for _, f := range findings {
//		fmt.Println(f)
//	}
//
// Each internal package imports only packages that precede it here: schema, document, validate, tree,
// manifest, layers, cuesource.
//
// The package writes no files. It must not depend on the state of the host, on plugins or on CUE.
package catalog

import "gyrum.ai/internal/manifest/document"

// These limits keep the cost of refusing bad input low. Ship larger files in Debian packages.
const (
	// MaxFile is the maximum size of a manifest, in bytes.
	MaxFile = document.MaxFile
	// MaxSource is the size up to which a release holds a source in memory, in bytes. Larger ones are streamed, up to drift.MaxContentSize.
	MaxSource = 1 << 20
)
