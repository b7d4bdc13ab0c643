package loginpath

import (
	"context"
	"io"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"
	"syscall"
)

// Admission is the set of facts by which a host admits a user and lets that user become root. A change that only adds facts, such as
// another key or another group, cannot lock the user out.
type Admission struct {
	facts   []fact
	account account
	// pam are the files of the PAM services that the login passes.
	pam []string
}

// fact is one statement about a subject, which is a phrase for messages.
type fact struct {
	subject, statement string
}

// account is an entry of the user database.
type account struct {
	name, uid, home, shell string
	groups                 []string
}

// ObserveAdmission returns the present facts about a user. Whatever cannot be read contributes none.
func ObserveAdmission(ctx context.Context, user string, sshd SSHD) Admission {
	var a Admission
	a.add("sshd's settings for this login", sshd.settings)
	a.addAccount(ctx, user)
	a.addKeys(sshd)
	a.pam = pamFiles(readRegular, "sshd", "sudo", "sudo-i")
	if a.account.uid != "0" {
		a.addSudo(ctx)
	}
	return a
}

// Loss returns the subject of the first fact that held before and does not hold now, or "".
func (a Admission) Loss(before Admission) string {
	holds := map[fact]bool{}
	for _, f := range a.facts {
		holds[f] = true
	}
	for _, f := range before.facts {
		if !holds[f] {
			return f.subject
		}
	}
	return ""
}

func (a *Admission) add(subject, statement string) {
	a.facts = append(a.facts, fact{subject, statement})
}

func (a *Admission) addAccount(ctx context.Context, user string) {
	subject := "the account " + user
	entry := observe(ctx, "getent", "passwd", user)
	fields := strings.Split(strings.TrimSpace(entry), ":")
	if len(fields) != 7 {
		return
	}
	groups := observe(ctx, "id", "-G", user)
	a.account = account{name: user, uid: fields[2], home: fields[5], shell: fields[6], groups: strings.Fields(groups)}
	a.add(subject, "entry "+a.account.uid+" "+a.account.home+" "+a.account.shell)
	for _, group := range a.account.groups {
		a.add(subject, "group "+group)
	}
	shadow := observe(ctx, "getent", "shadow", user)
	a.add(subject, "shadow "+shadow)
}

// addSudo adds the rules and the defaults that apply to the user. Their order matters, so together they are one fact.
func (a *Admission) addSudo(ctx context.Context) {
	listing := observe(ctx, "sudo", "-n", "-l", "-U", a.account.name)
	var rules []string
	for line := range strings.Lines(listing) {
		if strings.HasPrefix(line, " ") { // the headings contain the hostname
			rules = append(rules, line)
		}
	}
	a.add("the sudo rules of "+a.account.name, strings.Join(rules, ""))
}

func (a *Admission) addKeys(sshd SSHD) {
	subject := "the keys of " + a.account.name
	tokens := strings.NewReplacer("%%", "%", "%h", a.account.home, "%u", a.account.name, "%U", a.account.uid)
	for _, name := range slices.Concat(sshd.values("authorizedkeysfile"), sshd.values("authorizedprincipalsfile"), sshd.values("trustedusercakeys")) {
		file := tokens.Replace(name)
		if !path.IsAbs(file) {
			file = path.Join(a.account.home, file)
		}
		if !a.account.canUse(file) {
			continue
		}
		for line := range strings.Lines(readRegular(file)) {
			line = strings.TrimSpace(line)
			if line != "" && line[0] != '#' {
				a.add(subject, line)
			}
		}
	}
	for _, file := range sshd.values("revokedkeys") {
		a.add("sshd's revoked keys", readRegular(file))
	}
	for _, file := range sshd.values("hostkey") {
		a.add("sshd's host keys", readRegular(file))
	}
}

// readRegular returns the beginning of a regular file, and "" for anything else. A user may put a pipe in place of a key file.
func readRegular(file string) string {
	const limit = 4 << 20
	f, err := os.OpenFile(file, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return ""
	}
	defer f.Close()
	if info, err := f.Stat(); err != nil || !info.Mode().IsRegular() {
		return ""
	}
	content, _ := io.ReadAll(io.LimitReader(f, limit)) // a part is compared like the whole
	return string(content)
}

// canUse reports whether the modes of a file and of the directories above it let the user read it, and let nobody else replace it.
func (a account) canUse(file string) bool {
	const read, search, writableByOthers = 0o4, 0o1, 0o002
	needed := os.FileMode(read)
	for p := file; p != "/" && p != "."; p = path.Dir(p) {
		info, err := os.Stat(p)
		if err != nil {
			return false
		}
		owner := info.Sys().(*syscall.Stat_t)
		uid := strconv.Itoa(int(owner.Uid))
		granted := info.Mode()
		if uid == a.uid {
			granted >>= 6
		} else if slices.Contains(a.groups, strconv.Itoa(int(owner.Gid))) {
			granted >>= 3
		}
		isDenied := a.uid != "0" && granted&needed == 0
		isUnsafe := info.Mode()&writableByOthers != 0 || (uid != a.uid && uid != "0")
		if isDenied || isUnsafe {
			return false
		}
		needed = search
	}
	return true
}

// opaqueFiles take part in every login, but no program reports their effect.
var opaqueFiles = []string{"/etc/security/*.conf", "/etc/hosts.allow", "/etc/hosts.deny",
	"/etc/nologin", "/etc/nsswitch.conf", "/etc/sudo.conf", "/etc/ssh/sshrc", "~/.ssh/rc", "~/.bashrc", "~/.zshenv", "~/.cshrc"}

// CannotJudge reports whether a file takes part in the login in a way that only a real login shows.
func (a Admission) CannotJudge(file string) bool {
	if slices.Contains(a.pam, file) {
		return true
	}
	if rest, inHome := strings.CutPrefix(file, path.Clean(a.account.home)+"/"); inHome {
		file = "~/" + rest
	}
	return file == a.account.shell || slices.ContainsFunc(opaqueFiles, func(pattern string) bool {
		matches, _ := path.Match(pattern, file) // the patterns are valid
		return matches
	})
}
