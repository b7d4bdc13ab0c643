package tool

import (
	"os"
	"slices"
	"strings"
)

// StandardPath has the directories with programs, in the order of a Debian root login.
const StandardPath = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

// Path returns the PATH for tools that gyrum itself runs: gyrum's own PATH, followed by the standard directories. dpkg
// refuses to work without the sbin directories, which are often missing in the PATH of a timer or an ordinary user.
func Path() string {
	var dirs []string
	for _, d := range strings.Split(os.Getenv("PATH")+":"+StandardPath, ":") {
		if strings.HasPrefix(d, "/") && !slices.Contains(dirs, d) {
			dirs = append(dirs, d)
		}
	}
	return strings.Join(dirs, ":")
}

// Env returns the environment for a tool whose output gyrum parses. It sets the C locale, so that messages have
// their documented text. From gyrum's own environment it takes only the variables named in keep.
func Env(keep ...string) []string {
	env := []string{"HOME=" + Home(), "LC_ALL=C.UTF-8", "PATH=" + Path()}
	for _, k := range keep {
		if v, ok := os.LookupEnv(k); ok {
			env = append(env, k+"="+v)
		}
	}
	return env
}

// Home returns root's home directory for root, even if HOME has another value, as it can under sudo or in a timer.
func Home() string {
	if h, err := os.UserHomeDir(); err == nil && os.Geteuid() != 0 {
		return h
	}
	return "/root"
}

// pathOf returns the directories of the PATH in env. If PATH occurs twice, the last one counts, as in os/exec.
func pathOf(env []string) []string {
	path := StandardPath
	for _, e := range env {
		if v, ok := strings.CutPrefix(e, "PATH="); ok {
			path = v
		}
	}
	return strings.FieldsFunc(path, func(r rune) bool { return r == ':' })
}
