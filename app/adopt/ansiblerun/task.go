package ansiblerun

import (
	"cmp"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"gyrum.ai/app/rehearse/hostscan"
	"gyrum.ai/internal/format/crontab"
	"gyrum.ai/internal/system/inventory"
	"gyrum.ai/internal/util/lazy"
	"gyrum.ai/internal/util/subpath"
)

// task is a task or a handler with its final arguments, as record.py describes it.
type task struct {
	Name, Source, Role string
	Module, FullModule string
	Args               map[string]any
	Env                map[string]string
	// User is become_user, and Delegate is delegate_to.
	User, Delegate string
	NoLog          bool
	// Query is set for changed_when: false.
	Query bool
	// RunOnce is set if it runs for only one of several hosts.
	RunOnce bool
	// Conditional is set if its condition uses the result of an earlier task.
	Conditional bool
	// Handler identifies the handler that this task is or belongs to. Disabled is set if its condition is false.
	Handler  string
	Disabled bool
	Notifies []task
}

// outcome is what Ansible reported for one action.
type outcome struct {
	Changed, Failed bool
	// Offline is set if it failed for lack of a network, and Encrypted if its source file is a vault.
	Offline, Encrypted bool
	// Commit is what the module git checked out.
	Commit   string
	Reported []string
}

// step is one execution of a task. A loop has one for each item.
type step struct {
	task
	outcome
	// Named has the paths that the task manages, whether or not it changed them.
	Named []string
	// Files has the new entries of the paths that changed, and Changes what else did.
	Files   map[string]hostscan.Entry
	Changes inventory.Changes
	// Foreign marks the Files that dpkg or a running service wrote. TouchedData is set if they include a service's data.
	Foreign     map[string]bool
	TouchedData bool
	// RebuiltLibraries is set if it ran ldconfig itself.
	RebuiltLibraries bool
	// IfMissing is set if a copy or template ran because stat did not find its destination.
	IfMissing bool
	// Original is the content that one of the entryModules found.
	Original []byte
}

// Modules by what they do. Any other module is converted from its effects alone.
const (
	readingModules = `debug set_fact assert fail setup gather_facts include_vars stat slurp find getent ping pause wait_for wait_for_connection
		group_by add_host set_stats validate_argument_spec meta postgresql_ping`
	packageModules = "apt package dpkg_selections"
	serviceModules = "service systemd systemd_service sysvinit"
	commandModules = "command shell raw"
	// renderingModules write content that comes from the playbook.
	renderingModules = "copy template"
	// fileModules change only the paths that they name.
	fileModules = renderingModules + ` file lineinfile blockinfile replace ini_file assemble unarchive get_url xml htpasswd pam_limits pamd
		authorized_key known_hosts cron cronvar sudoers sysctl`
)

func (t *task) is(modules string) bool { return oneOf(t.Module, modules) }

func (t *task) readsOnly() bool {
	return t.is(readingModules) || strings.HasSuffix(t.Module, "_facts") || strings.HasSuffix(t.Module, "_info") ||
		t.is("uri") && t.arg("dest") == "" && oneOf(strings.ToUpper(cmp.Or(t.arg("method"), "GET")), "GET HEAD")
}

// tempfile matches the random paths that the module tempfile creates.
var tempfile = lazy.Regexp(`/tmp/ansible\.\w{8}`)

var cloudModule = lazy.Regexp(`^(amazon|azure|google|openstack|hetzner|kubernetes|vmware|vultr|linode|ovirt|netbox|digitalocean|cloud)\.`,
	`^community\.(aws|azure|google|digitalocean|vmware|proxmox|dns|hrobot|okd)\.`)

// withheld returns why a task does not run in the copy, or "".
func (t *task) withheld() string {
	switch {
	case t.Delegate != "" && !oneOf(t.Delegate, "localhost 127.0.0.1 ::1") && !t.is("debug set_fact assert fail include_vars"):
		return "delegated to " + t.Delegate + ", so it was not run"
	case cloudModule().MatchString(t.FullModule):
		return "a cloud task, so it was not run"
	case t.is("reboot shutdown modprobe parted filesystem lvg lvol selinux seboolean"):
		return "it needs the real kernel or devices, so it was not run"
	}
	return ""
}

// arg returns the first argument that is set among a name and its aliases.
func (t *task) arg(names ...string) string {
	for _, name := range names {
		if t.Args[name] != nil {
			return scalar(t.Args[name])
		}
	}
	return ""
}

func scalar(value any) string {
	if number, ok := value.(float64); ok {
		return strconv.FormatFloat(number, 'f', -1, 64)
	}
	return fmt.Sprint(value)
}

func (t *task) yes(names ...string) bool {
	return oneOf(strings.ToLower(t.arg(names...)), "true yes on y t 1")
}
func (t *task) no(names ...string) bool { return t.arg(names...) != "" && !t.yes(names...) }

// list returns an argument that is a list, or a string with commas.
func (t *task) list(names ...string) (items []string) {
	for _, name := range names {
		if values, ok := t.Args[name].([]any); ok {
			for _, value := range values {
				items = append(items, scalar(value))
			}
			return items
		}
	}
	return strings.Fields(strings.ReplaceAll(t.arg(names...), ",", " "))
}

func (t *task) unit() string { return t.arg("name", "service", "unit") }

func (t *task) title() string {
	if t.Role == "" {
		return t.Name
	}
	return filepath.Base(t.Role) + " : " + t.Name
}

func (t *task) finding(subject, detail string) Finding {
	return Finding{Subject: subject, Detail: detail, Task: t.title(), Source: t.Source}
}

// namedPaths returns the paths that a step manages, with symlinks resolved as its module does. It runs in the copy.
func (s *step) namedPaths(f inventory.Facts) (named []string) {
	follow := s.is("lineinfile blockinfile replace sysctl") || s.is("file") && !oneOf(s.arg("state"), "link absent") && !s.no("follow")
	for _, path := range s.paths(f) {
		if user, rest, _ := strings.Cut(path, "/"); strings.HasPrefix(user, "~") {
			path = f.Users[cmp.Or(user[1:], s.User, "root")].Home + "/" + rest
		}
		if path = filepath.Clean(path); !filepath.IsAbs(path) || path == "/" || tempfile().MatchString(path) {
			continue
		}
		if real, err := filepath.EvalSymlinks(path); err == nil && follow {
			path = real
		} else if dir, err := filepath.EvalSymlinks(filepath.Dir(path)); err == nil {
			path = filepath.Join(dir, filepath.Base(path))
		}
		named = append(named, path)
		if s.is("file") && s.yes("recurse") {
			_ = filepath.WalkDir(path, func(name string, _ fs.DirEntry, _ error) error {
				named = append(named, name)
				return nil
			})
		}
	}
	slices.Sort(named)
	return slices.Compact(named)
}

func (s *step) paths(f inventory.Facts) []string {
	name := s.arg("name")
	existing := func(patterns ...string) (found []string) {
		for _, p := range patterns {
			matches, _ := filepath.Glob(p)
			found = append(found, matches...)
		}
		return found
	}
	switch s.Module {
	case "cron", "cronvar":
		if file := s.arg("cron_file"); filepath.IsAbs(file) {
			return []string{file}
		} else if file != "" {
			return []string{"/etc/cron.d/" + file}
		}
		return existing(crontab.UserDir + "/" + cmp.Or(s.arg("user"), s.User, "root"))
	case "user":
		if home := f.Users[s.arg("name", "user")].Home; !s.no("create_home", "createhome") && (s.arg("home") != "" || subpath.Within(home, "/home")) {
			return existing(home)
		}
	case "sysctl":
		return existing(cmp.Or(s.arg("sysctl_file"), "/etc/sysctl.conf"))
	case "pam_limits":
		return []string{cmp.Or(s.arg("dest"), "/etc/security/limits.conf")}
	case "pamd":
		return []string{cmp.Or(s.arg("path"), "/etc/pam.d") + "/" + name}
	case "sudoers":
		return []string{cmp.Or(s.arg("sudoers_path"), "/etc/sudoers.d") + "/" + name}
	case "known_hosts":
		return []string{cmp.Or(s.arg("path"), "~/.ssh/known_hosts")}
	case "timezone":
		return existing("/etc/timezone", "/etc/localtime")
	case "hostname":
		return append(existing("/etc/machine-info"), "/etc/hostname")
	case "mount":
		return existing(cmp.Or(s.arg("fstab"), fstab))
	case "authorized_key": // it reports the file only afterwards
		if len(s.Reported) == 0 {
			return existing(cmp.Or(s.arg("path"), f.Users[s.arg("user")].Home+"/.ssh/authorized_keys"))
		}
	case "locale_gen":
		return []string{"/etc/locale.gen"}
	case "alternatives":
		return []string{"/etc/alternatives/" + name}
	case "ufw":
		return existing("/etc/ufw/user*.rules", "/etc/ufw/ufw.conf", "/etc/default/ufw")
	case "apache2_module":
		return append(existing("/etc/apache2/mods-enabled/"+name+".conf"), "/etc/apache2/mods-enabled/"+name+".load")
	case "apt_repository":
		return slices.DeleteFunc(existing("/etc/apt/sources.list", "/etc/apt/sources.list.d/*.list"), func(path string) bool {
			return !strings.Contains(hostscan.ReadText(path), strings.TrimSpace(s.arg("repo")))
		})
	}
	if !s.is(fileModules+" deb822_repository") && !strings.HasPrefix(s.FullModule, "community.crypto.") {
		return nil
	}
	if len(s.Reported) > 0 {
		return s.Reported
	}
	return []string{s.arg("path", "dest", "destfile", "name")}
}
