package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/spf13/cobra"

	"gyrum.ai/app/author/secrets"
	"gyrum.ai/app/ui/term"
	"gyrum.ai/app/ui/text"
)

func (p *program) openVault(ctx context.Context, identity string) (*secrets.Vault, error) {
	return secrets.Open(p.flags.catalog, sync.OnceValues(func() (*secrets.Identity, error) {
		return secrets.ReadIdentity(strings.TrimSuffix(identity, ".pub"), func() ([]byte, error) { return term.ReadHidden(ctx, "Passphrase of your key: ") })
	}))
}

func (p *program) commitVault(v *secrets.Vault) error {
	if err := v.Commit(); err != nil {
		return err
	}
	for _, note := range v.Notes {
		p.say("%s", note)
	}
	return nil
}

// editSecrets calls edit for the named secrets, or for all, and writes them only if all edits succeed. complete reports whether all their
// users have the keys that they need.
func (p *program) editSecrets(cmd *cobra.Command, f *secretFlags, names []string, edit func(*secrets.Vault, string) (bool, error)) (complete bool, err error) {
	if cmd.Flags().Changed("host") {
		return false, usage("--host does not apply: a secret is encrypted for all hosts that use it")
	}
	files := make([]string, len(names))
	for i, name := range names {
		if files[i], err = secretFile(name); err != nil {
			return false, err
		}
	}
	v, err := p.openVault(cmd.Context(), cmp.Or(f.identity, f.key))
	if err != nil {
		return false, err
	}
	defer v.Close()

	// Without a hub or a key of a host, gyrum ssh decrypts on the controller.
	hostsDecrypt := f.hubURL(p) != "" || v.HasMachines() || len(f.trust) > 0
	isRekey := cmd.Name() == "rekey"
	mayLockOut := hostsDecrypt && slices.ContainsFunc(files, v.Exists)
	kinds, err := p.findSecretUsers(v, isRekey || mayLockOut || len(f.trust) > 0)
	if err == nil && len(files) == 0 {
		files, err = v.Files()
	}
	if err == nil && len(files) > 0 {
		err = v.EnsurePerson(p.getenv("USER"))
	}
	if err == nil {
		err = p.pinHosts(cmd, f, v, kinds, files)
	}
	if err != nil {
		return false, err
	}
	results := []secrets.Sealed{}
	for _, file := range files {
		changed, err := edit(v, file)
		if err != nil {
			return false, fmt.Errorf("nothing was written: %s: %w", file, err)
		}
		results = append(results, v.Describe(file, changed))
	}
	if err := p.commitVault(v); err != nil {
		return false, err
	}
	allHaveKeys := p.printSealed(results, hostsDecrypt || isRekey)
	return allHaveKeys || !hostsDecrypt, nil
}

// findSecretUsers records in the vault who uses which file, and returns the kind of each host
// record. Unless needsAll is set, it leaves out the hosts with errors, which may only lack this
// secret.
func (p *program) findSecretUsers(v *secrets.Vault, needsAll bool) (map[string]string, error) {
	c, err := p.openCatalog()
	if err != nil {
		return nil, err
	}
	defer c.Close()
	kinds, wrong := v.FindUsers(c.Catalog)
	if len(wrong) > 0 && needsAll {
		p.printFindings(distinctFindings(wrong))
		return nil, errors.New("nothing was written: the catalog has errors, so the users of its secrets are unknown")
	}
	if len(wrong) > 0 {
		v.Notes = append(v.Notes, "the catalog is not valid yet, so gyrum has not checked all uses of the secret")
	}
	return kinds, nil
}

func (p *program) printSealed(results []secrets.Sealed, needsKeys bool) (complete bool) {
	p.print(results, func() {
		for _, s := range results {
			if s.Changed && len(s.Hosts) == 0 {
				fmt.Fprintf(p.out, "%s: encrypted for %s\n", s.File, strings.Join(s.People, ", "))
			} else if s.Changed {
				fmt.Fprintf(p.out, "%s: encrypted for %s (people: %s)\n", s.File, strings.Join(s.Hosts, ", "), strings.Join(s.People, ", "))
			} else {
				fmt.Fprintf(p.out, "%s: unchanged\n", s.File)
			}
		}
		if len(results) == 0 {
			fmt.Fprintln(p.out, "The catalog has no age secrets.")
		}
	})
	complete = true
	for _, s := range results {
		if len(s.Missing) > 0 && needsKeys {
			complete = false
			p.say("%s: no key for %s. gyrum ssh needs none. Otherwise, run gyrum secret rekey after they have joined, "+
				"or with --trust HOST=KEY; gyrum secret key prints it on the host", s.File, text.SomeNames(s.Missing))
		}
	}
	return complete
}

// poolIdentity returns the private age key for the invitation of a pool. It is created even if the pool uses no secret yet, because
// members cannot get it later.
func (p *program) poolIdentity(ctx context.Context, pool, identity string) (string, error) {
	v, err := p.openVault(ctx, identity)
	if err != nil {
		return "", err
	}
	defer v.Close()
	if err := v.EnsurePerson(p.getenv("USER")); err != nil {
		p.say("these machines will not be able to read age secrets: %v", err)
		return "", nil
	}
	if v.Key(secrets.Pool, pool) == "" {
		v.Notes = append(v.Notes, "created the age key of pool "+pool+"; commit "+secrets.RecipientsFile+" and "+secrets.Dir+"/")
	}
	key, err := v.PoolKey(pool)
	if err != nil {
		return "", err
	}
	return key, p.commitVault(v)
}
