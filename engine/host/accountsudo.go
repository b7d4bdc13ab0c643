package host

import (
	"slices"

	"gyrum.ai/internal/format/sudoers"
)

// describeOwnGroup adds what a new user gets through the group of its name, if the manifest declares no primary group.
func (r *Reader) describeOwnGroup(user string, reply *userReply) error {
	res := r.resources[typeUser+":"+user]
	if res == nil || res.Field("group") != nil || res.Text("state") == absent {
		return nil
	}
	_, exists, err := r.cfg.Accounts.Group(user)
	reply.JoinsGroup, reply.SudoRule = exists && r.resources[typeGroup+":"+user] == nil, r.sudoRule(user)
	return err
}

// sudoRule returns a sudoers file that names a group and that no resource writes, or "". Ubuntu's names admin even if there is no such
// group. Only root can read these files, and only root can create the user.
func (r *Reader) sudoRule(group string) string {
	files, _ := sudoers.Files(r.expandGlob)
	for _, p := range files {
		if res := r.byPath[p]; res != nil && (declaresContent(res) || !editsPart(res) && res.Text("state") == absent) {
			continue
		}
		text, _ := r.readSettings(p)
		if slices.ContainsFunc(sudoers.Parse(string(text)), func(e sudoers.Entry) bool { return slices.Contains(e.Users, "%"+group) }) {
			return p
		}
	}
	return ""
}
