package download

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

// settings is the part of apt's configuration that concerns downloads.
type settings struct {
	// options has the keys in lower case, because apt ignores case.
	options map[string]string
	logins  []login
	// files has the certificates and keys that options name. They are read while the process is still root.
	files map[string]fileContent
	roots *x509.CertPool
}

type fileContent struct {
	data []byte
	err  error
}

// loadSettings asks apt for its configuration. Without apt, only the environment counts.
func loadSettings(ctx context.Context) (*settings, error) {
	dump, err := exec.CommandContext(ctx, "apt-config", "dump", "--no-empty", "--format", "%f%N%v%n").Output()
	if failed := (*exec.ExitError)(nil); errors.As(err, &failed) {
		return nil, fmt.Errorf("apt-config cannot read the proxy settings: %s", failed.Stderr)
	}
	if err != nil && !errors.Is(err, exec.ErrNotFound) {
		return nil, err
	}
	s := &settings{options: map[string]string{}, files: map[string]fileContent{}}
	for line := range strings.Lines(string(dump)) {
		key, value, _ := strings.Cut(strings.TrimSuffix(line, "\n"), "\t")
		key = strings.ToLower(key)
		s.options[key] = value
		if slices.ContainsFunc([]string{"::cainfo", "::crlfile", "::sslcert", "::sslkey"}, func(name string) bool { return strings.Contains(key, name) }) {
			data, err := os.ReadFile(value)
			s.files[value] = fileContent{data, err}
		}
	}
	if s.roots, err = x509.SystemCertPool(); err != nil || len(dump) == 0 {
		return s, err
	}
	return s, s.loadLogins()
}

func (s *settings) loadLogins() error {
	parts, err := filepath.Glob(filepath.Join(s.path("dir::etc::netrcparts"), "[^.]*.conf"))
	if err != nil {
		return err
	}
	for _, name := range append([]string{s.path("dir::etc::netrc")}, parts...) {
		text, err := os.ReadFile(name)
		if err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, fs.ErrPermission) {
			return err
		}
		s.logins = append(s.logins, parseLogins(string(text))...)
	}
	return nil
}

// path returns an option below Dir. A relative value continues the path of the parent option.
func (s *settings) path(key string) string {
	value, i := s.options[key], strings.LastIndex(key, "::")
	switch {
	case value == "":
		return os.DevNull
	case filepath.IsAbs(value) || i < 0:
		return value
	}
	return filepath.Join(s.path(key[:i]), value)
}

// option returns an option of the transport for a URL. One for its host takes precedence.
func (s *settings) option(u *url.URL, name string) string {
	host := strings.ToLower(u.Hostname())
	return s.first(u, name+"::"+host, host+"::"+name, name)
}

// first returns the first of the options that is set. https inherits those of http.
func (s *settings) first(u *url.URL, names ...string) string {
	for _, name := range names {
		for _, scheme := range []string{u.Scheme, "http"} {
			if value := s.options["acquire::"+scheme+"::"+name]; value != "" {
				return value
			}
		}
	}
	return ""
}

func isOff(value string) bool {
	return slices.Contains([]string{"0", "no", "false", "without", "off", "disable"}, strings.ToLower(value))
}

// login is an entry of apt_auth.conf(5).
type login struct{ machine, user, password string }

func parseLogins(text string) []login {
	var logins []login
	words := strings.Fields(text)
	for i := 0; i+1 < len(words); i++ {
		switch last := len(logins) - 1; {
		case words[i] == "machine":
			logins = append(logins, login{machine: words[i+1]})
		case words[i] == "login" && last >= 0:
			logins[last].user = words[i+1]
		case words[i] == "password" && last >= 0:
			logins[last].password = words[i+1]
		default:
			continue
		}
		i++
	}
	return logins
}

// matches reports whether the entry is for a URL. One that names no scheme is never sent unencrypted.
func (l login) matches(u *url.URL) bool {
	scheme, rest, found := strings.Cut(l.machine, "://")
	if !found {
		scheme, rest = "https", l.machine
	}
	host, prefix, hasPath := strings.Cut(rest, "/")
	return scheme == u.Scheme && (strings.EqualFold(host, u.Host) || !hasPath && strings.EqualFold(host, u.Hostname())) &&
		(prefix == "" || strings.HasPrefix(u.Path, "/"+prefix) || strings.HasPrefix(u.EscapedPath(), "/"+prefix))
}

// credentials returns the user and password for a URL, or nil.
func (s *settings) credentials(u *url.URL) *url.Userinfo {
	if i := slices.IndexFunc(s.logins, func(l login) bool { return l.matches(u) }); i >= 0 && u.User == nil {
		return url.UserPassword(s.logins[i].user, s.logins[i].password)
	}
	return u.User
}
