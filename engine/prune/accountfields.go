package prune

import (
	"encoding/json"
	"errors"
	"io/fs"
	"slices"
	"strings"
	"time"

	"gyrum.ai/engine/baseline"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/passwd"
	"gyrum.ai/internal/record/leftover"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/util/canonical"
)

// A user's groups and password are access of their own. They stay when a manifest loses the field.

// droppedFields returns the groups and passwords that declared users have from earlier
// declarations.
func (p *Pruner) droppedFields() (found []leftover.Access, err error) {
	if !p.ReportsAccess {
		return nil, nil
	}

	seen, err := baseline.ReadDeclared(p.Machine.Reading().FS, p.StateDir, p.Target.Host)
	if err != nil {
		return nil, err
	}

	for i := range p.Target.Resources {
		user := &p.Target.Resources[i]
		if seen.Access[user.ID] == nil || user.Pruned != "" || baseline.AccessOf(user) != baseline.Account {
			continue
		}

		working, unread := p.workingFields(user, baseline.GrantedBy(seen.Access[user.ID]))
		found = append(found, working...)
		err = errors.Join(err, unread)
	}
	return found, err
}

// workingFields asks the host which of the earlier grants of a user work and are not declared.
func (p *Pruner) workingFields(user *drift.Resource, earlier baseline.Granted) (found []leftover.Access, err error) {
	fields := canonical.Members(user.Declared)
	isLocked := string(fields.Get("locked")) == "true"
	hasDroppedGroups := len(earlier.Groups) > 0 && fields.Get("groups") == nil
	hasDroppedPassword := earlier.Password != "" && fields.Get("password") == nil && !isLocked
	if !hasDroppedGroups && !hasDroppedPassword {
		return nil, nil
	}

	login, err := p.shadowOf(user.Text("name"))
	staysExpired := login.Expired(time.Now()) && user.Text("expires") != "never"
	if err != nil || staysExpired {
		return nil, err
	}

	isUsable := strings.HasPrefix(login.Hash, "$")
	isSame := earlier.Password == baseline.AnyPassword || earlier.Password == canonical.Digest([]byte(login.Hash))
	if hasDroppedPassword && isUsable && isSame {
		found = append(found, leftover.Access{ID: user.ID, Field: "password", Revocation: "locked: true"})
	}
	if !hasDroppedGroups {
		return found, nil
	}

	dropped, others, err := p.splitGroups(user.Text("name"), earlier.Groups)
	if len(dropped) > 0 {
		field := "membership in " + strings.Join(dropped, ", ")
		revocation := "groups: [" + strings.Join(others, ", ") + "]"
		found = append(found, leftover.Access{ID: user.ID, Field: field, Revocation: revocation})
	}
	return found, err
}

// splitGroups returns those groups of a user that are among the earlier ones and that no resource
// declares, and the user's other groups.
func (p *Pruner) splitGroups(user string, earlier []string) (dropped, others []string, err error) {
	text, err := files.Own(p.Machine.Reading().FS).Read(passwd.GroupsFile, passwd.MaxFile)
	if err != nil {
		return nil, nil, err
	}

	groups, err := passwd.ParseGroups(string(text))
	declared := p.Declared()
	for _, group := range groups {
		switch {
		case !slices.Contains(group.Members, user) || declared("", user+"#"+group.Name):
		case slices.Contains(earlier, group.Name):
			dropped = append(dropped, group.Name)
		default:
			others = append(others, group.Name)
		}
	}
	return dropped, others, err
}

// shadowOf returns the zero value for a user without an entry in /etc/shadow.
func (p *Pruner) shadowOf(user string) (passwd.Shadow, error) {
	text, err := files.Own(p.Machine.Reading().FS).Read(passwd.ShadowFile, passwd.MaxFile)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return passwd.Shadow{}, err
	}
	return passwd.FindShadow(string(text), user)
}

// accountRecord returns the entry of baseline.Declared.Access for a user that has had an earlier
// one.
// isApplied is set at the end of an apply, when the host has the declared password.
func (p *Pruner) accountRecord(user *drift.Resource, earlier json.RawMessage, isApplied bool) json.RawMessage {
	granted := baseline.GrantedBy(earlier)
	if canonical.Members(user.Declared).Get("password") != nil {
		granted.Password = baseline.AnyPassword
		login, err := p.shadowOf(user.Text("name"))
		if isApplied && err == nil {
			granted.Password = canonical.Digest([]byte(strings.TrimLeft(login.Hash, "!")))
		}
	}
	return granted.Record(user)
}
