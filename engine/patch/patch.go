// Package patch turns pending updates into a plan for packages plan and apply. It adds a resource for each package and for the reboot
// to a host's target, and wraps the plugins' observer and executor to handle these and the restarts.
package patch

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"gyrum.ai/engine/host"
	"gyrum.ai/engine/plan"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/state"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/system/machine"
	"gyrum.ai/internal/system/pkgdb"
	"gyrum.ai/internal/util/canonical"
)

// Patch is one patch of this machine. Set the exported fields and call Prepare.
type Patch struct {
	Packages          host.PackageUpgrader
	Changes, HeldBack []drift.Update
	Reboot            bool
	StateDir          string
	// Notes has the reasons why the machine may need more than the patch does.
	Notes []string
	// LockWait is how long the reboot waits for another run of apt.
	LockWait time.Duration
	// Unhealthy waits for the health probes, and describes those that fail.
	Unhealthy func() []string

	before   preserved
	declared []drift.Resource
	changes  map[string]drift.Update // by resource id
	services []string                // that the patch may restart
	replaces map[string]string       // the packages of the files that the upgrade replaces, by merged path

	upgraded  atomic.Bool // the transaction was attempted
	rebooting atomic.Bool

	mu        sync.Mutex
	restarted map[string]bool // by resource id
}

// preserved is the baseline: what a patch must preserve. It is stored until the patch has
// converged, so that the next one can tell the effects of an interrupted upgrade from other drift.
type preserved struct {
	// InSync has the digests of the declarations that were met, by resource id.
	InSync    map[string]string `json:"in_sync"`
	Running   []string          `json:"running"`
	Automatic []string          `json:"automatic"`
	// Mapped has files of the upgraded packages that processes had mapped.
	Mapped []string `json:"mapped,omitempty"`
}

// Unfinished reports whether a patch has begun its upgrade and not converged. Only another patch
// makes up its restarts.
func Unfinished(stateDir string) bool {
	var b preserved
	_, err := state.Patch.Read(files.Own(fsys.System("/")), stateDir, &b) // the next patch reports a damaged record
	return err == nil && len(b.InSync)+len(b.Running) > 0
}

// Begin stores the baseline. The caller holds the lock of applies.
func (p *Patch) Begin() error {
	return state.Patch.Write(files.WritableOwn(fsys.System("/")), p.StateDir, p.before)
}

// End removes the baseline if the last observation shows that it was preserved.
func (p *Patch) End(after *drift.Report) error {
	pending := false
	for _, it := range after.Items {
		switch code := it.Reason.Code; {
		case it.Resource.ID == drift.RebootID:
		case code == "input-changes", it.Role == drift.PatchRole && (code == "version-differs" || code == "not-installed" || code == "old-kernel"):
			pending = true
		default:
			return nil
		}
	}
	if pending { // these updates never began, so later drift is not their effect
		return state.Patch.Write(files.WritableOwn(fsys.System("/")), p.StateDir, preserved{Automatic: p.before.Automatic})
	}
	return state.Patch.Remove(files.WritableOwn(fsys.System("/")), p.StateDir)
}

// AptName returns a package's name without the native architecture.
func AptName(name string) string {
	if base, arch, _ := strings.Cut(name, ":"); arch == machine.Arch() || arch == "all" || arch == "native" {
		return base
	}
	return name
}

// Declared returns the resources that own packages, by AptName.
func Declared(resources []drift.Resource) map[string]*drift.Resource {
	packages := map[string]*drift.Resource{}
	for i, r := range resources {
		if kind, name := r.Owned(); kind == drift.Package {
			packages[AptName(name)] = &resources[i]
		}
	}
	return packages
}

// Kept returns why a declaration forbids changing its package, or "". r may be nil.
func Kept(r *drift.Resource) string {
	switch {
	case r == nil:
	case r.Text("state") == "absent":
		return "declared absent"
	case r.CustomTraits == nil && r.Text("sha256") != "":
		return "declared as a .deb file"
	case r.Text("version") != "" && r.Text("version") != "present":
		return "declared with version " + r.Text("version")
	case r.IsOnHold():
		return "declared on hold"
	}
	return ""
}

// Prepare returns the target of the patch. check is a report on the host's own target.
func (p *Patch) Prepare(ctx context.Context, t plan.Target, check *drift.Report) (plan.Target, error) {
	p.declared, p.changes, p.restarted = t.Resources, map[string]drift.Update{}, map[string]bool{}
	if _, err := state.Patch.Read(files.Own(fsys.System("/")), p.StateDir, &p.before); err != nil {
		return t, fmt.Errorf("the record of an unfinished patch cannot be read: %w", err)
	}
	if err := p.noteResources(ctx, check); err != nil {
		return t, err
	}
	declared := Declared(t.Resources)
	if err := p.noteMarks(ctx, declared); err != nil {
		return t, err
	}
	var own []drift.Resource
	for _, u := range p.Changes {
		id := "package:" + u.Name
		if r := declared[u.Name]; r != nil && r.CustomTraits == nil {
			id = r.ID // restart_on names it
		}
		p.changes[id] = u
		fields := object{"state": "present", "version": u.To}
		if u.To == drift.NoVersion {
			fields = object{"state": "absent"}
		}
		own = append(own, resource(id, fields))
	}
	p.replaces = filesOf(p.Changes)
	p.noteMapped()
	t.Resources = append(own, slices.DeleteFunc(slices.Clone(t.Resources), func(r drift.Resource) bool { return p.changes[r.ID].Name != "" })...)
	if p.Reboot {
		t.Resources = append(t.Resources, resource(drift.RebootID, object{"command": rebootCommand}))
	}
	t.Roles = append([]plan.Role{{Name: drift.PatchRole}}, t.Roles...)
	return t, nil
}

// noteResources adds the resources that are in sync and the services that run to the baseline.
func (p *Patch) noteResources(ctx context.Context, check *drift.Report) error {
	differs, inSync := map[string]bool{}, map[string]string{}
	for _, it := range check.Items {
		differs[it.Resource.ID] = !isRemark(it.Action.Verb, it.Severity)
	}
	for _, r := range p.declared {
		if r.Role == drift.PatchRole || r.ID == drift.RebootID {
			return fmt.Errorf("%s: the names %s and %s are reserved for patches; choose another", r.Pos, drift.PatchRole, drift.RebootID)
		}
		if slices.ContainsFunc(check.Ignored, func(i drift.Ignored) bool { return i.Resource == r.ID }) {
			continue
		}
		if digest := canonical.Digest(fmt.Append(slices.Clip(r.View), r.Ciphertexts)); !differs[r.ID] || p.before.InSync[r.ID] == digest {
			inSync[r.ID] = digest
		}
		kind, name := r.Owned()
		if kind == drift.Unit && r.CustomTraits == nil && strings.HasSuffix(name, ".service") && !strings.Contains(name, "@.") && r.Text("state") != "stopped" {
			p.services = append(p.services, name)
		}
	}
	p.before.InSync = inSync
	services, err := readServices(ctx, p.services)
	for name, s := range services {
		if s["ActiveState"] == "active" && !slices.Contains(p.before.Running, name) {
			p.before.Running = append(p.before.Running, name)
		}
	}
	return err
}

// noteMarks adds the automatically installed packages to the baseline, and a change for each mark that an interrupted patch has lost.
func (p *Patch) noteMarks(ctx context.Context, declared map[string]*drift.Resource) error {
	automatic := map[string]bool{}
	for _, name := range p.before.Automatic {
		s, err := p.Packages.Package(ctx, name)
		if err != nil {
			return err
		}
		automatic[name] = s.Installed || s.Half
		if s.Installed && !s.Automatic && declared[name] == nil && !slices.ContainsFunc(p.Changes, func(u drift.Update) bool { return u.Name == name }) {
			p.Changes = append(p.Changes, drift.Update{Name: name, From: s.Version, To: s.Version})
		}
	}
	for _, u := range p.Changes {
		s, err := p.Packages.Package(ctx, u.Name)
		if err != nil {
			return err
		}
		automatic[u.Name] = automatic[u.Name] || s.Automatic || u.From == ""
	}
	maps.DeleteFunc(automatic, func(name string, is bool) bool { return !is || declared[name] != nil })
	p.before.Automatic = slices.Sorted(maps.Keys(automatic))
	return nil
}

// filesOf returns the installed files of the packages that get another version.
func filesOf(changes []drift.Update) map[string]string {
	changing, files := map[string]bool{}, map[string]string{}
	for _, u := range changes {
		if u.From != u.To {
			changing[pkgdb.BaseName(u.Name)] = true
		}
	}
	for _, list := range pkgdb.Open("/").FileLists() {
		if changing[list.Package] {
			for file := range strings.SplitSeq(contents(list.Path), "\n") {
				files[merged(file)] = list.Package
			}
		}
	}
	return files
}

// merged returns one name for a path below /lib and the same path below /usr/lib.
func merged(path string) string { return strings.TrimPrefix(path, "/usr") }

type object map[string]any

func (o object) json() []byte {
	raw, _ := canonical.Marshal(o) // it has only strings and booleans
	return raw
}

func resource(id string, fields object) drift.Resource {
	typ, name, _ := strings.Cut(id, ":")
	fields["type"], fields["id"], fields["name"] = typ, id, name
	return drift.Resource{Role: drift.PatchRole, Type: typ, ID: id, Declared: fields.json(), View: fields.json()}
}

// Versions returns NAME=VERSION for each change, sorted.
func (p *Patch) Versions() []string {
	versions := []string{}
	for _, u := range p.Changes {
		versions = append(versions, u.Name+"="+u.To)
	}
	slices.Sort(versions)
	return versions
}

// Summary describes the patch at present. check is a report on the host's own target.
func (p *Patch) Summary(ctx context.Context, check *drift.Report) (*drift.Patch, error) {
	s := &drift.Patch{Versions: p.Versions(), HeldBack: p.HeldBack, Notes: slices.Clone(p.Notes), RebootDue: RebootDue(), BootID: BootID()}
	if p.Reboot && (s.RebootDue != "" || p.upgrading()) {
		held, err := inhibitors(ctx)
		if err != nil {
			s.Notes = append(s.Notes, err.Error())
		}
		for _, i := range held {
			s.Notes = append(s.Notes, i.String())
		}
	}
	for _, it := range check.Items {
		if it.Severity != drift.SeverityWarn && p.before.InSync[it.Resource.ID] == "" {
			s.Drifted = append(s.Drifted, it.Resource.ID)
		}
		code := it.Reason.Code
		down := drift.IsDown(code)
		if code == "unhealthy" || code == "half-installed" || down && p.before.InSync[it.Resource.ID] != "" {
			s.Failing = append(s.Failing, it.Resource.ID)
		}
	}
	services, err := readServices(ctx, p.services)
	users, failure := p.users()
	managed := slices.Collect(maps.Values(services))
	for _, u := range users {
		if !slices.ContainsFunc(managed, func(s service) bool { return s.renews(u) }) {
			s.Unmanaged = append(s.Unmanaged, u.String())
		}
	}
	slices.Sort(s.Unmanaged)
	s.Unmanaged = slices.Compact(s.Unmanaged)
	return s, cmp.Or(err, failure)
}
