// Package inventory reads what a host has apart from its files: packages, accounts, units, ports, firewall rules and databases.
// Adopt, comparisons and dry runs all use it, so they describe a host in the same way.
//
//	facts := reader.Read(ctx, inventory.Accounts, inventory.Units)
//	for _, u := range facts.Unknown { … }
//
// A query that fails is never taken for an empty answer. It is listed in Facts.Unknown, and every report must show that list.
package inventory

import (
	"strconv"

	"gyrum.ai/internal/format/passwd"
	"gyrum.ai/internal/format/procnet"
	"gyrum.ai/internal/format/systemctl"
)

// Facts describes a host. The maps are by name, and the zero value of an element means that the host lacks it. Nobody changes a map
// after it was read, so copies of Facts share them.
type Facts struct {
	Hostname string
	Packages map[string]Package
	Users    map[string]User
	Groups   map[string]Group
	// Memberships are by USER#GROUP.
	Memberships map[string]Membership
	// AccountFiles has the permissions of files such as /etc/shadow, whose contents are the accounts. A Reader leaves it to its caller.
	AccountFiles map[string]FileAccess
	// UnitFiles is systemd's own list. Units combines it with the loaded units, and omits those that are OnDemand.
	UnitFiles []systemctl.UnitFile
	Units     map[string]Unit
	// Ports are by NUMBER/PROTOCOL, for IPv4 and IPv6 together.
	Ports map[string]Port
	// Rulesets are by Tool, for the tools that are installed and have answered.
	Rulesets map[string]Ruleset
	UFW      UFWStatus
	// The names of these have the suffix @PORT in any cluster but the default one.
	PostgresRoles     map[string]PostgresRole
	PostgresDatabases map[string]PostgresDatabase
	// Instances has what live types list, such as the databases and users of MariaDB.
	Instances []Instance
	// Docker is not compared, because it runs in no copy.
	Docker Docker

	// Parts has the parts that were read, and Unknown those of their queries that failed.
	Parts   []Part
	Unknown []Unknown
}

// Unknown is a query that failed.
type Unknown struct {
	Part Part
	// Source is the firewall's tool, the PostgreSQL cluster or the live type that was not read. It is empty if the failure concerns the whole part.
	Source string
	// Partial is set if the answer is usable, and lacks only what Detail names.
	Partial bool
	Detail  string
}

// Package is a package that is at least partly installed.
type Package struct {
	// Name has an architecture only if it is a foreign one.
	Name string
	// Status is dpkg's, such as installed or config-files.
	Status, Version string
	// Provides has the words of the field Provides.
	Provides     []string
	Held, Manual bool
}

// Installed reports whether the package is unpacked and configured.
func (p Package) Installed() bool { return p.Status == "installed" }

// FirstRegularID is the lowest id that is not a system account's.
const FirstRegularID = 1000

// NoPassword is the Hash of a user who cannot log in with any password.
const NoPassword = "!"

// User is a local user.
type User struct {
	Name     string
	UID, GID uint32
	// Group is the name of the primary group, or its id.
	Group                string
	Comment, Home, Shell string
	// Hash is the secret hash of the password, and begins with ! if it is locked.
	Hash            string
	PasswordExpired bool
	Aging           passwd.Aging
	Expires         passwd.Days
	// Position is the index of the user in /etc/passwd.
	Position int
}

// Group is a local group.
type Group struct {
	Name string
	GID  uint32
	// Position is the index of the group in /etc/group.
	Position int
}

// Membership is an entry in the member list of a group.
type Membership struct{ User, Group string }

// Name returns its key in Facts.Memberships.
func (m Membership) Name() string { return m.User + "#" + m.Group }

// FileAccess describes who may use a file.
type FileAccess struct{ Mode, Owner, Group, Xattrs string }

// Unit is a unit of systemd.
type Unit struct {
	Name string
	// Boot is the state of its file, such as enabled or masked. It is empty for a unit without a file of its own.
	Boot string
	// State and SubState are systemd's, such as active and exited.
	State, SubState string
}

// Active reports whether the unit runs, or has done its work and stays active.
func (u Unit) Active() bool { return u.State == "active" }

// Port is a port on which something listens.
type Port struct {
	Number   uint16
	Protocol procnet.Protocol
	// Addresses are sorted. Public is set if one of them is not a loopback address.
	Addresses []string
	Public    bool
	// Service is the unit that has the socket open, if it is known.
	Service string
}

// Name returns its key in Facts.Ports.
func (p Port) Name() string { return strconv.Itoa(int(p.Number)) + "/" + string(p.Protocol) }

// High reports whether the kernel may have assigned the number.
func (p Port) High() bool { return p.Number >= 1<<15 }

// Ephemeral reports whether the port may be a client's.
func (p Port) Ephemeral() bool { return p.Protocol == procnet.UDP && p.High() }

// The tools that list firewall rules.
const (
	IPTables  = "iptables"
	IP6Tables = "ip6tables"
	NFTables  = "nftables"
)

// Ruleset is what one tool lists of the kernel's firewall.
type Ruleset struct {
	Tool, Listing string
}

// UFWStatus is the state of ufw.
type UFWStatus struct{ Installed, Active bool }

// Cluster is a PostgreSQL server.
type Cluster struct {
	// Name is VERSION/NAME, such as 15/main.
	Name      string
	Port      int
	Roles     []PostgresRole
	Databases []PostgresDatabase
	// Err is why it could not be read.
	Err error
}

// PostgresRole is a role that is not predefined.
type PostgresRole struct {
	Name, Cluster                                                           string
	Login, Superuser, CreateDB, CreateRole, Replication, BypassRLS, Inherit bool
	HasPassword                                                             bool
	ConnectionLimit                                                         int
	// Expires is never, a date, or a time in UTC.
	Expires  string
	MemberOf []string
}

// PostgresDatabase is a database other than the two standard templates.
type PostgresDatabase struct {
	Name, Cluster, Owner     string
	Encoding, Collate, CType string
	ConnectionLimit          int
	// Privileges is the access control list of the database itself.
	Privileges string
	Extensions []string
}

// UserName returns the name of a user id, or the id in digits. Of several names, it returns the first one in /etc/passwd.
func (f Facts) UserName(id uint32) string {
	var first User
	for _, u := range f.Users {
		earlier := first.Name == "" || u.Position < first.Position
		if u.UID == id && earlier {
			first = u
		}
	}
	return nameOrID(first.Name, id)
}

// GroupName is like UserName, for a group.
func (f Facts) GroupName(id uint32) string {
	var first Group
	for _, g := range f.Groups {
		earlier := first.Name == "" || g.Position < first.Position
		if g.GID == id && earlier {
			first = g
		}
	}
	return nameOrID(first.Name, id)
}

func nameOrID(name string, id uint32) string {
	switch {
	case id == 0:
		return "root"
	case name != "":
		return name
	}
	return strconv.FormatUint(uint64(id), 10)
}
