package ufw

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"gyrum.ai/internal/backend/nftables"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/fault"
)

// Change saves and loads a resource's rule or policy, or removes it.
func Change(ctx context.Context, w Writer, res *drift.Resource) error {
	return w.ChangeKernel(ctx, res, "ufw", res.Text("name"), func(ctx context.Context) error {
		h, err := readUFW(ctx, w, res.ID)
		if err != nil {
			return err
		}
		after := h.saved.Clone()
		h.set.Edit(h.own, after)
		// The plan counted on the earlier rules, which may have failed or been left out.
		if why := cmp.Or(h.set.Contradiction(h.own, h.saved), sshLockout(ctx, w, h, h.saved, after)); why != "" {
			return fault.New(fault.Invalid, "%s", why)
		}
		before := h.live
		if err = saveUFW(w, h.saved, after); err == nil {
			err = loadUFW(ctx, w, h, after)
		}
		if err != nil { // a failed start must not leave the firewall open
			for family, live := range before {
				err = errors.Join(err, restoreFilter(ctx, w, family, live.Table))
			}
			return errors.Join(err, revertExtras(ctx, w, h, before), saveUFW(w, after, h.saved))
		}
		if h.own.Policy == "" || !after.Enabled() || ufwStartsAtBoot(w) {
			return nil
		}
		return w.EnableUnit(ctx, res.ID, ufwUnit)
	})
}

// saveUFW writes the files that differ between two configurations. The one that enables ufw comes last.
func saveUFW(w Writer, from, to *Saved) (err error) {
	save := func(p, old, text string) {
		if err == nil && old != text {
			err = w.Rewrite(p, func(string) string { return text })
		}
	}
	for family, p := range RulesPaths {
		save(p, from.RulesText(family), to.RulesText(family))
	}
	save(DefaultsPath, from.Defaults, to.Defaults)
	save(ConfPath, from.Conf, to.Conf)
	return err
}

func restoreFilter(ctx context.Context, w Writer, family int, script string, flags ...string) error {
	return w.RunFirewall(ctx, script, append([]string{"/usr/sbin/" + ipTools[family] + "-restore", "--wait"}, flags...)...)
}

// loadUFW loads a saved configuration into the kernel. Only the policy resource starts and stops ufw.
func loadUFW(ctx context.Context, w Writer, h *ufwHost, saved *Saved) error {
	if h.own.Policy != "" {
		why, err := ufwRestart(w, h, saved)
		if err != nil {
			return err
		}
		if len(why) > 0 {
			return restartUFW(ctx, w, h, saved)
		}
	}
	for _, family := range saved.Families() {
		if live := h.live[family]; live.Started() && !live.Runs(saved.Rules[family]) && !slices.Contains(h.dormant, nftables.FilterTables[family]) {
			if err := restoreFilter(ctx, w, family, saved.RulesText(family), "--noflush"); err != nil {
				return err
			}
		}
	}
	return nil
}

func restartUFW(ctx context.Context, w Writer, h *ufwHost, saved *Saved) error {
	for _, t := range h.dormant {
		if err := w.RunFirewall(ctx, "add "+t.String()+"\n", nftables.Program, "-f", "-"); err != nil {
			return err
		}
	}
	if err := w.RunFirewall(ctx, "", Init, "force-stop"); err != nil || !saved.Enabled() {
		return err
	}
	if err := readFilterTables(ctx, w, h); err != nil {
		return err
	}
	for family, live := range h.live {
		if err := restoreFilter(ctx, w, family, live.Teardown(), "--noflush"); err != nil {
			return err
		}
	}
	if err := unloadExtras(ctx, w, h, saved); err != nil {
		return err
	}
	stopped := h.live
	// Once ENABLED is set, ufw enable ignores a failed start. It is needed for the logging rules.
	if err := w.RunFirewall(ctx, "", Init, "start"); err != nil {
		return err
	}
	if err := w.RunFirewall(ctx, "", Program, "--force", "enable"); err != nil {
		return err
	}
	// It also adds the targets of limit rules, which the packaged IPv6 file lacks, to the files, but does not load them.
	for _, family := range saved.Families() {
		text, err := w.ReadSettings(RulesPaths[family])
		if err == nil {
			err = restoreFilter(ctx, w, family, string(text), "--noflush")
		}
		if err != nil {
			return err
		}
	}
	inputs, _, err := ufwInputs(w, saved)
	if err := cmp.Or(err, readFilterTables(ctx, w, h)); err != nil {
		return err
	}
	if err := recordExtras(w, h, stopped, saved, inputs); err != nil {
		return err
	}
	return w.RecordReadback(ufwUnit, inputs, h.framework())
}
