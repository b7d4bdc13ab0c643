package discover

import (
	"gyrum.ai/internal/backend/ufw"
	"gyrum.ai/internal/drift"
)

// Pending returns what the first apply does about an item that is drift although its resource was adopted correctly, or "".
func Pending(it drift.Item) string {
	if len(it.Changes) != 1 || it.Blocked != "" {
		return ""
	}
	switch typ, change := it.Resource.Type, it.Changes[0]; {
	case typ == "ufw_rule" && change.What == ufw.FirstRestart:
		return "it restarts ufw; only then can a check tell ufw's own rules in the kernel from added ones"
	case typ == "timezone" && change.To == "/etc/timezone":
		return "it updates /etc/timezone, which names another zone than the one in effect"
	}
	return ""
}
