package ufw

import (
	"errors"
	"slices"
	"strings"
)

// The paths of ufw's program and settings.
const (
	Program      = "/usr/sbin/ufw"
	Init         = "/lib/ufw/ufw-init"
	DefaultsPath = "/etc/default/ufw"
	ConfPath     = "/etc/ufw/ufw.conf"
)

// RulesPaths has the file with the saved rules of each family.
var RulesPaths = [2]string{"/etc/ufw/user.rules", "/etc/ufw/user6.rules"}

// Saved is the configuration that ufw loads at boot.
type Saved struct {
	// Defaults and Conf are the contents of DefaultsPath and ConfPath.
	Defaults, Conf string
	Rules          [2][]Rule
	// head and tail surround the rules in their file.
	head, tail [2]string
}

const rulesBegin, rulesEnd = "### RULES ###\n", "### END RULES ###\n"

// ReadRules parses the rules file of a family. A line that ufw would not have written becomes a rule without an action.
func (s *Saved) ReadRules(family int, text string) error {
	if !strings.Contains("\n"+text, "\n"+rulesBegin) || !strings.Contains(text, "\nCOMMIT") {
		return errors.New(RulesPaths[family] + " is missing or damaged; copy it from /usr/share/ufw/iptables")
	}
	var blocks []string
	frame, inTuple := &s.head[family], false
	for line := range strings.Lines(strings.TrimSuffix(text, "\n") + "\n") {
		switch isRule := strings.HasPrefix(strings.TrimSpace(line), "-"); {
		case strings.HasPrefix(line, tupleMark):
			blocks, inTuple = append(blocks, line), true
		case isRule && inTuple:
			blocks[len(blocks)-1] += line
		case isRule && !isSupport(line):
			blocks = append(blocks, line)
		case line == rulesBegin:
			frame, inTuple = &s.tail[family], false
		case line == rulesEnd, line == "\n":
			inTuple = false
		default:
			*frame, inTuple = *frame+line, false
		}
	}
	for _, block := range blocks {
		s.Rules[family] = append(s.Rules[family], parseRule(block))
	}
	return nil
}

// isSupport reports whether a line is one of those that ufw adds for logging and rate limits.
func isSupport(line string) bool {
	line = strings.Replace(strings.TrimSpace(line), "ufw6-", "ufw-", 1)
	return parseLine(line).logs() || line == "-A ufw-user-limit -j REJECT" || line == "-A ufw-user-limit-accept -j ACCEPT"
}

// RulesText returns the rules file of a family.
func (s *Saved) RulesText(family int) string {
	parts := []string{s.head[family] + rulesBegin}
	for _, r := range s.Rules[family] {
		parts = append(parts, r.Text)
	}
	return strings.Join(append(parts, rulesEnd, s.tail[family]), "\n")
}

// Clone returns a copy that can be edited.
func (s *Saved) Clone() *Saved {
	c := *s
	c.Rules = [2][]Rule{slices.Clone(s.Rules[V4]), slices.Clone(s.Rules[V6])}
	return &c
}

func assignment(line, name string) (string, bool) {
	return strings.CutPrefix(strings.TrimPrefix(strings.TrimSpace(line), "export "), name+"=")
}

// Setting returns the value of a variable. As in ufw's start script, the last assignment counts.
func (s *Saved) Setting(name string) (value string) {
	for line := range strings.Lines(s.Defaults + "\n" + s.Conf) {
		if v, ok := assignment(line, name); ok {
			v, _, _ = strings.Cut(v, " #")
			value = strings.Trim(v, `"' `)
		}
	}
	return value
}

func (s *Saved) set(name, value string) {
	home, wanted := &s.Defaults, name+`="`+value+`"`
	if name == enabled {
		home, wanted = &s.Conf, name+"="+value
	}
	for _, text := range []*string{&s.Defaults, &s.Conf} {
		lines := strings.Split(*text, "\n")
		for i, line := range lines {
			if _, ok := assignment(line, name); ok {
				lines[i] = wanted
			}
		}
		*text = strings.Join(lines, "\n")
	}
	if s.Setting(name) != value {
		*home += "\n" + wanted + "\n"
	}
}

const enabled, incoming, outgoing, routed = "ENABLED", "DEFAULT_INPUT_POLICY", "DEFAULT_OUTPUT_POLICY", "DEFAULT_FORWARD_POLICY"

// managed lists the variables that the policy resource sets.
var managed = []string{enabled, incoming, outgoing, routed}

func (s *Saved) isOn(name string) bool { return s.Setting(name) == "yes" || s.Setting(name) == "YES" }

// Enabled reports whether ufw is configured to start.
func (s *Saved) Enabled() bool { return s.isOn(enabled) }

// Families returns the families whose rules ufw loads.
func (s *Saved) Families() []int {
	if s.isOn("IPV6") {
		return []int{V4, V6}
	}
	return []int{V4}
}

// Overlooks reports whether the firewall closes a TCP port without a rule that names the port.
func (s *Saved) Overlooks(port string) bool {
	if !s.Enabled() {
		return false
	}
	closed := s.Setting(incoming) != "ACCEPT"
	for _, family := range s.Families() {
		traffic := Match{Direction: "in", Proto: "tcp", Port: port, From: anywhere[family], To: anywhere[family]}
		for _, r := range s.Rules[family] {
			if !r.overlaps(traffic) || r.Interface == "lo" {
				continue
			}
			allows, everyone := openness[r.Action] > 0, r.From == traffic.From
			if allows && r.Port != "any" || everyone && r.Port == port {
				return false
			}
			if !allows && everyone {
				closed = true
				break
			}
		}
	}
	return closed
}
