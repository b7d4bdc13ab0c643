package kernelmodule

import (
	"testing"

	"gyrum.ai/plugins/guest"
)

// Whatever else the queries print, a module that is in use is not unloaded.
func FuzzAUsedModuleStays(f *testing.F) {
	f.Add("options nbd max=1\n", "name:  nbd\nparm:  max:x\n", "running max 0x1\nown_config options nbd max=010\n", "max=0x", false)
	f.Add("install nbd /bin/true\n", "", "", "", true)
	f.Fuzz(func(t *testing.T, config, info, state, option string, blocked bool) {
		declared := guest.Record("module", "nbd").With("blocked", guest.Bool(blocked))
		if option != "" {
			declared = declared.With("options", guest.Strings([]string{option}))
		}
		facts := guest.Record("config", config, "info", info, "state", "load 1\nuser a program\n"+state)
		d := Diff(guest.Input{Declared: declared, Facts: facts})
		if d == nil {
			return
		}
		for _, step := range d.Params.Get("steps").Items() {
			if step.GetText("change") == "unload" {
				t.Error("the module is unloaded")
			}
		}
	})
}
