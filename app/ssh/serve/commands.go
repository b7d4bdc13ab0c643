package serve

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"

	"gyrum.ai/app/adopt/keeping"
	"gyrum.ai/app/change"
	"gyrum.ai/app/ssh/remote"
	"gyrum.ai/engine"
	"gyrum.ai/engine/patch"
	"gyrum.ai/internal/record/manualedit"
	"gyrum.ai/internal/record/verdict"
	"gyrum.ai/internal/system/machine"
)

// This file has the handlers that leave the host as it is.

// Format returns the value of --output.
func (s *Session) Format() string {
	if s.Request.JSON {
		return "json"
	}
	return "text"
}

func (s *Session) runCommand(ctx context.Context) error {
	s.runWith(ctx, s.Request.Catalog)
	return nil
}

// runWith runs the request's command line, with this catalog unless that is "".
func (s *Session) runWith(ctx context.Context, catalog string) {
	r := s.Request
	args := append(slices.Clone(r.Args), "--state-dir="+r.StateDir, "--host="+r.Host, "--output="+s.Format(),
		fmt.Sprint("--quiet=", r.Quiet), fmt.Sprint("--verbose=", r.Verbose), fmt.Sprint("--no-cache=", r.NoCache))
	if catalog != "" {
		args = append(args, "--catalog="+catalog)
	}
	if r.Command != nil {
		s.reply.CommandExit = uint8(s.program.Run(ctx, slices.Concat(args, []string{"--"}, r.Command)))
		return
	}
	s.reply.Exit = s.program.Run(ctx, args)
}

func (s *Session) adopt(ctx context.Context) error {
	return remote.AdoptInCopy(s.Request, &s.reply, func(catalog string) { s.runWith(ctx, catalog) })
}

// inspect adds the host's condition to the reply of a check. It leaves out the check while a reboot is not complete.
func (s *Session) inspect(ctx context.Context) error {
	id, up := change.BootState(ctx)
	if old := s.Request.OldBoot; old != "" {
		if why := verdict.Judge(verdict.Snapshot{BootID: old}, verdict.Snapshot{BootID: id, Booting: !up}, verdict.Change{Reboot: true}).Why(); why != "" {
			return errors.New(why)
		}
	}
	e, err := engine.Open(s.program.Config())
	if err != nil {
		return err
	}
	now := e.Judge().Snapshot(ctx)
	e.Close()
	now.BootID, now.Booting, now.RebootDue = id, !up, patch.RebootDue()
	s.reply.Snapshot = &now
	return s.runCommand(ctx)
}

func (s *Session) facts(context.Context) error {
	return json.NewEncoder(s.Stdout).Encode(machine.Read(os.DirFS("/")))
}

// edits finds the manual edits. The controller keeps them, because it has the roles and the values.
func (s *Session) edits(ctx context.Context) error {
	c := s.program.Config()
	c.KeepDropped = true
	e, err := change.Open(ctx, func() (*engine.Engine, error) { return engine.Open(c) }, s.program.ShowFindings)
	if err != nil {
		return err
	}
	defer e.Close()
	o := keeping.Options{Resources: s.Request.Edited, Plain: s.Request.Plain, OnlyIDs: s.Request.OnlyIDs}
	found, err := keeping.Find(ctx, e, o)
	if err != nil {
		return err
	}

	for i, edit := range found.Edits {
		if edit.Secret == nil {
			continue
		}
		edit.Secret.Value, err = s.Request.Seal(edit.Secret.Value)
		if err != nil {
			found.Edits[i] = manualedit.Edit{Resource: edit.Resource, Refusal: err.Error()}
		}
	}
	return json.NewEncoder(s.Stdout).Encode(found)
}
