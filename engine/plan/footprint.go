package plan

import (
	"path"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/canonical"
)

// footprint is what a resource's action can change on the host, worked out from its declared fields and its type's plugin.cue.
type footprint struct {
	kind drift.ThingKind // of what the resource owns; empty when it owns nothing
	// path is the path that it owns, cleaned, and unit the unit. At most one of them is set.
	path, unit string
	// accounts are the users and groups that exist once the resource does, as "user:NAME" and "group:NAME".
	accounts []string
	// creates is a path that comes into being with the resource although it does not own it.
	creates string
	// belongsTo are the accounts to which it gives what it owns, in the same form.
	belongsTo []string
	// target is where a symlink leads, empty for everything else.
	target string
	// uses are paths without which the resource cannot work.
	uses []string
	// state is the declared state in the type's own word, empty when none is declared.
	state string
	// present reports whether the resource is declared to exist.
	present bool
	// unpacks reports whether it fills its directory from an archive or a commit, whose entries a check cannot know.
	unpacks bool
	// shared and wide are the type's traits of these names.
	shared, wide bool
	// kernel and ruleset are set if it makes live state of these kinds.
	kernel, ruleset bool
	// inDaemon is set if its type reads the state from a daemon's socket.
	inDaemon bool
	// mount is the path at which it mounts a file system.
	mount string
	// prepares is the package that reads what the resource makes while it is installed.
	prepares string
	// batch names the steps with which it can form a group.
	batch string
}

// accountFields are the fields that name an account, in the types that say so.
var accountFields = []struct {
	field string
	kind  drift.ThingKind
}{{"owner", drift.User}, {"user", drift.User}, {"group", drift.AccountGroup}}

func footprintOf(r drift.Resource, t drift.Type) footprint {
	text := canonical.Members(r.Declared).Text // a field of another form names nothing
	f := footprint{state: text("state"), target: r.LinkTarget(), batch: t.Batch, shared: t.Shared, wide: t.Wide}
	f.present = f.state != "absent"
	f.inDaemon = t.QueriesSocket
	if t.Owns != nil {
		f.kind = t.Owns.Kind
		f.add(*t.Owns, text, &f.path)
		f.unpacks = f.kind == drift.Directory && (r.Enables("unpack") || r.Traits().Render == drift.RenderGit)
	}
	for _, thing := range t.Makes {
		f.add(thing, text, &f.creates)
	}
	for _, account := range accountFields {
		if name := text(account.field); name != "" && r.Traits().Reads(account.field) {
			f.belongsTo = append(f.belongsTo, string(account.kind)+":"+name)
		}
	}
	for _, field := range t.Uses {
		if p := cleanPath(text(field)); p != "" {
			f.uses = append(f.uses, p)
		}
	}
	return f
}

// add enters a thing; at receives the path of a file or a directory.
func (f *footprint) add(t drift.Thing, text func(string) string, at *string) {
	name := text(t.Field)
	if name == "" || t.Unless != "" && text(t.Unless) != "" {
		return
	}
	switch t.Kind {
	case drift.File, drift.Directory:
		*at = cleanPath(name)
	case drift.Unit:
		f.unit = name
	case drift.User, drift.AccountGroup:
		f.accounts = append(f.accounts, string(t.Kind)+":"+name)
	case drift.LiveKernel:
		f.kernel = true
	case drift.LiveMount:
		f.mount = cleanPath(name)
	case drift.LivePackageInput:
		f.prepares = name
	case drift.LiveRuleset:
		f.ruleset = true
	}
}

// cleanPath returns the one spelling of an absolute path, and an empty string for anything else. On hosts with a merged /usr a
// file has two names, and systemd may use one and a manifest the other, so /usr is left out.
func cleanPath(p string) string {
	if !strings.HasPrefix(p, "/") {
		return ""
	}
	p = path.Clean(p)
	for _, dir := range []string{"/lib/", "/bin/", "/sbin/"} {
		if strings.HasPrefix(p, "/usr"+dir) {
			return strings.TrimPrefix(p, "/usr")
		}
	}
	return p
}
