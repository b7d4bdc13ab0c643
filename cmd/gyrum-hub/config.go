package main

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"time"

	"gopkg.in/yaml.v3"

	"gyrum.ai/cmd/gyrum-hub/internal/web"
	"gyrum.ai/fleet/view"
)

// config is the file /etc/gyrum-hub/config.yaml.
type config struct {
	// Format is the version of the file's format. The default is 1.
	Format int `yaml:"format"`
	// Listen is the address for pages and for hosts that join, and Messages the one for their messages.
	Listen   string `yaml:"listen"`
	Messages string `yaml:"messages"`
	// Address is the name or the IP address under which hosts reach the hub. The default is that of Listen.
	Address string `yaml:"address"`
	// Certificate and Key are files for browsers. Hosts know the hub by its own key.
	Certificate string `yaml:"certificate"`
	Key         string `yaml:"key"`
	// Heartbeat is the time between two signs of life of a host. A host that misses three is silent.
	Heartbeat time.Duration `yaml:"heartbeat"`
	// Disk is how many GiB the messages may take.
	Disk int64 `yaml:"disk"`
	// NATS has the URLs of external servers, separated by commas. The flag --nats overrides it.
	NATS string `yaml:"nats"`
	// Copies is the number of replicas on a cluster. See store.Limits for the default.
	Copies int          `yaml:"copies"`
	People []web.Person `yaml:"people"`
	// Gate is a program with its arguments that decides before each wave of a rollout whether it may begin.
	Gate []string `yaml:"gate"`
	// OIDC lets people sign in at a provider.
	OIDC *web.OIDC `yaml:"oidc"`
}

// maxDisk is the upper bound of disk in bytes, and the limit of the embedded server. The streams enforce disk itself: a server with that
// limit would refuse to shrink them after disk was lowered.
const maxDisk = 1 << 50

func readConfig(file string) (*config, error) {
	c := &config{Listen: "127.0.0.1:8443", Messages: "127.0.0.1:4222", Heartbeat: 30 * time.Second, Disk: 10}
	raw, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		return c, nil
	}
	if err != nil {
		return nil, err
	}
	var marker struct{ Format int }
	if yaml.Unmarshal(raw, &marker) == nil && marker.Format > 1 {
		return nil, fmt.Errorf("%s has format %d, which needs a newer gyrum-hub", file, marker.Format)
	}
	in := yaml.NewDecoder(bytes.NewReader(raw))
	in.KnownFields(true)
	if err := in.Decode(c); err != nil && !errors.Is(err, io.EOF) {
		if strings.Contains(err.Error(), "time.Duration") {
			err = fmt.Errorf("%w; write a time with its unit, such as 30s", err)
		}
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	if err := c.check(); err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	if c.Disk < 1 || c.Disk > maxDisk>>30 || c.Copies < 0 || c.Copies > 5 {
		return nil, fmt.Errorf("%s: disk is a number of GiB from 1 to %d, and copies a number from 1 to 5", file, maxDisk>>30)
	}
	if c.Heartbeat < time.Second {
		return nil, fmt.Errorf("%s: heartbeat is a time from 1s", file)
	}
	if strings.ContainsAny(c.Address, "/@ ") || strings.Count(c.Address, ":") == 1 {
		return nil, fmt.Errorf("%s: address is a name or an IP address without https:// and without a port", file)
	}
	if c.Address == "" {
		if c.Address, _, err = net.SplitHostPort(c.Listen); err != nil {
			return nil, fmt.Errorf("%s: listen: %w", file, err)
		}
		if ip := net.ParseIP(c.Address); c.Address == "" || ip != nil && ip.IsUnspecified() {
			return nil, fmt.Errorf("%s: address is missing: write the name under which hosts reach this machine", file)
		}
	}
	return c, nil
}

// check finds mistakes that would show only later.
func (c *config) check() error {
	for name, address := range map[string]string{"listen": c.Listen, "messages": c.Messages} {
		_, port, err := net.SplitHostPort(address)
		if err == nil {
			_, err = strconv.ParseUint(port, 10, 16)
		}
		if err != nil {
			return fmt.Errorf("%s: %q is no address with a port, such as 0.0.0.0:8443", name, address)
		}
	}
	if c.Certificate != "" && c.Key == "" {
		return errors.New("certificate needs key, the file with its private key")
	}
	names := map[string]bool{}
	for _, p := range c.People {
		if p.Name == "" || names[p.Name] {
			return fmt.Errorf("people: each person needs a name of their own, and %q is there twice or empty", p.Name)
		}
		names[p.Name] = true
	}
	if len(c.Gate) > 0 {
		if _, err := exec.LookPath(c.Gate[0]); err != nil {
			return fmt.Errorf("gate: %w", err)
		}
	}
	if c.OIDC == nil {
		return nil
	}
	for group, role := range c.OIDC.Roles {
		if !slices.Contains(view.Roles(), role) {
			return fmt.Errorf("oidc: roles: %s: the roles are %v", group, view.Roles())
		}
	}
	if c.OIDC.Issuer == "" || c.OIDC.ClientID == "" || c.OIDC.SecretFile == "" {
		return errors.New("oidc: issuer, client_id and secret_file are necessary")
	}
	return nil
}

// store returns how many bytes the streams and buckets may take. The server needs the rest itself.
func (c *config) store() int64 { return c.Disk << 30 * 9 / 10 }
