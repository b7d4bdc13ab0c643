package sysctl

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"gyrum.ai/internal/backend/ufw"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/manifest/declares"
	"gyrum.ai/internal/system/livestate"
)

// bootOrder says how the side effects of other parameters affect one at boot.
type bootOrder struct {
	// resets is set if they change its value.
	resets bool
	// text is the content for gyrum's file, and obstacle says why even that does not prevent it.
	text, obstacle string
}

// loadedAtBoot returns those of the late files that a boot loads: ufw's, if that is enabled.
func loadedAtBoot(r Settings, late []File) []File {
	if conf, _ := r.ReadSettings(ufw.ConfPath); !(&ufw.Saved{Conf: string(conf)}).Enabled() {
		return nil
	}
	return late[1:] // /etc/sysctl.conf counts at boot only through a link in sysctl.d
}

// BootMissesConf reports whether no boot reads ConfPath, and it has a setting that the files of a
// boot do not repeat.
func BootMissesConf(r Settings) (bool, error) {
	boot, late, err := readFiles(r)
	if err != nil {
		return false, err
	}

	conf := late[0]
	loaded := slices.Concat(boot, loadedAtBoot(r, late))
	if slices.ContainsFunc(loaded, func(f File) bool { return f.Text == conf.Text }) { // as through a link
		return false, nil
	}

	for line := range strings.Lines(conf.Text) {
		s := parse(line)
		if !s.assigns {
			continue
		}
		wanted, _ := Winner([]File{conf}, s.key)
		atBoot, from := Winner(loaded, s.key)
		if from == "" || !Equal(wanted, atBoot) {
			return true, nil
		}
	}
	return false, nil
}

func bootOrderOf(r livestate.Host, p parameter, boot, late []File) (o bootOrder) {
	late = loadedAtBoot(r, late)
	if o = p.orderIn(boot, late); !o.resets && o.obstacle == "" {
		return o
	}
	// The resources of the other parameters may remove the cause.
	boot, late = slices.Clone(boot), slices.Clone(late)
	for _, other := range parameters(r) {
		i := slices.IndexFunc(boot, func(f File) bool { return f.Path == declares.FormerIPForwardFile })
		if i >= 0 && other.name == declares.IPForward {
			moved := File{Path: other.file, Text: boot[i].Text}
			boot = With(slices.Delete(boot, i, i+1), moved)
		}
		for i, f := range boot {
			if path.Base(f.Path) > path.Base(other.file) {
				boot[i].Text = other.edit(f.Text)
			}
		}
		for i, f := range late {
			late[i].Text = other.edit(f.Text)
		}
	}
	return p.orderIn(boot, late)
}

func (p parameter) orderIn(boot, late []File) (o bootOrder) {
	by, _ := ResetBy(p.key, p.value, boot, late)
	o.resets = by != ""
	// systemd writes a repeated value at its first position, unless a line cancels that one.
	for _, cancel := range []string{"", "-" + p.name + "\n"} {
		o.text = "# Managed by gyrum.\n" + cancel + p.name + " = " + p.value + "\n"
		by, from := ResetBy(p.key, p.value, With(boot, File{Path: p.file, Text: o.text}), late)
		if by == "" {
			return bootOrder{resets: o.resets, text: o.text}
		}
		o.obstacle = "at boot, " + from + " sets " + by + " later, which resets this parameter; set that one in a file that sorts before " + p.file
	}
	return o
}

// parameters returns the parameters that are declared present.
func parameters(r livestate.Host) (all []parameter) {
	for _, res := range r.Resources() {
		if !res.Traits().Checks(drift.ConflictSysctl) {
			continue
		}
		if p, err := parameterOf(r, res); err == nil && p.present { // its own resource reports the error
			all = append(all, p)
		}
	}
	return all
}

// formerFileResets reports whether the former file of ip_forward resets a declared parameter at
// boot.
func formerFileResets(r livestate.Host, boot []File) bool {
	return slices.ContainsFunc(parameters(r), func(p parameter) bool {
		_, from := ResetBy(p.key, p.value, boot)
		return from == declares.FormerIPForwardFile
	})
}

// bootWarning returns why a parameter may lose its value at boot for a reason outside sysctl.d, or "".
func bootWarning(r livestate.Host, p parameter) (string, error) {
	if value, sets := Apport[p.key]; sets && !strings.HasPrefix(p.value, value) && !r.IsMasked("apport.service") {
		links, err := r.Glob("/etc/rc[2-5].d/S*apport")
		if err != nil || len(links) > 0 || r.IsWanted("multi-user.target", "apport.service") {
			return "apport sets it to " + value + " after each boot; declare apport.service with masked: true", err
		}
	}
	module := Module(p.key)
	if module == "" {
		return "", nil
	}
	if s, _ := r.Tree().StatUnchecked("/sys/module/" + module + "/initstate"); !s.Exists { // it is built in, or the parameter is missing
		return "", nil
	}
	for _, dir := range Dirs {
		lists, err := r.Glob(strings.Replace(dir, "sysctl.d", "modules-load.d", 1) + "/*.conf")
		for _, list := range lists {
			text, unread := r.ReadSettings(list)
			if err = cmp.Or(err, unread); Loads(string(text), module) {
				return "", nil
			}
		}
		if err != nil {
			return "", err
		}
	}
	return "at boot it is set only if the module " + module + " is loaded by then; declare it as a kernel_module", nil
}
