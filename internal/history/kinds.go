package history

import "gyrum.ai/internal/drift"

// This file defines what each built-in type means to pruning and undo. It is the only place where
// they know types by name.

// Kind is the meaning of a type.
type Kind int

// The kinds. OtherKind is for all types that need no rule of their own, and for custom ones.
const (
	OtherKind Kind = iota
	SSHKey
	Account
	DatabaseAccount
	Membership
	Grant
	Unit
	// FirewallRule is one rule in a list of rules, or the policy of that list. Ruleset is a whole table.
	FirewallRule
	Ruleset
	KernelSetting
	// Download and Checkout may deliver a program.
	Download
	Checkout
)

var byType = map[string]Kind{
	"acl":            Grant,
	"download":       Download,
	"git":            Checkout,
	"kernel_module":  KernelSetting,
	"membership":     Membership,
	"mysql_user":     DatabaseAccount,
	"nftables_table": Ruleset,
	"postgres_grant": Grant,
	"postgres_role":  DatabaseAccount,
	KeyType:          SSHKey,
	"sysctl":         KernelSetting,
	"systemd_unit":   Unit,
	"ufw_rule":       FirewallRule,
	"user":           Account,
}

// KeyType is the type whose resources are of the kind SSHKey.
const KeyType = "ssh_key"

// packages has the Debian package without which the resources of a type do not work.
var packages = map[string]string{
	"acl":            "acl",
	"cron_job":       "cron",
	"git":            "git",
	"kernel_module":  "kmod",
	"locale":         "locales",
	"nftables_table": "nftables",
	"timezone":       "tzdata",
	"ufw_rule":       "ufw",
}

// NeedsPackage reports whether a resource needs a package.
func NeedsPackage(r *drift.Resource, name string) bool {
	return packages[r.Type] == name && r.Text("state") != "absent"
}

// KindOf returns the kind of a resource.
func KindOf(r *drift.Resource) Kind { return byType[r.Type] }
