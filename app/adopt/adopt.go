package adopt

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strings"

	"gyrum.ai/app/adopt/sharing"
	"gyrum.ai/app/discover"
	"gyrum.ai/app/discover/role"
	"gyrum.ai/app/rehearse/hostscan"
	"gyrum.ai/app/ui/exit"
	"gyrum.ai/engine"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/plan"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/effect/backups"
	"gyrum.ai/internal/format/certfile"
	"gyrum.ai/internal/system/inventory"
)

// Controller has what the catalog on the other end of gyrum ssh requires of new roles.
type Controller interface {
	RenameTaken(roles []*discover.Role, named bool)
	IsTaken(role string) bool
	WantsSecrets() bool
	MoveSecrets(r *discover.Role) (names []string)
	WriteSecrets(root *os.Root, names []string) error
}

// Target is the catalog and the host record that get new roles.
type Target struct {
	Host string
	// OpenCatalog creates the catalog if there is none. OpenHost loads it as it is at that time.
	OpenCatalog func() (*os.Root, error)
	OpenHost    func() (*engine.Engine, error)
	// Controller is nil unless the command came from gyrum ssh.
	Controller Controller
	// Plain takes the named files as text, whatever values they have.
	Plain bool
	// StateDir has the host's journal.
	StateDir string
}

// Result is the result of gyrum adopt.
type Result struct {
	// Written are the manifests, Secrets the files with secrets, both by path.
	Written []string `json:"written"`
	Secrets []string `json:"secrets"`
	// Kept are the roles that have a manifest already.
	Kept  []string `json:"kept"`
	Notes []string `json:"notes"`
	// Omitted is what is not declared. In JSON, Notes has it too, in words.
	Omitted []discover.Omission `json:"omitted"`
	// Drift are the resources that are not in sync.
	Drift []string `json:"drift"`
	// Problems are those that the check of the new roles has found.
	Problems []string `json:"problems,omitempty"`
	// Rejections has what the validators of the new roles have against the machine's files.
	Rejections []string `json:"rejections,omitempty"`
	// Pending are those that describe the machine correctly, but are in sync only after an apply.
	Pending []string `json:"pending"`
	// Encrypted are the files that --plain can make plain, once a person has read them.
	Encrypted []discover.Encrypted `json:"encrypted,omitempty"`
	// Differing are the resources that were declared before and are not in sync.
	Differing []Differing `json:"differing,omitempty"`
	// Shared has the existing roles that the record names in place of equal or similar new ones,
	// each with the other hosts that have it.
	Shared map[string][]string `json:"shared,omitempty"`
	// Offered has the merges that nobody has confirmed.
	Offered []sharing.Merge `json:"offered,omitempty"`
	// OnlyRole is the role to which the command that confirms them must be limited, if any.
	OnlyRole string `json:"-"`
	// MachineSpecific are the new resources that have an address or a name of this machine.
	MachineSpecific []string `json:"machine_specific,omitempty"`
	// LackingOnce are the declared copies of certbot's files that an apply would put back after a renewal.
	LackingOnce []string `json:"lacking_once,omitempty"`
}

// Adopt writes roles for some resources of this machine, or for all, and checks them. own are gyrum's directories.
func (t *Target) Adopt(ctx context.Context, things []string, role string, own ...string) (*Result, error) {
	root, err := t.OpenCatalog()
	if err != nil {
		return nil, err
	}
	defer root.Close()
	known, backups, err := t.declared(ctx, root)
	if err != nil {
		return nil, err
	}
	machine, err := t.readMachine(ctx, root)
	if err != nil {
		return nil, err
	}
	var roles []*discover.Role
	var omitted []discover.Omission
	write := discover.Write
	if len(things) > 0 {
		write = discover.Extend
		known.Plain = t.Plain
		for _, id := range things {
			if known.Has != nil && known.Has(id) && !strings.HasPrefix(id, "file:") { // a file can change its form
				return nil, fmt.Errorf("the manifests of host %s declare %s already; to keep a manual edit of it, add --drift", t.Host, id)
			}
		}
		if roles, err = machine.Take(things, role, known); err != nil {
			return nil, err
		}
	} else {
		survey, err := untilCancelled(ctx, func() (*discover.Survey, error) { return machine.Survey(known), nil })
		if err == nil && role == "" {
			omitted, err = Omitted(ctx, survey, machine.Facts(), backups, own...)
		}
		if err != nil {
			return nil, err
		}
		roles, err = survey.Choose(role, func(name string) bool { return t.keeps(root, name) })
		if err == nil && role != "" && len(roles) == 0 {
			err = checkKnownRole(role, survey.InApplyOrder(), known.Resources)
		}
		if err != nil {
			return nil, err
		}
	}
	if len(things) > 0 || role != "" {
		for _, r := range roles {
			omitted = append(omitted, r.Omitted...)
		}
		for _, u := range unreported(machine.Facts()) {
			if u.Part != inventory.Firewall && u.Part != inventory.Ports { // single resources do not depend on these
				omitted = append(omitted, unread(hostscan.UnknownOf(u)))
			}
		}
	}
	dropMissingRequires(root, roles, known.Resources)
	if t.Controller != nil {
		t.Controller.RenameTaken(roles, len(things) > 0)
	}
	result, err := t.writeRoles(root, roles, write)
	if err != nil {
		return nil, err
	}
	isDumped := func(o discover.Omission) bool { return o.Directory != "" && backups.Covers(o.Directory) }
	result.Omitted = append(result.Omitted, slices.DeleteFunc(omitted, isDumped)...)
	if len(things) == 0 {
		result.LackingOnce = lackingOnce(known.Resources, certfile.ReadIssued("/"))
	}
	notes, err := discover.Excuse(root, roles)
	if err != nil {
		return nil, err
	}
	result.Notes = append(result.Notes, notes...)
	if len(result.Written) > 0 {
		if err := t.prove(ctx, root, result, roles); err != nil {
			return nil, err
		}
	}
	return result, t.record(ctx, result, known.Resources, len(things) == 0)
}

// keeps reports whether the catalog has the role under whose name a proposed one would be written.
func (t *Target) keeps(root *os.Root, name string) bool {
	r := &discover.Role{Name: name}
	if t.Controller != nil {
		t.Controller.RenameTaken([]*discover.Role{r}, false)
	}
	return role.CheckNew(root, r.Name) != nil
}

// checkKnownRole returns an error unless the host has a role for which a survey has found nothing.
// The role's name may end with that of the host.
func checkKnownRole(name string, found []*discover.Role, declared []drift.Resource) error {
	isRole := func(role string) bool { return role == name || strings.HasPrefix(role, name+"-") }
	isOfRole := func(res drift.Resource) bool { return slices.ContainsFunc(res.Roles(), isRole) }
	if slices.ContainsFunc(declared, isOfRole) {
		return nil
	}

	var names []string
	for _, r := range found {
		names = append(names, r.Name)
	}
	return fmt.Errorf("nothing was written: adopt has nothing for a role %s; the roles that it would write are: %s",
		name, cmp.Or(strings.Join(names, ", "), "none"))
}

// lackingOnce returns the ids of the files that are copies of certbot's, and whose content an apply sets.
func lackingOnce(declared []drift.Resource, issued certfile.Issued) (ids []string) {
	for _, res := range declared {
		hasContent := res.Content != nil || res.Secrets["content"].Name != ""
		isOverwritten := res.Type == "file" && hasContent && !res.Enables("once")
		if isOverwritten && issued.HasCopyAt(res.Text("path")) {
			ids = append(ids, res.ID)
		}
	}
	return ids
}

// readMachine scans this machine, with the custom types of a catalog.
func (t *Target) readMachine(ctx context.Context, root *os.Root) (*discover.Machine, error) {
	host := hostscan.ThisHost(hostscan.CustomTypes(root.Name())...)
	host.StateDir = t.StateDir
	return untilCancelled(ctx, func() (*discover.Machine, error) { return discover.Read(ctx, host) })
}

// dropMissingRequires lets roles require only those that are written with them, or that the host has already.
func dropMissingRequires(root *os.Root, roles []*discover.Role, declared []drift.Resource) {
	exists := func(name string) bool {
		_, err := root.Lstat("host-roles/" + name) // adopt writes no role whose name a file or a directory has
		isWritten := err != nil && slices.ContainsFunc(roles, func(r *discover.Role) bool { return r.Name == name })
		return isWritten || slices.ContainsFunc(declared, func(res drift.Resource) bool { return slices.Contains(res.Roles(), name) })
	}
	for _, r := range roles {
		missing := slices.DeleteFunc(slices.Clone(r.Requires), exists)
		r.Requires = slices.DeleteFunc(r.Requires, func(name string) bool { return slices.Contains(missing, name) })
		if len(missing) > 0 {
			r.Notes = append(r.Notes, fmt.Sprintf("on another host, the role %s needs %s, which was not written; adopt that too, and add it to requires",
				r.Name, strings.Join(missing, " and ")))
		}
	}
}

// untilCancelled abandons a scan of the machine when the context ends. The scan must change nothing.
func untilCancelled[T any](ctx context.Context, scan func() (T, error)) (T, error) {
	var found, none T
	ended := make(chan error, 1)
	go func() {
		defer exit.ReportCrash()
		var err error
		found, err = scan()
		ended <- err
	}()
	select {
	case err := <-ended:
		return found, err
	case <-ctx.Done():
		return none, fmt.Errorf("no role was written: %w", context.Cause(ctx))
	}
}

// declared returns what the catalog declares for the host already, and what its roles back up.
func (t *Target) declared(ctx context.Context, root *os.Root) (discover.Declared, *backups.Coverage, error) {
	if _, err := root.Stat(catalog.Locate(root.FS(), "hosts/"+t.Host+".yaml")); errors.Is(err, fs.ErrNotExist) {
		return discover.Declared{Host: t.Host}, nil, nil
	}
	e, err := t.OpenHost()
	if err != nil {
		return discover.Declared{}, nil, err
	}
	defer e.Close()
	secrets := map[drift.SecretRef][]byte{}
	for _, res := range e.Target().Resources {
		for _, ref := range res.Secrets {
			if value, err := e.Secret(ctx, ref); err == nil { // the check reports one that cannot be read
				secrets[ref] = value.Bytes()
			}
		}
	}
	has := func(id string) bool {
		_, found := e.Resource(id)
		return found
	}
	known := discover.Declared{Host: t.Host, Secrets: secrets, Paths: e.Target().Paths(), Resources: e.Target().Resources, Has: has}
	return known, backups.Cover("", e.HostPlan().Backups()), nil
}

// writeRoles writes roles with their secrets. write decides what happens to a manifest that exists.
func (t *Target) writeRoles(root *os.Root, roles []*discover.Role, write func(*os.Root, *discover.Role) error) (*Result, error) {
	result := &Result{Written: []string{}, Secrets: []string{}, Kept: []string{}, Notes: []string{}, Omitted: []discover.Omission{}, Drift: []string{}, Pending: []string{}}
	var names []string
	self := thisIdentity()
	for _, r := range roles {
		var moved []string
		if t.Controller != nil {
			moved = t.Controller.MoveSecrets(r)
		}
		err := write(root, r)
		if errors.Is(err, role.ErrExists) {
			result.Kept = append(result.Kept, r.Name)
			result.Omitted = append(result.Omitted, Unwritten(r)...)
			continue
		}
		if err == nil && t.Controller != nil {
			err = t.Controller.WriteSecrets(root, moved)
		}
		if err != nil {
			return nil, err
		}
		if err := discover.StoreSecrets(discover.ThisHost(), r); err != nil { // the check names what lacks its secret
			result.Notes = append(result.Notes, "not all secrets of "+r.Name+" were stored: "+err.Error())
		}
		names = append(names, r.Name)
		result.Written = append(result.Written, catalog.Locate(root.FS(), "host-roles/"+r.Name+".yaml"))
		result.Secrets = append(append(result.Secrets, moved...), slices.Sorted(maps.Keys(r.Secrets))...)
		result.Notes = append(result.Notes, r.Notes...)
		result.Encrypted = append(result.Encrypted, r.EncryptedFiles()...)
		result.MachineSpecific = append(result.MachineSpecific, self.resourcesIn(r)...)
	}
	slices.Sort(result.Secrets)
	result.Secrets = slices.Compact(result.Secrets) // roles share passwords
	if len(result.Secrets) > 0 && t.Controller != nil && !t.Controller.WantsSecrets() {
		result.Notes = append(result.Notes, "the secrets stay on this host, because you have no key (--identity), or the file recipients lacks it")
	}
	return result, role.AddRoles(root, t.Host, names)
}

// prove checks the new roles.
func (t *Target) prove(ctx context.Context, root *os.Root, result *Result, roles []*discover.Role) error {
	e, err := t.OpenHost()
	if err != nil {
		return err
	}
	defer e.Close()
	var selection plan.Selection
	var upToDate []string
	for _, r := range roles {
		if !slices.Contains(result.Kept, r.Name) {
			selection.Only = append(selection.Only, r.Name)
			result.Notes = append(result.Notes, r.Unwatched(e.Target().Resources)...)
			upToDate = append(upToDate, r.UpToDate()...)
		}
	}
	acceptInputs(ctx, e, result, upToDate)
	report, err := exit.UntilStopped(ctx, func() (*drift.Report, error) {
		return e.Check(ctx, engine.CheckOptions{Selection: selection})
	})
	if err != nil {
		return err
	}
	for _, item := range report.Items {
		if why := discover.Pending(item); why != "" {
			result.Pending = append(result.Pending, item.Resource.ID+": "+why)
		} else if item.Severity != drift.SeverityWarn {
			result.Drift = append(result.Drift, item.Resource.ID+" "+item.Reason.Text)
		}

		for _, warning := range append([]drift.Reason{item.Reason}, item.Warnings...) {
			if warning.Problem {
				result.Problems = append(result.Problems, item.Resource.ID+": "+warning.Text)
			}
		}
	}
	acceptUnits(ctx, e, result, report, selection)

	result.Rejections, err = failingValidators(ctx, e, selection)
	if err != nil {
		result.Notes = append(result.Notes, "the validators of the new roles were not run: "+err.Error())
	}

	notes, err := discover.ExcuseSkipped(root, roles, report)
	result.Notes = append(result.Notes, notes...)
	return err
}
