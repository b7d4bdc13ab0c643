package pin

import (
	"fmt"
	"os"

	roles "gyrum.ai/engine/catalog/internal/manifest"
	"gyrum.ai/internal/drift"
)

// Lock is SourcesFile, for comparisons without a network.
type Lock struct {
	former formerSources
	err    error
}

// ReadLock reads SourcesFile. It returns nil if there is nothing to compare with.
func ReadLock(root *os.Root) *Lock {
	recorded, err := readRecords(root)
	if err == nil && len(recorded) == 0 {
		return nil
	}
	return &Lock{former: recorded.index(), err: err}
}

// Review adds a pitfall to a manifest for each resource whose pin belongs to another source. The
// lock may be nil if there are no resources.
func (l *Lock) Review(decoded *roles.Role, resources []Resource) {
	for _, res := range resources {
		p := pinOf(res)
		if p == nil || p.Err != nil {
			continue
		}
		found := roles.Pitfall{Rule: roles.RulePin, OfValue: true,
			Hint: "run gyrum pin; for a mirror that it cannot reach, allow it with # lint:allow outdated-pin",
			At:   drift.Position{File: res.At.File, Line: res.At.Line, Column: res.At.Column}}
		p.formerSource = l.former.other(p)
		switch {
		case l.err != nil:
			found.Message = "the pin may be outdated: " + l.err.Error()
			found.Hint = "make the file readable, or delete it and run gyrum pin --update"
			found.Uncertain = true
		case p.formerSource != "":
			found.Message = fmt.Sprintf("%s:%d asks for %s, but %s", p.At.File, p.At.Line, p.Source, p.outdated())
		default:
			continue
		}

		for i := range decoded.Resources {
			if decoded.Resources[i].Index == res.Index {
				found.Of = &decoded.Resources[i]
				break
			}
		}
		decoded.Pitfalls = append(decoded.Pitfalls, found)
	}
}

// Unrecorded returns the commits with a ref that the lock, which may be nil, does not have.
func (l *Lock) Unrecorded(resources []Resource) (pins []Change) {
	for _, p := range collect(resources) {
		hasCommit := p.Err == nil && commitID().MatchString(p.deployed)
		isRecorded := l != nil && l.former.byPin[p.deployed] != ""
		if hasCommit && !isRecorded {
			pins = append(pins, p.Change)
		}
	}
	return pins
}

// outdated describes a pin that has a former source.
func (p *pin) outdated() string {
	return fmt.Sprintf("its %s was resolved from %s, and hosts still get that version",
		p.Field, withoutQuery(p.formerSource))
}
