package ansible

import (
	"cmp"
	"errors"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	"gyrum.ai/app/discover"
	"gyrum.ai/internal/util/lazy"
)

// modules has a function for each module of Ansible that can be converted.
var modules = map[string]func(*arguments) ([]discover.Resource, error){
	"apt": packages, "package": packages, "apt_repository": repository,
	"copy": copied, "template": template, "file": file, "lineinfile": line, "blockinfile": block,
	"service": service, "systemd": service, "systemd_service": service,
	"user": user, "group": group, "cron": cron, "command": guarded(program), "shell": guarded(shell),
	"sysctl": sysctl, "authorized_key": key, "get_url": download,
}

// instead says for modules that cannot be converted what to declare.
var instead = map[string]string{
	"apt_key":               "store the key in the role's files, and name it in an apt_source",
	"deb822_repository":     "store its key in the role's files, and declare an apt_source",
	"postgresql_db":         "declare a postgres_database",
	"postgresql_ext":        "list it in the extensions of a postgres_database",
	"postgresql_user":       "declare a postgres_role",
	"postgresql_membership": "list the group in member_of of a postgres_role",
	"postgresql_privs":      "declare a postgres_grant",
	"mysql_db":              "declare a mysql_database",
	"mysql_user":            "declare a mysql_user",
	"unarchive":             "declare a download with unpack: true",
	"ufw":                   "declare a ufw_rule for each rule",
	"iptables":              "declare an nftables_table",
	"ini_file":              "declare a setting",
	"docker_compose":        "declare its files, and a compose",
	"docker_compose_v2":     "declare its files, and a compose",
	"modprobe":              "declare a kernel_module",
	"pam_limits":            "write a file in /etc/security/limits.d",
	"locale_gen":            "declare a locale",
	"mount":                 "declare a mount",
	"hostname":              "declare a hostname",
	"timezone":              "declare a timezone",
	"debconf":               "declare a debconf",
	"acl":                   "declare an acl",
	"git":                   "declare the checkout with the type git",
}

// sysctl declares the line that Ansible writes for a setting of the kernel, and the unit that gives such lines to the kernel.
func sysctl(a *arguments) ([]discover.Resource, error) {
	a.ignore("sysctl_set") // reloading sets the value too
	a.only(true, "reload")
	a.only(false, "ignoreerrors")
	name, value, file := strings.TrimSpace(a.text("name", "key")), strings.TrimSpace(a.text("value", "val")), a.text("sysctl_file")
	if on, err := boolean(value); err == nil {
		value = map[bool]string{true: "1", false: "0"}[on]
	}
	if file == "" {
		file = "/etc/sysctl.conf"
	}
	if file == "/etc/sysctl.conf" && !a.absent() { // from Debian 13 on, systemd does not read it
		file = "/etc/sysctl.d/99-zz-" + a.converter.role.Name + ".conf"
		if !slices.ContainsFunc(a.converter.declared(), func(id string) bool { return strings.HasPrefix(id, "line:"+file) }) {
			a.partly("the location: Ansible writes these settings to /etc/sysctl.conf; remove them there. The type sysctl also checks the live value")
		}
	}
	r := discover.NewResource("line", "path", file)
	r.Set("key", strings.ReplaceAll(name, "/", "."))
	r.Set("line", name+"="+value)
	r.Set("match", `^\s*`+regexp.QuoteMeta(name)+`\s*=`)
	if a.absent() {
		r.Set("state", "absent")
		return []discover.Resource{r}, nil // the kernel keeps the value until it starts again
	} else if value == "" || name == "" {
		return nil, errors.New("it has no value")
	} else {
		r.Set("create", "0644")
	}
	if path.Dir(file) != "/etc/sysctl.d" || path.Ext(file) != ".conf" {
		return nil, errors.New("its sysctl_file is not /etc/sysctl.d/*.conf; use the type sysctl")
	}
	load := discover.NewResource("systemd_unit", "name", "systemd-sysctl.service")
	load.Set("state", "started")
	load.Set("restart_on", []string{"line:" + file + "#*"})
	return []discover.Resource{r, load}, nil
}

// key declares the keys with which a user can log in.
func key(a *arguments) ([]discover.Resource, error) {
	a.only(true, "manage_dir")
	who, keys := a.text("user"), a.text("key")
	var all []discover.Resource
	for line := range strings.Lines(keys) {
		line = strings.TrimSpace(line)
		if line == "" || strings.HasPrefix(line, "#") {
			continue
		}
		words := strings.Fields(line)
		if len(words) < 2 || strings.Contains(words[0], ":") {
			return nil, errors.New("its key is not written here")
		}
		r := discover.NewResource("ssh_key", "user", who)
		name := slug(words[len(words)-1])
		if len(words) == 2 { // it has no comment
			name = fmt.Sprintf("key-%d", len(all)+1)
		}
		r.Set("name", name)
		r.Set("key", line)
		if a.absent() {
			r.Set("state", "absent")
		}
		all = append(all, r)
	}
	if a.flag(false, "exclusive") || len(all) == 0 {
		return nil, errors.New("declare the whole authorized_keys as a file")
	}
	return all, nil
}

// download declares a file from an address. Without its digest, nothing shows whether the file is the right one.
func download(a *arguments) ([]discover.Resource, error) {
	a.ignore("force", "timeout", "backup")
	a.only(true, "validate_certs")
	if a.intoDirectory() {
		return nil, errors.New("its dest is a directory, so the server chooses the file name")
	}
	sum, ok := strings.CutPrefix(a.text("checksum"), "sha256:")
	if !ok || len(sum) != 64 {
		return nil, errors.New("it has no sha256 of the file; add it, and declare a download")
	}
	r := discover.NewResource("download", "path", a.path("dest"))
	r.Set("url", a.text("url"))
	r.Set("sha256", strings.ToLower(sum))
	r.Set("mode", "0644")
	if a.access(&r); slices.ContainsFunc(accessFields, func(field string) bool { return a.get(field) == nil }) {
		a.partly("an omitted mode, owner or group: Ansible keeps that of an existing file; this resource sets 0644 and root")
	}
	return []discover.Resource{r}, nil
}

func packages(a *arguments) ([]discover.Resource, error) {
	a.ignore("update_cache", "cache_valid_time", "force_apt_get", "lock_timeout", "allow_downgrade")
	a.only(false, "allow_unauthenticated", "autoremove", "force", "only_upgrade")
	if a.all["default_release"] == "" {
		a.ignore("default_release")
	}
	recommends := a.flag(true, "install_recommends")
	state, purge := a.text("state"), a.flag(false, "purge")
	var all []discover.Resource
	for _, name := range a.list("name", "pkg", "package") {
		name, version, _ := strings.Cut(name, "=")
		r := discover.NewResource("package", "name", name)
		switch state {
		case "", "present", "installed":
			setText(&r, "version", version)
		case "latest":
			a.partly("the upgrade: state: latest upgrades at each run; gyrum only installs")
		case "absent", "removed":
			r.Set("state", "absent")
			if purge {
				r.Set("purge", true)
			}
		default:
			return nil, fmt.Errorf("its state is %s", state)
		}
		if a.get("install_recommends") != nil && r.Value("state") == nil {
			r.Set("recommends", recommends)
		}
		if version != "" && r.Value("version") == nil {
			return nil, fmt.Errorf("it combines a version with state: %s", state)
		}
		a.converter.play.packages = append(a.converter.play.packages, name)
		if strings.Contains(version, "*") {
			return nil, fmt.Errorf("%s is a pattern, and not the version of a package", version)
		}
		if strings.ContainsAny(name+version, "*/: ") && !strings.Contains(version, ":") || name == "" {
			return nil, fmt.Errorf("%q is not a package name", name)
		}
		all = append(all, r)
	}
	return all, nil
}

// unitName returns the name of a unit with its suffix.
func unitName(name string) string {
	for _, suffix := range []string{".service", ".timer", ".socket", ".path", ".mount", ".automount", ".target", ".slice", ".swap", ".scope", ".device"} {
		if strings.HasSuffix(name, suffix) {
			return name
		}
	}
	return name + ".service"
}

func service(a *arguments) ([]discover.Resource, error) {
	a.ignore("daemon_reload", "no_block", "sleep") // Ansible ignores sleep under systemd
	a.only(false, "daemon_reexec", "force")
	name, state, enabled, masked := a.text("name", "service", "unit"), a.text("state"), a.get("enabled"), a.get("masked")
	if name == "" {
		return nil, a.err // only a daemon-reload, which gyrum does by itself
	}
	r := discover.NewResource("systemd_unit", "name", unitName(name))
	switch state {
	case "restarted", "reloaded":
		r.Set("state", "started")
		a.partly("state: " + state + ", which acts at each run; name its inputs in restart_on or reload_on")
	case "started", "stopped":
		r.Set("state", state)
	case "":
	default:
		return nil, fmt.Errorf("its state is %s", state)
	}
	if enabled != nil {
		r.Set("enabled", a.flag(false, "enabled"))
	}
	if masked != nil {
		r.Set("masked", a.flag(false, "masked"))
	}
	if state == "" && enabled == nil && masked == nil {
		return nil, errors.New("it says nothing about the unit")
	}
	return []discover.Resource{r}, nil
}

var notInFileNames = lazy.Regexp(`[^A-Za-z0-9_-]+`)

// slug returns a name for a key or a file.
func slug(text string) string {
	name := strings.Trim(notInFileNames().ReplaceAllString(strings.ToLower(text), "-"), "-")
	return cmp.Or(name[:min(len(name), 50)], "x")
}

// sharedLine declares a line in a file that may hold other entries.
func sharedLine(file, key, text string) discover.Resource {
	r := discover.NewResource("line", "path", file)
	r.Set("key", slug(key))
	r.Set("line", text)
	r.Set("create", "0644")
	return r
}

func repository(a *arguments) ([]discover.Resource, error) {
	a.ignore("update_cache")
	repo, name := strings.Join(strings.Fields(a.text("repo")), " "), a.text("filename")
	switch {
	case a.absent():
		return nil, errors.New("it removes one entry from whichever file has it; declare an absent line")
	case !strings.HasPrefix(repo, "deb ") && !strings.HasPrefix(repo, "deb-src ") || strings.Contains(repo, "#"):
		return nil, errors.New("its repository is not a plain line for sources.list")
	case name == "" || strings.Contains(name, "/"):
		return nil, errors.New("its source has no plain filename; declare it with the type apt_source")
	case discover.HasSecret([]byte(repo)):
		return nil, errSecret
	}
	return []discover.Resource{sharedLine("/etc/apt/sources.list.d/"+name+".list", repo, repo)}, nil
}

func cron(a *arguments) ([]discover.Resource, error) {
	a.ignore("backup")
	a.only(false, "disabled", "env")
	name, who, job, file := a.text("name"), cmp.Or(a.text("user"), "root"), strings.Trim(a.text("job", "value"), "\r\n"), a.text("cron_file")
	when := []string{"@" + a.text("special_time")}
	if when[0] == "@" {
		when = nil
		for _, field := range []string{"minute", "hour", "day", "month", "weekday"} {
			when = append(when, cmp.Or(a.text(field), "*"))
		}
	}
	switch {
	case a.absent():
		return nil, errors.New("it removes one job by its name; declare an absent line")
	case name == "" || job == "" || strings.Contains(job, "\n"):
		return nil, errors.New("it is not an ordinary job")
	case discover.HasSecret([]byte(job)):
		return nil, errSecret
	case file == "":
		file = slug(name)
		a.partly("the location: Ansible writes this job to the crontab of " + who + "; remove it there")
	default:
		a.partly("the name: Ansible replaces an older job of the same name; gyrum only adds this line")
	}
	return []discover.Resource{sharedLine(under("/etc/cron.d", file), name, strings.Join(append(when, who, job), " "))}, nil
}
