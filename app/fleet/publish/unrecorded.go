package publish

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"gyrum.ai/app/fleet/operator"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/app/ui/text"
	"gyrum.ai/internal/util/tool"
)

// offerRevocation names the members that the published catalog lacks. A restore may have brought
// them back, so the first publish after one asks an admin whether to revoke them. At other times,
// they are usually hosts whose record is on its way.
func (p Publisher) offerRevocation(ctx context.Context, c *operator.Client, published view.Published) error {
	hosts := published.Unrecorded
	if len(hosts) == 0 {
		return nil
	}

	p.Say("these members of the hub have neither a host record nor a pool: %s", text.Clean(strings.Join(hosts, ", ")))
	if published.AfterRestore {
		p.Say("the hub was restored from a backup, so hosts that were removed after that backup have access again")
	}

	mayBeOldCheckout := p.Force
	if !published.AfterRestore || mayBeOldCheckout || p.Confirm == nil || !c.IsAdmin(ctx) {
		p.showRevocation(hosts)
		return nil
	}
	yes, err := p.Confirm("Revoke their access? Each would need a new invitation to join again.")
	if !yes {
		p.showRevocation(hosts)
		return err
	}

	var failed []error
	for _, host := range hosts {
		if err := c.Remove(ctx, host); err != nil { // the others still have to go
			failed = append(failed, fmt.Errorf("%s keeps its access: %w", host, err))
			continue
		}
		p.Say("revoked %s", host)
	}
	return errors.Join(failed...)
}

func (p Publisher) showRevocation(hosts []string) {
	p.Say("add the records of those that belong to the fleet. An admin revokes the others with:")
	for _, host := range hosts {
		fmt.Fprintf(p.Err, "  %s\n", text.Clean(tool.ShellWords([]string{"gyrum", "fleet", "remove", host})))
	}
}
