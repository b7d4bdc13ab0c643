package prune

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"

	"gyrum.ai/engine/baseline"
	"gyrum.ai/engine/undo"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/sshdconfig"
	"gyrum.ai/internal/history"
	"gyrum.ai/internal/record/leftover"
	"gyrum.ai/internal/util/lazy"
)

// Access can outlast its revocation: as a copy of a key in another account, or as an open session.

// accessOfCopy describes remains that are a copy of a key.
func (p *Pruner) accessOfCopy(r undo.Remains) leftover.Access {
	access := leftover.Access{
		ID: r.Earlier.ID, Opens: r.Copy.Account, KeyFile: r.Copy.File,
		IsInFile: r.Copy.IsShared, IsUnverified: r.Copy.Line == "", IsLastLogin: r.IsLastLogin,
	}

	now, _ := p.Resource(access.ID) // a missing one has no key
	present := sshdconfig.KeyBlob(now.Text("key"))
	if present != "" && present != sshdconfig.KeyBlob(r.Earlier.Text("key")) {
		access.EarlierKey = r.Earlier.Text("key")
	}
	return access
}

// ignoredCopies returns the indexes of those copies among some remains that sshd would ignore if
// they were declared, as it does one in RevokedKeys.
func (p *Pruner) ignoredCopies(ctx context.Context, remains []undo.Remains, copies []int) (ignored []int) {
	var keys []drift.Resource
	var asked []int
	for _, i := range copies {
		place := remains[i].Copy
		if place.Line == "" || place.IsShared {
			continue
		}

		name := fmt.Sprint("revoked-copy-", i)
		declared, _ := json.Marshal(map[string]string{ // texts can be encoded
			"type": history.KeyType, "id": history.KeyType + ":" + place.Account + "#" + name,
			"user": place.Account, "name": name, "key": place.Line, "state": "present",
		})
		keys = append(keys, baseline.ResourceOf(declared))
		asked = append(asked, i)
	}

	for n, look := range p.observeEarlier(ctx, keys) {
		if look.decision != nil &&
			slices.Contains([]string{drift.KeyIgnored, drift.Overruled}, look.decision.Reason.Code) {
			ignored = append(ignored, asked[n])
		}
	}
	return ignored
}

// loginService matches the control group of a login for which PAM has asked systemd-logind for no
// session.
var loginService = lazy.Regexp(`/(sshd?|(serial-|container-)?getty)(@[^/]*)?\.service\n`)

// openSession returns the access of a dropped user who is still logged in. The user's services and
// cron jobs are no session, and neither is a lingering user manager.
func (p *Pruner) openSession(user *drift.Resource) (found []leftover.Access) {
	accounts := p.Machine.Reading().Accounts
	live, hasProcesses := accounts.(interface {
		ProcessGroups(uid uint32) map[string][]uint32
	})
	if !hasProcesses {
		return nil
	}

	name := user.Text("name")
	entry, err := accounts.UserEntry(name)
	if err != nil || !entry.Exists {
		return nil
	}

	ownSession := fmt.Sprintf("/user-%d.slice/session-", entry.UID)
	for process := range live.ProcessGroups(entry.UID) {
		cgroup, _ := os.ReadFile(process + "/cgroup") // it may have ended
		switch {
		case loginService().Match(cgroup):
			return []leftover.Access{{ID: user.ID, SessionOf: name, IsOutsideLogind: true}}
		case strings.Contains(string(cgroup), ownSession):
			found = []leftover.Access{{ID: user.ID, SessionOf: name}}
		}
	}
	return found
}
