package main

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"gyrum.ai/app/fleet/operator"
	"gyrum.ai/app/fleet/publish"
	"gyrum.ai/app/protocol/signature"
	"gyrum.ai/app/ui/exit"
	"gyrum.ai/app/ui/term"
	"gyrum.ai/internal/drift"
)

func newFleetCosignCmd(p *program, f *fleetFlags) *cobra.Command {
	var yes bool
	cmd := &cobra.Command{
		Use:   "cosign",
		Short: "Sign a change of signers, approvals, enforced roles or freezes",
		Long: `cosign shows how the policy in your checkout differs from the one in force, and signs it. The
policy consists of the file signers and, if catalog.yaml sets approvals, of approvals, freeze,
and the content and assignment of enforced roles.

You sign what is in your checkout, so review it first. The hub collects signatures for 7 days.
When as many approvers have signed as the policy in force requires, gyrum fleet publish puts
the change into effect.`,
		Example: `  git switch add-carol && gyrum fleet cosign`,
		Args:    noArgs,
		RunE:    f.run(p, func(ctx context.Context, c *operator.Client, _ []string) error { return p.cosign(ctx, c, yes) }),
	}
	cmd.Flags().BoolVar(&yes, "yes", false, "sign without asking; --auto-confirm is the same")
	return cmd
}

func (p *program) cosign(ctx context.Context, c *operator.Client, yes bool) error {
	signers, err := publish.ReadSigners(p.flags.catalog)
	if err != nil {
		return err
	}
	parts, err := p.publisher().Prepare()
	if err != nil {
		return err
	}
	d, err := c.Draft(ctx, parts, signers, signature.Approval)
	if err != nil {
		return err
	}
	fmt.Fprint(p.out, publish.PolicyChanges(d))
	if err := p.askToSign(ctx, yes); err != nil {
		return err
	}
	err = c.Cosign(ctx, d, signature.Approval)
	if errors.Is(err, operator.ErrNotCounted) && d.Authority.People == 0 {
		err = c.Cosign(ctx, d, signature.Catalog)
	}
	if err != nil {
		return err
	}
	if by, err := d.Authority.Allows(d.Signed, time.Now()); err != nil {
		p.say("signed; %v. Another approver has to run gyrum fleet cosign on the same catalog", err)
	} else {
		p.say("signed by %s; gyrum fleet publish puts the policy into effect", strings.Join(by, ", "))
	}
	return nil
}

// askToSign returns an error unless the user agrees. yes is the flag --yes.
func (p *program) askToSign(ctx context.Context, yes bool) (err error) {
	if !yes && !term.IsTerminal(p.in) {
		return exit.With(drift.ExitRefused, errors.New("nothing was signed: add --yes, or run this at a terminal"))
	} else if !yes {
		yes, err = p.confirmAt(ctx, "Sign this?")
	}
	if !yes {
		return exit.With(drift.ExitRefused, errors.Join(errors.New("nothing was signed"), err))
	}
	return nil
}
