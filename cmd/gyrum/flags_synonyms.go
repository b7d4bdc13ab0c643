package main

import "github.com/spf13/pflag"

// allowSynonyms makes a command accept a flag also under the name that other commands have for it.
func allowSynonyms(flags *pflag.FlagSet) {
	synonyms := map[string]string{"yes": "auto-confirm", "auto-confirm": "yes", "why": "reason", "reason": "why"}
	accepted := map[string]string{}
	for synonym, name := range synonyms {
		if flags.Lookup(name) != nil && flags.Lookup(synonym) == nil {
			accepted[synonym] = name
		}
	}
	if len(accepted) == 0 {
		return
	}
	flags.SetNormalizeFunc(func(_ *pflag.FlagSet, given string) pflag.NormalizedName {
		if name, ok := accepted[given]; ok {
			return pflag.NormalizedName(name)
		}
		return pflag.NormalizedName(given)
	})
}
