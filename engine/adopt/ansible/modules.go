package ansible

import (
	"cmp"
	"errors"
	"fmt"
	"gyrum.ai/engine/internal/lazy"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"gyrum.ai/engine/adopt"
)

// modules has a function for each module of Ansible that can be converted.
var modules = map[string]func(*arguments) ([]adopt.Resource, error){
	"apt": packages, "package": packages, "apt_repository": repository,
	"copy": copied, "template": template, "file": file, "lineinfile": line, "blockinfile": block,
	"service": service, "systemd": service, "systemd_service": service,
	"user": user, "group": group, "cron": cron, "command": program, "shell": command,
	"sysctl": sysctl, "authorized_key": key, "get_url": download,
}

// instead says for modules that cannot be converted what to declare.
var instead = map[string]string{
	"apt_key":           "store the key in the role's files, and name it in an apt_source",
	"deb822_repository": "store its key in the role's files, and declare an apt_source",
	"postgresql_db":     "write SQL into a file, and run it with a command",
	"postgresql_user":   "write SQL into a file, and run it with a command",
	"mysql_db":          "write SQL into a file, and run it with a command",
	"mysql_user":        "write SQL into a file, and run it with a command",
	"unarchive":         "declare a download with unpack: true",
	"ufw":               "write /etc/nftables.conf, or declare a command",
	"modprobe":          "write a file in /etc/modules-load.d",
	"pam_limits":        "write a file in /etc/security/limits.d",
	"locale_gen":        "add a line to /etc/locale.gen, and run locale-gen with run_on",
	"mount":             "write a .mount unit",
	"hostname":          "write /etc/hostname, and run hostname -F /etc/hostname with run_on",
	"timezone":          "declare /etc/localtime as a symlink to the zone's file in /usr/share/zoneinfo",
	"debconf":           "declare a command with creates",
	"git":               "install a package, or declare a download",
}

// sysctl declares the line that Ansible writes for a setting of the kernel, and the unit that gives such lines to the kernel.
func sysctl(a *arguments) ([]adopt.Resource, error) {
	a.ignore("reload", "sysctl_set", "ignoreerrors")
	name, value, file, comment := a.text("name", "key"), a.text("value", "val"), a.text("sysctl_file"), ""
	if file == "" {
		file = "/etc/sysctl.conf"
	}
	if file == "/etc/sysctl.conf" && a.text("state") != "absent" { // from Debian 13 on, systemd does not read it
		file = "/etc/sysctl.d/99-zz-" + a.converter.role.Name + ".conf"
		if !slices.ContainsFunc(a.converter.declared(), func(id string) bool { return strings.HasPrefix(id, "line:"+file) }) {
			comment = "Ansible wrote these settings into /etc/sysctl.conf. Remove them there."
		}
	}
	r := adopt.NewResource("line", "path", file)
	r.Comment = comment
	r.Set("key", strings.ReplaceAll(name, "/", "."))
	r.Set("line", name+"="+value)
	r.Set("match", `^\s*`+regexp.QuoteMeta(name)+`\s*=`)
	if a.text("state") == "absent" {
		r.Set("state", "absent")
		return []adopt.Resource{r}, nil // the kernel keeps the value until it starts again
	} else if value == "" || name == "" {
		return nil, errors.New("it has no value")
	} else {
		r.Set("create", "0644")
	}
	load := adopt.NewResource("systemd_unit", "name", "systemd-sysctl.service")
	load.Set("state", "started")
	load.Set("restart_on", []string{"line:" + file + "#*"})
	return []adopt.Resource{r, load}, nil
}

// key declares the keys with which a user can log in.
func key(a *arguments) ([]adopt.Resource, error) {
	a.ignore("manage_dir")
	who, keys, state := a.text("user"), a.text("key"), a.text("state")
	var all []adopt.Resource
	for line := range strings.Lines(keys) {
		line = strings.TrimSpace(line)
		if line == "" || strings.HasPrefix(line, "#") {
			continue
		}
		words := strings.Fields(line)
		if len(words) < 2 || strings.Contains(words[0], ":") {
			return nil, errors.New("its key is not written here")
		}
		r := adopt.NewResource("ssh_key", "user", who)
		name := slug(words[len(words)-1])
		if len(words) == 2 { // it has no comment
			name = fmt.Sprintf("key-%d", len(all)+1)
		}
		r.Set("name", name)
		r.Set("key", line)
		if state == "absent" {
			r.Set("state", "absent")
		}
		all = append(all, r)
	}
	if truth(a.get("exclusive")) || len(all) == 0 {
		return nil, errors.New("declare the whole authorized_keys as a file")
	}
	return all, nil
}

// download declares a file from an address. Without its digest, nothing shows whether the file is the right one.
func download(a *arguments) ([]adopt.Resource, error) {
	a.ignore("force", "timeout", "validate_certs", "backup")
	sum, ok := strings.CutPrefix(a.text("checksum"), "sha256:")
	if !ok || len(sum) != 64 || strings.HasSuffix(a.text("dest"), "/") {
		return nil, errors.New("it has no sha256 of the file; add it, and declare a download")
	}
	r := adopt.NewResource("download", "path", a.text("dest"))
	r.Set("url", a.text("url"))
	r.Set("sha256", strings.ToLower(sum))
	if a.access(&r); a.all["mode"] == nil {
		r.Set("mode", "0644")
	}
	return []adopt.Resource{r}, nil
}

func packages(a *arguments) ([]adopt.Resource, error) {
	a.ignore("update_cache", "cache_valid_time", "force_apt_get", "install_recommends", "allow_unauthenticated", "lock_timeout", "dpkg_options", "use", "allow_downgrade")
	state, purge := a.text("state"), truth(a.get("purge"))
	var all []adopt.Resource
	for _, name := range a.list("name", "pkg", "package") {
		name, version, _ := strings.Cut(name, "=")
		r := adopt.NewResource("package", "name", name)
		switch state {
		case "", "present", "installed":
			setText(&r, "version", version)
		case "latest":
			r.Comment = "Ansible upgraded " + name + " at each run. gyrum only installs it."
		case "absent", "removed":
			r.Set("state", "absent")
			if purge {
				r.Set("purge", true)
			}
		default:
			return nil, fmt.Errorf("its state is %s", state)
		}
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

func repository(a *arguments) ([]adopt.Resource, error) {
	a.ignore("update_cache", "mode")
	repo, name, state := a.text("repo"), a.text("filename"), a.text("state")
	if !strings.HasPrefix(repo, "deb ") && !strings.HasPrefix(repo, "deb-src ") {
		return nil, errors.New("its repository is not a line for sources.list")
	}
	if name == "" {
		return nil, errors.New("its source has no filename; declare it with the type apt_source")
	}
	r := adopt.NewResource("file", "path", "/etc/apt/sources.list.d/"+strings.TrimSuffix(name, ".list")+".list")
	if state == "absent" {
		r.Set("state", "absent")
	} else if err := a.addContent(&r, repo+"\n"); err != nil {
		return nil, err
	}
	return []adopt.Resource{r}, nil
}

// unitName returns the name of a unit with its suffix.
func unitName(name string) string {
	for _, suffix := range []string{".service", ".timer", ".socket", ".path", ".mount", ".automount", ".target", ".slice"} {
		if strings.HasSuffix(name, suffix) {
			return name
		}
	}
	return name + ".service"
}

func service(a *arguments) ([]adopt.Resource, error) {
	a.ignore("daemon_reload", "daemon_reexec", "force", "no_block", "use", "sleep", "pattern")
	name, state, enabled, masked := a.text("name", "service", "unit"), a.text("state"), a.get("enabled"), a.get("masked")
	if name == "" {
		return nil, a.err // only a daemon-reload, which gyrum does by itself
	}
	r := adopt.NewResource("systemd_unit", "name", unitName(name))
	switch state {
	case "restarted", "reloaded":
		r.Set("state", "started")
		r.Comment = "Ansible " + state + " it at each run. Name what it reads in restart_on or reload_on."
	case "started", "stopped":
		r.Set("state", state)
	case "":
	default:
		return nil, fmt.Errorf("its state is %s", state)
	}
	if enabled != nil {
		r.Set("enabled", truth(enabled))
	}
	if masked != nil {
		r.Set("masked", truth(masked))
	}
	if state == "" && enabled == nil && masked == nil {
		return nil, errors.New("it says nothing about the unit")
	}
	return []adopt.Resource{r}, nil
}

func user(a *arguments) ([]adopt.Resource, error) {
	a.ignore("create_home", "createhome", "move_home", "update_password", "force", "remove")
	name, state := a.text("name", "user"), a.text("state")
	r := adopt.NewResource("user", "name", name)
	if state == "absent" {
		if truth(a.get("remove")) {
			r.Comment = "Ansible also removed the home directory."
		}
		a.ignore(slices.Collect(maps.Keys(a.all))...) // in a loop, they are about the others
		r.Set("state", "absent")
		return []adopt.Resource{r}, nil
	}
	if uid, ok := a.get("uid").(int64); ok {
		r.Set("uid", int(uid))
	}
	setText(&r, "group", a.text("group"))
	groups, add := a.list("groups"), truth(a.get("append"))
	if len(groups) > 0 && !add {
		r.Set("groups", groups)
	}
	home := a.text("home")
	setText(&r, "home", home)
	setText(&r, "shell", a.text("shell"))
	setText(&r, "comment", a.text("comment"))
	system := truth(a.get("system"))
	if system {
		r.Set("system", true)
	}
	var all []adopt.Resource
	if add {
		for _, name := range groups {
			m := adopt.NewResource("membership", "user", r.Name())
			m.Set("group", name)
			all = append(all, m)
		}
	}
	made := a.get("create_home", "createhome")
	// Most tasks that say no more are about the user of a package, who has no home folder in /home.
	if len(all) > 0 && len(r.Fields()) == 1 && !truth(made) {
		return all, nil
	}
	all = slices.Insert(all, 0, r)
	if !system && name != "root" && (made == nil || truth(made)) {
		if home == "" {
			home = "/home/" + name
		}
		d := adopt.NewResource("directory", "path", home)
		d.Set("owner", name)
		if own := a.text("group"); own != "" {
			d.Set("group", own)
		} else {
			d.Set("group", name)
		}
		all = append(all, d)
	}
	return all, nil
}

func group(a *arguments) ([]adopt.Resource, error) {
	r := adopt.NewResource("group", "name", a.text("name"))
	if gid, ok := a.get("gid").(int64); ok {
		r.Set("gid", int(gid))
	}
	if truth(a.get("system")) {
		r.Set("system", true)
	}
	if a.text("state") == "absent" {
		r.Set("state", "absent")
	}
	return []adopt.Resource{r}, nil
}

var notInFileNames = lazy.Regexp(`[^A-Za-z0-9_-]+`)

// slug returns a name for a key or a file.
func slug(text string) string {
	name := strings.Trim(notInFileNames().ReplaceAllString(strings.ToLower(text), "-"), "-")
	return cmp.Or(name[:min(len(name), 50)], "x")
}

func cron(a *arguments) ([]adopt.Resource, error) {
	a.ignore("backup")
	name, who, job, special := a.text("name"), a.text("user"), a.text("job"), a.text("special_time")
	file, state, disabled := a.text("cron_file"), a.text("state"), truth(a.get("disabled"))
	when := "@" + special
	if special == "" {
		var times []string
		for _, field := range []string{"minute", "hour", "day", "month", "weekday"} {
			value := a.text(field)
			if value == "" {
				value = "*"
			}
			times = append(times, value)
		}
		when = strings.Join(times, " ")
	}
	if who == "" {
		who = "root"
	}
	if disabled || name == "" || strings.Contains(job, "\n") || state != "absent" && job == "" {
		return nil, errors.New("it is not an ordinary job")
	}
	path := "/etc/cron.d/" + slug(name)
	comment := "Ansible wrote this job into the crontab of " + who + ". Remove it there."
	if file != "" {
		path, comment = "/etc/cron.d/"+strings.TrimPrefix(file, "/etc/cron.d/"), ""
	}
	r := adopt.NewResource("file", "path", path)
	r.Comment = comment
	if state == "absent" {
		r.Set("state", "absent")
	} else if err := a.addContent(&r, "# "+name+"\n"+when+" "+who+" "+job+"\n"); err != nil {
		return nil, err
	}
	return []adopt.Resource{r}, nil
}

// inCommand matches options that stand in the text of a command.
var inCommand = lazy.Regexp(`(?:^|\s)(creates|chdir)=(\S+)`)

// quoted matches what a shell takes as it is, nearly.
var quoted = lazy.Regexp(`'[^']*'|"[^"]*"`)

// program declares a command that Ansible starts without a shell.
func program(a *arguments) ([]adopt.Resource, error) {
	all, err := command(a)
	if err != nil {
		return nil, err
	}
	text := all[0].Text("run")
	if outside := quoted().ReplaceAllString(text, ""); strings.ContainsAny(outside, ";&|<>()*`") {
		if outside != text || strings.Contains(text, `\`) {
			return nil, errors.New("a shell would parse it differently; write run as a list of words")
		}
		words := adopt.NewResource("command", "id", all[0].Name())
		words.Set("run", strings.Fields(text))
		all[0] = all[0].With(words)
	}
	return all, nil
}

func command(a *arguments) ([]adopt.Resource, error) {
	a.ignore("warn", "executable", "_uses_shell")
	run, creates, cwd := a.text("cmd"), a.text("creates"), a.text("chdir")
	for _, option := range inCommand().FindAllStringSubmatch(run, -1) {
		if option[1] == "creates" {
			creates = option[2]
		} else {
			cwd = option[2]
		}
	}
	run = strings.TrimSpace(inCommand().ReplaceAllString(run, ""))
	if creates == "" {
		return nil, errors.New("it has no creates, so nothing shows whether it has to run")
	}
	if !path.IsAbs(creates) {
		if cwd == "" {
			return nil, errors.New("its creates is not an absolute path")
		}
		creates = path.Join(cwd, creates)
	}
	if a.all["executable"] != nil {
		return nil, errors.New("it uses a custom shell")
	}
	if adopt.HasSecret([]byte(run)) {
		return nil, errSecret
	}
	r := adopt.NewResource("command", "id", "command:"+slug(run))
	r.Set("run", run)
	r.Set("creates", creates)
	setText(&r, "cwd", cwd)
	setText(&r, "user", a.text("become_user"))
	return []adopt.Resource{r}, nil
}
