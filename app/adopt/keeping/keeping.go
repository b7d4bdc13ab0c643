// Package keeping is gyrum adopt --drift, locally and over SSH: it takes the manual edits of one host into the catalog.
package keeping

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"sync"
	"syscall"

	"gyrum.ai/app/agent/schedule"
	"gyrum.ai/app/discover"
	"gyrum.ai/app/rehearse/hostscan"
	"gyrum.ai/app/ui/exit"
	"gyrum.ai/app/ui/text"
	"gyrum.ai/engine"
	"gyrum.ai/engine/catalog/lint"
	"gyrum.ai/engine/plan"
	"gyrum.ai/engine/plugin"
	"gyrum.ai/engine/status"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/manualedit"
	"gyrum.ai/internal/system/fsys"
)

// Options are the arguments and flags of the command.
type Options struct {
	// Resources limits the command to these ids, unless it is empty.
	Resources []string
	// Role may be changed even if that affects other hosts or entries.
	Role string
	// Plain takes the edits of Resources as plain text, even if they seem to have a secret.
	Plain       bool
	AutoConfirm bool
	// OnlyIDs makes Find return only which resources are edited, so it need not search for secrets.
	OnlyIDs bool
}

// Check returns what is wrong with the options.
func (o Options) Check() error {
	if o.Plain && len(o.Resources) == 0 {
		return errors.New("--plain takes only resources that you name, such as file:/etc/app.conf")
	}
	return nil
}

// Found is what a check of the host has found.
type Found struct {
	Edits []manualedit.Edit `json:"edits"`
	// Others counts the resources that an apply would change for another reason.
	Others int `json:"others"`
	// Doubts has the places that only Plain lets into the catalog, by resource.
	Doubts map[string]string `json:"doubts,omitempty"`
	// IsScheduled is set if the host checks itself, which it does against the catalog of its last apply.
	IsScheduled bool `json:"scheduled,omitempty"`
	// Unrecorded is why the host's status lacks this check, if it does.
	Unrecorded string `json:"unrecorded,omitempty"`
}

// Find checks the host of an engine for manual edits.
func Find(ctx context.Context, e *engine.Engine, o Options) (*Found, error) {
	for _, id := range o.Resources {
		if _, isDeclared := e.Resource(id); !isDeclared {
			return nil, exit.Usage("the host %s declares no resource %s; give an id that a check prints, or adopt it without --drift", e.Target().Host, id)
		}
	}
	report, err := e.Check(ctx, engine.CheckOptions{})
	if err != nil {
		return nil, err
	}
	found := &Found{Edits: e.ManualEdits(ctx, report, o.Resources, o.Plain), Doubts: map[string]string{}}
	host := hostscan.ThisHost()
	withDocker := func() discover.Host {
		h := host
		h.Docker = e.Judge().Containers().Docker
		return h
	}
	machine := sync.OnceValues(func() (*discover.Machine, error) { return discover.ReadForEdits(ctx, withDocker()) })
	wholeMachine := sync.OnceValues(func() (*discover.Machine, error) { return discover.Read(ctx, withDocker()) })
	for i, edit := range found.Edits {
		res, _ := e.Resource(edit.Resource)
		switch {
		case o.OnlyIDs:
			found.Edits[i] = manualedit.Edit{Resource: edit.Resource}
		case res.Role == schedule.Name:
			found.Edits[i] = manualedit.Edit{Resource: edit.Resource, Refusal: "gyrum derives it from check_schedule; change that field instead"}
		case edit.NeedsDiscovery:
			found.Edits[i] = discoverEdit(wholeMachine, res, edit)
		case o.Plain:
			found.Doubts[res.ID], err = host.DoubtsAbout(res, edit, machine)
			if err != nil {
				return nil, err
			}
		default:
			err := host.CheckEdit(res, edit, machine)
			if err != nil {
				found.Edits[i] = manualedit.Edit{Resource: edit.Resource, Refusal: err.Error()}
			}
		}
	}
	if !o.OnlyIDs {
		pairCertificates(e, report, found.Edits)
	}
	found.IsScheduled = slices.ContainsFunc(e.Target().Roles, func(r plan.Role) bool { return r.Name == schedule.Name })
	if err := updateStatus(e, report); err != nil {
		found.Unrecorded = err.Error()
	}
	isEdited := found.ids()
	for _, item := range report.Items {
		if item.Severity != drift.SeverityWarn && !isEdited[item.Resource.ID] {
			found.Others++
		}
	}
	return found, nil
}

// discoverEdit completes the edit of a resource as adopt would declare it.
func discoverEdit(read func() (*discover.Machine, error), res drift.Resource, edit manualedit.Edit) manualedit.Edit {
	machine, err := read()
	if err == nil {
		edit.Fields, err = machine.Redeclare(res)
	}
	if err == nil && edit.Secret != nil {
		edit.Secret.Value, err = passwordHash(machine, res.Text("name"))
	}
	if err != nil {
		return manualedit.Edit{Resource: res.ID, Refusal: err.Error()}
	}
	return edit
}

// updateStatus records a check in the host's status, if it has one. That would otherwise report the kept edits until the next apply.
func updateStatus(e *engine.Engine, report *drift.Report) error {
	system := fsys.System("/")
	known, err := status.Read(system, e.StateDir())
	if err != nil || known == nil {
		return err
	}
	_, err = e.UpdateCheck(system, report, plan.Selection{}, nil)
	return err
}

func (f *Found) ids() map[string]bool {
	ids := map[string]bool{}
	for _, edit := range f.Edits {
		ids[edit.Resource] = true
	}
	return ids
}

// Run is one run of the command.
type Run struct {
	Options
	// Catalog is the catalog's directory, and Modules has its plugins.
	Catalog string
	Modules *plugin.Store
	Host    string
	// Recheck is Find with OnlyIDs, for the catalog as it is at that time.
	Recheck func() (*Found, error)
	// Secrets is where the changed secrets go.
	Secrets SecretStore
	// CheckCommand is the command that shows the host's other differences.
	CheckCommand string

	Out   io.Writer
	Style text.Style
	// PrintJSON is nil unless the output is JSON. Ask is nil if nobody can be asked.
	PrintJSON func(any)
	Ask       func(ctx context.Context, question string) (bool, error)
}

// result is the output in JSON.
type result struct {
	*manualedit.Patch
	// Diffs has the lines of a unified diff, by file.
	Diffs   map[string][]string `json:"diffs"`
	Written bool                `json:"written"`
	// Secrets has the references to the new secrets.
	Secrets []string `json:"secrets,omitempty"`
	// Differing lists the kept resources that are not in sync with the written catalog.
	Differing []string `json:"differing"`
}

// Do shows the patch of the catalog that keeps the edits of a first check, and writes it once it is confirmed.
func (r *Run) Do(ctx context.Context, found *Found) error {
	patch, scope, err := r.patch(found)
	if err != nil {
		return err
	}
	outcome := &result{Patch: patch, Diffs: Diffs(patch.Files), Differing: []string{}}
	if r.PrintJSON != nil {
		r.Out = io.Discard
		defer func() { r.PrintJSON(outcome) }()
	}
	r.printPatch(outcome, scope)
	r.printDoubts(patch.Kept, found.Doubts)

	if len(patch.Files) > 0 {
		if err := r.confirm(ctx, patch); err != nil {
			return exit.With(drift.ExitRefused, err)
		}
		outcome.Secrets, err = r.storeSecrets(found.Edits, patch.Kept)
		if err != nil {
			return fmt.Errorf("no edit was kept, because a secret could not be stored: %w", err)
		}
		if err := write(r.Catalog, patch.Files); err != nil {
			return err
		}
		outcome.Written = true
		r.printWritten(outcome)

		// The check also shows the host that the new declarations are in sync, so that it recognizes their next edit.
		found, err = r.Recheck()
		if err != nil {
			return fmt.Errorf("the catalog was written, but the host could not be checked again: %w", err)
		}
	}
	isEdited := found.ids()
	for _, id := range patch.Kept {
		if isEdited[id] {
			outcome.Differing = append(outcome.Differing, id)
		}
	}
	r.printVerdict(outcome, found.Others)
	if outcome.Written && found.IsScheduled {
		fmt.Fprintln(r.Out, "note: scheduled checks use the catalog of the last apply, so apply once, or they report these edits again")
	}
	if outcome.Written && found.Unrecorded != "" {
		fmt.Fprintln(r.Out, "note: the status shows the kept edits until the next apply:", text.Clean(found.Unrecorded))
	}
	if len(patch.Refused)+len(outcome.Differing) > 0 {
		return exit.With(drift.ExitDrift, nil)
	}
	return nil
}

// patch returns the change of the catalog that keeps the edits, and the scope of an ignore rule for the others.
func (r *Run) patch(found *Found) (*manualedit.Patch, *ruleScope, error) {
	c, err := engine.OpenCatalog(r.Catalog, r.Modules)
	if err != nil {
		return nil, nil, err
	}
	defer c.Close()
	request := manualedit.Request{Host: r.Host, HasSecret: discover.HasSecret}
	if r.Role != "" {
		if !slices.Contains(c.RoleNames(), r.Role) {
			return nil, nil, exit.Usage("--role: the catalog has no role %s", r.Role)
		}
		request.Roles = []string{r.Role}
	}
	if r.Plain {
		request.Plain = r.Resources
	}
	for _, edit := range found.Edits {
		if len(r.Resources) == 0 || slices.Contains(r.Resources, edit.Resource) {
			request.Edits = append(request.Edits, edit)
		}
	}
	r.nameSecrets(c, request.Edits)
	patch, err := keepPairs(c, request)
	if err != nil {
		return nil, nil, err
	}
	return patch, scopeOf(c, r.Host), nil
}

// ruleScope is the narrowest selection of a host that an ignore rule can make.
type ruleScope struct {
	labels map[string]string
	// others are the other hosts that have all of the labels.
	others []string
}

func scopeOf(c *engine.Catalog, host string) *ruleScope {
	contact, _ := c.Contact(host) // Keep has found no error in the record
	scope := &ruleScope{labels: contact.Labels}
	for _, name := range c.HostNames() {
		other, _ := c.Contact(name)
		isSelected := other != nil && name != host
		for label, value := range scope.labels {
			isSelected = isSelected && other.Labels[label] == value
		}
		if isSelected {
			scope.others = append(scope.others, name)
		}
	}
	return scope
}

func (r *Run) confirm(ctx context.Context, patch *manualedit.Patch) error {
	if r.AutoConfirm {
		return nil
	}
	if r.Ask == nil {
		return errors.New("nothing was written; run this at a terminal, or use --auto-confirm")
	}
	yes, err := r.Ask(ctx, "Keep "+count(len(patch.Kept))+" in the catalog?")
	if err == nil && !yes {
		return errors.New("nothing was written, because the change was not confirmed")
	}
	return err
}

// write replaces the files of a patch, or none of them.
func write(dir string, files []manualedit.File) error {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer root.Close()
	for _, file := range files {
		now, err := root.ReadFile(file.Name)
		if err != nil {
			return fmt.Errorf("nothing was written: %w", err)
		}
		if !bytes.Equal(now, file.Before) {
			return fmt.Errorf("nothing was written, because %s has changed meanwhile; run the command again", file.Name)
		}
	}
	for i, file := range files {
		err := replace(root, file.Name, file.After)
		if err == nil {
			continue
		}
		for _, written := range files[:i] {
			err = errors.Join(err, replace(root, written.Name, written.Before))
		}
		return fmt.Errorf("%s could not be written, so no edit was kept: %w", file.Name, err)
	}
	return nil
}

// replace gives a file another content. Its mode stays, and under sudo also its owner.
func replace(root *os.Root, name string, content []byte) error {
	info, err := root.Lstat(name)
	if err != nil {
		return err
	}
	if err := lint.Replace(root, name, content, info.Mode().Perm()); err != nil {
		return err
	}
	if owner, isKnown := info.Sys().(*syscall.Stat_t); isKnown && os.Geteuid() == 0 {
		_ = root.Lchown(name, int(owner.Uid), int(owner.Gid)) // some file systems have no owners
	}
	return nil
}
