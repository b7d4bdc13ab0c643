package hostscan

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"gyrum.ai/engine/plugin"
	"gyrum.ai/internal/effect/backups"
	"gyrum.ai/internal/format/mounttab"
	"gyrum.ai/internal/format/passwd"
	"gyrum.ai/internal/system/inventory"
	"gyrum.ai/internal/util/subpath"
)

// Kind is a class of items.
type Kind string

// The kinds of items, in the order of reports.
const (
	Package       Kind = "package"
	Account       Kind = "account"
	Configuration Kind = "configuration"
	Unit          Kind = "unit"
	Port          Kind = "port"
	Firewall      Kind = "firewall"
	Database      Kind = "database"
	Data          Kind = "data"
)

var kinds = []Kind{Package, Account, Configuration, Unit, Port, Firewall, Database, Data}

// System is the application of what belongs to no other.
const System = "system"

// Inventory describes a running system. It has digests of private files, but no contents.
type Inventory struct {
	// Items are sorted by ID.
	Items   []Item    `json:"items"`
	Unknown []Unknown `json:"unknown"`
	// Uninstalled has the IDs of the packages that were removed at some time, according to the package manager's log.
	Uninstalled []string `json:"uninstalled,omitempty"`
}

// Item is one thing on a system.
type Item struct {
	// ID is TYPE:NAME, as in a catalog if there is such a type: file:/etc/motd, user:app, port:443/tcp, data:/srv/app.
	ID          string `json:"id"`
	Kind        Kind   `json:"kind"`
	Application string `json:"application"`
	// Package is the package that ships or probably created it, or that has its directory.
	Package string `json:"package,omitempty"`
	// Origin is set for configuration: Unpackaged, Modified, Removed or Permissions.
	Origin string `json:"origin,omitempty"`
	// OfMachine is set for what depends on the hardware, the network or the identity of one machine.
	OfMachine bool `json:"of_machine,omitempty"`
	// Attributes are the values that a comparison contrasts, by the names that it prints. It never prints those in Withheld, which may
	// be secret or long. Decisions use the typed fields instead.
	Attributes map[string]string `json:"attributes,omitempty"`
	Withheld   map[string]string `json:"withheld,omitempty"`
	// Credential is a digest that changes with the password of a listed account.
	Credential string `json:"credential,omitempty"`
	// File is set for a path that exists, and Unit for a unit.
	File File           `json:"file,omitzero"`
	Unit inventory.Unit `json:"unit,omitzero"`
	// Aging and PrimaryGroup describe a user.
	Aging        passwd.Aging `json:"aging,omitzero"`
	PrimaryGroup string       `json:"primary_group,omitempty"`
	// Value is that of a kernel parameter.
	Value string `json:"value,omitempty"`
	// Resource is the id that declares it, if that is not ID: the service of a port, or the name of a ufw rule.
	Resource string `json:"resource,omitempty"`
	// Ephemeral is set for a UDP port that the kernel may have chosen for a client.
	Ephemeral bool `json:"ephemeral,omitempty"`
	// Held, Automatic and Depends describe a package.
	Held      bool     `json:"held,omitempty"`
	Automatic bool     `json:"automatic,omitempty"`
	Depends   []string `json:"depends,omitempty"`
	// Size and Files count the unpackaged files of a data directory. They are lower bounds if Partial is set.
	Size    int64 `json:"size,omitempty"`
	Files   int   `json:"files,omitempty"`
	Partial bool  `json:"partial,omitempty"`
	// IsUnread is set for the mount point of a FUSE or network file system.
	IsUnread bool `json:"unread,omitempty"`
	// Use describes such a file system, or a volume or a mounted path by the containers that have it.
	Use string `json:"use,omitempty"`
	// BackedUp is set for data that backups cover entirely. Otherwise, the fields above and below describe what they leave, and Gap may
	// explain it.
	BackedUp bool   `json:"backed_up,omitempty"`
	Gap      string `json:"gap,omitempty"`
	// Checkout is set for a git work tree.
	Checkout bool `json:"checkout,omitempty"`
	// Entries has the kind and a fingerprint for each path in a data directory, unless there are too many.
	Entries map[string]string `json:"entries,omitempty"`
	// Produced has those of the Entries that a program rather than a person seems to have written. It is set only for a small directory.
	Produced []string `json:"produced,omitempty"`
}

// File describes a path, with its owners by name. A symlink has only a Target.
type File struct {
	Mode, Owner, Group string
	Target             string
	// Digest is that of the content.
	Digest, Xattrs string
}

// setFile makes a file's description the item's attributes.
func (it *Item) setFile(f File) {
	it.File = f
	it.Attributes = map[string]string{"mode": f.Mode, "owner": f.Owner, "group": f.Group, "target": f.Target}
	it.Withheld = map[string]string{"content": f.Digest, "extended attributes": f.Xattrs}
}

// setFields makes the fields of a fact the item's attributes. It keeps only a digest of a secret one.
func (it *Item) setFields(fields []inventory.Field) {
	it.Attributes = map[string]string{}
	it.Withheld = map[string]string{}
	for _, f := range fields {
		if f.Secret {
			it.Withheld[f.Name] = digestOf(f.Value)
		} else {
			it.Attributes[f.Name] = f.Value
		}
	}
}

func digestOf(text string) string { return fmt.Sprintf("%x", sha256.Sum256([]byte(text))) }

// Type returns the part of the ID before the colon.
func (it Item) Type() string {
	typ, _, _ := strings.Cut(it.ID, ":")
	return typ
}

// Name returns the part of the ID after the colon.
func (it Item) Name() string { return it.ID[len(it.Type())+1:] }

// Unknown is a query that failed. The inventory may lack items of its kind.
type Unknown struct {
	Kind   Kind   `json:"kind"`
	Detail string `json:"detail"`
}

// kindOf has the kind of the items that each part of the facts yields.
var kindOf = map[inventory.Part]Kind{
	inventory.Packages: Package, inventory.Accounts: Account, inventory.UnitFiles: Unit, inventory.Units: Unit, inventory.Ports: Port,
	inventory.Firewall: Firewall, inventory.UFW: Firewall, inventory.Postgres: Database, inventory.Instances: Database,
	inventory.Containers: Unit,
}

// UnknownOf returns a failed query of the facts as one of an inventory.
func UnknownOf(u inventory.Unknown) Unknown { return Unknown{Kind: kindOf[u.Part], Detail: u.Detail} }

// survey collects an inventory. It reads only files; everything else is in facts.
type survey struct {
	ctx context.Context
	// root is "" except in tests.
	root    string
	facts   inventory.Facts
	skip    []string
	backups *backups.Coverage
	// onlyLists is set if the inventory is compared with no other. It then lacks the digests of data,
	// and the applications of packages.
	onlyLists bool

	Inventory
	ownership
	fstab []mounttab.Entry
	// foreign has the mount points that are not entered, and keys the files with authorized SSH keys.
	foreign, keys map[string]bool
	// apart has the paths that are no part of the directory around them.
	apart map[string]bool
	// recordedSums caches the results of readSums by package.
	recordedSums map[string]map[string]string
}

// Take returns the inventory of the system that the program runs in. It includes the instances of the custom types, and leaves out the
// paths in skip, such as the catalog.
func Take(ctx context.Context, custom []*plugin.Manifest, covered *backups.Coverage,
	skip ...string) (*Inventory, error) {
	host := ThisHost(custom...)
	s := &survey{ctx: ctx, skip: skip, backups: covered, facts: host.Reader().Read(ctx, inventory.All()...)}
	s.take()
	s.addCredentials(host)
	return &s.Inventory, ctx.Err()
}

// Complete is like Take, but reads only the facts that known lacks, and omits what only a comparison needs.
func Complete(ctx context.Context, known inventory.Facts, covered *backups.Coverage,
	skip ...string) (*Inventory, error) {
	facts := ThisHost().Reader().Refresh(ctx, known, known.Unread()...)
	s := &survey{ctx: ctx, skip: skip, backups: covered, facts: facts, onlyLists: true}
	return s.take(), ctx.Err()
}

func (s *survey) take() *Inventory {
	s.Items, s.Unknown = []Item{}, []Unknown{}
	for _, u := range s.facts.Unknown {
		s.fail(kindOf[u.Part], errors.New(u.Detail))
	}
	s.readMounts()
	s.setApart()
	s.addPackages()
	s.addAccounts()
	s.addConfiguration()
	s.addUnits()
	s.addPorts()
	s.addFirewall()
	s.addDatabases()
	s.addData()
	s.addContainers()
	s.addOtherACLs()
	slices.SortStableFunc(s.Items, func(a, b Item) int { return strings.Compare(a.ID, b.ID) })
	s.Items = slices.CompactFunc(s.Items, func(a, b Item) bool { return a.ID == b.ID })
	return &s.Inventory
}

func (s *survey) add(it Item) {
	it.Application = cmp.Or(it.Application, s.applications[it.Package], System)
	it.OfMachine = it.OfMachine || machinePackage().MatchString(it.Package)
	isCertificate := it.Kind == Configuration && subpath.Within(it.Name(), certificates)
	it.BackedUp = it.BackedUp || isCertificate && s.backups.Covers(it.Name())
	s.Items = append(s.Items, it)
}

// maxUnknown limits the failures of one kind, since a user other than root cannot read thousands of files.
const maxUnknown = 10

// fail records an error, if there is one.
func (s *survey) fail(kind Kind, err error) {
	if err == nil {
		return
	}
	u, earlier := Unknown{kind, err.Error()}, 0
	for _, other := range s.Unknown {
		if other.Kind == kind {
			earlier++
		}
	}
	if earlier < maxUnknown && !slices.Contains(s.Unknown, u) {
		s.Unknown = append(s.Unknown, u)
	}
}

// read returns the text of a file, which may be missing.
func (s *survey) read(kind Kind, path string) string {
	raw, err := os.ReadFile(s.root + path)
	if !os.IsNotExist(err) {
		s.fail(kind, err)
	}
	return string(raw)
}

// certificates is the only directory of /etc whose files are data.
const certificates = "/etc/letsencrypt"
