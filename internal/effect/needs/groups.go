package needs

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/passwd"
	"gyrum.ai/internal/system/livestate"
	"gyrum.ai/internal/util/canonical"
	"gyrum.ai/internal/util/tool"
)

// Groups finds the services that still run without a group that their user has got.
type Groups struct {
	Host Host
	// Processes returns the directories in /proc of a user's processes, with their supplementary gids.
	Processes func(user string) map[string][]uint32
	// StartedAt returns when a unit last started, in nanoseconds since the epoch.
	StartedAt func(ctx context.Context, unit string) (int64, error)
}

// Warnings is for a user or a membership that is as declared.
func (g Groups) Warnings(res *drift.Resource) (all []drift.Reason) {
	user := res.Text("user")
	groups := []string{res.Text("group")}
	if res.Traits().OwnsA(drift.User) {
		user = res.Text("name")
		groups = nil
		_ = json.Unmarshal(canonical.Members(res.Declared).Get("groups"), &groups) // the field is optional
	}

	for _, group := range groups {
		for _, unit := range g.servicesWithout(user, group) {
			service := describe(livestate.DeclaredUnits(g.Host), unit)

			// systemd gives its User= all groups. A program that changes its user itself may not, and
			// the processes of cron and sshd outlive a restart.
			isCertain := slices.Contains(service.values("User"), user)
			if !isCertain && slices.Contains(service.values("KillMode"), "process") {
				continue
			}

			const format = "%s still runs as %s without the group %s; run systemctl restart %s"
			text := fmt.Sprintf(format, unit, user, group, tool.ShellQuote(unit))
			warning := drift.Reason{Code: drift.Uncertain, Text: text}
			if isCertain {
				warning.Code = drift.GroupMissing
			}
			all = append(all, warning)
		}
	}
	return all
}

// servicesWithout returns the services in which a user's process lacks a group, and that are older
// than the last change of any group.
func (g Groups) servicesWithout(user, group string) (units []string) {
	gid, exists, err := g.Host.GroupID(group)
	if err != nil || !exists {
		return nil // the resource reports it
	}

	lacking := map[string]bool{}
	for process, gids := range g.Processes(user) {
		if !slices.Contains(gids, gid) {
			lacking[serviceOf(g.Host, process)] = true
		}
	}
	delete(lacking, "")

	for _, unit := range slices.Sorted(maps.Keys(lacking)) {
		file, _, unread := g.Host.Tree().Follow(passwd.GroupsFile)
		started, _ := g.StartedAt(context.Background(), unit) // without an answer, it counts as older
		if unread != nil || started < file.CTime {
			units = append(units, unit)
		}
	}
	return units
}
