package undo

import (
	"maps"
	"path"
	"slices"
	"strings"

	"gyrum.ai/engine/host/account"
	"gyrum.ai/internal/effect/access"
	"gyrum.ai/internal/format/passwd"
	"gyrum.ai/internal/format/sshdconfig"
	"gyrum.ai/internal/format/sudoers"
	"gyrum.ai/internal/util/lazy"
	"gyrum.ai/internal/util/subpath"
)

// doors rules out ways to log in by SSH and to become root. Its methods report true for whatever
// they cannot read or do not know.
type doors struct {
	losses
	rules []sudoers.Entry
	// hasOtherAuth is set if PAM may accept something other than a local password.
	hasOtherAuth bool
}

var (
	// authModule matches a line of PAM that authenticates, and usualAuth one that Debian ships.
	authModule = lazy.Regexp(`(?m)^\s*-?auth\s.*`)
	usualAuth  = lazy.Regexp(`pam_(unix|deny|cap|env|rootok|faildelay|faillock|nologin)\.so|required\s+pam_permit\.so`)
	// sudoInclude matches a directive of sudoers that reads other files.
	sudoInclude = lazy.Regexp(`(?m)^\s*[@#]include(?:dir)?\s+(\S+)`)
	// sudoExemption matches the settings by which sudo may ask for no password, or for another one.
	sudoExemption = lazy.Regexp(`(?m)^\s*Defaults.*(authenticate|exempt_group|runaspw|targetpw)`)
	// unresolvedUser matches an entry of a list of users that is no plain name of a
	// user or a group.
	unresolvedUser = lazy.Regexp(`^(ALL$|[#+!]|%[#:])`)
)

// rootGroups are the groups whose members can become root without sudo.
var rootGroups = []string{"docker", "lxd", "incus-admin", "libvirt", "disk"}

// isProvablyClosed reports whether nobody is left who may be able to log in and become root.
func (l losses) isProvablyClosed() bool {
	return l.unknown == nil && !slices.ContainsFunc(l.users, l.readDoors().mayAdminister) && !l.hasOtherAccounts()
}

func (l losses) readDoors() doors {
	d := doors{losses: l, rules: l.sudoRules()}
	for _, service := range []string{"common-auth", "sshd", "sudo", "su"} {
		text, err := l.on.read("/etc/pam.d/" + service)
		isOther := func(line string) bool { return !usualAuth().MatchString(line) }
		if err != nil || slices.ContainsFunc(authModule().FindAllString(string(text), -1), isOther) {
			d.hasOtherAuth = true
		}
	}
	return d
}

// hasOtherAccounts reports whether accounts, groups or sudo rules may come from a
// directory service.
func (l *logins) hasOtherAccounts() bool {
	conf, err := l.on.read("/etc/nsswitch.conf")
	isOther := func(source string) bool { return !slices.Contains([]string{"files", "compat", "systemd"}, source) }
	for _, database := range []string{"passwd", "group", "shadow", "sudoers"} {
		if slices.ContainsFunc(account.SourcesIn(string(conf), database), isOther) {
			return true
		}
	}

	hasRecords := func(dir string) bool {
		names, err := l.on.names(dir)
		return err != nil || len(names) > 0
	}
	return err != nil || hasRecords("/etc/userdb") || hasRecords("/var/lib/systemd/home")
}

func (d doors) mayAdminister(u passwd.User) bool { return d.mayBecomeRoot(u) && d.mayAdmit(u) }

func (d doors) mayBecomeRoot(u passwd.User) bool {
	if u.UID == 0 {
		return true
	}
	if !hasShell(u) {
		return false
	}

	groups := d.remainingGroups(u)
	isInRootGroup := slices.ContainsFunc(groups, func(group string) bool { return slices.Contains(rootGroups, group) })
	maySu := d.rootHasPassword() || d.hasOtherAuth
	return maySu || isInRootGroup || d.on.mayExist("/etc/doas.conf") || d.mayUseSudo(u, groups)
}

// mayUseSudo reports whether any rule may apply to a user. Even one command can lead to a shell.
func (d doors) mayUseSudo(u passwd.User, groups []string) bool {
	programs := []string{"/usr/bin/sudo", "/usr/bin/sudo-rs", "/usr/local/bin/sudo"}
	if !slices.ContainsFunc(programs, d.on.mayExist) {
		return false
	}

	mayAuthenticate := d.mayHavePassword(u)
	for _, text := range d.sudoers {
		mayAuthenticate = mayAuthenticate || sudoExemption().MatchString(text)
		for _, include := range sudoInclude().FindAllStringSubmatch(text, -1) {
			if !sudoers.IsDropIn(path.Join(include[1], "file")) {
				return true
			}
		}
	}

	mayName := func(name string) bool {
		isGroup := slices.ContainsFunc(groups, func(group string) bool { return strings.EqualFold(name, "%"+group) })
		return isGroup || strings.EqualFold(name, u.Name) || unresolvedUser().MatchString(name)
	}
	return slices.ContainsFunc(d.rules, func(e sudoers.Entry) bool {
		return (mayAuthenticate || e.NeedsNoPassword || e.IsAlias) && slices.ContainsFunc(e.Users, mayName)
	})
}

func (d doors) mayHavePassword(u passwd.User) bool {
	return d.hasOtherAuth || d.hasPassword(u) || d.shadow(u.Name).Name == ""
}

// mayAdmit reports whether sshd may open a shell for a user.
func (d doors) mayAdmit(u passwd.User) bool {
	lacksShell := !hasShell(u) || (u.Shell != "" && !d.on.mayExist(u.Shell))
	if d.losesAccount(u) || lacksShell || d.hasExpired(u.Name) || (u.UID != 0 && d.on.mayExist("/etc/nologin")) {
		return false
	}

	config, err := d.sshdFor(u)
	if err != nil || !config.Found {
		return true
	}

	isLocked := config.Always("usepam", "no", "no") && d.shadow(u.Name).Locked()
	mayRunOnlyCommands := u.UID == 0 && config.Always("permitrootlogin", "forced-commands-only", "")
	if isLocked || mayRunOnlyCommands || d.isRefusedBySSHD(u) {
		return false
	}

	methods := d.possibleMethods(u, config)
	isImpossible := func(method string) bool {
		name, _, _ := strings.Cut(method, ":")
		return !methods[name]
	}
	for _, setting := range config.Possible("authenticationmethods", "any") {
		for _, list := range setting.Args {
			if !slices.ContainsFunc(strings.Split(list, ","), isImpossible) {
				return true
			}
		}
	}
	return false
}

// possibleMethods returns the names in AuthenticationMethods that may succeed for a user.
func (d doors) possibleMethods(u passwd.User, config *sshdconfig.Config) map[string]bool {
	mayBe := func(keyword, byDefault string) bool { return !config.Always(keyword, "no", byDefault) }
	isYes := func(s sshdconfig.Setting) bool { return strings.EqualFold(s.Args[0], "yes") }
	mayType := u.UID != 0 || slices.ContainsFunc(config.Possible("permitrootlogin", "prohibit-password"), isYes)
	mayType = mayType && (d.mayHavePassword(u) || mayBe("kerberosauthentication", "no"))
	mayAsk := mayBe("kbdinteractiveauthentication", "yes") && mayBe("challengeresponseauthentication", "yes")

	methods := map[string]bool{
		"publickey":            mayBe("pubkeyauthentication", "yes") && d.mayHaveKey(u, config),
		"password":             mayType && mayBe("passwordauthentication", "yes"),
		"keyboard-interactive": mayType && mayAsk && mayBe("usepam", "no"),
		"gssapi-with-mic":      mayBe("gssapiauthentication", "no"),
		"gssapi-keyex":         mayBe("gssapikeyexchange", "no"),
		"hostbased":            mayBe("hostbasedauthentication", "no"),
	}
	methods["any"] = slices.Contains(slices.Collect(maps.Values(methods)), true)
	methods["none"] = true
	return methods
}

func (d doors) mayHaveKey(u passwd.User, config *sshdconfig.Config) bool {
	var revoked []string
	lists := config.Possible("revokedkeys", "none")
	list := lists[0].Args[0]
	if len(lists) == 1 && path.IsAbs(list) {
		if !d.on.mayExist(list) { // sshd then refuses all keys
			return false
		}
		text, _ := d.on.read(list) // it is then not known to revoke any
		revoked = blobsIn(string(text))
	}

	if !config.Always("authorizedkeyscommand", "none", "none") || !config.Always("trustedusercakeys", "none", "none") {
		return true
	}

	for _, setting := range config.KeyFiles() {
		for _, argument := range setting.Args {
			pattern, _ := sshdconfig.KeyFile(argument, u.Name, u.Home, u.UID)
			files, err := d.on.glob(pattern)
			mayOpen := func(file string) bool { return d.mayHaveKeyIn(u, file, revoked) && d.mayTrust(u, file, config) }
			if err != nil || slices.ContainsFunc(files, mayOpen) {
				return true
			}
		}
	}
	return false
}

func (d doors) mayHaveKeyIn(u passwd.User, file string, revoked []string) bool {
	text, err := d.on.read(file)
	return err != nil || slices.ContainsFunc(strings.Split(string(text), "\n"), func(line string) bool {
		line = strings.TrimSpace(line)
		isRevoked := slices.Contains(revoked, sshdconfig.KeyBlob(line))
		return mayOpenShell(line) && !isRevoked && !d.losesKey(u, storedKey{d.on.realPath(file), line})
	})
}

// mayOpenShell reports whether a line has a key that is not limited to one command.
func mayOpenShell(line string) bool {
	return isKeyLine(strings.Join(strings.Fields(line), " ")) && !forcedCommand().MatchString(strings.TrimSpace(line))
}

// mayTrust reports whether sshd can read a file of keys as its user, and StrictModes accepts it.
func (d doors) mayTrust(u passwd.User, file string, config *sshdconfig.Config) bool {
	reader := access.User{Name: u.Name, UID: u.UID, GIDs: []uint32{u.GID}}
	for _, g := range d.groups {
		if slices.Contains(g.Members, u.Name) {
			reader.GIDs = append(reader.GIDs, g.GID)
		}
	}

	obstacle, err := access.Find(d.on.system, reader, file, access.Read)
	if err == nil && obstacle != nil {
		return false
	}

	_, real, errFile := d.on.tree().Follow(file)
	_, home, errHome := d.on.tree().Follow(u.Home)
	if errFile != nil || errHome != nil || !config.Always("strictmodes", "yes", "yes") {
		return true
	}

	top := "/"
	if subpath.Within(real, home) {
		top = home
	}
	for p := real; !d.isOpenToOthers(u, p); p = path.Dir(p) {
		if p == top {
			return true
		}
	}
	return false
}

// isOpenToOthers reports whether StrictModes is known to reject a path. Debian's sshd accepts that
// a group can write if the user is its only member.
func (d doors) isOpenToOthers(u passwd.User, p string) bool {
	is, _, err := d.on.tree().Follow(p)
	switch {
	case err != nil || !is.Exists:
		return false
	case is.UID != 0 && is.UID != u.UID, is.Mode&0o002 != 0:
		return true
	case is.Mode&0o020 == 0:
		return false
	}

	var members []string
	for _, other := range d.users {
		if other.GID == is.GID {
			members = append(members, other.Name)
		}
	}
	for _, g := range d.groups {
		if g.GID == is.GID {
			members = append(members, g.Members...)
		}
	}
	return !slices.Equal(slices.Compact(members), []string{u.Name})
}
