package adopt

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"gyrum.ai/app/adopt/sharing"
	"gyrum.ai/app/discover"
	"gyrum.ai/app/ui/text"
)

// Share makes the merges of an offer, and records them.
func (result *Result) Share(offer *sharing.Offer) error {
	if err := offer.Write(); err != nil {
		return err
	}

	for _, merge := range offer.Merges {
		result.noteShared(merge)
	}
	return nil
}

// noteShared records that the host has a role of other hosts in place of its own.
func (result *Result) noteShared(merge sharing.Merge) {
	if result.Shared == nil {
		result.Shared = map[string][]string{}
	}
	result.Shared[merge.Shared] = merge.Hosts

	isOfRole := func(name string) bool {
		return name == "host-roles/"+merge.Own+".yaml" || strings.HasPrefix(name, "host-roles/"+merge.Own+"/")
	}
	result.Written = slices.DeleteFunc(result.Written, isOfRole)

	isVariable := func(id string) bool { return slices.Contains(merge.Differing, id) }
	result.MachineSpecific = slices.DeleteFunc(result.MachineSpecific, isVariable)
}

// printShared prints one line for all roles that the same other hosts have.
func printShared(w io.Writer, shared map[string][]string) {
	rolesOf := map[string][]string{}
	for _, role := range slices.Sorted(maps.Keys(shared)) {
		hosts := text.SomeNames(shared[role])
		rolesOf[hosts] = append(rolesOf[hosts], role)
	}

	for _, hosts := range slices.Sorted(maps.Keys(rolesOf)) {
		fmt.Fprintf(w, "shares with %s, so that an edit now reaches this host too: %s\n",
			hosts, strings.Join(rolesOf[hosts], ", "))
	}
}

// Print writes the report. command is how the user adopts more, such as "gyrum ssh adopt web-1".
func (result *Result) Print(w io.Writer, command string) {
	for _, name := range result.Written {
		fmt.Fprintln(w, "wrote", name)
	}
	printShared(w, result.Shared)
	for _, name := range result.Secrets {
		fmt.Fprintln(w, "stored the secret", name)
	}
	if len(result.Kept) > 0 {
		fmt.Fprintln(w, "left these roles as they are, because they exist:", strings.Join(result.Kept, ", "))
	}
	for _, note := range mergeNotes(result.Notes) {
		fmt.Fprintln(w, "note:", text.Clean(note))
	}
	if len(result.MachineSpecific) > 0 {
		fmt.Fprintln(w, "note: another host would get this machine's address or name in",
			text.Clean(strings.Join(result.MachineSpecific, ", ")))
	}

	isAmongSteps := func(o discover.Omission) bool { return slices.Contains(result.Kept, o.Role) }
	Print(w, slices.DeleteFunc(slices.Clone(result.Omitted), isAmongSteps), command)
	for _, line := range result.Pending {
		fmt.Fprintln(w, "drift until the first apply:", text.Clean(line))
	}
	for _, line := range result.Problems {
		fmt.Fprintln(w, "problem:", text.Clean(line))
	}
	for _, line := range result.Rejections {
		fmt.Fprintln(w, "invalid:", text.Clean(strings.Join(strings.Fields(line), " ")))
	}
	PrintDiffering(w, result.Differing, command)

	hasNewRoles := len(result.Written)+len(result.Shared) > 0
	switch {
	case !hasNewRoles && len(result.Kept) > 0:
		fmt.Fprintln(w, "no role was changed, but the existing roles lack resources that adopt would add")
	case !hasNewRoles:
		fmt.Fprintln(w, "nothing was written: the manifests of this host declare everything that adopt would add")
	case len(result.Drift) == 0 && len(result.Differing) > 0:
		fmt.Fprintln(w, "checked: the new resources match this machine, but it is not in sync, because of the differences above")
	case len(result.Drift) == 0 && len(result.Problems)+len(result.Rejections) > 0:
		fmt.Fprintln(w, "checked: the new roles match this machine, but it has the problems above")
	case len(result.Drift) == 0 && len(result.Pending) > 0:
		fmt.Fprintln(w, "checked: otherwise, this machine is in sync with the new roles")
	case len(result.Drift) == 0:
		fmt.Fprintln(w, "checked: this machine is in sync with the new roles")
	default:
		fmt.Fprintln(w, "checked: this machine is not in sync with the new roles:")
		for _, line := range result.Drift {
			fmt.Fprintln(w, "  "+text.Clean(line))
		}
	}
	printEncrypted(w, result.Encrypted)
	result.printSteps(w, command)
}
