package main

import (
	"context"
	"fmt"
	"net/url"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"gyrum.ai/app/change/bootstrap"
	"gyrum.ai/app/fleet/hostagent"
	"gyrum.ai/app/fleet/operator"
	"gyrum.ai/app/fleet/publish"
	"gyrum.ai/app/protocol/invite"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/internal/util/words"
)

func newFleetInviteCmd(p *program, f *fleetFlags) *cobra.Command {
	var o inviteFlags
	var cloudInit, revoke bool
	var seed bootstrap.Seed
	var key, admit string
	cmd := &cobra.Command{
		Use:   "invite HOST",
		Short: "Create an invitation for a host to join the hub",
		Long: `invite prints a single-use join command for the named host, valid for an hour. It pins the
hub's key and the catalog's signers, so neither an impostor nor a compromised hub can change
the host.

For a pool, the line admits --count machines of any name. It contains the pool's age key, so
keep it secret even after it has expired.

With --cloud-init, it prints user-data with which a new machine installs gyrum and joins.

Alternatively, run gyrum join https://HUB:PORT on the host, and pass the code that it shows to
--admit.`,
		Example: `  gyrum fleet invite web-7
  gyrum fleet invite --replace web-7
  gyrum fleet invite workers --count 50 --valid 168h
  gyrum fleet invite --admit 4k2m-9xqd web-7
  gyrum fleet invite web-7 --valid 24h --cloud-init \
    --repository http://packages.example.org/gyrum --repository-key gyrum.asc >user-data`,
		Args: oneArg("the name of a host"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if args[0] = strings.ToLower(args[0]); !catalog.IsHostName(args[0]) {
				return usage("%s: a host's name is a DNS name: lower-case letters, digits and inner hyphens, at most 63 between dots", args[0])
			}
			if revoke {
				return f.ask(cmd, p, func(ctx context.Context, c *operator.Client) error {
					return c.Do(ctx, "DELETE", "/infra/pools/"+args[0]+"/invites", nil, nil)
				})
			}
			signers, err := publish.ReadSigners(p.flags.catalog)
			if err != nil {
				return err
			}
			return f.ask(cmd, p, func(ctx context.Context, c *operator.Client) error {
				if admit != "" {
					return admitHost(ctx, c, args[0], admit, signers)
				}
				if o.valid <= 0 {
					return usage("--valid must be a duration, such as 1h")
				}
				i, err := p.newInvitation(ctx, c, f.key, args[0], signers, o)
				if err != nil {
					return err
				}
				if cloudInit {
					if seed.Repository == "" && seed.Package == "" {
						p.say("the image has to contain gyrum already; otherwise add --repository or --package")
					}
					if seed.Invitation = i.String(); i.Pool == "" { // members keep the names that their cloud gives them
						seed.Host = args[0]
					}
					return p.printSeed(seed, "--repository-key", key)
				}
				fmt.Fprintln(p.out, "gyrum join "+i.String())
				if i.Pool != "" {
					p.say("run this as root on up to %s before %s", words.Count(o.count, "machine"), i.Until.Local().Format(time.DateTime))
					return nil
				}
				p.say("run this as root on %s before %s; it works once", args[0], i.Until.Local().Format(time.DateTime))
				return nil
			})
		},
	}
	flags := cmd.Flags()
	flags.DurationVar(&o.valid, "valid", time.Hour, "how long the invitation works, a `TIME` of at most 168h")
	flags.StringVar(&admit, "admit", "", "admit the host that shows this `CODE`")
	flags.BoolVar(&cloudInit, "cloud-init", false, "print user-data for cloud-init, with which a new machine installs gyrum and joins")
	flags.StringVar(&seed.Repository, "repository", "", "user-data: install gyrum from the apt repository at this `URL`")
	flags.StringVar(&key, "repository-key", "", "user-data: the `FILE` with the public key of that repository")
	flags.StringVar(&seed.Package, "package", "", "user-data: install the package at this `URL`, which may end with # and its SHA-256 digest")
	flags.IntVar(&o.count, "count", 0, "pool: admit up to `N` machines")
	flags.BoolVar(&revoke, "revoke", false, "pool: revoke all its invitations; members stay")
	flags.StringVar(&o.identity, "identity", p.getenv("GYRUM_IDENTITY"), "pool: "+identityHelp)
	flags.BoolVar(&o.replace, "replace", false, "replace the machine that has already joined under this name")
	return cmd
}

// admitHost lets a host in that asks without an invitation. The code proves that the host has spoken with this hub, and got these signers.
func admitHost(ctx context.Context, c *operator.Client, host, code, signers string) error {
	path := "/infra/asking/" + url.PathEscape(host)
	var asked view.Admission
	if err := c.Get(ctx, path, &asked); err != nil {
		return err
	}
	if want := invite.Code(c.Hub.Pin, asked.Key, signers); !strings.EqualFold(want, code) {
		return fmt.Errorf("the code does not match: another machine may be asking to join as %s, or the hub's signers differ from this catalog's. Nothing was changed", host)
	}
	return c.Post(ctx, path, asked, nil)
}

func newJoinCmd(p *program) *cobra.Command {
	return &cobra.Command{
		Use:   "join INVITATION | join ADDRESS",
		Short: "Join a hub and follow its catalog",
		Long: `join takes an invitation from gyrum fleet invite. The host generates a key pair and sends the
public key to the hub. gyrum-agent.service then fetches the catalog, reports drift and applies
approved changes. It verifies signatures against /etc/gyrum/signers. join also creates the age
key /etc/gyrum/age.key for secrets, unless it exists.

Without an invitation, pass the hub's URL. The host shows a code and waits until an operator
runs gyrum fleet invite --admit CODE.

If /etc/gyrum/catalog exists, the host keeps that catalog and only reports.`,
		Example: `  sudo gyrum join gj1.…
  sudo gyrum join https://hub.example.org:8443`,
		Args: oneArg("an invitation, which gyrum fleet invite prints"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if strings.HasPrefix(args[0], "https://") {
				return hostagent.Joiner{StateDir: p.flags.stateDir, Say: p.say}.Ask(cmd.Context(), strings.TrimSuffix(args[0], "/"))
			}
			i, err := invite.Parse(args[0])
			if err != nil {
				return usage("%w", err)
			}
			if machine, err := p.state().Name(); i.Pool != "" {
				i.NameMember(machine)
			} else if err == nil && !strings.HasPrefix(i.Host+".", machine+".") {
				return usage("the invitation is for %s, and this machine is called %s: make one for %[2]s, or rename the machine", i.Host, machine)
			}
			return hostagent.Joiner{StateDir: p.flags.stateDir, Say: p.say}.Join(cmd.Context(), i)
		},
	}
}
