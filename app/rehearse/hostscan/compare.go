package hostscan

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/verdict"
	"gyrum.ai/internal/system/inventory"
	"gyrum.ai/internal/util/subpath"
	"gyrum.ai/internal/util/words"
)

// Comparison is how a live host differs from one that was rebuilt from the catalog.
type Comparison struct {
	// Differences and Accepted are sorted by application.
	Differences []Difference `json:"differences"`
	Accepted    []Difference `json:"accepted"`
	// WithPackages has the IDs of what probably comes with the missing packages, and OfMachine those that no other machine would share.
	WithPackages []string `json:"with_packages"`
	OfMachine    []string `json:"of_machine"`
	// BackedUp has the IDs of the data that the backups of the roles cover.
	BackedUp []string `json:"backed_up"`
	// OnlyRebuilt has the packages that the base or a recommendation adds, and that the live host is not known to have had.
	OnlyRebuilt []string `json:"only_rebuilt"`
	// Unused has the accepted patterns that match nothing.
	Unused []string `json:"unused_acceptances"`
}

// Difference is one entry of a comparison. A query that failed is one too, with the ID unknown:KIND.
type Difference struct {
	ID          string `json:"id"`
	Kind        Kind   `json:"kind"`
	Application string `json:"application"`
	Detail      string `json:"detail"`
	// Size is that of a data directory on the live host.
	Size int64 `json:"size,omitempty"`
	// Command declares it. If no command can, Advice says what to do.
	Command string `json:"command,omitempty"`
	Advice  string `json:"advice,omitempty"`
	// Reason is why the catalog accepts it.
	Reason string `json:"reason,omitempty"`
}

// Catalog is what a comparison needs to know about the host's declarations.
type Catalog struct {
	// Accepted has reasons by pattern, in which * matches any text.
	Accepted map[string]string
	Declares func(id string) bool
	// WithSecrets has the IDs of the resources that refer to a secret.
	WithSecrets []string
	// Unapplied has the IDs that were left out of the rebuilt system.
	Unapplied []string
	// Adopt returns the command that declares some IDs, or "" if there is none.
	Adopt func(ids ...string) string
}

const unknownPrefix = "unknown:"

// ExitCode is that of drift if there are differences, and that of an error if a query failed.
func (c *Comparison) ExitCode() int {
	switch {
	case slices.ContainsFunc(c.Differences, func(d Difference) bool { return strings.HasPrefix(d.ID, unknownPrefix) }):
		return drift.ExitError
	case len(c.Differences) > 0:
		return drift.ExitDrift
	}
	return drift.ExitOK
}

type comparer struct {
	Catalog
	live, rebuilt map[string]Item
	// brought has the missing packages that come with another missing one.
	brought map[string]bool
}

func (inv *Inventory) byID() map[string]Item {
	items := map[string]Item{}
	for _, it := range inv.Items {
		items[it.ID] = it
	}
	return items
}

// Compare lists what a live host has and a rebuilt one lacks, and what was removed or turned off on the live one.
func Compare(live, rebuilt *Inventory, catalog Catalog) *Comparison {
	c := &Comparison{Differences: []Difference{}, Accepted: []Difference{}, WithPackages: []string{}, OfMachine: []string{}, BackedUp: []string{}, OnlyRebuilt: []string{}, Unused: []string{}}
	x := &comparer{Catalog: catalog, live: live.byID(), rebuilt: rebuilt.byID()}
	x.findBrought()
	x.allowForDocker()
	x.allowForContainer()
	var found []Difference
	unknown := [2]map[Kind]bool{{}, {}}
	for i, side := range []*Inventory{live, rebuilt} {
		for _, u := range side.Unknown {
			unknown[i][u.Kind] = true
			found = append(found, Difference{ID: unknownPrefix + string(u.Kind), Kind: u.Kind, Application: System,
				Detail: "not read " + []string{hereAndThere.First, hereAndThere.Second}[i] + ": " + u.Detail})
		}
	}
	for _, id := range Keys(x.live, x.rebuilt) {
		a, here := x.live[id]
		b, there := x.rebuilt[id]
		it := a
		if !here {
			it = b
		}
		detail := x.difference(a, b)
		if !here && it.Kind == Package && slices.Contains(live.Uninstalled, id) {
			detail = "removed here, installed after a rebuild"
		}
		switch {
		case a.BackedUp && (a.Kind == Data || !there):
			c.BackedUp = append(c.BackedUp, id)
		case detail == "" && !here && it.Kind == Package:
			c.OnlyRebuilt = append(c.OnlyRebuilt, id)
		case it.IsUnread && (here && there || x.Declares("mount:"+it.Name())): // a rebuilt host mounts it again
		case detail == "", slices.Contains(x.Unapplied, id) && x.Declares(id):
		case it.Kind != Configuration && it.Kind != Data && (!here && unknown[0][it.Kind] || !there && unknown[1][it.Kind]): // it may well exist
		case !there && it.Type() == "group" && x.live["user:"+it.Name()].PrimaryGroup == it.Name() && x.rebuilt["user:"+it.Name()].ID == "": // the user is an entry
		case it.OfMachine, it.Ephemeral && (!here || !there && x.hasRandomPort(it.Resource)):
			c.OfMachine = append(c.OfMachine, id)
		case !there && x.comesWithPackage(it):
			c.WithPackages = append(c.WithPackages, id)
		default:
			d := Difference{ID: id, Kind: it.Kind, Application: it.Application, Detail: detail, Size: a.Size}
			d.Command, d.Advice = x.remedy(a, b)
			found = append(found, d)
		}
	}
	slices.SortStableFunc(found, func(a, b Difference) int {
		return cmp.Or(strings.Compare(a.Application, b.Application), slices.Index(kinds, a.Kind)-slices.Index(kinds, b.Kind))
	})
	c.accept(found, catalog.Accepted)
	return c
}

func (c *Comparison) accept(found []Difference, reasons map[string]string) {
	for _, pattern := range Keys(reasons) {
		expression := regexp.MustCompile(`(?s)^` + strings.ReplaceAll(regexp.QuoteMeta(strings.ToValidUTF8(pattern, "")), `\*`, `.*`) + `$`)
		used := false
		for i, d := range found {
			if expression.MatchString(d.ID) || expression.MatchString(formerID(d.ID)) {
				used, found[i].Reason = true, cmp.Or(d.Reason, reasons[pattern])
			}
		}
		if !used && !strings.HasPrefix(pattern, drift.ProblemPrefix) {
			c.Unused = append(c.Unused, pattern)
		}
	}
	for _, d := range found {
		if d.Reason == "" {
			c.Differences = append(c.Differences, d)
		} else {
			c.Accepted = append(c.Accepted, d)
		}
	}
}

// allowForContainer drops the rebuilt system's kernel parameters, and the directories that a declared mount would have created there.
func (x *comparer) allowForContainer() {
	maps.DeleteFunc(x.rebuilt, func(_ string, it Item) bool { return it.Type() == "sysctl" })
	for id, it := range x.live {
		if it.Entries == nil || it.Use != "" || it.BackedUp {
			continue
		}
		it.Entries = maps.Clone(it.Entries)
		maps.DeleteFunc(it.Entries, func(path, fingerprint string) bool {
			return strings.HasPrefix(fingerprint, Directory) && slices.ContainsFunc(x.Unapplied, func(id string) bool { return subpath.Within(id, "mount:"+path) })
		})
		if x.live[id] = it; len(it.Entries)+it.Files == 0 {
			delete(x.live, id)
		}
	}
}

// hasRandomPort reports whether a service got a high UDP port after the rebuild that it does not have on the live host.
func (x *comparer) hasRandomPort(service string) bool {
	for id, it := range x.rebuilt {
		if it.Ephemeral && service != "" && it.Resource == service && x.live[id].ID == "" {
			return true
		}
	}
	return false
}

// lacks reports whether only the live host has a package.
func (x *comparer) lacks(name string) bool {
	return x.live["package:"+name].ID != "" && x.rebuilt["package:"+name].ID == ""
}

// findBrought marks the missing packages that others need. While a package that somebody asked for is missing, it also marks all
// automatic ones, since that package may recommend them.
func (x *comparer) findBrought() {
	x.brought = map[string]bool{}
	var mark func(root, name string)
	mark = func(root, name string) {
		for _, needed := range x.live["package:"+name].Depends {
			if needed != root && x.lacks(needed) && !x.brought[needed] {
				x.brought[needed] = true
				mark(root, needed)
			}
		}
	}
	asked := false
	for _, automatic := range []bool{false, true} {
		for _, id := range Keys(x.live) {
			if it := x.live[id]; it.Kind == Package && it.Automatic == automatic && x.lacks(it.Package) && !x.brought[it.Package] {
				x.brought[it.Package] = automatic && asked
				asked = asked || !automatic && !it.OfMachine && x.Accepted[id] == ""
				mark(it.Package, it.Package)
			}
		}
	}
}

func (x *comparer) comesWithPackage(it Item) bool {
	switch it.Kind {
	case Package:
		return x.brought[it.Package]
	case Configuration:
		return x.lacks(it.Package) && it.Origin == Permissions
	case Account, Unit:
		return x.lacks(it.Package)
	}
	return false
}

var hereAndThere = Sides{First: "here", Second: "after a rebuild"}

// difference describes how an item differs, or returns "". The zero Item is absent.
func (x *comparer) difference(a, b Item) string {
	switch {
	case a.Kind == Data:
		return dataDifference(a, b)
	case a.ID == "" && (b.Kind == Package || b.Kind == Data || b.Package != "" && x.live["package:"+b.Package].ID == ""):
		return "" // the base has more
	case a.ID == "" && b.Origin == Removed:
		return "" // images leave files out
	case a.ID == "" && b.Origin == Modified:
		return "as its package ships it here, modified after a rebuild"
	case a.ID == "" && b.Origin == Permissions:
		if x.live["file:"+b.Name()].ID != "" || x.live["symlink:"+b.Name()].ID != "" {
			return ""
		}
		return permissions(b) + " only after a rebuild"
	case a.ID == "" && b.Kind == Unit && b.Unit.State != "active":
		return ""
	case a.ID == "":
		return "absent here, present after a rebuild"
	case a.Origin == Removed && (b.Origin == Removed || x.lacks(a.Package) && b.ID == ""):
		return ""
	case a.Origin == Removed:
		return "deleted here, present after a rebuild"
	case b.Origin == Removed:
		return "missing after a rebuild"
	case a.Type() == "sysctl":
		return a.Value + " here, and no file sets it"
	case b.ID == "" && a.Origin == Modified:
		return "modified here"
	case b.ID == "" && a.Origin == Permissions:
		return permissions(a) + " only here"
	case b.ID == "" && a.Kind == Unit && a.Unit.State != "active" && a.Unit.Boot == "disabled":
		return "" // its file is an entry
	case b.ID == "":
		return "missing after a rebuild"
	}
	var details []string
	for _, name := range Keys(a.Attributes, b.Attributes) {
		excused := a.Kind == Unit && name == inventory.FieldState && statesAgree(a.Unit, b.Unit)
		if a.Attributes[name] != b.Attributes[name] && !excused {
			details = append(details, hereAndThere.Contrast(name, a.Attributes[name], b.Attributes[name]))
		}
	}
	for _, name := range Keys(a.Withheld, b.Withheld) {
		if a.Withheld[name] != b.Withheld[name] {
			details = append(details, "different "+name)
		}
	}
	if x.lacksPassword(a, b) {
		details = append(details, "its password is not declared, so its login is refused after a rebuild")
	}
	return strings.Join(details, "; ")
}

// lacksPassword reports whether a rebuilt account has another password than the live one, because the catalog has none for it.
func (x *comparer) lacksPassword(a, b Item) bool {
	areKnown := a.Credential != "" && b.Credential != ""
	return areKnown && a.Credential != b.Credential && !slices.Contains(x.WithSecrets, a.ID)
}

// statesAgree reports whether a unit's states on the live and the rebuilt system differ only in a way that means nothing.
func statesAgree(live, rebuilt inventory.Unit) bool {
	notRebootedSince := live.Boot == "enabled" && live.State == "inactive" && rebuilt.State == exited
	maskedWhileRunning := live.Boot == "masked" && live.State == "failed" && rebuilt.State == "inactive"
	return notRebootedSince || maskedWhileRunning || verdict.StartedInVain(live.Name, live.Boot)
}

func permissions(it Item) string {
	text := fmt.Sprintf("%s %s:%s", it.File.Mode, it.File.Owner, it.File.Group)
	if HasPrivileges(it.File.Xattrs) {
		text += " with an ACL or capabilities"
	}
	return text
}

// lostEntries returns the paths in a data directory that a rebuild does not bring back as they are.
func lostEntries(a, b Item) []string {
	lost := maps.Clone(a.Entries)
	maps.DeleteFunc(lost, func(path, fingerprint string) bool { return b.Entries[path] == fingerprint })
	return Keys(lost)
}

func dataDifference(a, b Item) string {
	size := fmt.Sprintf("%s in %s", ByteSize(a.Size), words.Count(a.Files, "file"))
	if a.Partial {
		size = "at least " + size
	}
	if a.Gap != "" {
		size += " (" + a.Gap + ")"
	}
	lost := lostEntries(a, b)
	switch {
	case a.IsUnread:
		return a.Use + "; missing after a rebuild"
	case a.Use != "":
		return a.Use + "; " + size + ", missing after a rebuild"
	case b.ID == "":
		return size + ", missing after a rebuild"
	case a.Entries == nil || b.Entries == nil:
		return fmt.Sprintf("%s here, %s after a rebuild; too large to compare", size, ByteSize(b.Size))
	case len(lost) == 0:
		return ""
	case a.Files == 0 && len(lost) == 1 && b.Entries[lost[0]] != "":
		return "different mode or owner of " + lost[0]
	}
	return fmt.Sprintf("%s; a rebuild loses or changes %s, such as %s", size, words.Count(len(lost), "path"), lost[len(lost)-1])
}

// remedy returns the command that declares an item, or else advice.
func (x *comparer) remedy(a, b Item) (command, advice string) {
	ids := []string{a.ID}
	switch {
	case a.Kind == Data:
		if ids = dataResources(a, b); ids == nil || slices.ContainsFunc(ids, x.Declares) {
			return "", "back it up with a role that declares it, such as restic, or accept it in the host record"
		}
	case HasPrivileges(a.File.Xattrs) && a.File.Xattrs != b.File.Xattrs && (a.Origin == Permissions || x.Declares(a.ID)):
		return "", "declare an acl, or a command that runs setcap"
	case a.Origin == Permissions && subpath.Within(a.Name(), "/usr"), a.ID == "" && b.Origin == Permissions && subpath.Within(b.Name(), "/usr"):
		return "", OverrideAdvice
	case a.Type() == "container":
		return "", "move it into a Compose project, or accept it in the host record"
	case a.Type() == "compose": // a project has no unit file, and is not transient
	case x.lacksPassword(a, b):
		return "", "store it with gyrum secret set, and add the field password to its resource"
	case x.Declares(cmp.Or(a.ID, b.ID)) && a.Kind != Unit:
		return "", "it is declared; gyrum check shows any drift, or its resource lacks a field"
	case a.ID == "" && (b.Origin == Modified || b.Origin == Permissions):
		ids = []string{b.ID}
	case a.ID == "" && b.Kind != Port && b.Kind != Firewall, a.Origin == Removed:
		return "", "declare it with state: absent"
	case x.live[cmp.Or(a.Resource, a.ID)].isTransient():
		return "", "it was started without a unit file, as by systemd-run; declare one, or accept it in the host record"
	case a.Resource != "" && !x.Declares(a.Resource):
		ids = []string{a.Resource}
	case a.Kind == Port || b.Kind == Port:
		return "", "declare the service that listens, and its configuration"
	case a.Kind == Unit && x.Declares(a.ID):
		return "", "it is declared; set state and enabled in its resource"
	case a.ID == "":
		return "", "remove what declares it, or apply"
	}
	if command = x.Adopt(ids...); command == "" {
		advice = "adopt cannot declare it; write a resource, or accept it in the host record"
	}
	return command, advice
}

func (it Item) isTransient() bool {
	return it.Kind == Unit && it.Unit.Boot == "" && !strings.Contains(it.ID, "@")
}

// Up to this number of lost paths and this size, a data directory is taken for a few files that belong in the catalog.
const (
	maxAdopted     = 4
	maxAdoptedSize = 1 << 20
)

func dataResources(a, b Item) (ids []string) {
	lost := lostEntries(a, b)
	if a.Checkout && b.ID == "" {
		return []string{"git:" + a.Name()}
	}
	small := len(lost) <= maxAdopted && a.Size <= maxAdoptedSize
	ofOthers := a.Use != "" || a.Gap != "" || ServiceData().MatchString(a.Name()) || a.Name() == "/root" || subpath.Within(a.Name(), "/home")
	produced := slices.ContainsFunc(lost, func(path string) bool { return slices.Contains(a.Produced, path) })
	if !small || ofOthers || produced {
		return nil
	}
	for _, path := range lost {
		typ, _, _ := strings.Cut(a.Entries[path], " ")
		ids = append(ids, typ+":"+path)
	}
	return ids
}
