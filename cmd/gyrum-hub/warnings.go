package main

import (
	"context"
	"crypto/x509"
	"fmt"
	"strings"
	"time"

	"gyrum.ai/app/hub/broker"
	"gyrum.ai/app/protocol/view"
)

// expiryWarning is how long before its expiry a certificate is reported, unless that is more than a quarter of its lifetime.
const expiryWarning = 14 * 24 * time.Hour

// warnings returns the health checks that can fail while the hub still works.
func (h *hub) warnings(ctx context.Context) []view.Health {
	shown := h.shown.Load()
	checks := []view.Health{certificateHealth(shown.Leaf, time.Now())}
	if h.Certificate == "" && !checks[0].Good {
		checks[0].Text += " by restarting the hub"
	}
	if shown.err != nil {
		checks[0].Good, checks[0].Text = false, "the certificate cannot be reloaded: "+shown.err.Error()
	}
	if h.sender != nil && h.store.Outage() == nil {
		checks = append(checks, h.sender.Health(ctx))
	}
	if !h.external() || !h.broker.IsConnected() {
		return checks
	}
	ctx, cancel := context.WithTimeout(ctx, catchUp)
	defer cancel()
	checks = append(checks, serverHealth(h.broker.Servers(ctx)))
	if h.store.Clustered() && h.store.Outage() == nil {
		checks = append(checks, replicaHealth(h.store.Replication(ctx)))
	}
	return checks
}

func certificateHealth(c *x509.Certificate, now time.Time) view.Health {
	const renew = "; renew it"
	check, until := view.Health{Name: "Certificate", Text: "the certificate for browsers "}, c.NotAfter.UTC().Format(time.DateOnly)
	switch left := c.NotAfter.Sub(now); {
	case now.Before(c.NotBefore):
		check.Text += "is not valid before " + c.NotBefore.UTC().Format(time.RFC3339)
	case left < 0:
		check.Text += "expired on " + until + renew
	case left < min(expiryWarning, c.NotAfter.Sub(c.NotBefore)/4):
		check.Text += "expires on " + until + renew
	default:
		check.Good, check.Text = true, check.Text+"is valid until "+until
	}
	return check
}

func serverHealth(servers []broker.Server, err error) view.Health {
	const name = "NATS servers"
	if err != nil {
		return view.Health{Name: name, Text: err.Error()}
	}
	var running, lazy []string
	for _, s := range servers {
		if err := s.CheckVersion(); err != nil {
			return view.Health{Name: name, Text: err.Error()}
		}
		if running = append(running, s.Name+" ("+s.Version+")"); s.Lazy {
			lazy = append(lazy, s.Name)
		}
	}
	if len(lazy) > 0 {
		return view.Health{Name: name, Text: "a power cut can lose acknowledged writes; set sync_interval: always on " + strings.Join(lazy, ", ")}
	}
	return view.Health{Name: name, Good: true, Text: strings.Join(running, ", ")}
}

func replicaHealth(copies int, err error) view.Health {
	const name = "Replicas"
	switch {
	case err != nil:
		return view.Health{Name: name, Text: err.Error()}
	case copies < 3:
		return view.Health{Name: name, Text: fmt.Sprintf("with copies: %d, the loss of one NATS server stops the hub", copies)}
	}
	return view.Health{Name: name, Good: true, Text: fmt.Sprintf("every stream has %d current replicas", copies)}
}
