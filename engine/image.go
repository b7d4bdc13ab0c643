package engine

import (
	"context"
	"errors"
	"os"
	"slices"

	"gyrum.ai/engine/host"
	"gyrum.ai/engine/host/preview"
	"gyrum.ai/engine/host/process"
	"gyrum.ai/engine/image"
	"gyrum.ai/engine/plan"
	"gyrum.ai/engine/plugin"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/initroot"
	"gyrum.ai/internal/system/secret"
)

// InImage returns an error unless this process runs in a root file system for which Config.Image is meant.
func InImage() error {
	if _, err := os.Stat("/proc/self"); err != nil {
		return errors.New("--image needs /proc: mount it in the chroot")
	}
	if initroot.Check() == nil {
		return errors.New("--image is for a chroot or a container build, but systemd runs on this root directory: remove the flag")
	}
	return nil
}

// imageMachine is a machine whose units are only files, and which has no secrets.
type imageMachine struct {
	Machine
	units image.Units
}

func (m imageMachine) Reading() host.ReadConfig {
	c := m.Machine.Reading()
	c.Units, c.Secrets = m.units, noSecrets{}
	return c
}

func (m imageMachine) Writing() host.WriteConfig {
	c := m.Machine.Writing()
	c.Units, c.UnitLog = image.UnitWriter{}, nil
	c.Validation.Preview = func(context.Context, []host.PathChange, []host.CommandSpec) ([]host.CommandOutcome, error) {
		return nil, nil // a chroot cannot make a copy of itself; see validateImage
	}
	return c
}

type noSecrets struct{}

func (noSecrets) Forget() {}

func (noSecrets) Resolve(_ context.Context, ref drift.SecretRef) (secret.Value, error) {
	return secret.Value{}, fault.New(fault.SecretUnresolved, "%s is not read in an image; leave the resource out with --skip", ref)
}

// openImage reduces the target and the machine to what an image has.
func (e *Engine) openImage() (err error) {
	if err := InImage(); err != nil {
		return err
	}
	e.target.Resources, e.deferred, err = image.Split(e.target.Resources, e.observesLiveState)
	e.machine = imageMachine{e.machine, image.NewUnits(e.target.Resources)}
	return err
}

func (e *Engine) observesLiveState(typ string) bool {
	info, err := e.store.Info(typ)
	if err != nil {
		return false // the plan reports the missing plugin
	}
	for _, granted := range []map[string]plugin.Grant{info.Manifest.Observe, info.Manifest.Apply} {
		for name := range granted {
			if host.Find(name).Live {
				return true
			}
		}
	}
	return false
}

// withDeferred leaves out what is deferred to the first boot, and lists the part of it that was selected.
func (e *Engine) withDeferred(o *plan.Options) {
	selected := o.Selection.Keeper()
	o.Selection.Skip = slices.Clone(o.Selection.Skip)
	for _, d := range e.deferred {
		if r, _ := e.Resource(d.Resource); selected(r) {
			o.Deferred = append(o.Deferred, d)
		}
		if d.Fields == nil {
			o.Selection.Skip = append(o.Selection.Skip, d.Resource)
		}
	}
}

// validateImage runs all selected validators on the finished image. Nothing uses its files yet, so they need no copy.
func (e *Engine) validateImage(ctx context.Context, selection plan.Selection) (err error) {
	selected, env := selection.Keeper(), process.CommandEnv(map[string]string{"GYRUM_IMAGE": "1"})
	for _, r := range e.target.Resources {
		if selected(r) {
			err = errors.Join(err, e.reader.ValidateNow(ctx, &r, env, preview.InPlace))
		}
	}
	return err
}
