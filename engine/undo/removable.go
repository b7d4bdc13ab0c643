package undo

import (
	"cmp"
	"encoding/json"
	"path"
	"slices"
	"strconv"
	"strings"

	"gyrum.ai/internal/backend/program"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/unitfile"
	"gyrum.ai/internal/history"
	"gyrum.ai/internal/manifest/declares"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/system/pkgdb"
)

// removable returns the things that can go, and adds the others to the result.
func (c *Cleanup) removable(things []*thing, declared func(drift.ThingKind, string) bool, unchanged Unchanged) []*thing {
	goes := map[*thing]bool{}
	gone := map[string]bool{}
	known := c.on.readPackaged(things)
	kinds := history.KindsNeededBy(c.resources)
	all := slices.Concat(things, c.kept)
	// A directory comes after what it contains, and a unit after what brings it.
	order := slices.SortedStableFunc(slices.Values(things), func(a, b *thing) int {
		return cmp.Or(cmp.Compare(turn(a), turn(b)), cmp.Compare(len(b.Name), len(a.Name)))
	})
	for _, t := range order {
		var why string
		var list *Stays
		switch t.Kind {
		case "":
			if !t.isThere() {
				continue
			}
			list, why = c.judgePart(t, things, all, declared)
		case drift.User, drift.AccountGroup:
			list, why = &c.Never, "files may belong to it; declare it absent, and an apply removes it"
		case drift.File, drift.Directory:
			if !c.on.mayExist(t.Name) {
				continue // somebody removed it
			}
			list, why = c.judgePath(t, gone, known, declared, unchanged)
		case drift.Package:
			list, why = c.judgePackage(t, gone, known, declared)
		case drift.Unit:
			losesFile := slices.ContainsFunc(unitFiles(t.Name, things), func(file string) bool { return gone[file] })
			if !losesFile && !c.stops(t) {
				list, why = &c.Never, "gyrum changed its state, but did not create it"
			}
			t.Observed = json.RawMessage("{}") // it can neither run nor be enabled without its file, also if its package did that first
		}
		if list == nil && t.strategy == drift.Never {
			list, why = &c.Never, "its type is never cleaned up; declare it absent, and an apply removes it"
		}
		t.changesKind = (c.inApply || !c.prunes) && t.Kind.IsPath() && c.on.needsOtherKind(kinds, t.Name)
		if successor := c.successors.of(t); list == nil && successor != "" && !t.changesKind {
			list, why = &c.InUse, successor+" still needs it"
		}
		if list == nil && c.lastWayIn[t] {
			list, why = &c.InUse, noOtherAdministrator
		}
		if t.isOwnDefault() {
			t.losesDefault, goes[t] = true, true
		}
		if !c.lastWayIn[t] && c.endsLogin(t, list != nil) {
			t.losesLogin, goes[t] = true, true
			why += "; it loses its login"
		}
		if c.prunes && t.Kind == drift.File && !t.created && t.resource().Traits().Render == drift.RenderLines {
			continue // its lines are judged one by one
		}
		if list != nil {
			list.add(t.String(), why)
			if t.Kind == drift.Unit || t.Kind == drift.Directory {
				c.staying = append(c.staying, t)
			}
			if list == &c.InUse {
				c.inUse = append(c.inUse, *t.builtIn())
			}
			isNeededFile := c.lastWayIn[t] && t.Kind == drift.File
			isOwnAccount := t.created && t.Kind == drift.User && c.on.logins().mayWork(t.Name)
			if list == &c.Changed || isNeededFile || isOwnAccount {
				c.leftovers = append(c.leftovers, t)
			} else if t.staysChanged() && c.takeover(t, declared) == "" {
				c.edited = append(c.edited, t)
			}
			continue
		}
		goes[t] = true
		if t.Kind == drift.File || t.Kind == drift.Directory {
			gone[t.Name] = true
		} else if t.isCheckout() || t.mountPoint() != "" {
			gone[t.resource().Text("path")] = true
		}
	}
	return slices.DeleteFunc(things, func(t *thing) bool { return !goes[t] })
}

// staysChanged reports whether the thing is a file or a setting that was there before, and has what a catalog has declared for it.
func (t *thing) staysChanged() bool {
	isSetting := t.Kind == "" && t.resource().Traits().Shared
	return !t.created && !t.byUndo && (t.Kind == drift.File || isSetting)
}

func turn(t *thing) int {
	order := []drift.ThingKind{drift.Package, drift.Unit}
	if t.isProject() {
		return len(order)
	}
	return slices.Index(order, t.Kind)
}

func (t *thing) isProject() bool { return t.traits != nil && t.makes(drift.LiveComposeProject) }

// judgePart returns why a redeclared resource stays, and the list for it. The list is nil if it can go.
// all has the dropped things and the kept ones.
func (c *Cleanup) judgePart(
	t *thing, things, all []*thing, declared func(drift.ThingKind, string) bool,
) (*Stays, string) {
	if why := c.takeover(t, declared); why != "" {
		return &c.InUse, why
	}
	if !t.created && t.resource().Traits().Shared {
		return &c.Never, "it was there before gyrum changed it, and its value stays; to get the old value back, declare that"
	}
	if !t.created {
		return &c.Never, "it was there before gyrum changed it"
	}
	if t.hasBeenDefault(all) {
		return &c.InUse, "it has been the default, so a database may need it; declare it absent, and an apply removes it"
	}
	if err := t.keptDatabase(things, true); err != nil {
		return &c.InUse, err.Error()
	}
	if database := t.formerDatabase(all); database != "" {
		return &c.InUse, "it has owned the database " + database + ", and may still own tables there; declare it absent, and an apply removes it"
	}
	if p := t.declaredBelow(c.kept); p != "" {
		return &c.InUse, "a manifest declares " + p + " in it"
	}
	var part struct{ User, Group string }
	_ = json.Unmarshal(t.Declared, &part) // other resources need not have these
	if file := t.keyFile(); file != "" {
		left, err := c.on.keysWithout(things, file)
		switch {
		case err != nil:
			return &c.InUse, "its file cannot be read: " + err.Error()
		case declared(drift.File, file):
			return &c.InUse, "a manifest declares the whole file " + file
		case strings.Contains(left, strings.TrimPrefix(t.key(), part.User+"#")):
			return &c.Changed, "somebody changed it after gyrum wrote it"
		case part.User == "root" && left == "" && !c.inApply: // an apply spares the last administrator, whoever that is
			return &c.InUse, "root has no other key"
		}

		successor := c.on.logins().missingKeyOf(part.User, c.resources)
		if successor != "" && !c.inApply { // an apply adds the new key first
			return &c.InUse, successor + " may be its replacement, and is still missing; apply first"
		}
	} else if t.kind() == history.Membership && c.on.logins().isPrimaryGroup(part.User, part.Group) {
		return &c.InUse, "it is the user's primary group now"
	}
	return nil, ""
}

// judgePath returns why a file or a directory stays, and the list for it. The list is nil if it can go.
func (c *Cleanup) judgePath(t *thing, gone map[string]bool, known *packaged, declared func(drift.ThingKind, string) bool, unchanged Unchanged) (*Stays, string) {
	var foreign string
	if t.Kind == drift.Directory { // a link to a directory can go, whatever is in there
		foreign = c.on.remainingEntry(t.Name, gone)
	}
	same, err := unchanged(t.Name, t.after)
	isEdited := t.content && (err != nil || !same) || !t.hasDeclaredAccess()
	client := c.clientOf(t)
	isKeptEdit := t.created && (isEdited || t.hasForeignContent) && c.isAsLastDeclared(t)
	switch {
	case !t.created && t.resource().Traits().Render == drift.RenderLines:
		return &c.Never, "it was there before gyrum wrote a line into it; if that line is new, declare the line absent, and an apply removes it"
	case t.isDownload() && string(t.Observed) == "null":
		return &c.Never, "gyrum fetched it; declare the download absent, and an apply removes it"
	case !t.created:
		return &c.Never, "it was there before gyrum changed it"
	case t.hasForeignContent && !isKeptEdit:
		return &c.Changed, "somebody changed it before gyrum wrote it again"
	case isEdited && !isKeptEdit:
		return &c.Changed, "somebody changed it after gyrum wrote it"
	case known.unknown != nil:
		return &c.InUse, "it is unknown whether it belongs to a package: " + known.unknown.Error()
	case known.owners[merged(c.on.realPath(t.Name))] != "":
		return &c.InUse, "it belongs to the package " + known.owners[merged(c.on.realPath(t.Name))]
	case declared("", t.Name):
		return &c.InUse, "a manifest declares a key in it"
	case t.isAdopted && t.isUnitFile() && declared(drift.Unit, path.Base(t.Name)):
		return &c.InUse, c.whyUnitStays(path.Base(t.Name))
	case c.on.realPath(t.Name) == "/root/.ssh/authorized_keys":
		return &c.InUse, "root logs in with the keys in it"
	case client != "":
		return &c.InUse, "gyrum needs its password for " + client
	case t.isHome() && c.on.mayHaveAccount(drift.User, t.resource().Text("owner")):
		return &c.InUse, "it is the home directory of " + t.resource().Text("owner")
	case foreign != "":
		return &c.InUse, "it contains " + foreign + ", which gyrum did not create"
	}
	return nil, ""
}

// clientOf returns the id of a declared resource whose type logs in with the password in a file, or
// "". A check asks the server about an absent resource too.
func (c *Cleanup) clientOf(t *thing) string {
	if c.loginFile == nil || !program.IsLoginFile(t.Name) {
		return ""
	}
	for _, r := range c.resources {
		if c.loginFile(r.Type) == t.Name {
			return r.ID
		}
	}
	return ""
}

func (c *Cleanup) isAsLastDeclared(t *thing) bool {
	return c.matchesLast != nil && c.matchesLast(c.lastRecords()[t.declaredID].Resource(t.declaredID), t.Declared)
}

// remainingEntry returns the name of the first entry of a directory that is not among the paths that go, or "".
func (f *facts) remainingEntry(dir string, gone map[string]bool) string {
	names, _ := f.names(dir) // the plugin refuses to remove a directory that is not empty
	for _, name := range names {
		if !gone[path.Join(dir, name)] {
			return name
		}
	}
	return ""
}

func (t *thing) isUnitFile() bool { return slices.Contains(unitFiles(path.Base(t.Name), nil), t.Name) }

func (t *thing) isHome() bool { return declares.ImpliedKind(t.resource()) == declares.ImpliedHome }

// hasDeclaredAccess reports whether a path still is of the kind that gyrum made, with the owner, the group and the mode that were
// declared last. A link leads where it led.
func (t *thing) hasDeclaredAccess() bool {
	res := t.resource() // what it does not say is not compared
	is, err := t.on.tree().Stat(t.Name)
	if err != nil || is.Target != res.LinkTarget() || t.content && res.LinkTarget() == "" && is.Kind != fsys.KindFile {
		return false
	}
	if t.isHome() {
		return true // its user may be gone, and until then decides about the mode
	}
	mode, err := strconv.ParseUint(res.Text("mode"), 8, 32)
	return (err != nil || uint32(mode) == uint32(is.Mode)) && isAccount(res.Text("owner"), is.UID, t.on.userID) && isAccount(res.Text("group"), is.GID, t.on.groupID)
}

// isAccount reports whether a declared owner or group, which may be a number, has this id.
func isAccount(declared string, id uint32, idOf func(name string) string) bool {
	number := strconv.FormatUint(uint64(id), 10)
	return declared == "" || declared == number || idOf(declared) == number
}

// judgePackage returns why a package stays, and the list for it. If it can go, it notes which files of units go with it.
func (c *Cleanup) judgePackage(t *thing, gone map[string]bool, known *packaged, declared func(drift.ThingKind, string) bool) (*Stays, string) {
	if !t.created {
		return &c.Never, "it was installed before gyrum changed it"
	}
	if c.on.changedAfter(t.Name, t.at, "install") {
		return &c.Changed, "somebody installed it again after gyrum did"
	}
	if pkgdb.BaseName(t.Name) == "sudo" && !c.on.logins().rootHasPassword() {
		return &c.InUse, "it refuses its removal while root has no password"
	}
	for _, r := range slices.Concat(c.inUse, c.resources) {
		if history.NeedsPackage(&r, pkgdb.BaseName(t.Name)) {
			return &c.InUse, r.ID + " still needs it"
		}
	}
	units := known.units[pkgdb.BaseName(t.Name)]
	for _, file := range units {
		if unit := path.Base(file); declared(drift.Unit, unit) {
			return &c.InUse, c.whyUnitStays(unit)
		}
	}
	for _, file := range units {
		gone[file] = t.strategy != drift.Never
	}
	return nil, ""
}

// unitFiles returns where the file of a unit can be, and its quadlets among the things. An instance has the file of its template.
func unitFiles(name string, things []*thing) []string {
	var files []string
	for _, t := range things {
		if t.Kind != drift.File || !unitfile.Quadlet(t.Name) {
			continue
		}
		if d, _ := unitfile.DefinitionAt(t.Name); !d.DropIn && unitfile.Defines(t.Name, name) {
			files = append(files, t.Name)
		}
	}
	for _, d := range unitfile.Definitions(name) {
		if !d.DropIn {
			files = append(files, "/etc/systemd/system/"+d.Name, "/lib/systemd/system/"+d.Name, "/usr/lib/systemd/system/"+d.Name)
		}
	}
	return files
}
