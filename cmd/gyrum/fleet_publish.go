package main

import (
	"github.com/spf13/cobra"

	"gyrum.ai/app/fleet/publish"
)

func newFleetPublishCmd(p *program, f *fleetFlags) *cobra.Command {
	var o publish.Options
	cmd := &cobra.Command{
		Use:   "publish",
		Short: "Sign the catalog and upload it to the hub",
		Long: `publish validates the catalog, signs it with your key and uploads it to the hub. Each host
receives only its part, verifies the signature and runs a check. Only enforced roles are
applied.

publish refuses a checkout that lacks the hub's current commit, because it would revert other
people's changes. Use --force to roll back deliberately.

publish names the hub's members that have neither a host record nor a pool. The first time after
a restore of the hub, it asks an admin at a terminal whether to revoke them.

The key must be in the catalog's signers file. In CI, only this key is needed. Hosts follow
changes of that file, which an admin of the hub publishes or approvers co-sign.

If catalog.yaml sets approvals, a change of signers, approvals, freeze or enforced roles needs
that many approvers. publish adds your signature if you are one, and exits with 3 until the
others have run gyrum fleet cosign.`,
		Example: `  gyrum fleet publish --catalog . --key ci-key
  gyrum fleet publish --to label.env=staging`,
		Args: noArgs,
		RunE: p.runPublish(f, &o),
	}
	cmd.Flags().StringVar(&o.To, "to", "", "stage the catalog to the hosts that these `WORDS` select, until gyrum fleet promote")
	cmd.Flags().BoolVar(&o.Force, "force", false, "publish although the hub has a commit that this checkout lacks")
	cmd.Flags().BoolVar(&o.Recover, "recover", false, "after keys were lost, replace the hub's policy as an admin; hosts have to join again")
	return cmd
}

func (p *program) publisher() publish.Publisher {
	return publish.Publisher{Catalog: p.flags.catalog, Open: p.openCatalog, Findings: p.showFindings, Say: p.say, Err: p.err}
}
