package place

import "gyrum.ai/plugins/guest"

// Label describes an SELinux label that differs from the policy's. It returns "" if the label is right.
func (p Place) Label() string {
	if p.Stat.PolicyLabel() == "" {
		return ""
	}
	return "the SELinux label is " + p.Stat.Label() + ", the policy wants " + p.Stat.PolicyLabel()
}

// Relabeling returns the change of the label, if there is one.
func (p Place) Relabeling() []guest.Change {
	if p.Stat.PolicyLabel() == "" {
		return nil
	}
	return []guest.Change{{What: "label", From: p.Stat.Label(), To: p.Stat.PolicyLabel()}}
}
