package host

import (
	"context"
	"errors"
	"slices"
	"time"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/effect/cron"
	"gyrum.ai/internal/effect/readers"
	"gyrum.ai/internal/record/fault"
)

// PathChange is one path as it will be.
type PathChange = readers.PathChange

// Preview runs commands on a copy of the host on which changes have already been made. It returns an outcome for each
// command. The error wraps ErrNoPreview if the host does not allow such a copy.
type Preview func(ctx context.Context, changes []PathChange, commands []CommandSpec) ([]CommandOutcome, error)

// ErrNoPreview means that this process may not give a command its own view of the file system. That is so for users
// other than root, and in many containers.
var ErrNoPreview = readers.ErrNoPreview

// validateTime is how long a validator may take.
const validateTime = time.Minute

// Validation runs validators: the commands that check new files before these take their places.
type Validation struct {
	Preview Preview
	// InPlace runs a declared validator on the host itself if Preview returns ErrNoPreview in an
	// apply. If it is nil, the validator runs like a declared command.
	InPlace func(context.Context, CommandSpec) (CommandOutcome, error)
	// Env is the environment of the commands.
	Env []string
	// NotTested gets from ValidatePlan the reason why a resource's new files could not be judged. It may be nil.
	NotTested func(resource, reason string)
}

// Refusal is what a validator or the test of a service has against new files.
type Refusal = readers.Refusal

// ValidatePlan runs the validators that concern the resources, as if an apply had already made them as declared. It does not
// change the host. The error wraps ErrNoPreview if the host allows no copy of its files.
func (r *Reader) ValidatePlan(ctx context.Context, resources []drift.Resource, v Validation) ([]Refusal, error) {
	changes, err := r.plannedChanges(ctx, resources)
	if err != nil {
		return nil, err
	}
	refusals, notes, err := r.readers.TestPlan(ctx, changes, resources, v.preview(r.knowSecrets))
	if err != nil {
		return nil, err
	}
	for _, note := range notes {
		if v.NotTested != nil {
			v.NotTested(note.Resource, note.Text)
		}
	}
	return refusals, nil
}

// ValidateNow runs a resource's validator, if it has one, on the files as they are. run executes the command.
func (r *Reader) ValidateNow(ctx context.Context, res *drift.Resource, env []string, run func(context.Context, CommandSpec) (CommandOutcome, error)) error {
	if !readers.HasValidator(res) {
		return nil
	}
	command, err := r.readers.Validator(res)
	if err != nil {
		return err
	}
	o, err := run(ctx, validatorSpec(command, env))
	if err != nil {
		return err
	}
	if wrong := commandFault(o, validateTime); wrong != nil {
		return fault.New(fault.Invalid, "the validator of %s refused the files: %s", res.ID, failureOf(r.knowSecrets(ctx), o, wrong).Text)
	}
	return nil
}

// ValidateInterrupted runs the validators that an interrupted apply had postponed. They stay due until they accept the files.
func (w *Writer) ValidateInterrupted(ctx context.Context) error {
	return w.readers.ValidateInterrupted(ctx)
}

// WithSelection returns the context of a run that acts only on the resources for which keeps reports true. The others load nothing.
func WithSelection(ctx context.Context, keeps func(drift.Resource) bool) context.Context {
	return readers.WithSelection(ctx, keeps)
}

// Unloaded returns the warnings about services that have not loaded a resource's file, and about a table that is not compiled. If willChange
// is set, they describe the change that an apply is about to make. Warnings about a file that is not declared go to the unit.
// It also returns what programs have had against earlier changes, whether the program skips the file, and what keeps the jobs of a cron
// table from running.
func (r *Reader) Unloaded(ctx context.Context, res *drift.Resource, willChange bool) []drift.Reason {
	return slices.Concat(r.readers.Unloaded(ctx, res, willChange), r.readers.Complaints(ctx, res, willChange), r.readers.Unread(ctx, res, willChange),
		cron.TableWarnings(cronHost{liveReader{r}}, res, !willChange))
}

// LoaderNote returns what a plan says about the loading of a resource's new content, or "".
func (r *Reader) LoaderNote(ctx context.Context, res *drift.Resource) string {
	return r.readers.LoaderNote(ctx, res)
}

// ForgetLoaded drops the records of the changes that services have loaded by now, and records what programs have against them.
func (w *Writer) ForgetLoaded(ctx context.Context) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.r.CloseFolders()
	w.r.cfg.Accounts.Forget()
	return errors.Join(w.readers.LoadAgain(ctx), w.readers.ForgetLoaded(ctx), w.readers.RecordComplaints(ctx))
}

// Loads returns what this apply knows about the files that services have yet to load.
func (w *Writer) Loads() readers.Loads { return w.readers }

// ServiceReads reports whether the service of a unit is known or guessed to read a path.
func (r *Reader) ServiceReads(ctx context.Context, unit, p string) bool {
	return r.readers.ServiceReads(ctx, unit, p)
}
