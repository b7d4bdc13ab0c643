package loginpath

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"strings"
)

// KernelRules is a copy of the kernel's firewall for one IP version. Loading a restored file need not bring it back: an empty file
// removes no rule, and a command may have added rules that no file has.
type KernelRules struct {
	// Iptables is the output of iptables-save, and Nftables that of nft list ruleset.
	Iptables string `json:"iptables,omitempty"`
	Nftables string `json:"nftables,omitempty"`
	// Gap is why the copy may lack rules, or "". Such a copy would delete the tables that it lacks, so it is not used.
	Gap string `json:"gap,omitempty"`
}

// CopyKernelRules returns the present rules. A tool that is missing or fails contributes none.
func CopyKernelRules(ctx context.Context, c Connection) KernelRules {
	if !c.Known() {
		return KernelRules{}
	}
	var rules KernelRules
	var gaps Gaps
	rules.Iptables = observe(gaps.Watch(ctx), c.iptables().Save)
	rules.Nftables = observe(gaps.Watch(ctx), "nft", "list", "ruleset")
	if err := gaps.Err(); err != nil {
		rules.Gap = err.Error()
	}
	return rules
}

// Restore loads the copy of each table that treats the connection differently than before, and returns the names of these tables.
// Other tables, such as those of Docker or fail2ban, stay as they are.
func (k KernelRules) Restore(ctx context.Context, c Connection, before Carrier) (tables []string, err error) {
	for _, table := range changedTables(before.Rules, ObserveCarrier(ctx, c).Rules) {
		var failed error
		if k.Gap != "" {
			failed = errors.New("it was not copied before the change: " + k.Gap)
		} else if isNftables := strings.Contains(table, " "); isNftables {
			_, failed = outputFor(ctx, k.nftablesScript(table), "nft", "-f", "-")
		} else {
			present := observe(ctx, c.iptables().Save, "-t", table) // without it, the policies stay
			_, failed = outputFor(ctx, k.iptablesScript(table, present), c.iptables().Restore)
		}
		if failed != nil {
			err = errors.Join(err, fmt.Errorf("cannot restore the firewall's table %s: %w", table, failed))
			continue
		}
		tables = append(tables, table)
	}
	return tables, err
}

// DeleteOrphans deletes the tables that a change has added to the connection's way, if its undo has removed the program that could list
// and restore them. before and after are the carriers around that change. It returns the names of the deleted tables.
func (k KernelRules) DeleteOrphans(ctx context.Context, c Connection, before, after Carrier) (tables []string, err error) {
	_, withoutIptables := output(ctx, c.iptables().Save)
	_, withoutNft := output(ctx, "nft", "list", "tables")
	if k.Gap != "" || isGap(withoutIptables) || isGap(withoutNft) { // nothing shows that a table is new, or that its program is gone
		return nil, nil
	}
	for _, table := range changedTables(before.Rules, after.Rules) {
		family, name, isNftables := strings.Cut(table, " ")
		isOrphan := withoutNft != nil && section(k.Nftables, "table "+table+" {", "}") == ""
		if !isNftables {
			family, name = c.iptables().Family, table
			isOrphan = withoutIptables != nil && section(k.Iptables, "*"+table, "COMMIT") == "" && withoutNft != nil
		}
		if !isOrphan {
			continue
		}
		failed := deleteTable(family, name)
		if failed == nil {
			tables = append(tables, table)
		} else if !errors.Is(failed, fs.ErrNotExist) {
			err = errors.Join(err, fmt.Errorf("cannot delete the firewall's table %s: %w", table, failed))
		}
	}
	return tables, err
}

// changedTables returns the tables with an obstacle that only one of two lists has. The name of a table of nftables includes its family.
func changedTables(before, now []string) []string {
	changed := map[string]bool{}
	for _, obstacle := range slices.Concat(before, now) {
		if slices.Contains(before, obstacle) && slices.Contains(now, obstacle) {
			continue
		}
		chainKey, _, _ := strings.Cut(obstacle, ", ")
		if end := strings.LastIndex(chainKey, " "); end > 0 {
			changed[chainKey[:end]] = true
		}
	}
	return slices.Sorted(maps.Keys(changed))
}

// nftablesScript returns the transaction that replaces a table by its copy, or deletes it if there is none.
func (k KernelRules) nftablesScript(table string) string {
	return "add table " + table + "\ndelete table " + table + "\n" + section(k.Nftables, "table "+table+" {", "}")
}

// iptablesScript returns the input of iptables-restore for a table. One that did not exist gets no rules, and accepts everything.
func (k KernelRules) iptablesScript(table, present string) string {
	if saved := section(k.Iptables, "*"+table, "COMMIT"); saved != "" {
		return saved
	}
	script := "*" + table + "\n"
	for line := range strings.Lines(present) {
		words := strings.Fields(line)
		if isBuiltIn := len(words) > 1 && line[0] == ':' && words[1] != "-"; isBuiltIn {
			script += words[0] + " ACCEPT [0:0]\n"
		}
	}
	return script + "COMMIT\n"
}

// section returns the lines from one that begins with first to the next that equals last, or "".
func section(text, first, last string) string {
	var found strings.Builder
	for line := range strings.Lines(text) {
		if found.Len() == 0 && !strings.HasPrefix(line, first) {
			continue
		}
		found.WriteString(line)
		if strings.TrimSuffix(line, "\n") == last {
			return found.String()
		}
	}
	return ""
}
