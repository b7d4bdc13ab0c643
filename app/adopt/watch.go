package adopt

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"gyrum.ai/app/discover"
	"gyrum.ai/app/rehearse"
	"gyrum.ai/app/rehearse/watched"
)

// Watch completes an adoption with what the running services read while they start in a copy of this machine. It adopts the files
// that nothing provides, and makes every declared file an input of the services that read it. own are gyrum's directories.
func (t *Target) Watch(ctx context.Context, result *Result, adoptCommand string, own ...string) error {
	t.Plain = false // it is only for the files that the user has named
	host, err := t.watchedHost(adoptCommand)
	if err != nil {
		return err
	}
	recording := host.RecordRunning(ctx)
	if err := ctx.Err(); err != nil {
		return err
	}
	report := host.Judge(recording)
	if report.Unavailable != "" {
		result.Notes = append(result.Notes, "it was not recorded which files the services read, because "+report.Unavailable)
		return nil
	}
	for _, unit := range report.NotRestarted {
		result.Notes = append(result.Notes, unit+" does not start in a copy of this machine, so it may read more files than were recorded")
	}
	t.adoptUnprovided(ctx, result, report.Unprovided, own)

	if host, err = t.watchedHost(adoptCommand); err != nil {
		return err
	}
	return t.addInputs(result, host, host.Judge(recording).MissingInputs)
}

func (t *Target) watchedHost(adoptCommand string) (watched.Host, error) {
	e, err := t.OpenHost()
	if err != nil {
		return watched.Host{}, err
	}
	defer e.Close()
	return watched.HostOf(e, adoptCommand), nil
}

// adoptUnprovided puts each file into the role of the first service that reads it.
func (t *Target) adoptUnprovided(ctx context.Context, result *Result, all []rehearse.Unprovided, own []string) {
	byRole := map[string][]string{}
	taken := map[string]bool{}
	for _, u := range all {
		if u.Command == "" {
			result.Notes = append(result.Notes, fmt.Sprintf("%s reads %d files that no role provides, such as %s; declare what installs them", u.Unit, len(u.Files), u.Files[0]))
			continue
		}
		for _, file := range u.Files {
			if !taken[file] {
				taken[file] = true
				byRole[u.Role] = append(byRole[u.Role], "file:"+file)
			}
		}
	}
	for _, role := range slices.Sorted(maps.Keys(byRole)) {
		ids := byRole[role]
		more, err := t.Adopt(ctx, ids, role, own...)
		if err != nil {
			result.Notes = append(result.Notes, fmt.Sprintf("services read %s, which could not be adopted: %v", strings.Join(ids, ", "), err))
			continue
		}
		result.Omitted = slices.DeleteFunc(result.Omitted, func(o discover.Omission) bool { return slices.Contains(ids, "file:"+o.What) })
		result.Omitted = append(result.Omitted, more.Omitted...)
		result.Written = appendNew(result.Written, more.Written...)
		result.Secrets = appendNew(result.Secrets, more.Secrets...)
		result.Encrypted = append(result.Encrypted, more.Encrypted...)
		result.MachineSpecific = appendNew(result.MachineSpecific, more.MachineSpecific...)
		result.Drift = appendNew(result.Drift, more.Drift...)
		result.Problems = appendNew(result.Problems, more.Problems...)
		result.Rejections = appendNew(result.Rejections, more.Rejections...)
		result.Pending = appendNew(result.Pending, more.Pending...)
		result.Notes = append(result.Notes, "adopted because a service reads it: "+strings.Join(ids, ", "))
	}
}

func (t *Target) addInputs(result *Result, host watched.Host, all []rehearse.MissingInput) error {
	root, err := t.OpenCatalog()
	if err != nil {
		return err
	}
	defer root.Close()
	for _, m := range all {
		advice := fmt.Sprintf("%s reads files that are not its inputs; add %s to it in the role %s", m.Unit, m.Line, m.Role)
		if t.Controller != nil && t.Controller.IsTaken(m.Role) { // other hosts have the role too
			result.Notes = append(result.Notes, advice)
			continue
		}
		name, err := discover.AddInputs(root, *host.Unit(m.Unit), m.Field, m.Resources)
		if err != nil {
			result.Notes = append(result.Notes, advice)
			continue
		}
		result.Written = appendNew(result.Written, name)
	}
	return nil
}

func appendNew(list []string, more ...string) []string {
	for _, item := range more {
		if !slices.Contains(list, item) {
			list = append(list, item)
		}
	}
	return list
}
