// Package pin looks up the commits and digests that manifests need, and writes them where the catalog sets them.
package pin

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"

	"gyrum.ai/engine/catalog/evaluate"
	"gyrum.ai/engine/catalog/internal/expand"
)

// Results are the fields that Run writes, and Fields all that it needs to be traced.
var (
	Results = []string{"commit", "sha256", "key_sha256"}
	Fields  = []string{"state", "url", "ref", "commit", "sha256", "unpack", "key", "key_url", "key_sha256"}
)

// Resource is a resource of a role, as one host or the role's defaults render it.
type Resource struct {
	expand.Traced
	Role string
	// HostFile is empty for the role's defaults.
	HostFile string
}

// Options control Run.
type Options struct {
	// Update also resolves what is pinned already. Check writes nothing.
	Update, Check bool
	// IsWhole is set if the resources are all that the catalog has.
	IsWhole bool
	// Env is the environment of git, or nil for that of this process.
	Env []string
}

// Change is a pin that is new, has moved, or could not be resolved.
type Change struct {
	// At is the field that has the pin, or the one after which it is added.
	At evaluate.Place
	// Source describes what was resolved, and Field names the field for the result.
	Source, Field string
	// Old is empty if the pin is new.
	Old, New string
	// Warning is set if the change deserves a second look.
	Warning string
	Err     error
}

// Run resolves the pins of some resources and writes them into the catalog. A pin that fails does not stop the others. The second
// result is the number of pins that stay as they are.
func Run(ctx context.Context, root *os.Root, resources []Resource, o Options) (changes []Change, unchanged int, err error) {
	recorded, err := readRecords(root)
	if err != nil {
		return nil, 0, err
	}
	former := recorded.index()
	pins := collect(resources)
	answers := resolver{env: o.Env, known: map[source]answer{}}
	var changed []*pin
	for _, p := range pins {
		p.formerSource = former.other(p)
		if p.formerSource != "" && o.Check && !o.Update && p.Err == nil {
			p.Err = errors.New(p.outdated() + "; run gyrum pin")
		}
		if p.Err == nil {
			p.resolve(ctx, root, &answers, o.Update)
		}
		if p.Err == nil && p.New == p.Old && p.key == nil {
			unchanged++
			continue
		}
		changed = append(changed, p)
	}

	if !o.Check {
		write(root, changed)
		next := recorded.updated(pins, o.IsWhole)
		if !slices.Equal(next, recorded) {
			err = replace(root, SourcesFile, next.text())
		}
	}
	for _, p := range changed {
		changes = append(changes, p.Change)
	}
	return changes, unchanged, err
}

// pin is one field of the catalog that has a commit or a digest.
type pin struct {
	Change
	source source
	// name is the key in the file, which for a value can differ from the resource's field.
	name string
	// extra has further fields to write into the resource, such as the branch that was resolved.
	extra []assignment
	// resource is the first resource that uses the pin.
	resource Resource
	// keyFile is the path of an apt key in the catalog, and key its new content.
	keyFile string
	key     []byte
	// setter is the value at At. It is empty if the pin is no value.
	setter expand.TracedValue
	// deployed is the pin that hosts get. It differs from Old if it comes from a weaker layer.
	deployed string
	// formerSource is what deployed was resolved from, if the catalog has another source now.
	formerSource string
	// isResolved is set if New is the answer of a server.
	isResolved bool
}

// collect returns each pin once. It refuses one that resources with different sources share.
func collect(resources []Resource) []*pin {
	type target struct {
		at   evaluate.Place
		name string
	}
	var pins []*pin
	known := map[target]*pin{}
	for _, res := range resources {
		p := pinOf(res)
		if p == nil {
			continue
		}
		first := known[target{p.At, p.name}]
		switch {
		case first == nil:
			known[target{p.At, p.name}] = p
			pins = append(pins, p)
		case first.source != p.source && first.Err == nil:
			first.Err = fmt.Errorf("%s would need another %s in the same place; use a value for %[2]s, and set it to TODO in each record that needs its own",
				p.Source, p.Field)
		}
	}
	return pins
}

// resolve sets New, or Err.
func (p *pin) resolve(ctx context.Context, root *os.Root, answers *resolver, update bool) {
	if p.source.kind == aptKey {
		p.resolveKey(ctx, root, answers, update)
		return
	}
	if p.Old != "" && !update && p.formerSource == "" {
		p.New = p.Old
		return
	}

	found := answers.ask(ctx, p.source)
	p.New, p.Err, p.isResolved = found.pin, found.err, true
	switch {
	case p.Err != nil:
	case found.defaultBranch != "" && len(p.resource.Fields["ref"].Values) > 0: // the branch must not replace the placeholder
		p.Source += " " + found.defaultBranch
	case found.defaultBranch != "":
		p.extra = append(p.extra, assignment{p.resource.Fields["url"].At, "ref", found.defaultBranch})
		p.Source += " " + found.defaultBranch
		p.source.ref = found.defaultBranch
	case p.formerSource != "":
	case p.Old != "" && found.isTag:
		p.Warning = "unless you have changed the ref, the tag was moved; review the new commit"
	case p.Old != "" && p.source.kind != gitRef:
		p.Warning = "unless you have changed the URL, the file was replaced; compare the digest with the one that its publisher gives"
	}
}

var errNoURL = errors.New("a value in the URL is missing; run gyrum validate")
