package ufw

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"gyrum.ai/internal/backend/nftables"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/livestate"
)

// Host is what a query needs of engine/host.
type Host interface {
	nftables.Host
	ListFirewall(ctx context.Context, q nftables.Query) (string, error)
	SSHPorts(ctx context.Context) []string
}

// Writer is what an effect needs.
type Writer interface {
	Host
	livestate.Writer
	RunFirewall(ctx context.Context, input string, argv ...string) error
	EnableUnit(ctx context.Context, id, unit string) error
}

// Reply is the state of a ufw rule or policy.
type Reply struct {
	// Installed is set if ufw is installed.
	Installed bool `json:"installed"`
	// Exists is set if the rule is saved or, for a policy, if ufw is enabled.
	Exists bool `json:"exists"`
	// Previous is the value of the field previous that restores the resource's part of the saved configuration.
	Previous string `json:"previous"`
	// Edits describes what an apply changes in the saved configuration.
	Edits []string `json:"edits"`
	// Loads describes what else it changes in the kernel.
	Loads []string `json:"loads"`
	// Obstacle says why the resource must not be applied.
	Obstacle string `json:"obstacle,omitempty"`
	// Warning says what defeats the policy without being drift.
	Warning string `json:"warning,omitempty"`
	// WarningCode is the reason code of Warning, unless that is the usual one of the type.
	WarningCode string `json:"warning_code,omitempty"`
}

const ufwUnit = "ufw.service"

// ipTools is indexed by the address family.
var ipTools = [2]string{nftables.QueryIPTables, nftables.QueryIP6Tables}

// ufwHost is ufw's declared, saved and loaded state, as one resource sees it.
type ufwHost struct {
	set       Set
	own       *Declared
	installed bool
	saved     *Saved
	live      [2]Live
	dormant   []nftables.Table
}

// Declares reports whether a resource is a rule or the policy of ufw.
func Declares(res *drift.Resource) bool { return res.Traits().Checks(drift.ConflictUFW) }

// Planned returns the saved configuration as it will be after some resources are applied.
func Planned(r Host, acting []*drift.Resource) (*Saved, error) {
	h, err := readSaved(r, "")
	if err != nil {
		return nil, err
	}
	for i, res := range slices.DeleteFunc(slices.Clone(r.Resources()), func(res *drift.Resource) bool { return !Declares(res) }) {
		if slices.Contains(acting, res) {
			h.set.Edit(h.set[i], h.saved)
		}
	}
	return h.saved, nil
}

func readUFW(ctx context.Context, r Host, id string) (*ufwHost, error) {
	h, err := readSaved(r, id)
	switch {
	case err != nil:
		return nil, err
	case h.own == nil:
		return nil, livestate.Misusef("%s does not declare a ufw rule", id)
	case !h.installed:
		return h, nil
	}
	return h, readFilterTables(ctx, r, h)
}

func readSaved(r Host, id string) (h *ufwHost, err error) {
	h = &ufwHost{saved: &Saved{Defaults: "IPV6=yes\n"}}
	for _, res := range r.Resources() {
		if !Declares(res) {
			continue
		}
		d, err := Parse(res.Declared)
		if err != nil {
			return nil, fault.New(fault.Invalid, "%s: %w", res.ID, err)
		}
		if h.set = append(h.set, d); res.ID == id {
			h.own = d
		}
	}
	if h.installed, _, err = r.Tree().Exists(Program); err != nil || !h.installed {
		return h, err
	}
	read := func(p string) string {
		text, failed := r.ReadSettings(p)
		err = cmp.Or(err, failed)
		return string(text)
	}
	h.saved.Defaults, h.saved.Conf = read(DefaultsPath), read(ConfPath)
	for family, p := range RulesPaths {
		damaged := h.saved.ReadRules(family, read(p))
		err = cmp.Or(err, damaged)
	}
	return h, err
}

func readFilterTables(ctx context.Context, r Host, h *ufwHost) error {
	hasNft, _, _ := r.Tree().Exists(nftables.Program) // ufw was found in the same directory
	h.dormant = nil
	for family, tool := range ipTools {
		dump, err := r.ListFirewall(ctx, nftables.Query{Kind: tool})
		var native string
		if err == nil && hasNft && strings.Contains(dump, "(nf_tables)") { // iptables does not show the flags of its table
			native, _, err = r.LoadedRules(ctx, nftables.FilterTables[family])
		}
		if err != nil {
			return err
		}
		if t := nftables.FilterTables[family]; Unlisted(dump) {
			return fault.New(fault.Unavailable, "%s cannot read %s, which has a rule or chain that was added with nft; find it with nft -a list %[2]s, and delete it", tool, t)
		}
		if h.live[family] = ParseLive(dump); strings.HasPrefix(native, "flags dormant") {
			h.dormant = append(h.dormant, nftables.FilterTables[family])
		}
	}
	return nil
}

// framework returns everything in the kernel that concerns ufw, except for the user rules.
func (h *ufwHost) framework() string {
	lines := h.live[V4].Framework()
	for _, line := range h.live[V6].Framework() {
		lines = append(lines, line+" (v6)")
	}
	for _, t := range h.dormant {
		lines = append(lines, "the flag dormant of "+t.String())
	}
	return strings.Join(lines, "\n")
}

func withoutComments(text string) string {
	lines := slices.DeleteFunc(strings.Split(text, "\n"), func(line string) bool {
		line = strings.TrimSpace(line)
		return line == "" || line[0] == '#'
	})
	return strings.Join(lines, "\n") + "\n"
}

// ufwInputs returns the configuration from which ufw builds its framework. foreign says which part of it is neither packaged nor declared.
func ufwInputs(r Host, saved *Saved) (inputs, foreign string, err error) {
	inputs = withoutComments(saved.Defaults)
	for _, name := range []string{"before.rules", "before6.rules", "after.rules", "after6.rules", "before.init", "after.init"} {
		p, original := "/etc/ufw/"+name, "/usr/share/ufw/"+name
		text, err := r.ReadSettings(p)
		packaged, unread := r.ReadSettings(original)
		if err := cmp.Or(err, unread); err != nil {
			return "", "", err
		}
		if s, _, _ := r.Tree().Follow(p); strings.HasSuffix(p, ".init") && s.Mode&0o111 == 0 {
			continue // ufw does not run it
		}
		inputs += withoutComments(string(text))
		if r.Owner(p) == nil && withoutComments(string(text)) != withoutComments(string(packaged)) {
			foreign = p + " was edited and can bypass the declared rules; declare it as a file, or copy it from " + original
		}
	}
	return inputs, foreign, nil
}

// FirstRestart is the step for a running ufw that gyrum has not started with its present configuration.
const FirstRestart = "restart ufw, which drops rules that were added with iptables"

// ufwRestart describes why ufw has to be started, restarted or stopped to run from a configuration. It returns nil if it does not.
func ufwRestart(r Host, h *ufwHost, saved *Saved) ([]string, error) {
	switch started := h.live[V4].Started(); {
	case !saved.Enabled() && started:
		return []string{"stop ufw"}, nil
	case !saved.Enabled():
		return nil, nil
	}
	inputs, _, err := ufwInputs(r, saved)
	last, unread := r.Readback(ufwUnit)
	extras, unlisted := extraChanges(r, h, saved, inputs)
	changes := []string{FirstRestart}
	if !h.live[V4].Started() {
		changes = []string{"start ufw"}
	} else if last.Input == livestate.Digest(inputs) {
		changes = livestate.LineChanges(h.framework(), last.Output)
	}
	return append(changes, extras...), cmp.Or(err, unread, unlisted)
}

func ufwStartsAtBoot(r Host) bool { return r.IsWanted("multi-user.target", ufwUnit) }

// sshLockout returns why a change would close sshd's ports by accident, or "".
func sshLockout(ctx context.Context, r Host, h *ufwHost, before, after *Saved) string {
	if h.own.Previous != "" || !after.Enabled() {
		return ""
	}
	ports := r.SSHPorts(ctx)
	if len(ports) == 0 {
		return ""
	}
	locked := func(s *Saved) bool {
		return !slices.ContainsFunc(ports, func(port string) bool { return !s.Overlooks(port) })
	}
	if !locked(after) || h.own.Policy == "" && locked(before) {
		return ""
	}
	return "this would lock out SSH; declare a rule for port " + ports[0] + " before it, with action: deny if that is intended"
}

// State compares the saved and the loaded configuration with a resource's rule or policy.
func State(ctx context.Context, r Host, res *drift.Resource) (reply Reply, err error) {
	h, err := readUFW(ctx, r, res.ID)
	if err != nil {
		return reply, err
	}
	after := h.saved.Clone()
	reply = Reply{Installed: h.installed, Previous: h.set.Snapshot(h.own, h.saved), Edits: h.set.Edit(h.own, after), Obstacle: h.set.Contradiction(h.own, h.saved)}
	if h.own.Policy == "" {
		reply.Exists, reply.Loads = reply.Previous != "", h.ruleLoads(reply.Edits)
	} else if err := describePolicy(ctx, r, h, after, &reply); err != nil {
		return reply, err
	}
	if reply.Obstacle == "" && len(reply.Edits)+len(reply.Loads) > 0 {
		before := h.saved.Clone() // as the earlier resources will leave it
		for _, d := range h.set[:slices.Index(h.set, h.own)] {
			h.set.Edit(d, before)
		}
		after = before.Clone()
		h.set.Edit(h.own, after)
		reply.Obstacle = sshLockout(ctx, r, h, before, after)
	}
	reply.Edits, reply.Loads = livestate.Abridged(reply.Edits), livestate.Abridged(reply.Loads)
	return reply, err
}

// ruleLoads describes how the kernel differs from a rule that is saved as declared.
func (h *ufwHost) ruleLoads(edits []string) []string {
	if policy := h.set.Policy(); len(edits) > 0 || policy == nil || !policy.Present() || !h.own.Present() {
		return nil
	}
	for _, family := range h.saved.Families() {
		if rule := h.own.Rules[family]; rule != nil && (len(h.dormant) > 0 || !h.live[family].Has(rule, family)) {
			return []string{"load " + rule.String()}
		}
	}
	return nil
}

func describePolicy(ctx context.Context, r Host, h *ufwHost, after *Saved, reply *Reply) (err error) {
	reply.Exists = h.saved.Enabled()
	if reply.Loads, err = ufwRestart(r, h, after); err != nil || !after.Enabled() || !h.installed {
		return err
	}
	if reply.Loads == nil && slices.ContainsFunc(h.saved.Families(), func(f int) bool { return !h.live[f].Runs(h.saved.Rules[f]) }) {
		reply.Loads = []string{"replace the loaded user rules with the saved ones"}
	}
	if !ufwStartsAtBoot(r) {
		reply.Edits = append(reply.Edits, "enable "+ufwUnit)
	}
	_, foreign, err := ufwInputs(r, after)
	if h.own.Previous == "" {
		reply.Obstacle = cmp.Or(reply.Obstacle, foreign)

		warning := nftables.OtherTableWarning(ctx, r, nftables.FilterTables[:], allowedPorts(h.set))
		if !drift.IsProblemCode(warning.Code) {
			warning = cmp.Or(drift.Reason{Text: ufwWarning(r, h)}, warning)
		}
		reply.WarningCode, reply.Warning = warning.Code, warning.Text
	}
	return err
}
