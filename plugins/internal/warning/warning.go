// Package warning reports a resource that is as declared, but may not have the intended effect.
package warning

import "gyrum.ai/plugins/guest"

// Decision returns a warning without an action, or nil if the text is empty.
func Decision(code, text string) *guest.Decision {
	if text == "" {
		return nil
	}
	return &guest.Decision{Verb: "noop", Severity: guest.SeverityWarn, Reason: guest.Reason{Code: code, Text: text}}
}

// Retained returns the warning that processes of a user still have groups that the user has lost, or nil if there are none.
func Retained(user string, groups []string) *guest.Decision {
	if len(groups) == 0 {
		return nil
	}
	return Decision("group-retained", "running processes of "+user+" still have the group "+guest.Words(groups)+
		"; end the sessions with loginctl terminate-user "+user+", and restart the user's services")
}

// OnReplica replaces an action by the warning that it waits for the primary. sign describes how the server shows that it is a replica.
func OnReplica(d *guest.Decision, sign string) *guest.Decision {
	if d == nil || d.Verb == "noop" {
		return d
	}
	return Decision("replica",
		"this server is a replica ("+sign+"), so gyrum does not write to it and waits for the primary: "+
			d.Reason.Text+"; apply the change there, and check that replication runs")
}
