package manifest

import (
	"gyrum.ai/internal/backend/nftables"
	"gyrum.ai/internal/backend/ufw"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/manifest/document"
)

// firewall reports the errors in firewall rules that a regular expression cannot find.
func (d *decoder) firewall(res *Declared) {
	switch traits := res.Traits(); {
	case len(res.Wrong) > 0:
	case traits.Checks(drift.ConflictNftables):
		if err := nftables.Check(res.Node.Str("rules")); err != nil {
			d.At(res.Node.Get("rules"), document.RuleValue, res.At("rules"), err.Error(), "give only the chains, sets and other objects between the braces of the table")
		}
	case traits.Checks(drift.ConflictUFW):
		if _, err := ufw.Parse(res.Declared); err != nil {
			d.At(res.Node, document.RuleValue, d.Base, err.Error(), "see gyrum explain "+res.Type)
		}
	}
}
