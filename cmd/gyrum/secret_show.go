package main

import (
	"bytes"
	"cmp"
	"fmt"
	"path"
	"strings"

	"github.com/spf13/cobra"

	"gyrum.ai/app/author/secrets"
	"gyrum.ai/app/ui/term"
)

func newSecretShowCmd(p *program) *cobra.Command {
	f := &secretFlags{}
	return f.addTo(&cobra.Command{
		Use:   "show SECRET",
		Short: "Print the value of a secret",
		Long: `show decrypts a secret with your key. A pipe or a file gets the value byte for byte. At a
terminal, control characters are escaped.`,
		Example: `  gyrum secret show db
  gyrum secret show secrets/web-1/redis-requirepass.age`,
		Args: oneArg("the name of a secret"),
		RunE: func(cmd *cobra.Command, args []string) error { return p.showSecret(cmd, f, args[0]) },
	}, p)
}

func (p *program) showSecret(cmd *cobra.Command, f *secretFlags, name string) error {
	file, err := secretFile(name)
	if err != nil {
		return err
	}
	v, err := p.openVault(cmd.Context(), cmp.Or(f.identity, f.key))
	if err != nil {
		return err
	}
	defer v.Close()
	value, err := v.Value(file)
	if err != nil {
		return fmt.Errorf("%s: %w", file, err)
	}
	switch {
	case p.flags.format.value == formatJSON:
		p.json(map[string]string{"file": file, "value": string(value)})
	case term.IsTerminal(p.out.f):
		fmt.Fprintln(p.out, strings.TrimSuffix(string(value), "\n"))
	default:
		_, err = p.out.f.Write(value) // p.out would escape a binary value
	}
	return err
}

func newSecretEditCmd(p *program) *cobra.Command {
	f := &secretFlags{}
	return f.addTo(&cobra.Command{
		Use:   "edit SECRET",
		Short: "Change the value of a secret in an editor",
		Long: `edit decrypts a secret into a private directory in memory, runs $VISUAL, $EDITOR or vi on it, and
encrypts the result. It removes the directory afterwards. The secret stays as it is if the editor
fails, or if the value is empty or unchanged.`,
		Example: `  gyrum secret edit secrets/web-1/app-settings.ini.age`,
		Args:    oneArg("the name of a secret"),
		RunE: func(cmd *cobra.Command, args []string) error {
			editor := secrets.Editor{Env: p.callerEnv, Warn: func(text string) { p.say("%s", text) }}
			_, err := p.editSecrets(cmd, f, args, func(v *secrets.Vault, file string) (bool, error) {
				old, err := v.Value(file)
				if err != nil {
					return false, err
				}
				edited, err := editor.Edit(cmd.Context(), strings.TrimSuffix(path.Base(file), ".age"), old)
				if err != nil || bytes.Equal(edited, old) {
					return false, err
				}
				// A refusal would lose the edit, so this only warns.
				return true, cmp.Or(v.CheckPlaces(file, edited, true), v.Set(file, edited))
			})
			return err
		},
	}, p)
}
