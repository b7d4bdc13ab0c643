package ansiblerun

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"gyrum.ai/app/discover"
	"gyrum.ai/app/rehearse/copyjob"
	"gyrum.ai/app/rehearse/hostscan"
	"gyrum.ai/internal/util/lazy"
)

// invocation says how to start Ansible in the copy.
type invocation struct {
	Program, Dir, Limit, Host string
	Python, Args, Env         []string
	// Files are written to copyjob.WorkDir first, by path.
	Files map[string][]byte
}

// settings override the user's configuration: tasks run one at a time, and Ansible leaves no files of its own.
var settings = []string{
	"ANSIBLE_STRATEGY=linear", "ANSIBLE_FORKS=1", "ANSIBLE_STDOUT_CALLBACK=default", "ANSIBLE_NOCOLOR=1", "ANSIBLE_FORCE_COLOR=0",
	"ANSIBLE_NOCOWS=1", "ANSIBLE_VERBOSITY=0", "ANSIBLE_DIFF_ALWAYS=0", "ANSIBLE_CALLBACK_RESULT_FORMAT=json", "ANSIBLE_LOG_PATH=/dev/null",
	"ANSIBLE_CACHE_PLUGIN=memory", "ANSIBLE_RETRY_FILES_ENABLED=0", "ANSIBLE_BECOME_ASK_PASS=0", "ANSIBLE_ASK_PASS=0", "ANSIBLE_ASK_VAULT_PASS=0",
	"ANSIBLE_LOCAL_TEMP=" + copyjob.WorkDir + "/tmp", "PYTHONDONTWRITEBYTECODE=1", "TMPDIR=/tmp", "LC_ALL=C.UTF-8",
}

func newInvocation(o Options) (*invocation, error) {
	dir, err := os.Getwd()
	if err != nil {
		return nil, err
	}
	in := &invocation{Dir: dir, Limit: o.Limit, Host: o.Host, Env: slices.Concat(os.Environ(), o.Env, settings), Files: map[string][]byte{}}
	playbook, err := in.playbook(o.Path)
	if err != nil {
		return nil, err
	}
	var path []string
	for _, variable := range in.Env {
		if dirs, ok := strings.CutPrefix(variable, "PATH="); ok {
			path = filepath.SplitList(dirs)
		}
	}
	for _, dir := range slices.Backward(path) {
		if program, err := exec.LookPath(dir + "/ansible-playbook"); err == nil && filepath.IsAbs(dir) {
			in.Program = program
		}
	}
	if in.Program == "" {
		return nil, errors.New("ansible-playbook is not in PATH; install it with apt-get install ansible-core, or convert without --run")
	}
	for _, dir := range []string{"/usr/sbin", filepath.Dir(lsattrPath)} {
		if !slices.Contains(path, dir) {
			path = slices.Insert(path, 0, dir)
		}
	}
	in.Env = append(in.Env, "PATH="+strings.Join(path, ":"))
	if o.Collections != "" {
		in.Env = append(in.Env, "ANSIBLE_COLLECTIONS_PATH="+o.Collections)
	}
	for _, inventory := range o.Inventories {
		if _, err := os.Stat(inventory); err != nil && !strings.Contains(inventory, ",") {
			return nil, fmt.Errorf("--inventory: %w", err)
		}
		in.Args = append(in.Args, "--inventory", inventory)
	}
	for _, vars := range slices.Concat(o.ExtraVars, []string{"ansible_connection=local"}) {
		in.Args = append(in.Args, "--extra-vars="+vars)
	}
	if o.SkipTags != "" {
		in.Args = append(in.Args, "--skip-tags="+o.SkipTags)
	}
	err = in.addPasswords(o)
	in.Args = append(in.Args, playbook)
	return in, err
}

// playbook returns the path of the playbook. For a role, it adds one.
func (in *invocation) playbook(path string) (string, error) {
	info, err := os.Stat(path)
	if err != nil {
		return "", err
	}
	if path, err = filepath.Abs(path); err != nil || !info.IsDir() {
		return path, err
	}
	if hostscan.ReadEntry(path+"/tasks").Kind == hostscan.Absent && hostscan.ReadEntry(path+"/meta").Kind == hostscan.Absent {
		return "", fmt.Errorf("%s is not a role: it has no tasks directory; name a role or a playbook file", path)
	}
	play, err := json.Marshal([]any{map[string]any{"hosts": "all", "roles": []string{path}}})
	return in.addFile(play), err
}

func (in *invocation) addFile(content []byte) string {
	name := fmt.Sprintf("%s/input-%d", copyjob.WorkDir, len(in.Files))
	in.Files[name] = content
	return name
}

// addPasswords reads password files here, because the copy does not have this process's pipes. Scripts run in the copy.
func (in *invocation) addPasswords(o Options) error {
	if o.Password != nil {
		in.Args = append(in.Args, "--vault-password-file="+in.addFile(o.Password))
	}
	for i, file := range slices.Concat(o.VaultIDs, o.PasswordFiles) {
		flag := "--vault-password-file="
		if label, rest, ok := strings.Cut(file, "@"); ok && i < len(o.VaultIDs) {
			flag, file = "--vault-id="+label+"@", rest
		}
		if info, err := os.Stat(file); err != nil || info.Mode()&0o111 == 0 {
			password, err := os.ReadFile(file)
			if err != nil {
				return fmt.Errorf("read the vault password: %w", err)
			}
			file = in.addFile(password)
		}
		in.Args = append(in.Args, flag+file)
	}
	return nil
}

// gatherFacts asks Ansible for the facts in which a copy differs from the machine, such as addresses and mounts.
// It runs on the machine, and only reads.
func (in *invocation) gatherFacts(ctx context.Context) (err error) {
	if in.Python, err = in.interpreter(); err != nil {
		return err
	}
	var messages strings.Builder
	cmd := exec.CommandContext(ctx, in.Python[0], slices.Concat(in.Python[1:], []string{"-B", "-m", "ansible.modules.setup"})...)
	cmd.Env, cmd.Dir, cmd.Stderr = in.Env, "/", &messages
	cmd.Stdin = strings.NewReader(`{"ANSIBLE_MODULE_ARGS": {"gather_subset": ["!all", "!min", "network", "virtual", "hardware"]}}`)
	facts, err := cmd.Output()
	if err != nil {
		return fmt.Errorf("gather this machine's facts with Ansible: %w: %s%s", err, facts, &messages)
	}
	in.Files[copyjob.WorkDir+"/facts.json"] = facts
	running, err := discover.ThisHost().Reader().RunningServices(ctx)
	in.Files[copyjob.WorkDir+"/running"] = []byte(strings.Join(running, "\n"))
	return err
}

var pythonInVersion = lazy.Regexp(`(?m)^\s*python version = .*\((/.*)\)$`)

// interpreter returns the command line of the Python that has this Ansible.
func (in *invocation) interpreter() ([]string, error) {
	script, _ := os.ReadFile(in.Program) // running it reports the error
	if line, _, _ := strings.Cut(string(script), "\n"); strings.HasPrefix(line, "#!") && strings.Contains(line, "python") {
		return strings.Fields(line[2:]), nil
	}
	cmd := exec.Command(in.Program, "--version") // a wrapper script
	cmd.Env, cmd.Dir = slices.Concat(in.Env, []string{"ANSIBLE_LOCAL_TEMP=/tmp"}), in.Dir
	out, err := cmd.Output()
	if found := pythonInVersion().FindSubmatch(out); found != nil {
		return []string{string(found[1])}, nil
	}
	return nil, errors.Join(fmt.Errorf("%s --version names no Python interpreter; --run needs ansible-core 2.14 or later", in.Program), err)
}
