package ufw

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"gyrum.ai/internal/system/livestate"
)

// ufwExtras has, for one address family, the rules outside ufw's chains that its files add.
type ufwExtras struct {
	// inFiles is spelled as the files are now, and loaded as the kernel listed them after gyrum's last start of ufw.
	inFiles, loaded []Extra
	// scripts is the text of the .init scripts that ufw runs.
	scripts string
	// inputs is the digest of the configuration at that start.
	inputs string
}

func extrasName(family int) string { return ufwUnit + " " + ipTools[family] }

func extrasOf(r Host, saved *Saved, family int) (e ufwExtras, err error) {
	last, err := r.Readback(extrasName(family))
	e.inputs, e.loaded = last.Input, ParseExtras(last.Output)
	if !slices.Contains(saved.Families(), family) {
		return e, err
	}
	for _, name := range []string{"before", "after"} {
		text, unread := r.ReadSettings("/etc/ufw/" + name + []string{"", "6"}[family] + ".rules")
		e.inFiles, err = append(e.inFiles, ParseExtras(string(text))...), cmp.Or(err, unread)
		if s, _, _ := r.Tree().Follow("/etc/ufw/" + name + ".init"); s.Mode&0o111 != 0 {
			text, unread := r.ReadSettings("/etc/ufw/" + name + ".init")
			e.scripts, err = e.scripts+withoutComments(string(text)), cmp.Or(err, unread)
		}
	}
	return e, err
}

// extraChanges describes the extra rules that a start of ufw from a configuration loads or unloads.
func extraChanges(r Host, h *ufwHost, saved *Saved, inputs string) (changes []string, err error) {
	for family, live := range h.live {
		e, err := extrasOf(r, saved, family)
		if err != nil {
			return nil, err
		}
		current := e.inputs == livestate.Digest(inputs)
		for _, rule := range e.loaded {
			if has := slices.Contains(live.Extras, rule); current && !has {
				changes = append(changes, "load "+rule.String())
			} else if !current && has && !slices.ContainsFunc(e.inFiles, rule.Resembles) {
				changes = append(changes, "unload "+rule.String())
			}
		}
		for _, rule := range e.inFiles {
			if !current {
				changes = append(changes, "load "+rule.String())
			}
		}
	}
	return changes, nil
}

// unloadExtras deletes every copy of the extra rules that were loaded last time or are about to be.
func unloadExtras(ctx context.Context, w Writer, h *ufwHost, saved *Saved) error {
	if err := readFilterTables(ctx, w, h); err != nil {
		return err
	}
	for family, live := range h.live {
		e, err := extrasOf(w, saved, family)
		if err != nil {
			return err
		}
		var removal string
		others := slices.DeleteFunc(slices.Clone(live.Extras), func(rule Extra) bool {
			ours := slices.Contains(e.loaded, rule)
			if ours {
				removal += rule.Removal()
			}
			return ours
		})
		if removal != "" {
			if err := restoreFilter(ctx, w, family, removal, "--noflush"); err != nil {
				return err
			}
		}
		// Only iptables can match a rule as a file spells it. A deletion fails once no copy is left.
		for _, rule := range e.inFiles {
			for _, other := range others {
				if other.SameChain(rule) && restoreFilter(ctx, w, family, rule.Removal(), "--noflush") != nil {
					break
				}
			}
		}
	}
	return readFilterTables(ctx, w, h)
}

// recordExtras records the extra rules that a start of ufw has added to those before it.
func recordExtras(w Writer, h *ufwHost, before [2]Live, saved *Saved, inputs string) error {
	for family, live := range h.live {
		e, err := extrasOf(w, saved, family)
		if err != nil {
			return err
		}
		added := slices.DeleteFunc(live.AddedSince(before[family]), func(rule Extra) bool {
			return !slices.ContainsFunc(e.inFiles, rule.SameChain) && !rule.NamedIn(e.scripts)
		})
		if err := w.RecordReadback(extrasName(family), inputs, FormatExtras(added)); err != nil {
			return err
		}
	}
	return nil
}

// revertExtras puts back the tables other than filter after a failed start of ufw.
func revertExtras(ctx context.Context, w Writer, h *ufwHost, before [2]Live) error {
	err := readFilterTables(ctx, w, h)
	for family, live := range before {
		if input := live.Revert(h.live[family]); err == nil && input != "" {
			err = restoreFilter(ctx, w, family, input)
		}
	}
	return err
}

// ufwWarning describes what defeats an enabled ufw without being drift, or returns "".
func ufwWarning(r Host, h *ufwHost) string {
	conf, _ := r.ReadSettings("/etc/nftables.conf")
	if r.IsWanted("sysinit.target", "nftables.service") && strings.Contains(withoutComments(string(conf)), "flush ruleset") {
		return "nftables.service is enabled and flushes ufw's rules; disable it, or remove flush ruleset from /etc/nftables.conf"
	}
	var ports []string
	for _, family := range h.saved.Families() {
		ports = append(ports, h.live[family].Bypassing(h.saved.Rules[family], family, h.own.Policy)...)
	}
	if slices.Sort(ports); len(ports) > 0 {
		return "ports that Docker publishes bypass ufw: " + strings.Join(livestate.Abridged(slices.Compact(ports)), ", ") + "; publish them on 127.0.0.1, filter them in the chain DOCKER-USER, or allow them if they are public"
	}
	return ""
}

// allowedPorts returns the single ports, and the ends of the ranges, that the declared rules open for incoming connections.
func allowedPorts(set Set) (ports []string) {
	for _, d := range set {
		rule := cmp.Or(d.Rules[V4], d.Rules[V6])
		if rule == nil || !d.Present() || rule.Direction != "in" || rule.Port == "any" {
			continue
		}
		if rule.Action == "allow" || rule.Action == "limit" {
			ports = append(ports, strings.FieldsFunc(rule.Port, func(c rune) bool { return c == ',' || c == ':' })...)
		}
	}
	return ports
}
