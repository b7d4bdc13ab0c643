package hostagent

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"gyrum.ai/app/agent"
	"gyrum.ai/app/author/secrets"
	"gyrum.ai/app/change/local"
	"gyrum.ai/app/fleet/member"
	"gyrum.ai/app/protocol/invite"
	"gyrum.ai/app/protocol/pipe"
	"gyrum.ai/internal/system/secret"
)

// Joiner lets this machine join a hub.
type Joiner struct {
	StateDir string
	Say      func(format string, args ...any)
}

// Join joins with an invitation.
func (j Joiner) Join(ctx context.Context, i *invite.Invite) error {
	return j.joinWith(ctx, func(link *pipe.Client, ageKey string) (*invite.Membership, string, error) {
		if ageKey != "" {
			i.Offer(ageKey)
		}
		m, signers, err := member.Join(ctx, link, i)
		if err == nil && i.Identity != "" {
			_, err = secrets.EnsureKey(secret.IdentityPath, i.Identity)
		}
		return m, signers, err
	})
}

// Ask asks the hub at an address to admit this host.
func (j Joiner) Ask(ctx context.Context, address string) error {
	host, err := local.State(j.StateDir).Name()
	if err != nil {
		return err
	}
	return j.joinWith(ctx, func(link *pipe.Client, _ string) (*invite.Membership, string, error) {
		return member.Ask(ctx, link, host, address, func(code string) {
			j.Say("the code of this host is %s. Let it in on your machine: gyrum fleet invite --admit %[1]s %s", code, host)
		})
	})
}

// joinWith lets the host join a hub, and begins to follow it.
func (j Joiner) joinWith(ctx context.Context, join func(link *pipe.Client, ageKey string) (*invite.Membership, string, error)) error {
	if os.Geteuid() != 0 {
		return errors.New("only root can let this host join")
	}
	link, err := pipe.Start(ctx, nil)
	if err != nil {
		return err
	}
	defer link.Close()
	ageKey, err := secrets.EnsureKey(secret.IdentityPath, "")
	if err != nil {
		j.Say("gyrum secret cannot encrypt for this host: %v", err)
	}
	m, signers, err := join(link, ageKey)
	if err != nil {
		return err
	}
	if m.OwnCatalog, err = j.followCatalog(); err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(member.SignersFile), 0o755); err != nil {
		return err
	}
	if err := os.WriteFile(member.SignersFile, []byte(signers), 0o644); err != nil {
		return err
	}
	if err := saveProxy(proxyFile); err != nil {
		return err
	}
	if err := m.Write(j.StateDir); err != nil {
		return err
	}
	if err := member.ResetPolicy(j.StateDir); err != nil {
		return err
	}
	j.Say("%s has joined %s", m.Host, m.Hub.Address)
	if err := agent.Restart(ctx); err != nil {
		return err
	}
	if err := reachNATS(ctx, m); err != nil {
		return fmt.Errorf("this host cannot report, because it cannot connect to NATS through the hub or at %s: %w. Check the firewall and the hub's configuration. "+
			"The agent keeps trying, so you need not join again", strings.Join(m.URLs, ","), err)
	}
	return nil
}

// natsTimeout is how long join tries to connect to NATS.
const natsTimeout = 15 * time.Second

// reachNATS returns an error unless the host can connect to NATS. Joining itself does not use it.
func reachNATS(ctx context.Context, m *invite.Membership) error {
	ctx, cancel := context.WithTimeout(ctx, natsTimeout)
	defer cancel()
	events := make(chan pipe.Event, 16)
	link, err := pipe.Start(ctx, func(e pipe.Event) {
		select {
		case events <- e:
		case <-ctx.Done():
		}
	})
	if err != nil {
		return err
	}
	defer link.Close()
	if err := link.Login(ctx, pipe.Login{Hub: m.Hub, Host: m.Host, URLs: m.URLs, Pin: m.MessagesPin, Credentials: m.Credentials, Seed: m.Seed}); err != nil && ctx.Err() == nil {
		return err
	}
	for why := "no answer within " + natsTimeout.String(); ; {
		select {
		case <-ctx.Done():
			return errors.New(why)
		case e := <-events:
			if e.Connected {
				return nil
			}
			if ctx.Err() == nil {
				why = e.Why
			}
		}
	}
}

// followCatalog lets the host's catalog be the one that comes from the hub. It reports whether the host keeps one of its own.
func (j Joiner) followCatalog() (keeps bool, err error) {
	const place = "/etc/gyrum/catalog"
	from := member.CatalogFolder(j.StateDir)
	if dir := filepath.Clean(local.UnitsCatalog()); local.State(j.StateDir).SharedWithUnits() && dir != "." && dir != place && dir != from {
		j.Say("this host keeps the catalog in %s and only reports to the hub; to follow the hub's catalog, set GYRUM_CATALOG=%s in %s and join again", dir, place, local.Settings)
		return true, nil
	}
	if to, err := os.Readlink(place); err == nil && to == from {
		return false, nil
	}
	if entries, err := os.ReadDir(place); err == nil && len(entries) > 0 {
		j.Say("this host keeps the catalog in %s and only reports to the hub; to follow the hub's catalog, remove that directory and join again", place)
		return true, nil
	}
	_ = os.Remove(place) // an empty folder
	if err := os.MkdirAll(filepath.Dir(place), 0o755); err != nil {
		return false, err
	}
	return false, os.Symlink(from, place)
}

// proxyFile is the EnvironmentFile of gyrum-link@.service.
const proxyFile = "/etc/gyrum/proxy.env"

// saveProxy stores the HTTP proxy through which the host has joined, because the agent does not inherit this environment.
func saveProxy(file string) error {
	proxy := cmp.Or(os.Getenv("HTTPS_PROXY"), os.Getenv("https_proxy"))
	if proxy == "" {
		return nil
	}
	escape := strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace
	bypass := cmp.Or(os.Getenv("NO_PROXY"), os.Getenv("no_proxy"))
	return os.WriteFile(file, fmt.Appendf(nil, "HTTPS_PROXY=\"%s\"\nNO_PROXY=\"%s\"\n", escape(proxy), escape(bypass)), 0o600) // it may hold a password
}
