package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"gyrum.ai/app/author/secrets"
	"gyrum.ai/app/ui/exit"
	"gyrum.ai/app/ui/term"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/secret"
	"gyrum.ai/internal/util/lazy"
)

// secretFlags are the flags of the commands that encrypt.
type secretFlags struct {
	fleetFlags
	identity                 string
	trust                    []string
	offline, force           bool
	notAHash, allowUnescaped bool
}

const notAHashHelp = "replace a password hash even if the new value is not a hash of the same kind"

const identityHelp = "private age or SSH key that decrypts secrets, a `FILE`; by default $GYRUM_IDENTITY, or else --key"

func (f *secretFlags) addTo(cmd *cobra.Command, p *program) *cobra.Command {
	f.fleetFlags.add(cmd, p)
	cmd.Flags().StringVar(&f.identity, "identity", p.getenv("GYRUM_IDENTITY"), identityHelp)
	cmd.Flags().StringArrayVar(&f.trust, "trust", nil, "pin the public key that gyrum secret key prints on a host, as `HOST=KEY` (can be repeated)")
	cmd.Flags().BoolVar(&f.offline, "offline", false, "use only the pinned keys and do not ask the hub")
	return cmd
}

func newSecretCmd(p *program) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "secret",
		Short: "Encrypt secrets for the hosts that use them",
		Long: `secret writes the age files that manifests refer to, as in secret_ref: "age:secrets/db.age".
Each file is encrypted for the hosts that use it and for the people in the catalog's file
recipients, which pins all public keys. Commit that file with the secrets.

gyrum ssh needs no host keys. With a hub, they are fetched, verified and pinned. For a host that
reads the catalog itself, run gyrum secret key there and pass its output to --trust.

A SECRET is a path in the catalog. A plain name such as db stands for secrets/db.age.`,
		Args: unknownCommand,
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	cmd.AddCommand(newSecretSetCmd(p), newSecretGenerateCmd(p), newSecretShowCmd(p), newSecretEditCmd(p), newSecretRekeyCmd(p), newSecretKeyCmd(p))
	return cmd
}

func newSecretSetCmd(p *program) *cobra.Command {
	f := &secretFlags{force: true}
	cmd := &cobra.Command{
		Use:   "set SECRET",
		Short: "Encrypt a value from standard input",
		Long: `set encrypts standard input byte for byte, and replaces the secret if it exists. At a terminal,
it reads one line without echo. It replaces a password hash only by another of the same kind.
It names the lines whose placeholders do not escape a special character of the value, and refuses
the value if the old one had no such character.`,
		Example: `  gyrum secret set db
  gyrum secret set secrets/tls.age <server.key`,
		Args: oneArg("the name of a secret"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return p.setSecret(cmd, f, args[0], func() ([]byte, error) {
				if term.IsTerminal(p.in) {
					return term.ReadHidden(cmd.Context(), "Value: ")
				}
				return exit.UntilStopped(cmd.Context(), func() ([]byte, error) { return io.ReadAll(io.LimitReader(p.in, secrets.MaxValue+1)) })
			})
		},
	}
	cmd.Flags().BoolVar(&f.notAHash, "not-a-hash", false, notAHashHelp)
	cmd.Flags().BoolVar(&f.allowUnescaped, "allow-unescaped", false, "store a value that a placeholder does not escape")
	return f.addTo(cmd, p)
}

func newSecretGenerateCmd(p *program) *cobra.Command {
	f, length := &secretFlags{}, 0
	cmd := &cobra.Command{
		Use:     "generate SECRET",
		Short:   "Encrypt a random password",
		Long:    `generate encrypts random letters and digits. It does not print them.`,
		Example: `  gyrum secret generate db`,
		Args:    oneArg("the name of a secret"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if length < 8 || length > 4096 {
				return usage("--length must be from 8 to 4096")
			}
			return p.setSecret(cmd, f, args[0], func() ([]byte, error) { return secrets.Password(length), nil })
		},
	}
	cmd.Flags().IntVar(&length, "length", 32, "generate `N` characters")
	cmd.Flags().BoolVar(&f.force, "force", false, "replace the secret if it exists")
	cmd.Flags().BoolVar(&f.notAHash, "not-a-hash", false, notAHashHelp)
	return f.addTo(cmd, p)
}

func newSecretRekeyCmd(p *program) *cobra.Command {
	f := &secretFlags{}
	cmd := &cobra.Command{
		Use:   "rekey [SECRET...]",
		Short: "Encrypt secrets for exactly the hosts that use them",
		Long: `rekey encrypts the secrets again whose recipients have changed, and leaves the others as they
are. Run it after adding or removing hosts, roles or people. Whoever could read a value may
have kept it, so also replace the value after removing somebody.

Exit codes: 0 success, 1 error, 2 the key of a host is unknown although the catalog has a hub or
the key of another host. With neither, its secrets are for gyrum ssh, which needs no host keys.`,
		Example: `  gyrum secret rekey
  gyrum secret rekey --trust "web-1=$(ssh root@web-1 gyrum secret key)"`,
		RunE: func(cmd *cobra.Command, args []string) error {
			complete, err := p.editSecrets(cmd, f, args, func(v *secrets.Vault, file string) (bool, error) { return v.Rekey(file, f.force) })
			if err == nil && !complete {
				return exit.With(drift.ExitDrift, nil)
			}
			return err
		},
	}
	cmd.Flags().BoolVar(&f.force, "force", false, "encrypt every file again, even if hosts with unknown keys lose access")
	return f.addTo(cmd, p)
}

func newSecretKeyCmd(p *program) *cobra.Command {
	return &cobra.Command{
		Use:   "key [FILE]",
		Short: "Print this host's public age key, and create the key if necessary",
		Long: `key prints the public half of the age key in FILE, by default ` + secret.IdentityPath + `. It creates
the file if it does not exist, and never replaces a key.`,
		Example: `  sudo gyrum secret key
  gyrum secret key ~/.config/gyrum/age.key`,
		Args: optionalArg("file"),
		RunE: func(cmd *cobra.Command, args []string) error {
			file := append(args, secret.IdentityPath)[0]
			for _, name := range []string{"host", "catalog", "state-dir", "cache-dir"} {
				if cmd.Flags().Changed(name) {
					return usage("--%s does not apply: the key is a file on this machine", name)
				}
			}
			if !plainPath().MatchString(file) {
				return usage("the name of the file contains control characters")
			}
			public, err := secrets.EnsureKey(file, "")
			if errors.Is(err, os.ErrPermission) && len(args) == 0 {
				return fmt.Errorf("%w; run this as root", err)
			}
			if err == nil {
				p.print(map[string]string{"public_key": public}, func() { fmt.Fprintln(p.out, public) })
			}
			return err
		},
	}
}

var plainPath = lazy.Regexp(`^\PC+$`)

// secretFile returns the path in the catalog for the name of a secret.
func secretFile(name string) (string, error) {
	file := strings.TrimPrefix(name, "age:")
	if !plainPath().MatchString(file) || !filepath.IsLocal(file) {
		return "", usage("name a secret such as db, or a relative path inside the catalog such as secrets/db.age")
	}
	if file == name && !strings.Contains(file, "/") {
		file = path.Join(secrets.Dir, strings.TrimSuffix(file, ".age")+".age")
	}
	return path.Clean(file), nil
}

var errWholeFile = errors.New("it is a key or a whole file, and not a password; change it with gyrum secret edit, " +
	"or delete the .age file first if a password is to replace all of it")

func (p *program) setSecret(cmd *cobra.Command, f *secretFlags, name string, value func() ([]byte, error)) error {
	_, err := p.editSecrets(cmd, f, []string{name}, func(v *secrets.Vault, file string) (bool, error) {
		if path.Ext(file) != ".age" && len(v.Users(file)) == 0 { // it could be a manifest
			return false, errors.New("the name of a secret ends in .age")
		}
		if v.Exists(file) && !f.force {
			return false, errors.New("the secret exists; replace it with --force")
		}
		if cmd.Name() == "generate" && v.IsWholeFile(file) {
			return false, errWholeFile
		}
		if namesake := v.Namesake(file); namesake != "" && len(v.Users(file)) == 0 {
			v.Notes = append(v.Notes, "no host uses "+file+"; "+namesake)
		}
		raw, err := value()
		if err != nil {
			return false, err
		}
		if v.IsPassword(file, raw) && v.IsWholeFile(file) {
			return false, errWholeFile
		}
		if !f.notAHash {
			if err := v.CheckHash(file, raw); err != nil {
				return false, fmt.Errorf("%w; hash the new password with the service's own tool, and give only the hash to gyrum secret set, or add --not-a-hash", err)
			}
		}
		return true, errors.Join(v.CheckPlaces(file, raw, f.allowUnescaped), v.Set(file, raw))
	})
	return err
}
