// Package hubsetup sets up a hub over SSH and connects a catalog with it.
package hubsetup

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"regexp"
	"strings"

	"gyrum.ai/app/fleet/fleetplan"
	"gyrum.ai/app/fleet/operator"
	"gyrum.ai/app/protocol/signature"
	"gyrum.ai/app/ssh/controller"
	"gyrum.ai/app/ssh/remote"
	"gyrum.ai/app/ui/exit"
)

// urlFile is the file of a catalog that has the URL of its hub.
const urlFile = "hub.url"

// SavedURL returns the URL of a catalog's hub, or "".
func SavedURL(catalog string) string {
	raw, _ := os.ReadFile(filepath.Join(catalog, urlFile)) // the caller asks for the URL then
	return strings.TrimSpace(string(raw))
}

// Setup is what gyrum fleet init is asked for. Address and Name have defaults.
type Setup struct {
	Destination, Address string
	// Name and the file Key identify the admin.
	Name, Key string
	CacheDir  string
}

// Run starts the hub, writes the catalog's files, and returns the hub's URL. It can be repeated after an error.
func (s Setup) Run(ctx context.Context, c *controller.Controller) (string, error) {
	if SavedURL(c.Catalog) != "" {
		return "", exit.Usage("this catalog has a hub; to set up another one, delete %s", filepath.Join(c.Catalog, urlFile))
	}
	if err := s.complete(ctx, c.SSHConfig); err != nil {
		return "", exit.Usage("%w", err)
	}
	key, signer, err := s.signer()
	if err != nil {
		return "", exit.Usage("%w", err)
	}
	printed, err := c.RunInstalled(s.Destination, "gyrum-hub", "init", "--admin="+s.Name, "--key="+key, "--", s.Address)
	if err != nil {
		return "", err
	}
	url := strings.TrimSpace(printed)
	if err := s.signIn(ctx, url); err != nil {
		return "", fmt.Errorf("the hub runs, but signing in failed: %w. Check its firewall, and address in its /etc/gyrum-hub/config.yaml", err)
	}
	signers := filepath.Join(c.Catalog, fleetplan.SignersName)
	if _, err := os.Lstat(signers); err == nil {
		c.Say("kept %s, which already exists", signers)
	} else if err := os.WriteFile(signers, []byte(signer), 0o644); err != nil {
		return "", err
	}
	if err := os.WriteFile(filepath.Join(c.Catalog, urlFile), []byte(url+"\n"), 0o644); err != nil {
		return "", err
	}
	c.Say("the hub runs with %s as its admin, and %s has its URL. Next: gyrum fleet publish, then gyrum ssh join", s.Name, urlFile)
	return url, nil
}

// complete fills in the defaults. Hosts cannot resolve an alias of ssh_config, so ssh is asked for the real name.
func (s *Setup) complete(ctx context.Context, sshConfig string) error {
	if err := remote.CheckDestination(s.Destination); err != nil {
		return err
	}
	if me, err := user.Current(); s.Name == "" && err == nil {
		s.Name = me.Username
	}
	if !regexp.MustCompile(`^\w[\w.@+-]*$`).MatchString(s.Name) {
		return fmt.Errorf("--name %q: write a user name or an email address", s.Name)
	}
	if s.Address != "" {
		return nil
	}
	args := []string{"-G", s.Destination}
	if sshConfig != "" {
		args = append([]string{"-F", sshConfig}, args...)
	}
	out, err := exec.CommandContext(ctx, "ssh", args...).Output()
	found := regexp.MustCompile(`(?m)^hostname (\S+)$`).FindSubmatch(out)
	if err != nil || found == nil {
		return errors.Join(errors.New("ssh -G does not print the hub's hostname; give it with --address"), err)
	}
	s.Address = string(found[1])
	return nil
}

// signer returns the admin's public key, and the line of signers that lets it publish and approve.
func (s Setup) signer() (key, line string, err error) {
	file := strings.TrimSuffix(s.Key, ".pub") + ".pub"
	raw, err := os.ReadFile(file)
	if err != nil {
		return "", "", fmt.Errorf("%w; name your key with --key, or create one with ssh-keygen -t ed25519", err)
	}
	fields := strings.Fields(string(raw))
	key = strings.Join(fields[:min(len(fields), 2)], " ")
	line = fmt.Sprintf("%s namespaces=\"%s,%s\" %s\n", s.Name, signature.Catalog, signature.Approval, key)
	if _, err := signature.ParseSigners([]byte(line)); err != nil {
		return "", "", fmt.Errorf("%s: %w", file, err)
	}
	return key, line, nil
}

func (s Setup) signIn(ctx context.Context, url string) error {
	hub, err := operator.ParseHub(url)
	if err != nil {
		return err
	}
	client, err := operator.Open(ctx, hub, s.Key, s.CacheDir)
	if err != nil {
		return err
	}
	return errors.Join(client.SignIn(ctx), client.Close())
}
