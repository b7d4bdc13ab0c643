package dpkg

import (
	"context"
	"slices"

	"gyrum.ai/internal/format/aptsource"
)

// derive finds the causes of a transaction in the packages' own fields. apt's solver 3.0 does not print them.
func (c causes) derive(ctx context.Context, steps transaction, open []target) error {
	if len(open) < 2 || !slices.ContainsFunc(steps, func(s step) bool { return !s.remove && s.target(open) == nil }) {
		return nil
	}
	argv := slices.Concat([]string{"apt-cache"}, aptOptions(readOnly), []string{"show", "--"})
	for _, s := range steps {
		if !s.remove {
			argv = append(argv, aptArgument(s.name, s.version))
		}
	}
	a, err := ask(ctx, argv...)
	c.addDependencies(a.out, baseNames(changesOf(open)))
	return err
}

// addDependencies attributes each package in the output of apt-cache show to the nearest wanted one that needs it.
func (c causes) addDependencies(records string, wanted []string) {
	needs, providers := map[string][]string{}, map[string][]string{}
	for s := range aptsource.Stanzas(records) {
		name := s["package"]
		for _, provided := range aptsource.PackageNames(name, s["provides"]) {
			providers[provided] = append(providers[provided], name)
		}
		needs[name] = append(needs[name], aptsource.PackageNames(s["pre-depends"], s["depends"], s["recommends"])...)
	}
	reached := slices.Clone(wanted)
	for i := 0; i < len(reached); i++ {
		for _, need := range needs[reached[i]] {
			for _, provider := range providers[need] {
				if !slices.Contains(reached, provider) {
					c[provider], reached = reached[i], append(reached, provider)
				}
			}
		}
	}
}
