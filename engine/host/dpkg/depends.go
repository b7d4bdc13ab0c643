package dpkg

import (
	"context"
	"slices"
	"strings"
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
	needs, providers, name := map[string][]string{}, map[string][]string{}, ""
	for line := range strings.Lines(records) {
		switch field, value, _ := strings.Cut(line, ":"); field {
		case "Package":
			name = strings.TrimSpace(value)
			fallthrough
		case "Provides":
			for _, provided := range relatedNames(value) {
				providers[provided] = append(providers[provided], name)
			}
		case "Pre-Depends", "Depends", "Recommends":
			needs[name] = append(needs[name], relatedNames(value)...)
		}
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

// relatedNames returns the package names in a field such as Depends.
func relatedNames(value string) (names []string) {
	for relation := range strings.FieldsFuncSeq(value, func(r rune) bool { return r == ',' || r == '|' }) {
		relation = strings.TrimSpace(relation) + " "
		names = append(names, relation[:strings.IndexAny(relation, " (:")])
	}
	return names
}
