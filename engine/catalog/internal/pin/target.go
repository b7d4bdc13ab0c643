package pin

import (
	"cmp"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"gyrum.ai/engine/catalog/evaluate"
	"gyrum.ai/engine/catalog/internal/expand"
	"gyrum.ai/engine/catalog/internal/tree"
	"gyrum.ai/internal/util/lazy"
)

var (
	commitID    = lazy.Regexp(`^[0-9a-f]{40}$`)
	abbreviated = lazy.Regexp(`^[0-9a-fA-F]{7,64}$`)
	digest      = lazy.Regexp(`^[0-9a-f]{64}$`)
)

// pinOf returns the pin of a resource, or nil if it has nothing to resolve.
func pinOf(res Resource) *pin {
	urlField := "url"
	p := &pin{resource: res, Change: Change{Field: "sha256"}}
	switch {
	case res.Definition.Field("commit") != nil:
		p.source.kind, p.Field = gitRef, "commit"
	case res.Definition.Field("key_url") != nil:
		p.source.kind, p.Field, urlField = aptKey, "key_sha256", "key_url"
	case res.Definition.Field("deb") != nil:
		p.source.kind = debFile
	case res.Fields["unpack"].Text == "true":
		p.source.kind = archive
	}

	url, hasURL := res.Fields[urlField]
	isLeftOut := url.Text == "" && (url.Whole || res.HostFile == "")
	if !hasURL || isLeftOut || res.Fields["state"].Text == "absent" {
		return nil
	}
	p.source.url, p.source.ref = url.Text, res.Fields["ref"].Text
	isInherited := p.locate(url)

	written := res.Fields[p.Field].Text
	isChosenByHand := p.source.kind == gitRef && p.source.ref == ""
	if !isChosenByHand {
		p.deployed = written
	}
	if isInherited {
		written = ""
	}
	switch {
	case p.Err != nil:
	case res.Unknown != "":
		p.Err = fmt.Errorf("the resource has the unknown field %s; run gyrum validate", res.Unknown)
	case url.Text == "":
		p.Err = errNoURL
	case p.source.kind == gitRef:
		if !p.readCommit(written) {
			return nil
		}
	case digest().MatchString(written):
		p.Old = written
	}
	if p.source.kind == aptKey {
		p.nameKeyFile(url)
	}
	p.Source = strings.TrimSpace(withoutQuery(p.source.url) + " " + p.source.ref)
	return p
}

// withoutQuery shortens a URL for messages, since its query can have a token.
func withoutQuery(url string) string {
	short, _, _ := strings.Cut(url, "?")
	return short
}

// readCommit interprets the field commit, and reports whether there is a ref to resolve. A commit without a ref was chosen by hand.
func (p *pin) readCommit(written string) bool {
	commit := p.resource.Fields["commit"]
	switch {
	case commitID().MatchString(written):
		p.Old = written
		return p.source.ref != "" && !p.isHeld()
	case written == "" || p.source.ref != "":
	case abbreviated().MatchString(written):
		p.Err = fmt.Errorf("%s is not the full id of a commit; write all 40 digits in lower case, or give ref: a branch or tag", written)
	case len(commit.Values) > 0:
		p.Err = fmt.Errorf("the value in commit is the branch or tag %s; use that value for ref, and another one for commit", written)
	default:
		p.source.ref = written
		p.extra = append(p.extra, assignment{commit.At, "ref", written})
	}
	return true
}

// isHeld reports whether a host or a group sets the commit, but not what it would be resolved from.
func (p *pin) isHeld() bool {
	sources := slices.Concat(p.resource.Fields["url"].Values, p.resource.Fields["ref"].Values)
	selects := func(value expand.TracedValue) bool { return !outranks(p.setter, value) }
	return layer(p.At) > ofRole && !slices.ContainsFunc(sources, selects)
}

// nameKeyFile sets the file for an apt key. Without the field key, it is named after the server.
func (p *pin) nameKeyFile(url expand.TracedField) {
	key, isNamed := p.resource.Fields["key"]
	name := key.Text
	if !isNamed {
		_, rest, _ := strings.Cut(url.Text, "://")
		server, file, _ := strings.Cut(withoutQuery(rest), "/")
		name = strings.ReplaceAll(server, ":", "-") + "-" + path.Base("/"+file)
		p.extra = append(p.extra, assignment{url.At, "key", name})
	}
	if name == "" || path.IsAbs(name) || slices.Contains(strings.Split(name, "/"), "..") {
		p.Err = cmp.Or(p.Err, errors.New("key must name a file in the role's files directory"))
	}
	p.keyFile = path.Join(tree.RolesDir, p.resource.Role, "files", name)
	p.source.keyFile = p.keyFile
}

// locate sets the place of a pin. A pin that is a value goes beside the value that selects the source, so a host that sets its own
// version gets its own digest. locate reports whether the present pin comes from a weaker layer, and thus belongs to another source.
func (p *pin) locate(url expand.TracedField) (isInherited bool) {
	field, isWritten := p.resource.Fields[p.Field]
	p.name = p.Field
	switch {
	case !isWritten:
		p.At = cmp.Or(p.resource.Fields["ref"].At, url.At)
		return false
	case len(field.Values) == 0:
		p.At = field.At
		return false
	case !field.Whole:
		p.At, p.Err = field.At, fmt.Errorf("%s is made of several parts; make it one value", p.Field)
		return false
	}

	own := field.Values[0]
	p.setter, p.name = own, own.Name
	for _, value := range slices.Concat(url.Values, p.resource.Fields["ref"].Values) {
		isSibling := value.Parent == own.Parent && value.At.File != ""
		// In the role, the declared place can be the entry "*", which all entries share.
		bothInRole := layer(value.At) == ofRole && layer(p.setter.At) == ofRole &&
			strings.HasPrefix(own.Parent, "each:")
		if isSibling && (outranks(value, p.setter) || bothInRole) {
			p.setter = value
		}
	}
	p.At = p.setter.At
	if p.At.File == "" {
		p.At, p.Err = field.At, fmt.Errorf("no value %s exists to write it to; declare one with the default ~", own.Name)
		return false
	}
	return outranks(p.setter, own)
}

// The layers that set values, from the weakest to the strongest.
const (
	nowhere = iota
	ofRole
	ofGroup
	ofHost
)

func layer(at evaluate.Place) int {
	switch {
	case at.File == "":
		return nowhere
	case path.Dir(at.File) == tree.RolesDir:
		return ofRole
	case path.Dir(at.File) == tree.HostsDir:
		return ofHost
	}
	return ofGroup
}

// outranks reports whether a value comes from a stronger layer than another, or a narrower group.
func outranks(a, b expand.TracedValue) bool {
	if layer(a.At) == ofGroup && layer(b.At) == ofGroup {
		return a.Group.Narrows(b.Group)
	}
	return layer(a.At) > layer(b.At)
}
