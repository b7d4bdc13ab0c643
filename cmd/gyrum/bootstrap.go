package main

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"gyrum.ai/app/change"
	"gyrum.ai/app/change/bootstrap"
	"gyrum.ai/app/change/local"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/system/own"
)

// bootstrapFlags are the flags of bootstrap.
type bootstrapFlags struct {
	into   string
	rename bool
	// cloudInit is the host for which to print user-data. The others are for that only.
	cloudInit, repository, key, deb string
}

// bootstrapHost names the variable with the name of the host for bootstrap.
const bootstrapHost = "BOOTSTRAP_HOST_NAME"

// packageWait is how long a bootstrap waits for another program that uses apt. While a new machine boots, cloud-init does.
const packageWait = 30 * time.Minute

func newBootstrapCmd(p *program) *cobra.Command {
	var f bootstrapFlags
	cmd := &cobra.Command{
		Use:   "bootstrap",
		Short: "Fetch a catalog and apply it to a new machine",
		Long: `bootstrap is the first run on a new machine. It fetches the catalog, validates what this
host uses of it, and applies it without asking. --catalog says where the catalog is:

  /srv/catalog                                a directory, used in place
  https://git.example.org/catalog.git#main    a git repository and an optional branch;
                                              its newest commit is fetched, with submodules
  /media/usb/catalog.bundle#main              the same, from a git bundle
  https://example.org/catalog.tar.gz#3f1a…    an archive and an optional SHA-256 digest

The URL must not contain a password, because other users could read it. Put credentials in
/root/.netrc: machine HOST login USER password PASSWORD

The host's name comes from --host, from BOOTSTRAP_HOST_NAME in the environment, or from the
machine. Afterwards the agent, the timer and later commands use the same name and catalog:
bootstrap sets GYRUM_CATALOG in /etc/default/gyrum. If a user other than root can change
the catalog's directory, they use a copy in the directory that --into names.

Each stage leaves a marker in /var/lib/gyrum/bootstrap: fetch.done, validate.done and
apply.done. A marker says what was done, when, by which version and from which catalog.
After a power cut, run the same command again. It uses the catalog that it has fetched,
unless you remove fetch.done.

The Debian package has gyrum-bootstrap.service, which runs this until it succeeds. With
--cloud-init, bootstrap changes nothing. It prints user-data with which a new machine
installs gyrum and starts that unit. In this mode a git URL may contain credentials,
https://USER:PASSWORD@HOST/…, which the machine then keeps in /root/.netrc.

Exit codes: those of apply, except that a remaining problem does not count.`,
		Example: `  sudo gyrum bootstrap --catalog https://git.example.org/catalog.git --host web-1
  gyrum bootstrap --cloud-init web-1 --catalog https://git.example.org/catalog.git \
    --repository http://packages.example.org/gyrum --key gyrum.asc >user-data`,
		Args: noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if f.cloudInit != "" {
				return p.printUserData(&f)
			}
			if f.repository+f.key+f.deb != "" {
				return usage("--repository, --key and --package need --cloud-init")
			}
			return p.bootstrap(cmd, &f)
		},
	}
	flags := cmd.Flags()
	flags.StringVar(&f.into, "into", "/etc/gyrum/catalog", "`DIR` for the fetched catalog")
	flags.BoolVar(&f.rename, "rename", false, renameHelp)
	flags.StringVar(&f.cloudInit, "cloud-init", "", "print user-data for cloud-init on the new machine `HOST`")
	flags.StringVar(&f.repository, "repository", "", "user-data: install gyrum from the apt repository at this `URL`")
	flags.StringVar(&f.key, "key", "", "user-data: the `FILE` with the public key of that repository")
	flags.StringVar(&f.deb, "package", "", "user-data: install the package at this `URL`, which may end with # and its SHA-256 digest")
	_ = cmd.MarkFlagDirname("into")
	return cmd
}

// printUserData prints the user-data for a new machine.
func (p *program) printUserData(f *bootstrapFlags) error {
	if !catalog.IsHostName(f.cloudInit) {
		return usage("--cloud-init %s: a host's name is a DNS name: lower-case letters, digits and inner hyphens, at most 63 between dots", f.cloudInit)
	}
	if err := p.printSeed(bootstrap.Seed{Host: f.cloudInit, Catalog: p.flags.catalog, Repository: f.repository, Package: f.deb}, "--key", f.key); err != nil {
		return err
	}
	if source, err := bootstrap.ParseSource(p.flags.catalog); err == nil && source.Kind == bootstrap.Folder {
		p.say("the new machine needs the catalog in %s; with --catalog URL it fetches one", source.Place)
	}
	return nil
}

// printSeed prints user-data. key is the file with the public key of the repository, and flag the one that names it.
func (p *program) printSeed(seed bootstrap.Seed, flag, key string) error {
	if (seed.Repository == "") != (key == "") {
		return usage("--repository and %s must be used together: apt needs the repository's key", flag)
	}
	if key != "" {
		var err error
		if seed.Key, err = os.ReadFile(key); err != nil {
			return usage("%s: %w", flag, err)
		}
	}
	text, err := seed.UserData()
	if err != nil {
		return usage("%w", err)
	}
	fmt.Fprint(p.out, text)
	return nil
}

// bootstrap runs the stages that are not done yet.
func (p *program) bootstrap(cmd *cobra.Command, f *bootstrapFlags) error {
	if err := p.checkCallersCatalog(cmd); err != nil {
		return err
	}
	source, err := bootstrap.ParseSource(p.flags.catalog)
	if err != nil {
		return usage("--catalog %w", err)
	}
	p.flags.host = cmp.Or(p.flags.host, p.getenv(bootstrapHost))
	name, err := p.hostName()
	if err != nil {
		return err
	}
	// The commands that this run prints name the folder, and not the place where the catalog came from.
	use := func(folder string) { p.flags.catalog = folder }
	into, err := filepath.Abs(f.into)
	if err == nil {
		into, err = own.Gyrum().Resolve(own.Kernel, into)
	}
	if err != nil {
		return fmt.Errorf("--into: the catalog directory is not secure: %w", err)
	}
	var b bootstrap.Bootstrap
	var managesSettings bool
	b = bootstrap.Bootstrap{
		Source: source, Folder: into, Host: name, Version: buildInfo().engine(), StateDir: p.flags.stateDir, System: fsys.System("/"),
		Fetch: source.Fetch, Sync: bootstrap.Sync, Now: time.Now, Say: p.say,
		Validate: func(folder string) (drift.Catalog, error) {
			use(folder)
			e, err := p.openHost(cmd, p.config())
			if err != nil {
				return drift.Catalog{}, err
			}
			defer e.Close()
			managesSettings = slices.ContainsFunc(e.Target().Resources, func(r drift.Resource) bool { return strings.HasSuffix(r.ID, ":"+local.Settings) })
			return e.Catalog(), nil
		},
		Apply: func(folder string) error {
			use(folder)
			a := newApplyFlags(change.Apply)
			a.AutoConfirm, a.PackageWait = true, packageWait
			a.Rename = f.rename
			if err := p.change(cmd, a); err != nil {
				return err
			}
			return p.state().HandOver(cmd.Context(), &b, folder, managesSettings)
		},
	}
	before := [2]string{local.UnitsCatalog(), bootstrap.Applied(local.FS(), b.StateDir).Host}
	if err := b.Run(cmd.Context()); err != nil || !p.state().SharedWithUnits() || before == [2]string{local.UnitsCatalog(), name} {
		return err
	}
	return bootstrap.RestartAgent(cmd.Context())
}
