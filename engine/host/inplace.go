package host

import (
	"cmp"
	"context"
	"fmt"
	"path"
	"slices"
	"strings"

	"gyrum.ai/internal/effect/readers"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/record/outcome"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/system/livestate"
	"gyrum.ai/internal/util/subpath"
)

// This file validates changes after they have happened, on a host that allows no copy of itself.

const inPlaceNote = "the validator ran on the host itself, so anything that it wrote stays"

// inPlace holds the changed files of one role, which stay or go back together.
type inPlace struct {
	postponed
	validation *readers.InPlace
	// held has the old files by the indexes of their changes.
	held map[int]*heldFile
	// removals are the role's removals of whole directories, which wait for the validators.
	removals []*change
}

// prepareInPlace remembers the old files of each role with a change that a validator checks. The
// changes have not happened yet.
func (w *Writer) prepareInPlace(ctx context.Context, changes []*change) ([]inPlace, error) {
	var all []inPlace
	for _, ofRole := range w.restorableByRole(changes) {
		changed := map[string]bool{}
		for _, c := range ofRole {
			changed[path.Clean(c.Target)] = true
		}
		role := inPlace{postponed: postponed{w: w, done: ofRole}, validation: w.readers.InPlace(changed)}
		for _, c := range ofRole {
			isOnlyOfProject := w.r.readers.IsValidated(c.Target) && !role.validation.Checks(c.Target)
			if isOnlyOfProject {
				c.note = "not validated: " + ErrNoPreview.Error()
			}
		}
		if !slices.ContainsFunc(role.targets(), role.validation.Checks) {
			continue
		}

		for _, c := range ofRole {
			restore, err := w.restoring(c)
			if err != nil { // the old file may be too large, which matters only if the new one is refused
				restore = &change{err: err}
			}
			role.restores = append(role.restores, restore)
		}

		err := role.validation.NoteOldErrors(ctx)
		if err == nil {
			err = w.readers.MarkUnvalidated(role.targets(), true)
		}
		if err != nil {
			return nil, err
		}
		role.removals = w.removalsThatCanWait(changes, w.roleOf(ofRole[0]))
		all = append(all, role)
	}

	for i := range all {
		all[i].holdOldFiles()
	}
	return all, nil
}

// holdOldFiles keeps the regular files that will be replaced or removed.
func (v *inPlace) holdOldFiles() {
	v.held = map[int]*heldFile{}
	for i, c := range v.done {
		if v.restores[i] == nil || c.Was.Kind != fsys.KindFile {
			continue
		}
		held := v.w.hold(c.Target)
		if held != nil {
			v.held[i] = held
		}
	}
}

// removalsThatCanWait returns a role's removals of directories whose place no other change needs.
// Nothing could restore them.
func (w *Writer) removalsThatCanWait(changes []*change, role string) (removals []*change) {
	for i, c := range changes {
		isAtSamePlace := func(other *change) bool {
			replacesParent := subpath.Within(c.Target, other.Target) && other.file.access == nil
			return replacesParent || subpath.Within(other.Target, c.Target)
		}
		isRemoval := c.err == nil && c.file.final && w.roleOf(c) == role
		if isRemoval && !slices.ContainsFunc(changes[i+1:], isAtSamePlace) {
			removals = append(removals, c)
		}
	}
	return removals
}

// roleOf returns the role of a change, or "". The edits of one file are written together.
func (w *Writer) roleOf(c *change) string {
	res := w.r.resources[cmp.Or(c.file.with, c).Resource]
	if res == nil {
		return ""
	}
	return res.Role
}

// restorableByRole returns the changes of single files, in the order of their roles.
func (w *Writer) restorableByRole(changes []*change) [][]*change {
	var all [][]*change
	indexes := map[string]int{}
	for _, c := range changes {
		role := w.roleOf(c)
		hasNewContent := c.file.content && !c.file.inTree
		if c.err != nil || role == "" || !hasNewContent {
			continue
		}

		_, isKnown := indexes[role]
		if !isKnown {
			indexes[role] = len(all)
			all = append(all, nil)
		}
		all[indexes[role]] = append(all[indexes[role]], c)
	}
	return all
}

// validate runs the validators on the new files, and restores the old ones if one refuses.
func (v inPlace) validate(ctx context.Context) {
	w := v.w
	for _, held := range v.held {
		defer held.release()
	}

	refusals, notes, err := v.validation.Validate(ctx)
	later, _ := ctx.Value(postponedKey{}).(*Postponed)
	first := later.standing(refusals)

	switch {
	case err != nil:
		v.refuse(ctx, nil, err.Error())
	case first != nil:
		v.refuse(ctx, w.firstConcerned(v.done, *first), first.Message())
	case len(refusals) > 0:
		v.note("its validator is not installed yet, and runs on the host itself after " +
			later.Installer(refusals[0]))
		later.await(v.postponed)
	default:
		v.note(inPlaceNote)
		w.addNotes(v.done, notes)
		_ = w.readers.MarkUnvalidated(v.targets(), false) // otherwise the validators run once more
	}
}

func (v inPlace) note(text string) {
	for _, c := range v.done {
		if v.validation.Checks(c.Target) {
			c.addNote(text)
		}
	}
}

// refuse restores the old files, and fails their changes. refused is the one to blame, or nil.
func (v inPlace) refuse(ctx context.Context, refused *change, why string) {
	for i, held := range v.held {
		v.restores[i] = held.restoring(v.done[i])
	}

	failure := fault.New(fault.Invalid, "%s\nthe old files were restored; %s", outcome.Refused(why), inPlaceNote)
	err := v.takeBack(context.WithoutCancel(ctx))
	if err != nil {
		failure = fault.New(fault.Invalid, "%s\nthe old files could not be restored: %w", why, err)
	} else {
		_ = v.w.readers.MarkUnvalidated(v.targets(), false) // otherwise the validators run once more
	}

	for _, c := range slices.Concat(v.done, v.removals) {
		switch {
		case c.err != nil:
		case refused == nil, c == refused:
			c.err = failure
		default:
			c.err = fault.New(fault.Invalid, "%w", readers.Dropped{With: refused.Resource})
		}
	}
}

// validateOnHost runs each validator as the user of its unit, because files that root creates could
// stop the service. It repeats one that fails with root's access to files, and only then as root.
func (w *Writer) validateOnHost(ctx context.Context, _ []readers.PathChange,
	commands []readers.Command) (outcomes []readers.Outcome, err error) {
	const warning = "warning: the validator passed only as root, so check the owners of the files that it " +
		"has created; as the user %s, it failed with: %s"
	run := Validation{Preview: w.onHost, Env: w.cfg.Validation.Env}.preview(w.r.knowSecrets)

	for _, command := range commands {
		user := w.validatingUser(command.Unit)
		asUser := command
		asUser.AsUnitUser = user != ""
		first, err := run(ctx, nil, []readers.Command{asUser})
		if err != nil {
			return nil, err
		}
		if user == "" || !first[0].Failed {
			outcomes = append(outcomes, first[0])
			continue
		}

		asUser.MayOpenAll = true
		second, err := run(ctx, nil, []readers.Command{asUser})
		if err != nil {
			return nil, err
		}
		if !second[0].Failed {
			outcomes = append(outcomes, second[0])
			continue
		}

		asRoot, err := run(ctx, nil, []readers.Command{command})
		if err != nil {
			return nil, err
		}
		if !asRoot[0].Failed {
			asRoot[0].Warning = fmt.Sprintf(warning, user, first[0].Text)
		}
		outcomes = append(outcomes, asRoot[0])
	}
	return outcomes, nil
}

// validatingUser returns the User= of a unit's service, or "" if a validator cannot or need not
// change to that user.
func (w *Writer) validatingUser(unit string) string {
	if unit == "" || w.r.tree.Self != 0 {
		return ""
	}

	service := strings.TrimSuffix(unit, path.Ext(unit)) + ".service"
	settings, _ := livestate.DeclaredUnits(liveReader{w.r}).Find(service).Settings() // its item reports an error
	user := settings.Expand(service).Last("Service", "User")
	if user == "root" {
		return ""
	}
	return user
}

// onHost is a Preview without a copy and without changes.
func (w *Writer) onHost(ctx context.Context, _ []PathChange, commands []CommandSpec) ([]CommandOutcome, error) {
	run := w.cfg.Validation.InPlace
	if run == nil {
		run = w.cfg.Commands.Run
	}

	var outcomes []CommandOutcome
	for _, spec := range commands {
		outcome, err := run(ctx, spec)
		if err != nil {
			return nil, err
		}
		outcomes = append(outcomes, outcome)
	}
	return outcomes, nil
}
