package preview

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"os"
	"os/user"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"

	"golang.org/x/sys/unix"

	"gyrum.ai/engine/host"
	"gyrum.ai/engine/host/process"
	"gyrum.ai/internal/format/envfile"
	"gyrum.ai/internal/format/unitfile"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/fsys"
)

// credentials is where a validator finds its unit's credentials in the copy.
const credentials = "/run/gyrum-credentials"

// provide gives a command what systemd would give the programs of its unit: directories, credentials, variables and the working
// directory. Errors are left to the command, which fails if it needs what is missing.
func provide(spec host.CommandSpec) host.CommandSpec {
	units := unitfile.NewFinder(unitfile.Disk())
	for _, s := range servicesRunning(units, spec.Argv) {
		s.makeDirectories()
	}
	if spec.Unit == "" {
		return spec
	}
	s := loadService(units, spec.Unit)
	vars := s.makeDirectories()
	if s.loadCredentials() {
		vars["CREDENTIALS_DIRECTORY"] = credentials
	}
	if spec.AsUnitUser {
		spec.User = s.account(vars)
	}
	if spec.User != nil && spec.MayOpenAll {
		spec.Argv = append(openingAll(spec.User), spec.Argv...)
		spec.User = nil
	}
	for _, assignment := range s.words("Environment") {
		if name, value, ok := strings.Cut(assignment, "="); ok {
			vars[name] = value
		}
	}
	for _, pattern := range s.values("EnvironmentFile") {
		found, _ := filepath.Glob(strings.TrimPrefix(pattern, "-"))
		for _, file := range found {
			maps.Copy(vars, envfile.Read(readRegular(file)).Vars)
		}
	}
	for _, assignment := range spec.Env {
		if standard, ok := strings.CutPrefix(assignment, "PATH="); ok && vars["PATH"] != "" {
			vars["PATH"] += ":" + standard // a validator may use other tools than its service
		}
	}
	for _, name := range slices.Sorted(maps.Keys(vars)) {
		spec.Env = append(spec.Env, name+"="+vars[name]) // the last one counts
	}
	dir := strings.TrimPrefix(s.last("WorkingDirectory"), "-")
	if info, err := os.Stat(dir); err == nil && info.IsDir() {
		spec.Dir = dir
	}
	return spec
}

// openingAll returns the beginning of a command line that runs as a user whom no mode stops. The
// files that it creates belong to that user.
func openingAll(u *host.CommandUser) []string {
	groups := fmt.Sprint(u.GID)
	for _, id := range u.Groups {
		groups += fmt.Sprint(",", id)
	}
	return []string{"setpriv", fmt.Sprint("--reuid=", u.UID), fmt.Sprint("--regid=", u.GID), "--groups=" + groups,
		"--inh-caps=+dac_override", "--ambient-caps=+dac_override", "--"}
}

// inPlace admits one validator at a time, because they share the directory of credentials.
var inPlace sync.Mutex

// InPlace runs a validator on the real files, in an image or on a host that allows no copy.
func InPlace(ctx context.Context, spec host.CommandSpec) (host.CommandOutcome, error) {
	inPlace.Lock()
	defer inPlace.Unlock()

	defer os.RemoveAll(credentials)
	return process.Commands{}.Run(ctx, provide(spec))
}

// readRegular returns the content of a regular file, or nil. A service's user may have put a FIFO or an endless file there.
func readRegular(file string) []byte {
	var text strings.Builder
	real, err := filepath.EvalSymlinks(file)
	if err != nil || (files.Tree{FS: fsys.System("/")}).CopyUnchecked(real, &text) != nil {
		return nil
	}
	return []byte(text.String())
}

// makeDirectories creates the missing directories of a service, and returns the variables that name them.
func (s service) makeDirectories() map[string]string {
	vars := map[string]string{}
	var uid, gid int
	if u, err := s.lookUpUser(); err == nil {
		uid, _ = strconv.Atoi(u.Uid)
		gid, _ = strconv.Atoi(u.Gid)
	}
	if g, err := user.LookupGroup(s.last("Group")); err == nil {
		gid, _ = strconv.Atoi(g.Gid)
	}
	for kind, base := range map[string]string{"Runtime": "/run", "State": "/var/lib", "Cache": "/var/cache", "Logs": "/var/log", "Configuration": "/etc"} {
		mode, _ := strconv.ParseUint(cmp.Or(s.last(kind+"DirectoryMode"), "0755"), 8, 12)
		var dirs []string
		for _, name := range s.words(kind + "Directory") {
			name, _, _ = strings.Cut(name, ":")
			dir := path.Join(base, name)
			dirs = append(dirs, dir)
			if _, err := os.Lstat(dir); err == nil || os.MkdirAll(dir, 0o755) != nil {
				continue
			}
			if kind != "Configuration" {
				_ = os.Chown(dir, uid, gid)
			}
			_ = unix.Chmod(dir, uint32(mode))
		}
		if len(dirs) > 0 {
			vars[strings.ToUpper(kind)+"_DIRECTORY"] = strings.Join(dirs, ":")
		}
	}
	return vars
}

// loadCredentials writes the unencrypted credentials of a service, and reports whether it has any.
func (s service) loadCredentials() bool {
	all := map[string][]byte{}
	for _, setting := range s.values("SetCredential") {
		name, value, _ := strings.Cut(setting, ":")
		all[name] = []byte(value)
	}
	for _, setting := range s.values("LoadCredential") {
		name, file, _ := strings.Cut(setting, ":")
		if !path.IsAbs(file) {
			file = path.Join("/etc/credstore", cmp.Or(file, name))
		}
		if content := readRegular(file); content != nil {
			all[name] = content
		}
	}
	_ = os.RemoveAll(credentials) // those of the previous command
	for name, content := range all {
		_ = os.MkdirAll(credentials, 0o700)
		_ = os.WriteFile(path.Join(credentials, path.Base(name)), content, 0o400)
	}
	return len(all) > 0
}
