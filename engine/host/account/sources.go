package account

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/util/lazy"
)

// onDisk lists the NSS modules that need no daemon or server. Several report "unavailable" when they merely have no entries.
var onDisk = []string{"files", "compat", "systemd", "mymachines", "db", "extrausers", "altfiles", "usrfiles", "cache", "cache_oslogin"}

var actionsAndComments = lazy.Regexp(`\[[^]]*\]|#.*`)

// SourcesIn returns the modules that nsswitch.conf(5) lists for a database.
func SourcesIn(conf, database string) (sources []string) {
	for line := range strings.Lines(conf) {
		if name, rest, ok := strings.Cut(line, ":"); ok && strings.TrimSpace(name) == database {
			sources = strings.Fields(actionsAndComments().ReplaceAllString(rest, " "))
		}
	}
	return sources
}

// sources returns the modules of some databases, without those that cannot have accounts because they are not installed or not set up.
func sources(databases ...string) (all []string, err error) {
	conf, err := os.ReadFile("/etc/nsswitch.conf")
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fault.Of(err)
	}
	for _, database := range databases {
		all = append(all, SourcesIn(string(conf), database)...)
	}
	return slices.DeleteFunc(all, func(source string) bool {
		library := "libnss_" + source + ".so.2"
		switch {
		case source == "files":
			return true // Accounts reads them itself
		case source == "systemd":
			return !anyFile("/etc/userdb", "/run/userdb", "/run/host/userdb", "/usr/lib/userdb", "/var/lib/systemd/home")
		case source == "sss" && !anyFile("/etc/sssd/sssd.conf", "/etc/sssd/conf.d/*.conf", "/var/lib/sss/pipes/nss"):
			return true // some distributions list it by default
		}
		return !anyFile("/lib/"+library, "/lib64/"+library, "/lib/*-linux-*/"+library, "/usr/lib/"+library, "/usr/lib/*-linux-*/"+library, "/usr/local/lib/"+library)
	}), nil
}

// anyFile reports whether one of the patterns matches a file, or names one that may exist but is hidden from this user.
func anyFile(patterns ...string) bool {
	return slices.ContainsFunc(patterns, func(pattern string) bool {
		found, _ := filepath.Glob(pattern)
		_, err := os.Lstat(pattern)
		return len(found) > 0 || errors.Is(err, fs.ErrPermission)
	})
}

// checkAnswering returns an error if one of the sources does not answer. getent's exit status does not tell that from a missing entry.
// So it looks up root with the source placed before the files, and with orders to stop if the source is unavailable.
func checkAnswering(ctx context.Context, database string, sources []string) error {
	for _, source := range sources {
		if slices.Contains(onDisk, source) {
			continue
		}
		_, found, err := getent(ctx, database, "root", "-s", database+":"+source+" [UNAVAIL=return TRYAGAIN=return] files")
		if err != nil {
			return err
		}
		if !found {
			return fault.New(fault.Unavailable, "the %s source %s does not answer: restore it, or remove it from /etc/nsswitch.conf", database, source)
		}
	}
	if slices.Contains(sources, "sss") {
		return checkSSSDOnline(ctx, sssdDomains(ctx))
	}
	return nil
}

// Initgroups returns the gids that NSS gives a user, or none if /etc/group is the only source.
func Initgroups(ctx context.Context, user string) (gids []uint32, err error) {
	others, err := sources("group", "initgroups")
	if err != nil || len(others) == 0 {
		return nil, err
	}
	line, _, err := getent(ctx, "initgroups", user)
	if err != nil {
		return nil, err
	}
	for _, word := range strings.Fields(strings.TrimPrefix(line, user)) {
		if gid, err := strconv.ParseUint(word, 10, 32); err == nil {
			gids = append(gids, uint32(gid))
		}
	}
	return gids, checkAnswering(ctx, "group", others)
}

// OtherGroups implements host.GroupSources.
func (a *Accounts) OtherGroups(user string) ([]uint32, error) {
	if a.Initgroups == nil {
		return nil, nil
	}
	return a.Initgroups(context.Background(), user)
}
