package discover

import (
	"context"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"gyrum.ai/internal/system/initroot"
	"gyrum.ai/internal/system/inventory"
	"gyrum.ai/internal/system/pkgdb"
	"gyrum.ai/internal/util/tool"
)

// Facts returns the accounts, units and PostgreSQL objects that Read found, with the queries that failed. It exists for gyrum's own
// commands, which add the other facts instead of reading these again.
func (m *Machine) Facts() inventory.Facts { return m.facts }

// Reader returns the reader of the host's facts that Read uses. It exists for gyrum's own commands, so that all of them see a host alike.
func (h Host) Reader() *inventory.Reader {
	h = h.withForeignMounts()
	return &inventory.Reader{
		Root:           h.Root,
		Run:            h.Run,
		Installed:      h.installed,
		ListPackages:   h.listPackages,
		ListInstances:  h.listInstances,
		ListContainers: h.listContainers,
		ListClusters: func(ctx context.Context, users map[string]inventory.User) []inventory.Cluster {
			return describeClusters(h.listClusters(ctx, users))
		},
	}
}

// output returns what a command printed, for questions to which a failure is as good as no answer.
func (h Host) output(ctx context.Context, argv ...string) string {
	out, _ := h.Run(ctx, argv...)
	return out
}

// toolTime is how long a command that answers a question may take.
const toolTime = 2 * time.Minute

// runOnThisHost is the Run of ThisHost.
func runOnThisHost(ctx context.Context, argv ...string) (string, error) {
	if argv[0] == "systemctl" {
		if err := initroot.Check(); err != nil { // the answer would describe the host around a chroot
			return "", fmt.Errorf("systemd cannot be asked: %w", err)
		}
	}
	answer, err := tool.Query{Argv: argv, Timeout: toolTime}.Run(ctx)
	if tool.FailureOf(err) == tool.Exited { // a report has room for one line
		first, _, _ := strings.Cut(answer.Message, "\n")
		err = fmt.Errorf("%s ended with status %d: %s", argv[0], answer.Exit, first)
	}
	return strings.TrimSpace(answer.Output), err
}

func (h Host) installed(program string) bool {
	return slices.ContainsFunc(filepath.SplitList(tool.Path()), func(dir string) bool {
		_, err := exec.LookPath(h.path(dir + "/" + program))
		return err == nil
	})
}

func (h Host) listPackages(ask func(argv ...string) string) []inventory.Package {
	var all []inventory.Package
	for _, p := range pkgdb.Open(h.Root).States(ask) {
		provides := strings.Fields(strings.ReplaceAll(p.Provides, ",", " "))
		all = append(all, inventory.Package{Name: p.Name, Status: p.Status, Version: p.Version, Provides: provides, Held: p.Held, Manual: p.Manual})
	}
	return all
}

func describeClusters(clusters []cluster) []inventory.Cluster {
	var all []inventory.Cluster
	for _, c := range clusters {
		described := inventory.Cluster{Name: c.version + "/" + c.name, Port: c.port, Err: c.err}
		for _, r := range c.Roles {
			if r.Role == nil { // it was dropped meanwhile
				continue
			}
			described.Roles = append(described.Roles, inventory.PostgresRole{
				Name: r.Name, Login: r.Login, Superuser: r.Superuser, CreateDB: r.CreateDB, CreateRole: r.CreateRole,
				Replication: r.Replication, BypassRLS: r.BypassRLS, Inherit: r.Inherit, HasPassword: r.Verifier != "",
				ConnectionLimit: r.ConnectionLimit, Expires: r.Expires, MemberOf: r.MemberOf,
			})
		}
		for _, d := range c.Databases {
			if d.Database == nil {
				continue
			}
			described.Databases = append(described.Databases, inventory.PostgresDatabase{
				Name: d.Name, Owner: d.Owner, Encoding: d.Encoding, Collate: d.Collate, CType: d.CType,
				ConnectionLimit: d.ConnectionLimit, Privileges: d.ACL, Extensions: d.Extensions,
			})
		}
		all = append(all, described)
	}
	return all
}
