// Package discover finds what people or other tools have changed on a machine since Debian was
// installed. It proposes a role for each application: its package, its files, its units.
//
//	m, err := discover.Read(ctx, discover.Host{Root: "/", Run: run})
//	roles := m.Survey(discover.Declared{}).Roles
//
// The package reads the machine. Write stores what it found in a catalog. Only StoreSecrets writes to the machine: values that must
// not be in a catalog.
package discover

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"time"

	"gyrum.ai/engine/host"
	"gyrum.ai/engine/host/system"
	"gyrum.ai/engine/plugin"
	"gyrum.ai/internal/backend/compose"
	"gyrum.ai/internal/backend/jail"
	"gyrum.ai/internal/backend/program"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/mounttab"
	"gyrum.ai/internal/system/docker"
	"gyrum.ai/internal/system/inventory"
)

// Host is the machine that is read.
type Host struct {
	// Root is the folder of its files, / for this machine.
	Root string
	// Run returns what a command printed, and why it failed.
	Run func(ctx context.Context, argv ...string) (string, error)
	// Skip lists files that are never adopted, such as gyrum itself.
	Skip []string
	// Types has the manifests of the types that may list their instances.
	Types []*plugin.Manifest
	// StateDir is gyrum's state directory, whose journal shows which files an apply has written. It is optional.
	StateDir string

	sockets  host.Sockets
	programs program.Runner
	// Docker reads the containers. Its zero value finds none.
	Docker   docker.Reader
	foreign  []mounttab.Mount
	reserved []string
	// runDocker runs Docker's client and Compose. It is nil unless the host is this machine.
	runDocker compose.Run
}

// name is the inverse of path.
func (h Host) name(path string) string {
	return filepath.Join("/", strings.TrimPrefix(path, filepath.Clean(h.Root)))
}

// path returns where a file of the host is.
func (h Host) path(name string) string { return filepath.Join(h.Root, name) }

// Role is a manifest that adopt proposes.
type Role struct {
	Name        string
	Description string
	Requires    []string
	Resources   []Resource
	// Files has the contents for the role's files folder, by name.
	Files map[string][]byte
	// Secrets has the values that the manifest refers to, by the path where they are stored on the host.
	Secrets map[string][]byte
	// Notes say what somebody has to look at.
	Notes []string
	// Omitted lists what belongs to the role and is not declared.
	Omitted []Omission

	// runsAs are the accounts that the units and jobs of the role use, and needs the packages that its files need.
	runsAs, needs []string
	// added are its files, of which the first followed were searched for paths. directories are those that they name.
	added       []*file
	followed    int
	directories []string
	// parents are the roles that declare its parent directories, and after those that provide anything else.
	parents, after []*Role
	// named are the paths that its files name, and that some role declares.
	named []string
	// inputs has the new files that units of the catalog read.
	inputs []input
	// expanded is set if the manifest has placeholders.
	expanded bool
	// upToDate are the ids of its commands and units that have already taken effect with their present inputs.
	upToDate []string
	revealed []revealed
	// unused are the secrets that had the revealed files.
	unused []string
	// replacesLines has the paths whose line resources in the manifest give way to a whole file.
	replacesLines []string
	// sources are the names in its files folder that the catalog's role uses already.
	sources []string
	// filesBelow has the names that were stored in Files, by each directory above them.
	filesBelow map[string][]string
	index      index
}

// Declared is what the catalog already declares for the host. It is not proposed again.
type Declared struct {
	// Host is the name of the host's record. It is optional.
	Host string
	// Has reports whether a resource is declared.
	Has func(id string) bool
	// Paths are the files that any resource declares.
	Paths []string
	// Resources are the declared resources. They are optional, and identify firewall rules that have other names.
	Resources []drift.Resource
	// Secrets has the values of the secrets that the resources refer to. It is optional. A password among them is not stored again.
	Secrets map[drift.SecretRef][]byte
	// Plain makes Take write the doubtful values of the named files as they are. Only passwords get placeholders.
	Plain bool
	// IsFinal is set if nothing will be adopted. A survey then does not follow what is declared, so
	// that the files which only the catalog's resources name do not count as provided.
	IsFinal bool
}

// Machine is what was found out about a host.
type Machine struct {
	host     Host
	facts    inventory.Facts
	packages map[string]*pkg
	packageIndex
	owners map[string][]*pkg // by path
	// providers has the installed packages that have or provide a name. removed are the packages of the installation that are gone.
	providers map[string][]*pkg
	removed   []string
	// offered is whether an apt source offers a package that somebody installed, removed or left out. It is empty without package lists.
	offered  map[string]bool
	accounts accounts
	units    map[string]*unit
	defaults map[string]bool // the units that packages have enabled
	// installed is when Debian was installed, in nanoseconds since the epoch, and copied whether all files were copied since.
	installed installation
	// mentioned are the paths in /etc that the scripts of packages name.
	mentioned map[string]bool
	// defaultPages are the paths in /var/www that their installation scripts name.
	defaultPages []string
	// placesOfScripts are the matches of ownPlace in those scripts.
	placesOfScripts map[string]bool
	// namedBy has the packages of those scripts by path, and those for which ucf manages a path.
	namedBy map[string][]string
	// byDigest caches the files of all packages for packagedWithDigest.
	byDigest map[string][]packagedFile
	// sharedByName caches the packages' files in /usr/share for samples.
	sharedByName map[string][]string
	// words caches ownWords.
	words map[string]bool
	// leftovers has the removed packages by the paths that they have left in /etc.
	leftovers map[string]*pkg
	// leftAccounts are the system accounts that removed packages seem to have made.
	leftAccounts map[string]bool
	// links are the links that the scripts of packages make in /etc, by path.
	links map[string]link
	// scriptsLinks are further links of which a record shows that a script has made them.
	scriptsLinks map[string]bool
	// configured are the times in which dpkg configured packages.
	configured []span
	// installing are the times in which any step of dpkg may have written a file. logged is when its logs begin.
	installing []span
	logged     time.Time
	log        installationLog
	edges      []edge
	own        ownWrites
	clusters   []cluster
	// shipped has the digests of configuration files that ucf manages, by path.
	shipped  map[string]string
	services []service
	// ofJobs caches the result of namedByJobs.
	ofJobs map[string]bool
	// adoptOnly has the instances that facts omits.
	adoptOnly []inventory.Instance
	// undeclarable has what the live types have found besides their instances.
	undeclarable []undeclarable
	// mirrorIsSlow is set once the download of a package has timed out.
	mirrorIsSlow bool
	// originals has the packages' versions of files by path, as far as they were looked for.
	originals map[string]original
	// undeployed has, by the name of a Compose project, how its containers differ from its files.
	undeployed map[string]string
}

// readPackaged returns a machine that knows its packages and their scripts.
func readPackaged(h Host) (*Machine, error) {
	m := &Machine{
		host:      h.withForeignMounts().withReserved(),
		installed: readInstallation(h),
		originals: map[string]original{},
	}
	if err := m.readPackages(); err != nil {
		return nil, err
	}

	m.readScripts()
	return m, nil
}

// Read finds out what is on a host.
func Read(ctx context.Context, h Host) (*Machine, error) {
	m, err := readPackaged(h)
	if err != nil {
		return nil, err
	}

	m.readConfigured()
	m.readOwnWrites()
	m.facts = h.Reader().Read(ctx, inventory.Packages, inventory.Accounts, inventory.UnitFiles, inventory.Units, inventory.Ports, inventory.Firewall, inventory.Instances,
		inventory.Containers)
	m.readAdoptOnly(ctx)
	m.readUndeclarable(ctx)
	m.readAccounts()
	m.readLeftovers()
	m.readUnits(ctx)
	m.readServices()
	m.readClusters(ctx)
	m.readOffers(ctx)
	m.compareProjects(ctx)
	return m, nil
}

// ThisHost returns the machine that the program runs on.
func ThisHost() Host {
	h := Host{Root: "/", sockets: system.Sockets(), programs: jail.Runner{}, Docker: docker.Local(), Run: runOnThisHost}
	h.runDocker = runDockerOnThisHost
	if program, err := os.Executable(); err == nil {
		h.Skip = append(h.Skip, program)
	}
	return h
}
