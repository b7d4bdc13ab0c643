package bootstrap

import (
	"bytes"
	"errors"
	"fmt"
	"gyrum.ai/internal/util/lazy"
	"net/url"
	"path/filepath"
	"strings"

	"gopkg.in/yaml.v3"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/internal/util/tool"
)

// Seed is what a new machine needs to bootstrap itself.
type Seed struct {
	// Host is the name of the machine and of its host record.
	Host string
	// Catalog is the source of the catalog. The address of a git repository may have a user and a password.
	Catalog string
	// Invitation lets the machine join a hub, from which it gets its catalog. Catalog is empty then.
	Invitation string
	// Repository is the address of an apt repository with gyrum, and Key its public key.
	Repository string
	Key        []byte
	// Package is the address of gyrum's package, for machines without such a repository. ADDRESS#SHA256 also names its digest.
	Package string
}

// The files of a seed.
const (
	aptFile = "/etc/apt/sources.list.d/gyrum.sources"
	netrc   = "/root/.netrc"
	// settings has the variables of gyrum-bootstrap.service.
	settings = "/etc/gyrum/bootstrap.env"
	// installer installs gyrum and starts the bootstrap. installUnit runs it until it succeeds, and wanted makes each boot start the
	// unit: cloud-init runs its commands only once, also if the power fails while they run.
	installer   = "/etc/gyrum/install"
	installUnit = "/etc/systemd/system/gyrum-install.service"
	wanted      = "/etc/systemd/system/multi-user.target.d/gyrum-install.conf"
)

// The unit waits neither for cloud-init nor the other way round. See gyrum-bootstrap.service.
const unitText = `[Unit]
Description=Install gyrum on this new machine
After=multi-user.target network-online.target
Wants=network-online.target
StartLimitIntervalSec=0

[Service]
Type=exec
ExecStart=/bin/sh -eu ` + installer + `
Restart=on-failure
RestartSec=10
`

type userData struct {
	Hostname string     `yaml:"hostname,omitempty"`
	Files    []seedFile `yaml:"write_files"`
	Commands []string   `yaml:"runcmd"`
}

type seedFile struct {
	Path        string `yaml:"path"`
	Permissions string `yaml:"permissions"`
	Content     string `yaml:"content"`
}

var aptAddress = lazy.Regexp(`^(https?|file):/[!-~]+$`)

// UserData returns the user-data for cloud-init. With it, a new machine installs gyrum and starts gyrum-bootstrap.service.
func (s Seed) UserData() (string, error) {
	data := userData{Hostname: s.Host, Commands: []string{"systemctl daemon-reload", "systemctl start --no-block gyrum-install.service"}}
	add := func(path, permissions, content string) {
		data.Files = append(data.Files, seedFile{path, permissions, content})
	}
	begin := "[ -e /var/lib/gyrum/fleet/membership.json ] || gyrum join " + tool.ShellQuote(s.Invitation) + "\n"
	git := false
	if s.Invitation == "" {
		var err error
		if git, err = s.settings(add); err != nil {
			return "", err
		}
		begin = `rm -f /var/lib/gyrum/bootstrap/apply.done # from the machine that an image was made of
systemctl enable gyrum-bootstrap.service
systemctl start --no-block gyrum-bootstrap.service
`
	}
	steps, err := s.install(add, git)
	if err != nil {
		return "", err
	}
	add(installer, "0700", `export DEBIAN_FRONTEND=noninteractive
export NEEDRESTART_MODE=l # on Ubuntu, needrestart would restart services unasked
dpkg --configure -a # after a power cut
`+steps+begin+`sync
rm `+wanted+" "+installUnit+" "+installer+"\n")
	add(installUnit, "0644", unitText)
	add(wanted, "0644", "[Unit]\nWants=gyrum-install.service\n")
	var b bytes.Buffer
	b.WriteString("#cloud-config\n")
	enc := yaml.NewEncoder(&b)
	enc.SetIndent(2)
	err = enc.Encode(data)
	return b.String(), err
}

// settings adds the files with which gyrum-bootstrap.service finds the catalog. git reports whether it comes from a git repository.
func (s Seed) settings(add func(path, permissions, content string)) (git bool, err error) {
	address, machine, err := takeLogin(s.Catalog)
	if err != nil {
		return false, err
	}
	fetched := remote().MatchString(address)
	if !fetched { // a place on the new machine, which need not exist here
		if address, err = filepath.Abs(address); err != nil {
			return false, err
		}
	}
	from, err := ParseSource(address)
	if err != nil && fetched {
		return false, err
	}
	if machine != "" {
		if from.Kind != Repository {
			return false, errors.New("only a git URL can contain a user and a password")
		}
		add(netrc, "0600", machine)
	}
	add(settings, "0600", "BOOTSTRAP_HOST_NAME="+s.Host+"\nBOOTSTRAP_CATALOG="+unitWord(address)+"\n")
	return from.Kind == Repository, nil
}

// install returns the commands that install gyrum and, if it is needed, git.
func (s Seed) install(add func(path, permissions, content string), git bool) (string, error) {
	install := "apt-get update -q\napt-get -o DPkg::Lock::Timeout=600 install -y -q "
	if git {
		install += "git "
	}
	switch {
	case login().MatchString(s.Repository), login().MatchString(s.Package):
		return "", errors.New("any user on the new machine could read the password in a repository or package URL")
	case s.Repository != "" && s.Package != "":
		return "", errors.New("name either a repository or a package")
	case s.Repository != "":
		source, ok := catalog.FlatAptSource(s.Repository, s.Key)
		if !ok {
			return "", errors.New("the key of the repository is not a public key: name the file gyrum.asc that the repository has")
		}
		if !aptAddress().MatchString(s.Repository) {
			return "", fmt.Errorf("%q is not an apt repository URL: write one such as https://example.org/gyrum", s.Repository)
		}
		add(aptFile, "0644", source)
		return install + "gyrum\n", nil
	case s.Package != "":
		address, digest, _ := strings.Cut(s.Package, "#")
		digest = strings.TrimPrefix(digest, "sha256:")
		if digest != "" && !isSHA().MatchString(digest) || digest == "" && !strings.HasPrefix(address, "https://") {
			return "", fmt.Errorf("%s: name the package with its digest, URL#SHA256", s.Package)
		}
		if digest != "" {
			digest = " SHA256:" + digest
		}
		return "/usr/lib/apt/apt-helper download-file " + tool.ShellQuote(address) + " /run/gyrum.deb" + digest + "\n" + install + "/run/gyrum.deb\n", nil
	case git: // the image has gyrum, and perhaps git too
		return "if ! command -v git; then\n" + install + "\nfi\n", nil
	}
	return "", nil
}

// takeLogin separates the user and the password from an address, and returns them as a line for netrc(5).
func takeLogin(address string) (without, line string, err error) {
	m := login().FindStringSubmatch(address)
	if m == nil {
		return address, "", nil
	}
	without = login().ReplaceAllString(address, "$1")
	user, password, _ := strings.Cut(m[2], ":")
	user, err = url.PathUnescape(user)
	if err == nil {
		password, err = url.PathUnescape(password)
	}
	u, err2 := url.Parse(without)
	if err != nil || err2 != nil || user == "" || password == "" || strings.ContainsAny(user+password, " \t\r\n\"\\") {
		return "", "", fmt.Errorf("%s: the login before the @ has to be USER:PASSWORD, without spaces, quotes and backslashes", without)
	}
	return without, "machine " + u.Hostname() + " login " + user + " password " + password + "\n", nil
}

// unitWord quotes a value for a file that systemd reads as variables.
func unitWord(word string) string {
	return `"` + strings.NewReplacer(`\`, `\\`, `"`, `\"`, "$", `\$`, "`", "\\`").Replace(word) + `"`
}
