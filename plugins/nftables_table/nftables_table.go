// Package nftablestable is the resource type nftables_table: one whole table, in the kernel and at boot.
package nftablestable

import (
	"cmp"

	"gyrum.ai/plugins/guest"
	"gyrum.ai/plugins/guest/read"
	"gyrum.ai/plugins/guest/write"
	"gyrum.ai/plugins/internal/warning"
)

// Observe returns the rules of the table in the kernel.
func Observe(h read.Host, declared guest.Value) guest.Observation {
	s, err := h.NftablesState(declared.GetText("id"))
	if err != nil {
		return guest.Unobservable(err)
	}
	o := guest.Observation{Facts: s.WithText("rules", "")}
	if s.Loaded() {
		o.Observed = guest.Record("digest", s.Digest())
	}
	if s.Rules() != "" {
		o.Observed = o.Observed.WithText("rules", s.Rules())
	}
	return o
}

// Diff compares the table and the files that load it with the declaration.
func Diff(in guest.Input) *guest.Decision {
	s := read.Nftables{Value: in.Facts}
	d := &guest.Decision{Verb: "write", Params: guest.Object().With("files", s.Get("files")), Blocked: s.Obstacle()}
	switch {
	case in.Declared.GetText("state") == "absent":
		if !s.Loaded() && len(s.Files()) == 0 {
			return nil
		}
		d.Verb, d.Reason = "remove", guest.Reason{Code: "present", Text: "the table or its files exist, declared absent"}
		d.Changes = []guest.Change{{What: "delete the table and its files"}}
		return d
	case !s.Loaded():
		d.Reason, d.Changes = guest.Reason{Code: "missing", Text: "the kernel has no such table"}, []guest.Change{{What: "load the table"}}
	case !s.Matches():
		d.Reason = guest.Reason{Code: "kernel-differs", Text: "the table in the kernel is not the one that the declared rules loaded"}
		d.Changes = []guest.Change{{What: "replace the table"}}
	case len(s.Files()) > 0 || s.Obstacle() != "":
		d.Reason = guest.Reason{Code: "boot-differs", Text: "the files that load the table at boot differ"}
	default:
		return warning.Decision(cmp.Or(s.WarningCode(), "firewall-gap"), s.Warning())
	}
	for _, change := range s.Changes() {
		d.Changes = append(d.Changes, guest.Change{What: change})
	}
	if len(s.Files()) > 0 || s.Obstacle() != "" {
		d.Changes = append(d.Changes, guest.Change{What: "load it at boot"})
	}
	if !s.Installed() {
		d.Needs = []guest.Need{{Kind: guest.NeedFile, Name: "/usr/sbin/nft", Text: "nft is not installed; declare the package nftables before this"}}
	}
	return d
}

// Apply performs one action.
func Apply(_ read.Host, h write.Host, declared guest.Value, action guest.Action) (guest.Value, *guest.Error) {
	switch action.Verb {
	case "write":
		return guest.Null, h.NftablesWrite(declared.GetText("id"))
	case "remove":
		return guest.Null, h.NftablesRemove(declared.GetText("id"))
	}
	return guest.Null, guest.UnknownVerb(action)
}
